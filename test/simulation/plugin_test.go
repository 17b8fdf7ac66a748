package simulation

import (
	"bytes"
	"context"
	"io"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// runPlugin runs "kubectl etcd" in this world, and returns its standard output.
func (a *admin) runPlugin(args string) ([]byte, error) { return a.runPluginWith(a.t.Output(), args) }

func (a *admin) runPluginWith(stderr io.Writer, args string) ([]byte, error) {
	var out bytes.Buffer
	s := cli.NewSession(cli.Environment{
		In: strings.NewReader(""), Out: &out, ErrOut: stderr,
		Clock: turningClock{a.clock, a.world}, Getenv: func(string) string { return "" },
	})
	s.Connect = func() (client.Client, etcd.Dialer, func(string) error, error) {
		return kubetest.Intercept(a.validatingClient(), a.listUnstored), a.dialer, func(string) error { return nil }, nil
	}
	s.OpenFolder = func(v1alpha2.SnapshotLocation, store.Access) (store.Folder, error) { return nil, store.ErrUnreachable }
	s.Measure = a.measure
	s.ReadMVCC = a.etcd.Peers().MVCC
	cmd := plugin.Command(s)
	cmd.SetArgs(append(strings.Fields(args), "--namespace="+namespace))
	err := cmd.ExecuteContext(a.t.Context())
	return out.Bytes(), err
}

// measure adds the counters that writesPerSecond would cause with the flags of the member.
func (a *admin) measure(ctx context.Context, port etcd.Target) (etcd.Measurements, error) {
	sample, err := a.etcd.Peers().Sample(ctx, port)
	if err != nil {
		return etcd.Measurements{}, err
	}
	mvcc, err := a.etcd.Peers().MVCC(ctx, port)
	member, _, _ := strings.Cut(hostOf(port.Endpoint), ".")
	puts := a.writesPerSecond * int64(a.clock.Since(sample.Started).Seconds())
	return etcd.Measurements{
		Started: sample.Started, Clock: a.clock.Now(), History: mvcc.Revision - mvcc.CompactRevision,
		Puts: puts, PutBytes: puts << 10, RaftSnapshots: puts / memberpod.LogLimitsOf(a.podOf(member)).OnVolume,
	}, err
}

// listUnstored lists what the world simulates without objects: the operator's Lease, the ResourceQuota and the autoscaler.
func (a *admin) listUnstored(r kubetest.Request, send func() error) error {
	claims := func(n int) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourcePersistentVolumeClaims: *apiresource.NewQuantity(int64(n), apiresource.DecimalSI)}
	}
	switch list := r.Object.(type) {
	case *coordinationv1.LeaseList:
		list.Items = []coordinationv1.Lease{{Spec: coordinationv1.LeaseSpec{RenewTime: &metav1.MicroTime{Time: a.clock.Now()}}}}
	case *corev1.ResourceQuotaList:
		if hard := a.storage.claimQuota; hard > 0 {
			list.Items = []corev1.ResourceQuota{{Status: corev1.ResourceQuotaStatus{Hard: claims(hard), Used: claims(len(a.claims()))}}}
		}
	default:
		return a.sizes.listAutoscalers(r, send)
	}
	return nil
}

// turningClock lets the world run while a command waits for a tick.
type turningClock struct {
	clock.WithTicker
	w *world
}

func (c turningClock) NewTicker(period time.Duration) clock.Ticker { return turningTicker{c.w, period} }

type turningTicker struct {
	w      *world
	period time.Duration
}

func (t turningTicker) C() <-chan time.Time {
	t.w.runFor(t.period)
	tick := make(chan time.Time, 1)
	tick <- t.w.clock.Now()
	return tick
}

func (turningTicker) Stop() {}
