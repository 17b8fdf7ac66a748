package observe

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// The successor is the member that a recovery bootstraps the new cluster from. Its Pod restores and checks the data before it has an
// EtcdMember. It gets a new PVC or, if none can be provisioned, a directory on an old one. The field Beside then names that PVC.

// successorState has the facts about the successor that its own Pod and PVC do not show.
type successorState struct {
	missingMount string // a certificate that its Pod needs
	isNodeDown   bool
	progress     string // of its fetch
}

// SuccessorPod returns the successor's Pod until its EtcdMember adopts it. Otherwise it returns nil.
func (ro *RecoveryObserver) SuccessorPod() *corev1.Pod {
	return ro.findPod(intent.SuccessorName(ro.cluster))
}

// SuccessorPVC returns the volume of the recorded successor, or nil.
func (ro *RecoveryObserver) SuccessorPVC() *corev1.PersistentVolumeClaim {
	if record := intent.SuccessorOf(ro.cluster); record != nil && record.Beside != "" {
		return findNamed(ro.pvcs, record.Beside)
	}
	return ro.ownPVCOfSuccessor()
}

func (ro *RecoveryObserver) ownPVCOfSuccessor() *corev1.PersistentVolumeClaim {
	return findNamed(ro.successorPVCs, identity.PVCName(intent.SuccessorName(ro.cluster)))
}

// SuccessorMember returns the EtcdMember that the recorded successor would get now.
func (ro *RecoveryObserver) SuccessorMember() *v1alpha2.EtcdMember {
	m := resource.SuccessorMember(ro.cluster, findNamed(ro.pvcs, intent.SuccessorOf(ro.cluster).Beside))
	if allKeepCertificates(ro.cluster, ro.members) {
		intent.RefusePlaintext(m)
	}
	return m
}

// RestoredAccess returns how a recovery must change authentication in the restored data, so that the operator has access afterwards. root
// is the resource version of the Secret with the password.
func (ro *RecoveryObserver) RestoredAccess(from *v1alpha2.MemberRestore) (access v1alpha2.RestoredAccess, root string) {
	auth := ro.cluster.Spec.Auth
	if intent.IsInitialRestore(ro.cluster) { // the member enables authentication as in any new cluster
		return "", ro.rootVersion
	}
	if auth == nil && (from.MemberData || from.Source == v1alpha2.SnapshotLocation{}) { // the cluster's own data stays as it is
		return "", ""
	}
	access = v1alpha2.RestoredAccess(recovery.RestoredAccess(auth != nil && auth.Enabled, ro.cluster.Status.AuthEnabled, ro.rootVersion != ""))
	if access == v1alpha2.AccessRoot {
		root = ro.rootVersion
	}
	return access, root
}

func (o *Observer) readSuccessor(ctx context.Context, from client.Reader, ro *RecoveryObserver) error {
	if intent.SuccessorName(ro.cluster) == "" {
		return nil
	}
	if ro.loginError != nil && !apierrors.IsForbidden(ro.loginError) { // otherwise the successor would seem to need no password
		return fmt.Errorf("get the operator's credentials for etcd: %w", ro.loginError)
	}
	if pod := ro.SuccessorPod(); pod != nil {
		ro.successor.isNodeDown = o.isNodeDown(ctx, pod.Spec.NodeName)
		ro.successor.progress = FetchProgress(o.queryFetch(ctx, pod).SnapshotProgress)
		return nil
	}
	for _, mount := range resource.Mounts(ro.SuccessorMember()) {
		if apierrors.IsNotFound(from.Get(ctx, client.ObjectKeyFromObject(mount), mount)) {
			ro.successor.missingMount = "waiting for " + mount.GetName() + ", which the new member needs: see the condition TLSReady and Events"
		}
	}
	return nil
}

func (o *Observer) isNodeDown(ctx context.Context, name string) bool {
	node := &corev1.Node{}
	return name != "" && o.Global != nil && o.Global.Get(ctx, types.NamespacedName{Name: name}, node) == nil &&
		slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
			return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
		})
}

func (ro *RecoveryObserver) buildSuccessor(now time.Time) model.Successor {
	record := intent.SuccessorOf(ro.cluster)
	if record == nil {
		return model.Successor{}
	}
	m := ro.SuccessorMember()
	pod := ro.SuccessorPod()
	n := model.Successor{State: model.SuccessorNamed, Name: m.Name, Age: timeSince(record.Since.Time, now), SharedVolume: record.Beside}
	n.UsesLastGoodSettings = intent.SuccessorUsesLastGood(ro.cluster)
	n.Speculative = record.Speculative
	n.Volume = identity.PVCName(m.Name)
	n.HasAlternative = ro.hasUntestedSettings()
	inMemory := m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
	if !inMemory {
		n.ShareableVolumes = ro.shareableVolumes(record)
	}
	switch lost := ro.lostPart(record); {
	case lost != "":
		n.State = model.SuccessorLost
		n.Problem = "the new member " + n.Name + " has lost its " + lost
	case pod != nil:
		n.Source, n.Outdated = ro.compareSuccessorPod(pod, m)
		hasOutdatedInput := ro.hasOutdatedImage(pod, m) || (n.Speculative && ro.hasOutdatedSnapshot(pod))
		n.Outdated = n.Outdated || hasOutdatedInput
		n.Copy = fetchedCopy(pod)
		n.State = model.SuccessorHasPod
		if record.Grant != nil {
			setProgress(&n, pod)
			n.Problem = cmp.Or(n.Problem, ro.successor.progress)
		}
	case inMemory, ro.hasSuccessorVolume(record):
		n.State = model.SuccessorHasVolume
		n.Problem = ro.successor.missingMount
		n.Outdated = inMemory && n.SharedVolume != ""
	}
	return n
}

// hasUntestedSettings reports whether the spec differs from the last known good template, which a successor can fall back to.
func (ro *RecoveryObserver) hasUntestedSettings() bool {
	recorded := ro.cluster.Status.Template
	requested := intent.Template(intent.WithoutFailedSettings(ro.cluster))
	return recorded != nil && intent.TemplateHash(*recorded) != intent.TemplateHash(requested)
}

func (ro *RecoveryObserver) hasSuccessorVolume(record *v1alpha2.RecoverySuccessor) bool {
	isSuccessorDirectory := func(d storage.UnusedData) bool { return d.Directory == storage.SharedDirectory(record.Ordinal) }
	pvc := ro.SuccessorPVC()
	return pvc != nil && (record.Beside == "" || slices.ContainsFunc(storage.UnusedDataOf(pvc), isSuccessorDirectory))
}

// lostPart returns what the successor has lost: "volume", "Pod", "node", or an empty string.
func (ro *RecoveryObserver) lostPart(record *v1alpha2.RecoverySuccessor) string {
	pod := ro.SuccessorPod()
	pvc := ro.SuccessorPVC()
	hadVolume := record.Beside != "" || (pod != nil && len(memberpod.PVCsOf(pod)) > 0)
	switch {
	case pvc == nil && hadVolume, pvc != nil && pvc.DeletionTimestamp != nil:
		return "volume"
	case record.Grant != nil && !isLivePod(pod, record.Grant.PodUID):
		return "Pod"
	case ro.successor.isNodeDown, ro.isDisplaced(pod):
		return "node"
	}
	return ""
}

func isLivePod(pod *corev1.Pod, uid string) bool {
	if pod == nil {
		return false
	}
	_, hasPlan := resource.SuccessorPlanOf(pod)
	return hasPlan && pod.DeletionTimestamp == nil && string(pod.UID) == uid
}

// compareSuccessorPod returns the source that the successor's Pod was created for, and whether the Pod differs from the desired member.
func (ro *RecoveryObserver) compareSuccessorPod(pod *corev1.Pod, wanted *v1alpha2.EtcdMember) (source string, outdated bool) {
	p, ok := resource.SuccessorPlanOf(pod)
	if !ok {
		return "", true
	}
	if sender := resource.SenderOf(pod); p.Source == "" && !sender.InUse {
		p.Source = sender.Source
	}
	given := &v1alpha2.EtcdMember{Spec: p.Member}
	access, root := ro.RestoredAccess(given.Spec.Restore)
	// Once the members have stopped, a running successor is kept even if the spec has changed. A normal rollout follows later.
	keepsTemplate := isRunning(pod) && (intent.IsStoppingMembers(ro.cluster) || intent.IsRebootstrapping(ro.cluster))
	hasOtherAccess := access != given.Spec.Restore.Access || root != p.Root || given.Spec.InitialAuth != wanted.Spec.InitialAuth
	hasOtherTLS := given.Spec.PeerURL != wanted.Spec.PeerURL || !equality.Semantic.DeepEqual(given.Spec.TLS, wanted.Spec.TLS)
	needsOtherTemplate := !keepsTemplate && !equality.Semantic.DeepEqual(intent.TemplateOf(given), intent.TemplateOf(wanted))
	// The members may serve while the successor restores. Their clients must not see the revision go back.
	isOvertaken := !intent.IsRebootstrapping(ro.cluster) && ro.cluster.Status.HighestRevision > given.Spec.Restore.MinRevision
	return p.Source, isOvertaken || hasOtherAccess || !p.Describes(wanted) || hasOtherTLS || needsOtherTemplate
}

// hasOutdatedSnapshot reports whether the successor would get other data from its EtcdSnapshot now. It may have waited for days.
func (ro *RecoveryObserver) hasOutdatedSnapshot(pod *corev1.Pod) bool {
	p, ok := resource.SuccessorPlanOf(pod)
	return ok && slices.ContainsFunc(ro.Sources, func(s *RecoverySource) bool {
		if s.Name != p.Source || s.Restore == nil {
			return false
		}
		return !equality.Semantic.DeepEqual(s.Restore.Artifact, p.Member.Restore.Artifact) ||
			!slices.Equal(p.RemovedUsers, intent.RemovedUsers(ro.cluster))
	})
}

// fetchedCopy returns where the WAL in the successor's copy ended. That is unknown after a restart of its node.
func fetchedCopy(pod *corev1.Pod) model.DataSource {
	m := task.ParseReport(kube.ResultOf(pod, memberpod.FetchContainer).Exit.Message).Member
	if m == nil {
		return model.DataSource{}
	}
	at := model.Position{ClusterID: m.ClusterID, Term: m.Term, Index: m.Index, Revision: m.Revision}
	return model.DataSource{Kind: model.OnVolume, Position: at}
}

// setProgress sets the state of a successor from the container statuses of its Pod.
func setProgress(n *model.Successor, pod *corev1.Pod) {
	n.Problem = podDelay(pod, memberpod.EtcdContainer)
	n.Lacks = shortageOf(pod)
	switch {
	case memberpod.HasEnded(pod):
		n.State = model.SuccessorFailed
		n.Problem = OneLine("the Pod " + pod.Name + " has terminated: " + pod.Status.Reason + " " + pod.Status.Message)
		return
	case isRunning(pod):
		n.State = model.SuccessorVerified
	case kube.ResultOf(pod, memberpod.FetchContainer).Succeeded():
		n.State = model.SuccessorRestoring
	case kube.ResultOf(pod, memberpod.SettingsContainer).Succeeded(), kube.ResultOf(pod, memberpod.FetchContainer).State == kube.Running:
		n.State = model.SuccessorFetching
	default:
		n.State = model.SuccessorStarting
	}
	for _, c := range pod.Status.InitContainerStatuses {
		if end := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated); end != nil && end.ExitCode != 0 {
			*n = recovery.SuccessorAfter(*n, containerFailureOf(c, end))
		}
	}
}

func containerFailureOf(c corev1.ContainerStatus, end *corev1.ContainerStateTerminated) recovery.ContainerFailure {
	var report struct{ Reason, Message string } // of the launcher, or of an agent
	if json.Unmarshal([]byte(end.Message), &report) != nil {
		report.Reason = string(task.Interrupted)
		report.Message = fmt.Sprintf("%s exited with code %d (%s)", c.Name, end.ExitCode, end.Reason)
	}
	return recovery.ContainerFailure{Reason: report.Reason, Message: OneLine(report.Message), Restarts: int(c.RestartCount)}
}

// shortageOf returns why the scheduler has no node for a Pod. Only its message shows that.
func shortageOf(pod *corev1.Pod) model.Shortage {
	switch why := kube.Unscheduled(pod); {
	case why == "":
		return model.LacksNothing
	case kube.NoVolume.IsIn(why):
		return model.LacksVolume
	case kube.NoNodeCapacity.IsIn(why):
		return model.LacksNodeCapacity
	}
	return model.LacksNode
}

// shareableVolumes returns the existing PVCs on which the successor could store its data, if it gets no new one. Those of running members
// come first, because their disks work. PVCs that were tried already are left out.
func (ro *RecoveryObserver) shareableVolumes(record *v1alpha2.RecoverySuccessor) (names []string) {
	var working, others []*corev1.PersistentVolumeClaim
	for _, m := range ro.membersAndSpares {
		switch f := m.Object.Status.Failure; {
		case ro.isUnreadSpare(m):
		case m.PVC == nil, m.Object.Spec.Removal != nil, f != nil && f.Reason == v1alpha2.FailureNodeLost:
		case isRunning(m.Pod):
			working = append(working, m.PVC)
		default:
			others = append(others, m.PVC)
		}
	}
	for _, pvc := range slices.Concat(working, others, ro.recoveredPVCs()) {
		if isUsablePVC(pvc) && pvc.Name != record.Beside && !slices.Contains(record.Tried, pvc.Name) {
			names = append(names, pvc.Name)
		}
	}
	return names
}

// isUnreadSpare reports whether m is a spare whose data the recovery has not read. It may never stop, and so never release its volume.
func (ro *RecoveryObserver) isUnreadSpare(m *Member) bool {
	isRead := func(r *RecoverySource) bool { return r.Member == m.Object.Name && r.State == model.Read }
	return intent.IsSpare(m.Object) && !slices.ContainsFunc(ro.Sources, isRead)
}
