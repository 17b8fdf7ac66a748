package memberpod

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/storage"
)

// Containers of a member's Pod.
const (
	EtcdContainer = "etcd"
	// InstallerContainer copies the launcher to where etcd's image can run it.
	InstallerContainer = "install-launcher"
	// FetchContainer fetches the snapshot for the first member.
	FetchContainer = "fetch-snapshot"
	// AuthContainer creates an initial member's database with authentication already enabled.
	AuthContainer = "enable-auth"
	// SettingsContainer shows that etcd accepts the settings of a recovery's successor, and DataContainer that it opens the restored data.
	SettingsContainer = "check-settings"
	DataContainer     = "check-data"
	// StartupCheckContainer shows before a rollout whether etcd accepts the new version and options. It has a Pod of its own.
	StartupCheckContainer = "rehearsal"
)

// Paths in a member's container. The launcher runs first in it, and starts etcd only if the volume belongs to the member. The marker
// is the file that says whose data the volume holds. It normally lies beside the data directory; a member that was taken over from
// another operator (an inherited member) may use the volume's root as its data directory.
const (
	MarkerPath = storage.DataRoot + "/member.json"

	EtcdPath     = "/usr/local/bin/etcd"
	LauncherDir  = "/launcher"
	LauncherPath = LauncherDir + "/etcd-launcher"
	StateDir     = "/run/etcd-launcher"
	ToolsDir     = LauncherDir + "/bin" // contains the launcher under the name etcdctl
	DefaultPath  = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

	VolumeData     = "data"
	VolumeLauncher = "launcher"
	VolumeState    = "state"

	NonRootID = 65532 // user and group of the containers
)

// Paths and volumes of certificates in a member's container.
const (
	tlsRoot       = "/etc/etcd/tls/"
	ClientTLSDir  = tlsRoot + "client"
	PeerTLSDir    = tlsRoot + "peer"
	VolumeClients = "client-tls"
	VolumePeers   = "peer-tls"
)

// Each member has the addresses of the others in its /etc/hosts, because DNS may not resolve the name of a new Pod yet. The operator
// writes the addresses into an annotation of the Pod, and the kubelet copies it to AddressesFile. The launcher, which starts etcd,
// copies that file to HostsFile, which is mounted as /etc/hosts.
const (
	HostsFile       = "hosts"
	HostsPath       = StateDir + "/" + HostsFile
	VolumeAddresses = "peer-addresses"
	AddressesDir    = "/run/peer-addresses"
	AddressesFile   = "hosts"
)

// IsOwnContainer reports whether a container of a member Pod or startup check Pod is the operator's, and not an injected sidecar.
func IsOwnContainer(name string) bool {
	return slices.Contains([]string{
		EtcdContainer, InstallerContainer, FetchContainer, StartupCheckContainer, SettingsContainer, DataContainer, AuthContainer,
	}, name)
}

// RunsEtcdImage reports whether a container of a member's Pod has etcd's image.
func RunsEtcdImage(container string) bool {
	return slices.Contains([]string{EtcdContainer, AuthContainer, SettingsContainer, DataContainer}, container)
}

// EtcdContainerOf returns the etcd container of a member's Pod, or the zero Container.
func EtcdContainerOf(pod *corev1.Pod) corev1.Container {
	if i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == EtcdContainer }); i >= 0 {
		return pod.Spec.Containers[i]
	}
	return corev1.Container{}
}

// PVCsOf returns the names of the PVCs that a Pod mounts.
func PVCsOf(pod *corev1.Pod) (names []string) {
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}

// isOnVolume reports whether the data of a member's Pod is on a volume, and not in memory.
func isOnVolume(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.Name == VolumeData && v.PersistentVolumeClaim != nil
	})
}
