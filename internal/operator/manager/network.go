package manager

import (
	"context"
	"fmt"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// operatorPeer parses Options.PodSelector or NetworkPolicyOperator. It returns nil for an empty string.
func operatorPeer(text string) (*v1alpha2.NetworkPeer, error) {
	if text == "" {
		return nil, nil
	}
	namespace, selector, _ := strings.Cut(text, ":")
	pods, err := labels.ConvertSelectorToLabelsMap(selector)
	if err != nil || len(pods) == 0 || len(validation.IsDNS1123Label(namespace)) > 0 {
		return nil, fmt.Errorf("--operator-pods and --network-policy-operator must have the form NAMESPACE:LABEL=VALUE,LABEL=VALUE, not %q", text)
	}
	return &v1alpha2.NetworkPeer{Namespace: namespace, PodLabels: pods}, nil
}

// watchNetworkPolicies uses a separate cache and does not wait for it to sync, so that the operator also starts without RBAC
// permissions for NetworkPolicies. It includes foreign policies, which may replace a cluster's default one.
func watchNetworkPolicies(ctx context.Context, mgr ctrl.Manager, namespaces []string) (cache.Informer, error) {
	policies, err := cache.New(mgr.GetConfig(), cache.Options{
		HTTPClient: mgr.GetHTTPClient(), Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), DefaultNamespaces: namespaceConfigs(namespaces),
		DefaultTransform: cache.TransformStripManagedFields(),
	})
	if err != nil {
		return nil, err
	}
	if err := mgr.Add(policies); err != nil {
		return nil, err
	}
	kind := &metav1.PartialObjectMetadata{}
	kind.SetGroupVersionKind(networkingv1.SchemeGroupVersion.WithKind("NetworkPolicy"))
	return policies.GetInformer(ctx, kind, cache.BlockUntilSynced(false))
}
