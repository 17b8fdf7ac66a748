package crdprotection

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// The policy is a ValidatingAdmissionPolicy that forbids deleting the operator's CRDs. It is needed while that deletion would destroy
// data: while an EtcdCluster exists, or an EtcdSnapshot with deletionPolicy Delete.
func TestThePolicyExistsWhileItProtectsData(t *testing.T) {
	scheme := kubetest.NewScheme()
	c := &v1alpha2.EtcdCluster{Namespace: "prod", Name: "db"}
	api := fake.NewClientBuilder().WithScheme(scheme).Build()
	r := &Reconciler{Client: api}
	checkPolicy := func(exists bool) {
		t.Helper()
		for range 2 {
			if _, err := r.Reconcile(t.Context(), reconcile.Request{}); err != nil {
				t.Fatal(err)
			}
		}
		for _, o := range []client.Object{&admissionv1.ValidatingAdmissionPolicy{}, &admissionv1.ValidatingAdmissionPolicyBinding{}} {
			err := api.Get(t.Context(), client.ObjectKey{Name: Name}, o)
			if client.IgnoreNotFound(err) != nil || apierrors.IsNotFound(err) == exists {
				t.Errorf("%T should exist: %t, got %v", o, exists, err)
			}
		}
	}
	checkPolicy(false)
	if err := api.Create(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	checkPolicy(true)
	last := &v1alpha2.EtcdSnapshot{Namespace: "prod", Name: "last"}
	last.Spec.DeletionPolicy = v1alpha2.SnapshotDelete
	if err := errors.Join(api.Create(t.Context(), last), api.Delete(t.Context(), c)); err != nil {
		t.Fatal(err)
	}
	checkPolicy(true) // the stored data of the snapshot would be deleted too
	last.Spec.DeletionPolicy = v1alpha2.SnapshotRetain
	if err := api.Update(t.Context(), last); err != nil {
		t.Fatal(err)
	}
	checkPolicy(false)
}

// If a request deletes a collection, the API server compares resourceNames with an empty name, so they match nothing.
func TestThePolicyAlsoCoversTheDeletionOfCollections(t *testing.T) {
	for _, rule := range buildPolicy().Spec.MatchConstraints.ResourceRules {
		if len(rule.ResourceNames) > 0 {
			t.Errorf("the rule applies only to requests for %v", rule.ResourceNames)
		}
	}
}

func TestThePolicyProtectsEveryDefinition(t *testing.T) {
	files, err := filepath.Glob("../../../charts/etcd-operator/templates/crds/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("the chart has the definitions %v: %v", files, err)
	}
	protected := *buildPolicy().Spec.MatchConditions[0].Expression
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".yaml") + "." + v1alpha2.GroupVersion.Group
		if !strings.Contains(protected, `"`+name+`"`) {
			t.Errorf("%s can be deleted while clusters exist", name)
		}
	}
}
