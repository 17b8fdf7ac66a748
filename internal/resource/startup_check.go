package resource

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// StartupCheckContainer is the name of the container in which the startup check runs etcd. Before a rollout, this check shows whether
// etcd accepts the new version and options. Names and labels call it "rehearsal".
const StartupCheckContainer = "rehearsal"

// StartupCheckIntent is what the startup check Pod needs in addition to its cluster.
type StartupCheckIntent struct {
	OperatorImage, EtcdRepository string
	EtcdImages                    etcdversion.Images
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
	if len(c.Spec.Tolerations) > 0 || c.Spec.PriorityClassName != "" { // only if set, so that existing hashes stay valid
		all = append(all, c.Spec.Tolerations, c.Spec.PriorityClassName)
	}
	if extras := extrasHash(Template(c), isChecked); extras != TemplateHash(v1alpha2.MemberTemplate{}) {
		all = append(all, extras)
	}
	settings, err := json.Marshal(all)
	if err != nil { // API types can always be encoded
		panic(err)
	}
	return digest(string(settings), 16)
}

// hashedDirectly are the settings that StartupCheckHash lists itself, as stored hashes require. All others are called extras.
var hashedDirectly = []string{
	"version", "options", "imagePullSecrets", "affinity", "resources", RestartedAtField, "tolerations", "priorityClassName",
}

func isChecked(f MemberField) bool { return f.Check != NotChecked }

func extrasHash(t v1alpha2.MemberTemplate, selected fieldFilter) string {
	var extras v1alpha2.MemberTemplate
	copyFields(&extras, &t, func(f MemberField) bool { return selected(f) && !slices.Contains(hashedDirectly, f.Name) })
	return TemplateHash(extras)
}

// CheckedExtras identifies the settings besides version and options whose change needs a startup check. Without one, a scheduler
// that does not exist would leave a stopped member waiting, with no sign of a failure.
func CheckedExtras(t v1alpha2.MemberTemplate) string {
	return extrasHash(t, func(f MemberField) bool { return f.Check == TriggersCheck })
}

// KeepCheckedSettings returns a copy of c in which all settings that StartupCheckHash covers are taken from former. If a check fails,
// any of these settings may be the cause.
func KeepCheckedSettings(c, former *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	c = c.DeepCopy()
	former = former.DeepCopy()
	spec, kept := &c.Spec, &former.Spec
	// The check uses only a part of affinity and resources, so they are reverted only if that part differs.
	copyFields(spec, kept, func(f MemberField) bool { return isChecked(f) && f.Name != "affinity" && f.Name != "resources" })
	if !equality.Semantic.DeepEqual(nodeAffinity(spec.Affinity), nodeAffinity(kept.Affinity)) {
		spec.Affinity = kept.Affinity
	}
	if !equality.Semantic.DeepEqual(ResourcesOf(c).Limits, ResourcesOf(former).Limits) {
		spec.Resources = ResourcesOf(former)
		spec.VerticalAutoscaling = false
	}
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationRestartedAt, restartedAt(former))
	return c
}

// NeedsStartupCheck reports whether after has another version of etcd than before, options that result in other flags, or other
// CheckedExtras. etcd may fail to start with each.
func NeedsStartupCheck(before, after *v1alpha2.EtcdCluster) bool {
	flags := func(c *v1alpha2.EtcdCluster) string {
		return fmt.Sprint(c.Spec.Version, tunedFlags(c.Spec.Version, OptionsOf(c)), CheckedExtras(Template(c)))
	}
	return flags(before) != flags(after)
}

// StartupCheck returns a Pod in which etcd starts once, alone and without data, with the settings that the members of c
// should have. None of its labels selects it as a member, and it listens only locally. It requests few resources,
// because nodes may be full.
func StartupCheck(c *v1alpha2.EtcdCluster, in StartupCheckIntent) *corev1.Pod {
	meta := clusterHelperMeta(c, StartupCheckName(c.Name), componentStartupCheck)
	pod := helperPod(meta, helperIntent{members: &c.Spec, platformUserIDs: in.PlatformUserIDs}, startupCheckContainer(c, in))
	pod.Spec.InitContainers = []corev1.Container{startupCheckInstaller(c, in)}
	if len(c.Spec.Env) > 0 { // an invalid Go runtime variable crashes the launcher before it can write a report
		pod.Spec.Containers[0].TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError
	}
	pod.Spec.Volumes = []corev1.Volume{emptyDir(volumeData), emptyDir(volumeLauncher)}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationTemplate, StartupCheckHash(c))
	annotateListedImage(&pod.ObjectMeta, ImagesFor(in.EtcdImages, c.Spec.Customization)[c.Spec.Version])
	return pod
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
	env := []corev1.EnvVar{{Name: "GOTRACEBACK", Value: "none"}, {Name: "PATH", Value: defaultPath}} // members ignore the image's PATH too
	return corev1.Container{
		Name:                     StartupCheckContainer,
		Image:                    EtcdImage(in.EtcdRepository, in.EtcdImages, c.Spec.Version, c.Spec.Customization),
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{launcherPath, "rehearse"},
		Args:                     append(args, withExtraArgs(tunedFlags(c.Spec.Version, OptionsOf(c)), c.Spec.ExtraArgs)...),
		Env:                      append(env, extraEnv(c.Spec.Env)...),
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
