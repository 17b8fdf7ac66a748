package network

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
)

const partitionTable = "testbed-partition"

// Packets are dropped without an error, in both directions, as by a broken switch. Priority -400 comes before connection
// tracking, so that open connections are also cut.
const (
	cutAll = `add table inet %[1]s
delete table inet %[1]s
table inet %[1]s {
	chain in { type filter hook prerouting priority -400; iifname "eth0" drop; }
	chain out { type filter hook postrouting priority 400; oifname "eth0" drop; }
}
`
	cutHost = `add table inet %[1]s
delete table inet %[1]s
table inet %[1]s {
	chain in { type filter hook prerouting priority -400; %[3]s saddr %[2]s drop; }
	chain out { type filter hook postrouting priority 400; %[3]s daddr %[2]s drop; }
}
`
)

// Partition disconnects a node from everything, or only from the host and its control plane. pid is PID 1 of the node.
func (c Config) Partition(ctx context.Context, pid int, fromHost bool) error {
	if err := nft(ctx, pid, c.partitionRules(fromHost)); err != nil {
		return fmt.Errorf("disconnect the node: %w", err)
	}
	return nil
}

func (c Config) partitionRules(fromHost bool) string {
	if fromHost {
		return fmt.Sprintf(cutHost, partitionTable, c.HostIP(), c.byFamily("ip", "ip6"))
	}
	return fmt.Sprintf(cutAll, partitionTable)
}

// Heal reverts Partition. It has no effect if the node is connected.
func Heal(ctx context.Context, pid int) error {
	rules := fmt.Sprintf("add table inet %[1]s\ndelete table inet %[1]s\n", partitionTable)
	if err := nft(ctx, pid, rules); err != nil {
		return fmt.Errorf("reconnect the node: %w", err)
	}
	return nil
}

// Partitioned reports whether a node is disconnected.
func Partitioned(ctx context.Context, pid int) bool {
	return inNode(ctx, pid, "nft", "list", "table", "inet", partitionTable).Run() == nil
}

func nft(ctx context.Context, pid int, rules string) error {
	cmd := inNode(ctx, pid, "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(rules)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("load rules: %w: %s", err, strings.TrimSpace(out.String()))
	}
	return nil
}

// inNode prepares a command that runs only in the network namespace of a node. The command ip netns would also remount /sys and
// hide the cgroups.
func inNode(ctx context.Context, pid int, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "nsenter", append([]string{"-t", strconv.Itoa(pid), "--net", "--"}, args...)...)
}
