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

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// idleCache remembers the inputs of each cluster's last pass, and when the next pass is due. Until then, etcd is queried only if the
// inputs change. If an entry is lost, the next pass queries etcd again.
type idleCache struct {
	mu  sync.Mutex
	all map[types.NamespacedName]idleEntry
}

type idleEntry struct {
	inputs string
	until  time.Time
}

// timeLeft returns how much longer etcd need not be queried for a cluster. It is not positive if the entry has expired, or if the inputs
// have changed since the entry was stored.
func (c *idleCache) timeLeft(key types.NamespacedName, inputs string, now time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if was := c.all[key]; was.inputs == inputs {
		return was.until.Sub(now)
	}
	return 0
}

func (c *idleCache) remember(key types.NamespacedName, inputs string, until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil {
		c.all = map[types.NamespacedName]idleEntry{}
	}
	c.all[key] = idleEntry{inputs, until}
}

func (c *idleCache) forget(key types.NamespacedName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.all, key)
}

// readInputs returns everything in Kubernetes that the next step depends on, as one string. The string is only compared with that of an
// earlier pass.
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
	if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); c.Status.ClusterID == "" && ready != nil {
		b.WriteString(" " + ready.Reason) // a cluster that starts from a snapshot may require a login before it has formed
	}
	for _, name := range append(referencedSecrets(c), resource.OperatorRootName(c.Name)) {
		secret, err := r.readSecret(ctx, c.Namespace, name)
		if err != nil {
			return "", err
		}
		if secret != nil {
			fmt.Fprintf(&b, " %s/%s", secret.UID, secret.ResourceVersion)
		} else {
			b.WriteString(" -")
		}
	}
	return b.String(), nil
}

// readSecret reads a Secret past the cache, nil if it does not exist.
func (r *Reconciler) readSecret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := r.Live.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, secret)
	if apierrors.IsNotFound(err) {
		return nil, nil //nolint:nilnil // nil means that there is none
	}
	if err != nil {
		return nil, fmt.Errorf("get Secret %s: %w", name, err)
	}
	return secret, nil
}
