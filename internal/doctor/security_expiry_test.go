package doctor

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestAnExpiredCAIsNamedInThePastTense(t *testing.T) {
	s, end := healthy(), now.Add(-day)
	s.Cluster.Status.TLS.Peer = &v1alpha2.PlaneTLSStatus{RootsNotAfter: &metav1.Time{Time: end}, ExpiringCA: `the CA "CN=a"`}
	if got, want := caExpires(s), "between members expired on "+end.Format(time.DateOnly)+`: the CA "CN=a"`; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
