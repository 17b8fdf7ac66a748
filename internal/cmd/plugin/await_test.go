package plugin

import (
	"errors"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// operatedClock is a fake clock for commands that poll. Each time a command waits for the next tick, the clock calls operate, which plays
// the operator, and advances by half a second. So no test has to sleep.
type operatedClock struct {
	*clocktesting.FakeClock
	operate func()
}

func (c operatedClock) NewTicker(time.Duration) clock.Ticker { return operatedTicker{c} }

type operatedTicker struct{ operatedClock }

func (t operatedTicker) C() <-chan time.Time {
	t.operate()
	t.Step(500 * time.Millisecond)
	tick := make(chan time.Time, 1)
	tick <- t.Now()
	return tick
}

func (operatedTicker) Stop() {}

var errStarting = apierrors.NewServiceUnavailable("the API server is starting")

// The API server may be away for a moment, for example while its own etcd elects a leader.
func TestAWaitOutlastsAnOutage(t *testing.T) {
	var readErr error
	polls := 0
	st := testEnv{state: demoState(1), objects: snapshotObjects(), readError: func() error { return readErr }}
	st.operator = func(kube client.Client) {
		if polls++; polls == 1 {
			readErr = errStarting
			return
		}
		readErr = nil
		o := &v1alpha2.EtcdSnapshot{}
		if err := kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "now"}, o); err != nil {
			t.Fatal(err)
		}
		complete(o, now)
		if err := kube.Status().Update(t.Context(), o); err != nil {
			t.Error(err)
		}
	}
	out, err := st.run(t, "snapshot", "create", "demo", "--name", "now", "--wait")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "now is complete")
}

func TestATimeoutNamesTheOutage(t *testing.T) {
	for _, args := range []string{
		"snapshot create demo --name now --wait", "snapshot verify nightly-20261120-020000 --wait",
		"snapshot delete nightly-20261120-020000 --yes --with-data", "restart demo --yes --watch", "certificate demo shop",
	} {
		t.Run(args, func(t *testing.T) {
			var readErr error
			s := demoState(3)
			publishStatus(s, 0)
			if strings.HasPrefix(args, "certificate") {
				s.Cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
			}
			st := testEnv{state: s, objects: snapshotObjects(), readError: func() error { return readErr }}
			st.operator = func(client.Client) { readErr = errStarting }
			_, err := st.run(t, append(strings.Fields(args), "--timeout=5s")...)
			if err == nil || !strings.Contains(err.Error(), "within 5s") || !errors.Is(err, errStarting) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestStatusUpdatesGoOnAfterAnOutage(t *testing.T) {
	var readErr error
	forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "etcdclusters"}, "demo", nil)
	errs := []error{errStarting, nil, forbidden} // one for each poll: an outage, a second status, and an error that ends the watch
	st := testEnv{state: demoState(3), readError: func() error { return readErr }}
	st.operator = func(client.Client) { readErr, errs = errs[0], errs[1:] }
	out, err := st.run(t, "status", "demo", "-w")
	if !apierrors.IsForbidden(err) || strings.Count(out, "HEALTHY") != 2 {
		t.Errorf("ends with %v after\n%s", err, out)
	}
	contains(t, out, "cannot update: get EtcdCluster: the API server is starting")
}
