package authentication

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// idleCache remembers the inputs of each cluster's last reconcile, and when the next reconcile is due. Until then, etcd is queried only if
// the inputs change. If an entry is lost, the next reconcile queries etcd again.
type idleCache struct {
	mu  sync.Mutex
	all map[types.NamespacedName]idleEntry
}

type idleEntry struct {
	inputs string
	until  time.Time
	check  *quickCheck // nil if the next reconcile has to observe everything
}

// quickCheck asks etcd whether anything has changed since a reconcile that found nothing to do.
// It makes no request to Kubernetes.
type quickCheck struct {
	isUnchanged func(context.Context) bool
	expires     time.Time
}

// quickCheckLifetime is the minimum time between two full reconciles of an idle cluster. Jitter adds up to the same time again.
const quickCheckLifetime = 30 * time.Minute

// idleFor returns the time until a cluster needs a full reconcile. If the entry has expired, a successful quick check renews it.
func (c *idleCache) idleFor(ctx context.Context, key types.NamespacedName, inputs string, now time.Time) time.Duration {
	c.mu.Lock()
	entry := c.all[key]
	c.mu.Unlock()
	if entry.inputs != inputs {
		return 0
	}
	if left := entry.until.Sub(now); left > 0 {
		return left
	}
	ctx, cancel := context.WithTimeout(ctx, etcdTimeout)
	defer cancel()
	if entry.check == nil || now.After(entry.check.expires) || !entry.check.isUnchanged(ctx) {
		return 0
	}
	c.remember(key, inputs, now.Add(progress.IdleDelay))
	return progress.IdleDelay
}

// allowQuickCheck gives the next entry of a cluster a quick check.
func (c *idleCache) allowQuickCheck(key types.NamespacedName, now time.Time, isUnchanged func(context.Context) bool) {
	c.change(key, func(e *idleEntry) { e.check = &quickCheck{isUnchanged, now.Add(wait.Jitter(quickCheckLifetime, 1))} })
}

func (c *idleCache) remember(key types.NamespacedName, inputs string, until time.Time) {
	c.change(key, func(e *idleEntry) {
		e.inputs = inputs
		e.until = until
	})
}

func (c *idleCache) change(key types.NamespacedName, change func(*idleEntry)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil {
		c.all = map[types.NamespacedName]idleEntry{}
	}
	entry := c.all[key]
	change(&entry)
	c.all[key] = entry
}

func (c *idleCache) forget(key types.NamespacedName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.all, key)
}

// readInputs returns everything in Kubernetes that the next step depends on, as one string. The string is only compared with that of an
// earlier reconcile.
func (r *Reconciler) readInputs(ctx context.Context, c *v1alpha2.EtcdCluster) (string, error) {
	record, err := json.Marshal(c.Status.Auth)
	if err != nil {
		return "", fmt.Errorf("read status.auth: %w", err)
	}
	healthy := 0
	for _, m := range c.Status.Members {
		if m.Healthy {
			healthy++
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s %d %t %s %d/%d",
		c.UID, c.Status.ClusterID, c.Generation, c.Status.AuthEnabled, record, healthy, len(c.Status.Members))
	fmt.Fprint(&b, " ", meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionAuthReady), " ", intent.OverwriteOf(c))
	if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); c.Status.ClusterID == "" && ready != nil {
		b.WriteString(" " + ready.Reason) // a cluster that starts from a snapshot may require credentials before it has formed
	}
	for _, name := range inputSecrets(c) {
		version, err := r.secretVersion(ctx, types.NamespacedName{Namespace: c.Namespace, Name: name})
		if err != nil {
			return "", fmt.Errorf("get Secret %s: %w", name, err)
		}
		b.WriteString(" " + version)
	}
	return b.String(), nil
}

// secretVersion returns a text that changes whenever a Secret is created, changed or deleted.
func (r *Reconciler) secretVersion(ctx context.Context, key types.NamespacedName) (string, error) {
	from, secret := r.APIReader, client.Object(&corev1.Secret{})
	if r.Names != nil {
		from = r.Names
		secret = secretMetadata()
	}
	err := from.Get(ctx, key, secret)
	return string(secret.GetUID()) + "/" + secret.GetResourceVersion(), client.IgnoreNotFound(err)
}

// readSecret reads a Secret from the API server. It returns nil if the Secret does not exist.
func (r *Reconciler) readSecret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := r.APIReader.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, secret)
	if apierrors.IsNotFound(err) {
		return nil, nil //nolint:nilnil // nil means that there is none
	}
	if err != nil {
		return nil, fmt.Errorf("get Secret %s: %w", name, err)
	}
	return secret, nil
}
