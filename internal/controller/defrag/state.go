package defrag

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/defrag"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// defragState is what one reconcile has read about an EtcdDefrag.
type defragState struct {
	run     defrag.Run
	members map[string]*v1alpha2.EtcdMember // the EtcdMembers of run.Members
}

func (r *Reconciler) readState(ctx context.Context, etcdDefrag *v1alpha2.EtcdDefrag) (s *defragState, err error) {
	key := client.ObjectKey{Namespace: etcdDefrag.Namespace, Name: etcdDefrag.Spec.ClusterRef.Name}
	s = &defragState{run: defrag.Run{Ref: refOf(etcdDefrag), Now: r.Now(), Rule: ruleOf(etcdDefrag.Spec.Rule), ClusterName: key.Name}}
	s.run.Rule.Only = etcdDefrag.Spec.Members
	if seconds := etcdDefrag.Spec.StartingDeadlineSeconds; seconds != nil {
		s.run.Deadline = s.run.Created.Add(time.Duration(*seconds) * time.Second)
	}
	for _, m := range etcdDefrag.Status.Members {
		s.run.MemberRuns = append(s.run.MemberRuns, memberRunOf(m))
	}
	if s.run.Unfinished, err = r.readUnfinished(ctx, key); err != nil {
		return nil, err
	}
	switch {
	case s.run.HasStarted():
		r.readObstacles(ctx, key, &s.run)
		err = r.readMembers(ctx, key, requestOf(etcdDefrag), s)
	case s.run.MayStart():
		s.run.Cluster, err = r.readCluster(ctx, key)
	}
	return s, err
}

func refOf(o *v1alpha2.EtcdDefrag) defrag.Ref {
	return defrag.Ref{Name: o.Name, Created: o.CreationTimestamp.Time}
}

func (r *Reconciler) readUnfinished(ctx context.Context, cluster client.ObjectKey) (unfinished []defrag.Ref, err error) {
	var all v1alpha2.EtcdDefragList
	if err := r.Client.List(ctx, &all, client.InNamespace(cluster.Namespace)); err != nil {
		return nil, fmt.Errorf("list EtcdDefrags: %w", err)
	}
	for i := range all.Items {
		if o := &all.Items[i]; o.Spec.ClusterRef.Name == cluster.Name && !isFinished(o) && o.DeletionTimestamp.IsZero() {
			unfinished = append(unfinished, refOf(o))
		}
	}
	return unfinished, nil
}

// readCluster returns nil if the cluster does not exist.
func (r *Reconciler) readCluster(ctx context.Context, key client.ObjectKey) (*model.Cluster, error) {
	cluster, err := r.ObserveCluster(ctx, key)
	if err != nil {
		return nil, client.IgnoreNotFound(fmt.Errorf("observe EtcdCluster %s: %w", key.Name, err))
	}
	return &cluster, nil
}

func (r *Reconciler) readMembers(ctx context.Context, cluster client.ObjectKey, request string, s *defragState) error {
	var all v1alpha2.EtcdMemberList
	err := r.Client.List(ctx, &all, client.InNamespace(cluster.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: cluster.Name})
	if err != nil {
		return fmt.Errorf("list EtcdMembers: %w", err)
	}
	s.members = map[string]*v1alpha2.EtcdMember{}
	s.run.Members = map[string]defrag.Progress{}
	for i := range all.Items {
		if m := &all.Items[i]; m.Spec.Removal == nil {
			s.members[m.Name] = m
			s.run.Members[m.Name] = progressOf(m.Status.Defragmentation, request)
		}
	}
	return nil
}

func progressOf(record *v1alpha2.MemberDefragmentation, request string) defrag.Progress {
	if record == nil || record.Request != request {
		return defrag.Progress{}
	}
	return defrag.Progress{Begun: record.StartedAt != nil,
		Reason: record.Reason, Message: record.Message, SizeBefore: record.DBSizeBefore, SizeAfter: record.DBSizeAfter,
		Finished: ptr.Deref(record.FinishedAt, metav1.Time{}).Time}
}

// readObstacles reads what may block the next member. Errors are ignored, because only the status message needs the result.
func (r *Reconciler) readObstacles(ctx context.Context, key client.ObjectKey, run *defrag.Run) {
	cluster := &v1alpha2.EtcdCluster{}
	if r.Client.Get(ctx, key, cluster) != nil {
		return
	}
	if c := meta.FindStatusCondition(cluster.Status.Conditions, v1alpha2.ConditionReady); c != nil && c.Status != metav1.ConditionTrue {
		run.UnreadyReason = c.Reason
	} else if c != nil {
		run.ReadyMessage = c.Message
	}
	run.Activities, _ = observe.ReadActivities(ctx, r.Client, cluster)
}

// Defaults of a rule, in bytes.
const (
	defaultFreeSpace  = 200 << 20
	defaultMinReclaim = 32 << 20
)

func ruleOf(rule *v1alpha2.DefragRule) space.DefragRule {
	r := space.DefragRule{FreeSpace: defaultFreeSpace, MinReclaim: defaultMinReclaim}
	if rule == nil {
		return r
	}
	r.All = rule.All
	if rule.FreeSpaceAbove != nil {
		r.FreeSpace = rule.FreeSpaceAbove.Value()
	}
	if rule.MinReclaim != nil {
		r.MinReclaim = rule.MinReclaim.Value()
	}
	r.FreeShare = percent(rule.FreeShareAbove)
	r.QuotaUsage = percent(rule.QuotaUsageAbove)
	return r
}

// percent returns the number in a share such as "80%", whose form the API server has checked. It returns 0 if there is none.
func percent(share string) int64 {
	n, err := strconv.ParseInt(strings.TrimSuffix(share, "%"), 10, 64)
	if err != nil {
		return 0
	}
	return n
}
