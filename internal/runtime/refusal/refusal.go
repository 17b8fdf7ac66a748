// Package refusal notices the writes that Kubernetes refuses again and again, whichever controller sends them.
package refusal

import (
	"context"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

// patience lets a short refusal pass, as while a webhook restarts.
const patience = 20 * time.Second

// Tracker remembers the objects whose reconciles keep having a refused write. The writes must go through Watch.
type Tracker struct {
	Cache    client.Reader
	Recorder events.EventRecorder
	Now      func() time.Time

	mu      sync.Mutex
	streaks map[reconciled]streak
}

type reconciled struct {
	controller string
	object     types.NamespacedName
}

type streak struct {
	cluster    types.NamespacedName
	since      time.Time
	message    string
	isReported bool
}

// Of describes a write for the cluster that has been refused for a while. It is empty if there is none, or if t is nil.
func (t *Tracker) Of(cluster types.NamespacedName) string {
	if t == nil {
		return ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	var messages []string
	for _, s := range t.streaks {
		if s.cluster == cluster && s.isReported {
			messages = append(messages, s.message)
		}
	}
	if len(messages) == 0 {
		return ""
	}
	return slices.Min(messages) // always the same one, so that the status stays unchanged
}

// Wrap follows the reconciles of a controller for objects of a kind. One that succeeds without a refusal ends the object's streak.
func (t *Tracker) Wrap(controller string, kind client.Object, next reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		first, key := &firstRefusal{}, reconciled{controller, req.NamespacedName}
		result, err := next.Reconcile(context.WithValue(ctx, refusalKey{}, first), req)
		if message := first.Load(); message != nil {
			t.extend(ctx, key, kind, *message)
		} else if err == nil {
			t.end(key)
		}
		return result, err
	})
}

func (t *Tracker) end(key reconciled) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.streaks, key)
}

// extend records a refusal. Once the streak has lasted long enough, the cluster gets a Warning, or the object if the cluster is gone.
func (t *Tracker) extend(ctx context.Context, key reconciled, kind client.Object, refusal string) {
	object, _ := kind.DeepCopyObject().(client.Object)
	if t.Cache.Get(ctx, key.object, object) != nil {
		t.end(key)
		return
	}
	clusterKey, _ := shard.ClusterOf(object)
	if cluster := (&v1alpha2.EtcdCluster{}); t.Cache.Get(ctx, clusterKey, cluster) == nil {
		object = cluster
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	s, isKnown := t.streaks[key]
	if !isKnown {
		s.since = t.Now()
	}
	s.cluster = clusterKey
	s.message = "Kubernetes keeps refusing to " + refusal
	if !s.isReported && t.Now().Sub(s.since) >= patience {
		s.isReported = true
		t.Recorder.Eventf(object, nil, corev1.EventTypeWarning, reasons.WriteRefused, "Write", "%s", s.message)
	}
	if t.streaks == nil {
		t.streaks = map[reconciled]streak{}
	}
	t.streaks[key] = s
}
