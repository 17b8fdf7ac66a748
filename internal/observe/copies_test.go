package observe

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A backup tool has restored objects into the namespace. They belong to a previous cluster of the same name (UID u0) or to the running
// one (UID u1). An object is a copy if the UID in its annotation differs from its own.
func TestRestoredObjectsAreRecognized(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha2.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	about := func(name, uid string, cluster types.UID) metav1.ObjectMeta {
		labels := resource.Labels("demo", cluster, "member")
		labels[v1alpha2.LabelMember] = strings.TrimPrefix(name, "data-")
		return metav1.ObjectMeta{Namespace: "ns", Name: name, UID: types.UID(uid), Labels: labels}
	}
	copied := func(m metav1.ObjectMeta) metav1.ObjectMeta {
		resource.Identify(&m, "original")
		return m
	}
	ownedBy := func(m metav1.ObjectMeta, kind string, uid types.UID) metav1.ObjectMeta {
		m.OwnerReferences = []metav1.OwnerReference{{Kind: kind, Name: "demo", UID: uid, Controller: new(true)}}
		return m
	}
	ending := &corev1.Pod{ObjectMeta: copied(about("ending", "p4", "u1"))} // its node is down
	ending.DeletionTimestamp, ending.Finalizers = &metav1.Time{Time: time.Now()}, []string{"example.com/keep"}
	left := &v1alpha2.EtcdMember{ObjectMeta: about("left", "m1", "u0"), Spec: v1alpha2.EtcdMemberSpec{PeerURL: "http://left"}}
	left.Status.MemberID = "a"
	cluster := &v1alpha2.EtcdCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo", UID: "u1"}}
	reader := fake.NewClientBuilder().WithScheme(scheme).WithObjects(
		cluster, left, ending,
		&v1alpha2.EtcdMember{ObjectMeta: about("restored", "m2", "u0"), Spec: v1alpha2.EtcdMemberSpec{PeerURL: "http://restored"}},
		&v1alpha2.EtcdMember{ObjectMeta: about("former", "m3", "u1"), Spec: v1alpha2.EtcdMemberSpec{PeerURL: "http://former"}},
		&v1alpha2.EtcdMember{ObjectMeta: ownedBy(about("new", "m4", "u1"), "EtcdCluster", "u1")},
		&corev1.Pod{ObjectMeta: copied(about("restored", "p1", "u0"))},
		&corev1.Pod{ObjectMeta: ownedBy(about("left", "p2", "u0"), "EtcdMember", "m1")},
		&corev1.Pod{ObjectMeta: ownedBy(copied(about("new", "p3", "u1")), "EtcdMember", "m4")},
		&corev1.PersistentVolumeClaim{ObjectMeta: copied(about("data-former", "v1", "u1"))},
		&corev1.PersistentVolumeClaim{ObjectMeta: copied(about("data-restored", "v2", "u0"))},
		&corev1.PersistentVolumeClaim{ObjectMeta: about("data-retained", "v3", "u0")},
		&corev1.PersistentVolumeClaim{ObjectMeta: ownedBy(about("data-orphan", "v4", "u1"), "EtcdCluster", "u1")},
		&corev1.Service{ObjectMeta: about("demo", "s1", "u0")},
		&corev1.Service{ObjectMeta: ownedBy(about("demo-client", "s2", "u0"), "EtcdCluster", "u0")},
		&policyv1.PodDisruptionBudget{ObjectMeta: ownedBy(about("demo", "b1", "u0"), "EtcdCluster", "u1")}, // a user applied saved YAML
	).Build()
	s, err := readCluster(t.Context(), reader, reader, client.ObjectKeyFromObject(cluster))
	if err != nil {
		t.Fatal(err)
	}
	c := BuildCluster(s, time.Now())
	want := []plan.Copy{{Kind: "EtcdMember", Name: "restored"}, {Kind: "EtcdMember", Name: "former"}, {Kind: "Pod", Name: "restored"}}
	if !slices.Equal(c.Copies, want) {
		t.Errorf("copies: got %v, want %v", c.Copies, want)
	}
	for what, tc := range map[string]struct{ got, want []string }{
		"volumes from a backup": {c.CopiedVolumes, []string{"data-former", "data-restored"}},
		"retained volumes":      {s.UnusedVolumes, []string{"data-retained"}},
		"left behind":           {c.LeftBehind, []string{"EtcdMember left"}},
		"being deleted":         {c.PreviousObjects, []string{"Pod left", "Service demo-client"}},
	} {
		if !slices.Equal(tc.got, tc.want) {
			t.Errorf("%s: got %v, want %v", what, tc.got, tc.want)
		}
	}
	if len(s.Members) != 1 || s.Members[0].Pod == nil || len(s.Orphans) != 1 {
		t.Errorf("the cluster has the members %v and the orphans %v", s.Members, s.Orphans)
	}
	if service := s.Objects[plan.HeadlessService]; service == nil || resource.IsCurrent(s.Desired(plan.HeadlessService), service) {
		t.Error("the Service without an owner is not taken over")
	}
	if s.Objects[plan.DisruptionBudget] == nil {
		t.Error("the budget of the cluster counts as that of a previous one, because of its label")
	}
	if named := s.FindCopy(plan.Copy{Kind: "Pod", Name: "restored"}); named.GetUID() != "p1" {
		t.Errorf("found %v", named)
	}
}
