package simulation

import (
	"strconv"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestSnapshotsMatchTheirObjectsAfterRandomEvents changes schedules and snapshots in random order while stores, Jobs, nodes and clocks
// fail. In the end every complete snapshot is stored where its object says, retained snapshots still exist, and new ones are taken.
func TestSnapshotsMatchTheirObjectsAfterRandomEvents(t *testing.T) {
	count, first := seedRange(t, 30, 3000)
	for seed := first; seed < first+count; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			a := newArchive(newWorld(t, uint64(seed)))
			t.Cleanup(func() {
				if t.Failed() {
					t.Log(strings.Join(a.log, "\n"))
				}
			})
			a.createSchedule()
			for range 6 + a.rng.IntN(15) {
				snapshotEvents[a.rng.IntN(len(snapshotEvents))](a)
				for range []int{5, 30, 100}[a.rng.IntN(3)] {
					a.turn()
				}
			}
			a.endFaults()
			a.awaitSettled()
		})
	}
}

func (a *archive) createSchedule() {
	a.t.Helper()
	s := &v1alpha2.EtcdSnapshotSchedule{
		Namespace: scheduleKey.Namespace, Name: scheduleKey.Name,
		Spec: v1alpha2.EtcdSnapshotScheduleSpec{
			Schedule: "*/10 * * * *", ConcurrencyPolicy: v1alpha2.ConcurrencyForbid, DeletionPolicy: v1alpha2.SnapshotRetain,
			Destination: v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
				Endpoint: "https://store", Bucket: "backup", Key: "a", CredentialsSecretRef: secretRef("store"),
			}},
		},
	}
	s.Spec.ClusterRef.Name = demo.Name
	a.randomizeSpec(&s.Spec)
	a.must(a.store.Create(a.t.Context(), s))
}

// endFaults ends all faults. The specs stay as users left them.
func (a *archive) endFaults() {
	a.logf("all faults end")
	a.faults.armed, a.storeError, a.nodeDown, a.maxTaskTime = false, "", false, time.Minute
	a.createCredentials()
	if a.clusterID() == "" {
		a.createCluster()
	}
}

// awaitSettled waits until a new snapshot is complete, unless the schedule is suspended, and until all others have ended.
func (a *archive) awaitSettled() {
	a.t.Helper()
	since := a.clock.Now()
	const most = 4000
	for range most {
		if a.turn(); a.isSettled(since) {
			a.verifyStored()
			return
		}
	}
	var left []string
	for _, s := range a.listSnapshots() {
		left = append(left, s.Name+" "+string(s.Status.Phase)+" "+describeReady(s.Status.Conditions))
	}
	a.t.Fatalf("not settled since %s: the schedule is %s\n%s",
		since, describeReady(a.getSchedule().Status.Conditions), strings.Join(left, "\n"))
}

func describeReady(conditions []metav1.Condition) string {
	ready := meta.FindStatusCondition(conditions, v1alpha2.ConditionReady)
	if ready == nil {
		return "without condition Ready"
	}
	return string(ready.Status) + " " + ready.Reason + ": " + ready.Message
}

func (a *archive) isSettled(since time.Time) bool {
	hasNew := a.getSchedule().Spec.Suspend
	for _, s := range a.listSnapshots() {
		isNew := s.CreationTimestamp.After(since)
		complete := s.Status.Phase == v1alpha2.SnapshotComplete
		if !isNew && (s.DeletionTimestamp != nil || !complete && s.Status.Phase != v1alpha2.SnapshotFailed) {
			return false
		}
		hasNew = hasNew || isNew && complete && s.Labels[v1alpha2.LabelSchedule] != ""
	}
	ready := meta.IsStatusConditionTrue(a.getSchedule().Status.Conditions, v1alpha2.ConditionReady)
	return hasNew && (ready || a.getSchedule().Spec.Suspend)
}

// verifyStored compares the content of the store with the EtcdSnapshots.
func (a *archive) verifyStored() {
	a.t.Helper()
	exists := map[types.UID]bool{}
	for _, s := range a.listSnapshots() {
		exists[s.UID] = true
		if s.Status.Phase != v1alpha2.SnapshotComplete || s.DeletionTimestamp != nil {
			continue
		}
		reported, actual := s.Status.Artifact, a.stored[task.URI(task.LocationOf(&s))]
		if actual.uid != s.UID || reported == nil || reported.URI != actual.artifact.URI || reported.Checksum != actual.artifact.Checksum ||
			reported.ClusterID != actual.artifact.ClusterID {
			a.t.Errorf("the status of %s reports %+v, but the store has %+v", s.Name, reported, actual)
		}
	}
	for uri, actual := range a.stored {
		if !exists[actual.uid] && a.policies[actual.uid] == v1alpha2.SnapshotDelete {
			a.t.Errorf("%s is still stored, but had to be deleted with its EtcdSnapshot", uri)
		}
	}
}

// stopLimit is how long a Job that deletes data may go on after a user has changed the deletion policy to Retain.
const stopLimit = 5 * time.Minute

// checkErasure requires that data is deleted from the store only while its EtcdSnapshot is being deleted, and only with the deletion policy
// Delete. It tolerates a Job that began before the policy was changed, for up to stopLimit after that change.
func (a *archive) checkErasure(job *batchv1.Job, erased *storedSnapshot) {
	a.t.Helper()
	changed := a.policyChanged[erased.uid]
	withinStopLimit := job.CreationTimestamp.Time.Before(changed) && a.clock.Now().Sub(changed) < stopLimit
	for _, s := range a.listSnapshots() {
		if s.UID == erased.uid && s.DeletionTimestamp != nil && (s.Spec.DeletionPolicy == v1alpha2.SnapshotDelete || withinStopLimit) {
			return
		}
	}
	a.t.Errorf("%s is deleted from the store, but its EtcdSnapshot does not ask for that", erased.artifact.URI)
}

// checkRetention runs when a snapshot is deleted. Unless a user deleted it, at least as many snapshots must be left as the smallest
// keepLast that the schedule ever had, and the last verified snapshot must stay.
func (a *archive) checkRetention(deleted *v1alpha2.EtcdSnapshot) {
	a.t.Helper()
	if a.deletedByUser[deleted.UID] || deleted.Status.Phase != v1alpha2.SnapshotComplete {
		return
	}
	left, verified := 0, 0
	for _, s := range a.listSnapshots() {
		if s.Status.Phase != v1alpha2.SnapshotComplete || s.DeletionTimestamp != nil || s.Labels[v1alpha2.LabelSchedule] == "" {
			continue
		}
		left++
		if meta.IsStatusConditionTrue(s.Status.Conditions, v1alpha2.ConditionVerified) {
			verified++
		}
	}
	if left < a.minRetained {
		a.t.Errorf("%s is deleted, and %d snapshots are left; at least %d must stay", deleted.Name, left, a.minRetained)
	}
	if verified == 0 && meta.IsStatusConditionTrue(deleted.Status.Conditions, v1alpha2.ConditionVerified) {
		a.t.Errorf("%s is deleted, although it was the last verified snapshot", deleted.Name)
	}
}
