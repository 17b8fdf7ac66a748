package command

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/test/testbed/internal/build"
	"github.com/cozystack/etcd-operator/test/testbed/internal/cluster"
	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

const upMessage = `testbed is up after %.1f s (Kubernetes %s). Use it with
  export KUBECONFIG=%s PATH=%s:$PATH
  kubectl get nodes
`

func newUp(o *options) *cobra.Command {
	var want cluster.UpOptions
	cmd := &cobra.Command{
		Use: "up", Short: "Build missing programs and start everything",
		Long: "up builds missing programs, installs missing Debian packages, and starts everything that is not running.\n" +
			"It also starts killed nodes and reconnects disconnected ones. If everything is running, it does nothing.\n" +
			"A machine can run only one testbed, so up first stops the testbed of another clone.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := needRoot(); err != nil {
				return err
			}
			if want.Nodes < 0 || want.Nodes > network.MaxNodes {
				return fmt.Errorf("cannot create %d nodes: use 1 to %d", want.Nodes, network.MaxNodes)
			}
			c, err := o.cluster()
			if err != nil {
				return err
			}
			if err := c.Up(cmd.Context(), want); err != nil {
				return err
			}
			s, err := c.Status(cmd.Context())
			if err == nil {
				_, err = fmt.Fprintf(cmd.OutOrStdout(), upMessage, c.Out.Elapsed().Seconds(), s.Kubernetes, s.Kubeconfig, c.Layout.Bin())
			}
			return err
		},
	}
	cmd.Flags().IntVar(&want.Nodes, "nodes", 0, fmt.Sprintf("number of nodes (default: the same as last time, or %d)", cluster.DefaultNodes))
	cmd.Flags().Var(&want.Profile, "profile",
		"fast, or production for Kubernetes' default timers and slow volumes (default: the same as last time, or fast)")
	cmd.Flags().StringVar(&want.Kubernetes, "kubernetes", "",
		"folder with ready-made programs of Kubernetes (default: the same as last time, or compile "+build.KubeVersion+")")
	cmd.Flags().BoolVar(&want.Network.IPv6, "ipv6", false, `give nodes, Pods and Services only IPv6 addresses (until "down --wipe")`)
	cmd.Flags().StringVar(&want.Network.Domain, "cluster-domain", "", "DNS domain (default: the same as last time, or cluster.local)")
	cmd.Flags().StringSliceVar(&want.Etcd, "etcd", []string{build.DefaultEtcd},
		"etcd versions for which nodes get images, named localhost/etcd:vVERSION; supported: "+strings.Join(build.EtcdVersions(), ", "))
	cmd.Flags().StringSliceVar(&want.With, "with", nil,
		"add-ons to start, now and at the next starts: "+strings.Join(controlplane.AddOns(), ", ")+
			" (until \"stop\" or \"down --wipe\")")
	return cmd
}

func newDown(o *options) *cobra.Command {
	var wipe bool
	cmd := &cobra.Command{
		Use: "down", Short: "Stop everything and clean up the machine",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := needRoot(); err != nil {
				return err
			}
			c, err := o.cluster()
			if err != nil {
				return err
			}
			return c.Down(cmd.Context(), wipe)
		},
	}
	cmd.Flags().BoolVar(&wipe, "wipe", false, "also remove the cluster's state, volumes and buckets, but not programs and images")
	return cmd
}

func newStatus(o *options) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use: "status", Short: "Show the state of every part; the exit code is 0 only if everything is running",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if output != "" && output != "json" {
				return fmt.Errorf("unknown output format %q: use json", output)
			}
			c, err := o.cluster()
			if err != nil {
				return err
			}
			s, err := c.Status(cmd.Context())
			if err != nil {
				return err
			}
			if output == "json" {
				e := json.NewEncoder(cmd.OutOrStdout())
				e.SetIndent("", "  ")
				err = e.Encode(s)
			} else {
				err = s.Write(cmd.OutOrStdout())
			}
			if err == nil && !s.Up {
				err = errNotUp
			}
			return err
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "", "output format: json, or a table by default")
	return cmd
}

func newBuild(o *options) *cobra.Command {
	return &cobra.Command{
		Use: "build [" + strings.Join(build.Names(), "|") + "|all]...", Short: "Build programs without starting anything",
		Long: "build compiles the given programs if their inputs have changed, and creates their images.\n" +
			"Without a name it builds what `up` needs. The name all means everything except older patch versions of etcd\n" +
			"and add-ons (" + strings.Join(controlplane.AddOns(), ", ") + "). These can be given in addition.",
		RunE: func(cmd *cobra.Command, names []string) error {
			c, err := o.cluster()
			if err != nil {
				return err
			}
			if len(names) == 0 {
				names = c.Required(build.DefaultEtcd)
			}
			if i := slices.Index(names, "all"); i >= 0 {
				names = slices.Replace(names, i, i+1, build.Basic()...)
			}
			return c.Build(cmd.Context(), names)
		},
	}
}

func newInstall(o *options) *cobra.Command {
	return &cobra.Command{
		Use: "install", Short: "Install missing Debian packages without starting anything",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := o.cluster()
			if err != nil {
				return err
			}
			if err := c.Layout.Make(); err != nil {
				return err
			}
			return c.InstallTools(cmd.Context())
		},
	}
}
