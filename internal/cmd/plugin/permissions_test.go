package plugin

import (
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// readerRole is the example Role in docs/reference/plugin.md. It has the rights that "status" and "doctor" need in a namespace.
const readerRole = `apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: etcd-reader}
rules:
- apiGroups: [etcd-operator.cozystack.io]
  resources: [etcdclusters]
  verbs: [get, list]
- apiGroups: [etcd-operator.cozystack.io]
  resources: [etcdmembers, etcdsnapshots, etcdsnapshotschedules]
  verbs: [list]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims, resourcequotas]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [create]
- apiGroups: [""]
  resources: [services, configmaps, persistentvolumeclaims]
  verbs: [get]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [demo-operator-tls, demo-operator-root]
  verbs: [get]
`

// allows reports whether the role has a right on a kind, such as Pod or PodList.
func allows(role *rbacv1.Role, verb, kind string) bool {
	resource := strings.ToLower(strings.TrimSuffix(kind, "List")) + "s"
	return slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool {
		return slices.Contains(r.Resources, resource) && slices.Contains(r.Verbs, verb)
	})
}

func TestTheRoleOnTheReferencePageIsEnough(t *testing.T) {
	role := &rbacv1.Role{}
	if err := yaml.UnmarshalStrict([]byte(readerRole), role); err != nil {
		t.Fatal(err)
	}
	s, _, objects := securedState(t, true)
	s.Cluster.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true}
	for _, args := range [][]string{{"status"}, {"status", "demo"}, {"doctor", "demo"}} {
		out, err := testEnv{state: s, objects: objects, role: role, clientTLS: new(true)}.run(t, args...)
		if _, report := cli.CodeOf(err); report {
			t.Errorf("%v: %v", args, err)
		}
		// This message is expected: a Role cannot allow reading nodes, which belong to no namespace.
		out = strings.ReplaceAll(out, "cannot read the zones of the nodes: NodeList is forbidden: jane may not", "")
		if strings.Contains(out, "lack permission") || strings.Contains(out, "forbidden") {
			t.Errorf("%v:\n%s", args, out)
		}
	}
}
