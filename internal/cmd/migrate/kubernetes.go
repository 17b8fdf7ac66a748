package migrate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// apiClient bundles the clients for Kubernetes and etcd.
type apiClient struct {
	client.Client
	dialer etcd.Dialer
}

func (api apiClient) get(ctx context.Context, namespace, name string, into client.Object) error {
	if err := api.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, into); err != nil {
		return fmt.Errorf("get %s: %w", name, err)
	}
	into.SetManagedFields(nil)
	return nil
}

var everySecond = kube.Poll{Clock: clock.RealClock{}, Interval: time.Second}

// fieldOwner is the field manager that the operator's admission policy allows to change the old Services of a join.
const fieldOwner = client.FieldOwner("etcd-migrate")

// patchObject reads the current state of o, applies edit, and writes the difference, if there is one. It retries after a conflict.
func patchObject[T client.Object](ctx context.Context, c client.Client, o T, edit func(T)) error {
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if err := c.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return err
		}
		before, _ := o.DeepCopyObject().(client.Object)
		edit(o)
		if equality.Semantic.DeepEqual(before, o) {
			return nil
		}
		return kube.Patch(ctx, c, before, o, fieldOwner)
	})
	if err != nil {
		return fmt.Errorf("change %T %s: %w", o, o.GetName(), err)
	}
	return nil
}

func merged(have, more map[string]string) map[string]string {
	all := maps.Clone(have)
	if all == nil {
		all = map[string]string{}
	}
	maps.Copy(all, more)
	return all
}

// clearServerFields removes the metadata that the API server sets, so that o can be created again.
func clearServerFields(o client.Object) {
	o.SetUID("")
	o.SetResourceVersion("")
	o.SetGeneration(0)
	o.SetCreationTimestamp(metav1.Time{})
	o.SetManagedFields(nil)
}

// gitOpsTool returns the tool that would revert changes to o, or an empty string.
func gitOpsTool(o client.Object) string {
	for key := range o.GetAnnotations() {
		if strings.HasPrefix(key, "argocd.argoproj.io/") {
			return "Argo CD"
		}
	}
	for key := range o.GetLabels() {
		if strings.Contains(key, ".toolkit.fluxcd.io/") {
			return "Flux"
		}
	}
	// Argo CD may mark its objects only with the label app.kubernetes.io/instance, which many charts set, too.
	if slices.ContainsFunc(o.GetManagedFields(), func(f metav1.ManagedFieldsEntry) bool { return strings.HasPrefix(f.Manager, "argocd-") }) {
		return "Argo CD"
	}
	return ""
}
