package observe

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// lagStep is the unit of the lag in the status, so that the status of an idle standby does not change.
const lagStep = 5 * time.Second

// readStandby queries the progress of a standby's member. Without access to Pods, it uses the status.
func (o *Observer) readStandby(ctx context.Context, s *State) {
	if !intent.IsStandby(s.Cluster) {
		return
	}
	s.Standby = s.Cluster.Status.Standby
	if o.ReadFetch == nil {
		return
	}
	var answer task.FetchState
	if len(s.Members) > 0 {
		answer = o.queryFetch(ctx, s.Members[0].Pod)
	}
	s.standbyState = answer
	if s.IsUnstartedStandby() && intent.CannotRestart(s.Members[0].Object) {
		s.standbyDistrusts = o.rejectsOperatorCertificate(ctx, s, s.Members[0]) || o.rejectsAllPeers(ctx, s, s.Members[0])
	}
	if answer.Standby != nil {
		s.standbySize = min(max(answer.Standby.Bytes, 0), intent.MaxAmount)
	}
	before := cmp.Or(s.Standby, &v1alpha2.StandbyStatus{})
	if len(s.Members) == 0 { // the next member starts without data
		before = &v1alpha2.StandbyStatus{}
	}
	s.Standby = standbyStatus(before, answer, o.Now())
	switch {
	case answer.Standby != nil && answer.Standby.Primary != nil:
		s.Standby.Comparison = s.comparePrimary(answer.Standby.Primary)
	case s.hasOldStandbyPod():
		s.Standby.Comparison = &v1alpha2.StandbyComparison{Differences: []string{
			"Pod " + s.Members[0].Pod.Name + " was created by an older operator, and cannot compare itself with the primary: delete it",
		}}
	case s.Standby.Reached != nil:
		s.Standby.Comparison = cmp.Or(before.Comparison, &v1alpha2.StandbyComparison{})
	}
}

// readNewerTimelines adds the newer timelines in the site's own EtcdSnapshots to s.Standby, while spec.standby asks for a promotion.
func (o *Observer) readNewerTimelines(ctx context.Context, from client.Reader, s *State) error {
	isCompared := s.Standby != nil && s.Standby.Reached != nil && s.Standby.Comparison != nil
	if o.NewerThanStandby == nil || !isCompared || !intent.NeedsPromotionChecks(s.Cluster) {
		return nil
	}
	var list v1alpha2.EtcdSnapshotList
	if err := from.List(ctx, &list, client.InNamespace(s.Cluster.Namespace), kube.ByClusterRef(s.Cluster.Name)); err != nil {
		return listError(&list, err)
	}
	s.Standby = s.Standby.DeepCopy() // it may share the comparison with the cluster's status
	s.Standby.Comparison.Newer = o.NewerThanStandby(s.Cluster.Name, s.Standby, list.Items)
	return nil
}

func (s *State) hasOldStandbyPod() bool {
	return len(s.Members) > 0 && s.Members[0].Pod != nil && !resource.ComparesAccess(s.Members[0].Pod)
}

// IsUnstartedStandby reports whether the cluster is a standby whose member has never started etcd.
func (s *State) IsUnstartedStandby() bool {
	return len(s.Members) == 1 && intent.IsUnstarted(s.Cluster, s.Members[0].Object)
}

// WasStandby reports whether the spec or a member shows that the cluster began as a standby.
func (s *State) WasStandby() bool {
	followed := func(m *Member) bool { return m.Object.Spec.Restore != nil && m.Object.Spec.Restore.Standby }
	return !intent.IsRebootstrapping(s.Cluster) && (s.Cluster.Spec.Standby || slices.ContainsFunc(s.Members, followed))
}

func (s *State) comparePrimary(p *task.Primary) *v1alpha2.StandbyComparison {
	overwrite := intent.OverwriteOf(s.Cluster)
	t := bootstrap.PromotionCheck{
		Name: s.Cluster.Name, Standby: SiteOf(s.Cluster), AuthOn: p.AuthEnabled, RootAccepted: p.RootAccepted,
		ReplacesRoot: overwrite != "", ReplacesAll: overwrite == v1alpha2.OverwriteAll,
	}
	if p.Spec != nil {
		t.Primary = new(SiteOf(&v1alpha2.EtcdCluster{Spec: *p.Spec}))
	}
	found := &v1alpha2.StandbyComparison{
		Obstacle: t.Obstacle(), AuthOff: !p.AuthEnabled, Ancestors: p.Ancestors, Newer: p.Newer,
		Since: new(metav1.NewTime(p.Since).Rfc3339Copy()),
	}
	for _, text := range t.Differences() {
		found.Differences = append(found.Differences, OneLine(text))
	}
	for _, text := range p.OtherAccess {
		found.Differences = append(found.Differences, OneLine("on the primary as last archived, "+text))
	}
	return found
}

// SiteOf returns the settings that are compared between a standby and its primary.
func SiteOf(c *v1alpha2.EtcdCluster) bootstrap.Site {
	options, _ := json.Marshal(cmp.Or(c.Spec.Options, &v1alpha2.EtcdOptions{})) //nolint:errchkjson // API types can always be encoded
	size := intent.StorageForRestore(c).Size
	site := bootstrap.Site{Version: intent.WantedVersion(c), Options: string(options), VolumeSize: size.Value()}
	site.TLS, site.ClientCertificates = intent.WantsTLS(c, identity.ClientPlane)
	site.OwnCA = site.TLS && c.Spec.TLS.Client.Auto != nil
	if auth := c.Spec.Auth; auth != nil {
		site.EnablesAuth = auth.Enabled
		site.RootSecret = ptr.Deref(auth.RootCredentialsSecretRef, corev1.LocalObjectReference{}).Name
	}
	return site
}

// standbyStatus returns status.standby. If the Pod does not respond, the last known point is kept. Ended, which says that the primary
// has stopped writing, is then cleared: the primary may have resumed.
func standbyStatus(before *v1alpha2.StandbyStatus, answer task.FetchState, now time.Time) *v1alpha2.StandbyStatus {
	state := cmp.Or(answer.Standby, &task.StandbyState{
		Reached: before.Reached, Problem: cmp.Or(FetchProgress(answer.SnapshotProgress), "waiting for its Pod to respond"),
	})
	st := &v1alpha2.StandbyStatus{Reached: state.Reached, Message: OneLine(state.Problem)}
	lag := state.Lag
	if state.Problem != "" {
		st.BehindSince = cmp.Or(before.BehindSince, new(metav1.NewTime(now.Add(-lag)).Rfc3339Copy()))
		lag = max(lag, now.Sub(st.BehindSince.Time))
	}
	if lag > time.Minute {
		lag = lag.Truncate(time.Minute)
	}
	st.LagSeconds = int64(lag.Truncate(lagStep) / time.Second)
	st.Ended = state.Ended && lag < 2*lagStep
	return st
}

func (s *State) buildStandby() model.Standby {
	st := cmp.Or(s.Standby, &v1alpha2.StandbyStatus{})
	comparison := cmp.Or(st.Comparison, &v1alpha2.StandbyComparison{})
	standby := model.Standby{
		Wanted: intent.IsStandby(s.Cluster), Unstarted: s.IsUnstartedStandby(),
		Promoted: s.Cluster.Status.Promotion != nil && intent.IsFirstBootstrap(s.Cluster), Paused: ptr.Deref(s.Cluster.Spec.Replicas, 1) == 0,
		HasData: st.Reached != nil, Lag: time.Duration(st.LagSeconds) * time.Second, Problem: st.Message, DBSize: s.standbySize,
		Compared: comparison.Since != nil, Obstacle: comparison.Obstacle, AuthOff: comparison.AuthOff,
		NeedsChecks: intent.NeedsPromotionChecks(s.Cluster), Ended: st.Ended,
		AcceptsLoss: s.Cluster.Annotations[v1alpha2.AnnotationPromote] == v1alpha2.PromoteForce,
	}
	if len(comparison.Newer) > 0 {
		standby.NewerTimeline = comparison.Newer[0].Timeline
	}
	if standby.Unstarted {
		changed := intent.FirstStartChanges(s.Cluster, s.Members[0].Object)
		standby.PendingSettings = strings.Join(changed, ", ")
		standby.SourceChanged = slices.Contains(changed, "bootstrap")
		standby.TLSPending = !intent.HasReachedTLSStage(s.Cluster)
		standby.OldPod = s.hasOldStandbyPod()
		standby.Distrusts = s.standbyDistrusts
	}
	answer := s.standbyState
	standby.Loading = !standby.HasData && answer != task.FetchState{}
	standby.ReachesStore = answer.Standby != nil && (answer.Standby.Listed || answer.Standby.Problem == "")
	standby.PromotionRequested = standby.Wanted && intent.AsksForPromotion(s.Cluster)
	return standby
}
