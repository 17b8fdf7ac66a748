//go:build e2e

package e2e

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// earlierWay is a test case for a cluster that version 0.5 of the operator created: its options, what happens to it before the operator is
// upgraded, and what must be true afterwards.
type earlierWay struct {
	options []option
	before  func(*earlierCluster)
	after   func(*earlierCluster)
}

// passwords enables authentication for the user root alone, as version 0.5 does.
func passwords(o *v1alpha2.EtcdCluster) {
	o.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "root"}}
}

func withQuota(o *v1alpha2.EtcdCluster) {
	o.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(1020054732)), SnapshotCount: new(int64(9000))}
}

// TestClustersOfVersion05GoOnWithoutARestart upgrades the operator from version 0.5. Its clusters serve their clients all the time. Then
// each of them loses a Pod, gets new Pods for all members, and is scaled, saved and upgraded.
func TestClustersOfVersion05GoOnWithoutARestart(t *testing.T) {
	upgradeFromVersion05(t, map[string]earlierWay{
		"on volumes": {after: func(e *earlierCluster) {
			e.expectUntouched()
			e.losePod(e.memberNames()[0])
			e.restartMembers()
			e.Expect(e.identity()).To(gomega.Equal(e.before))
			e.scaleSaveAndUpgrade("3.7.5")
		}},
		"with TLS and authentication": {options: []option{userCertificates, passwords, withQuota}, after: func(e *earlierCluster) {
			e.expectUntouched()
			e.awaitAuth("True")
			e.expectOnlyTrusted()
			e.losePod(e.memberNames()[0])
			e.restartMembers()
			e.Expect(e.identity()).To(gomega.Equal(e.before))
			e.scaleSaveAndUpgrade("3.7.5")
		}},
		"with certificates that etcd created": {options: []option{func(o *v1alpha2.EtcdCluster) {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, selfSignedPeers, "true")
		}}, after: func(e *earlierCluster) {
			e.expectUntouched()
			e.losePod(e.memberNames()[0])
			e.restartMembers()
			e.Expect(e.identity()).To(gomega.Equal(e.before))
			e.change(func(o *v1alpha2.EtcdCluster) {
				o.Spec.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
			})
			e.await("the members have certificates", func() {
				e.Expect(condition(e.get(), v1alpha2.ConditionTLSReady)).To(gomega.HavePrefix("True"))
				e.Expect(e.get().Status.TLS.Peer.Stage).To(gomega.Equal(v1alpha2.TLSSecured))
			})
			e.awaitReady(3)
			e.Expect(e.identity()).To(gomega.Equal(e.before))
		}},
		"in memory": {options: []option{memory}, after: func(e *earlierCluster) {
			e.expectUntouched()
			e.deletePod(e.memberNames()[0], false)
			e.awaitReady(3)
			e.restartMembers()
			e.scaleSaveAndUpgrade("3.7.5")
			e.Expect(e.identity().ClusterID).To(gomega.Equal(e.before.ClusterID))
		}},
		"paused": {options: []option{replicas(0)}, after: func(e *earlierCluster) {
			e.awaitCondition(v1alpha2.ConditionReady, "True Paused")
			e.Expect(e.allPods()).To(gomega.BeEmpty())
			e.scale(1)
			e.awaitReady(1)
			e.Expect(e.identity()).To(gomega.Equal(e.before))
			e.scaleSaveAndUpgrade("3.7.5")
		}},
	})
}

// TestDamagedClustersOfVersion05AreRepaired upgrades the operator from version 0.5 while members are missing, joining and leaving.
func TestDamagedClustersOfVersion05AreRepaired(t *testing.T) {
	upgradeFromVersion05(t, map[string]earlierWay{
		"with a lost Pod and a learner that never started": {
			before: func(e *earlierCluster) {
				members := e.memberNames()
				name := e.name + "-" + rand.String(5)
				e.addLearner(name) // first, because etcd refuses a learner while a Pod is missing
				e.createEarlierMember(e.get(), name, append(slices.Clone(members), name))
				e.deletePod(members[0], false)
			},
			after: func(e *earlierCluster) {
				e.awaitReady(3)
				e.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.ReplacedVolumeTTLSeconds = new(int64(0)) })
				e.await("the learner's volume has expired", func() { e.Expect(e.identity()).To(gomega.Equal(e.before)) })
			},
		},
		"with a member that is being deleted": {
			before: func(e *earlierCluster) {
				e.Expect(testbed.Delete(e.ctx, e.member(e.memberNames()[0]))).To(gomega.Succeed())
			},
			after: func(e *earlierCluster) {
				e.awaitReady(3)
				now := e.identity()
				e.Expect(now.ClusterID).To(gomega.Equal(e.before.ClusterID))
				e.Expect(now.Members).To(gomega.HaveLen(3))
				e.Expect(now.Members).NotTo(gomega.Equal(e.before.Members))
			},
		},
	})
}

// upgradeFromVersion05 creates a cluster of version 0.5 for each case, in parallel subtests. When all exist, another subtest installs the
// operator of this tree. Then each case checks its cluster.
func upgradeFromVersion05(t *testing.T, ways map[string]earlierWay) {
	t.Helper()
	installDefinitionsOfVersion05(t)
	var created sync.WaitGroup
	upgraded, succeeded := make(chan struct{}), false
	for name, way := range ways {
		t.Run(name, func(t *testing.T) {
			created.Add(1) // here, so that the upgrade does not wait for subtests that -run leaves out
			t.Parallel()
			e := func() *earlierCluster {
				defer created.Done()
				e := newEarlierCluster(t, way.options...)
				if way.before != nil {
					way.before(e)
				}
				return e
			}()
			stop := e.watchStatus()
			<-upgraded
			if !succeeded {
				t.Fatal("the operator was not upgraded")
			}
			e.awaitTakeOver()
			stop()
			e.watchInvariants()
			way.after(e)
			e.stopAndVerify(e.load)
			e.expectDeletion()
		})
	}
	t.Run("the operator", func(t *testing.T) {
		t.Parallel()
		defer close(upgraded)
		created.Wait()
		release := holdLeaseOfVersion05(t)
		deploy(t)
		expectNoTakeOver(t)
		release()
		succeeded = true
	})
}

func (e *earlierCluster) awaitTakeOver() {
	e.t.Helper()
	began := time.Now()
	e.await("the cluster is taken over", func() {
		e.Expect(e.get().Status.TakeOver).To(gomega.HaveField("Phase", v1alpha2.TakeOverComplete))
		budget := &policyv1.PodDisruptionBudget{} // version 0.5 deletes it when it pauses a cluster
		e.Expect(testbed.Get(e.ctx, client.ObjectKey{Namespace: e.namespace, Name: e.name}, budget)).To(gomega.Succeed())
	})
	e.t.Logf("taken over %.1f s after the upgrade", time.Since(began).Seconds())
}

// expectUntouched verifies that all members are the same and have run without a restart.
func (e *earlierCluster) expectUntouched() {
	e.t.Helper()
	e.awaitReady(int32(len(e.before.Members)))
	e.Expect(e.identity()).To(gomega.Equal(e.before))
	e.Expect(e.restartCounts()).To(gomega.Equal(e.starts))
}

// restartMembers requests new Pods for all members, and waits until all of them run with the launcher of this operator.
func (e *earlierCluster) restartMembers() {
	e.t.Helper()
	stopped := (&busyCluster{cluster: e.cluster}).watchStopped()
	e.runPlugin("restart", e.name)
	e.await("all members have the Pods of this operator", func() {
		e.Expect(e.pods()).To(gomega.HaveLen(3))
		for _, p := range e.pods() {
			e.Expect(p.Spec.InitContainers).NotTo(gomega.BeEmpty(), p.Name)
		}
		e.Expect(e.get().Status.UpdatedMembers).To(gomega.BeEquivalentTo(3))
	})
	e.awaitReady(3)
	e.Expect(stopped()).To(gomega.BeNumerically("<=", 1), "highest number of members that were stopped at once")
}

// scaleSaveAndUpgrade verifies that the cluster can be scaled, saved in a snapshot and upgraded like one that this operator created.
func (e *earlierCluster) scaleSaveAndUpgrade(version string) {
	e.t.Helper()
	for _, size := range []int{5, 3} {
		e.scale(size)
		e.awaitReady(int32(size))
	}
	e.createPVC()
	e.createSnapshot("saved", v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}, nil)
	e.awaitComplete("saved")
	(&busyCluster{e.cluster, e.load}).changeVersion(version)
}

// expectDeletion deletes the cluster, whose objects have the finalizer and the owners of version 0.5.
func (e *earlierCluster) expectDeletion() {
	e.t.Helper()
	e.giveUpVolumes()
	e.Expect(testbed.Delete(e.ctx, e.get())).To(gomega.Succeed())
	e.await("the members and their volumes are deleted", func() {
		e.Expect(e.members()).To(gomega.BeEmpty())
		e.Expect(e.allPods()).To(gomega.BeEmpty())
		e.Expect(e.claims()).To(gomega.BeEmpty())
	})
}

// watchStatus fails the test if the cluster gets the condition Stalled before the returned function is called.
func (e *earlierCluster) watchStatus() (stop func()) {
	ctx, cancel := context.WithCancel(e.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			o := &v1alpha2.EtcdCluster{}
			err := testbed.Get(ctx, client.ObjectKey{Namespace: e.namespace, Name: e.name}, o)
			if stalled := condition(o, v1alpha2.ConditionStalled); err == nil && stalled != "" {
				e.t.Errorf("%s: status reports Stalled=%s", time.Now().Format("15:04:05.000"), stalled)
				return
			}
			time.Sleep(200 * time.Millisecond)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// restartCounts returns the restart count of every member by the UID of its Pod.
func (e *earlierCluster) restartCounts() map[string]int32 {
	e.t.Helper()
	all := map[string]int32{}
	for _, p := range e.allPods() {
		e.Expect(p.Status.ContainerStatuses).NotTo(gomega.BeEmpty(), p.Name)
		i := slices.IndexFunc(p.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.Name == "etcd" })
		all[string(p.UID)] = p.Status.ContainerStatuses[i].RestartCount
	}
	return all
}

// addLearner announces a member to etcd and returns its ID.
func (e *earlierCluster) addLearner(name string) (id uint64) {
	e.t.Helper()
	e.do("etcd accepts a learner", func(ctx context.Context, etcd *clientv3.Client) error {
		added, err := etcd.MemberAddAsLearner(ctx, []string{e.peerURL(name)})
		if err == nil {
			id = added.Member.ID
		}
		return err
	})
	return id
}
