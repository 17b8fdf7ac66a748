package doctor

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

func TestFailedPruningIsNoReasonToShortenTheRetention(t *testing.T) {
	s := healthy()
	schedule := &s.Schedules[0]
	schedule.Spec.Continuous = &v1alpha2.ContinuousBackup{}
	schedule.Spec.Retention = &v1alpha2.SnapshotRetention{KeepFor: &metav1.Duration{Duration: 90 * day}}
	schedule.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionArchiving, Status: "True", Reason: reasons.PruningFailed}}
	keepsRetention := func(f Finding) bool {
		return f.Check == "ArchiveGrows" && !strings.Contains(f.Remediation, "--keep-for")
	}
	if found := Examine(s); !slices.ContainsFunc(found, keepsRetention) {
		t.Errorf("got %+v", found)
	}
}
