package resource_test

import (
	"fmt"
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest/firewall"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// ownFlows are the connections that a cluster needs, each as "from to port".
var ownFlows = []string{
	"member member 2380", "member member 2379", "member inherited 2380", "inherited member 2380", "member store 53",
	"operator member 2379", "operator member 2380", "operator member 2381", "operator member 8080", "operator inherited 2379",
	"save member 2379", "save inherited 2379", "save store 53", "save store 443", "verify store 9000", "delete store 443",
	"operator save 8080", "successor reader 2380", "successor member 2379", "successor store 443",
	"archiver member 2379", "archiver store 443", "operator archiver 8080", "pruner store 443",
}

// networkOf returns the policies of c, a Pod of each kind that the operator builds, and some neighbours.
func networkOf(t *testing.T, c *v1alpha2.EtcdCluster, spec v1alpha2.NetworkPolicySpec) (n firewall.Network) {
	c.Spec.NetworkPolicy = &spec
	for _, p := range resource.NetworkPolicies(c, v1alpha2.NetworkPeer{Namespace: "system", PodLabels: labels.Set{"app": "operator"}}) {
		n.Policies = append(n.Policies, *p)
	}
	add := func(namespace, name string, has labels.Set) {
		n.Pods = append(n.Pods, corev1.Pod{
			Namespace: namespace, Name: name, Labels: has,
			Status: corev1.PodStatus{PodIP: fmt.Sprintf("192.0.2.%d", len(n.Pods)+1)},
		})
	}
	add("outside", "store", nil)
	add("system", "operator", labels.Set{"app": "operator"})
	add("system", "stranger", labels.Set{"app": "shop"})
	shard := labels.Set{"app.kubernetes.io/name": "etcd-operator", "app.kubernetes.io/instance": "etcd-operator-b"}
	add("system", "shard", shard)
	add("elsewhere", "namesake", shard)
	add("prod", "shop", labels.Set{"app": "shop"})
	add("prod", "neighbour", identity.Labels("other", "other", "member"))
	add("prod", "member", resource.Pod(member(c), resource.PodIntent{}).Labels)
	inherited := labels.Set{v1alpha2.LabelCluster: "db", "app.kubernetes.io/name": "etcd", "app.kubernetes.io/component": "db-0"}
	add("prod", "inherited", inherited)
	add("prod", "inherited-job", labels.Merge(inherited, labels.Set{batchv1.JobNameLabel: "now-snapshot"}))
	s := &v1alpha2.EtcdSnapshot{Name: "now"}
	s.Spec.ClusterRef.Name, s.Spec.Destination.S3 = c.Name, &v1alpha2.S3Location{}
	for name, kind := range map[string]task.Kind{"save": task.Save, "verify": task.Verify, "delete": task.Delete} {
		job, err := resource.AgentJob(s, resource.AgentIntent{Kind: kind, Members: &c.Spec})
		if err != nil {
			t.Fatal(err)
		}
		add("prod", name, job.Spec.Template.Labels)
	}
	schedule := &v1alpha2.EtcdSnapshotSchedule{}
	schedule.Spec.ClusterRef, schedule.Spec.Destination = s.Spec.ClusterRef, s.Spec.Destination
	add("prod", "archiver", resource.Archiver(schedule, c, resource.AgentIntent{}).Labels)
	add("prod", "pruner", resource.Pruner(schedule, c, task.ArchiveSettings{}, resource.AgentIntent{}).Labels)
	c, data := c.DeepCopy(), resource.RestoreMemberData("claim", "data")
	add("prod", "reader", resource.InspectionPod(c, "reader", data, resource.AgentIntent{}).Labels)
	c.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryChecking, Successor: &v1alpha2.RecoverySuccessor{Ordinal: 4}}
	plan := resource.SuccessorPlan{Member: member(c).Spec}
	plan.Member.Restore = data
	add("prod", "successor", resource.SuccessorPod(c, plan, resource.SuccessorIntent{}).Labels)
	return n
}

func expectFlows(t *testing.T, n firewall.Network, allowed bool, flows ...string) {
	t.Helper()
	pod := func(name string) *corev1.Pod {
		return &n.Pods[slices.IndexFunc(n.Pods, func(p corev1.Pod) bool { return p.Name == name })]
	}
	for _, flow := range flows {
		var from, to string
		var port int32
		if _, err := fmt.Sscan(flow, &from, &to, &port); err != nil {
			t.Fatal(err)
		}
		if n.Allows(pod(from), pod(to), port) != allowed {
			t.Errorf("%s: allowed should be %t", flow, allowed)
		}
	}
}

func TestNetworkPoliciesAllowWhatDefaultDenyBlocks(t *testing.T) {
	n := networkOf(t, fullCluster(), v1alpha2.NetworkPolicySpec{Clients: []v1alpha2.NetworkPeer{}})
	deny := networkingv1.NetworkPolicy{Namespace: "prod"}
	deny.Spec.PolicyTypes = []networkingv1.PolicyType{networkingv1.PolicyTypeIngress, networkingv1.PolicyTypeEgress}
	n.Policies = append(n.Policies, deny)
	expectFlows(t, n, true, ownFlows...)
	n.Policies = []networkingv1.NetworkPolicy{deny}
	expectFlows(t, n, false, ownFlows...)
}

func TestNetworkPoliciesCutNothingOffWhileOnlySomeExist(t *testing.T) {
	n := networkOf(t, plainCluster(), v1alpha2.NetworkPolicySpec{Clients: []v1alpha2.NetworkPeer{}})
	for some := range slices.Chunk(n.Policies, 1) {
		n.Policies = some
		expectFlows(t, n, true, ownFlows...)
		expectFlows(t, n, true, "inherited-job inherited 2379", "inherited-job store 443", "shop neighbour 2379", "neighbour store 443")
	}
}

func TestNetworkPoliciesAdmitOnlyThePeersOfTheSpec(t *testing.T) {
	type peers = []v1alpha2.NetworkPeer
	n := networkOf(t, plainCluster(), v1alpha2.NetworkPolicySpec{})
	expectFlows(t, n, true, "shop member 2379")
	expectFlows(t, n, false, "stranger member 2379", "shop member 2381", "neighbour member 2380", "shop reader 2380", "shop save 8080",
		"shop member 8080", "member store 443")
	shop := labels.Set{"app": "shop"}
	for _, tc := range []struct {
		peers peers
		want  []string
	}{
		{peers{}, nil},
		{peers{{PodLabels: shop}}, []string{"shop"}},
		{peers{{Namespace: "*", PodLabels: shop}}, []string{"shop", "stranger"}},
		{peers{{Namespace: "system"}, {CIDR: "192.0.2.1/32"}}, []string{"stranger", "store"}},
		{peers{{NamespaceLabels: labels.Set{corev1.LabelMetadataName: "system"}}}, []string{"stranger"}},
	} {
		for flow, spec := range map[string]v1alpha2.NetworkPolicySpec{
			"%s member 2379": {Clients: tc.peers}, "%s member 2381": {Metrics: tc.peers},
			"save %s 443": {Stores: tc.peers}, "successor %s 443": {Stores: tc.peers},
		} {
			for _, name := range []string{"shop", "stranger", "store", "neighbour"} {
				expectFlows(t, networkOf(t, plainCluster(), spec), slices.Contains(tc.want, name), fmt.Sprintf(flow, name))
			}
		}
	}
}

func TestNetworkPoliciesLetMembersFetchOnlyUntilTheClusterHasFormed(t *testing.T) {
	c := plainCluster()
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{}}
	expectFlows(t, networkOf(t, c, v1alpha2.NetworkPolicySpec{}), true, "member store 443")
	c.Status.ClusterID = "1"
	expectFlows(t, networkOf(t, c, v1alpha2.NetworkPolicySpec{}), false, "member store 443")
}

func TestNetworkPoliciesAdmitEveryShardInTheOperatorsNamespace(t *testing.T) {
	n := networkOf(t, plainCluster(), v1alpha2.NetworkPolicySpec{})
	for _, to := range []string{"member 2379", "member 2380", "member 2381", "member 8080", "successor 8080", "save 8080", "archiver 8080"} {
		expectFlows(t, n, true, "operator "+to, "shard "+to)
		expectFlows(t, n, false, "stranger "+to, "namesake "+to)
	}
}
