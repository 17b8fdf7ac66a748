// Package kubetest builds fake Kubernetes clients for tests that make many writes.
package kubetest

import (
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

// NewClientBuilder returns a builder of fake clients that keep no managed fields, and so do not support server-side apply. By default,
// the fake client builds a REST mapper for the whole scheme at every write, which takes most of the time of such tests.
func NewClientBuilder(scheme *runtime.Scheme) *fake.ClientBuilder {
	tracker := clienttesting.NewObjectTracker(scheme, serializer.NewCodecFactory(scheme).UniversalDecoder())
	return fake.NewClientBuilder().WithScheme(scheme).WithObjectTracker(tracker)
}
