package resource

import (
	"maps"
	"strconv"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// AgentContainer is the name of the container that runs the agent: the process that saves, verifies or deletes a snapshot.
const AgentContainer = "agent"

// AgentIntent describes a Job of an EtcdSnapshot.
type AgentIntent struct {
	Kind    task.Kind
	Number  int    // number of the attempt, starting at 1
	Request string // value of AnnotationVerify that a verification answers
	// Deadline is the number of seconds after which Kubernetes ends the Job.
	Deadline int64

	OperatorImage, EtcdRepository string
	// EtcdImages take precedence over EtcdRepository.
	EtcdImages etcdversion.Images
	// PlatformUserIDs leaves the user and group IDs of the Pod to the platform.
	PlatformUserIDs bool
	// Members is the spec of the cluster, from which the Pod takes its placement and resources. If the cluster no longer exists, they
	// come from Earlier, the Pod of an earlier Job of this snapshot.
	Members *v1alpha2.EtcdClusterSpec
	Earlier *corev1.PodSpec
	// Proxy holds the environment variables, such as HTTPS_PROXY, with which the agent reaches the store.
	Proxy []corev1.EnvVar
	// Adopt means that a Save takes no new snapshot, and only reads the stored one. It is for an EtcdSnapshot that a backup tool recreated.
	Adopt bool
	// Archive is set if the snapshot belongs to the archive of a continuous backup.
	Archive *task.ArchiveSettings
	// Source is the etcd that a Save streams from.
	Source AgentSource
	// EtcdVersion is the version of etcd that a verification runs.
	EtcdVersion string
	// Customization is the members' custom image, flags and variables. A verification uses only its image.
	Customization v1alpha2.Customization
	// SkipScan lets an inspection read only the WAL and the header of the database.
	SkipScan bool
}

// AgentSource describes how the Job connects to etcd. Trust, Client and Root are names of objects.
type AgentSource struct {
	Endpoints []task.Endpoint
	ClusterID string
	UID       types.UID // of the EtcdCluster
	Trust     string    // ConfigMap with the members' CA bundle; empty without TLS
	Client    string    // Secret with a client certificate; empty if none is required
	Root      string    // Secret with root's password; empty if no password is required
	// HasClientCAs means that Trust also has CAs that may only sign client certificates. The agent then verifies etcd with the CAs in Client.
	HasClientCAs bool
	// PasswordKey is the key of the password in Root.
	PasswordKey string
	// DatabaseBytes is the size of the database, 0 if it is unknown.
	DatabaseBytes int64
	// InDispute means that no member has data that can be trusted. A snapshot of it is no base for the archive.
	InDispute bool
}

// PasswordKeys returns the keys of root's passwords in the Secret with the operator's credentials, the most likely one
// first.
func PasswordKeys(s *corev1.Secret) (keys []string) {
	for _, key := range []string{rootPassword, rootNextPassword} {
		if s != nil && len(s.Data[key]) > 0 {
			keys = append(keys, key)
		}
	}
	return keys
}

// SnapshotLabel returns the value of LabelSnapshot for an EtcdSnapshot with this name.
func SnapshotLabel(name string) string {
	return identity.ShortenName(name, validation.LabelValueMaxLength)
}

// AgentJobName returns the name of the Job for an attempt.
func AgentJobName(snapshot string, kind task.Kind, number int, request string) string {
	suffix := "-" + strconv.Itoa(number)
	switch kind {
	case task.Save:
	case task.Verify:
		suffix = "-drill-" + identity.Digest(request, 6) + suffix
	default:
		suffix = "-" + string(kind) + suffix
	}
	return identity.ShortenName(snapshot, validation.DNS1123LabelMaxLength-len(suffix)) + suffix
}

// InheritedAgentJobName returns the name of the Job with which version 0.5 of the operator takes a snapshot.
func InheritedAgentJobName(snapshot string) string { return snapshot + "-snapshot" }

// AgentJob returns the Job for an attempt. Kubernetes does not retry it, because the operator decides about further
// attempts.
func AgentJob(s *v1alpha2.EtcdSnapshot, in AgentIntent) (*batchv1.Job, error) {
	text, err := agentTask(s, in).Encode()
	if err != nil {
		return nil, err
	}
	name := s.Name
	if in.Adopt {
		name += "-adopt-" + identity.Digest(string(s.UID), 6) // the backup may also contain Jobs of the original
	}
	meta := helperMeta(s.Namespace, AgentJobName(name, in.Kind, in.Number, in.Request), map[string]string{
		identity.LabelName:         "etcd-snapshot",
		identity.LabelComponent:    "snapshot",
		identity.LabelManagedBy:    "etcd-operator",
		v1alpha2.LabelSnapshot:     SnapshotLabel(s.Name),
		v1alpha2.LabelSnapshotOf:   SnapshotLabel(s.Spec.ClusterRef.Name),
		v1alpha2.LabelSnapshotTask: string(in.Kind),
		v1alpha2.LabelAttempt:      strconv.Itoa(in.Number),
	}, in.Members)
	identity.ExcludeFromBackups(&meta)
	job := &batchv1.Job{
		ObjectMeta: meta,
		Spec: batchv1.JobSpec{
			BackoffLimit:          new(int32(0)),
			ActiveDeadlineSeconds: new(max(in.Deadline, 1)),
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: maps.Clone(meta.Labels), Annotations: maps.Clone(meta.Annotations)},
				Spec:       agentPod(s, in, text),
			},
		},
	}
	metav1.SetMetaDataLabel(&job.ObjectMeta, identity.LabelInstance,
		identity.ShortenName(s.Spec.ClusterRef.Name, validation.LabelValueMaxLength))
	preventConsolidation(&job.Spec.Template.ObjectMeta)
	if in.Request != "" {
		metav1.SetMetaDataAnnotation(&job.ObjectMeta, v1alpha2.AnnotationVerify, in.Request)
	}
	if r := job.Spec.Template.Spec.Containers[0].Resources; len(r.Limits)+len(r.Requests) > 0 {
		metav1.SetMetaDataAnnotation(&job.ObjectMeta, v1alpha2.AnnotationAgentResources, r.String())
	}
	if in.Kind == task.Verify {
		annotateListedImage(&job.ObjectMeta, intent.ImagesFor(in.EtcdImages, in.Customization)[in.EtcdVersion])
	}
	if in.Members != nil && in.Members.ServiceAccountName != "" {
		metav1.SetMetaDataAnnotation(&job.ObjectMeta, annotationServiceAccount, in.Members.ServiceAccountName)
	}
	if in.Source.UID != "" {
		metav1.SetMetaDataAnnotation(&job.ObjectMeta, v1alpha2.LabelClusterUID, string(in.Source.UID))
	}
	owner := metav1.NewControllerRef(s, v1alpha2.GroupVersion.WithKind("EtcdSnapshot"))
	owner.BlockOwnerDeletion = new(false)
	job.OwnerReferences = []metav1.OwnerReference{*owner}
	return job, nil
}

func agentTask(s *v1alpha2.EtcdSnapshot, in AgentIntent) task.Task {
	t := task.Task{Snapshot: s.Name, UID: string(identity.StoredOwner(s)), Location: s.Spec.Destination, Compression: s.Spec.Compression}
	t.Archive = in.Archive
	if in.Kind == task.Save {
		origin, _ := identity.OriginOf(s)
		t.Adopt = in.Adopt
		t.OriginalUID = string(origin.UID)
		t.Expect = origin.Artifact
		t.Endpoints = in.Source.Endpoints
		t.ClusterID = in.Source.ClusterID
		return t
	}
	t.Location = task.LocationOf(s)
	t.Exact = true
	if s.Status.Artifact != nil {
		t.Expect = *s.Status.Artifact
	}
	if in.Kind == task.Verify {
		t.EtcdVersion = in.EtcdVersion
	}
	return t
}

// AttemptNumber returns the number of the attempt that a Job was created for, or 0 if it has no valid label.
func AttemptNumber(job *batchv1.Job) int {
	n, err := strconv.Atoi(job.Labels[v1alpha2.LabelAttempt])
	if err != nil {
		return 0
	}
	return n
}

// JobDependencies returns what the Job's Pod needs to start, as a set of keys: one such as "Secret creds" for each object, and one for its
// resources. The resources come from an annotation, because admission policies may change the Pod template.
func JobDependencies(job *batchv1.Job) map[string]bool {
	needs := map[string]bool{"resources " + job.Annotations[v1alpha2.AnnotationAgentResources]: true}
	needs["ServiceAccount "+job.Annotations[annotationServiceAccount]] = true
	if image := ListedImageOf(job); image != "" {
		needs["image "+image] = true
	}
	for _, v := range job.Spec.Template.Spec.Volumes {
		switch {
		case v.PersistentVolumeClaim != nil:
			needs["PersistentVolumeClaim "+v.PersistentVolumeClaim.ClaimName] = true
		case v.Projected != nil:
			for _, source := range v.Projected.Sources {
				if source.Secret != nil {
					needs["Secret "+source.Secret.Name] = true
				}
				if source.ConfigMap != nil {
					needs["ConfigMap "+source.ConfigMap.Name] = true
				}
			}
		}
	}
	for _, c := range job.Spec.Template.Spec.Containers {
		for _, e := range c.Env {
			if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
				needs["Secret "+e.ValueFrom.SecretKeyRef.Name] = true
			}
		}
	}
	return needs
}

// preventConsolidation keeps Karpenter from evicting a Pod to consolidate nodes, unless users have set the annotation. The next attempt
// would start from the first byte. The cluster autoscaler already waits, because of the Pod's emptyDir.
func preventConsolidation(pod *metav1.ObjectMeta) {
	if key := "karpenter.sh/do-not-disrupt"; !metav1.HasAnnotation(*pod, key) {
		metav1.SetMetaDataAnnotation(pod, key, "true")
	}
}
