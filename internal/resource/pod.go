package resource

import (
	"fmt"
	"path"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/storage"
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
	Grant memberpod.Grant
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
	// StoreSecretVersions holds the resource versions of the Secrets that give access to the snapshot that the member starts from.
	StoreSecretVersions string
	// Proxy holds the environment variables, such as HTTPS_PROXY, for the container that fetches the snapshot.
	Proxy []corev1.EnvVar
}

// Pod returns the Pod of a member.
func Pod(m *v1alpha2.EtcdMember, in PodIntent) *corev1.Pod {
	own := identity.LabelsOf(m)
	own[v1alpha2.LabelRole] = roleLabelValue(m)
	own[v1alpha2.LabelTakesClients] = clientsLabelValue(m)
	pod := &corev1.Pod{
		ObjectMeta: identity.ObjectMeta(m.Namespace, m.Name, own, m.Spec.AdditionalMetadata),
		Spec: corev1.PodSpec{
			Hostname:                      m.Name,
			Subdomain:                     identity.HeadlessServiceOfMember(m),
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
	intent.CopyFields(&pod.Spec, &m.Spec, intent.ForMemberPods)
	pod.Spec.Affinity = affinity(m)
	if in.Grant != memberpod.GrantNone {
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
	annotateListedImage(&pod.ObjectMeta, intent.ImagesFor(in.EtcdImages, m.Spec.Customization)[m.Spec.Version])
	annotateLocalVolumes(m, pod)
	annotateDefaultContainer(pod)
	annotateCertificates(pod, in.Certificates)
	annotatePeers(pod, in.Peers)
	if incarnation := m.Status.Incarnation; incarnation != nil {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationMemberID, incarnation.MemberID)
	}
	pod.OwnerReferences = identity.MemberOwner(m)
	return pod
}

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
		Name:                     memberpod.InstallerContainer,
		Image:                    in.OperatorImage,
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{"/etcd-launcher", "install", memberpod.LauncherPath, memberpod.HostsPath},
		Resources:                intent.Resources(m),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts: []corev1.VolumeMount{
			{Name: memberpod.VolumeLauncher, MountPath: memberpod.LauncherDir}, {Name: memberpod.VolumeState, MountPath: memberpod.StateDir},
		},
	}
}

func etcdContainer(m *v1alpha2.EtcdMember, in PodIntent) corev1.Container {
	c := corev1.Container{
		Name:            memberpod.EtcdContainer,
		Image:           intent.EtcdImage(in.EtcdRepository, in.EtcdImages, m.Spec.Version, m.Spec.Customization),
		ImagePullPolicy: corev1.PullIfNotPresent,
		Command:         []string{memberpod.LauncherPath, "start"},
		Args:            etcdArgs(m, in),
		// Without stack traces, the text of a panic fits into the 2 KiB that the kubelet keeps.
		Env: []corev1.EnvVar{{Name: "GOTRACEBACK", Value: "none"}, {Name: "PATH", Value: memberpod.ToolsDir + ":" + memberpod.DefaultPath}},
		Ports: []corev1.ContainerPort{
			{Name: "client", ContainerPort: identity.ClientPort, Protocol: corev1.ProtocolTCP},
			{Name: "peer", ContainerPort: identity.PeerPort, Protocol: corev1.ProtocolTCP},
			{Name: "metrics", ContainerPort: identity.MetricsPort, Protocol: corev1.ProtocolTCP},
		},
		Resources:                intent.Resources(m),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts: []corev1.VolumeMount{
			{Name: memberpod.VolumeData, MountPath: storage.DataRoot},
			{Name: memberpod.VolumeLauncher, MountPath: memberpod.LauncherDir, ReadOnly: true},
			{Name: memberpod.VolumeState, MountPath: memberpod.StateDir},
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
	if intent.InMemory(m) {
		volume = "$(POD_UID)"
	}
	if grant == memberpod.GrantNone && m.Spec.DataDirectory != "" {
		grant = memberpod.GrantAdopted
	}
	return []string{
		"--token=" + m.Spec.ClusterToken,
		"--member=" + m.Name,
		memberpod.VolumeArg(volume),
		memberpod.GrantArg(grant),
		"--role=$(MEMBER_ROLE)",
		"--recorded=$(MEMBER_ID)",
		"--pod=$(POD_UID)",
		"--recorded-pod=$(RECORDED_POD_UID)",
		memberpod.DataDirFlag + dataDir(m),
		"--marker=" + path.Join(storage.DataRoot, m.Spec.Subdirectory, path.Base(memberpod.MarkerPath)),
		"--state-dir=" + memberpod.StateDir,
		"--hosts=" + memberpod.HostsPath,
	}
}

// etcdArgs returns the arguments of the launcher. The command that it then executes follows after "--".
func etcdArgs(m *v1alpha2.EtcdMember, in PodIntent) []string {
	args := append(launcherArgs(m, in), "--peers="+memberpod.AddressesDir+"/"+memberpod.AddressesFile, "--address=$(POD_IP)",
		"--await-host="+identity.HostOf(m), memberpod.RestartArg)
	if in.Grant != memberpod.GrantNone && !m.Spec.Bootstrap {
		args = append(args, fmt.Sprintf("--watch-join=http://127.0.0.1:%d/metrics", identity.MetricsPort))
	}
	if startsFromSnapshot(m, in) {
		args = append(args, restoreArgs(m)...)
	}
	args = append(args, "--", memberpod.EtcdPath)
	return append(args, withExtraArgs(etcdFlags(m, in.MayFormCluster && m.Spec.Bootstrap), m.Spec.ExtraArgs)...)
}

// dataDir returns etcd's data directory in the container of m.
func dataDir(m *v1alpha2.EtcdMember) string {
	if m.Spec.DataDirectory == "" {
		return path.Join(storage.DataRoot, m.Spec.Subdirectory, path.Base(storage.DataDir))
	}
	return path.Join(storage.DataRoot, m.Spec.DataDirectory)
}
