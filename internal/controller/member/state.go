package member

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// memberState is the observed state of one member. Objects that do not exist are nil.
type memberState struct {
	member    *v1alpha2.EtcdMember
	cluster   *v1alpha2.EtcdCluster // the owner of the member, never another cluster of the same name
	pod       *corev1.Pod
	pvc       *corev1.PersistentVolumeClaim
	placement placement
	peers     map[string]string // addresses of the other members, by their DNS names
	peerNodes []string          // nodes of the other members

	expansionRefusal  string // why the API server refused to expand the volume
	podRefusal        string // why the API server rejected the next Pod or the volume
	webhookProblem    string // which admission webhook is unavailable, so that the next Pod or the volume cannot be created
	deletionObstacle  string // why the current Pod was not deleted
	schedulingProblem string // why no node accepts the current Pod

	wait    provision.Wait // why the current Pod has not started; only read for the status
	backOff provision.BackOff

	modification        provision.Modification
	modificationRefusal string // why the PVC did not get its VolumeAttributesClass in this reconcile

	// labelsRefused says why Kubernetes refused to correct the labels of the Pod or the volume, by step.
	labelsRefused map[provision.Step]string

	isPartlyCached bool // some objects come from the cache: see confirm.go
	nextPodRefused bool // a failing Pod is kept, because Kubernetes would reject the next one
	needsImage     bool // etcd fails to start, and the list of images has another reference now
	neverStarted   bool // the Pod that was allowed to start on an empty volume (the grant) ended before etcd started

	missingMounts []string // missing certificate objects that the Pod has to mount, as "Kind name"
	serials       []string // serial numbers of the existing certificates

	missingSource      []string // missing objects and keys that are needed to fetch the snapshot, as "Kind name"
	credentialVersions []string // resource versions of the existing Secrets for the snapshot
	fetchProgress      string   // progress of the restore that the member starts with
}

// readState reads the member and its objects. If the member does not exist, apierrors.IsNotFound is true for the
// error.
func readState(ctx context.Context, from client.Reader, key types.NamespacedName) (*memberState, error) {
	s := &memberState{member: &v1alpha2.EtcdMember{}}
	if err := from.Get(ctx, key, s.member); err != nil {
		return nil, fmt.Errorf("get EtcdMember: %w", err)
	}
	cluster := &v1alpha2.EtcdCluster{}
	pod := &corev1.Pod{}
	pvc := &corev1.PersistentVolumeClaim{}
	for _, o := range []struct {
		into client.Object
		name string
		keep func()
	}{
		{cluster, s.member.Spec.ClusterName, func() {
			if cluster.UID == identity.ClusterUID(s.member) {
				s.cluster = cluster
			}
		}},
		{pod, s.member.Name, func() { s.pod = pod }},
		{pvc, identity.PVCNameOf(s.member), func() { s.pvc = pvc }},
	} {
		err := from.Get(ctx, types.NamespacedName{Namespace: key.Namespace, Name: o.name}, o.into)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("get %T %s: %w", o.into, o.name, err)
		}
		o.keep()
	}
	return s, errors.Join(s.readPeers(ctx, from), s.readMounts(ctx, from))
}

// readPeers finds the addresses of the other members.
func (s *memberState) readPeers(ctx context.Context, from client.Reader) error {
	pods := &corev1.PodList{}
	m := s.member
	of := client.MatchingLabels(identity.MemberPodLabels(identity.ClusterUID(m)))
	if err := from.List(ctx, pods, client.InNamespace(m.Namespace), of, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list the Pods of the other members: %w", err)
	}
	s.peers = map[string]string{}
	for i := range pods.Items {
		if pod := &pods.Items[i]; pod.Name != m.Name && pod.DeletionTimestamp == nil && pod.Status.PodIP != "" {
			s.peers[memberpod.PeerHostOfPod(pod, m.Spec.ClusterName)] = pod.Status.PodIP
			s.peerNodes = append(s.peerNodes, pod.Spec.NodeName)
		}
	}
	return nil
}

// readMounts reads the objects that the Pod has to mount: it notes the missing ones, and the serial numbers of certificates. The Pod is
// created only once all exist, because the kubelet retries a missing mount only after a while.
func (s *memberState) readMounts(ctx context.Context, from client.Reader) error {
	for _, o := range resource.Mounts(s.member) {
		err := from.Get(ctx, client.ObjectKeyFromObject(o), o)
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("get %s %s: %w", kindOf(o), o.GetName(), err)
		}
		if err != nil {
			s.missingMounts = append(s.missingMounts, kindOf(o)+" "+o.GetName())
		}
		if serial := o.GetAnnotations()[v1alpha2.AnnotationCertificate]; serial != "" {
			s.serials = append(s.serials, serial)
		}
	}
	return nil
}

// planObjects converts the state into the input of the planner.
func (s *memberState) planObjects() provision.Objects {
	m := s.member
	return provision.Objects{
		Wanted:           !s.isClusterGone() && (m.DeletionTimestamp.IsZero() || intent.AwaitsRemoval(m)),
		Disabled:         intent.IsDisabled(s.cluster),
		Memory:           s.inMemory(),
		InitialMember:    m.Spec.Bootstrap,
		Recorded:         m.Status.Incarnation != nil,
		Admitted:         m.Spec.InitialCluster != "",
		ShouldPause:      m.Spec.Dormant,
		Adopted:          intent.IsRecreated(m),
		RemovalConfirmed: m.Spec.Removal != nil && m.Spec.Removal.Confirmed,
		StopsForRecovery: s.stopsForRecovery(),
		QuorumLost:       s.cluster != nil && (s.cluster.Status.QuorumLoss != nil || s.stopsForRecovery()),
		KeepVolume:       s.keepsVolume(),
		GrantOpen:        m.Status.Grant != nil && m.Status.Grant.State == v1alpha2.GrantOpen,
		GrantUsed:        s.grantUsed(),
		NeverStarted:     s.neverStarted && (m.Spec.Restore == nil || !m.Spec.Restore.Prepared),
		MissingMounts:    strings.Join(s.missingMounts, ", "),
		Restoring:        s.isRestoring(),
		MissingSource:    strings.Join(s.missingSource, ", "),
		ShouldRefetch:    s.shouldRefetch(),
		PodOutdated:      s.hasStalePod() && !intent.IsOnDelete(m),
		AwaitsDeletion:   s.awaitsDeletion(),
		NeedsAnotherRun:  s.needsConfirmingExit() || s.needsReason(),
		NextPodRefused:   s.nextPodRefused,
		BackOff:          s.backOff,
		Volume:           s.planVolume(),
		Pod:              s.planPod(),
	}
}

func (s *memberState) hasStalePod() bool { return s.ownsPod() && resource.IsStale(s.member, s.pod) }

func (s *memberState) awaitsDeletion() bool { return s.hasStalePod() && intent.IsOnDelete(s.member) }

// keepsVolume reports whether the volume stays when the member is removed: the removal asks for that, the volume has the data of an
// earlier member, or the PVC is a copy, such as a backup tool restores.
func (s *memberState) keepsVolume() bool {
	removal := s.member.Spec.Removal
	return removal != nil && (removal.KeepVolume || (s.pvc != nil && (identity.IsCopy(s.pvc) || storage.HasPreviousData(s.pvc))))
}

func (s *memberState) planVolume() provision.Volume {
	m := s.member
	c := s.pvc
	p := provision.Volume{Name: identity.PVCNameOf(m)}
	if c == nil || s.inMemory() {
		return p
	}
	p.Exists = true
	p.Ours = s.ownsPVC()
	p.Deleting = !c.DeletionTimestamp.IsZero()
	p.MadeForMember = c.Annotations[v1alpha2.AnnotationMemberUID] == string(m.UID)
	p.Known = string(c.UID) == s.recordedVolumeUID()
	p.Lost = c.Status.Phase == corev1.ClaimLost
	p.SetAside = storage.IsSetAside(c)
	p.Reusable = storage.AwaitsReassignment(m, c)
	p.Labelled = resource.IsMemberRecordedOnPVC(m, c) || s.labelsRefused[provision.LabelVolume] != ""
	p.NeedsExpansion = s.volumeSize().NeedsRequest()
	p.Modification = s.modification
	return p
}

func (s *memberState) planPod() provision.Pod {
	m := s.member
	pod := s.pod
	p := provision.Pod{Name: m.Name}
	if pod == nil {
		return p
	}
	p.Exists = true
	p.Ours = s.ownsPod()
	p.OfPreviousMember = !p.Ours && s.previousOwnsPod()
	p.Orphaned = resource.IsPreparedFor(m, pod) || (s.ownsPVC() && isEtcdRunning(pod) && resource.CanAdoptPod(m, pod, s.pvc.UID))
	p.NodeDead = s.placement.isNodeDead()
	p.NodeDown = s.placement.state == nodeDown
	p.Deleting = !pod.DeletionTimestamp.IsZero()
	p.Terminated = memberpod.HasEnded(pod)
	p.StaleNodePreference = s.hasStalePreference()
	p.NeedsImage = s.needsImage
	p.Gated = memberpod.IsGated(pod)
	p.HasGrant = memberpod.HoldsGrant(pod)
	p.UsedGrant = s.grantUsed() && m.Status.Grant.PodUID == string(pod.UID)
	p.OnVolume = s.inMemory() || (s.pvc != nil && memberpod.StartsOn(pod, s.pvc.UID))
	p.HasOldList = resource.HasOldMemberList(m, pod)
	p.Labelled = resource.HasCurrentMetadata(s.refreshedPod(), pod) || s.labelsRefused[provision.LabelPod] != ""
	return p
}

// refreshedPod returns a Pod with the labels and annotations that may change while the Pod exists.
func (s *memberState) refreshedPod() *corev1.Pod {
	wanted := resource.PodIntent{Certificates: strings.Join(s.serials, ","), MayServe: s.mayServe(), ReplacesRoot: s.replacesRoot()}
	if resource.ReadsPeerAddresses(s.pod) {
		wanted.Peers = s.peers
	}
	pod := resource.Pod(s.member, wanted)
	identity.RecordUID(pod, s.pod.UID)
	if memberpod.IsInheritedPod(s.pod) {
		memberpod.RecordTrust(s.member, pod)
	}
	return pod
}

// needsConfirmingExit reports whether etcd should start once more to confirm a failure. Some failures count as proven only after the
// second exit. It is true if the first such exit is recorded, and the kubelet has not restarted the container yet.
func (s *memberState) needsConfirmingExit() bool {
	f := s.member.Status.Failure
	end := podFailure(s.pod)
	if f == nil || end == nil || !s.isRecordedPod() || isEtcdRunning(s.pod) {
		return false
	}
	counted := s.mergeFailure(end, metav1.Time{})
	return counted.Reason == f.Reason && counted.Times == f.Times && !f.Proven && safety.NeedsAnotherRun(f.Reason, int(f.Times))
}

// needsReason reports whether etcd keeps exiting in a Pod of version 0.5 of the operator, which does not report the cause. A new Pod
// will report it.
func (s *memberState) needsReason() bool {
	f := podFailure(s.pod)
	return f != nil && f.Reason == v1alpha2.FailureCrashing && s.ownsPod() && memberpod.HidesFailures(s.pod) && !isEtcdRunning(s.pod)
}

// hasFailure reports whether the status or the Pod shows a failure. The reconcile then bypasses the cache, because an outdated Pod in the
// cache could make one exit of etcd count twice.
func (s *memberState) hasFailure() bool {
	return s.member.Status.Failure != nil || podFailure(s.pod) != nil
}

// isClusterGone reports whether the cluster of the member is deleted, or is being deleted.
func (s *memberState) isClusterGone() bool {
	return s.cluster == nil || !s.cluster.DeletionTimestamp.IsZero()
}

func (s *memberState) inMemory() bool {
	return s.member.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
}

func (s *memberState) grantUsed() bool {
	grant := s.member.Status.Grant
	return grant != nil && grant.State == v1alpha2.GrantUsed
}

// recordedVolumeUID returns the UID of the volume that etcd has run on according to the status, or was allowed to start on. It is
// empty if the status names no such volume.
func (s *memberState) recordedVolumeUID() string {
	switch {
	case s.member.Status.Incarnation != nil:
		return s.member.Status.Incarnation.VolumeUID
	case s.grantUsed():
		return s.member.Status.Grant.VolumeUID
	default:
		return ""
	}
}

// volumeUID returns the UID of the member's volume, or "" if it has none. Data in memory lives as long as the Pod, so the UID of the
// Pod takes the place of the volume's.
func (s *memberState) volumeUID() types.UID {
	switch {
	case s.inMemory() && s.ownsPod():
		return s.pod.UID
	case !s.inMemory() && s.ownsPVC():
		return s.pvc.UID
	default:
		return ""
	}
}

func (s *memberState) ownsPod() bool {
	return s.pod != nil && identity.ControlledBy(s.pod, s.member.UID)
}

// previousOwnsPod reports whether the Pod belongs to a deleted EtcdMember of the same name. The garbage collector
// deletes such a Pod.
func (s *memberState) previousOwnsPod() bool {
	if s.pod == nil {
		return false
	}
	owner := metav1.GetControllerOf(s.pod)
	return owner != nil && owner.Kind == "EtcdMember" && owner.Name == s.member.Name && owner.UID != s.member.UID
}

func (s *memberState) ownsPVC() bool {
	return s.pvc != nil && storage.IsOwnedPVC(s.pvc, identity.ClusterUID(s.member))
}

func (s *memberState) stopsForRecovery() bool {
	return s.cluster != nil && intent.IsStoppingMembers(s.cluster)
}
