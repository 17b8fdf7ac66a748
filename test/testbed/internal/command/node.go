package command

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/test/testbed/internal/cluster"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
)

// onNode creates a command that acts on one node.
func (o *options) onNode(use, short string, do func(context.Context, *cluster.Cluster, string) error) *cobra.Command {
	return o.onOne(use+" NODE", short, do)
}

// onOne creates a command that acts on the object named by its only argument.
func (o *options) onOne(use, short string, do func(context.Context, *cluster.Cluster, string) error) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := needRoot(); err != nil {
				return err
			}
			c, err := o.cluster()
			if err != nil {
				return err
			}
			return do(cmd.Context(), c, args[0])
		},
	}
}

func newKillNode(o *options) *cobra.Command {
	return o.onNode("kill-node", "Stop a node at once, as a power loss does",
		func(ctx context.Context, c *cluster.Cluster, name string) error { return c.KillNode(ctx, name) })
}

func newRestoreNode(o *options) *cobra.Command {
	var wipe bool
	cmd := o.onNode("restore-node", "Start a killed node again with its state",
		func(ctx context.Context, c *cluster.Cluster, name string) error {
			return c.RestoreNode(ctx, name, wipe)
		})
	cmd.Flags().BoolVar(&wipe, "wipe", false, "start without state and Pods, like a reinstalled node; folders of volumes remain")
	return cmd
}

func newPartition(o *options) *cobra.Command {
	var fromHost bool
	cmd := o.onNode("partition", "Disconnect a node from the network; its Pods keep running",
		func(ctx context.Context, c *cluster.Cluster, name string) error {
			return c.Partition(ctx, name, fromHost)
		})
	cmd.Flags().BoolVar(&fromHost, "from-host", false,
		"disconnect it only from the host, which runs the control plane and DNS; other nodes still reach it")
	return cmd
}

func newHeal(o *options) *cobra.Command {
	return o.onNode("heal", "Reconnect a disconnected node",
		func(ctx context.Context, c *cluster.Cluster, name string) error { return c.Heal(ctx, name) })
}

func newStop(o *options) *cobra.Command {
	var wipe bool
	cmd := o.onOne("stop COMPONENT", "Kill a program of the control plane, such as kube-apiserver, or an add-on",
		func(ctx context.Context, c *cluster.Cluster, name string) error {
			return c.StopComponent(ctx, name, wipe)
		})
	cmd.Flags().BoolVar(&wipe, "wipe", false,
		"also remove the data of an add-on: the CRDs of cert-manager or vpa with all their objects, or the buckets of s3")
	return cmd
}

func newStart(o *options) *cobra.Command {
	return o.onOne("start COMPONENT", "Start a stopped program of the control plane, with its state, or an add-on",
		func(ctx context.Context, c *cluster.Cluster, name string) error { return c.StartComponent(ctx, name) })
}

func newNodeExec(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use: "node-exec NODE -- COMMAND...", Short: "Run a command inside a node", Args: cobra.MinimumNArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := needRoot(); err != nil {
				return err
			}
			c, err := o.cluster()
			if err != nil {
				return err
			}
			id, err := c.Running(args[0])
			if err != nil {
				return err
			}
			command := args[1:]
			if command[0] == "--" { // cobra passes it on, because it stops parsing flags after the node's name
				command = command[1:]
			}
			return node.Exec(id, command)
		},
	}
	// Flags after the node's name belong to the command that runs in the node.
	cmd.Flags().SetInterspersed(false)
	return cmd
}

func newNodeInit() *cobra.Command {
	return &cobra.Command{
		Use: node.InitCommand + " FILE", Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			n, err := node.Load(args[0])
			if err != nil {
				return err
			}
			return n.Init()
		},
	}
}
