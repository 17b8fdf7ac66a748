//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestMemberIsNotReplacedForProblemsOfItsEnvironment causes problems that are not in the member's data. A new member would have the same
// problems, so there must be no replacement.
func TestMemberIsNotReplacedForProblemsOfItsEnvironment(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	for _, fault := range []struct {
		name string
		harm func(victim string) (repair func())
	}{
		{"one crash", w.crashOnce}, {"unreadable data", w.makeDataUnreadable},
		{"the peer port is in use", w.takePeerPort}, {"out of memory", w.exhaustMemory},
	} {
		victim := follower(w.cluster)
		t.Logf("fault: %s at %s", fault.name, victim)
		w.expectKept(func() func() {
			repair := fault.harm(victim)
			return func() {
				repair()
				w.deletePod(victim, true) // otherwise the kubelet would restart it with growing delays
			}
		})
		w.verify(w.load)
	}
	w.stopAndVerify(w.load)
}

// makeDataUnreadable removes all permissions from a member's data. Like the next three functions, it causes a fault and returns the
// function that repairs it.
func (w *busyCluster) makeDataUnreadable(victim string) func() {
	data := filepath.Join(w.volumeDir(victim), "data", "member")
	w.harmVolume(victim, func(string) error { return os.Chmod(data, 0) })
	w.awaitFailure(victim, v1alpha2.FailureDataUnreadable)
	return func() { w.Expect(os.Chmod(data, 0o700)).To(gomega.Succeed()) }
}

func (w *busyCluster) takePeerPort(victim string) func() {
	ctx, giveBack := context.WithCancel(w.ctx)
	pod := w.pod(victim)
	taken, err := bed.TakePort(ctx, pod, 2380)
	w.Expect(err).NotTo(gomega.HaveOccurred())
	w.await("another process listens on the peer port", func() {
		select {
		case <-taken:
		default:
			w.Expect(bed.Signal(pod, "etcd", syscall.SIGKILL)).To(gomega.Succeed())
		}
		w.Expect(taken).To(gomega.BeClosed())
	})
	w.awaitFailure(victim, v1alpha2.FailureAddressInUse)
	return giveBack
}

func (w *busyCluster) exhaustMemory(victim string) func() {
	pod := w.pod(victim)
	ctx, relax := context.WithCancel(w.ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			_ = bed.Squeeze(pod, "etcd") // the program may not be running at the moment
			time.Sleep(50 * time.Millisecond)
		}
	}()
	w.awaitFailure(victim, v1alpha2.FailureOutOfMemory)
	return func() {
		relax()
		<-done
	}
}

func (w *busyCluster) crashOnce(victim string) func() {
	w.Expect(bed.Signal(w.pod(victim), "etcd", syscall.SIGKILL)).To(gomega.Succeed())
	return func() {}
}

func TestMemberWithAFullVolumeIsNotReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	victim := follower(w.cluster)
	node, dir := w.limitVolume(victim)
	w.expectKept(func() func() {
		w.Expect(testbed.FillVolume(w.ctx, node, dir)).To(gomega.Succeed())
		w.growDatabase()
		w.awaitFailure(victim, v1alpha2.FailureDiskFull)
		return func() { w.Expect(testbed.EmptyVolume(w.ctx, node, dir)).To(gomega.Succeed()) }
	})
	w.verify(w.load)
	w.withoutPod(victim, func() { w.Expect(testbed.FreeVolume(w.ctx, node, dir)).To(gomega.Succeed()) })
	w.awaitReady(3)
	w.stopAndVerify(w.load)
}

// limitVolume limits the size of a member's volume to 300 MiB.
func (w *busyCluster) limitVolume(member string) (node, dir string) {
	w.t.Helper()
	node, dir = w.pod(member).Spec.NodeName, w.volumeDir(member)
	w.withoutPod(member, func() { w.Expect(testbed.LimitVolume(w.ctx, node, dir, 300<<20)).To(gomega.Succeed()) })
	w.t.Cleanup(func() {
		if err := testbed.OnNode(context.Background(), node, `umount -l "$1" || true`, dir); err != nil {
			w.t.Log(err)
		}
	})
	w.awaitReady(3)
	return node, dir
}

// growDatabase writes 20 MiB, so that the database must grow beyond the space that etcd has allocated.
func (w *busyCluster) growDatabase() {
	w.t.Helper()
	for i := range 40 {
		w.Expect(w.doAs(anonymous, func(ctx context.Context, etcd *clientv3.Client) error {
			_, err := etcd.Put(ctx, fmt.Sprintf("fat/%d", i), strings.Repeat("x", 512<<10))
			return err
		})).To(gomega.Succeed())
	}
}

// withoutPod pauses reconciling, deletes a member's Pod, and runs do before the operator recreates the Pod.
func (w *busyCluster) withoutPod(name string, do func()) {
	w.t.Helper()
	w.change(func(o *v1alpha2.EtcdCluster) {
		o.Annotations = map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled}
	})
	w.awaitCondition(v1alpha2.ConditionReady, "False ReconcilingDisabled")
	w.await("Pod "+name+" is gone", func() { // it may be in the middle of a restart
		pod := &corev1.Pod{Namespace: w.namespace, Name: name}
		w.Expect(testbed.Delete(w.ctx, pod)).To(gomega.MatchError(apierrors.IsNotFound, "NotFound"))
	})
	do()
	w.change(func(o *v1alpha2.EtcdCluster) { delete(o.Annotations, v1alpha2.AnnotationReconcile) })
}

// TestMemberReachableFromOneSideIsNotReplaced disconnects members either from the operator or from their peers. The first kind serves,
// and is left alone. The second kind is restarted, which ends this fault.
func TestMemberReachableFromOneSideIsNotReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, nodeGrace(shortGrace))
	for _, victim := range []string{follower(w.cluster), w.leader()} {
		t.Logf("disconnecting %s from the operator", victim)
		w.expectLeftAlone(pastShortGrace, func() func() {
			w.Expect(bed.CutPods(w.ctx, w.pod(victim), w.otherAddresses(victim)...)).To(gomega.Succeed())
			w.awaitCondition(v1alpha2.ConditionReady, "False")
			w.awaitCondition(v1alpha2.ConditionAvailable, "True")
			return func() { w.Expect(bed.Heal(w.ctx, w.pod(victim))).To(gomega.Succeed()) }
		})
	}
	for _, victim := range []string{follower(w.cluster), w.leader()} {
		t.Logf("disconnecting %s from its peers", victim)
		w.expectOneRestart(victim, bed.CutPeers)
	}
	w.stopAndVerify(w.load)
}

// otherAddresses returns the IP addresses of the other members.
func (w *busyCluster) otherAddresses(name string) (addresses []string) {
	for _, p := range w.pods() {
		if p.Name != name {
			addresses = append(addresses, p.Status.PodIP)
		}
	}
	return addresses
}

func TestUnreachableMemberIsReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, nodeGrace(3))
	victim := w.leader()
	pod := w.pod(victim)
	w.expectReplacement(victim, v1alpha2.FailureUnreachable, func() { w.Expect(bed.CutAll(w.ctx, pod)).To(gomega.Succeed()) })
	w.stopAndVerify(w.load)
}

func TestMembersThatHangOrCrashTogetherAreNotReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, nodeGrace(60)) // longer than the liveness probe needs
	w.expectKept(func() func() {
		pod := w.pod(w.leader())
		w.Expect(bed.Signal(pod, "etcd", syscall.SIGSTOP)).To(gomega.Succeed())
		w.expectNoReplacement(14*time.Second, w.namesOnly(), nil)
		return func() {
			if err := bed.Signal(pod, "etcd", syscall.SIGCONT); err != nil {
				t.Log(err) // the kubelet may have killed it
			}
		}
	})
	w.expectKept(func() func() {
		w.Expect(bed.SignalAll(w.pods(), "etcd", syscall.SIGKILL)).To(gomega.Succeed())
		return func() {}
	})
	w.stopAndVerify(w.load)
}

// namesOnly returns the names of the members as an identity without IDs, for expectNoReplacement. It queries only Kubernetes, because etcd
// may not respond.
func (w *busyCluster) namesOnly() clusterIdentity {
	id := clusterIdentity{Members: map[string]string{}}
	for _, name := range w.memberNames() {
		id.Members[name] = ""
	}
	return id
}
