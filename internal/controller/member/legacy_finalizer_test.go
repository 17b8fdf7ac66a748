package member

import (
	"slices"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const finalizerOfVersion05 = "etcd-operator.cozystack.io/member-cleanup"

// TestALegacyMemberKeepsItsFinalizerUntilItsClusterIsGone uses a member as version 0.5 of the operator creates it: without a peer URL and
// the label with the cluster's UID. That version removes the finalizer itself after it has removed the member from etcd.
func TestALegacyMemberKeepsItsFinalizerUntilItsClusterIsGone(t *testing.T) {
	w := newWorld(t, nil)
	m := w.member()
	m.Labels, m.Spec.PeerURL = map[string]string{v1alpha2.LabelCluster: "db"}, ""
	m.Finalizers = []string{finalizerOfVersion05, "example.org/other"}
	if err := w.api.Update(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	w.wantWrites(nil)
	if err := w.api.Delete(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	w.writes.Log = nil
	w.wantWrites(nil) // its cluster still exists
	if result, err := w.reconcileOnce(); err != nil || result.RequeueAfter == 0 {
		t.Errorf("the member is not reconciled again to check for its cluster: %v, %v", result, err)
	}

	c := &v1alpha2.EtcdCluster{}
	if err := w.api.Get(t.Context(), client.ObjectKey{Namespace: "prod", Name: "db"}, c); err != nil {
		t.Fatal(err)
	}
	if err := w.api.Delete(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	w.writes.Log = nil
	w.wantWrites([]string{"patch a"})
	if got := w.member().Finalizers; !slices.Equal(got, []string{"example.org/other"}) {
		t.Errorf("finalizers left: %v", got)
	}
}

// If version 0.5 runs at the same time, it adds its finalizer to the members of this operator too. Once version 0.5 is gone, only this
// operator can remove the finalizer.
func TestLegacyFinalizerDoesNotKeepAMemberOfThisOperator(t *testing.T) {
	w := newWorld(t, nil)
	m := w.member()
	m.Finalizers = []string{finalizerOfVersion05}
	if err := w.api.Update(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if err := w.api.Delete(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if _, err := w.reconcileOnce(); err != nil {
		t.Fatal(err)
	}
	if err := w.api.Get(t.Context(), w.key, m); !apierrors.IsNotFound(err) {
		t.Errorf("the member still exists with the finalizers %v: %v", m.Finalizers, err)
	}
}
