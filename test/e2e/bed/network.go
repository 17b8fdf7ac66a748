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

	corev1 "k8s.io/api/core/v1"
)

const (
	cutTable = "e2e-cut"
	podNet   = "10.244.0.0/16"
	hostIP   = "172.30.0.1"
	peerPort = 2380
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

// CutPeers drops all traffic between a member and its peers. Clients, the operator and the kubelet still reach the member.
func CutPeers(ctx context.Context, pod *corev1.Pod) error {
	port := strconv.Itoa(peerPort)
	both := "iifname != \"lo\" tcp dport " + port + " drop; iifname != \"lo\" tcp sport " + port + " drop;"
	return cut(ctx, pod, both, strings.ReplaceAll(both, "iifname", "oifname"))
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

// Heal removes the rules of CutPeers, CutPods and CutAll from a Pod. A recreated Pod needs no call, because it starts without rules.
func Heal(ctx context.Context, pod *corev1.Pod) error {
	return nft(ctx, pod, fmt.Sprintf("add table inet %[1]s\ndelete table inet %[1]s\n", cutTable))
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
