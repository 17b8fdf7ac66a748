package plugin

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// promote runs the command, with an operator that promotes at once. It returns the output, and whether the standby was promoted.
func promote(t *testing.T, st testEnv, status v1alpha2.StandbyStatus, flags string) (out string, isPromoted bool) {
	t.Helper()
	o := st.state.Cluster
	status.Comparison = cmp.Or(status.Comparison, &v1alpha2.StandbyComparison{})
	o.Spec.Standby, o.Status = true, v1alpha2.EtcdClusterStatus{Standby: &status, TLS: o.Status.TLS}
	st.onGet = func(read client.Object) {
		if got, ok := read.(*v1alpha2.EtcdCluster); ok && intent.AsksForPromotion(got) {
			got.Status.RestoredFrom = status.Reached
			meta.SetStatusCondition(&got.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionTrue})
		}
	}
	st.inspect = func(kube client.Client) {
		got := &v1alpha2.EtcdCluster{}
		if err := kube.Get(t.Context(), client.ObjectKeyFromObject(o), got); err != nil || !got.Spec.Standby {
			t.Errorf("the spec contradicts the manifest: %+v, %v", got.Spec, err)
		}
		isPromoted = intent.AsksForPromotion(got)
	}
	out, err := st.run(t, strings.Fields("promote demo "+flags)...)
	if err != nil {
		out += "error: " + err.Error() + "\n"
	}
	return out, isPromoted
}

func enableAuth(c *v1alpha2.EtcdCluster) {
	c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true}
	c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSMutual}}
}

func TestPromoteNeedsProofOrForce(t *testing.T) {
	point := &v1alpha2.ArchivePoint{Timeline: "a", Revision: 48211, Time: metav1.NewTime(now)}
	old := &v1alpha2.ArchivePoint{Timeline: "a", Revision: 48211, Time: metav1.NewTime(now.AddDate(0, 0, -1))}
	ended := func(c v1alpha2.StandbyComparison) v1alpha2.StandbyStatus {
		c.Since = &old.Time
		return v1alpha2.StandbyStatus{Reached: point, Ended: true, Comparison: &c}
	}
	newer := v1alpha2.StandbyComparison{Newer: []v1alpha2.ArchivePoint{{Timeline: "b", Revision: 90000, Time: point.Time}}}
	oldRoot := v1alpha2.StandbyComparison{
		Obstacle: "Secret root does not contain the primary's root password: update the Secret, " +
			"or replace the password by promoting with --overwrite root",
	}
	differing := v1alpha2.StandbyComparison{Differences: []string{
		"clients need the CA in ConfigMap demo-connection", "on the primary, user app has a password that differs from its Secret",
	}}
	for name, c := range map[string]struct {
		status   v1alpha2.StandbyStatus
		flags    string
		promotes bool
	}{
		"promote-ended":    {v1alpha2.StandbyStatus{Reached: point, Ended: true}, "", true},
		"promote-dry":      {ended(differing), "--dry-run --force --overwrite all", false},
		"promote-differs":  {ended(differing), "", true},
		"promote-newer":    {ended(newer), "", false},
		"promote-unfit":    {ended(oldRoot), "--force", false},
		"promote-new-root": {ended(oldRoot), "--overwrite root", true},
		"promote-stale":    {v1alpha2.StandbyStatus{Reached: old, Ended: true}, "", false},
		"promote-refused":  {v1alpha2.StandbyStatus{Reached: point}, "", false},
		"promote-forced":   {v1alpha2.StandbyStatus{Reached: point, Message: "the store does not answer"}, "--force", true},
		"promote-problem":  {v1alpha2.StandbyStatus{Reached: point, Message: "a private key is missing"}, "", false},
		"promote-empty":    {v1alpha2.StandbyStatus{Message: "downloading a snapshot"}, "--force", false},
	} {
		state := demoState(1)
		if c.status.Comparison != nil && c.status.Comparison.Obstacle != "" {
			enableAuth(state.Cluster)
		}
		out, isPromoted := promote(t, testEnv{state: state}, c.status, c.flags)
		if isPromoted != c.promotes {
			t.Errorf("%s: promoted: %t", name, isPromoted)
		}
		golden(t, name, out)
	}
}

// The standby was promoted before, and then created again from its manifest.
func TestPromoteFindsNewerDataAtItsOwnSite(t *testing.T) {
	status := v1alpha2.StandbyStatus{
		Reached: &v1alpha2.ArchivePoint{Timeline: "f0", Revision: 7, Time: metav1.NewTime(now)}, Ended: true,
		Comparison: &v1alpha2.StandbyComparison{Since: new(metav1.NewTime(now.AddDate(-1, 0, 0)))},
	}
	withSnapshot := func() testEnv {
		s := &v1alpha2.EtcdSnapshot{Namespace: "default", Name: "base"}
		s.Spec.ClusterRef.Name, s.Status.CompletedAt = "demo", new(metav1.NewTime(now.Add(-time.Hour)))
		s.Status.Artifact = &v1alpha2.SnapshotArtifact{ClusterID: "b", Revision: 90}
		return testEnv{state: demoState(1), objects: []client.Object{s}}
	}
	for name, st := range map[string]testEnv{"archive": withPoints(t, testEnv{state: demoState(1)}), "snapshot": withSnapshot()} {
		out, isPromoted := promote(t, st, status, "")
		if isPromoted || !strings.Contains(out, "has diverging data") || strings.Contains(out, "none") {
			t.Errorf("in its %s:\n%s", name, out)
		}
	}
	status.Comparison.Ancestors = []v1alpha2.ArchivePoint{{Timeline: "b", Revision: 90}}
	if out, isPromoted := promote(t, withSnapshot(), status, ""); !isPromoted {
		t.Errorf("on the way back:\n%s", out)
	}
}
