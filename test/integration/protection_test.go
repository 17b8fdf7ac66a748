package integration_test

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const (
	operatorUser        = "system:serviceaccount:" + operatorNamespace + ":" + operatorName
	garbageCollector    = "system:serviceaccount:kube-system:generic-garbage-collector"
	namespaceController = "system:serviceaccount:kube-system:namespace-controller"
	allControllers      = "system:kube-controller-manager"
)

// clientAs returns a client for another user with all permissions, so that only an admission policy can refuse a request.
func clientAs(t *testing.T, user string) client.Client {
	t.Helper()
	cfg := rest.CopyConfig(admin)
	cfg.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: []string{"system:masters"}}
	c, err := client.New(cfg, client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// createMemberAndVolume creates an EtcdMember and its PersistentVolumeClaim, the objects that the admission policy protects.
func createMemberAndVolume(t *testing.T, namespace, name string) (*v1alpha2.EtcdMember, *corev1.PersistentVolumeClaim) {
	t.Helper()
	m := &v1alpha2.EtcdMember{
		Namespace: namespace, Name: name,
		Spec: v1alpha2.EtcdMemberSpec{
			ClusterName: "demo", Version: "3.6.16", ClusterToken: "t", PeerURL: "http://" + name + ".demo.ns.svc:2380",
		},
	}
	create(t, m)
	claim := newPVC(namespace, "data-"+name)
	claim.Labels = map[string]string{v1alpha2.LabelCluster: "demo", v1alpha2.LabelMember: name}
	create(t, claim)
	return m, claim
}

func newPVC(namespace, name string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{
		Namespace: namespace, Name: name,
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}
}

// awaitPolicy waits until the API server enforces the admission policy that protects members. This takes a while after installing.
func awaitPolicy(t *testing.T) {
	t.Helper()
	m, _ := createMemberAndVolume(t, newNamespace(t), "bait")
	NewWithT(t).Eventually(func() error { return kube.Delete(t.Context(), m, client.DryRunAll) }, patience, 100*time.Millisecond).
		Should(MatchError(ContainSubstring("allow-deletion")))
}

func TestUsersCannotDeleteMembersAndTheirVolumes(t *testing.T) {
	awaitPolicy(t)
	ns := newNamespace(t)
	m, claim := createMemberAndVolume(t, ns, "demo-a")
	here := client.InNamespace(ns)
	all := metav1.DeletePropagationBackground
	for _, user := range []string{"kubernetes-admin", "system:serviceaccount:" + ns + ":" + operatorName, "system:node:node1"} {
		c := clientAs(t, user)
		for action, do := range map[string]func() error{
			"delete EtcdMember":               func() error { return c.Delete(t.Context(), m) },
			"delete the claim":                func() error { return c.Delete(t.Context(), claim, client.PropagationPolicy(all)) },
			"force the deletion of the claim": func() error { return c.Delete(t.Context(), claim, client.GracePeriodSeconds(0)) },
			"delete all EtcdMembers":          func() error { return c.DeleteAllOf(t.Context(), &v1alpha2.EtcdMember{}, here) },
			"delete all claims":               func() error { return c.DeleteAllOf(t.Context(), &corev1.PersistentVolumeClaim{}, here) },
		} {
			expectForbidden(t, user+": "+action, do())
		}
	}
	for _, o := range []client.Object{m, claim} {
		if err := kube.Get(t.Context(), client.ObjectKeyFromObject(o), o); err != nil || o.GetDeletionTimestamp() != nil {
			t.Errorf("%s was deleted: %v", o.GetName(), err)
		}
	}
}

// expectForbidden requires an error of the policy. It has to explain the effect of the deletion, the better ways, and how to force it.
func expectForbidden(t *testing.T, action string, err error) {
	t.Helper()
	if !apierrors.IsForbidden(err) {
		t.Errorf("%s: want Forbidden, got %v", action, err)
		return
	}
	for _, words := range []string{
		"etcd would still count member demo-a", "scale the EtcdCluster", v1alpha2.AnnotationReplace + "=true",
		"delete the EtcdCluster", v1alpha2.AnnotationAllowDeletion + "=true",
	} {
		if !strings.Contains(err.Error(), words) {
			t.Errorf("%s: want an error with %q, got %v", action, words, err)
		}
	}
}

func TestControllersCanDeleteMembersAndTheirVolumes(t *testing.T) {
	awaitPolicy(t)
	for _, user := range []string{operatorUser, garbageCollector, namespaceController, allControllers} {
		t.Run(user, func(t *testing.T) {
			ns, controller := newNamespace(t), clientAs(t, user)
			m, claim := createMemberAndVolume(t, ns, "demo-a")
			createMemberAndVolume(t, ns, "demo-b")
			for _, o := range []client.Object{m, claim} {
				if err := controller.Delete(t.Context(), o); err != nil {
					t.Errorf("delete: %v", err)
				}
			}
			for _, kind := range []client.Object{&v1alpha2.EtcdMember{}, &corev1.PersistentVolumeClaim{}} {
				if err := controller.DeleteAllOf(t.Context(), kind, client.InNamespace(ns)); err != nil {
					t.Errorf("delete all: %v", err)
				}
			}
		})
	}
}

func TestUnprotectedObjectsCanBeDeleted(t *testing.T) {
	awaitPolicy(t)
	ns := newNamespace(t)
	for _, tc := range []struct {
		name    string
		change  func(client.Object)
		allowed bool
	}{
		{"annotated", func(o client.Object) { o.SetAnnotations(map[string]string{v1alpha2.AnnotationAllowDeletion: "true"}) }, true},
		{"annotated-otherwise", func(o client.Object) { o.SetAnnotations(map[string]string{v1alpha2.AnnotationAllowDeletion: "false"}) }, false},
		{"set-aside", func(o client.Object) { o.GetLabels()[v1alpha2.LabelSetAside] = "DataLost" }, true},
		{"not-a-member", func(o client.Object) { o.SetLabels(nil) }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			_, claim := createMemberAndVolume(t, ns, tc.name)
			before := client.MergeFrom(claim.DeepCopy())
			tc.change(claim)
			if err := kube.Patch(t.Context(), claim, before); err != nil {
				t.Fatal(err)
			}
			if err := kube.Delete(t.Context(), claim); (err == nil) != tc.allowed {
				t.Errorf("allowed should be %t: %v", tc.allowed, err)
			}
		})
	}
	m, _ := createMemberAndVolume(t, ns, "member")
	before := client.MergeFrom(m.DeepCopy())
	m.Annotations = map[string]string{v1alpha2.AnnotationAllowDeletion: "true"}
	if err := kube.Patch(t.Context(), m, before); err != nil {
		t.Fatal(err)
	}
	if err := kube.Delete(t.Context(), m); err != nil {
		t.Errorf("cannot delete an annotated EtcdMember: %v", err)
	}
}

func TestUsersCanOnlyAnnotateMembers(t *testing.T) {
	awaitPolicy(t)
	ns := newNamespace(t)
	m, _ := createMemberAndVolume(t, ns, "demo-a")
	patch := func(user, patch string) error {
		return clientAs(t, user).Patch(t.Context(), m.DeepCopy(), client.RawPatch("application/merge-patch+json", []byte(patch)))
	}
	annotate := `{"metadata":{"annotations":{"` + v1alpha2.AnnotationReplace + `":"true"}}}`
	remove := `{"spec":{"removal":{"reason":"ScaledDown"}}}`
	if err := patch("kubernetes-admin", annotate); err != nil {
		t.Errorf("users cannot request a replacement: %v", err)
	}
	err := patch("kubernetes-admin", remove)
	if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "Change the EtcdCluster instead") {
		t.Errorf("users must not change the spec of a member: %v", err)
	}
	annotate = `{"metadata":{"annotations":{"` + v1alpha2.AnnotationAllowDeletion + `":"true"}}}`
	if err := patch("kubernetes-admin", annotate); err != nil {
		t.Error(err)
	}
	if err := patch("kubernetes-admin", remove); !apierrors.IsForbidden(err) {
		t.Errorf("permission to delete a member must not permit changes of its spec: %v", err)
	}
	if err := patch(operatorUser, remove); err != nil {
		t.Errorf("the operator cannot change a member: %v", err)
	}
}

// TestNamespacedOperatorProtectsOnlyItsNamespaces installs an operator for one namespace. Its policy must not affect the operators of other
// namespaces.
func TestNamespacedOperatorProtectsOnlyItsNamespaces(t *testing.T) {
	inside, outside := newNamespace(t), newNamespace(t)
	installRelease(t, "--name-template", "few", "--namespace", inside, "--set", "crds.enabled=false", "--set", "watchNamespaces={"+inside+"}")
	own := clientAs(t, "system:serviceaccount:"+inside+":few")
	m, _ := createMemberAndVolume(t, inside, "demo-a")
	otherOperator := clientAs(t, operatorUser)
	NewWithT(t).Eventually(func() error { return otherOperator.Delete(t.Context(), m, client.DryRunAll) }, patience, 100*time.Millisecond).
		Should(MatchError(ContainSubstring("few-protection")), "another operator can delete its members")
	other, _ := createMemberAndVolume(t, outside, "demo-a")
	if err := otherOperator.Delete(t.Context(), other, client.DryRunAll); err != nil {
		t.Errorf("its policy affects another operator: %v", err)
	}
	// Here the policies of both operators match. An operator for all namespaces cannot be combined with one for some of them.
	if err := own.Delete(t.Context(), m, client.DryRunAll); err == nil || strings.Contains(err.Error(), "few-protection") {
		t.Errorf("its own policy refuses the operator: %v", err)
	}
}

func TestProtectionCanBeDisabled(t *testing.T) {
	objects, err := renderChart("--set", "protection.enabled=false")
	if err != nil {
		t.Fatal(err)
	}
	for kind, n := range countKinds(objects) {
		if strings.HasPrefix(kind, "ValidatingAdmission") {
			t.Errorf("%d of kind %s", n, kind)
		}
	}
}

func TestAdministratorsCanRequireTLS(t *testing.T) {
	ns := newNamespace(t)
	old := object(t, "EtcdCluster", ns, "old", "{version: 3.6.16}")
	create(t, old)
	installRelease(t, "--name-template", "strict", "--namespace", ns, "--set", "crds.enabled=false", "--set", "watchNamespaces={"+ns+"}",
		"--set", "protection.requireTLS=true")
	checkRequiredTLS(t, ns)
	if err := change(t, old, "replicas: 5"); err != nil {
		t.Errorf("an existing cluster without TLS cannot be changed: %v", err)
	}
}
