package observe

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// This file observes what a recovery leaves behind: helper Pods, volumes that new members can reuse, and unused data directories.

func findNamed[T metav1.Object](all []T, name string) (found T) {
	if i := slices.IndexFunc(all, func(o T) bool { return o.GetName() == name }); i >= 0 {
		return all[i]
	}
	return found
}

func (ro *RecoveryObserver) findPod(name string) *corev1.Pod { return findNamed(ro.recoveryPods, name) }

// VolumeUsers returns the Pods that may hold a volume of the cluster on their nodes.
func (ro *RecoveryObserver) VolumeUsers() []*corev1.Pod {
	return slices.Concat(ro.podsOfMembers(), ro.previousPods, ro.recoveryPods)
}

func (ro *RecoveryObserver) podsOfMembers() (pods []*corev1.Pod) {
	for _, m := range ro.membersAndSpares {
		if m.Pod != nil {
			pods = append(pods, m.Pod)
		}
	}
	return pods
}

// isDisplaced reports whether a recovery Pod and a member need the same volume on different nodes. One of the two could never start.
func (ro *RecoveryObserver) isDisplaced(pod *corev1.Pod) bool {
	if pod == nil || pod.Spec.NodeName == "" || memberpod.HasEnded(pod) {
		return false
	}
	node := resource.VolumeNode(pod, ro.podsOfMembers())
	return node != "" && node != pod.Spec.NodeName
}

// FindLeftover returns the object that a step of the planner names.
func (ro *RecoveryObserver) FindLeftover(o model.Leftover) client.Object {
	if o.Kind == model.LeftoverPod {
		return ro.findPod(o.Name)
	}
	return ro.FindPVC(o.Name)
}

func (ro *RecoveryObserver) leftovers(now time.Time) (all []model.Leftover) {
	for _, pod := range ro.recoveryPods {
		if ro.describePod(pod, now).IsLeftover() {
			all = append(all, model.Leftover{Kind: model.LeftoverPod, Name: pod.Name})
		}
	}
	for _, pvc := range ro.preparedPVCs() {
		if ro.isLeftoverPVC(pvc) {
			all = append(all, model.Leftover{Kind: model.LeftoverPVC, Name: pvc.Name})
		}
	}
	slices.SortFunc(all, func(a, b model.Leftover) int { return cmp.Or(cmp.Compare(b.Kind, a.Kind), cmp.Compare(a.Name, b.Name)) })
	return all
}

// isUsedByMember reports whether an EtcdMember names a volume, whatever its labels say.
func (ro *RecoveryObserver) isUsedByMember(pvc *corev1.PersistentVolumeClaim) bool {
	return slices.ContainsFunc(ro.members, func(m *Member) bool { return identity.PVCNameOf(m.Object) == pvc.Name })
}

func (ro *RecoveryObserver) describePod(pod *corev1.Pod, now time.Time) recovery.Pod {
	p := recovery.Pod{Age: timeSince(pod.CreationTimestamp.Time, now), Deleting: pod.DeletionTimestamp != nil}
	if p.Deleting && ptr.Deref(pod.DeletionGracePeriodSeconds, 0) > 0 {
		p.EndOverdueFor = timeSince(pod.DeletionTimestamp.Time, now)
	}
	switch {
	case identity.IsSuccessor(pod):
		p.HasWork = pod.Name == intent.SuccessorName(ro.cluster) || findMember(ro.membersAndSpares, pod.Name) != nil
	case resource.IsInspectionPod(pod):
		p.HasWork = ro.needsInspectionPod(pod)
		p.Displaced = ro.isDisplaced(pod)
		p.Broken = isBrokenInspectionPod(pod)
	default:
		p.HasWork = ro.needsCleanupPod(pod)
		p.Displaced = ro.isDisplaced(pod)
		p.IsCleanup = !hasCleanedUp(pod)
	}
	return p
}

// needsCleanupPod reports whether the directory of a cleanup Pod is still recorded. It is false for a terminating PVC, whose deletion even
// a completed Pod would block.
func (ro *RecoveryObserver) needsCleanupPod(pod *corev1.Pod) bool {
	return slices.ContainsFunc(ro.pvcs, func(pvc *corev1.PersistentVolumeClaim) bool {
		return pvc.DeletionTimestamp == nil && slices.ContainsFunc(storage.UnusedDataOf(pvc), func(d storage.UnusedData) bool {
			return pod.Name == resource.CleanupPodName(ro.cluster.Name, pvc.Name, d.Directory)
		})
	})
}

func hasCleanedUp(pod *corev1.Pod) bool {
	return kube.ResultOf(pod, resource.AgentContainer).Succeeded()
}

// isBrokenInspectionPod reports whether an inspection Pod has exited too early: without a report, or while it should be sending data.
func isBrokenInspectionPod(pod *corev1.Pod) bool {
	last := resource.LastInspectionContainer(pod)
	report, hasResult := inspectionOf(pod)
	return kube.ResultOf(pod, last).IsOver() && (!hasResult || (report.Succeeded && last == resource.SenderContainer))
}

// needsInspectionPod reports whether pod inspects or sends a source, or keeps the volume attached until the next inspection Pod has it.
// A snapshot PVC is released as soon as possible, because other snapshots need it.
func (ro *RecoveryObserver) needsInspectionPod(pod *corev1.Pod) bool {
	to := ro.SuccessorPod()
	return slices.ContainsFunc(ro.Sources, func(source *RecoverySource) bool {
		isAwaited := source.State == model.NotRead || source.State == model.Reading
		switch pod {
		case source.inspectionPod:
			return !source.isOutdated && (source.Kind == model.OnVolume || !isRunning(to))
		case source.senderPod:
			return source.State != model.Unreadable && (source.InUse || isAwaited || !isRunning(to))
		}
		return isAwaited && pod.Spec.NodeName != "" && pod.Name == resource.InspectionPodName(ro.cluster, source.Name, true)
	})
}

// unusedData returns the data directories that no member uses, and that a cleanup Pod could reach now.
func (ro *RecoveryObserver) unusedData(now time.Time) (all []model.UnusedData) {
	for _, pvc := range ro.pvcs {
		for _, d := range storage.UnusedDataOf(pvc) {
			if !ro.canCleanUp(pvc, d) {
				continue
			}
			u := model.UnusedData{
				Volume: pvc.Name, Directory: d.Directory, Since: timeSince(d.SetAsideAt, now), Abandoned: d.SetAsideAt.IsZero(),
				Redundant: ro.hasLeaderCopy(pvc, d), LacksSELinuxLevel: ro.isUsedWithoutSELinuxLevel(pvc),
			}
			switch pod := ro.findPod(resource.CleanupPodName(ro.cluster.Name, pvc.Name, d.Directory)); {
			case pod == nil:
			case hasCleanedUp(pod):
				u.Cleanup = model.CleanupDone
			default:
				u.Cleanup = model.CleanupRunning
			}
			all = append(all, u)
		}
	}
	return all
}

func (ro *RecoveryObserver) isUsedWithoutSELinuxLevel(pvc *corev1.PersistentVolumeClaim) bool {
	return slices.ContainsFunc(ro.membersAndSpares, func(m *Member) bool {
		return identity.PVCNameOf(m.Object) == pvc.Name && resource.LacksSELinuxLevel(m.Pod, m.Node)
	})
}

// canCleanUp reports whether a cleanup Pod can run for d. That requires that no successor uses the volume. If a member uses it, the
// member's Pod must be scheduled, so that the cleanup Pod can run on the same node.
func (ro *RecoveryObserver) canCleanUp(pvc *corev1.PersistentVolumeClaim, d storage.UnusedData) bool {
	r := intent.ActiveRecovery(ro.cluster)
	if r != nil && r.Successor != nil && d.Directory == storage.SharedDirectory(r.Successor.Ordinal) {
		return false
	}
	isWriter := func(pod *corev1.Pod) bool {
		return identity.IsSuccessor(pod) && slices.Contains(memberpod.PVCsOf(pod), pvc.Name)
	}
	isUnscheduled := func(m *Member) bool {
		return identity.PVCNameOf(m.Object) == pvc.Name && (m.PVC == nil || m.Pod == nil || m.Pod.Spec.NodeName == "")
	}
	return pvc.DeletionTimestamp == nil && !slices.ContainsFunc(ro.recoveryPods, isWriter) && !slices.ContainsFunc(ro.members, isUnscheduled)
}

// hasLeaderCopy reports whether d is redundant: the last recovery set it aside, and the old leader's data still exists on another PVC.
func (ro *RecoveryObserver) hasLeaderCopy(pvc *corev1.PersistentVolumeClaim, d storage.UnusedData) bool {
	r := ro.cluster.Status.Recovery
	if r == nil || !intent.IsIrreversible(r) || r.LeaderVolume == pvc.Name || d.SetAsideAt.Before(r.StartedAt.Time) {
		return false
	}
	leader := findNamed(ro.pvcs, r.LeaderVolume)
	isSame := func(o storage.UnusedData) bool { return o.ClusterToken == d.ClusterToken }
	return leader != nil && isUsablePVC(leader) && d.ClusterToken != "" &&
		(leader.Annotations[v1alpha2.AnnotationClusterToken] == d.ClusterToken || slices.ContainsFunc(storage.UnusedDataOf(leader), isSame))
}

func isUsablePVC(pvc *corev1.PersistentVolumeClaim) bool {
	return pvc.DeletionTimestamp == nil && pvc.Status.Phase != corev1.ClaimPending && pvc.Status.Phase != corev1.ClaimLost &&
		!identity.IsCopy(pvc)
}

// recoveredPVCs returns the PVCs that recoveries and restores have set aside, and that a new member can reuse.
func (ro *RecoveryObserver) recoveredPVCs() []*corev1.PersistentVolumeClaim {
	return slices.DeleteFunc(slices.Clone(ro.setAside), func(pvc *corev1.PersistentVolumeClaim) bool {
		return !storage.HasReplacedData(pvc) || !isUsablePVC(pvc) || ro.isUsedByMember(pvc)
	})
}

// readVolumeTopology reads the node or zone that each volume is bound to, if the next member reuses one.
func (o *Observer) readVolumeTopology(ctx context.Context, s *State) {
	if !reusesVolumes(&s.Cluster.Status) || len(s.Recovery().recoveredPVCs()) == 0 {
		return
	}
	var nodes corev1.NodeList
	needsMember := s.countVoters() < desiredReplicas(s.Cluster) || s.isReplacingMember()
	if !needsMember || o.Global == nil || o.Global.List(ctx, &nodes, client.UnsafeDisableDeepCopy) != nil {
		return
	}
	s.recovery.volumeTopology = map[string]model.Topology{}
	for _, pvc := range s.pvcs() {
		usable, _ := nodesAtVolume(ctx, o.APIReader, pvc, nodes.Items)
		s.recovery.volumeTopology[pvc.Name] = commonTopology(usable)
	}
}

// commonTopology returns the node and the zone that all nodes have in common.
func commonTopology(nodes []*corev1.Node) (place model.Topology) {
	if len(nodes) == 1 {
		place.Node = nodes[0].Name
	}
	if len(nodes) > 0 && !slices.ContainsFunc(nodes, func(node *corev1.Node) bool { return zoneOf(node) != zoneOf(nodes[0]) }) {
		place.Zone = zoneOf(nodes[0])
	}
	return place
}

// reusesVolumes reports whether the last recovery has found that there are no new volumes.
func reusesVolumes(st *v1alpha2.EtcdClusterStatus) bool {
	return st.Recovery != nil && st.Recovery.ReusesVolumes
}

func (ro *RecoveryObserver) buildReuse() (r model.Reuse) {
	st := &ro.cluster.Status
	if st.Recovery == nil || ro.cluster.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return r
	}
	r.Recorded = reusesVolumes(st)
	r.Volumes = recovery.RankReusableVolumes(ro.reusableVolumes())
	r.Topologies = ro.volumeTopology
	for _, m := range ro.members {
		switch {
		case m.Object.Spec.Subdirectory != "":
			r.ReusedBy = append(r.ReusedBy, m.Object.Name)
		case m.Pod != nil && shortageOf(m.Pod) == model.LacksVolume:
			r.Volumeless = append(r.Volumeless, m.Object.Name)
		}
	}
	return r
}

func (ro *RecoveryObserver) reusableVolumes() (all []recovery.ReusableVolume) {
	nodes := map[string]bool{}
	zones := map[string]bool{}
	for _, m := range ro.members {
		if m.PVC != nil && m.Object.Spec.Removal == nil {
			place := ro.volumeTopology[m.PVC.Name]
			nodes[place.Node] = place.Node != ""
			zones[place.Zone] = place.Zone != ""
		}
	}
	leaderVolume := ptr.Deref(ro.cluster.Status.Recovery, v1alpha2.RecoveryStatus{}).LeaderVolume
	for _, pvc := range ro.recoveredPVCs() {
		place := ro.volumeTopology[pvc.Name]
		all = append(all, recovery.ReusableVolume{
			Volume: pvc.Name, SetAsideAt: storage.SetAsideAt(pvc), FailedBefore: pvc.Annotations[v1alpha2.AnnotationMemberID] == "",
			OnMemberNode: nodes[place.Node], InMemberZone: zones[place.Zone], OfLeader: pvc.Name == leaderVolume,
		})
	}
	return all
}
