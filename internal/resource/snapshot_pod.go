package resource

import (
	"path"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	operatorPath = "/etcd-operator"
	agentDir     = "/agent"

	volumeScratch = "scratch"
	volumeAgent   = "agent"
	volumeStore   = "snapshots"
	volumeStoreCA = "store-ca"
	volumeEtcdTLS = "etcd-tls"
)

// Keys of a Secret with S3 credentials. Only temporary credentials have a session token.
const (
	S3AccessKey    = task.S3AccessKey
	S3SecretKey    = task.S3SecretKey
	S3SessionToken = "AWS_SESSION_TOKEN" //nolint:gosec // the name of a key, not its value
)

// agentPod returns the Pod for the Job of an EtcdSnapshot. It runs the agent: the operator's binary, which saves, verifies or deletes
// the snapshot as taskText says.
func agentPod(s *v1alpha2.EtcdSnapshot, in AgentIntent, taskText string) corev1.PodSpec {
	helper := helperIntent{members: in.Members, platformUserIDs: in.PlatformUserIDs, mountsPVC: s.Spec.Destination.PVC != nil}
	pod := helperSpec(helper, agentContainer(in, s.Spec.Destination, taskText))
	if in.Members == nil && in.Earlier != nil {
		intent.CopyFields(&pod, in.Earlier, intent.ForHelperPods)
	}
	if in.Members == nil {
		pod.ServiceAccountName = s.Status.ServiceAccountName
	}
	pod.Volumes = []corev1.Volume{emptyDir(volumeScratch)}
	agent := &pod.Containers[0]
	agent.Resources = WithScratch(chooseResources(s, in), agentScratchBytes(s, in))
	agent.VolumeMounts = []corev1.VolumeMount{{Name: volumeScratch, MountPath: task.ScratchRoot}}
	if in.Kind == task.Verify {
		useEtcdImage(&pod, in)
	}
	addEtcdAccess(&pod, in)
	addStoreAccess(&pod, s.Spec.Destination, in.Kind == task.Verify || in.Adopt)
	setSELinuxLevel(&pod, s.Namespace, in.PlatformUserIDs)
	return pod
}

func agentContainer(in AgentIntent, at v1alpha2.SnapshotLocation, taskText string) corev1.Container {
	return corev1.Container{
		Name:                     AgentContainer,
		Image:                    in.OperatorImage,
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{operatorPath, "snapshot", string(in.Kind), "--task=" + taskText},
		Env:                      proxyFor(at, in.Proxy),
		SecurityContext:          containerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageReadFile,
		TerminationMessagePath:   task.TerminationPath,
		Ports:                    []corev1.ContainerPort{{Name: "progress", ContainerPort: task.ProgressPort, Protocol: corev1.ProtocolTCP}},
	}
}

// useEtcdImage runs the agent in etcd's image, because it needs etcd's binaries. An init container copies the agent
// from the operator's image.
func useEtcdImage(pod *corev1.PodSpec, in AgentIntent) {
	agent := &pod.Containers[0]
	staged := path.Join(agentDir, path.Base(operatorPath))
	install := *agent.DeepCopy()
	install.Name = "install-agent"
	install.Ports = nil
	install.Command = []string{operatorPath, "snapshot", "install", staged}
	install.VolumeMounts = []corev1.VolumeMount{{Name: volumeAgent, MountPath: agentDir}}
	pod.InitContainers = []corev1.Container{install}
	pod.Volumes = append(pod.Volumes, emptyDir(volumeAgent))

	agent.Image = intent.EtcdImage(in.EtcdRepository, in.EtcdImages, in.EtcdVersion, in.Customization)
	agent.Command[0] = staged
	agent.VolumeMounts = append(agent.VolumeMounts, corev1.VolumeMount{Name: volumeAgent, MountPath: agentDir, ReadOnly: true})
}

// addEtcdAccess adds the CA bundle and the credentials for connections to etcd.
func addEtcdAccess(pod *corev1.PodSpec, in AgentIntent) {
	agent := &pod.Containers[0]
	if in.Source.Trust != "" {
		sources := []corev1.VolumeProjection{{ConfigMap: &corev1.ConfigMapProjection{
			Name: in.Source.Trust, Items: keyItems(identity.TrustFile),
		}}}
		if in.Source.Client != "" {
			keys := []string{corev1.TLSCertKey, corev1.TLSPrivateKeyKey}
			if in.Source.HasClientCAs {
				sources = nil
				keys = append(keys, identity.TrustFile)
			}
			sources = append(sources, corev1.VolumeProjection{Secret: &corev1.SecretProjection{
				Name:  in.Source.Client,
				Items: keyItems(keys...),
			}})
		}
		mountFiles(pod, volumeEtcdTLS, task.EtcdTLSRoot, sources)
	}
	if in.Source.Root != "" {
		// The key of the next password is gone once its change is complete. The attempt then has to fail, and not wait for its deadline.
		agent.Env = append(agent.Env, corev1.EnvVar{Name: task.EnvEtcdUser, Value: intent.RootUser},
			secretKeyEnv(task.EnvEtcdPassword, in.Source.Root, in.Source.PasswordKey, true))
	}
}

func mountFiles(pod *corev1.PodSpec, name, dir string, sources []corev1.VolumeProjection) {
	pod.Volumes = append(pod.Volumes, corev1.Volume{
		Name:      name,
		Projected: &corev1.ProjectedVolumeSource{Sources: sources, DefaultMode: new(int32(0o440))},
	})
	agent := &pod.Containers[0]
	agent.VolumeMounts = append(agent.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: dir, ReadOnly: true})
}

func secretKeyEnv(env, secret, key string, optional bool) corev1.EnvVar {
	ref := &corev1.SecretKeySelector{Name: secret, Key: key}
	if optional {
		ref.Optional = new(true)
	}
	return corev1.EnvVar{Name: env, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: ref}}
}

func emptyDir(name string) corev1.Volume {
	return corev1.Volume{Name: name, EmptyDir: &corev1.EmptyDirVolumeSource{}}
}
