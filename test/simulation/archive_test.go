package simulation

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

var scheduleKey = types.NamespacedName{Namespace: namespace, Name: "often"}

// archive simulates a store for snapshots, a schedule that saves snapshots there, and the controllers for schedules and snapshots. No etcd
// runs: the cluster consists only of its Kubernetes objects and a growing revision.
type archive struct {
	*history

	stored       map[string]storedSnapshot // by URI
	storeError   task.Reason               // error that the store returns; empty if it works
	maxTaskTime  time.Duration             // longest time that the Pod of a Job needs for its task
	nodeDown     bool                      // the node of the agents does not respond
	agents       map[types.UID]*agent
	clusterCount int
	revision     int64

	policies      map[types.UID]v1alpha2.SnapshotDeletionPolicy // of complete EtcdSnapshots, as last seen
	deletedByUser map[types.UID]bool                            // EtcdSnapshots that users deleted
	deleting      map[types.UID]bool                            // EtcdSnapshots that are being deleted
	policyChanged map[types.UID]time.Time                       // when users last changed the deletion policy
	minRetained   int                                           // smallest keepLast that the schedule ever had
}

// storedSnapshot is one snapshot in the store.
type storedSnapshot struct {
	uid      types.UID
	artifact v1alpha2.SnapshotArtifact
}

func newArchive(w *world) *archive {
	a := &archive{
		history: &history{world: w}, stored: map[string]storedSnapshot{}, maxTaskTime: time.Minute, minRetained: 100,
		agents: map[types.UID]*agent{}, policies: map[types.UID]v1alpha2.SnapshotDeletionPolicy{},
		deletedByUser: map[types.UID]bool{}, deleting: map[types.UID]bool{},
		policyChanged: map[types.UID]time.Time{},
	}
	a.createCluster()
	a.createCredentials()
	return a
}

// createCluster creates a cluster with the same name as before and a new ID.
func (a *archive) createCluster() {
	a.t.Helper()
	a.clusterCount++
	ctx := context.Background()
	c := &v1alpha2.EtcdCluster{
		Namespace: demo.Namespace, Name: demo.Name, Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"},
	}
	a.must(a.store.Create(ctx, c))
	c.Status.ClusterID = fmt.Sprintf("c%d", a.clusterCount)
	a.must(a.store.Status().Update(ctx, c))
	m := &v1alpha2.EtcdMember{
		Namespace: namespace, Name: fmt.Sprintf("demo-%d", a.clusterCount), Labels: identity.Labels(demo.Name, c.UID, "member"),
		Spec: v1alpha2.EtcdMemberSpec{ClusterName: demo.Name},
	}
	a.must(a.store.Create(ctx, m))
	m.Status.IsVoter = true
	a.must(a.store.Status().Update(ctx, m))
}

// deleteCluster deletes the cluster and its member.
func (a *archive) deleteCluster() {
	a.t.Helper()
	a.must(a.store.Delete(context.Background(), a.cluster()))
	for _, m := range a.members() {
		a.must(a.store.Delete(context.Background(), &m))
	}
}

// createCredentials creates the Secret with the credentials of the store, unless it exists.
func (a *archive) createCredentials() {
	a.t.Helper()
	if a.secret("store") == nil {
		a.must(a.store.Create(context.Background(), &corev1.Secret{
			Namespace: namespace, Name: "store",
			Data: map[string][]byte{task.S3AccessKey: []byte("id"), task.S3SecretKey: []byte("sesame")},
		}))
	}
}

func (a *archive) listSnapshots() []v1alpha2.EtcdSnapshot {
	a.t.Helper()
	var list v1alpha2.EtcdSnapshotList
	a.must(a.store.List(context.Background(), &list))
	return list.Items
}

func (a *archive) getSchedule() *v1alpha2.EtcdSnapshotSchedule {
	a.t.Helper()
	s := &v1alpha2.EtcdSnapshotSchedule{}
	a.must(a.store.Get(context.Background(), scheduleKey, s))
	return s
}

// turn runs one random controller or the agents, and advances the clock by some seconds.
func (a *archive) turn() {
	a.t.Helper()
	a.clock.Step(time.Duration(a.rng.IntN(20)) * time.Second)
	ctx := context.Background()
	switch a.rng.IntN(4) {
	case 0:
		a.reconcile(ctx, a.controllers["schedule"], scheduleKey)
	case 1:
		a.reconcile(ctx, a.controllers["last-snapshot"], demo)
	case 2:
		a.runJobs()
	default:
		for _, s := range a.listSnapshots() {
			a.reconcile(ctx, a.controllers["snapshot"], client.ObjectKeyFromObject(&s))
		}
	}
	if a.rng.IntN(3) > 0 {
		a.syncCache()
	}
	for _, s := range a.listSnapshots() {
		// Only complete snapshots count. Others may have stored nothing, and the operator gives up deleting their data after an hour.
		if s.Status.Phase == v1alpha2.SnapshotComplete {
			a.policies[s.UID] = v1alpha2.SnapshotRetain
			if len(s.Finalizers) > 0 { // without a finalizer, the object can vanish before the operator deletes its data
				a.policies[s.UID] = s.Spec.DeletionPolicy
			}
		}
		if s.DeletionTimestamp != nil && !a.deleting[s.UID] {
			a.deleting[s.UID] = true
			a.checkRetention(&s)
		}
	}
}
