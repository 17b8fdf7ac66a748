package plugin

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Any value of the annotation requests a replacement, except words for "no" such as "cancel". The expected text is the end of the
// member's row: node, restarts and status.
func TestStatusShowsARequestedReplacement(t *testing.T) {
	for value, want := range map[string]string{
		"true": "node-b 0 being replaced", "now": "node-b 0 being replaced", "cancel": "node-b 0 ok",
	} {
		s := demoState(3)
		s.Members[1].Object.Annotations = map[string]string{v1alpha2.AnnotationReplace: value}
		out, _ := testEnv{state: s}.run(t, "status", "demo") // the error only carries the exit code for the health
		if strings.Contains(out, "wrong identity") || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			t.Errorf("replace=%s: want %q in:\n%s", value, want, out)
		}
	}
}

func TestNewClusterWithTLSShowsAnHTTPSEndpoint(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	if got := status.Recorded(c, now).Endpoint; !strings.HasPrefix(got, "https://") {
		t.Errorf("the endpoint is %s", got)
	}
}

func TestAClusterThatCannotBeAskedIsNotCalledUnavailable(t *testing.T) {
	for ready, want := range map[bool][2]string{true: {"UNKNOWN   1 of 3", "AvailabilityUnknown:"}, false: {"UNAVAILABLE", "Unavailable:"}} {
		s := demoState(3)
		stopAnswering(s.Members[1], ready)
		stopAnswering(s.Members[2], ready)
		for i, command := range []string{"status", "doctor"} {
			out, err := testEnv{state: s}.run(t, command, "demo")
			if err == nil || !strings.Contains(out, want[i]) || ready && strings.Contains(out, "Unavailable") {
				t.Errorf("want %q and an exit code, got %v and:\n%s", want[i], err, out)
			}
		}
	}
}

// Scripts connect as soon as all members are ready, whether they read that from the status or from the plugin.
func TestStatusCountsOneMemberFewerUntilTheClientServiceExists(t *testing.T) {
	s := demoState(3)
	delete(s.Objects, model.ClientService)
	if out, _ := (testEnv{state: s}).run(t, "status", "demo"); !strings.Contains(out, "2/3 members ready") {
		t.Errorf("got:\n%s", out)
	}
}

// The condition Available has the same cause, so the live health agrees with the recorded one.
func TestAClusterThatLacksCertManagerIsNotCalledForming(t *testing.T) {
	for reason, want := range map[string]string{v1alpha2.ReasonCertManagerMissing: "UNAVAILABLE", v1alpha2.ReasonSecretMissing: "FORMING"} {
		s := demoState(3)
		s.Cluster.Status.ClusterID = ""
		s.Cluster.Status.LastProgressTime = new(metav1.NewTime(now))
		s.Cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionTLSReady, Reason: reason, Message: "no certificates"}}
		if out, _ := (testEnv{state: s}).run(t, "status", "demo"); !strings.Contains(out, want) {
			t.Errorf("%s: want %s in:\n%s", reason, want, out)
		}
	}
}

func TestStatusHasALineForAWantedSpare(t *testing.T) {
	for _, wanted := range []bool{false, true} {
		s := demoState(3)
		s.Cluster.Spec.MemberReplacement.Spare = wanted
		if out, _ := (testEnv{state: s}).run(t, "status", "demo"); strings.Contains(out, "there is no spare") != wanted {
			t.Errorf("a spare is wanted: %t; got:\n%s", wanted, out)
		}
	}
}
