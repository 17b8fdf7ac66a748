// Package kubetest builds fake Kubernetes clients for tests, and clients that refuse requests or lose a write.
package kubetest

import (
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// NewScheme returns a scheme with the kinds of the operator, plus those that more adds. Tests cannot share one: fake clients change it.
func NewScheme(more ...func(*runtime.Scheme) error) *runtime.Scheme {
	scheme, kinds := runtime.NewScheme(), runtime.NewSchemeBuilder(more...)
	kinds.Register(admissionv1.AddToScheme, appsv1.AddToScheme, batchv1.AddToScheme, coordinationv1.AddToScheme, corev1.AddToScheme,
		networkingv1.AddToScheme, policyv1.AddToScheme, storagev1.AddToScheme, v1alpha2.AddToScheme)
	utilruntime.Must(kinds.AddToScheme(scheme))
	return scheme
}

// NewClientBuilder returns a builder of fake clients that keep no managed fields, and so do not support server-side apply. By default,
// the fake client builds a REST mapper for the whole scheme at every write, which takes most of the time of a test.
func NewClientBuilder(more ...func(*runtime.Scheme) error) *fake.ClientBuilder {
	scheme := NewScheme(more...)
	tracker := clienttesting.NewObjectTracker(scheme, serializer.NewCodecFactory(scheme).UniversalDecoder())
	return fake.NewClientBuilder().WithScheme(scheme).WithObjectTracker(tracker)
}

// NewClient returns a fake client with these objects.
func NewClient(objects ...client.Object) client.WithWatch {
	return NewClientBuilder().WithObjects(objects...).Build()
}

// Must ends the test if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
