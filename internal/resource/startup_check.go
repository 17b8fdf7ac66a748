package resource

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// StartupCheckIntent is what the startup check Pod needs in addition to its cluster.
type StartupCheckIntent struct {
	OperatorImage, EtcdRepository string
	EtcdImages                    etcdversion.Images
	PlatformUserIDs               bool // the platform chooses the user and group IDs of the Pod
}

// IsStartupCheck reports whether a Pod runs a startup check.
func IsStartupCheck(pod *corev1.Pod) bool {
	return pod.Labels[identity.LabelComponent] == identity.ComponentStartupCheck
}

// StartupCheck returns a Pod in which etcd starts once, alone and without data, with the settings that the members of c
// should have. None of its labels selects it as a member, and it listens only locally. It requests few resources,
// because nodes may be full.
func StartupCheck(c *v1alpha2.EtcdCluster, in StartupCheckIntent) *corev1.Pod {
	meta := clusterHelperMeta(c, identity.StartupCheckName(c.Name), identity.ComponentStartupCheck)
	pod := helperPod(meta, helperIntent{members: &c.Spec, platformUserIDs: in.PlatformUserIDs}, startupCheckContainer(c, in))
	pod.Spec.InitContainers = []corev1.Container{startupCheckInstaller(c, in)}
	if len(c.Spec.Env) > 0 { // an invalid Go runtime variable crashes the launcher before it can write a report
		pod.Spec.Containers[0].TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError
	}
	pod.Spec.Volumes = []corev1.Volume{emptyDir(memberpod.VolumeData), emptyDir(memberpod.VolumeLauncher)}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationTemplate, intent.StartupCheckHash(c))
	annotateListedImage(&pod.ObjectMeta, intent.ImagesFor(in.EtcdImages, c.Spec.Customization)[c.Spec.Version])
	return pod
}

func startupCheckInstaller(c *v1alpha2.EtcdCluster, in StartupCheckIntent) corev1.Container {
	return corev1.Container{
		Name:                     memberpod.InstallerContainer,
		Image:                    in.OperatorImage,
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{"/etcd-launcher", "install", memberpod.LauncherPath},
		Resources:                smallRequests(c.Spec.Resources),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts:             []corev1.VolumeMount{{Name: memberpod.VolumeLauncher, MountPath: memberpod.LauncherDir}},
	}
}

func startupCheckContainer(c *v1alpha2.EtcdCluster, in StartupCheckIntent) corev1.Container {
	client, peer := fmt.Sprintf("http://127.0.0.1:%d", identity.ClientPort), fmt.Sprintf("http://127.0.0.1:%d", identity.PeerPort)
	args := []string{
		"--url=" + client,
		"--version=" + c.Spec.Version,
		"--limit=" + startupCheckLimit(intent.OptionsOf(c)).String(),
		"--", memberpod.EtcdPath,
		"--name=" + identity.ComponentStartupCheck,
		"--data-dir=" + storage.DataDir,
		"--listen-client-urls=" + client,
		"--advertise-client-urls=" + client,
		memberpod.ListenPeersFlag + peer,
		"--initial-advertise-peer-urls=" + peer,
		"--initial-cluster=" + identity.ComponentStartupCheck + "=" + peer,
	}
	env := []corev1.EnvVar{
		{Name: "GOTRACEBACK", Value: "none"}, {Name: "PATH", Value: memberpod.DefaultPath},
	} // members ignore the image's PATH too
	return corev1.Container{
		Name:                     memberpod.StartupCheckContainer,
		Image:                    intent.EtcdImage(in.EtcdRepository, in.EtcdImages, c.Spec.Version, c.Spec.Customization),
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{memberpod.LauncherPath, "rehearse"},
		Args:                     append(args, withExtraArgs(intent.TunedFlags(c.Spec.Version, intent.OptionsOf(c)), c.Spec.ExtraArgs)...),
		Env:                      append(env, extraEnv(c.Spec.Env)...),
		Resources:                smallRequests(c.Spec.Resources),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageReadFile,
		VolumeMounts: []corev1.VolumeMount{
			{Name: memberpod.VolumeData, MountPath: storage.DataRoot},
			{Name: memberpod.VolumeLauncher, MountPath: memberpod.LauncherDir, ReadOnly: true},
		},
	}
}

// startupCheckLimit returns how long etcd may take until it serves. A single member may wait for two election timeouts
// before it elects itself, so the limit adds twice that time to a minute.
func startupCheckLimit(o *v1alpha2.EtcdOptions) time.Duration {
	const base = time.Minute
	_, election := intent.Timers(o)
	return base + 4*election
}
