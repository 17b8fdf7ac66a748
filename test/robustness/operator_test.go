//go:build robustness

package robustness

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	ctrlconfig "sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/operator"
)

// comparisonPeriod is how often the operator compares the members' data. The default is longer.
const comparisonPeriod = 20 * time.Second

// operatorProcess stands for one process. Its controllers run inside the test. A crash is simulated: all their calls fail from
// then on, and the manager stops.
type operatorProcess struct {
	*interference
	ended       chan struct{}
	connections io.Closer // to members
}

// startOperator starts the controllers for the namespace of this world, with no state from an earlier operator.
func (w *world) startOperator() (*operatorProcess, error) {
	o := &operatorProcess{interference: newInterference(w.rng.Uint64()), ended: make(chan struct{})}
	cfg := rest.CopyConfig(w.h.admin)
	cfg.Wrap(func(next http.RoundTripper) http.RoundTripper { return &transport{o.interference, next} })
	mgr, err := ctrl.NewManager(cfg, ctrl.Options{
		Scheme: w.h.scheme,
		Logger: w.logger.WithName("operator"),
		Cache: cache.Options{
			DefaultNamespaces: map[string]cache.Config{w.ns: {}},
			DefaultTransform:  cache.TransformStripManagedFields(),
		},
		Metrics:                 metricsserver.Options{BindAddress: "0"},
		GracefulShutdownTimeout: ptr.To(time.Duration(0)),
		Controller:              ctrlconfig.Controller{SkipNameValidation: new(true), ReconciliationTimeout: 30 * time.Second},
	})
	if err != nil {
		return nil, fmt.Errorf("create the operator: %w", err)
	}
	if err := w.addControllers(mgr, o); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(w.ctx)
	go func() {
		select {
		case <-o.died:
		case <-ctx.Done():
		}
		cancel()
	}()
	go func() {
		defer close(o.ended)
		defer cancel()
		defer o.connections.Close()
		if err := mgr.Start(ctx); err != nil && ctx.Err() == nil {
			w.logf("operator: %v", err)
		}
	}()
	return o, nil
}

// addControllers adds the operator that ships, with faults between it and the members.
func (w *world) addControllers(mgr ctrl.Manager, o *operatorProcess) error {
	settings := operator.Defaults()
	settings.OperatorImage = "operator"
	settings.ConsistencyInterval = comparisonPeriod
	settings.OperatorPods = &v1alpha2.NetworkPeer{Namespace: "system"} // policies are written, but nothing enforces them
	settings.AllowNetworkPolicies = true
	deps := operator.Process{Manager: mgr, SecretNames: mgr.GetCache(), Metrics: metrics.New(prometheus.NewRegistry())}.Dependencies()
	o.connections = deps.Dialer.(io.Closer)
	deps.Dialer = dialer{o.interference, deps.Dialer, w.observer}
	deps.Peers = peers{o.interference, deps.Peers}
	deps.Certificates = handshakes{o.interference, deps.Certificates}
	return operator.New(settings, deps).Register(w.ctx)
}

// keepOperatorRunning starts an operator, and a new one shortly after each crash.
func (w *world) keepOperatorRunning() error {
	o, err := w.startOperator()
	if err != nil {
		return err
	}
	w.setOperator(o)
	go func() {
		for w.ctx.Err() == nil {
			select {
			case <-w.ctx.Done():
				return
			case <-o.died:
			case <-o.ended:
			}
			w.logf("operator: crashed %s", o.lastCrashPoint())
			sleep(w.ctx, 300*time.Millisecond)
			for w.ctx.Err() == nil {
				if next, err := w.startOperator(); err == nil {
					o = next
					break
				}
				sleep(w.ctx, time.Second)
			}
			w.setOperator(o)
		}
	}()
	return nil
}

func (m *interference) lastCrashPoint() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.crashedAt
}

func (w *world) setOperator(o *operatorProcess) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.op = o
}

// operator returns the operator that was started last by keepOperatorRunning.
func (w *world) operator() *operatorProcess {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.op
}
