package backup

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

func verifyCommand(s *cli.Session) *cobra.Command {
	var wait bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "verify NAME",
		Short: "Verify a snapshot by restoring it into a temporary member",
		Long: `Verify a snapshot. The operator restores it into a temporary member, with the version that it was taken from, and
compares the data with what was recorded. With --wait, the exit code is 1 unless the data matches.`,
		Example:           `  kubectl etcd snapshot verify nightly-20261121-020000 --wait`,
		Annotations:       cli.RequiresPermissions("`get` and `patch` on `etcdsnapshots`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: CompleteSnapshot(s),
		RunE: func(cmd *cobra.Command, args []string) error {
			kube, o, err := readSnapshot(cmd.Context(), s, args[0])
			if err != nil {
				return err
			}
			if o.Status.Phase != v1alpha2.SnapshotComplete {
				return fmt.Errorf("%s is not complete: %s", o.Name, SnapshotOf(o).Sentence())
			}
			request := s.Clock.Now().UTC().Format(time.RFC3339Nano)
			before := o.DeepCopy()
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationVerify, request)
			if err := kube.Patch(cmd.Context(), o, client.MergeFrom(before)); err != nil {
				return fmt.Errorf("request the verification: %w", err)
			}
			if s.DryRun {
				return s.PrintDryRun("verify %s", o.Name)
			}
			if !wait {
				return s.Fprintf(s.Out, "The verification of %[1]s is requested. See its result with: kubectl etcd snapshot describe %[1]s\n", o.Name)
			}
			return awaitVerification(cmd.Context(), s, kube, client.ObjectKeyFromObject(o), request, timeout)
		},
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "Wait for the result")
	cmd.Flags().DurationVar(&timeout, "timeout", time.Hour, "How long to wait with --wait")
	s.DryRunFlag(cmd)
	return cmd
}

func awaitVerification(
	ctx context.Context, s *cli.Session, kube client.Client, key client.ObjectKey, request string, timeout time.Duration,
) error {
	line := ui.NewProgress(s.ErrOut)
	defer line.End()
	var v *v1alpha2.SnapshotVerification
	activity := "waiting for the operator to begin"
	err := s.Await(ctx, timeout, func() (bool, error) {
		o, err := GetSnapshot(ctx, kube, key)
		if err != nil {
			return false, err
		}
		v = o.Status.Verification
		if v != nil && v.Request == request && v.Outcome != "" {
			return true, nil
		}
		activity = cmp.Or(SnapshotOf(o).VerificationActivity, activity)
		line.Update(key.Name+": "+activity, "")
		return false, nil
	}, func() error {
		return fmt.Errorf("the verification of %s did not finish within %s, and continues in the background: %s", key.Name, timeout, activity)
	})
	switch {
	case err != nil:
		return err
	case v.Outcome != v1alpha2.VerificationVerified:
		return fmt.Errorf("the verification of %s finished with outcome %s: %s", key.Name, v.Outcome, v.Message)
	}
	_, err = fmt.Fprintf(s.Out, "%s is verified: %s\n", key.Name, printable.Line(v.Message))
	return err
}
