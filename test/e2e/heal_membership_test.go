//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// This test is not parallel, because it stops a node. The member has a local volume, so it must be replaced, whether the node is
// tainted as out of service or deleted.
func TestMemberOfADeletedNodeIsReplaced(t *testing.T) {
	for name, way := range map[string]func(ctx context.Context, node string) error{
		"out-of-service": testbed.TaintOutOfService, "deleted": testbed.DeleteNode,
	} {
		t.Run(name, func(t *testing.T) {
			w := newBusyCluster(t, 3, nodeGrace(5))
			before, victim := w.identity(), w.memberOn("node3")
			restore := killNode(t, "node3")
			w.Expect(way(w.ctx, "node3")).To(gomega.Succeed())
			w.awaitReplaced(victim, v1alpha2.FailureNodeLost)
			w.awaitReady(3)
			w.expectSurvivors(before, victim)
			restore()
			w.await("only etcd of current Pods runs", func() {
				for _, p := range w.pods() {
					w.Expect(p.Name).NotTo(gomega.Equal(victim))
					pids, err := bed.Processes(&p, "etcd")
					w.Expect(err).NotTo(gomega.HaveOccurred())
					w.Expect(pids).To(gomega.HaveLen(1))
				}
			})
			w.stopAndVerify(w.load)
		})
	}
}

// signalEveryStart sends a signal to every new etcd process of a member, until the returned function is called.
func (w *busyCluster) signalEveryStart(name string, signal syscall.Signal) (stop func()) {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		seen := map[int]bool{}
		for ctx.Err() == nil {
			pod := &corev1.Pod{Namespace: w.namespace, Name: name}
			if testbed.Get(ctx, client.ObjectKeyFromObject(pod), pod) != nil {
				continue
			}
			pids, _ := bed.Processes(pod, "etcd")
			for _, pid := range pids {
				if !seen[pid] {
					seen[pid] = syscall.Kill(pid, signal) == nil
				}
			}
		}
	}()
	stop = func() {
		cancel()
		<-done
	}
	w.t.Cleanup(stop)
	return stop
}

func TestStuckLearnerIsReplacedUnderANewName(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 3)
	before := w.memberNames()
	w.scale(4)
	var learner string
	w.await("the fourth member exists", func() {
		names := w.memberNames()
		w.Expect(names).To(gomega.HaveLen(4))
		learner = names[3]
	})
	stop := w.signalEveryStart(learner, syscall.SIGSTOP)
	w.await(learner+" is replaced after it got stuck", func() {
		w.Expect(w.replacements()).To(gomega.ContainElement(learner + " LearnerStuck"))
		w.Expect(w.memberNames()).NotTo(gomega.ContainElement(learner))
	})
	stop()
	w.awaitReady(4)
	w.Expect(w.memberNames()[:3]).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}

func TestMemberThatKeepsCrashingIsReplacedEventually(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before, victim := w.identity(), follower(w.cluster)
	stop := w.signalEveryStart(victim, syscall.SIGKILL)
	w.awaitFailure(victim, v1alpha2.FailureCrashing)
	w.awaitFor(15*time.Minute, victim+" is replaced", func() {
		w.Expect(w.replacements()).To(gomega.ContainElement(victim + " " + v1alpha2.FailureCrashing))
	})
	stop()
	w.awaitReady(3)
	w.expectSurvivors(before, victim)
	w.stopAndVerify(w.load)
}

// startJoining adds a fourth member to a cluster, but no node accepts its Pod until release is called.
func startJoining(t *testing.T) (w *busyCluster, learner string, release func()) {
	t.Helper()
	nodes := allNodes(t)
	w = newBusyCluster(t, 3, nodes.require)
	for _, node := range []string{"node1", "node2", "node3"} {
		w.Expect(nodes.patchNode(w.ctx, node, `{"metadata":{"labels":{"`+nodes.label+`":null}}}`)).To(gomega.Succeed())
	}
	w.scale(4)
	w.await("the fourth member is in etcd's member list and waits for a node", func() {
		names := w.memberNames()
		w.Expect(names).To(gomega.HaveLen(4))
		learner = names[3]
		w.Expect(w.memberIDs()).To(gomega.HaveLen(4))
		w.Expect(isUnschedulable(w.pod(learner))).To(gomega.BeTrue())
	})
	return w, learner, func() { nodes.add("node1", "node2", "node3") }
}

func TestJoiningMemberWithAChangedPeerURLIsReplaced(t *testing.T) {
	parallel(t, 4)
	w, learner, release := startJoining(t)
	w.changeMemberInEtcd(learner, func(ctx context.Context, etcd *clientv3.Client, id uint64) error {
		_, err := etcd.MemberUpdate(ctx, id, []string{"http://elsewhere:2380"})
		return err
	})
	release()
	w.await(learner+" is replaced", func() { w.Expect(w.memberNames()).NotTo(gomega.ContainElement(learner)) })
	w.awaitReady(4)
	w.stopAndVerify(w.load)
}

// changeMemberInEtcd changes a member directly in etcd, and retries until etcd accepts the change. It finds the member by its
// peer URL, because members that have not started yet have no name in etcd.
func (w *busyCluster) changeMemberInEtcd(name string, change func(context.Context, *clientv3.Client, uint64) error) {
	w.t.Helper()
	w.Expect(w.doAs(anonymous, func(ctx context.Context, etcd *clientv3.Client) error {
		list, err := etcd.MemberList(ctx)
		if err != nil {
			return err
		}
		for _, m := range list.Members {
			if strings.Contains(strings.Join(m.PeerURLs, ""), name) {
				return change(ctx, etcd, m.ID)
			}
		}
		return nil // an earlier attempt succeeded but got no answer
	})).To(gomega.Succeed())
}

// TestJoiningMemberStartsAfterTheMembershipChanged replaces a voter while another member is waiting to start. The member list
// in the waiting member's configuration is then outdated.
func TestJoiningMemberStartsAfterTheMembershipChanged(t *testing.T) {
	parallel(t, 4)
	w, learner, release := startJoining(t)
	victim := follower(w.cluster)
	w.harmVolume(victim, bed.Wipe)
	w.awaitGone(victim)
	release()
	w.awaitReady(4)
	w.Expect(w.memberNames()).To(gomega.ContainElement(learner))
	w.stopAndVerify(w.load)
}

func TestMemberWithAMissingImageIsNotReplaced(t *testing.T) {
	parallel(t, 3)
	const version = "3.6.14" // no other test uses this version
	w := newBusyCluster(t, 3, withVersion(version))
	victim := follower(w.cluster)
	node, image := w.pod(victim).Spec.NodeName, bed.EtcdImage(version)
	w.expectKept(func() func() {
		w.Expect(testbed.OnNode(w.ctx, node, `ctr -n k8s.io images rm "$1"`, image)).To(gomega.Succeed())
		w.deletePod(victim, true)
		w.awaitFailure(victim, v1alpha2.FailureImage)
		return func() { w.Expect(testbed.RestoreImage(w.ctx, node, "etcd_v"+version)).To(gomega.Succeed()) }
	})
	w.stopAndVerify(w.load)
}

func TestMemberWithDataOfAnotherVersionIsNotReplaced(t *testing.T) {
	parallel(t, 4)
	newer := newBusyCluster(t, 1, withVersion("3.7.5"))
	theirs := newer.volumeDir(newer.memberNames()[0])
	w := newBusyCluster(t, 3)
	victim := follower(w.cluster)
	dir := w.volumeDir(victim)
	aside := dir + ".aside"
	t.Cleanup(func() { shell(t, `rm -rf "$1"`, aside) })
	w.expectKept(func() func() {
		w.harmVolume(victim, func(volume string) error {
			shell(t, `mv "$1/data/member" "$2" && cp -a "$3/data/member" "$1/data/member"`, volume, aside, theirs)
			return nil
		})
		w.awaitFailure(victim, v1alpha2.FailureVersionRefused)
		return func() { shell(t, `rm -rf "$1/data/member" && mv "$2" "$1/data/member"`, dir, aside) }
	})
	w.stopAndVerify(w.load)
}

// TestMemberRemovedManuallyFromEtcdIsReplaced removes a member directly in etcd. It is no longer a voter, so the operator
// replaces it.
func TestMemberRemovedManuallyFromEtcdIsReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before, victim := w.identity(), follower(w.cluster)
	w.changeMemberInEtcd(victim, func(ctx context.Context, etcd *clientv3.Client, id uint64) error {
		_, err := etcd.MemberRemove(ctx, id)
		return err
	})
	w.awaitGone(victim)
	w.awaitReady(3)
	w.expectSurvivors(before, victim)
	w.stopAndVerify(w.load)
}

// This test is not parallel: deleting the CRD also deletes the EtcdMembers of all clusters, although an admission policy protects
// each of them.
func TestMembersReturnAfterTheDeletionOfTheirCRD(t *testing.T) {
	w := newBusyCluster(t, 3)
	before := w.identity()
	definition, err := testbed.Kubectl(t, "get", "crd", "etcdmembers.etcd-operator.cozystack.io", "-o", "yaml", "--show-managed-fields=false")
	w.Expect(err).NotTo(gomega.HaveOccurred())
	file := filepath.Join(t.TempDir(), "crd.yaml")
	assigned := regexp.MustCompile(`(?m)^  (resourceVersion|uid|creationTimestamp|generation):.*\n`)
	w.Expect(os.WriteFile(file, []byte(assigned.ReplaceAllString(definition, "")), 0o644)).To(gomega.Succeed())
	restore := func() {
		if _, err := testbed.Kubectl(t, "apply", "--server-side", "--force-conflicts", "--filename="+file); err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(restore)
	remove := func() error {
		_, err := testbed.Kubectl(t, "delete", "crd", "etcdmembers.etcd-operator.cozystack.io", "--timeout="+waitLimit.String())
		return err
	}
	w.Expect(remove()).To(gomega.MatchError(gomega.ContainSubstring("all their data"))) // the annotation is missing
	_, err = testbed.Kubectl(t, "annotate", "crd", "etcdmembers.etcd-operator.cozystack.io", v1alpha2.AnnotationAllowDeletion+"=true")
	w.Expect(err).NotTo(gomega.HaveOccurred())
	w.Expect(remove()).To(gomega.Succeed())
	w.await("the Pods are deleted with their owners", func() { w.Expect(w.pods()).To(gomega.BeEmpty()) })
	w.Expect(w.claims()).To(gomega.HaveLen(3))
	restore()
	w.await("the EtcdMembers are recreated", func() { w.Expect(w.memberNames()).To(gomega.HaveLen(3)) })
	w.awaitAdopted(before, nil)
	w.stopAndVerify(w.load)
}
