package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// restoreOptions holds the flags and state of one invocation of "restore".
type restoreOptions struct {
	*cli.Session
	backup.LocationFlags
	kube              client.Client
	from, likeCluster string
	kind              sourceKind
	version           string
	apply, inPlace    bool
	yes               bool
	output            string
	confirmation      confirmationFlags // only for --in-place
	point             pointFlags

	snapshot *v1alpha2.EtcdSnapshot         // nil if --from is a location or a file
	file     *upload.File                   // nil unless --from is a file on this machine
	volumes  []corev1.PersistentVolumeClaim // nil unless --from names retained volumes
	cluster  *v1alpha2.EtcdCluster          // the new cluster
	model    string                         // the existing cluster whose spec was copied, if any
	notes    []string
	adjust   func(*v1alpha2.EtcdClusterSpec) // changes the copied spec; nil changes nothing

	archived          *archivedPoint   // nil unless an archive was read
	passwords         []*corev1.Secret // to create with the cluster
	mightHaveCreated  bool             // the EtcdCluster was submitted, and the API server has not clearly rejected it
	isSpecFromArchive bool             // the spec comes from the archive, so it is untrusted
	isDrill           bool             // the data and the spec come from the same running cluster

	matchesArchive func(v1alpha2.SnapshotLocation) bool // matches an archive in status.quorumLoss; nil unless --from names one
}

func (r *restoreOptions) run(ctx context.Context) error {
	r.classifySource(ctx)
	restore, err := r.restoreSource(ctx)
	if err != nil {
		return err
	}
	if r.awaitsFile(ctx) { // an interrupted run has created the cluster already: only send the file
		switch {
		case r.DryRun:
			return r.PrintDryRun("send %s to EtcdCluster %s, which waits for it", printable.Line(r.from), r.cluster.Name)
		case r.apply:
			return r.finish(ctx)
		}
	}
	if err := r.copySpec(ctx); err != nil {
		return err
	}
	r.cluster.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: restore}
	r.cluster.Spec.Standby = r.point.standby
	if r.point.standby {
		r.note("as a standby, it follows the archive, and serves no clients until it is promoted")
	}
	if r.adjust != nil {
		r.adjust(&r.cluster.Spec)
	}
	r.noteMissingProtection(r.cluster, r.model)
	if r.version != "" {
		r.cluster.Spec.Version = r.version
	}
	if err := cmp.Or(r.checkVersion(), r.checkFileFits(r.cluster)); err != nil {
		return err
	}
	if err := r.reviewRetained(ctx); err != nil {
		return err
	}
	switch {
	case r.DryRun:
		return r.dryRunCreate(ctx)
	case !r.apply:
		return r.printManifest(ctx)
	}
	if err := r.reviewSpec(ctx); err != nil {
		return err
	}
	if err := r.create(ctx); err != nil {
		return err
	}
	return r.finish(ctx)
}

// create creates the cluster and its password Secrets. It ignores Ctrl-C in between, because a rerun would not add the Secrets.
func (r *restoreOptions) create(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
	defer cancel()
	if err := r.createCluster(ctx); err != nil {
		return err
	}
	if err := r.createPasswords(ctx); err != nil {
		return fmt.Errorf("EtcdCluster %s is created, but waits for its passwords: %w", r.cluster.Name, err)
	}
	return nil
}

// dryRunCreate prints the manifest, unless the API server rejects the dry run.
func (r *restoreOptions) dryRunCreate(ctx context.Context) error {
	if err := r.createCluster(ctx); err != nil {
		return err
	}
	if err := r.CheckOnServer(func() error { return r.createPasswords(ctx) }); err != nil {
		return err
	}
	if r.DryRunMode != dryrun.Client {
		r.note("the API server would accept this cluster. Nothing was changed")
	}
	return r.printManifest(ctx)
}

func (r *restoreOptions) createCluster(ctx context.Context) error {
	created := r.cluster.DeepCopy()
	err := r.kube.Create(ctx, created)
	r.mightHaveCreated = !apierrors.IsAlreadyExists(err) && !kube.IsBlocked(err) // the response to a successful request can get lost
	switch {
	case apierrors.IsAlreadyExists(err):
		return fmt.Errorf("EtcdCluster %s already exists: %s", r.cluster.Name, r.adviseForExisting())
	case err != nil:
		return fmt.Errorf("create EtcdCluster %s: %w", r.cluster.Name, err)
	case r.DryRun:
		return nil
	}
	return remote.ConfirmInitialData(ctx, r.kube, created, cli.FieldOwner)
}

// adviseForExisting returns the advice for a user who has named a cluster that exists already.
func (r *restoreOptions) adviseForExisting() string {
	if r.point.standby {
		return "a cluster cannot become a standby, so delete it first, or use another name"
	}
	if r.kind == fromFile {
		return "use another name, because a file can only be restored into a new cluster"
	}
	if r.volumes != nil {
		return "it is not waiting for initial data, so use another name, with --from " + volumePrefix + strings.Join(pvcNames(r.volumes), ",")
	}
	from := "--from " + ui.ShellWord(r.from)
	if r.kind == fromLocation || r.kind == fromArchive {
		from = sourceFlags(*r.cluster.Spec.Bootstrap.Restore.Source, r.cluster.Spec.Bootstrap.Restore.Until)
	}
	return fmt.Sprintf("to replace its data, use: kubectl etcd restore %s --in-place %s; to keep it, restore into a cluster with "+
		"another name", r.cluster.Name, from)
}

// finish sends the file, if there is one, to the cluster that was created, and prints the result with the notes.
func (r *restoreOptions) finish(ctx context.Context) error {
	if r.file != nil {
		if err := r.sendFile(ctx); err != nil {
			return err
		}
	}
	return r.Fprintf(r.Out, "EtcdCluster %[1]s is created, and starts from %[2]s.\nFollow it with: kubectl etcd status %[1]s -w\n%[3]s",
		r.cluster.Name, r.from, r.notesText("Note: "))
}

// restoreSource returns the snapshot to start from. An EtcdCluster cannot refer to an EtcdSnapshot in another
// namespace, so in that case it returns the bucket and key of the snapshot.
func (r *restoreOptions) restoreSource(ctx context.Context) (*v1alpha2.RestoreSpec, error) {
	if r.kind == fromArchive {
		return r.archiveSource(ctx)
	}
	if r.kind == fromLocation {
		return r.namedLocation()
	}
	if err := r.CheckUnused(); err != nil {
		return nil, err
	}
	if r.kind == fromFile {
		return r.describeFile()
	}
	if r.kind == fromVolumes {
		return r.volumeSource(ctx)
	}
	return r.snapshotSource(ctx)
}

func (r *restoreOptions) snapshotSource(ctx context.Context) (*v1alpha2.RestoreSpec, error) {
	key := r.snapshotKey()
	var err error
	if r.snapshot, err = backup.GetSnapshot(ctx, r.kube, key); err != nil {
		return nil, hintAtVolumes(hintAtFile(err, r.from), r.from)
	}
	s := backup.SnapshotOf(r.snapshot)
	switch unavailable := inventory.Unavailable(r.snapshot); {
	case inventory.IsOutOfReach(r.snapshot):
		return nil, errors.New(unavailable.Message)
	case unavailable.Reason != "" && r.snapshot.DeletionTimestamp.IsZero():
		r.note("%s", unavailable.Message)
	case s.Phase != string(v1alpha2.SnapshotComplete):
		return nil, fmt.Errorf("%s is not complete: it is %s. %s", s.Name, s.Phase, s.Sentence())
	}
	if s.Verified == string(metav1.ConditionFalse) {
		return nil, r.refuseUnverified(ctx, meta.FindStatusCondition(r.snapshot.Status.Conditions, v1alpha2.ConditionVerified).Message)
	}
	if s.Artifact != nil {
		r.note("%s has %s at revision %s of %s, taken %s", s.Name, bytesize.Format(s.Artifact.SizeBytes), ui.Number(s.Artifact.Revision),
			s.Cluster, ui.Time(endOf(s)))
	}
	if !r.inPlace { // a preview has its own warning
		r.warnOfWrongData(key.Name, inventory.RecordedMark(r.snapshot))
	}
	if key.Namespace == r.cluster.Namespace {
		return &v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: key.Name}}, nil
	}
	return r.otherNamespaceLocation(key.Namespace)
}

// namedLocation returns the location that a URI names.
func (r *restoreOptions) namedLocation() (*v1alpha2.RestoreSpec, error) {
	at, err := r.Parse(r.from, nil)
	if err == nil && task.KeyOf(at) == "" {
		err = fmt.Errorf("%s is not the exact location of a snapshot: add the name of the object or file", r.from)
	}
	return &v1alpha2.RestoreSpec{Source: &at}, err
}

// refuseUnverified returns an error with the command that restores the snapshot although its verification failed. That command
// names the location instead of the EtcdSnapshot, so it also needs --like or --version.
func (r *restoreOptions) refuseUnverified(ctx context.Context, finding string) error {
	from, like, etcdVersion := r.snapshot, r.likeCluster, r.version
	if from.Namespace != r.cluster.Namespace {
		if _, err := r.otherNamespaceLocation(from.Namespace); err != nil {
			return err
		}
	} else if like == "" && r.kube.Get(ctx, types.NamespacedName{Namespace: from.Namespace, Name: from.Spec.ClusterRef.Name},
		&v1alpha2.EtcdCluster{}) == nil {
		like = from.Spec.ClusterRef.Name
	}
	command := fmt.Sprintf("kubectl etcd restore %s %s", r.cluster.Name, backup.FlagsFor(task.LocationOf(from)))
	if like != "" {
		command += " --like " + ui.ShellWord(like)
	} else if etcdVersion == "" {
		etcdVersion = r.versionFor(ctx, ptr.Deref(from.Status.Artifact, v1alpha2.SnapshotArtifact{}).EtcdVersion)
	}
	if etcdVersion != "" {
		command += " --version " + ui.ShellWord(etcdVersion)
	}
	return fmt.Errorf("the verification of %s failed, its data differs from what was saved: %s; to restore it anyway, use its location: %s",
		from.Name, finding, command)
}

// otherNamespaceLocation returns the location of a snapshot in another namespace.
func (r *restoreOptions) otherNamespaceLocation(namespace string) (*v1alpha2.RestoreSpec, error) {
	at := task.LocationOf(r.snapshot)
	if at.PVC != nil {
		return nil, fmt.Errorf("%s is on PVC %s in namespace %s, which Pods in other namespaces cannot mount: copy the file to a "+
			"bucket first",
			r.snapshot.Name, at.PVC.ClaimName, namespace)
	}
	for _, name := range task.SecretsOf(at) {
		r.note("Secret %s must also exist in namespace %s, with the same content as in %s", name, r.cluster.Namespace, namespace)
	}
	return &v1alpha2.RestoreSpec{Source: &at}, nil
}

func endOf(s backup.Snapshot) time.Time {
	if s.EndedAt != nil {
		return s.EndedAt.Time
	}
	return s.CreatedAt.Time
}

func (r *restoreOptions) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// copySpec gives the new cluster the spec of the one in --like, or of the one that the snapshot was taken from. Without such a cluster,
// it uses minimalSpec.
func (r *restoreOptions) copySpec(ctx context.Context) error {
	var key types.NamespacedName
	if r.likeCluster != "" {
		key = r.namedCluster()
	} else if r.snapshot != nil {
		key = types.NamespacedName{Namespace: r.snapshot.Namespace, Name: r.snapshot.Spec.ClusterRef.Name}
	}
	if key.Name == "" && r.archived != nil {
		return r.useArchivedSpec(ctx)
	}
	if key.Name == "" {
		return r.minimalSpec(ctx)
	}
	model := &v1alpha2.EtcdCluster{}
	err := r.kube.Get(ctx, key, model)
	switch {
	case apierrors.IsNotFound(err) && r.likeCluster == "":
		r.note("EtcdCluster %s does not exist any more, so this spec has only the version and size from the snapshot: add the other settings",
			key.Name)
		return r.minimalSpec(ctx)
	case apierrors.IsNotFound(err):
		return remote.ClusterNotFound(ctx, r.kube, key)
	case err != nil:
		return fmt.Errorf("get EtcdCluster: %w", err)
	}
	r.takeSpec(model)
	r.model = model.Name
	r.note("the spec is copied from %s", key.Name)
	r.limitToSource(ctx, model)
	r.noteSecrets(r.cluster)
	return nil
}

// takeSpec copies the spec of model, except for fields that apply only to that cluster.
func (r *restoreOptions) takeSpec(model *v1alpha2.EtcdCluster) {
	key := client.ObjectKeyFromObject(model)
	r.cluster.Spec = *model.Spec.DeepCopy()
	r.cluster.Spec.Storage = intent.StorageForRestore(model)
	r.cluster.Spec.Version = intent.WantedVersion(model)
	r.cluster.Spec.ExposeWithoutAuthentication = intent.ExposesWithoutAuthentication(model)
	r.cluster.Spec.Recovery = nil
	r.cluster.Spec.Join = nil
	if n := r.cluster.Spec.Replicas; n != nil && *n == 0 {
		r.cluster.Spec.Replicas = nil
		r.note("%s is paused; the new cluster has the default number of members", key.Name)
	}
	if key != client.ObjectKeyFromObject(r.cluster) {
		r.separateFrom(key.Name)
	}
}

// noteSecrets adds notes about Secrets in the copied spec that may not fit the new cluster: certificates for the DNS names of the old
// cluster, and a root password that differs from the one in the snapshot.
func (r *restoreOptions) noteSecrets(model *v1alpha2.EtcdCluster) {
	if tls := model.Spec.TLS; tls != nil {
		var secrets []string
		if tls.Client != nil && tls.Client.ServerSecretRef != nil {
			secrets = append(secrets, tls.Client.ServerSecretRef.Name)
		}
		if tls.Peer != nil && tls.Peer.SecretRef != nil {
			secrets = append(secrets, tls.Peer.SecretRef.Name)
		}
		for _, secret := range secrets {
			r.note("Secret %s must have a certificate that covers *.%s.%s.svc", secret, identity.HeadlessServiceOf(r.cluster), r.cluster.Namespace)
		}
	}
	keepsRoot := r.kind != fromArchive && r.kind != fromVolumes
	if intent.RootLoginOf(model) == v1alpha2.RootWithPassword && keepsRoot {
		r.note("users and passwords come from the snapshot: Secret %s must have the password that root had then",
			model.Spec.Auth.RootCredentialsSecretRef.Name)
	}
}

// minimalSpec derives a minimal spec from the data source. The source may have required certificates, so this spec does.
func (r *restoreOptions) minimalSpec(ctx context.Context) error {
	spec := &r.cluster.Spec
	if r.volumes != nil {
		return r.specForVolumes()
	}
	r.requireCertificates(unknownAccess)
	if r.file != nil {
		return r.specForFile(ctx)
	}
	if r.snapshot == nil || r.snapshot.Status.Artifact == nil {
		if r.version == "" {
			return errors.New("the version of etcd in this snapshot is unknown: add --version VERSION, or --like CLUSTER " +
				"to copy the spec of a cluster; an archive prefix needs a trailing slash")
		}
		r.note("the size of the snapshot is unknown: set storage.size as in the old cluster; the default is 1Gi")
		return nil
	}
	artifact := r.snapshot.Status.Artifact
	spec.Version = remote.ListedImages(ctx, r.kube).Closest(artifact.EtcdVersion)
	upload.SizeCluster(spec, artifact.SizeBytes)
	return nil
}

// versionFor returns the version for a new cluster with data of clusterVersion. It prefers a patch that the operator lists.
func (r *restoreOptions) versionFor(ctx context.Context, clusterVersion string) string {
	return remote.ListedImages(ctx, r.kube).NewestOr(upload.VersionFor(clusterVersion))
}

// checkVersion returns an error if the new cluster would run an older minor version of etcd than the snapshot comes from.
func (r *restoreOptions) checkVersion() error {
	sourceVersion := ""
	switch {
	case r.file != nil:
		sourceVersion = r.file.ClusterVersion
	case r.archived != nil:
		sourceVersion = r.archived.Record.Artifact.EtcdVersion
	case r.snapshot != nil && r.snapshot.Status.Artifact != nil:
		sourceVersion = r.snapshot.Status.Artifact.EtcdVersion
	}
	taken, known := etcdversion.Parse(sourceVersion)
	if !known {
		return nil // the operator checks the snapshot itself
	}
	runs, known := etcdversion.Parse(r.cluster.Spec.Version)
	if !known || runs.String() != r.cluster.Spec.Version {
		return fmt.Errorf("%q is not a version of etcd, such as %s", r.cluster.Spec.Version, etcdversion.Newest())
	}
	if runs.LessMinor(taken) {
		return fmt.Errorf("etcd %s cannot read a snapshot of etcd %s: use --version %s or newer", runs, taken, taken)
	}
	return nil
}

// notesText returns the notes, each on one line that starts with prefix. A second line would not be a comment in a manifest.
func (r *restoreOptions) notesText(prefix string) string {
	var out strings.Builder
	for _, remark := range r.notes {
		out.WriteString(prefix + printable.Line(remark) + ".\n")
	}
	return out.String()
}

func (r *restoreOptions) printManifest(ctx context.Context) error {
	if err := r.kube.Get(ctx, client.ObjectKeyFromObject(r.cluster), &v1alpha2.EtcdCluster{}); err == nil {
		r.note("EtcdCluster %s already exists: to replace its data, add --in-place instead; to keep it, use another name",
			r.cluster.Name)
	}
	var err error
	if r.output == "yaml" {
		_, err = fmt.Fprint(r.Out, r.notesText("# ")+r.warningsText("# "))
	} else {
		_, err = fmt.Fprint(r.ErrOut, r.notesText("Note: ")+r.warningsText(""))
	}
	if err != nil {
		return err
	}
	return r.PrintManifestAs(r.kube, r.cluster, r.output)
}
