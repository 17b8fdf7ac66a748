// Package tokenkey manages the Secrets with the JWT signing keys. It never calls etcd, so it also works before a cluster has formed,
// during a pause and without a quorum. The cluster controller restarts the members that need another key.
package tokenkey

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/signing"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Reconciler manages the signing keys of a cluster, with one write per reconcile.
type Reconciler struct {
	Client    client.Client
	APIReader client.Reader // reads from the API server
	Recorder  events.EventRecorder
}

// +kubebuilder:rbac:groups="",resources=secrets,verbs=get;list;watch;create;update;delete
// +kubebuilder:rbac:groups="",resources=pods,verbs=list;watch;patch

// Builder watches the Secrets, and the objects that name them.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	b := ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{})
	for _, o := range []client.Object{&v1alpha2.EtcdMember{}, &corev1.Pod{}, &corev1.Secret{}} {
		b = b.Watches(o, handler.EnqueueRequestsFromMapFunc(watch.ByCluster))
	}
	return b
}

// Reconcile takes the first step that succeeds, so that a quota that rejects a new key does not block the repair of another.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	s, err := readState(ctx, r.Client, req.NamespacedName)
	if err == nil && len(s.steps()) > 0 {
		s, err = readState(ctx, r.APIReader, req.NamespacedName)
	}
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	var failures []error
	for _, step := range s.steps() {
		err := r.takeStep(ctx, s, step)
		if err == nil {
			log.FromContext(ctx).Info("step succeeded", "step", step.Action, "object", step.Name)
			return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
		}
		if kube.IsBlocked(err) {
			r.Recorder.Eventf(s.cluster, nil, corev1.EventTypeWarning, reasons.TokenKeyRefused, "Authenticate",
				"cannot update the JWT signing key: Kubernetes rejects the write to %s: %s", step.Name, kube.Message(err))
		}
		failures = append(failures, fmt.Errorf("write %s: %w", step.Name, err))
	}
	return reconcile.Result{}, errors.Join(failures...)
}

func (r *Reconciler) takeStep(ctx context.Context, s *keyState, step signing.Step) error {
	switch step.Action {
	case signing.Generate:
		return r.writeKey(ctx, s, step.Name, rand.Text()+rand.Text()) // at least 256 random bits
	case signing.Copy:
		key, _ := resource.ParseTokenKey(s.secrets[step.From])
		return r.writeKey(ctx, s, step.Name, key)
	case signing.MarkPod:
		return r.markPod(ctx, s.cluster, s.pods[step.Name])
	case signing.Delete:
		return client.IgnoreNotFound(r.Client.Delete(ctx, s.secrets[step.Name]))
	}
	return fmt.Errorf("unknown step %s", step.Action)
}

// writeKey overwrites any Secret of this name. The name contains a hash of the cluster's UID, so it cannot belong to anyone else.
func (r *Reconciler) writeKey(ctx context.Context, s *keyState, name, key string) error {
	desired := resource.TokenKeySecret(s.cluster, name, key)
	if s.secrets[name] == nil {
		return r.Client.Create(ctx, desired)
	}
	corrected, _ := resource.ApplyDesired(desired, s.secrets[name]).(*corev1.Secret)
	corrected.Data = desired.Data
	return r.Client.Update(ctx, corrected)
}

func (r *Reconciler) markPod(ctx context.Context, c *v1alpha2.EtcdCluster, pod *corev1.Pod) error {
	marked := pod.DeepCopy()
	resource.MarkLostTokenKey(marked)
	if err := r.Client.Patch(ctx, marked, client.MergeFrom(pod)); err != nil {
		return err
	}
	r.Recorder.Eventf(c, pod, corev1.EventTypeWarning, reasons.TokenKeyLost, "Authenticate",
		"Secret %s and its copy were deleted or edited: %s gets a new JWT signing key at its next restart, and clients must then reauthenticate",
		resource.TokenKeyOf(pod), pod.Name)
	return nil
}
