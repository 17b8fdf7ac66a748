package resource

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// Paths in a member's container. The launcher runs first in it, and starts etcd only if the volume belongs to the member. The marker
// is the file that says whose data the volume holds. It normally lies beside the data directory; a member that was taken over from
// another operator (an inherited member) may use DataRoot itself as its data directory.
const (
	MarkerPath = DataRoot + "/member.json"

	// EtcdContainer is the name of the etcd container in a member's Pod.
	EtcdContainer = "etcd"

	installerContainer = "install-launcher"

	etcdPath     = "/usr/local/bin/etcd"
	launcherDir  = "/launcher"
	launcherPath = launcherDir + "/etcd-launcher"
	stateDir     = "/run/etcd-launcher"
	toolsDir     = launcherDir + "/bin" // contains the launcher under the name etcdctl
	defaultPath  = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

	volumeData     = "data"
	volumeLauncher = "launcher"
	volumeState    = "state"

	nonRootID = 65532 // user and group of the containers
)

const DataRoot = "/var/lib/etcd"

const DataDir = DataRoot + "/data"

// Grant is the permission of a Pod to start etcd on a volume without a marker.
type Grant string

const (
	// GrantNone means that the member's own data must exist.
	GrantNone Grant = ""
	// GrantEmpty means that the volume may be empty, once.
	GrantEmpty Grant = "empty"
	// grantAdopted means that the data must exist, but needs no marker, because an inherited member wrote it.
	grantAdopted Grant = "adopted"
)

// PodIntent is what a member's Pod needs in addition to its EtcdMember.
type PodIntent struct {
	// OperatorImage is the image that contains the launcher as /etcd-launcher.
	OperatorImage string
	// EtcdRepository is the image of etcd without its tag.
	EtcdRepository string
	// EtcdImages take precedence over EtcdRepository.
	EtcdImages etcdversion.Images
	// PlatformUserIDs leaves the user and group IDs of the Pod to the platform.
	PlatformUserIDs bool
	// ShutdownDelay is how long etcd keeps serving after its Pod has left the client Service.
	ShutdownDelay time.Duration
	// VolumeUID is the UID of the PVC. It is not used with medium Memory.
	VolumeUID types.UID
	// Grant allows the start on an empty volume. A Pod with a grant is created with the scheduling gate GateFirstStart.
	Grant Grant
	// Certificates are the serial numbers of the certificates that the member mounts.
	Certificates string
	// MayFormCluster is true while no cluster ID is recorded. Only then may an initial member bootstrap the cluster.
	MayFormCluster bool
	// MayServe is false while the cluster is a standby.
	MayServe bool
	// ReplacesRoot lets a promoted standby replace the password that root has on its primary.
	ReplacesRoot bool
	// Peers are the addresses of the other members, by their DNS names.
	Peers map[string]string
	// StoreAccess holds the resource versions of the Secrets that give access to the snapshot that the member starts from.
	StoreAccess string
	// Proxy holds the environment variables, such as HTTPS_PROXY, for the container that fetches the snapshot.
	Proxy []corev1.EnvVar
}

// Pod returns the Pod of a member.
func Pod(m *v1alpha2.EtcdMember, in PodIntent) *corev1.Pod {
	own := labelsOf(m)
	own[v1alpha2.LabelRole] = roleLabelValue(m)
	own[v1alpha2.LabelTakesClients] = clientsLabelValue(m)
	pod := &corev1.Pod{
		ObjectMeta: objectMeta(m.Namespace, m.Name, own, m.Spec.AdditionalMetadata),
		Spec: corev1.PodSpec{
			Hostname:                      m.Name,
			Subdomain:                     headlessServiceOf(m),
			RestartPolicy:                 corev1.RestartPolicyAlways,
			TerminationGracePeriodSeconds: new(int64(60)),
			AutomountServiceAccountToken:  new(false),
			EnableServiceLinks:            new(false), // a Service called etcd would set ETCD_ variables
			SecurityContext:               podSecurity(in.PlatformUserIDs),
			InitContainers:                []corev1.Container{installContainer(m, in)},
			Containers:                    []corev1.Container{etcdContainer(m, in)},
			Volumes:                       volumes(m),
		},
	}
	copyFields(&pod.Spec, &m.Spec, forMemberPods)
	pod.Spec.Affinity = affinity(m)
	if in.Grant != GrantNone {
		pod.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: v1alpha2.GateFirstStart}}
		avoidTopology(m.Spec.Avoid, pod)
	}
	if startsFromSnapshot(m, in) {
		addSnapshotFetch(m, in, pod, fetchTask(m), func(fetch *corev1.PodSpec) { addFetchAccess(fetch, m) })
	}
	delayShutdown(pod, in.ShutdownDelay)
	mountTokenKey(m.Spec.SignedTokens, pod)
	addInitialAuth(m, in, pod)
	setSELinuxLevel(&pod.Spec, m.Namespace, in.PlatformUserIDs)
	annotateStart(m, pod)
	annotatePromotion(m, in, pod)
	annotateCustomization(m, pod)
	annotateListedImage(&pod.ObjectMeta, ImagesFor(in.EtcdImages, m.Spec.Customization)[m.Spec.Version])
	annotateLocalVolumes(m, pod)
	annotateDefaultContainer(pod)
	annotateCertificates(pod, in.Certificates)
	annotatePeers(pod, in.Peers)
	if incarnation := m.Status.Incarnation; incarnation != nil {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationMemberID, incarnation.MemberID)
	}
	pod.OwnerReferences = memberOwner(m)
	return pod
}

// HoldsGrant reports whether a Pod was created with a grant. It reads the arguments, because the launcher uses them and
// they cannot be changed later.
func HoldsGrant(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && slices.Contains(c.Args, grantArg(GrantEmpty))
	})
}

// StartsOn reports whether a Pod was created for the volume with this UID. A Pod of version 0.5 of the operator records no UID. It
// counts if it has a PVC at all, because Kubernetes does not let that PVC be replaced while the Pod uses it.
func StartsOn(pod *corev1.Pod, volume types.UID) bool {
	if IsInheritedPod(pod) && isOnVolume(pod) {
		return true
	}
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && slices.Contains(c.Args, volumeArg(string(volume)))
	})
}

// IsOwnContainer reports whether a container of a member Pod or startup check Pod is the operator's, and not an injected sidecar.
func IsOwnContainer(name string) bool {
	return slices.Contains([]string{
		EtcdContainer, installerContainer, FetchContainer, StartupCheckContainer, SettingsContainer, DataContainer, AuthContainer,
	}, name)
}

// EtcdStatus returns the status of the etcd container in a member's Pod, or nil if there is none.
func EtcdStatus(pod *corev1.Pod) *corev1.ContainerStatus {
	if pod == nil {
		return nil
	}
	for i := range pod.Status.ContainerStatuses {
		if c := &pod.Status.ContainerStatuses[i]; c.Name == EtcdContainer {
			return c
		}
	}
	return nil
}

// IsGated reports whether GateFirstStart keeps a Pod from being scheduled.
func IsGated(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.SchedulingGates, isFirstStart)
}

// RemoveGate removes GateFirstStart from a Pod.
func RemoveGate(pod *corev1.Pod) {
	pod.Spec.SchedulingGates = slices.DeleteFunc(pod.Spec.SchedulingGates, isFirstStart)
}

func isFirstStart(g corev1.PodSchedulingGate) bool { return g.Name == v1alpha2.GateFirstStart }

func roleLabelValue(m *v1alpha2.EtcdMember) string {
	if m.Status.IsVoter {
		return v1alpha2.RoleVoter
	}
	return v1alpha2.RoleLearner
}

// installContainer returns the init container that copies the launcher to where the etcd image can run it. It has the same resources
// as etcd, because quotas and the QoS class Guaranteed require them for every container. That costs nothing: Kubernetes does not add
// the resources of an init container to those of etcd.
func installContainer(m *v1alpha2.EtcdMember, in PodIntent) corev1.Container {
	return corev1.Container{
		Name:                     installerContainer,
		Image:                    in.OperatorImage,
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{"/etcd-launcher", "install", launcherPath, hostsPath},
		Resources:                resources(m),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts: []corev1.VolumeMount{
			{Name: volumeLauncher, MountPath: launcherDir}, {Name: volumeState, MountPath: stateDir},
		},
	}
}

func etcdContainer(m *v1alpha2.EtcdMember, in PodIntent) corev1.Container {
	c := corev1.Container{
		Name:            EtcdContainer,
		Image:           EtcdImage(in.EtcdRepository, in.EtcdImages, m.Spec.Version, m.Spec.Customization),
		ImagePullPolicy: corev1.PullIfNotPresent,
		Command:         []string{launcherPath, "start"},
		Args:            etcdArgs(m, in),
		// Without stack traces, the text of a panic fits into the 2 KiB that the kubelet keeps.
		Env: []corev1.EnvVar{{Name: "GOTRACEBACK", Value: "none"}, {Name: "PATH", Value: toolsDir + ":" + defaultPath}},
		Ports: []corev1.ContainerPort{
			{Name: "client", ContainerPort: ClientPort, Protocol: corev1.ProtocolTCP},
			{Name: "peer", ContainerPort: PeerPort, Protocol: corev1.ProtocolTCP},
			{Name: "metrics", ContainerPort: MetricsPort, Protocol: corev1.ProtocolTCP},
		},
		Resources:                resources(m),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts: []corev1.VolumeMount{
			{Name: volumeData, MountPath: DataRoot},
			{Name: volumeLauncher, MountPath: launcherDir, ReadOnly: true},
			{Name: volumeState, MountPath: stateDir},
		},
		StartupProbe:   startupProbe(m),
		LivenessProbe:  livenessProbe(m),
		ReadinessProbe: readinessProbe(m),
	}
	_, certificates := tlsVolumes(m.Spec.TLS)
	c.VolumeMounts = slices.Concat(c.VolumeMounts, addressesMounts(), certificates)
	c.Env = append(c.Env, launcherEnv()...)
	c.Env = append(c.Env, podFieldEnv("POD_IP", "status.podIP"))
	c.Env = append(c.Env, extraEnv(m.Spec.Env)...)
	return c
}

// launcherEnv returns the variables that launcherArgs refers to. The kubelet fills them in at every start of the container, from the
// Pod's current labels and annotations. So once the Pod is annotated with a member ID, its grant no longer permits a start on an empty
// volume, even if the node has lost all its data.
func launcherEnv() []corev1.EnvVar {
	return []corev1.EnvVar{
		podFieldEnv("MEMBER_ROLE", "metadata.labels['"+v1alpha2.LabelRole+"']"),
		podFieldEnv("MEMBER_ID", "metadata.annotations['"+v1alpha2.AnnotationMemberID+"']"),
		podFieldEnv("POD_UID", "metadata.uid"),
		podFieldEnv("RECORDED_POD_UID", "metadata.annotations['"+v1alpha2.AnnotationUID+"']"),
	}
}

func podFieldEnv(name, field string) corev1.EnvVar {
	from := &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: field}
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: from}}
}

// launcherArgs returns the arguments that tell the launcher whose data the volume must hold.
func launcherArgs(m *v1alpha2.EtcdMember, in PodIntent) []string {
	volume, grant := string(in.VolumeUID), in.Grant
	if inMemory(m) {
		volume = "$(POD_UID)"
	}
	if grant == GrantNone && m.Spec.DataDirectory != "" {
		grant = grantAdopted
	}
	return []string{
		"--token=" + m.Spec.ClusterToken,
		"--member=" + m.Name,
		volumeArg(volume),
		grantArg(grant),
		"--role=$(MEMBER_ROLE)",
		"--recorded=$(MEMBER_ID)",
		"--pod=$(POD_UID)",
		"--recorded-pod=$(RECORDED_POD_UID)",
		dataDirFlag + dataDir(m),
		"--marker=" + path.Join(DataRoot, m.Spec.Subdirectory, path.Base(MarkerPath)),
		"--state-dir=" + stateDir,
		"--hosts=" + hostsPath,
	}
}

// etcdArgs returns the arguments of the launcher. The command that it then executes follows after "--".
func etcdArgs(m *v1alpha2.EtcdMember, in PodIntent) []string {
	args := append(launcherArgs(m, in), "--peers="+addressesDir+"/"+addressesFile, "--address=$(POD_IP)",
		"--await-host="+HostOf(m), restartArg)
	if in.Grant != GrantNone && !m.Spec.Bootstrap {
		args = append(args, fmt.Sprintf("--watch-join=http://127.0.0.1:%d/metrics", MetricsPort))
	}
	if startsFromSnapshot(m, in) {
		args = append(args, restoreArgs(m)...)
	}
	args = append(args, "--", etcdPath)
	return append(args, withExtraArgs(etcdFlags(m, in.MayFormCluster && m.Spec.Bootstrap), m.Spec.ExtraArgs)...)
}

// VersionOf returns the version of etcd in a member's Pod: the tag of its image. It is empty if the tag names no version.
func VersionOf(pod *corev1.Pod) string {
	for _, c := range pod.Spec.Containers {
		if c.Name == EtcdContainer {
			version := etcdversion.OfImage(c.Image)
			if IsInheritedPod(pod) || pod.Annotations[annotationCustomization] != "" {
				version, _, _ = strings.Cut(version, "-") // imageTagSuffix
			}
			return version
		}
	}
	return ""
}

// dataDir returns etcd's data directory in the container of m.
func dataDir(m *v1alpha2.EtcdMember) string {
	if m.Spec.DataDirectory == "" {
		return path.Join(DataRoot, m.Spec.Subdirectory, path.Base(DataDir))
	}
	return path.Join(DataRoot, m.Spec.DataDirectory)
}

func grantArg(g Grant) string     { return "--grant=" + string(g) }
func volumeArg(uid string) string { return "--volume=" + uid }
func inMemory(m *v1alpha2.EtcdMember) bool {
	return m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
}
