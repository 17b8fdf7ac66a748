package migrate

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// draftCluster drafts the new EtcdCluster from the old etcd and from --file, and checks it.
func (f *copier) draftCluster(ctx context.Context, key types.NamespacedName) error {
	f.draft = newDraft(key)
	spec := &f.cluster.Spec
	spec.Version = remote.ListedImages(ctx, f.api).NewestOr(upload.VersionFor(f.status.Version))
	f.inheritOptions(f.readSourcePod(ctx))
	oldQuota := cmp.Or(f.api.quotaOf(ctx, f.source, f.status), intent.Quota(spec.Options, apiresource.Quantity{}))
	f.setQuota(max(oldQuota, 2*f.status.DBSize))
	if f.authentication {
		f.enableAuth(f.source)
	}
	if err := f.mergeManifest(f.manifest); err != nil {
		return err
	}
	f.completeTLS()
	spec.Version = cmp.Or(f.version, spec.Version)
	if f.specFromFile.Options == nil || f.specFromFile.Options.QuotaBackendBytes == nil { // --file may have smaller volumes
		spec.Options.QuotaBackendBytes = new(min(f.quota(), spec.Storage.Size.Value()/2))
	}
	f.compareSettings(oldQuota)
	if f.authentication {
		f.checkRoot(ctx, f.api, f.source)
	}
	f.checkCreation(ctx, f.api)
	return nil
}

// completeTLS gives clients the TLS of the old etcd, unless --file has other settings for them. Members get mutual TLS by default.
func (f *copier) completeTLS() {
	spec := &f.cluster.Spec
	given := ptr.Deref(spec.TLS, v1alpha2.EtcdClusterTLS{})
	if given.Client == nil && (f.authentication || identity.IsSecure(f.source.Endpoint)) {
		given.Client = f.enableClientTLS(f.source)
		spec.TLS = &given
	}
}

// compareTLS says how the connections of clients have to change.
func (f *copier) compareTLS() {
	clients := ptr.Deref(f.cluster.Spec.TLS, v1alpha2.EtcdClusterTLS{}).Client
	isSecure := identity.IsSecure(f.source.Endpoint)
	switch {
	case clients == nil:
	case !isSecure && !clients.AcceptPlaintext:
		f.note("the new cluster rejects clients without TLS: to admit them, set tls.client.acceptPlaintext in --file")
	case isSecure && clients.Auto != nil:
		f.note("the new cluster has a new CA: clients must trust it")
	}
}

// compareAccess says which clients the new cluster admits. It refuses to drop client certificates unless --file asks for that.
func (f *copier) compareAccess() {
	c := f.cluster
	clients := ptr.Deref(c.Spec.TLS, v1alpha2.EtcdClusterTLS{}).Client
	hadCertificates := identity.IsSecure(f.source.Endpoint) && f.source.HasCertificate()
	_, mutual := intent.WantsTLS(c, identity.ClientPlane)
	switch {
	case hadCertificates && !mutual && clients.Auto == nil && !c.Spec.ExposeWithoutAuthentication:
		f.refuse("the old etcd is used with a client certificate, and the new cluster would require none: in --file, set " +
			"tls.client.operatorClientSecretRef or certManager.operatorClientIssuerRef, or accept that with exposeWithoutAuthentication")
	case hadCertificates && mutual && clients.Auto != nil && clients.AdditionalCASecretRef == nil:
		f.note("clients need certificates of the new CA: to accept their present ones, set tls.client.additionalCASecretRef in --file")
	case intent.StartsIsolated(c):
		f.note("%s in --file", intent.IsolationNotice(c))
	}
}

// readSourcePod returns the settings of the old member, or nil if it has no Pod that the user may read.
func (f *copier) readSourcePod(ctx context.Context) *settings {
	host, _ := splitURL(f.source.Endpoint)
	key, isPod := podOfHost(host)
	pod := &corev1.Pod{}
	if !isPod || f.api.Get(ctx, key, pod) != nil {
		return nil
	}
	found, _ := f.api.readSettings(ctx, pod) // on an error, inheritOptions notes that the flags are unknown
	return found
}

func (f *copier) compareSettings(oldQuota int64) {
	desired, known := etcdversion.Parse(f.cluster.Spec.Version)
	if old, _ := etcdversion.Parse(f.status.Version); known && desired.LessMinor(old) {
		f.refuse("etcd %s cannot read the data of %s: use a version of at least %s", desired, old, old.MinorString())
	}
	switch {
	case !model.FitsQuota(f.status.DBSize, f.quota()):
		f.refuse("a database of %d MiB does not fit the quota of %d MiB: raise storage.size and options.quotaBackendBytes in --file",
			f.status.DBSize>>20, f.quota()>>20)
	case f.quota() < oldQuota:
		f.note("the quota shrinks from %d MiB to %d MiB", oldQuota>>20, f.quota()>>20)
	}
	f.notes = append(f.notes, spaceWarnings(f.quota(), &f.cluster.Spec)...)
	f.compareTLS()
	f.compareAccess()
}

func (f *copier) printPlan() error {
	if err := f.printObstacles(f.Out); err != nil {
		return err
	}
	fmt.Fprintf(f.Out, "%s  etcd %s, revision %d, %s\n", f.source.Endpoint, f.status.Version, f.status.Revision,
		bytesize.Format(f.status.DBSize))
	fmt.Fprintf(f.Out, "  1. save a snapshot\n  2. create EtcdCluster %s with etcd %s from it\n  3. compare all keys without a lease\n",
		f.to, f.cluster.Spec.Version)
	if err := f.printDraft(f.Out); err != nil || f.apply {
		return err
	}
	_, err := fmt.Fprintln(f.Out, "Nothing was changed. Add --apply to copy the data. Stop the writers first: later keys are not copied.")
	return err
}
