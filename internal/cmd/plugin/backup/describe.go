package backup

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

func describeCommand(s *cli.Session) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:               "describe NAME",
		Short:             "Show one snapshot: its location, its content, and whether it was verified",
		Example:           `  kubectl etcd snapshot describe nightly-20261121-020000`,
		Annotations:       cli.RequiresPermissions("`get` on `etcdsnapshots`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: CompleteSnapshot(s),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, o, err := readSnapshot(cmd.Context(), s, args[0])
			if err != nil {
				return err
			}
			described := SnapshotOf(o)
			text := func(p ui.Page) string { return described.Text(p, s.Clock.Now()) }
			return s.Print(cli.Result{Text: text, Object: described}, output)
		},
	}
	cli.OutputFlag(cmd, &output, "text", "json", "yaml")
	return cmd
}

// readSnapshot gets the EtcdSnapshot with this name, and returns the client that has read it.
func readSnapshot(ctx context.Context, s *cli.Session, name string) (client.Client, *v1alpha2.EtcdSnapshot, error) {
	kube, err := s.Kubernetes()
	if err != nil {
		return nil, nil, err
	}
	namespace, err := s.Namespace()
	if err != nil {
		return nil, nil, err
	}
	o, err := GetSnapshot(ctx, kube, types.NamespacedName{Namespace: namespace, Name: cli.TrimKind(name, "etcdsnapshot", "etcds")})
	return kube, o, err
}

// GetSnapshot reads an EtcdSnapshot. If it does not exist, the error says how to list those that do.
func GetSnapshot(ctx context.Context, from client.Reader, key types.NamespacedName) (*v1alpha2.EtcdSnapshot, error) {
	o := &v1alpha2.EtcdSnapshot{}
	err := from.Get(ctx, key, o)
	if apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("no EtcdSnapshot %q in namespace %q: list them with kubectl etcd snapshot list", key.Name, key.Namespace)
	}
	if err != nil {
		return nil, fmt.Errorf("get EtcdSnapshot: %w", err)
	}
	return o, nil
}
