package observe

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A backup tool has restored objects into the namespace. They belong to a previous cluster of the same name (UID u0) or to the running
// one (UID u1). A Pod or volume is a copy if the UID in its annotation differs from its own; a Pod with a controller never is. An
// EtcdMember is a copy if it has neither a controller nor a status. Other objects of u0 are leftovers ("left"), and not copies.
func TestRestoredObjectsAreRecognized(t *testing.T) {
	metadata := func(name, uid string, cluster types.UID) metav1.ObjectMeta {
		labels := identity.Labels("demo", cluster, "member")
		labels[v1alpha2.LabelMember] = strings.TrimPrefix(name, "data-")
		return metav1.ObjectMeta{Namespace: "ns", Name: name, UID: types.UID(uid), Labels: labels}
	}
	copied := func(m metav1.ObjectMeta) metav1.ObjectMeta {
		identity.RecordUID(&m, "original")
		return m
	}
	ownedBy := func(m metav1.ObjectMeta, kind string, uid types.UID) metav1.ObjectMeta {
		m.OwnerReferences = []metav1.OwnerReference{{Kind: kind, Name: "demo", UID: uid, Controller: new(true)}}
		return m
	}
	ending := &corev1.Pod{ObjectMeta: copied(metadata("ending", "p4", "u1"))} // not listed as a copy: it is already being deleted
	ending.DeletionTimestamp, ending.Finalizers = &metav1.Time{Time: time.Now()}, []string{"example.com/keep"}
	left := &v1alpha2.EtcdMember{ObjectMeta: metadata("left", "m1", "u0"), Spec: v1alpha2.EtcdMemberSpec{PeerURL: "http://left"}}
	left.Status.MemberID = "a"
	cluster := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "u1"}
	reader := kubetest.NewClientBuilder().WithObjects(
		cluster, left, ending,
		&v1alpha2.EtcdMember{ObjectMeta: metadata("restored", "m2", "u0"), Spec: v1alpha2.EtcdMemberSpec{PeerURL: "http://restored"}},
		&v1alpha2.EtcdMember{ObjectMeta: metadata("former", "m3", "u1"), Spec: v1alpha2.EtcdMemberSpec{PeerURL: "http://former"}},
		&v1alpha2.EtcdMember{ObjectMeta: ownedBy(metadata("new", "m4", "u1"), "EtcdCluster", "u1")},
		&corev1.Pod{ObjectMeta: copied(metadata("restored", "p1", "u0"))},
		&corev1.Pod{ObjectMeta: ownedBy(metadata("left", "p2", "u0"), "EtcdMember", "m1")},
		&corev1.Pod{ObjectMeta: ownedBy(copied(metadata("new", "p3", "u1")), "EtcdMember", "m4")},
		&corev1.PersistentVolumeClaim{ObjectMeta: copied(metadata("data-former", "v1", "u1"))},
		&corev1.PersistentVolumeClaim{ObjectMeta: copied(metadata("data-restored", "v2", "u0"))},
		&corev1.PersistentVolumeClaim{ObjectMeta: metadata("data-retained", "v3", "u0")},
		&corev1.PersistentVolumeClaim{ObjectMeta: ownedBy(metadata("data-orphan", "v4", "u1"), "EtcdCluster", "u1")},
		&corev1.Service{ObjectMeta: metadata("demo", "s1", "u0")},
		&corev1.Service{ObjectMeta: ownedBy(metadata("demo-client", "s2", "u0"), "EtcdCluster", "u0")},
		&policyv1.PodDisruptionBudget{ObjectMeta: ownedBy(metadata("demo", "b1", "u0"), "EtcdCluster", "u1")}, // a user applied saved YAML
	).Build()
	s, err := readCluster(t.Context(), reader, reader, client.ObjectKeyFromObject(cluster))
	if err != nil {
		t.Fatal(err)
	}
	c := BuildCluster(s, time.Now())
	want := []model.CopiedObject{{Kind: "EtcdMember", Name: "restored"}, {Kind: "EtcdMember", Name: "former"}, {Kind: "Pod", Name: "restored"}}
	if !slices.Equal(c.Copies, want) {
		t.Errorf("copies: got %v, want %v", c.Copies, want)
	}
	for what, tc := range map[string]struct{ got, want []string }{
		"volumes from a backup": {c.CopiedVolumes, []string{"data-former", "data-restored"}},
		"retained volumes":      {s.RetainedVolumeNames(), []string{"data-retained"}},
		"of u0, without owner":  {c.OwnerlessObjects, []string{"EtcdMember left"}},
		"of u0, with an owner":  {c.PreviousObjects, []string{"Pod left", "Service demo-client"}},
	} {
		if !slices.Equal(tc.got, tc.want) {
			t.Errorf("%s: got %v, want %v", what, tc.got, tc.want)
		}
	}
	if len(s.Members) != 1 || s.Members[0].Pod == nil || len(s.Orphans) != 1 {
		t.Errorf("the cluster has the members %v and the orphans %v", s.Members, s.Orphans)
	}
	service := s.Objects[model.HeadlessService]
	if service == nil || resource.IsCurrent(s.Desired(model.HeadlessService, model.Cluster{}), service) {
		t.Error("the Service without an owner is not taken over")
	}
	if s.Objects[model.DisruptionBudget] == nil {
		t.Error("the budget of the cluster counts as that of a previous one, because of its label")
	}
	if named := s.FindCopiedObject(model.CopiedObject{Kind: "Pod", Name: "restored"}); named.GetUID() != "p1" {
		t.Errorf("FindCopiedObject returned %v, want the Pod with the UID p1", named)
	}
}
