package operator

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/runtime/refusal"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
	"github.com/cozystack/etcd-operator/internal/unreadable"
)

// withClientChain adds all wrappers around the Kubernetes clients of the controllers, from the inside out. Below the clients, each
// HTTP request goes through the two transports of WrapTransports.
func (d Dependencies) withClientChain(proxySecret *corev1.Secret) Dependencies {
	if d.process.Shard != nil { // nil in tests that inject their own clients
		bare := d.Client

		// A write waits briefly until the cache shows it.
		d.Client = waitingClient{bare, ownWriteTimeout}

		// Reading an object that cannot be decoded fails, and records an Event.
		d.Client = unreadable.Guard(d.Client, bare, d.Recorder)
		d.APIReader = unreadable.Guard(bare, d.APIReader, d.Recorder)

		// Get returns Conflict or NotFound if this shard no longer owns the cluster.
		d.Client = shard.FenceClient(d.Client)
		d.APIReader = shard.FenceReader(d.APIReader)
	}

	// Create omits an SELinux level that Kubernetes refuses.
	d.Client = kube.WithSELinuxFallback(d.Client)

	if proxySecret != nil {
		// Create first provides the Secret with the proxy's credentials to a Pod that needs it.
		d.Client = kube.WithSecretForPods(d.Client, d.APIReader, proxySecret)
	}

	// A refused write counts for the refusal.Tracker.
	d.Client = refusal.Watch(d.Client)

	// Get returns errDisabled for a disabled cluster.
	d.APIReader = &disablingReader{d.APIReader}
	return d
}

// WrapTransports returns the configuration to create the manager with, so that its caches use the transports too.
func WrapTransports(cfg *rest.Config, scheme *runtime.Scheme) *rest.Config {
	cfg = shard.Config(cfg)               // inner: rejects writes whose fencing token is no longer valid
	return unreadable.Config(cfg, scheme) // outer: keeps an object that cannot be decoded from breaking a list or a watch
}
