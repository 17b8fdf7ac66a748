package resource

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TokenKind is the first word of spec.recovery.token, which has the form KIND-UID-NUMBER. With such a token, users permit one recovery
// of the cluster with that UID.
type TokenKind string

const (
	// QuorumToken permits a recovery from one loss of quorum.
	QuorumToken TokenKind = "quorum"
	// RestoreToken permits a recovery at any time.
	RestoreToken TokenKind = "restore"
)

// RecoveryToken returns a token for the cluster with this UID.
func RecoveryToken(kind TokenKind, uid types.UID, number int64) string {
	return fmt.Sprintf("%s-%s-%d", kind, uid, number)
}

// ParseRecoveryToken returns the kind and the number of a token. ok is false if the token is for another cluster.
func ParseRecoveryToken(token string, uid types.UID) (kind TokenKind, number int64, ok bool) {
	for _, kind := range []TokenKind{QuorumToken, RestoreToken} {
		if text, is := strings.CutPrefix(token, string(kind)+"-"+string(uid)+"-"); is {
			number, err := strconv.ParseInt(text, 10, 64)
			return kind, number, err == nil
		}
	}
	return "", 0, false
}

// LastRecoveryNumber returns the number of the last token that was used. Tokens with a lower number no longer work.
func LastRecoveryNumber(c *v1alpha2.EtcdCluster) int64 {
	if c.Status.Recovery == nil {
		return 0
	}
	_, number, _ := ParseRecoveryToken(c.Status.Recovery.Request.Token, c.UID)
	return number
}

// ActiveRecovery returns status.recovery while a recovery is in progress, from its first step until the cluster serves again.
// Otherwise it returns nil.
func ActiveRecovery(c *v1alpha2.EtcdCluster) *v1alpha2.RecoveryStatus {
	r := c.Status.Recovery
	if r == nil || !slices.Contains([]v1alpha2.RecoveryPhase{
		v1alpha2.RecoveryChecking, v1alpha2.RecoveryStopping, v1alpha2.RecoveryReplacing, v1alpha2.RecoveryForming,
	}, r.Phase) {
		return nil
	}
	return r
}

// IsFormingAgain reports whether the cluster forms again from the data of a recovery.
func IsFormingAgain(c *v1alpha2.EtcdCluster) bool {
	r := ActiveRecovery(c)
	return r != nil && r.Phase == v1alpha2.RecoveryForming
}

// RecoveryConsent returns the nodes that a user has declared as switched off for the current recovery, and whether the user forces the
// recovery. Users can add both to spec.recovery while the recovery waits.
func RecoveryConsent(c *v1alpha2.EtcdCluster) (nodesOff []string, force bool) {
	r, asked := ActiveRecovery(c), c.Spec.Recovery
	if r == nil {
		return nil, false
	}
	nodesOff, force = r.Request.NodesOff, r.Request.Force
	if asked != nil && asked.Token == r.Request.Token {
		nodesOff, force = slices.Concat(nodesOff, asked.NodesOff), force || asked.Force
	}
	return nodesOff, force
}

// GivesUpData reports whether a recovery may stop m even if the data of m is lost with its Pod. It is true only while the recovery stops
// the members, and only if the data of m is in memory, or users have chosen a snapshot or the volumes of other members as the source.
func GivesUpData(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) bool {
	r := ActiveRecovery(c)
	if r == nil || r.Phase != v1alpha2.RecoveryStopping {
		return false
	}
	usesOther := r.Request.SnapshotRef != nil || r.Request.Source != nil || r.Request.Volumes != nil
	return m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory || usesOther && !slices.Contains(r.Request.Volumes, ClaimNameOf(m))
}

const componentReader = "data-reader"

// IsReader reports whether a Pod examines a possible source of a recovery (see Reader).
func IsReader(pod *corev1.Pod) bool { return pod.Labels[labelComponent] == componentReader }

// ReaderName returns the name of the Pod that reads this source of a recovery.
func ReaderName(cluster, source string) string { return cluster + "-read-" + digest(source, 8) }

// Reader returns a Pod that examines one possible source of a recovery, a member's volume or a snapshot, without changing it. A
// snapshot is fetched and checked as for a restore.
func Reader(c *v1alpha2.EtcdCluster, source string, from *v1alpha2.MemberRestore, in AgentIntent) *corev1.Pod {
	t := task.Task{Snapshot: from.Snapshot, Location: from.Source, Exact: true, EtcdVersion: c.Spec.Version, File: fetchedPath(from)}
	if from.Artifact != nil {
		t.Expect = *from.Artifact
	}
	if in.Kind = task.Fetch; from.MemberData {
		in.Kind = task.Inspect
	}
	text, err := t.Encode()
	if err != nil { // strings and numbers can always be encoded
		panic(fmt.Sprintf("encode the task for %s: %v", source, err))
	}
	pod := &corev1.Pod{
		ObjectMeta: helperMeta(c.Namespace, ReaderName(c.Name, source), map[string]string{
			labelName: "etcd-" + componentReader, labelComponent: componentReader, labelManagedBy: "etcd-operator",
			v1alpha2.LabelCluster:    "", // the cache needs the label, but with the cluster's name the Pod would be selected as a member
			v1alpha2.LabelClusterUID: string(c.UID),
		}, &c.Spec),
		Spec: corev1.PodSpec{
			Hostname:                     componentReader, // the name of the Pod may be too long for a host name
			RestartPolicy:                corev1.RestartPolicyNever,
			AutomountServiceAccountToken: new(false),
			EnableServiceLinks:           new(false),
			ImagePullSecrets:             c.Spec.ImagePullSecrets,
			SecurityContext:              podSecurity(in.PlatformUserIDs),
			Tolerations:                  helperTolerations(&c.Spec),
			PriorityClassName:            c.Spec.PriorityClassName,
			Containers:                   []corev1.Container{agentContainer(in, text)},
			Volumes:                      []corev1.Volume{emptyDir(volumeScratch)},
		},
	}
	agent := &pod.Spec.Containers[0]
	agent.Resources = smallRequests(c.Spec.Resources)
	agent.VolumeMounts = []corev1.VolumeMount{{Name: volumeScratch, MountPath: task.ScratchRoot}}
	if s3 := from.Source.S3; s3 != nil {
		pod.Spec.ServiceAccountName = s3.ServiceAccountName
	}
	addStoreAccess(&pod.Spec, from.Source, true)
	if r := ActiveRecovery(c); r != nil {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationRecovery, r.Request.Token)
	}
	pod.OwnerReferences = clusterOwner(c)
	return pod
}

// RestoreMemberData returns the spec.restore with which a new member copies the data directory from the claim of an earlier member.
func RestoreMemberData(claim *corev1.PersistentVolumeClaim) *v1alpha2.MemberRestore {
	dir := claim.Annotations[v1alpha2.AnnotationDataDirectory]
	if dir == "" {
		dir = "data"
	}
	return &v1alpha2.MemberRestore{MemberData: true, Source: v1alpha2.SnapshotLocation{
		PVC: &v1alpha2.PVCLocation{ClaimName: claim.Name, SubPath: dir},
	}}
}

// SnapshotData describes a snapshot as a copy of the data of c. A snapshot has every write that was acknowledged before it was created.
// That says nothing about c if the snapshot is of another cluster, or from before a recovery.
func SnapshotData(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) v1alpha2.RecoveryData {
	data := v1alpha2.RecoveryData{Name: s.Name, Kind: v1alpha2.DataInSnapshot}
	if a := s.Status.Artifact; a != nil {
		data.ClusterID, data.Revision = a.ClusterID, a.Revision
	}
	if data.ClusterID != "" && data.ClusterID == c.Status.ClusterID {
		data.WrittenAt = s.CreationTimestamp.DeepCopy()
	}
	return data
}

// RecoveryTarget returns c with the settings that a recovery gives to the first new member: those of the spec, unless they have failed.
func RecoveryTarget(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	r := c.Status.Rollout
	if r == nil {
		return c
	}
	rolledBack := r.Failed != nil && r.Failed.Template == TemplateHash(Template(c))
	refused := r.Rehearsal != nil && r.Rehearsal.Result == v1alpha2.RehearsalFailed && r.Rehearsal.Template == StartupCheckHash(c)
	return Target(c, !rolledBack && !refused)
}
