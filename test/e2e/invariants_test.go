//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// checkInterval is the time between two checks of the invariants.
const checkInterval = time.Second

// invariants checks, in the background of a test, what must hold throughout the life of a cluster. It remembers cluster IDs by the UID of
// the EtcdCluster: a new cluster with the same name must not share anything with the previous one.
type invariants struct {
	*cluster
	clusterIDs map[string]string // UID of the EtcdCluster by etcd's cluster ID
	currentIDs map[string]string // etcd's cluster ID by UID of the EtcdCluster
	memberUIDs map[string]string // UID of the EtcdMember by name
	peerURLs   map[string]uint64 // etcd's member ID by peer URL
	reported   map[string]bool   // violations that were already reported
	serving    int               // checks during which the cluster had ready members
	answers    int               // checks during which a member returned the member list
}

// watchInvariants checks the invariants until the test ends. Each violation fails the test.
func (c *cluster) watchInvariants() { c.watchInvariantsEvery(checkInterval) }

func (c *cluster) watchInvariantsEvery(interval time.Duration) {
	w := &invariants{
		cluster: c, clusterIDs: map[string]string{}, currentIDs: map[string]string{},
		memberUIDs: map[string]string{}, peerURLs: map[string]uint64{}, reported: map[string]bool{},
	}
	ctx, cancel := context.WithCancel(c.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(interval):
				w.check(ctx)
			}
		}
	})
	c.t.Cleanup(func() {
		cancel()
		running.Wait()
		if w.answers == 0 && w.serving > 10 {
			c.t.Errorf("the invariants of %s were not checked: it had ready members in %d checks, but none returned the member list",
				c.name, w.serving)
		}
	})
}

func (w *invariants) violated(format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	if !w.reported[what] {
		w.reported[what] = true
		w.t.Errorf("%s: invariant violated: %s", time.Now().Format("15:04:05.000"), what)
	}
}

// check checks all invariants once. If something cannot be read, its invariants are skipped.
func (w *invariants) check(ctx context.Context) {
	var o v1alpha2.EtcdCluster
	if testbed.Get(ctx, client.ObjectKey{Namespace: w.namespace, Name: w.name}, &o) != nil {
		return
	}
	w.checkClusterID(&o)
	w.checkNames(ctx)
	w.checkBudget(ctx, &o)
	if o.Status.ReadyMembers > 0 {
		w.serving++
	}
	var pods corev1.PodList
	if testbed.List(ctx, &pods, append(w.selectOwn(), client.MatchingLabels(identity.MemberPodLabels(o.UID)))...) != nil {
		return
	}
	for i := range pods.Items {
		if p := &pods.Items[i]; p.Status.PodIP != "" && p.DeletionTimestamp == nil && w.checkMembership(ctx, &o, p) {
			return
		}
	}
}

// checkClusterID verifies that the cluster ID in the status changes only in a recovery, and never belonged to another EtcdCluster.
func (w *invariants) checkClusterID(o *v1alpha2.EtcdCluster) {
	id, uid := o.Status.ClusterID, string(o.UID)
	if was := w.currentIDs[uid]; was != "" && was != id && o.Status.Recovery == nil { // a recovery forms the cluster again
		w.violated("the cluster ID in status changed from %s to %q", was, id)
	}
	if id == "" {
		return
	}
	if other := w.clusterIDs[id]; other != "" && other != uid {
		w.violated("the cluster ID %s belonged to a previous cluster of this name", id)
	}
	w.currentIDs[uid], w.clusterIDs[id] = id, uid
}

// checkNames verifies that no new member gets the name of an earlier one.
func (w *invariants) checkNames(ctx context.Context) {
	var list v1alpha2.EtcdMemberList
	if testbed.List(ctx, &list, w.selectOwn()...) != nil {
		return
	}
	for _, m := range list.Items {
		if was := w.memberUIDs[m.Name]; was != "" && was != string(m.UID) && !w.isRecreated(ctx, &m) {
			w.violated("the member name %s is reused", m.Name)
		}
		w.memberUIDs[m.Name] = string(m.UID)
	}
}

// isRecreated reports whether an EtcdMember was recreated for a member that still has its volume. Only then may it have a name
// that was used before.
func (w *invariants) isRecreated(ctx context.Context, m *v1alpha2.EtcdMember) bool {
	var claim corev1.PersistentVolumeClaim
	err := testbed.Get(ctx, client.ObjectKey{Namespace: m.Namespace, Name: "data-" + m.Name}, &claim)
	return err == nil && claim.Annotations[v1alpha2.AnnotationMemberID] != "" && claim.Labels[v1alpha2.LabelSetAside] == ""
}

// checkBudget verifies that a cluster has a PodDisruptionBudget once it has formed.
func (w *invariants) checkBudget(ctx context.Context, o *v1alpha2.EtcdCluster) {
	if o.Status.ClusterID == "" {
		return
	}
	var b policyv1.PodDisruptionBudget
	if err := testbed.Get(ctx, client.ObjectKeyFromObject(o), &b); apierrors.IsNotFound(err) && w.stillExists(ctx, o) {
		w.violated("the PodDisruptionBudget is missing")
	}
}

// stillExists reports whether the same EtcdCluster exists and is not being deleted, alone or with its namespace.
func (w *invariants) stillExists(ctx context.Context, o *v1alpha2.EtcdCluster) bool {
	var namespace corev1.Namespace
	if testbed.Get(ctx, client.ObjectKey{Name: o.Namespace}, &namespace) != nil || namespace.DeletionTimestamp != nil {
		return false
	}
	var now v1alpha2.EtcdCluster
	return testbed.Get(ctx, client.ObjectKeyFromObject(o), &now) == nil && now.UID == o.UID && now.DeletionTimestamp == nil
}

func listMembers(ctx context.Context, dial traffic.Dialer, p *corev1.Pod) (*clientv3.MemberListResponse, error) {
	etcd, err := dial(endpoint(p))
	if err != nil {
		return nil, err
	}
	defer etcd.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return etcd.MemberList(ctx)
}

// rootAccount returns root with the password that the operator uses now. The password is empty if the Secret cannot be read.
func (w *invariants) rootAccount(ctx context.Context) account {
	var secret corev1.Secret
	_ = testbed.Get(ctx, client.ObjectKey{Namespace: w.namespace, Name: identity.OperatorRootName(w.name)}, &secret)
	return account{intent.RootUser, resource.ParseRoot(&secret).Password}
}

// checkMembership checks the member list that one member returns: it has the cluster ID of the status, no reused peer URL, and at most one
// learner. It reports whether the member answered.
func (w *invariants) checkMembership(ctx context.Context, o *v1alpha2.EtcdCluster, p *corev1.Pod) bool {
	list, err := listMembers(ctx, w.dialer(), p)
	if errors.Is(err, rpctypes.ErrUserEmpty) { // authentication is on, and clients have no certificates
		list, err = listMembers(ctx, w.dialerAs(w.rootAccount(ctx)), p)
	}
	if err != nil {
		return false
	}
	id := fmt.Sprintf("%x", list.Header.ClusterId)
	if o.Status.ClusterID != "" && id != o.Status.ClusterID && o.Status.Recovery == nil && w.stillExists(ctx, o) {
		w.violated("%s belongs to cluster %s, but status has %s", p.Name, id, o.Status.ClusterID)
	}
	w.answers++
	learners := map[string]bool{}
	for _, m := range list.Members {
		if m.IsLearner {
			learners[m.Name] = true
		}
		for _, url := range m.PeerURLs {
			if was := w.peerURLs[url]; was != 0 && was != m.ID {
				w.violated("the peer URL %s is reused: by %x, previously by %x", url, m.ID, was)
			}
			w.peerURLs[url] = m.ID
		}
	}
	if len(learners) > 1 {
		w.violated("there are %d learners at once", len(learners))
	}
	w.checkService(ctx, learners)
	return true
}

// checkService verifies that the client Service has no addresses of learners. A member may have been promoted since the list was
// read, so learners are read again before a violation is reported.
func (w *invariants) checkService(ctx context.Context, learners map[string]bool) {
	var slices discoveryv1.EndpointSliceList
	service := client.MatchingLabels{discoveryv1.LabelServiceName: w.name + "-client"}
	if testbed.List(ctx, &slices, client.InNamespace(w.namespace), service) != nil {
		return
	}
	for _, s := range slices.Items {
		for _, e := range s.Endpoints {
			ready := e.Conditions.Ready != nil && *e.Conditions.Ready
			if e.TargetRef == nil || !ready || !learners[e.TargetRef.Name] {
				continue
			}
			if list := w.readLearners(ctx); strings.Contains(list, e.TargetRef.Name+" ") {
				w.violated("the client Service has the address of learner %s", e.TargetRef.Name)
			}
		}
	}
}

// readLearners returns the names of the current learners, each followed by a space.
func (w *invariants) readLearners(ctx context.Context) (names string) {
	all, err := w.endpoints(ctx)
	if err != nil || len(all) == 0 {
		return ""
	}
	etcd, err := w.dialer()(all...)
	if err != nil {
		return ""
	}
	defer etcd.Close()
	list, err := etcd.MemberList(ctx)
	if err != nil {
		return ""
	}
	for _, m := range list.Members {
		if m.IsLearner {
			names += m.Name + " "
		}
	}
	return names
}
