package cluster

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/patch"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// recordPatches updates status.patches. It reports whether the observation is outdated, because the desired version may have changed.
// Errors are only logged: they must not block a repair.
func (r *Reconciler) recordPatches(ctx context.Context, s *observe.State, observed model.Cluster, next model.Decision) (outdated bool) {
	isUnused := s.Cluster.Spec.UpdateStrategy.Patches == nil && s.Cluster.Status.Patches == nil
	if isUnused || observed.Disabled {
		return false
	}
	in := r.patchInput(s, observed, next)
	d, err := r.patchFleet.decide(ctx, r.Cache, s.Cluster, in)
	if err != nil {
		log.FromContext(ctx).Error(err, "cannot read the patches of other clusters")
		return false
	}
	if equality.Semantic.DeepEqual(patchStatus(d.Record), s.Cluster.Status.Patches) {
		return false
	}
	switch err := r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { setPatches(st, in, d) }); {
	case kube.IsConflict(err):
		return true
	case err != nil:
		log.FromContext(ctx).Error(err, "cannot record the state of scheduled patches")
		return false
	}
	switch d.Reason {
	case reasons.PatchStarted, reasons.Patched:
		r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeNormal, d.Reason, "Patch", "%s", d.Message)
	case reasons.PatchFailed, reasons.PatchSkipped:
		r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeWarning, d.Reason, "Patch", "%s", d.Message)
	}
	return d.Target != "" || in.Target != ""
}

func setPatches(st *v1alpha2.EtcdClusterStatus, in patch.Cluster, d patch.Decision) {
	st.Patches = patchStatus(d.Record)
	if d.Target == in.Target {
		return
	}
	st.LastProgressTime = &metav1.Time{Time: in.Now}
	if st.WantedVersion == in.Target { // without spec.version, the dropped target would stay in force
		st.WantedVersion = in.Current
	}
	if d.Target != "" && st.Rollout != nil { // each run has its own startup check: the image may have appeared or vanished
		st.Rollout.Rehearsal = nil
		clearEmptyRollout(st)
	}
}

func (r *Reconciler) patchInput(s *observe.State, observed model.Cluster, next model.Decision) patch.Cluster {
	c := s.Cluster
	in := patch.Cluster{
		Record: patchRecord(ptr.Deref(c.Status.Patches, v1alpha2.PatchStatus{})), Now: r.Now().Truncate(time.Second),
		Enabled: c.Spec.UpdateStrategy.Patches != nil, Spec: s.StoredVersion, Desired: c.Spec.Version, Current: observed.Versions.LastCommon,
		Obstacle: plan.PatchObstacle(observed, next), IsRollingBack: observed.Versions.Failed,
	}
	if in.Enabled {
		var err error
		if in.RunAfter, err = intent.PatchTimes(c, in.Now); err != nil {
			in.Invalid = err.Error()
		}
	}
	current, _ := etcdversion.Parse(in.Current)
	images := intent.ImagesFor(r.Observer.Images, c.Spec.Customization)
	in.Newest = intent.RaiseToPatch(c, in.Current, images.NewestPatch(current).String())
	in.HasBegun = slices.ContainsFunc(observed.Versions.Members, func(m model.MemberVersion) bool { return m.Given == in.Target })
	check := observed.StartupCheck
	switch f := intent.FailedRollout(c); {
	case f != nil:
		in.Failure = observe.OneLine(f.Member + ": " + f.Reason + " " + f.Message)
		in.MemberFailed = intent.IsVersionRolledBack(c)
	case check.Result == model.StartupRefused, check.Result == model.StartupPrevented:
		in.Failure = observe.OneLine("the startup check failed: " + check.Message)
	}
	return in
}

// untilPatchRun shortens the delay of a requeue, so that the next run starts on time.
func untilPatchRun(c *v1alpha2.EtcdCluster, delay time.Duration, now time.Time) time.Duration {
	if p := c.Status.Patches; p != nil && p.NextRun.After(now) {
		return min(delay, max(p.NextRun.Sub(now), progress.CacheDelay))
	}
	return delay
}

func patchRecord(p v1alpha2.PatchStatus) patch.Record {
	return patch.Record{
		Version: p.Version, SpecVersion: p.SpecVersion, NextRun: p.NextRun.Time, Target: p.Target, StartedAt: p.StartedAt.Time,
		Failed: p.Failed, RolledBackAt: p.RolledBackAt.Time, DeferredUntil: p.DeferredUntil.Time, Overdue: p.Overdue, Message: p.Message,
	}
}

func patchStatus(p patch.Record) *v1alpha2.PatchStatus {
	if p == (patch.Record{}) {
		return nil
	}
	return &v1alpha2.PatchStatus{
		Version: p.Version, SpecVersion: p.SpecVersion, NextRun: metav1.NewTime(p.NextRun),
		Target: p.Target, StartedAt: metav1.NewTime(p.StartedAt), Failed: p.Failed, RolledBackAt: metav1.NewTime(p.RolledBackAt),
		DeferredUntil: metav1.NewTime(p.DeferredUntil), Overdue: p.Overdue, Message: p.Message,
	}
}
