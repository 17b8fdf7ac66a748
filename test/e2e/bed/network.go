package bed

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/rand"
)

const (
	cutTable = "e2e-cut"
	podNet   = "10.244.0.0/16"
	hostIP   = "172.30.0.1"
	peerPort = 2380

	incoming = `iifname != "lo"`
	outgoing = `oifname != "lo"`
)

// cutRules is an nftables script that drops packets of a Pod. The rules are in the Pod's network namespace, before connection tracking. So
// they also cut open connections, return no error to either side, and apply between Pods of the same node.
const cutRules = `add table inet %[1]s
delete table inet %[1]s
table inet %[1]s {
	chain in { type filter hook prerouting priority -400; %[2]s }
	chain out { type filter hook postrouting priority 400; %[3]s }
}
`

const healRules = "add table inet %[1]s\ndelete table inet %[1]s\n"

// CutPeers drops all traffic between a member and its peers. Clients, the operator and the kubelet still reach the member.
func CutPeers(ctx context.Context, pod *corev1.Pod) error {
	return cut(ctx, pod, dropPeerPackets(incoming), dropPeerPackets(outgoing))
}

// CutIncoming is CutPeers for the packets to the member only.
func CutIncoming(ctx context.Context, pod *corev1.Pod) error {
	return cut(ctx, pod, dropPeerPackets(incoming), "")
}

// CutOutgoing is CutPeers for the packets from the member only.
func CutOutgoing(ctx context.Context, pod *corev1.Pod) error {
	return cut(ctx, pod, "", dropPeerPackets(outgoing))
}

// CutBetween is CutPeers for one peer only.
func CutBetween(ctx context.Context, pod, peer *corev1.Pod) error {
	return cut(ctx, pod, dropPeerPackets("ip saddr "+peer.Status.PodIP), dropPeerPackets("ip daddr "+peer.Status.PodIP))
}

// LosePackets is CutPeers for a random share of the packets in each direction.
func LosePackets(ctx context.Context, pod *corev1.Pod, percent int) error {
	share := fmt.Sprintf(" numgen random mod 100 < %d", percent)
	return cut(ctx, pod, dropPeerPackets(incoming+share), dropPeerPackets(outgoing+share))
}

// CutPeersOnNode drops the traffic between all Pods of a node and some members on other nodes, until heal is called or the test ends.
// The rules are on the node, so a new Pod there is cut off too. Other clusters are not affected.
func (b *Bed) CutPeersOnNode(t testing.TB, node string, peers []string) (heal func()) {
	t.Helper()
	table, set := cutTable+"-"+rand.String(5), "{ "+strings.Join(peers, ", ")+" }"
	load := func(rules string) {
		if err := b.OnNode(context.Background(), node, `printf %s "$1" | nft -f -`, rules); err != nil {
			t.Fatalf("change the network of %s: %v", node, err)
		}
	}
	load(fmt.Sprintf(cutRules, table, dropPeerPackets("ip saddr "+set), dropPeerPackets("ip daddr "+set)))
	heal = func() { load(fmt.Sprintf(healRules, table)) }
	t.Cleanup(heal)
	return heal
}

// dropPeerPackets returns rules for the packets that match, on connections between members.
func dropPeerPackets(match string) string {
	return fmt.Sprintf("%[1]s tcp dport %[2]d drop; %[1]s tcp sport %[2]d drop;", match, peerPort)
}

// CutPods drops all traffic between a Pod and other Pods, except those with the addresses in keep. The kubelet and this program
// still reach the Pod.
func CutPods(ctx context.Context, pod *corev1.Pod, keep ...string) error {
	address, err := netip.ParseAddr(pod.Status.PodIP)
	if err != nil {
		return fmt.Errorf("disconnect Pod %s: %w", pod.Name, err)
	}
	own, err := address.Prefix(24)
	if err != nil {
		return fmt.Errorf("disconnect Pod %s: %w", pod.Name, err)
	}
	keep = append(keep, pod.Status.PodIP, own.Masked().Addr().Next().String()) // the kubelet connects from the address of the node's bridge
	set := "{ " + strings.Join(keep, ", ") + " }"
	return cut(ctx, pod, "ip saddr "+podNet+" ip saddr != "+set+" drop;", "ip daddr "+podNet+" ip daddr != "+set+" drop;")
}

// CutAll drops all traffic except that of the kubelet and that within the Pod.
func CutAll(ctx context.Context, pod *corev1.Pod) error {
	if err := CutPods(ctx, pod); err != nil {
		return err
	}
	rules := fmt.Sprintf("add rule inet %[1]s in ip saddr %[2]s drop\nadd rule inet %[1]s out ip daddr %[2]s drop\n", cutTable, hostIP)
	return nft(ctx, pod, rules)
}

// Heal removes the rules that cut a Pod off or lose its packets. A recreated Pod needs no call, because it starts without rules.
func Heal(ctx context.Context, pod *corev1.Pod) error {
	return nft(ctx, pod, fmt.Sprintf(healRules, cutTable))
}

func cut(ctx context.Context, pod *corev1.Pod, in, out string) error {
	return nft(ctx, pod, fmt.Sprintf(cutRules, cutTable, in, out))
}

func nft(ctx context.Context, pod *corev1.Pod, rules string) error {
	pid, err := sandboxPID(pod)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "nsenter", "-t", strconv.Itoa(pid), "--net", "--", "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(rules)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("change the network of Pod %s: %w: %s", pod.Name, err, out.String())
	}
	return nil
}

// sandboxPID returns the PID of the pause process, which holds the Pod's namespaces as long as the Pod exists.
func sandboxPID(pod *corev1.Pod) (int, error) {
	pids, err := Processes(pod, "pause")
	if err != nil || len(pids) == 0 {
		return 0, fmt.Errorf("find the sandbox of Pod %s: %w", pod.Name, cmp.Or(err, errNotRunning))
	}
	return pids[0], nil
}
