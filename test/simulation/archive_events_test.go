package simulation

import (
	"context"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// snapshotEvents are the random events in the life of snapshots: changes by users, and failures of stores, Jobs, nodes and clocks.
var snapshotEvents = []func(*archive){
	(*archive).setStoreError, (*archive).setStoreError, (*archive).changeTaskTime, (*archive).toggleCredentials, (*archive).deleteRandomJob,
	(*archive).deleteRandomPod, (*archive).toggleNode, (*archive).deleteSnapshot, (*archive).deleteSnapshot, (*archive).changePolicy,
	(*archive).changeSchedule, (*archive).changeSchedule, (*archive).toggleSuspend, (*archive).setClock, (*archive).setClock,
	(*archive).failNextWrite, (*archive).failNextWrite, (*archive).restartNow, (*archive).toggleCluster, (*archive).requestVerification,
	(*archive).createSnapshot,
}

func (a *archive) setStoreError() {
	reasons := []task.Reason{"", "", task.StoreUnreachable, task.StoreAccessDenied, task.StoreFull, task.StoreMissing}
	a.storeError = reasons[a.rng.IntN(len(reasons))]
	a.logf("the store returns %q", a.storeError)
}

func (a *archive) changeTaskTime() {
	a.maxTaskTime = []time.Duration{time.Second, time.Minute, 20 * time.Minute, 3 * time.Hour}[a.rng.IntN(4)]
	a.logf("agents need up to %s", a.maxTaskTime)
}

func (a *archive) toggleCredentials() {
	if s := a.secret("store"); s != nil {
		a.logf("the Secret of the store is deleted")
		a.must(a.store.Delete(context.Background(), s))
		return
	}
	a.logf("the Secret of the store is created again")
	a.createCredentials()
}

func (a *archive) deleteRandomJob() {
	var jobs batchv1.JobList
	a.must(a.store.List(context.Background(), &jobs))
	if len(jobs.Items) > 0 {
		job := &jobs.Items[a.rng.IntN(len(jobs.Items))]
		a.logf("Job %s is deleted", job.Name)
		a.must(a.store.Delete(context.Background(), job))
	}
}

func (a *archive) deleteRandomPod() {
	var pods corev1.PodList
	a.must(a.store.List(context.Background(), &pods))
	if len(pods.Items) > 0 {
		pod := &pods.Items[a.rng.IntN(len(pods.Items))]
		a.logf("Pod %s is deleted", pod.Name)
		a.must(a.store.Delete(context.Background(), pod))
	}
}

func (a *archive) toggleNode() {
	a.nodeDown = !a.nodeDown
	a.logf("the node of the agents is down: %t", a.nodeDown)
	a.abandonAgents(a.nodeDown)
}

func (a *archive) randomSnapshot() *v1alpha2.EtcdSnapshot {
	all := a.listSnapshots()
	if len(all) == 0 {
		return nil
	}
	return &all[a.rng.IntN(len(all))]
}

func (a *archive) deleteSnapshot() {
	if s := a.randomSnapshot(); s != nil && s.DeletionTimestamp == nil {
		a.logf("a user deletes %s, with policy %s", s.Name, s.Spec.DeletionPolicy)
		a.deletedByUser[s.UID] = true
		a.must(a.store.Delete(context.Background(), s))
	}
}

func (a *archive) changePolicy() {
	s := a.randomSnapshot()
	if s == nil {
		return
	}
	s.Spec.DeletionPolicy = []v1alpha2.SnapshotDeletionPolicy{v1alpha2.SnapshotRetain, v1alpha2.SnapshotDelete}[a.rng.IntN(2)]
	s.Generation++
	a.policyChanged[s.UID] = a.clock.Now()
	if s.Spec.DeletionPolicy == v1alpha2.SnapshotRetain {
		a.policies[s.UID] = v1alpha2.SnapshotRetain // the EtcdSnapshot may be gone before the next turn ends
	}
	a.logf("the deletion policy of %s is %s", s.Name, s.Spec.DeletionPolicy)
	a.must(a.store.Update(context.Background(), s))
}

// randomizeSpec chooses retention, verification, concurrency and deadline of the schedule.
func (a *archive) randomizeSpec(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
	last := int32(1 + a.rng.IntN(4))
	spec.Retention = &v1alpha2.SnapshotRetention{KeepLast: &last}
	if a.minRetained = min(a.minRetained, int(last)); a.rng.IntN(4) == 0 {
		spec.Retention.KeepFor = &metav1.Duration{Duration: time.Hour}
	}
	if spec.Verify = nil; a.rng.IntN(2) == 0 {
		spec.Verify = &v1alpha2.SnapshotDrill{Period: metav1.Duration{Duration: 30 * time.Minute}}
	}
	spec.ConcurrencyPolicy = []v1alpha2.SnapshotConcurrency{
		v1alpha2.ConcurrencyForbid, v1alpha2.ConcurrencyAllow, v1alpha2.ConcurrencyReplace,
	}[a.rng.IntN(3)]
	if spec.ActiveDeadlineSeconds = nil; a.rng.IntN(2) == 0 {
		spec.ActiveDeadlineSeconds = new(int64(600))
	}
	a.logf("the schedule is %s, retains %d, verifies %t, concurrency %s", spec.Schedule, last, spec.Verify != nil, spec.ConcurrencyPolicy)
}

func (a *archive) changeSchedule() {
	s := a.getSchedule()
	s.Spec.Schedule = []string{"*/10 * * * *", "*/5 * * * *", "@every 7m", "7 * * * *"}[a.rng.IntN(4)]
	s.Spec.Destination.S3.Key = []string{"a", "b"}[a.rng.IntN(2)]
	a.randomizeSpec(&s.Spec)
	s.Generation++
	a.must(a.store.Update(context.Background(), s))
}

func (a *archive) toggleSuspend() {
	s := a.getSchedule()
	s.Spec.Suspend = !s.Spec.Suspend
	s.Generation++
	a.logf("the schedule is suspended: %t", s.Spec.Suspend)
	a.must(a.store.Update(context.Background(), s))
}

func (a *archive) setClock() {
	by := []time.Duration{-day, -time.Hour, -10 * time.Minute, time.Hour, day, 40 * day}[a.rng.IntN(6)]
	a.logf("the clock jumps by %s", by)
	a.clock.SetTime(a.clock.Now().Add(by))
	a.abandonAgents(by > 0) // after a jump forward, running agents look overdue to the operator
	for _, agent := range a.agents {
		agent.endsAt = agent.endsAt.Add(by) // the task itself takes no longer
	}
}

// abandonAgents marks the running agents as abandoned if lost is true. The operator stops waiting for such agents and cannot know what they
// do afterwards, so endJob does not let them finish their task.
func (a *archive) abandonAgents(lost bool) {
	for _, agent := range a.agents {
		agent.abandoned = agent.abandoned || lost
	}
}

func (a *archive) failNextWrite() { a.failWrite(nil) }

func (a *archive) restartNow() { a.restartOperator(nil) }

func (a *archive) toggleCluster() {
	if a.clusterID() == "" {
		a.createCluster()
		a.logf("the cluster is created again, with the ID %s", a.clusterID())
		return
	}
	a.logf("the cluster is deleted")
	a.deleteCluster()
}

func (a *archive) requestVerification() {
	if s := a.randomSnapshot(); s != nil {
		a.logf("a user requests a verification of %s", s.Name)
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, v1alpha2.AnnotationVerify, a.clock.Now().String())
		a.must(a.store.Update(context.Background(), s))
	}
}

// createSnapshot creates the EtcdSnapshot by-hand, unless it exists. The store may still have the data of a deleted one with that name.
func (a *archive) createSnapshot() {
	s := &v1alpha2.EtcdSnapshot{
		Namespace: namespace, Name: "by-hand",
		Spec: v1alpha2.EtcdSnapshotSpec{
			DeletionPolicy: []v1alpha2.SnapshotDeletionPolicy{v1alpha2.SnapshotRetain, v1alpha2.SnapshotDelete}[a.rng.IntN(2)],
			Destination:    a.getSchedule().Spec.Destination,
		},
	}
	s.Spec.ClusterRef.Name = demo.Name
	if a.store.Get(context.Background(), client.ObjectKeyFromObject(s), s.DeepCopy()) != nil {
		a.logf("a user creates a snapshot with policy %s", s.Spec.DeletionPolicy)
		a.must(a.store.Create(context.Background(), s))
	}
}
