package doctor

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestSnapshotsBetweenTwoVerificationsAreNotReported(t *testing.T) {
	for age, reported := range map[time.Duration]bool{day: false, 3 * day: true} {
		s := healthy()
		s.Cluster.Status.LastSnapshot.Verified = false
		s.Schedules[0].Spec.Verify = &v1alpha2.SnapshotDrill{Period: metav1.Duration{Duration: day}}
		s.Schedules[0].Status.LastVerifiedTime = &metav1.Time{Time: now.Add(-age)}
		if got := backupNotVerified(s); (got != "") != reported {
			t.Errorf("%s after a daily verification, the finding is %q", age, got)
		}
	}
}
