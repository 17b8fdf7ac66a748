package backup

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// deleteOptions holds the flags and clients of "snapshot delete".
type deleteOptions struct {
	*cli.Session
	kube     client.Client
	withData bool
	yes      bool
	timeout  time.Duration
}

func deleteCommand(s *cli.Session) *cobra.Command {
	d := &deleteOptions{Session: s}
	cmd := &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete a snapshot, and with --with-data also the stored data",
		Long: `Delete a snapshot. The stored data stays where it is, unless you add --with-data.

Without --yes, the command says what it would delete, and fails.`,
		Example: `  kubectl etcd snapshot delete nightly-20261121-020000 --with-data --yes`,
		Annotations: cli.RequiresPermissions("`get` and `delete` on `etcdsnapshots`; " +
			"with `--with-data` or `deletionProtection` also `patch`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: CompleteSnapshot(s),
		RunE: func(cmd *cobra.Command, args []string) error {
			api, o, err := readSnapshot(cmd.Context(), s, args[0])
			if err != nil {
				return err
			}
			d.kube = api
			return d.run(cmd.Context(), o)
		},
	}
	cmd.Flags().BoolVar(&d.withData, "with-data", false, "Also delete the stored data")
	cmd.Flags().BoolVarP(&d.yes, "yes", "y", false, "Confirm the deletion")
	cmd.Flags().DurationVar(&d.timeout, "timeout", 5*time.Minute, "How long to wait for the deletion")
	s.DryRunFlag(cmd)
	return cmd
}

func (d *deleteOptions) run(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	s := SnapshotOf(o)
	if !d.withData && o.Spec.DeletionPolicy == v1alpha2.SnapshotDelete {
		return fmt.Errorf("the deletionPolicy of %s is Delete, so %s would be deleted too: add --with-data, or set the policy to Retain first",
			s.Name, printable.Line(s.URI))
	}
	if !d.yes || d.DryRun {
		data := "its data at " + s.URI + " would stay"
		switch {
		case d.withData:
			data = "so would its data at " + s.URI
		case s.Artifact == nil:
			data = "it has no complete data"
		}
		effect := fmt.Sprintf("%s (%s, %s) would be deleted, and %s", s.Name, s.Cluster, s.Phase, data)
		if !d.DryRun {
			return fmt.Errorf("%s: add --yes to confirm", effect)
		}
		if err := d.CheckOnServer(func() error { return d.submit(ctx, o) }); err != nil {
			return err
		}
		return d.Fprintf(d.Out, "%s. Nothing was changed.\n", printable.Line(effect))
	}
	if err := d.submit(ctx, o); err != nil {
		return err
	}
	if err := d.awaitDeletion(ctx, o); err != nil {
		return err
	}
	result := fmt.Sprintf("%s is deleted. Its data stays at %s\n", s.Name, printable.Line(s.URI))
	switch {
	case s.Artifact == nil:
		result = s.Name + " is deleted. It had no complete data\n"
	case d.withData:
		result = fmt.Sprintf("%s and its data at %s are deleted\n", s.Name, printable.Line(s.URI))
	}
	_, err := fmt.Fprint(d.Out, result)
	return err
}

func (d *deleteOptions) submit(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	if err := d.markForDeletion(ctx, o); err != nil {
		return err
	}
	if err := d.deleteSnapshot(ctx, o); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete EtcdSnapshot %s: %w", o.Name, err)
	}
	return nil
}

// deleteSnapshot deletes the EtcdSnapshot. If the deletion protection policy denies that, it sets the allow-deletion annotation and
// retries. The policy guards against bulk deletions, and the user has confirmed this one snapshot.
func (d *deleteOptions) deleteSnapshot(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	err := d.kube.Delete(ctx, o)
	if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), v1alpha2.AnnotationAllowDeletion) {
		return err
	}
	before := o.DeepCopy()
	metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationAllowDeletion, "true")
	if err := d.kube.Patch(ctx, o, client.MergeFrom(before)); err != nil {
		return err
	}
	if d.DryRun { // the annotation was not stored, so the policy would deny the deletion again
		return nil
	}
	return d.kube.Delete(ctx, o)
}

// markForDeletion sets the deletion policy to Delete if --with-data is given. It adds the finalizer in the same request: without it, the
// EtcdSnapshot could be gone before the operator sees that it has to delete the data.
func (d *deleteOptions) markForDeletion(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	alreadyDeletingData := !o.DeletionTimestamp.IsZero() && o.Spec.DeletionPolicy == v1alpha2.SnapshotDelete
	if !d.withData || alreadyDeletingData {
		return nil
	}
	before := o.DeepCopy()
	o.Spec.DeletionPolicy = v1alpha2.SnapshotDelete
	if o.DeletionTimestamp.IsZero() {
		controllerutil.AddFinalizer(o, v1alpha2.FinalizerSnapshot)
	}
	if err := kube.Patch(ctx, d.kube, before, o); err != nil {
		return fmt.Errorf("set deletionPolicy of %s: %w", o.Name, err)
	}
	return nil
}

func (d *deleteOptions) awaitDeletion(ctx context.Context, o *v1alpha2.EtcdSnapshot) error {
	line := ui.NewProgress(d.ErrOut)
	defer line.End()
	last, before := "", ""
	if o.DeletionTimestamp.IsZero() {
		before = SnapshotOf(o).Sentence()
	}
	return d.Await(ctx, d.timeout, func() (bool, error) {
		current := &v1alpha2.EtcdSnapshot{}
		err := d.kube.Get(ctx, client.ObjectKeyFromObject(o), current)
		recreated := err == nil && current.UID != o.UID
		if apierrors.IsNotFound(err) || recreated {
			return true, nil
		}
		if err != nil {
			return false, fmt.Errorf("get EtcdSnapshot: %w", err)
		}
		if s := SnapshotOf(current); s.Sentence() != before {
			last = ": " + s.Message
		}
		line.Update("deleting "+o.Name+last, "")
		return false, nil
	}, func() error {
		return fmt.Errorf("EtcdSnapshot %s was not deleted within %s: it stays until the operator has deleted its stored data%s",
			o.Name, d.timeout, last)
	})
}
