package plugin

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func verifyCommand(s *cli) *cobra.Command {
	var wait bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "verify NAME",
		Short: "Verify a snapshot by restoring it into a temporary member",
		Long: `Verify a snapshot. The operator restores it into a temporary member, with the version that it was taken from, and
compares the data with what was recorded. With --wait, the exit code is 1 unless the data matches.`,
		Example:           `  kubectl etcd snapshot verify nightly-20261121-020000 --wait`,
		Annotations:       requiresRights("`get` and `patch` on `etcdsnapshots`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.completeSnapshot,
		RunE: func(cmd *cobra.Command, args []string) error {
			kube, o, err := s.snapshot(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if o.Status.Phase != v1alpha2.SnapshotComplete {
				return fmt.Errorf("%s is not complete: %s", o.Name, snapshotOf(o).sentence())
			}
			request := s.Clock.Now().UTC().Format(time.RFC3339Nano)
			before := o.DeepCopy()
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationVerify, request)
			if err := kube.Patch(cmd.Context(), o, client.MergeFrom(before)); err != nil {
				return fmt.Errorf("request the verification: %w", err)
			}
			if !wait {
				return s.say(s.Out, "The verification of %[1]s is requested. See its result with: kubectl etcd snapshot describe %[1]s\n", o.Name)
			}
			return s.awaitVerification(cmd.Context(), kube, client.ObjectKeyFromObject(o), request, timeout)
		},
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "Wait for the result")
	cmd.Flags().DurationVar(&timeout, "timeout", time.Hour, "How long to wait with --wait")
	return cmd
}

func (s *cli) awaitVerification(
	ctx context.Context, kube client.Client, key client.ObjectKey, request string, timeout time.Duration,
) error {
	line := s.progressLine()
	defer line.end()
	var v *v1alpha2.SnapshotVerification
	activity := "waiting for the operator to begin"
	err := s.await(ctx, timeout, func() (bool, error) {
		o, err := getSnapshot(ctx, kube, key)
		if err != nil {
			return false, err
		}
		if v = o.Status.Verification; v != nil && v.Request == request && v.Outcome != "" {
			return true, nil
		}
		activity = cmp.Or(snapshotOf(o).VerificationActivity, activity)
		line.update(key.Name+": "+activity, "")
		return false, nil
	}, func() error {
		return fmt.Errorf("the verification of %s was not finished within %s, and continues: %s", key.Name, timeout, activity)
	})
	switch {
	case err != nil:
		return err
	case v.Outcome != v1alpha2.VerificationVerified:
		return fmt.Errorf("the verification of %s ended as %s: %s", key.Name, v.Outcome, v.Message)
	}
	_, err = fmt.Fprintf(s.Out, "%s is verified: %s\n", key.Name, v.Message)
	return err
}

// deleteRequest is a call of the command "snapshot delete".
type deleteRequest struct {
	*cli
	kube     client.Client
	withData bool
	yes      bool
	timeout  time.Duration
}

func deleteCommand(s *cli) *cobra.Command {
	d := &deleteRequest{cli: s}
	cmd := &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete a snapshot, and with --with-data also the stored data",
		Long: `Delete a snapshot. The stored data stays where it is, unless you add --with-data.

Without --yes, the command only shows what it would delete.`,
		Example:           `  kubectl etcd snapshot delete nightly-20261121-020000 --with-data --yes`,
		Annotations:       requiresRights("`get` and `delete` on `etcdsnapshots`; with `--with-data` also `patch`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.completeSnapshot,
		RunE: func(cmd *cobra.Command, args []string) error {
			kube, o, err := s.snapshot(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			d.kube = kube
			return d.run(cmd.Context(), o)
		},
	}
	cmd.Flags().BoolVar(&d.withData, "with-data", false, "Also delete the stored data")
	cmd.Flags().BoolVar(&d.yes, "yes", false, "Confirm the deletion")
	cmd.Flags().DurationVar(&d.timeout, "timeout", 5*time.Minute, "How long to wait for the deletion")
	return cmd
}

func (d *deleteRequest) run(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	s := snapshotOf(o)
	if !d.withData && o.Spec.DeletionPolicy == v1alpha2.SnapshotDelete {
		return fmt.Errorf("the deletionPolicy of %s is Delete, so %s would be deleted too: add --with-data, or set the policy to Retain first",
			s.Name, s.URI)
	}
	if !d.yes {
		data := "its data at " + s.URI + " would stay"
		switch {
		case d.withData:
			data = "so would its data at " + s.URI
		case s.Artifact == nil:
			data = "it has no complete data"
		}
		return fmt.Errorf("%s (%s, %s) would be deleted, and %s: add --yes to confirm", s.Name, s.Cluster, s.Phase, data)
	}
	if err := d.markForDeletion(ctx, o); err != nil {
		return err
	}
	if err := d.kube.Delete(ctx, o); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete EtcdSnapshot %s: %w", s.Name, err)
	}
	if err := d.awaitDeletion(ctx, o); err != nil {
		return err
	}
	result := fmt.Sprintf("%s is deleted. Its data stays at %s\n", s.Name, s.URI)
	switch {
	case s.Artifact == nil:
		result = s.Name + " is deleted. It had no complete data\n"
	case d.withData:
		result = fmt.Sprintf("%s and its data at %s are deleted\n", s.Name, s.URI)
	}
	_, err := fmt.Fprint(d.Out, result)
	return err
}

// markForDeletion sets the deletion policy to Delete if --with-data is given. It adds the finalizer in the same request: without it, the
// EtcdSnapshot could be gone before the operator sees that it has to delete the data.
func (d *deleteRequest) markForDeletion(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	if !d.withData || !o.DeletionTimestamp.IsZero() && o.Spec.DeletionPolicy == v1alpha2.SnapshotDelete {
		return nil
	}
	before := o.DeepCopy()
	o.Spec.DeletionPolicy = v1alpha2.SnapshotDelete
	if o.DeletionTimestamp.IsZero() {
		controllerutil.AddFinalizer(o, v1alpha2.FinalizerSnapshot)
	}
	if err := d.kube.Patch(ctx, o, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("set deletionPolicy of %s: %w", o.Name, err)
	}
	return nil
}

func (d *deleteRequest) awaitDeletion(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	line := d.progressLine()
	defer line.end()
	last, before := "", ""
	if o.DeletionTimestamp.IsZero() {
		before = snapshotOf(o).sentence()
	}
	return d.await(ctx, d.timeout, func() (bool, error) {
		current := &v1alpha2.EtcdSnapshot{}
		err := d.kube.Get(ctx, client.ObjectKeyFromObject(o), current)
		if apierrors.IsNotFound(err) || err == nil && current.UID != o.UID {
			return true, nil
		}
		if err != nil {
			return false, fmt.Errorf("get EtcdSnapshot: %w", err)
		}
		if s := snapshotOf(current); s.sentence() != before {
			last = ": " + s.Message
		}
		line.update("deleting "+o.Name+last, "")
		return false, nil
	}, func() error {
		return fmt.Errorf("EtcdSnapshot %s was not deleted within %s: it stays until the operator has deleted its stored data%s",
			o.Name, d.timeout, last)
	})
}
