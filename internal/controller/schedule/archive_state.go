package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// archiveState is what one reconcile has read about a continuous backup. archive is the planner's input.
type archiveState struct {
	*scheduleState
	archive   backup.Archive
	pods      map[string]*corev1.Pod
	members   map[string]*v1alpha2.EtcdMember // read only while the cluster is paused
	desired   *corev1.Pod                     // a new archiver, nil if its settings are unknown
	endpoints []task.Endpoint
	publicKey string
}

// readArchive returns nil if the schedule is gone or has no archive.
func (r *ArchiveReconciler) readArchive(ctx context.Context, from client.Reader, key types.NamespacedName) (*archiveState, error) {
	schedule := &v1alpha2.EtcdSnapshotSchedule{}
	if err := from.Get(ctx, key, schedule); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	if schedule.Status.Continuous == nil && (schedule.Spec.Continuous == nil || schedule.DeletionTimestamp != nil) {
		return nil, nil
	}
	base, err := r.readRelated(ctx, from, schedule, r.Now())
	if err != nil {
		return nil, err
	}
	s := &archiveState{scheduleState: base, pods: map[string]*corev1.Pod{}, members: map[string]*v1alpha2.EtcdMember{}}
	s.archive = backup.Archive{
		Schedule: s.plan, Period: intent.ArchivePeriod(schedule), Recorded: readArchiveRecord(schedule.Status.Continuous),
		RefusedSteps: map[backup.ArchiveStep]string{}, NoBucket: !task.InBucket(schedule.Spec.Destination),
	}
	store := r.checkSecrets(ctx, schedule)
	s.archive.Obstacle = store.obstacle
	s.publicKey = store.publicKey
	if err := errors.Join(r.readSource(ctx, from, s), s.readVolumes(ctx, from)); err != nil {
		return nil, err
	}
	if err := r.readPods(ctx, from, s); err != nil {
		return nil, err
	}
	return s, nil
}

// checkedStore caches the validation of a destination's Secrets. versions is the cache key.
type checkedStore struct {
	versions, publicKey string
	obstacle            backup.Obstacle
}

// checkSecrets reads the Secrets of the destination, but only if they or the schedule have changed.
func (r *ArchiveReconciler) checkSecrets(ctx context.Context, schedule *v1alpha2.EtcdSnapshotSchedule) checkedStore {
	key, at := client.ObjectKeyFromObject(schedule), schedule.Spec.Destination
	store := checkedStore{versions: fmt.Sprintln(schedule.UID, schedule.Generation)}
	for _, name := range task.SecretsOf(at) {
		store.versions += r.secretVersion(ctx, key.Namespace, name)
	}
	stored, _ := r.stores.Load(key)
	if known, _ := stored.(checkedStore); known.versions == store.versions && known.obstacle.Reason != v1alpha2.ReasonStoreUnreadable {
		return known
	}
	store.obstacle = prerequisite.MissingFor(ctx, r.APIReader, key.Namespace, at)
	if store.obstacle.Reason == "" {
		public, err := prerequisite.PublicKey(ctx, r.APIReader, key.Namespace, at)
		store.publicKey = string(public)
		if err != nil {
			store.obstacle = backup.Obstacle{Reason: v1alpha2.ReasonStoreUnreadable, Message: err.Error()}
		}
	}
	r.stores.Store(key, store)
	return store
}

// readSource reads the state of the cluster, and how an archiver connects to it.
func (r *ArchiveReconciler) readSource(ctx context.Context, from client.Reader, s *archiveState) (err error) {
	c, a := s.cluster, &s.archive
	if c == nil || a.ClusterID == "" || !a.Continuous {
		return nil
	}
	a.Sync = intent.SyncRequest(c)
	a.HasQuorum = hasQuorum(c)
	a.Downgrading = !s.reader.SupportsVersion(c.Status.Version)
	if available := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAvailable); available != nil {
		a.Stopped = a.ClusterPaused && available.Reason == v1alpha2.ReasonPaused && available.ObservedGeneration == c.Generation
	}
	in := r.Agent
	in.Source, a.AccessObstacle, err = prerequisite.FindSource(ctx, from, c, 0)
	a.InDispute = in.Source.InDispute
	if err == nil && a.AccessObstacle.Reason == "" {
		s.desired = resource.Archiver(s.schedule, c, in)
		s.endpoints = in.Source.Endpoints
	}
	return err
}

// readVolumes lists the members of a paused cluster. The cluster only counts as stopped if none of them can start.
func (s *archiveState) readVolumes(ctx context.Context, from client.Reader) error {
	a := &s.archive
	if !a.Stopped {
		return nil
	}
	var members v1alpha2.EtcdMemberList
	of := client.MatchingLabels{v1alpha2.LabelCluster: s.cluster.Name, v1alpha2.LabelClusterUID: string(s.cluster.UID)}
	if err := from.List(ctx, &members, client.InNamespace(s.cluster.Namespace), of); err != nil {
		return fmt.Errorf("list EtcdMembers: %w", err)
	}
	for i := range members.Items {
		switch m := &members.Items[i]; {
		case intent.IsSpare(m), m.Spec.Removal != nil && m.Spec.Removal.Confirmed:
		case !m.Spec.Dormant:
			a.Stopped = false
			a.Volumes = nil
			return nil
		default:
			s.members[m.Name] = m
			a.Volumes = append(a.Volumes, backup.Volume{Member: m.Name, Voter: m.Status.IsVoter && m.Spec.Removal == nil})
		}
	}
	slices.SortFunc(a.Volumes, func(v, o backup.Volume) int { return cmp.Compare(v.Member, o.Member) })
	return nil
}

func (r *ArchiveReconciler) readPods(ctx context.Context, from client.Reader, s *archiveState) error {
	var list corev1.PodList
	of := client.MatchingLabels{v1alpha2.LabelSchedule: s.schedule.Name}
	if err := from.List(ctx, &list, client.InNamespace(s.schedule.Namespace), of); err != nil {
		return fmt.Errorf("list the Pods of the archive: %w", err)
	}
	slices.SortFunc(list.Items, func(p, o corev1.Pod) int {
		return cmp.Or(p.CreationTimestamp.Compare(o.CreationTimestamp.Time), cmp.Compare(p.Name, o.Name))
	})
	var targets []Target
	for i := range list.Items {
		if pod := &list.Items[i]; resource.IsArchiver(pod) && isRunning(pod) {
			targets = append(targets, Target{pod.Name, helperpod.Address(pod.Status.PodIP)})
		}
	}
	responses := r.ObserveArchivers(client.ObjectKeyFromObject(s.schedule), targets)
	for i := range list.Items {
		pod := &list.Items[i]
		s.pods[pod.Name] = pod
		switch {
		case resource.IsArchiver(pod):
			s.archive.Archivers = append(s.archive.Archivers, s.planArchiver(pod, responses[pod.Name]))
		case resource.IsPruner(pod):
			s.archive.Pruner = &backup.Pruner{
				Name: pod.Name, For: resource.NotesOf(pod).Digest, Age: s.plan.Now.Sub(pod.CreationTimestamp.Time).Abs(),
				Done: helperpod.Result(pod).Succeeded(), Running: isRunning(pod), Deleting: pod.DeletionTimestamp != nil,
				Stuck: helperpod.IsStuckTerminating(pod, s.plan.Now), Problem: helperpod.Problem(pod),
			}
		case resource.IsFinalRevisionPod(pod) && helperpod.IsStuckTerminating(pod, s.plan.Now):
			s.archive.StuckInspectionPods = append(s.archive.StuckInspectionPods, pod.Name)
		case resource.IsFinalRevisionPod(pod) && pod.DeletionTimestamp == nil:
			s.addFinalRevisionPod(pod)
		}
	}
	return nil
}

func (s *archiveState) isOutdated(pod *corev1.Pod) bool {
	hasOldConfig := s.desired != nil && resource.NotesOf(pod).Digest != resource.NotesOf(s.desired).Digest
	return hasOldConfig || !identity.ControlledBy(pod, s.schedule.UID)
}

func (s *archiveState) planArchiver(pod *corev1.Pod, observed Observation) backup.Archiver {
	notes, orders := resource.NotesOf(pod), resource.OrdersOf(pod)
	p := backup.Archiver{
		Name: pod.Name, Timeline: notes.Timeline, Age: s.plan.Now.Sub(pod.CreationTimestamp.Time).Abs(),
		Key:      string(encryption.PublicKey(orders.PublicKey).Name()),
		Outdated: s.isOutdated(pod), Running: isRunning(pod), Failed: memberpod.HasEnded(pod), Deleting: pod.DeletionTimestamp != nil,
		Problem: helperpod.Problem(pod), StaleConfig: !reflect.DeepEqual(orders, s.desiredOrders(pod)),
		Orders: backup.Orders{Sync: orders.Sync, EndAt: orders.EndAt, Synced: notes.Synced, Sealed: notes.Sealed},
	}
	p.ReportPredatesUnseal = observed.At.Before(notes.WithdrawnAt.Add(time.Second))
	if observed.Unreachable {
		p.UnreachableFor = s.plan.Now.Sub(observed.At)
	}
	if state := observed.State; state != nil && state.Timeline == notes.Timeline { // another Pod may have reused the IP address
		p.Reported = true
		p.ArchiverReport = backup.ArchiverReport{
			Stored: state.Stored, Lag: state.Lag + p.UnreachableFor, CaughtUp: state.CaughtUp, Spooling: state.SpooledBytes > 0,
			NeedsSnapshot: state.NeedsSnapshot, Gaps: readGaps(state.Gaps), Synced: state.Synced, Ended: state.Ended,
			Obstacle:    backup.Obstacle{Reason: string(state.Reason), Message: state.Message},
			StoreListed: state.Surveyed, Since: state.Since, UnlistedBase: state.Unlisted,
			Keys: readKeyUses(state.Keys), OtherWriter: state.OtherWriter,
			AheadUntil: state.AheadUntil, SafeUntil: observed.At.Add(-state.Lag),
		}
	}
	return p
}

// addFinalRevisionPod records the result of a final-revision Pod. A Pod from an earlier pause is listed for deletion.
func (s *archiveState) addFinalRevisionPod(pod *corev1.Pod) {
	a := &s.archive
	i := slices.IndexFunc(a.Volumes, func(v backup.Volume) bool {
		return resource.FinalRevisionPodName(s.schedule, s.cluster, v.Member) == pod.Name
	})
	if i < 0 {
		a.StaleInspectionPods = append(a.StaleInspectionPods, pod.Name)
		return
	}
	v, result := &a.Volumes[i], helperpod.Result(pod)
	v.InspectionPod = pod.Name
	v.Inspected = result.IsOver()
	v.Problem = helperpod.Problem(pod)
	switch data := task.ParseReport(result.Exit.Message).Member; {
	case !result.Succeeded():
	case data == nil || data.ClusterID != a.ClusterID || data.Revision == 0:
		v.Problem = "the volume has no revision of this cluster"
	default:
		v.Revision = data.Revision
	}
}

func isRunning(pod *corev1.Pod) bool {
	return helperpod.CanQuery(pod) && helperpod.Result(pod).State == kube.Running
}
