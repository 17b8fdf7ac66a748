package integration_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	. "github.com/onsi/gomega"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// permissions are all permissions of the operator in any namespace. A new permission has to be added here.
const permissions = `
admissionregistration.k8s.io/validatingadmissionpolicies: create
admissionregistration.k8s.io/validatingadmissionpolicybindings: create
authentication.k8s.io/tokenreviews: create
authorization.k8s.io/subjectaccessreviews: create
autoscaling.k8s.io/verticalpodautoscalers: list
batch/jobs: get list watch create delete
cert-manager.io/certificates: list create update delete
configmaps: get list watch create update delete
etcd-operator.cozystack.io/etcdclusters/status: get patch
etcd-operator.cozystack.io/etcdclusters: get list watch patch
etcd-operator.cozystack.io/etcddefragpolicies/status: get patch
etcd-operator.cozystack.io/etcddefragpolicies: get list watch
etcd-operator.cozystack.io/etcddefrags/status: get patch
etcd-operator.cozystack.io/etcddefrags: get list watch create delete
etcd-operator.cozystack.io/etcdmembers/status: get patch
etcd-operator.cozystack.io/etcdmembers: get list watch create patch delete
etcd-operator.cozystack.io/etcdsnapshots/status: get patch
etcd-operator.cozystack.io/etcdsnapshots: get list watch create patch delete
etcd-operator.cozystack.io/etcdsnapshotschedules/status: get patch
etcd-operator.cozystack.io/etcdsnapshotschedules: get list watch patch
events.k8s.io/events: create patch
events: list
limitranges: list
networking.k8s.io/networkpolicies: list watch create update delete
nodes: get list watch
persistentvolumeclaims: get list watch create patch delete
persistentvolumes: get
pods/eviction: create
pods/resize: patch
pods: get list watch create patch delete
policy/poddisruptionbudgets: get list watch create update
secrets: get list watch create update delete
services: get list watch create update
storage.k8s.io/storageclasses: get
`

// certManager has the resources of cert-manager. Permissions can be queried although it is not installed.
var certManager = &metav1.APIResourceList{GroupVersion: "cert-manager.io/v1", APIResources: []metav1.APIResource{
	{Name: "certificates"}, {Name: "certificates/status"}, {Name: "certificaterequests"}, {Name: "issuers"}, {Name: "clusterissuers"},
}}

// ownNamespacePermissions are the additional permissions in the operator's own namespace.
const ownNamespacePermissions = `
coordination.k8s.io/leases: get create
events: list create patch
`

func TestOperatorHasExactlyTheExpectedPermissions(t *testing.T) {
	awaitPermissions(t, operatorName, operatorNamespace)
	if diff := cmp.Diff(lines(permissions), permissionsIn(t, operatorName, newNamespace(t))); diff != "" {
		t.Errorf("in any namespace: %s", diff)
	}
	own := strings.Replace(permissions, "events: list\n", "", 1) + ownNamespacePermissions
	if diff := cmp.Diff(lines(own), permissionsIn(t, operatorName, operatorNamespace)); diff != "" {
		t.Errorf("in its own namespace: %s", diff)
	}
}

func TestOperatorCanChangeOnlyLeasesOfOperators(t *testing.T) {
	for name, want := range map[string]bool{"etcd-operator.cozystack.io": true, formerLease: true, "another": false} {
		about := authorizationv1.ResourceAttributes{
			Namespace: operatorNamespace, Group: "coordination.k8s.io", Resource: "leases", Name: name, Verb: "update",
		}
		if got := isAllowed(t, operatorName, about); got != want {
			t.Errorf("update the Lease %s: got %t, want %t", name, got, want)
		}
	}
}

// awaitPermissions waits until the API server has seen the roles and bindings of a new installation.
func awaitPermissions(t *testing.T, serviceAccount, namespace string) {
	t.Helper()
	for _, about := range []authorizationv1.ResourceAttributes{
		{Group: "authentication.k8s.io", Resource: "tokenreviews", Verb: "create"}, // from a ClusterRoleBinding
		{Namespace: namespace, Resource: "pods", Verb: "delete"},
		{Namespace: operatorNamespace, Group: "coordination.k8s.io", Resource: "leases", Verb: "create"}, // from a RoleBinding
	} {
		NewWithT(t).Eventually(func() bool { return isAllowed(t, serviceAccount, about) }, patience).Should(BeTrue(), "%+v", about)
	}
}

// lines returns the sorted lines of s.
func lines(s string) []string {
	return slices.Sorted(strings.FieldsFuncSeq(s, func(r rune) bool { return r == '\n' }))
}

// permissionsIn returns the permissions of a ServiceAccount in a namespace, one resource a line. It omits what every ServiceAccount may do.
func permissionsIn(t *testing.T, serviceAccount, namespace string) (rights []string) {
	t.Helper()
	_, lists, err := kubernetes.NewForConfigOrDie(admin).Discovery().ServerGroupsAndResources()
	if err != nil {
		t.Fatal(err)
	}
	lists = append(lists, certManager,
		&metav1.APIResourceList{GroupVersion: "v1", APIResources: []metav1.APIResource{{Name: "pods/resize"}}}, // 1.30 does not list it
		&metav1.APIResourceList{GroupVersion: "autoscaling.k8s.io/v1", APIResources: []metav1.APIResource{{Name: "verticalpodautoscalers"}}})
	for _, list := range lists {
		group, _, grouped := strings.Cut(list.GroupVersion, "/")
		if !grouped {
			group = ""
		}
		for _, r := range list.APIResources {
			resource, sub, _ := strings.Cut(r.Name, "/")
			var verbs []string
			for _, verb := range []string{"get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"} {
				about := authorizationv1.ResourceAttributes{Namespace: namespace, Group: group, Resource: resource, Subresource: sub, Verb: verb}
				if isAllowed(t, serviceAccount, about) && !isAllowed(t, "nobody", about) {
					verbs = append(verbs, verb)
				}
			}
			if verbs != nil {
				rights = append(rights, fmt.Sprintf("%s: %s", strings.TrimPrefix(group+"/"+r.Name, "/"), strings.Join(verbs, " ")))
			}
		}
	}
	slices.Sort(rights)
	return slices.Compact(rights) // the API server may have several versions of a group
}

func isAllowed(t *testing.T, serviceAccount string, what authorizationv1.ResourceAttributes) bool {
	t.Helper()
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		ResourceAttributes: &what,
		User:               "system:serviceaccount:" + operatorNamespace + ":" + serviceAccount,
		Groups:             []string{"system:serviceaccounts", "system:serviceaccounts:" + operatorNamespace, "system:authenticated"},
	}}
	if err := kube.Create(t.Context(), review); err != nil {
		t.Fatal(err)
	}
	return review.Status.Allowed
}

func TestNamespacedOperatorHasNoPermissionsElsewhere(t *testing.T) {
	inside, outside := newNamespace(t), newNamespace(t)
	installRelease(t, "--name-template", "narrow", "--set", "crds.enabled=false", "--set", "watchNamespaces={"+inside+"}")
	awaitPermissions(t, "narrow", inside)
	clusterScoped := []string{"nodes:", "persistentvolumes:", "/storageclasses:", "/validatingadmissionpolic"}
	want := slices.DeleteFunc(permissionsIn(t, operatorName, outside), func(permission string) bool {
		return slices.ContainsFunc(clusterScoped, func(kind string) bool { return strings.Contains(permission, kind) })
	})
	if diff := cmp.Diff(want, permissionsIn(t, "narrow", inside)); diff != "" {
		t.Errorf("permissions differ from those of an operator for all namespaces: %s", diff)
	}
	for _, right := range permissionsIn(t, "narrow", outside) {
		if !strings.Contains(right, "reviews: create") {
			t.Errorf("permission outside its namespaces: %s", right)
		}
	}
}

// installRelease installs another release, and deletes it at the end of the test.
func installRelease(t *testing.T, args ...string) {
	t.Helper()
	objects, err := renderChart(args...)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		apply := client.ApplyConfigurationFromUnstructured(o)
		if err := kube.Apply(t.Context(), apply, client.FieldOwner("integration")); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = kube.Delete(context.Background(), o) })
	}
}
