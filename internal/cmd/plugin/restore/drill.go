package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// drill is "recover --drill". It copies the cluster, destroys a majority of the copy, recovers the copy, and checks that its keys are
// unchanged. The original cluster only sends a snapshot.
func (r *recoverOptions) drill(ctx context.Context) (err error) {
	if r.from != "" || r.yes || r.isSet() {
		return errors.New("--drill works on a copy of the cluster: remove --yes, --from, --force, --node-off, --expect, --valid-for and --cancel")
	}
	original := r.key
	r.key.Name += "-drill"
	if err := r.checkNoCopy(ctx); err != nil {
		return err
	}
	if err := r.checkOriginal(ctx, original); err != nil {
		return err
	}
	if r.DryRun {
		return r.previewDrill(ctx, original.Name)
	}
	restore := r.restoreOfCopy(original.Name)
	defer func() {
		if restore.mightHaveCreated { // otherwise, a cluster of that name belongs to someone else
			err = r.deleteCopy(context.WithoutCancel(ctx), err) // also after Ctrl-C
		}
	}()
	if err := r.copyCluster(ctx, original, restore); err != nil {
		return err
	}
	before, err := r.digestKeys(ctx)
	if err != nil {
		return err
	}
	const warning = "Deleting the volumes of a majority of %s. The commands below are examples: the drill deletes this copy at its end.\n"
	if err := errors.Join(r.Fprintf(r.ErrOut, warning, r.key.Name), r.destroyMajority(ctx)); err != nil {
		return err
	}
	began := r.Clock.Now()
	r.yes = true
	if err := r.run(ctx); err != nil {
		return err
	}
	took := r.Clock.Since(began)
	after, err := r.digestKeys(ctx)
	if err != nil {
		return err
	}
	if after != before {
		return fmt.Errorf("the data of the copy has changed in the recovery: it has %d keys now, and had %d before", after.Keys, before.Keys)
	}
	return r.Fprintf(r.Out, "The drill has succeeded: a copy of %s lost its quorum permanently, served again after %s, and has all %s keys.\n",
		original.Name, ui.Duration(took), ui.Number(after.Keys))
}

// previewDrill is the dry run of a drill. The API server can only check the creation of the copy: the other writes need that copy.
func (r *recoverOptions) previewDrill(ctx context.Context, original string) error {
	err := r.CheckOnServer(func() error {
		restore := r.restoreOfCopy(original)
		if err := restore.copySpec(ctx); err != nil {
			return err
		}
		restore.cluster.Spec.Bootstrap = nil // no snapshot was taken
		restore.cluster.Spec.Standby = false
		restore.adjust(&restore.cluster.Spec)
		return restore.createCluster(ctx)
	})
	if err != nil {
		return err
	}
	return r.PrintDryRun("copy %s to %s, destroy a majority of the copy, recover it, and delete it", original, r.key.Name)
}

// checkNoCopy returns an error unless the name of the copy is known to be free.
func (r *recoverOptions) checkNoCopy(ctx context.Context) error {
	err := r.kube.Get(ctx, r.key, &v1alpha2.EtcdCluster{})
	switch {
	case err == nil:
		return fmt.Errorf("EtcdCluster %s exists: delete it, if it is left from an earlier drill", r.key.Name)
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("get EtcdCluster %s: %w", r.key.Name, err)
	}
	return nil
}

func (r *recoverOptions) checkOriginal(ctx context.Context, original types.NamespacedName) error {
	c, err := remote.GetCluster(ctx, r.kube, original)
	if err == nil && remote.DesiredMembers(c) < 2 {
		return fmt.Errorf("--drill needs at least two members, but %s has fewer: none would be left after the loss of a majority", original.Name)
	}
	return err
}

func (r *recoverOptions) restoreOfCopy(original string) *restoreOptions {
	return &restoreOptions{
		Session: r.Session, kube: r.kube, likeCluster: original, isDrill: true, apply: true,
		cluster: &v1alpha2.EtcdCluster{Namespace: r.key.Namespace, Name: r.key.Name},
		adjust: func(spec *v1alpha2.EtcdClusterSpec) { // the copy has no clients, and leaves nothing behind
			spec.ClientService = nil
			spec.ExposeWithoutAuthentication = false
			storage.GiveUpData(spec)
		},
	}
}

// deleteCopy cleans up after a drill, and adds to failure whether the copy was deleted.
func (r *recoverOptions) deleteCopy(ctx context.Context, failure error) error {
	copied := &v1alpha2.EtcdCluster{Namespace: r.key.Namespace, Name: r.key.Name}
	if err := client.IgnoreNotFound(r.kube.Delete(ctx, copied)); err != nil {
		return errors.Join(failure, fmt.Errorf("the copy may still exist: delete EtcdCluster %s: %w", r.key.Name, err))
	}
	if unfinished, ok := errors.AsType[unfinishedError](failure); ok {
		failure = unfinished.cause
	}
	if failure != nil {
		return fmt.Errorf("the drill failed, and left no copy behind: %w", failure)
	}
	return nil
}

// copyCluster creates the copy from a snapshot, and waits until it is ready.
func (r *recoverOptions) copyCluster(ctx context.Context, original types.NamespacedName, restore *restoreOptions) error {
	dir, err := os.MkdirTemp("", "etcd-drill-")
	if err != nil {
		return fmt.Errorf("create a directory for the snapshot: %w", err)
	}
	defer os.RemoveAll(dir)
	observer, err := r.NewObserver()
	if err != nil {
		return err
	}
	o, err := observer.Observe(ctx, original)
	if err != nil {
		return err
	}
	r.timeout = optionalDuration{Duration: r.timeout.forCluster(o.Cluster), isSet: true}
	restore.from = filepath.Join(dir, "drill.db")
	if err := backup.SaveToFile(ctx, r.Session, o, o.UsableVoters(), restore.from, false); err != nil {
		return err
	}
	if err := restore.run(ctx); err != nil {
		return err
	}
	return r.awaitCopy(ctx, "is ready", func(c *v1alpha2.EtcdCluster) bool {
		return meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionReady)
	})
}

func (r *recoverOptions) awaitCopy(ctx context.Context, what string, done func(*v1alpha2.EtcdCluster) bool) error {
	return r.Await(ctx, r.timeout.Duration, func() (bool, error) {
		c, err := r.get(ctx)
		return err == nil && done(c), err
	}, func() error {
		return fmt.Errorf("wait until %s %s: timed out after %s", r.key.Name, what, r.timeout.Duration)
	})
}

// digestKeys reads all keys of the copy, and returns their digest.
func (r *recoverOptions) digestKeys(ctx context.Context) (digest etcd.KeyDigest, err error) {
	observer, err := r.NewObserver()
	if err != nil {
		return digest, err
	}
	o, err := observer.Observe(ctx, r.key)
	if err != nil {
		return digest, err
	}
	voter, err := o.AnyVoter()
	if err != nil {
		return digest, err
	}
	reader, able := etcd.SaverOf(voter)
	if !able {
		return digest, errors.New("this connection to etcd does not support reading all keys")
	}
	progress := ui.NewProgress(r.ErrOut)
	defer progress.End()
	digest, _, err = etcd.DigestKeys(ctx, reader, etcd.KeyQuery{Progress: progress.Count("Reading keys", r.Clock.Now)})
	return digest, err
}

// destroyMajority deletes the volumes of a majority of the copy. It disables the operator for the copy meanwhile: otherwise the
// operator would replace the first members before the others are gone.
func (r *recoverOptions) destroyMajority(ctx context.Context) error {
	if err := r.annotate(ctx, &v1alpha2.EtcdCluster{}, r.key.Name, v1alpha2.AnnotationReconcile, v1alpha2.ReconcileDisabled); err != nil {
		return err
	}
	var members v1alpha2.EtcdMemberList
	err := r.kube.List(ctx, &members, client.InNamespace(r.key.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: r.key.Name})
	if err != nil {
		return fmt.Errorf("list the members of the copy: %w", err)
	}
	for _, m := range members.Items[:quorum.Tolerance(len(members.Items))+1] { // of two members, one must survive
		pvc := &corev1.PersistentVolumeClaim{}
		if err := r.annotate(ctx, pvc, identity.PVCNameOf(&m), v1alpha2.AnnotationAllowDeletion, "true"); err != nil {
			return err
		}
		pod := &corev1.Pod{Namespace: m.Namespace, Name: m.Name}
		if err := errors.Join(r.kube.Delete(ctx, pvc), r.kube.Delete(ctx, pod, client.GracePeriodSeconds(0))); err != nil {
			return fmt.Errorf("destroy %s: %w", m.Name, err)
		}
	}
	if err := r.annotate(ctx, &v1alpha2.EtcdCluster{}, r.key.Name, v1alpha2.AnnotationReconcile, ""); err != nil {
		return err
	}
	return r.awaitCopy(ctx, "has lost its quorum", func(c *v1alpha2.EtcdCluster) bool {
		loss := c.Status.QuorumLoss
		return loss != nil && loss.Permanent && loss.Data != nil
	})
}

// annotate sets an annotation of an object in the namespace, or removes it if the value is empty.
func (r *recoverOptions) annotate(ctx context.Context, o client.Object, name, key, value string) error {
	if err := r.kube.Get(ctx, types.NamespacedName{Namespace: r.key.Namespace, Name: name}, o); err != nil {
		return fmt.Errorf("get %s: %w", name, err)
	}
	before := o.DeepCopyObject().(client.Object)
	annotations := o.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[key] = value
	if value == "" {
		delete(annotations, key)
	}
	o.SetAnnotations(annotations)
	if err := r.kube.Patch(ctx, o, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("annotate %s: %w", name, err)
	}
	return nil
}

// drillTimeout is how long each wait of a drill may take, unless --timeout is given.
const drillTimeout = 30 * time.Minute
