package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A template is the settings that a rollout gives to members. The recorded one is the last that all members ran well with. A quantity in
// another notation, such as 1073741824 for 1Gi, does not make a template new.
func TestNewTemplateIsRecognizedInAnyNotation(t *testing.T) {
	limits := func(cpu string) corev1.ResourceRequirements {
		return corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceCPU: apiresource.MustParse(cpu)}}
	}
	for _, tc := range []struct {
		claim  string
		change func(*v1alpha2.EtcdClusterSpec)
		joins  bool // the member does not vote yet
		isNew  bool // after the change, the member counts as having a new template instead of the recorded one
	}{
		{"another version", func(s *v1alpha2.EtcdClusterSpec) { s.Version = "3.6.16" }, false, true},
		{"another version, and the same quantities in another notation", func(s *v1alpha2.EtcdClusterSpec) {
			s.Version, s.Storage.Size, s.Resources = "3.6.16", apiresource.MustParse("1073741824"), limits("1e0")
		}, false, true},
		{"only another notation", func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Size = apiresource.MustParse("1073741824") }, false, false},
		// The size counts only for a joining member: its volume was created with that size, which may be why the member fails.
		{"a larger volume of a voter", func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Size = apiresource.MustParse("2Gi") }, false, false},
		{"a larger volume of a joining member", func(s *v1alpha2.EtcdClusterSpec) { s.Storage.Size = apiresource.MustParse("2Gi") }, true, true},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			s := stateWithNewVersion()
			m, spec := s.Members[0].Object, &s.Cluster.Spec
			spec.Version, spec.Storage.Size, spec.Resources = "3.6.14", apiresource.MustParse("1Gi"), limits("1")
			m.Spec.Storage.Size, m.Spec.Resources, m.Status.IsVoter = spec.Storage.Size, spec.Resources, !tc.joins
			record := intent.TemplateOf(m)
			s.Cluster.Status.Template = &record
			tc.change(spec)
			intent.UpdateForRestart(s.Cluster, m, m.Spec.PeerURL, false)
			if m.Spec.Storage.Size.Cmp(spec.Storage.Size) < 0 {
				m.Spec.Storage.Size = spec.Storage.Size
			}
			if got := BuildCluster(s, noon).Members[0]; got.HasNewTemplate != tc.isNew || got.HasLastGoodTemplate == tc.isNew {
				t.Errorf("has the new template: %t, has the recorded template: %t", got.HasNewTemplate, got.HasLastGoodTemplate)
			}
		})
	}
}

// Each case says since when a Pod that was created 5 minutes ago counts as unready. Time without a working node does not count.
func TestUnreadyTimeStartsWhenPodCouldRun(t *testing.T) {
	condition := func(kind corev1.PodConditionType, ago time.Duration) corev1.PodCondition {
		return corev1.PodCondition{Type: kind, LastTransitionTime: metav1.NewTime(noon.Add(-ago))}
	}
	unready := condition(corev1.PodReady, 4*time.Minute)
	for _, tc := range []struct {
		claim      string
		conditions []corev1.PodCondition
		want       time.Duration
	}{
		{"since its creation, if it has no conditions", nil, 5 * time.Minute},
		{"since it became unready", []corev1.PodCondition{unready, condition(corev1.PodInitialized, 5*time.Minute)}, 4 * time.Minute},
		// After an outage of the node, the kubelet creates the sandbox again, which changes PodReadyToStartContainers.
		{"since its node is back", []corev1.PodCondition{unready, condition(corev1.PodReadyToStartContainers, time.Second)}, time.Second},
		{"since it was scheduled", []corev1.PodCondition{condition(corev1.PodScheduled, time.Second), unready}, time.Second},
		{"ignoring a time in the future", []corev1.PodCondition{unready, condition(corev1.PodScheduled, -8*time.Hour)}, 4 * time.Minute},
		{"ignoring custom conditions", []corev1.PodCondition{unready, condition("example.com/seen", 0)}, 4 * time.Minute},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			pod := &corev1.Pod{Status: corev1.PodStatus{Conditions: tc.conditions}}
			pod.CreationTimestamp = metav1.NewTime(noon.Add(-5 * time.Minute))
			if got := noon.Sub(unreadySince(pod, noon)); got != tc.want {
				t.Errorf("it has been unready for %s, want %s", got, tc.want)
			}
		})
	}
}

// The election timeout of the spec must not be too far from those of the members. Until a member has restarted, its old timeout counts too.
// Here the timeout goes from the default of 1 s to 4 s, and then to 16 s.
func TestTimerConflictConsidersRunningPods(t *testing.T) {
	elections := func(milliseconds int32) *v1alpha2.EtcdOptions {
		return &v1alpha2.EtcdOptions{ElectionTimeoutMilliseconds: &milliseconds}
	}
	s := stateWithNewVersion()
	m := s.Members[0]
	m.Pod = resource.Pod(m.Object, resource.PodIntent{})
	s.Cluster.Spec.Options = elections(4000)
	intent.UpdateForRestart(s.Cluster, m.Object, m.Object.Spec.PeerURL, true)
	if why := specRollout(s).timerConflict(); why != "" {
		t.Fatalf("4 s is refused beside a Pod with 1 s: %s", why)
	}
	s.Cluster.Spec.Options = elections(16000)
	if specRollout(s).timerConflict() == "" {
		t.Error("16 s is accepted although the Pod still runs with 1 s")
	}
	m.Pod = resource.Pod(m.Object, resource.PodIntent{})
	if why := specRollout(s).timerConflict(); why != "" {
		t.Errorf("16 s is refused although the Pod has restarted with 4 s: %s", why)
	}
}

// A failed rollout is retried at its RetryTime, which is at most 5 minutes ahead (plan.RefusedRetry). A later time comes from a clock that
// was wrong, so the retry is due at once.
func TestRefusedTemplateIsRetriedDespiteClockSkew(t *testing.T) {
	for wait, due := range map[time.Duration]bool{-time.Second: true, time.Minute: false, time.Hour: true} {
		s := healthyState()
		s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{
			Template: intent.TemplateHash(intent.Template(s.Cluster)), RetryTime: &metav1.Time{Time: noon.Add(wait)},
		}}
		if got := BuildCluster(s, noon).Rollout; !got.WillRetry || got.RetryDue != due {
			t.Errorf("%s from now: %+v", wait, got)
		}
	}
}
