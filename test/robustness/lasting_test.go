//go:build robustness

package robustness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
	"github.com/cozystack/etcd-operator/test/features"
)

// lastingFaults leave a member running, and last until the operator has applied its remedy.
func lastingFaults() []fault {
	onFollower := func(do func(*faultRun, *podRunner) error) func(*faultRun) error {
		return anHourLater(onMember((*faultRun).follower, do))
	}
	return []fault{
		{name: "slow-leader", doc: "the syncs of the leader take 300 ms until it has handed over",
			fits: canHeal, inject: anHourLater(keepsAll(onMember((*faultRun).leader, slowLeader)))},
		{name: "slow-follower", doc: "the syncs on the node of a follower take 300 ms until it has lost its clients",
			fits: canHeal, inject: keepsAll(onFollower(slowFollower))},
		{name: "cut-from-peers", doc: "the Pod of a follower loses all its peers", fits: threeOrMore, inject: onFollower(ofPod(cutFromPeers))},
		{name: "cut-node-from-peers", doc: "each Pod on the node of a follower loses all its peers",
			fits: threeOrMore, inject: onFollower(ofNode(cutFromPeers))},
		{name: "cut-one-way", doc: "nothing from the Pod of a follower reaches its peers",
			fits: threeOrMore, inject: onFollower(ofPod(dropPackets("output", "")))},
		{name: "cut-from-leader", doc: "the Pod of a follower loses only the leader", fits: threeOrMore, inject: onFollower(cutFromLeader)},
		{name: "lose-packets", doc: "the Pod of a follower loses half of the packets from and to its peers",
			fits: threeOrMore, inject: onFollower(ofPod(dropPackets("input output", "numgen random mod 2 == 0")))},
		{name: "hang-disk", doc: "the syncs of a follower's process never end", fits: canHeal, inject: onFollower(ofPod(hangingDisk))},
		{name: "hang-node-disk", doc: "the syncs on the node of a follower never end", fits: canHeal, inject: onFollower(ofNode(hangingDisk))},
	}
}

// ailment harms a running Pod, at most until the Pod ends.
type ailment func(*podRunner) error

var cutFromPeers = dropPackets("input output", "")

// dropPackets drops the packets of peer connections that match a condition of nftables. Clients and probes still reach the member.
func dropPackets(hooks, condition string) ailment {
	rules := "add table inet fault\nflush table inet fault\n"
	for hook := range strings.FieldsSeq(hooks) {
		rules += fmt.Sprintf("add chain inet fault %[1]s { type filter hook %[1]s priority 0; }\n", hook)
		for _, port := range []string{"sport", "dport"} {
			rules += fmt.Sprintf("add rule inet fault %s tcp %s %d %s drop\n", hook, port, identity.PeerPort, condition)
		}
	}
	return func(r *podRunner) error {
		cmd := exec.Command("nft", "-f", "-")
		cmd.Stdin = strings.NewReader(rules)
		return r.runToEnd(cmd)
	}
}

func hangingDisk(r *podRunner) error { return delaySyncs(r.k.w.ctx, r, time.Hour) }

// slowDisk lasts until ctx ends.
func slowDisk(ctx context.Context) ailment {
	return func(r *podRunner) error { return delaySyncs(ctx, r, 300*time.Millisecond) }
}

// delaySyncs delays each sync of the container that runs now, until it or ctx ends.
func delaySyncs(ctx context.Context, r *podRunner, by time.Duration) error {
	inject := fmt.Sprintf("inject=fdatasync:delay_enter=%dms", by.Milliseconds())
	cmd := exec.CommandContext(ctx, "strace", "-f", "-qq", "-o", os.DevNull, "-e", "trace=fdatasync", "-e", inject)
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return err
	}
	p := r.process()
	for _, entry := range entries {
		pid, _ := strconv.Atoi(entry.Name())
		if group, err := syscall.Getpgid(pid); err == nil && group == p.cmd.Process.Pid { // etcd may run next to the launcher
			cmd.Args = append(cmd.Args, "-p", entry.Name())
		}
	}
	cmd.Stderr = r.k.w.out
	if err := cmd.Start(); err != nil {
		return err
	}
	p.tracer.Store(cmd.Process)
	go func() {
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() > 0 && !p.hasEnded() {
			r.k.w.load.addFailure("delay the syncs of %s: strace: %v", r.name, err)
		}
	}()
	return nil
}

// anHourLater removes the records of earlier remedies before a fault. The operator repeats some of them only after an hour.
func anHourLater(inject func(*faultRun) error) func(*faultRun) error {
	return func(s *faultRun) error {
		members, err := s.world.members(s.ctx)
		for i := range members {
			err = errors.Join(err, patch(s.ctx, s.world.h.kube, &members[i], map[string]any{"spec": map[string]any{"clientsFreed": nil}}))
		}
		c := &v1alpha2.EtcdCluster{Namespace: s.world.ns, Name: clusterName}
		if err = errors.Join(err, patchStatus(s.ctx, s.world.h.kube, c, map[string]any{"replacements": nil, "remedies": nil})); err != nil {
			return err
		}
		return inject(s)
	}
}

// ofPod returns a fault that one restart has to end. A member in memory cannot restart, so it has to be replaced.
func ofPod(harm ailment) func(*faultRun, *podRunner) error {
	return func(s *faultRun, r *podRunner) error {
		s.keepMembers = true
		if err := harm(r); err != nil {
			return err
		}
		if s.world.cfg.Has(features.InMemory) {
			return s.awaitReplacement(r)
		}
		if err := s.awaitRestart(r); err != nil {
			return err
		}
		return errors.Join(s.awaitHealthy(), s.checkRestartedOnce(r))
	}
}

// ofNode returns a fault that no restart ends.
func ofNode(harm ailment) func(*faultRun, *podRunner) error {
	return func(s *faultRun, r *podRunner) error {
		defer s.cureNode(r)
		if err := s.harmNode(r, harm); err != nil {
			return err
		}
		if onVolumes(s.world.cfg) {
			if err := s.awaitRestart(r); err != nil {
				return err
			}
		}
		if err := s.shortenGracePeriod(); err != nil { // only now: a member with a hanging disk may count as silent first
			return err
		}
		return s.awaitReplacement(r)
	}
}

// harmNode harms r, and each container that starts on its node.
func (s *faultRun) harmNode(r *podRunner, harm ailment) error {
	node := r.node()
	s.world.kubelet.setFault(func(k *nodeFaults) { k.ailments[node] = harm })
	return harm(r)
}

func (s *faultRun) cureNode(r *podRunner) {
	node := r.node()
	s.world.kubelet.setFault(func(k *nodeFaults) { delete(k.ailments, node) })
}

// catchAilment applies the ailment of the node, if it has one, to the container that has just started.
func (r *podRunner) catchAilment() {
	var harm ailment
	node := r.node()
	r.k.setFault(func(k *nodeFaults) { harm = k.ailments[node] })
	if harm == nil {
		return
	}
	if err := harm(r); err != nil {
		r.k.w.load.addFailure("apply the fault of %s to %s: %v", node, r.name, err)
	}
}

func cutFromLeader(s *faultRun, r *podRunner) error {
	leader, err := s.leader()
	if err != nil {
		return err
	}
	between := fmt.Sprintf("ip saddr { %[1]s, %[2]s } ip daddr { %[1]s, %[2]s }", r.address(), leader.address())
	return ofPod(dropPackets("input output", between))(s, r)
}

func slowLeader(s *faultRun, r *podRunner) error {
	ctx, cure := context.WithCancel(s.ctx)
	defer cure()
	if err := slowDisk(ctx)(r); err != nil {
		return err
	}
	return s.world.await(func(context.Context) error {
		leader, err := s.leader()
		if err != nil || leader == r {
			return errors.Join(err, fmt.Errorf("%s still leads", r.name))
		}
		return nil
	})
}

// slowFollower ends when the member has left the client Service and has restarted. Then it has to return.
func slowFollower(s *faultRun, r *podRunner) error {
	ctx, cure := context.WithCancel(s.ctx)
	defer cure()
	before := r.process()
	wouldBackOff := memberpod.EtcdStatus(r.currentPod()).RestartCount > 0 // after earlier faults, the restart waits for ten minutes
	err := s.harmNode(r, slowDisk(ctx))
	if err == nil {
		err = s.world.await(func(context.Context) error {
			if r.process() == before && !wouldBackOff {
				return fmt.Errorf("%s has not been restarted in its Pod", r.name)
			}
			return s.checkClients(r.name, false)
		})
	}
	s.cureNode(r)
	if cure(); err != nil {
		return err
	}
	s.endCause()
	return s.world.await(func(context.Context) error { return s.checkClients(r.name, true) })
}

// checkClients returns an error unless the client Service selects all other voters, and the named one only if it takes clients.
func (s *faultRun) checkClients(name string, takesClients bool) error {
	c, err := s.world.cluster(s.ctx)
	if err != nil {
		return err
	}
	service := &corev1.Service{}
	if err := s.world.h.kube.Get(s.ctx, client.ObjectKeyFromObject(resource.ClientService(c)), service); err != nil {
		return err
	}
	for _, r := range s.runningPods() {
		isSelected := labels.SelectorFromSet(service.Spec.Selector).Matches(labels.Set(r.currentPod().Labels))
		if isSelected != (r.name != name || takesClients) {
			return fmt.Errorf("the client Service selects %s: %t", r.name, isSelected)
		}
	}
	return nil
}

// awaitRestart waits until the member of r runs in another Pod.
func (s *faultRun) awaitRestart(r *podRunner) error {
	return s.world.await(func(ctx context.Context) error {
		for _, next := range s.runningPods() {
			if next.name == r.name && next != r {
				return nil
			}
		}
		if ids, err := s.world.readMemberIDs(ctx); err == nil && ids[r.name] == 0 {
			return traffic.Verdict("REMEDY: " + r.name + " was replaced without a restart")
		}
		return fmt.Errorf("%s has not been restarted", r.name)
	})
}

func (s *faultRun) checkRestartedOnce(r *podRunner) error {
	m := &v1alpha2.EtcdMember{}
	if err := s.world.h.kube.Get(s.ctx, client.ObjectKey{Namespace: s.world.ns, Name: r.name}, m); err != nil {
		return err
	}
	if freed := m.Spec.ClientsFreed; freed == nil || freed.Times != 1 {
		return traffic.Verdict(fmt.Sprintf("REMEDY: the restarts that free the clients of %s are %+v, want one", r.name, freed))
	}
	return nil
}

// awaitReplacement waits until the cluster is healthy without r, and requires that its successor runs on another node.
func (s *faultRun) awaitReplacement(r *podRunner) error {
	s.expectLoss(r)
	if err := s.world.await(s.checkReplaced(r.name)); err != nil {
		return err
	}
	if err := s.awaitHealthy(); err != nil {
		return err
	}
	for _, other := range s.runningPods() {
		if s.memberIDs[other.name] == 0 && other.node() == r.node() {
			return traffic.Verdict(fmt.Sprintf("REMEDY: %s replaces %s on the same node", other.name, r.name))
		}
	}
	return nil
}

func (s *faultRun) checkReplaced(name string) func(context.Context) error {
	return func(ctx context.Context) error {
		ids, err := s.world.readMemberIDs(ctx)
		if err == nil && ids[name] != 0 {
			return fmt.Errorf("%s still votes", name)
		}
		return err
	}
}
