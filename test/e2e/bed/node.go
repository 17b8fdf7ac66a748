package bed

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// testbed runs the testbed's command line program.
func (b *Bed) testbed(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, filepath.Join(b.home, "bin", "testbed"), append([]string{"--dir=" + b.home}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("testbed %q: %w: %s", args, err, out)
	}
	return nil
}

// KillNode stops a node at once, as a power loss does.
func (b *Bed) KillNode(ctx context.Context, node string) error {
	return b.testbed(ctx, "kill-node", node)
}

// RestoreNode starts a killed node again. Its disks are unchanged.
func (b *Bed) RestoreNode(ctx context.Context, node string) error {
	return b.testbed(ctx, "restore-node", node)
}

// ReinstallNode starts a killed node under its old name, but with empty disks. Volumes of Pods are separate folders that stay;
// Wipe empties them.
func (b *Bed) ReinstallNode(ctx context.Context, node string) error {
	return b.testbed(ctx, "restore-node", "--wipe", node)
}

// CutNode disconnects a node from the network. Its processes keep running.
func (b *Bed) CutNode(ctx context.Context, node string) error {
	return b.testbed(ctx, "partition", node)
}

// CutNodeFromHost disconnects a node from the control plane, the DNS and this program, but not from other nodes.
func (b *Bed) CutNodeFromHost(ctx context.Context, node string) error {
	return b.testbed(ctx, "partition", node, "--from-host")
}

// HealNode reverts CutNode and CutNodeFromHost.
func (b *Bed) HealNode(ctx context.Context, node string) error { return b.testbed(ctx, "heal", node) }

// StopComponent kills a program of the control plane, such as kube-apiserver, or an add-on of the testbed, such as cert-manager or the S3
// server.
func (b *Bed) StopComponent(ctx context.Context, name string) error {
	return b.testbed(ctx, "stop", name)
}

// WipeAddOn kills an add-on and removes everything that belongs to it. For cert-manager these are the CRDs and with them all
// Certificates.
func (b *Bed) WipeAddOn(ctx context.Context, name string) error {
	return b.testbed(ctx, "stop", name, "--wipe")
}

// StartComponent starts a stopped program of the control plane, or an add-on.
func (b *Bed) StartComponent(ctx context.Context, name string) error {
	return b.testbed(ctx, "start", name)
}

// OnNode runs a shell script on a node. Volumes have the same paths there as on this machine.
func (b *Bed) OnNode(ctx context.Context, node, script string, args ...string) error {
	return b.testbed(ctx, append([]string{"node-exec", node, "--", "sh", "-euc", script, "sh"}, args...)...)
}

// RestoreImage loads an image into a node again after it was removed. The name is that of the archive in the testbed's images
// folder.
func (b *Bed) RestoreImage(ctx context.Context, node, name string) error {
	return b.OnNode(ctx, node, `ctr -n k8s.io images import "$1"`, filepath.Join(b.home, "images", name+".tar"))
}

// NodeReady reports whether a node is Ready. A missing node is not ready.
func (b *Bed) NodeReady(ctx context.Context, node string) (bool, error) {
	n := &corev1.Node{}
	if err := b.Get(ctx, client.ObjectKey{Name: node}, n); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	return slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	}), nil
}

// NodeFree reports whether a node has no taints. Kubernetes removes the taints of a lost node shortly after it is ready again.
func (b *Bed) NodeFree(ctx context.Context, node string) (bool, error) {
	n := &corev1.Node{}
	if err := b.Get(ctx, client.ObjectKey{Name: node}, n); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	return len(n.Spec.Taints) == 0, nil
}

// DeleteNode deletes the Node object. The node's kubelet would recreate it if it were running.
func (b *Bed) DeleteNode(ctx context.Context, node string) error {
	return client.IgnoreNotFound(b.Delete(ctx, &corev1.Node{Name: node}))
}

// TaintOutOfService adds the taint with which administrators confirm that a node is shut down and writes nothing any more.
func (b *Bed) TaintOutOfService(ctx context.Context, node string) error {
	return b.changeNode(ctx, node, func(n *corev1.Node) {
		n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{
			Key: corev1.TaintNodeOutOfService, Value: "nodeshutdown", Effect: corev1.TaintEffectNoExecute,
		})
	})
}

// UntaintOutOfService reverts TaintOutOfService.
func (b *Bed) UntaintOutOfService(ctx context.Context, node string) error {
	return b.changeNode(ctx, node, func(n *corev1.Node) {
		n.Spec.Taints = slices.DeleteFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeOutOfService })
	})
}

// changeNode changes a Node with an optimistic lock. The patch contains the whole list of taints, and controllers change that
// too.
func (b *Bed) changeNode(ctx context.Context, node string, change func(*corev1.Node)) error {
	for {
		n := &corev1.Node{}
		if err := b.Get(ctx, client.ObjectKey{Name: node}, n); err != nil {
			return client.IgnoreNotFound(err)
		}
		before := client.MergeFromWithOptions(n.DeepCopy(), client.MergeFromWithOptimisticLock{})
		change(n)
		err := b.Patch(ctx, n, before)
		if err == nil || ctx.Err() != nil || !conflict(err) {
			return err
		}
	}
}
