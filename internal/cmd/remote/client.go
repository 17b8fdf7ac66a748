package remote

import (
	"errors"
	"fmt"
	"io"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/autoscaler"
	"github.com/cozystack/etcd-operator/internal/unreadable"
)

// newScheme returns a scheme with the kinds that the plugin reads.
func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	err := errors.Join(corev1.AddToScheme(scheme), policyv1.AddToScheme(scheme), storagev1.AddToScheme(scheme),
		coordinationv1.AddToScheme(scheme), eventsv1.AddToScheme(scheme), networkingv1.AddToScheme(scheme), v1alpha2.AddToScheme(scheme))
	if err != nil {
		return nil, fmt.Errorf("register types: %w", err)
	}
	return scheme, nil
}

// newMapper returns a fixed mapping from the kinds that the plugin uses to their resources, so that it needs no discovery requests.
func newMapper() meta.RESTMapper {
	mapper := meta.NewDefaultRESTMapper(nil)
	for _, kind := range []schema.GroupVersionKind{
		v1alpha2.GroupVersion.WithKind("EtcdCluster"), v1alpha2.GroupVersion.WithKind("EtcdMember"),
		v1alpha2.GroupVersion.WithKind("EtcdSnapshot"), v1alpha2.GroupVersion.WithKind("EtcdSnapshotSchedule"),
		corev1.SchemeGroupVersion.WithKind("Pod"), corev1.SchemeGroupVersion.WithKind("Service"),
		corev1.SchemeGroupVersion.WithKind("ConfigMap"), corev1.SchemeGroupVersion.WithKind("Secret"),
		corev1.SchemeGroupVersion.WithKind("PersistentVolumeClaim"), policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget"),
		coordinationv1.SchemeGroupVersion.WithKind("Lease"), corev1.SchemeGroupVersion.WithKind("ResourceQuota"),
		corev1.SchemeGroupVersion.WithKind("LimitRange"), eventsv1.SchemeGroupVersion.WithKind("Event"),
		v1alpha2.GroupVersion.WithKind("EtcdDefrag"), v1alpha2.GroupVersion.WithKind("EtcdDefragPolicy"),
	} {
		mapper.Add(kind, meta.RESTScopeNamespace)
	}
	mapper.Add(autoscaler.Kind, meta.RESTScopeNamespace)
	mapper.Add(storagev1.SchemeGroupVersion.WithKind("StorageClass"), meta.RESTScopeRoot)
	mapper.Add(corev1.SchemeGroupVersion.WithKind("Node"), meta.RESTScopeRoot)
	return mapper
}

// Connect creates a Kubernetes client and a Forwarder. The client writes a line to warnings for each object that it cannot decode.
func Connect(config *rest.Config, warnings io.Writer) (client.Client, *Forwarder, error) {
	scheme, err := newScheme()
	if err != nil {
		return nil, nil, err
	}
	reader, err := client.New(unreadable.Config(config, scheme), client.Options{Scheme: scheme, Mapper: newMapper()})
	if err != nil {
		return nil, nil, fmt.Errorf("create client: %w", err)
	}
	forwarder, err := NewForwarder(config)
	return unreadable.Warn(reader, warnings), forwarder, err
}
