//go:build e2e || bench

package bed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest/firewall"
)

// HostCIDR is the address of the tests, of DNS and of the S3 server.
const HostCIDR = hostIP + "/32"

// EnforcePolicies enforces the NetworkPolicies of a namespace until the test ends, also on open connections. Each node gets a table of
// nftables that drops only packets from or to Pods of this namespace. Until the API has the address of a new Pod, no selector admits
// that Pod, and its own policies do not apply.
func (b *Bed) EnforcePolicies(t testing.TB, namespace string) {
	t.Helper()
	load := func(ctx context.Context, table string) error {
		return b.onEveryNode(ctx, `printf 'add table ip %s\ndelete table ip %s\n%s' "$1" "$1" "$2" | nft -f -`, namespace, table)
	}
	var loaded string
	update := func(ctx context.Context) {
		n, err := b.readNetwork(ctx, namespace)
		if err != nil {
			t.Logf("read the Pods and policies of %s: %v", namespace, err)
		} else if table := policyTable(n, namespace); table != loaded {
			loaded = table
			if err := load(ctx, table); err != nil {
				t.Errorf("enforce the policies of %s: %v", namespace, err)
			}
		}
	}
	var enforcing sync.WaitGroup
	enforcing.Go(func() { wait.Until(func() { update(context.Background()) }, 250*time.Millisecond, t.Context().Done()) })
	t.Cleanup(func() {
		enforcing.Wait()
		if err := load(context.Background(), ""); err != nil {
			t.Errorf("remove the rules of %s: %v", namespace, err)
		}
	})
}

// readNetwork returns the policies of a namespace, its Pods, and those of the operator.
func (b *Bed) readNetwork(ctx context.Context, namespace string) (firewall.Network, error) {
	var policies networkingv1.NetworkPolicyList
	var pods corev1.PodList
	operators, err := b.OperatorPods(ctx)
	err = errors.Join(err, b.List(ctx, &policies, client.InNamespace(namespace)), b.List(ctx, &pods, client.InNamespace(namespace)))
	return firewall.Network{Policies: policies.Items, Pods: slices.DeleteFunc(slices.Concat(pods.Items, operators), func(p corev1.Pod) bool {
		return p.Status.PodIP == "" || p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
	})}, err
}

// policyTable has a chain for each direction, and a packet has to pass both. Their hook comes after the translation of Services, and
// does not see the probes of the kubelet.
func policyTable(n firewall.Network, namespace string) string {
	chain := func(direction networkingv1.PolicyType, own, other string) string {
		rules := []string{"type filter hook forward priority 10", "ct direction reply accept"}
		for _, pod := range n.Pods {
			if pod.Namespace != namespace {
				continue
			}
			for _, o := range n.Openings(&pod, direction) {
				rule := fmt.Sprintf("ip %s %s ip %s %s", own, pod.Status.PodIP, other, o.Peers)
				if o.Protocol != "" {
					rule += " meta l4proto " + map[corev1.Protocol]string{corev1.ProtocolTCP: "6", corev1.ProtocolUDP: "17"}[o.Protocol]
				}
				if o.Port != 0 {
					rule += fmt.Sprintf(" th dport >= %d th dport <= %d", o.Port, o.EndPort)
				}
				rules = append(rules, rule+" accept")
			}
			rules = append(rules, fmt.Sprintf("ip %s %s drop", own, pod.Status.PodIP))
		}
		return fmt.Sprintf("chain %s {\n%s;\n}\n", direction, strings.Join(rules, ";\n"))
	}
	return fmt.Sprintf("table ip %s {\n%s%s}\n", namespace,
		chain(networkingv1.PolicyTypeEgress, "saddr", "daddr"), chain(networkingv1.PolicyTypeIngress, "daddr", "saddr"))
}
