package resource_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A Pod is stale if it has to be replaced because a restart of its member was requested.
func TestPodIsStaleOnlyAfterUpdateForRestart(t *testing.T) {
	c := plainCluster()
	m := member(c)
	first := resource.Pod(m, resource.PodIntent{})
	if resource.IsStale(m, first) {
		t.Error("a new Pod is stale")
	}
	// Neither a new default in the API nor a manual edit of an EtcdMember restarts a member.
	m.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(5000))}
	if resource.IsStale(m, first) {
		t.Error("a Pod is stale although no restart was requested")
	}
	c.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(6000))}
	c.Spec.Storage.Size = apiresource.MustParse("5Gi")
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
	if *m.Spec.Options.SnapshotCount != 6000 || m.Spec.Storage.Size.Cmp(c.Spec.Storage.Size) == 0 || !resource.IsStale(m, first) {
		t.Errorf("the member has %d and %s", *m.Spec.Options.SnapshotCount, m.Spec.Storage.Size.String())
	}
	second := resource.Pod(m, resource.PodIntent{})
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
	third := resource.Pod(m, resource.PodIntent{})
	if !resource.IsStale(m, first) || !resource.IsStale(m, second) || resource.IsStale(m, third) {
		t.Error("after a second update, both earlier Pods must be stale, and the next one must not")
	}
}

// The last argument of UpdateForRestart is true for the update strategy OnDelete, with which a user deletes the Pod to restart it.
func TestOnDeletePodIsCurrentAgainAfterChangeIsReverted(t *testing.T) {
	c := plainCluster()
	m := member(c)
	pod := resource.Pod(m, resource.PodIntent{})
	before := c.Spec.Options
	c.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(6000))}
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, true)
	if !resource.IsStale(m, pod) {
		t.Fatal("a Pod without the new settings is not stale")
	}
	resource.RefreshPod(resource.Pod(m, resource.PodIntent{}), pod)
	if !resource.IsStale(m, pod) {
		t.Fatal("RefreshPod lets an old Pod look as if it had the new settings")
	}
	c.Spec.Options = before
	m.Spec.Storage.Size = apiresource.MustParse("9Gi") // the volume grew meanwhile, which needs no restart
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, true)
	if resource.IsStale(m, pod) {
		t.Error("the change was reverted, but the Pod is still stale")
	}
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, true)
	if !resource.IsStale(m, pod) {
		t.Error("a restart without changes was requested, but the Pod is not stale")
	}
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
	if !resource.IsStale(m, pod) {
		t.Error("a restart by the operator was requested, but the Pod is not stale")
	}
}

// The test changes an option and stops accepting plaintext clients, then reverts only the option. The Pod still needs a restart.
func TestPodWithOtherListenersIsStale(t *testing.T) {
	c := plainCluster()
	c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}, AcceptPlaintext: true}}
	c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Bundle: "b1", Stage: v1alpha2.TLSSecured}}
	m := member(c)
	pod, before := resource.Pod(m, resource.PodIntent{}), c.Spec.Options
	c.Spec.TLS.Client.AcceptPlaintext, c.Spec.Options = false, &v1alpha2.EtcdOptions{SnapshotCount: new(int64(6000))}
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
	c.Spec.Options = before
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
	if !resource.IsStale(m, pod) {
		t.Error("a Pod that still serves clients without TLS is not stale")
	}
}

// The class says how a member gets a changed setting: while it runs (Live), by a restart, by growing its volume, or by being replaced.
// The last argument of Differences says whether the volume can grow. A member in memory would lose its data in a restart.
func TestEveryDifferenceHasAClass(t *testing.T) {
	before, after := plainCluster(), fullCluster()
	after.Spec.Affinity = &corev1.Affinity{}
	after.Spec.Storage = v1alpha2.StorageSpec{Size: apiresource.MustParse("9Gi"), StorageClassName: new("fast")}
	after.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "now"}
	restarts := []string{
		"version", "resources", "affinity", "topologySpreadConstraints", "tolerations", "priorityClassName", "options", "imagePullSecrets",
		"restartedAt",
	}
	live, grow, replace := []string{"additionalMetadata"}, []string{"storage.size"}, []string{"storage.storageClassName"}
	want := intent.Changes{Live: live, Restart: restarts, Grow: grow, Replace: replace}
	if diff := cmp.Diff(want, intent.Differences(after, member(before), true)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	want.Grow, want.Replace = nil, slices.Concat(grow, replace)
	if diff := cmp.Diff(want, intent.Differences(after, member(before), false)); diff != "" {
		t.Errorf("on a volume that does not grow (-want +got):\n%s", diff)
	}
	m := member(before)
	m.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
	if got := intent.Differences(after, m, true); len(got.Restart)+len(got.Grow) > 0 || !slices.Contains(got.Replace, "options") {
		t.Errorf("a member in memory would be restarted: %v", got)
	}
	m.Status.Grant = &v1alpha2.StartGrant{State: v1alpha2.GrantOpen} // the member has not started yet, so it has no data to lose
	if got := intent.Differences(after, m, true); !slices.Equal(got.Restart, restarts) {
		t.Errorf("a member in memory that has never started does not get the new settings: %v", got)
	}
	if got := intent.Differences(before, member(before), true); !cmp.Equal(got, intent.Changes{}) {
		t.Errorf("a new member differs in %v", got)
	}
	rewritten := plainCluster()
	rewritten.Spec.Storage.Size = apiresource.MustParse("1024Mi")
	if got := intent.Differences(rewritten, member(before), true); !cmp.Equal(got, intent.Changes{}) {
		t.Errorf("the same size written differently is a difference in %v", got)
	}
}

// The target is the cluster with the settings that members should have now: those of the spec if it may be rolled out (the second
// argument), otherwise those of status.template, the last settings that worked. additionalMetadata always comes from the spec.
func TestTargetIsSpecOrRecordedTemplate(t *testing.T) {
	old, c := plainCluster(), fullCluster()
	if intent.RolloutTarget(c, false) != c {
		t.Error("without a recorded template, the target is not the spec")
	}
	m := member(old)
	record := intent.TemplateOf(m)
	c.Status.Template = &record
	if intent.RolloutTarget(c, true) != c {
		t.Error("the spec may be rolled out, but is not the target")
	}
	target := intent.RolloutTarget(c, false)
	if diff := cmp.Diff(record, intent.Template(target)); diff != "" {
		t.Errorf("the target differs from the recorded template (-want +got):\n%s", diff)
	}
	if got, want := intent.Differences(target, m, true), (intent.Changes{Live: []string{"additionalMetadata"}}); !cmp.Equal(got, want) {
		t.Errorf("a member with the recorded template differs in %v", got)
	}
	if intent.TemplateHash(record) == intent.TemplateHash(intent.Template(c)) {
		t.Error("two different templates have the same hash")
	}
}

// A change of placement is one that can affect on which node a member is scheduled.
func TestChangesPlacement(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1alpha2.EtcdClusterSpec)
		want   bool
	}{
		"another version":       {func(s *v1alpha2.EtcdClusterSpec) { s.Version = "3.7.3" }, false},
		"other options":         {func(s *v1alpha2.EtcdClusterSpec) { s.Options = &v1alpha2.EtcdOptions{} }, false},
		"1Gi written as 1024Mi": {func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Size = apiresource.MustParse("1024Mi") }, false},
		"another StorageClass":  {func(s *v1alpha2.EtcdClusterSpec) { s.Storage.StorageClassName = new("fast") }, true},
		"another affinity":      {func(s *v1alpha2.EtcdClusterSpec) { s.Affinity = &corev1.Affinity{} }, true},
		"larger requests":       {func(s *v1alpha2.EtcdClusterSpec) { s.Resources = fullCluster().Spec.Resources }, true},
	} {
		c := plainCluster()
		before := intent.Template(c)
		tc.change(&c.Spec)
		if got := intent.ChangesPlacement(intent.Template(c), before); got != tc.want {
			t.Errorf("%s: ChangesPlacement is %t", name, got)
		}
	}
}

func TestRestartAnnotationRestartsOnce(t *testing.T) {
	c := plainCluster()
	m := member(c)
	c.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "noon"}
	if got := intent.Differences(c, m, true).Restart; !slices.Equal(got, []string{"restartedAt"}) {
		t.Fatalf("after a requested restart, the member differs in %v", got)
	}
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
	record := intent.TemplateOf(m)
	c.Status.Template = &record
	if got := resource.Pod(m, resource.PodIntent{}).Annotations[v1alpha2.AnnotationRestartedAt]; got != "noon" {
		t.Errorf("the annotation of the Pod is %q, want noon", got)
	}
	c.Annotations = nil
	if got := intent.Differences(c, m, true).Restart; got != nil {
		t.Errorf("removing the annotation is a difference in %v", got)
	}
}

// UpdateLive applies a changed spec.additionalMetadata. It must keep the labels that other programs have added, and the operator's own
// labels and annotations.
func TestUpdateLiveKeepsMetadataOfOthers(t *testing.T) {
	t.Parallel()
	c := plainCluster()
	c.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{
		Labels: map[string]string{"team": "a", "old": "1"}, Annotations: map[string]string{"note": "x"},
	}
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	own := m.Labels[v1alpha2.LabelMember]
	m.Labels["added-by"], m.Annotations[v1alpha2.AnnotationMemberID] = "others", "1f"
	c.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{
		Labels: map[string]string{"team": "b", v1alpha2.LabelMember: "stolen"}, Annotations: map[string]string{v1alpha2.AnnotationMemberID: "2f"},
	}
	intent.UpdateLive(c, m)
	if m.Labels["team"] != "b" || m.Labels["old"] != "" || m.Labels["added-by"] != "others" || m.Labels[v1alpha2.LabelMember] != own {
		t.Errorf("the labels are %v", m.Labels)
	}
	if _, ok := m.Annotations["note"]; ok || m.Annotations[v1alpha2.AnnotationMemberID] != "1f" {
		t.Errorf("the annotations are %v", m.Annotations)
	}
}
