package manager

import (
	"fmt"

	"github.com/spf13/cobra"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
)

// Command returns the command "etcd-operator manager", which runs the operator.
func Command(getenv func(string) string) *cobra.Command {
	var o Options
	cmd := &cobra.Command{
		Use:   "manager",
		Short: "Run the operator, which manages etcd clusters on Kubernetes",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.Validate(); err != nil {
				return err
			}
			ctrl.SetLogger(demoteExpectedErrors(zap.New(zap.UseFlagOptions(&o.Log))))
			cfg, err := config.GetConfig()
			if err != nil {
				return fmt.Errorf("load the Kubernetes client configuration: %w", err)
			}
			bypassProxy(cfg, getenv)
			return Run(cmd.Context(), cfg, o)
		},
	}
	o.AddFlags(cmd.Flags(), getenv)
	return cmd
}
