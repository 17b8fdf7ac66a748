package resource

import (
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// StartupCheckContainer is the name of the container in which the startup check runs etcd. Before a rollout, this check shows whether
// etcd accepts the new version and options. Names and labels call it "rehearsal".
const StartupCheckContainer = "rehearsal"

// StartupCheckIntent is what the Pod of a startup check needs in addition to its cluster.
type StartupCheckIntent struct {
	OperatorImage, EtcdRepository string
	PlatformUserIDs               bool // the platform chooses the user and group IDs of the Pod
}

// StartupCheckName returns the name of the Pod for the startup check. It cannot be the name of a member, whose suffix
// has five characters.
func StartupCheckName(cluster string) string { return cluster + "-rehearsal" }

// IsStartupCheck reports whether a Pod runs a startup check.
func IsStartupCheck(pod *corev1.Pod) bool { return pod.Labels[labelComponent] == componentStartupCheck }

// StartupCheckHash identifies everything that the result of a startup check depends on. The time of a requested restart is
// included, so that users can repeat the check by requesting a restart.
func StartupCheckHash(c *v1alpha2.EtcdCluster) string {
	all := []any{
		c.Spec.Version, OptionsOf(c), c.Spec.ImagePullSecrets, nodeAffinity(c.Spec.Affinity), c.Spec.Resources.Limits, restartedAt(c),
	}
	if len(c.Spec.Tolerations) > 0 || c.Spec.PriorityClassName != "" { // only if set, so that hashes of earlier operators stay valid
		all = append(all, c.Spec.Tolerations, c.Spec.PriorityClassName)
	}
	settings, err := json.Marshal(all)
	if err != nil { // API types can always be encoded
		panic(err)
	}
	return digest(string(settings), 16)
}

// KeepCheckedSettings returns a copy of c in which all settings that StartupCheckHash covers are taken from former. If a check fails,
// any of these settings may be the cause.
func KeepCheckedSettings(c, former *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	c, former = c.DeepCopy(), former.DeepCopy()
	spec, kept := &c.Spec, &former.Spec
	spec.Version, spec.Options, spec.ImagePullSecrets = kept.Version, kept.Options, kept.ImagePullSecrets
	spec.Tolerations, spec.PriorityClassName = kept.Tolerations, kept.PriorityClassName
	if !equality.Semantic.DeepEqual(nodeAffinity(spec.Affinity), nodeAffinity(kept.Affinity)) {
		spec.Affinity = kept.Affinity
	}
	if !equality.Semantic.DeepEqual(spec.Resources.Limits, kept.Resources.Limits) {
		spec.Resources = kept.Resources
	}
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationRestartedAt, restartedAt(former))
	return c
}

// NeedsStartupCheck reports whether after has another version of etcd than before, or options that result in other flags. etcd may
// refuse to start with either.
func NeedsStartupCheck(before, after *v1alpha2.EtcdCluster) bool {
	flags := func(c *v1alpha2.EtcdCluster) string {
		return fmt.Sprint(c.Spec.Version, tunedFlags(c.Spec.Version, OptionsOf(c)))
	}
	return flags(before) != flags(after)
}

// StartupCheck returns a Pod in which etcd starts once, alone and without data, with the settings that the members of c
// should have. None of its labels selects it as a member, and it listens only locally. It requests few resources,
// because nodes may be full.
func StartupCheck(c *v1alpha2.EtcdCluster, in StartupCheckIntent) *corev1.Pod {
	pod := &corev1.Pod{
		ObjectMeta: helperMeta(c.Namespace, StartupCheckName(c.Name), map[string]string{
			labelName:                "etcd-rehearsal",
			labelComponent:           componentStartupCheck,
			labelManagedBy:           "etcd-operator",
			v1alpha2.LabelCluster:    "", // the cache needs the label, but with the cluster's name the Pod would be selected as a member
			v1alpha2.LabelClusterUID: string(c.UID),
		}, &c.Spec),
		Spec: corev1.PodSpec{
			Hostname:                      componentStartupCheck, // the name of the Pod may be too long for a host name
			RestartPolicy:                 corev1.RestartPolicyNever,
			TerminationGracePeriodSeconds: new(int64(1)),
			AutomountServiceAccountToken:  new(false),
			EnableServiceLinks:            new(false),
			ImagePullSecrets:              c.Spec.ImagePullSecrets,
			SecurityContext:               podSecurity(in.PlatformUserIDs),
			Tolerations:                   helperTolerations(&c.Spec),
			PriorityClassName:             c.Spec.PriorityClassName,
			InitContainers:                []corev1.Container{startupCheckInstaller(c, in)},
			Containers:                    []corev1.Container{startupCheckContainer(c, in)},
			Volumes:                       []corev1.Volume{emptyDir(volumeData), emptyDir(volumeLauncher)},
		},
	}
	if nodes := nodeAffinity(c.Spec.Affinity); nodes != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: nodes}
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationTemplate, StartupCheckHash(c))
	pod.OwnerReferences = clusterOwner(c)
	return pod
}

// helperTolerations returns the tolerations of a Pod that the operator creates beside the members. members is the spec of
// the cluster, nil if unknown. The Pod runs where members may run, but does not wait for a lost node.
func helperTolerations(members *v1alpha2.EtcdClusterSpec) []corev1.Toleration {
	own := []corev1.Toleration{tolerateFor(corev1.TaintNodeNotReady), tolerateFor(corev1.TaintNodeUnreachable)}
	if members == nil {
		return own
	}
	return append(own, members.Tolerations...)
}

// nodeAffinity returns the part of an affinity that selects the nodes of members. The image has to be available on
// those nodes.
func nodeAffinity(a *corev1.Affinity) *corev1.NodeAffinity {
	if a == nil {
		return nil
	}
	return a.NodeAffinity
}

func startupCheckInstaller(c *v1alpha2.EtcdCluster, in StartupCheckIntent) corev1.Container {
	return corev1.Container{
		Name:                     installerContainer,
		Image:                    in.OperatorImage,
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{"/etcd-launcher", "install", launcherPath},
		Resources:                smallRequests(c.Spec.Resources),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts:             []corev1.VolumeMount{{Name: volumeLauncher, MountPath: launcherDir}},
	}
}

func startupCheckContainer(c *v1alpha2.EtcdCluster, in StartupCheckIntent) corev1.Container {
	client, peer := fmt.Sprintf("http://127.0.0.1:%d", ClientPort), fmt.Sprintf("http://127.0.0.1:%d", PeerPort)
	args := []string{
		"--url=" + client,
		"--version=" + c.Spec.Version,
		"--limit=" + startupCheckLimit(OptionsOf(c)).String(),
		"--", etcdPath,
		"--name=" + componentStartupCheck,
		"--data-dir=" + DataDir,
		"--listen-client-urls=" + client,
		"--advertise-client-urls=" + client,
		listenPeersFlag + peer,
		"--initial-advertise-peer-urls=" + peer,
		"--initial-cluster=" + componentStartupCheck + "=" + peer,
	}
	return corev1.Container{
		Name:                     StartupCheckContainer,
		Image:                    etcdImage(in.EtcdRepository, c.Spec.Version),
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{launcherPath, "rehearse"},
		Args:                     append(args, tunedFlags(c.Spec.Version, OptionsOf(c))...),
		Env:                      []corev1.EnvVar{{Name: "GOTRACEBACK", Value: "none"}},
		Resources:                smallRequests(c.Spec.Resources),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageReadFile,
		VolumeMounts: []corev1.VolumeMount{
			{Name: volumeData, MountPath: DataRoot},
			{Name: volumeLauncher, MountPath: launcherDir, ReadOnly: true},
		},
	}
}

// startupCheckLimit returns how long etcd may take until it serves. A single member may wait for two election timeouts
// before it elects itself, so the limit adds twice that time to a minute.
func startupCheckLimit(o *v1alpha2.EtcdOptions) time.Duration {
	const base = time.Minute
	_, election := Timers(o)
	return base + 4*election
}

// smallRequests returns small requests together with the limits of members. It keeps these limits, because a quota may require limits.
func smallRequests(members corev1.ResourceRequirements) corev1.ResourceRequirements {
	small := corev1.ResourceRequirements{
		Limits: members.Limits.DeepCopy(),
		Requests: corev1.ResourceList{
			corev1.ResourceCPU:    resource.MustParse("10m"),
			corev1.ResourceMemory: resource.MustParse("64Mi"),
		},
	}
	for name, request := range small.Requests {
		if limit, limited := members.Limits[name]; limited && limit.Cmp(request) < 0 {
			small.Requests[name] = limit
		}
	}
	return small
}
