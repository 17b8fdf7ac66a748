//go:build robustness

package robustness

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// observer checks all the time that the cluster keeps its ID, has at most one learner, never reuses a name or peer URL, and loses no
// voter's volume. It reads from etcd and Kubernetes, and does not use the operator's status.
type observer struct {
	w *world

	mu         sync.Mutex
	violations []string
	clusterID  uint64
	urls       map[string]uint64  // member ID by peer URL, since the start
	names      map[string]uint64  // member ID by name, since the start
	data       map[uint64]string  // data directory by member ID, since the start
	voters     map[uint64]string  // name by member ID, as last read
	expected   map[types.UID]bool // claims that a fault deletes
	checked    map[types.UID]bool // claims whose deletion was checked
}

func newObserver(w *world) *observer {
	return &observer{
		w: w, urls: map[string]uint64{}, names: map[string]uint64{}, data: map[uint64]string{},
		expected: map[types.UID]bool{}, checked: map[types.UID]bool{},
	}
}

const observeInterval = 600 * time.Millisecond

func (o *observer) start() {
	go func() {
		for o.w.ctx.Err() == nil {
			o.check(o.w.ctx)
			sleep(o.w.ctx, observeInterval)
		}
	}()
}

// addViolation records a violation. The caller holds the lock.
func (o *observer) addViolation(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if !slices.Contains(o.violations, text) {
		o.violations = append(o.violations, text)
		o.w.logf("OBSERVER: %s", text)
	}
}

func (o *observer) verdict() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.violations) == 0 {
		return nil
	}
	return traffic.Verdict("OBSERVER: " + strings.Join(o.violations, "; "))
}

// expectDeletion tells the observer that a fault deletes the PVC.
func (o *observer) expectDeletion(claim types.UID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.expected[claim] = true
}

// checkRemoval runs before the operator removes a member. A majority of the remaining voters must be running, or must have run in the last
// 10 s.
func (o *observer) checkRemoval(id uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.voters[id] == "" {
		return
	}
	staying, running := len(o.voters)-1, 0
	for voter, name := range o.voters {
		if voter != id && o.w.kubelet.ranRecently(name) {
			running++
		}
	}
	if running < staying/2+1 {
		o.addViolation("%s is removed while %d of the %d remaining voters run", o.voters[id], running, staying)
	}
}

// claimSeen checks the deletion of a PVC. The volume of a voter must never be deleted, and a volume that was set aside only after the
// replacement votes.
func (o *observer) claimSeen(claim *corev1.PersistentVolumeClaim, gone bool) {
	if claim.DeletionTimestamp == nil && !gone {
		return
	}
	o.mu.Lock()
	skip := o.expected[claim.UID] || o.checked[claim.UID]
	o.checked[claim.UID] = true
	o.mu.Unlock()
	if skip {
		return
	}
	go o.checkDeletion(claim)
}

func (o *observer) checkDeletion(claim *corev1.PersistentVolumeClaim) {
	ctx, cancel := context.WithTimeout(o.w.ctx, 10*time.Second)
	defer cancel()
	name := claim.Labels[v1alpha2.LabelMember]
	cluster, err := o.w.cluster(ctx)
	if err != nil || cluster.DeletionTimestamp != nil {
		return
	}
	list, err := o.w.kubelet.listMembers(ctx)
	o.mu.Lock()
	defer o.mu.Unlock()
	if err != nil {
		delete(o.checked, claim.UID) // without etcd's list nothing can be checked: the next event tries again
		return
	}
	voters := 0
	for _, m := range list.Members {
		if !m.IsLearner {
			voters++
		}
		if m.Name == name && !m.IsLearner {
			o.addViolation("the volume %s of the voter %s was deleted", claim.Name, name)
		}
	}
	want := min(*cluster.Spec.Replicas, o.w.cfg.size) // a fault may have increased the replicas since
	if _, aside := claim.Labels[v1alpha2.LabelSetAside]; aside && voters < int(want) {
		o.addViolation("the volume %s was set aside and is deleted while there are %d of %d voters", claim.Name, voters, want)
	}
}

// check reads the member list and the status of all members once, and compares them with earlier ones. Unanswered queries are ignored.
func (o *observer) check(ctx context.Context) {
	if len(o.w.kubelet.endpoints()) == 0 {
		return
	}
	list, err := o.w.kubelet.listMembers(ctx)
	o.checkProcesses(ctx)
	o.mu.Lock()
	defer o.mu.Unlock()
	if err != nil {
		return
	}
	if o.clusterID != 0 && list.Header.ClusterId != o.clusterID {
		o.addViolation("the cluster that answers is %x, want %x", list.Header.ClusterId, o.clusterID)
	}
	o.clusterID = list.Header.ClusterId
	o.checkMemberList(list)
}

// checkProcesses requires that each running member answers for this cluster, and that no member ID moves to another data directory.
func (o *observer) checkProcesses(ctx context.Context) {
	var all sync.WaitGroup
	for _, r := range o.w.kubelet.all() {
		p := r.process()
		if !r.isRunning() || p.frozen.Load() {
			continue
		}
		all.Go(func() {
			if status, err := r.queryStatus(ctx); err == nil {
				o.checkProcess(r, status)
			}
		})
	}
	all.Wait()
}

func (o *observer) checkProcess(r *podRunner, status *clientv3.StatusResponse) {
	o.mu.Lock()
	defer o.mu.Unlock()
	id, data := status.Header.MemberId, r.dataDir
	if o.clusterID != 0 && status.Header.ClusterId != o.clusterID {
		o.addViolation("%s answers for cluster %x, want %x", r.name, status.Header.ClusterId, o.clusterID)
	}
	if last, known := o.data[id]; known && last != data {
		o.addViolation("member %x runs on %s, and ran on %s before", id, data, last)
	}
	o.data[id] = data
}

// checkMemberList requires at most one learner, and that no name or peer URL belonged to another member ID in an earlier list.
func (o *observer) checkMemberList(list *clientv3.MemberListResponse) {
	learners := 0
	o.voters = map[uint64]string{}
	for _, m := range list.Members {
		if m.IsLearner {
			learners++
		} else {
			o.voters[m.ID] = m.Name
		}
		for _, url := range m.PeerURLs {
			if last := o.urls[url]; last != 0 && last != m.ID {
				o.addViolation("the peer URL %s belongs to %x, and belonged to %x before", url, m.ID, last)
			}
			o.urls[url] = m.ID
		}
		if last := o.names[m.Name]; m.Name != "" && last != 0 && last != m.ID {
			o.addViolation("the name %s belongs to %x, and belonged to %x before", m.Name, m.ID, last)
		}
		if m.Name != "" {
			o.names[m.Name] = m.ID
		}
	}
	if learners > 1 {
		o.addViolation("etcd lists %d learners, want at most one", learners)
	}
}
