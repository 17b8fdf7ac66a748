package cluster

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// checkCRDKeepsInitialData fails if an older CRD would prune status.firstData. The cluster would then start with other data, or none.
func (r *Reconciler) checkCRDKeepsInitialData(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	chosen := resource.InitialDataOf(c)
	if chosen == nil || (chosen.Restore == nil && resource.BootstrapOf(c) == nil) {
		return nil
	}
	trial := c.DeepCopy()
	trial.Status.FirstData = chosen
	if err := r.Client.Status().Patch(ctx, trial, client.MergeFrom(c), client.DryRunAll); err != nil && !kube.IsDryRunUnsupported(err) {
		return fmt.Errorf("record the initial data: %w", err)
	}
	if trial.Status.FirstData == nil {
		return errors.New("the CRD of EtcdCluster lacks status.firstData: upgrade the CRDs")
	}
	return nil
}

// stopPreviousMember deletes an orphaned member of a previous cluster. That cannot be undone, so it first checks that the first new member
// could be created.
func (r *Reconciler) stopPreviousMember(ctx context.Context, s *observe.State, observed plan.Cluster, name string) error {
	if err := r.checkCRDKeepsInitialData(ctx, s.Cluster); err != nil {
		return err
	}
	if err := r.checkRootSecret(ctx, s.Cluster); err != nil {
		return fmt.Errorf("it keeps running, because the first new member needs root's password: %w", err)
	}
	if err := r.dryRunMember(ctx, s, observed); err != nil && !kube.IsDryRunUnsupported(err) {
		return fmt.Errorf("it keeps running, because Kubernetes would refuse the first new member: %w", err)
	}
	return r.deleteMember(ctx, s.FindPreviousMember(name))
}

func (r *Reconciler) checkRootSecret(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	if resource.RootLoginOf(c) != v1alpha2.RootWithPassword {
		return nil
	}
	name := c.Spec.Auth.RootCredentialsSecretRef.Name
	var secret corev1.Secret
	if err := r.Observer.APIReader.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, &secret); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get Secret %s: %w", name, err)
	}
	if key := resource.PasswordKey(c.Spec.Auth.RootPasswordKey); len(secret.Data[key]) == 0 {
		return fmt.Errorf("put it into the key %s of Secret %s", key, name)
	}
	return nil
}
