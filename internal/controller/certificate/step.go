package certificate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// step is one write. A reconcile decides twice, from the cache and from a live read, and writes only if both steps have the same
// description.
type step struct {
	description   string
	run           func(ctx context.Context, r *Reconciler) error
	updatesStatus bool         // the step publishes the decided CAs in status.tls; updateStatus writes them, not run
	onlyRecords   bool         // the step notes the result of a handshake, and fails if its Secret has changed
	onlyAdds      bool         // the step adds an object or publishes CAs, and replaces no certificate
	application   *application // the application whose Secret is written; nil for all other objects
}

// nameConflict is the error for an object that has a needed name and does not belong to this cluster.
type nameConflict struct {
	object            string // kind and name, for example "Secret demo-ca"
	ofPreviousCluster bool   // it belongs to a previous cluster of the same name that is still being deleted
}

func (c *nameConflict) Error() string {
	if c.ofPreviousCluster {
		return c.object + " belongs to a previous cluster of this name: waiting until it is deleted"
	}
	return c.object + " exists and does not belong to this cluster: delete it, or create the cluster under another name"
}

func (c *nameConflict) problem() problem {
	if c.ofPreviousCluster {
		return problem{v1alpha2.ReasonCertificatePending, c.Error()}
	}
	return problem{v1alpha2.ReasonNameTaken, c.Error()}
}

// nextStep returns the first write that is due, or nil. It calls a list of methods, each of which returns its next write for a plane
// (client or peer connections) as a step, or nil if it has nothing to do. Their order keeps connections alive:
//
//   - The certificates that members present are recorded before a decision relies on them.
//   - A CA bundle exists before status.tls names it.
//   - Clients can read a CA before status.tls starts its grace period.
//   - Members get certificates signed by a CA only after that.
//   - Certificates of members do not wait for Secrets of applications, which users can protect against changes.
func nextStep(s *clusterState, planes []*plane) *step {
	if intent.IsDisabled(s.cluster) {
		return nil
	}
	for _, due := range []func(*plane) *step{
		func(p *plane) *step { return p.source.firstStep },
		(*plane).recordPresentedCertificates,
		(*plane).createBundle,
		unlessOrphansServe((*plane).updateClientTrust),
		(*plane).deliverCertificate,
		unlessOrphansServe((*plane).updateApplicationTrust),
		(*plane).publishBundle,
		unlessOrphansServe((*plane).deliverApplicationCertificate),
		(*plane).recordRefusals,
		(*plane).updateMemberTrust,
		func(p *plane) *step { return p.source.lastStep },
	} {
		for _, p := range planes {
			if step := due(p); step != nil {
				return step
			}
		}
	}
	return cmp.Or(s.retainCAs(), s.deleteUnneeded(planes), s.updateMetadata())
}

// recordPresentedCertificates writes into the certificate Secret of a member which certificate the member presents.
func (p *plane) recordPresentedCertificates() *step {
	for _, m := range p.members {
		presented, stored := m.presentedCertificates[p.kind], p.certificates[m.name]
		if presented == nil || stored.secret == nil || stored.hasRecorded(presented) {
			continue
		}
		secret := stored.recordPresented(stored.presentedChain(presented))
		return &step{
			description: fmt.Sprintf("record that member %s presents certificate %s on %s connections", m.name, certificateID(presented), p.kind),
			onlyRecords: true,
			run:         func(ctx context.Context, r *Reconciler) error { return r.update(ctx, secret) },
		}
	}
	return nil
}

// createBundle creates the ConfigMap with the CAs that members have to be started with. A corrupt one is deleted first.
func (p *plane) createBundle() *step {
	if !p.decided {
		return nil
	}
	bundle := p.memberBundle()
	hash := bundle.Hash()
	if _, exists := p.readBundle(p.kind, hash); exists {
		return nil
	}
	if broken := p.bundles[p.kind][hash]; broken != nil {
		return deleteStep(broken, "ConfigMap")
	}
	m := resource.TrustConfigMap(p.cluster, p.kind, hash, string(bundle.PEM()))
	return &step{
		description: "create ConfigMap " + m.Name, onlyAdds: true,
		run: func(ctx context.Context, r *Reconciler) error { return r.create(ctx, m) },
	}
}

// updateClientTrust writes the decided CAs where clients read them: into the operator's Secrets and the ConfigMap <cluster>-connection.
func (p *plane) updateClientTrust() *step {
	if !p.decided {
		return nil
	}
	if p.source.maintain != nil {
		if step := p.source.maintain(p); step != nil {
			return step
		}
	}
	if step := p.updateSecretTrust(p.certificates[p.operatorSecret()], p.clientBundle()); step != nil {
		return step
	}
	return p.updateConnectionTrust()
}

// updateMemberTrust writes the decided CAs into the Secrets of members. Current Pods mount the CAs from a ConfigMap instead. The copy is
// for a return to version 0.5 of the operator, whose Pods read the CAs from these Secrets.
func (p *plane) updateMemberTrust() *step {
	if !p.decided {
		return nil
	}
	for _, m := range p.members {
		if step := p.updateSecretTrust(p.certificates[m.name], p.memberBundle()); step != nil {
			return step
		}
	}
	return nil
}

func (p *plane) updateSecretTrust(stored certificateSecret, bundle pki.Bundle) *step {
	text := bundle.PEM()
	if stored.secret == nil || !stored.usable || string(stored.secret.Data[pki.BundleEntry]) == string(text) {
		return nil
	}
	secret := stored.secret.DeepCopy()
	secret.Data[pki.BundleEntry] = text
	return &step{
		description: "publish CAs " + p.decision.Bundle.Short() + " in Secret " + secret.Name,
		run:         func(ctx context.Context, r *Reconciler) error { return r.update(ctx, secret) },
	}
}

// updateConnectionTrust writes the decided CAs into the ConfigMap <cluster>-connection. The connection controller writes everything else
// in it. The CAs are written here because they must be there before the grace period of clients starts.
func (p *plane) updateConnectionTrust() *step {
	text := string(p.clientBundle().PEM())
	if p.kind != identity.ClientPlane || p.connection == nil || p.connection.Data[pki.BundleEntry] == text {
		return nil
	}
	m := p.connection.DeepCopy()
	if m.Data == nil {
		m.Data = map[string]string{}
	}
	m.Data[pki.BundleEntry] = text
	return &step{
		description: "publish CAs " + p.decision.Bundle.Short() + " in ConfigMap " + m.Name,
		run:         func(ctx context.Context, r *Reconciler) error { return r.update(ctx, m) },
	}
}

// publishBundle writes the decided CAs into status.tls. The cluster controller starts members with them, and their grace period starts.
func (p *plane) publishBundle() *step {
	if !p.decided || p.isBundlePublished() {
		return nil
	}
	return &step{
		description: fmt.Sprintf("publish CA bundle %s for %s connections in status.tls", p.memberBundle().Hash(), p.kind), updatesStatus: true,
		onlyAdds: p.recordedStatus(p.kind).Bundle == "",
		run:      func(context.Context, *Reconciler) error { return nil },
	}
}

func (p *plane) isBundlePublished() bool {
	bundle := p.memberBundle()
	return p.recordedStatus(p.kind).Bundle == bundle.Hash() && slices.Equal(p.publishedFingerprints(), bundle.Fingerprints()) &&
		slices.Equal(intent.ClientsOnlyCAs(p.cluster, p.kind), bundle.Only(p.decision.ClientsOnly).Fingerprints())
}

// deliverCertificate writes the next decided certificate for a member or the operator into its Secret, once status.tls has the decided CAs.
func (p *plane) deliverCertificate() *step {
	if !p.decided || !p.isBundlePublished() {
		return nil
	}
	return p.deliverFirst(func(a *application) bool { return a == nil })
}

// deliverFirst returns the step that writes the first certificate in decision.Give whose holder mayGet accepts. mayGet receives nil if the
// holder is not an application.
func (p *plane) deliverFirst(mayGet func(*application) bool) *step {
	i := slices.IndexFunc(p.decision.Give, func(g trust.GivenLeaf) bool { return mayGet(p.findApplication(g.To)) })
	if i < 0 {
		return nil
	}
	next := p.decision.Give[i]
	o := p.offers[next.To][next.Offer]
	return &step{
		description: fmt.Sprintf("give %s %s for %s connections", next.To, o.description, p.kind),
		application: p.findApplication(next.To),
		onlyAdds:    p.certificates[next.To].secret == nil,
		run:         func(ctx context.Context, r *Reconciler) error { return p.writeCertificate(ctx, r, next.To, o) },
	}
}

// writeCertificate writes the certificate o and the decided CAs into the Secret of its holder: a member, the operator or an application.
// The certificate that a member presents stays in the Secret under another key, because the member uses it until it has loaded the new one.
func (p *plane) writeCertificate(ctx context.Context, r *Reconciler, holder string, o offer) error {
	m, err := o.material(holder, r.Random)
	if err != nil {
		return err
	}
	usages, bundle := p.verifiedUsages(), p.memberBundle()
	if holder == p.operatorSecret() || p.findApplication(holder) != nil {
		usages = pki.ClientUsages()
		bundle = p.clientBundle()
	}
	data, err := m.Data(bundle)
	if err != nil {
		return fmt.Errorf("encode the certificate for %s: %w", holder, err)
	}
	before, secret := p.certificates[holder], p.secretToWrite(holder)
	secret.Data = data
	if p.findApplication(holder) != nil {
		secret.Data = keepOtherData(data, before.secret.Data)
		delete(secret.Annotations, v1alpha2.AnnotationCertificateRefused)
	}
	if chain := before.presentedChain(nil); chain != nil && !chain[0].Equal(m.Leaf()) {
		secret.Data[previousKey] = pki.ChainPEM(chain)
	}
	secret.Annotations[v1alpha2.AnnotationCertificate] = pki.Serial(m.Leaf())
	secret.Annotations[v1alpha2.AnnotationCertificateSince] = p.sameCAsSince(before, m, usages).UTC().Format(time.RFC3339)
	if before.secret == nil {
		return r.create(ctx, secret)
	}
	return r.update(ctx, secret)
}

// sameCAsSince returns since when the holder of m has had certificates of the same CAs. If the holder had no usable certificate before, it
// cannot still present an old one, so the result is early enough for its grace period to be over.
func (p *plane) sameCAsSince(before certificateSecret, m pki.Material, usages usages) time.Time {
	trustedBy := func(m pki.Material) trust.TrustedCAs { return p.describeLeaf(m.Chain, "", usages).TrustedBy }
	switch {
	case !before.usable:
		return p.now.Add(-p.maxGrace)
	case !before.sameCAsSince.IsZero() && slices.Equal(trustedBy(before.material), trustedBy(m)):
		return before.sameCAsSince
	}
	return p.now
}

// deleteUnneeded returns the step that deletes the first object that nothing needs any more, or nil.
func (s *clusterState) deleteUnneeded(planes []*plane) *step {
	if s.isPreparingAdoption() {
		return nil // the members are not known yet
	}
	for _, p := range s.allPlanes(planes) {
		if !p.enabled && s.isPlaneInUse(p.kind) {
			continue // a member still uses TLS on this plane
		}
		if step := p.deleteUnneededOnPlane(); step != nil {
			return step
		}
	}
	return nil
}

func (p *plane) deleteUnneededOnPlane() *step {
	for _, name := range slices.Sorted(maps.Keys(p.secrets)) {
		if p.isUnneeded(name) {
			return deleteStep(p.secrets[name], "Secret")
		}
	}
	for _, hash := range slices.Sorted(maps.Keys(p.bundles[p.kind])) {
		if !p.isBundleNeeded(hash) {
			return deleteStep(p.bundles[p.kind][hash], "ConfigMap")
		}
	}
	return p.deleteUndesiredCertificates()
}

// isUnneeded reports whether a Secret belongs to this plane and nothing needs it any more.
func (p *plane) isUnneeded(name string) bool {
	switch holder := p.secrets[name].Labels[v1alpha2.LabelMember]; {
	case holder != "" && name == identity.LeafName(holder, p.kind):
		_, needed := p.certificates[holder]
		return !needed && !p.isMounted(holder)
	case name == identity.OperatorClientName(p.cluster.Name) && p.kind == identity.ClientPlane:
		return p.operatorSecret() == "" && !p.membersRequireCertificates()
	case name == identity.CASecretName(p.cluster.Name, p.kind):
		isSourceReplaced := !p.source.issues && p.isSettled() && len(p.source.problems) == 0
		return !p.enabled || isSourceReplaced
	}
	return false
}

// isMounted reports whether the Pod of a member still uses TLS on this plane. Its EtcdMember may already be gone.
func (p *plane) isMounted(member string) bool {
	return slices.ContainsFunc(p.pods, func(pod corev1.Pod) bool {
		_, secured := memberpod.PodTrust(&pod, p.cluster.Name, p.kind)
		return secured && pod.Name == member
	})
}

// membersRequireCertificates reports whether a member requires certificates of its clients, or will with its next start.
func (p *plane) membersRequireCertificates() bool {
	return slices.ContainsFunc(p.members, func(m *member) bool {
		next, _ := intent.MemberTrust(m.object, p.kind)
		has, _ := memberpod.PodTrust(m.pod, p.cluster.Name, p.kind)
		return next != "" || has != ""
	})
}

// isBundleNeeded reports whether a member is started with this CA bundle, or may be later.
func (p *plane) isBundleNeeded(hash string) bool {
	if p.enabled && (p.recordedStatus(p.kind).Bundle == hash || !p.decided || p.memberBundle().Hash() == hash) {
		return true
	}
	for _, m := range p.members {
		if next, _ := intent.MemberTrust(m.object, p.kind); next == hash {
			return true
		}
	}
	return slices.ContainsFunc(p.pods, func(pod corev1.Pod) bool {
		has, _ := memberpod.PodTrust(&pod, p.cluster.Name, p.kind)
		return has == hash
	})
}

func deleteStep(o client.Object, kind string) *step {
	return &step{description: fmt.Sprintf("delete %s %s", kind, o.GetName()), run: func(ctx context.Context, r *Reconciler) error {
		unchanged := client.Preconditions{UID: new(o.GetUID()), ResourceVersion: new(o.GetResourceVersion())}
		if err := r.Client.Delete(ctx, o, unchanged); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("delete %s %s: %w", kind, o.GetName(), err)
		}
		return nil
	}}
}

// create creates an object. The last read has found no object of this cluster with that name, so an existing one is a name conflict. The
// exception is an object that a previous cluster has left behind without an owner: create replaces it.
func (r *Reconciler) create(ctx context.Context, o client.Object) error {
	err := r.Client.Create(ctx, o)
	if apierrors.IsAlreadyExists(err) {
		existing, ok := o.DeepCopyObject().(client.Object)
		if err := r.APIReader.Get(ctx, client.ObjectKeyFromObject(o), existing); !ok || err != nil {
			return fmt.Errorf("get %s %s: %w", kindOf(o), o.GetName(), err)
		}
		labels, cluster := existing.GetLabels(), o.GetLabels()[v1alpha2.LabelCluster]
		if identity.IsPreviousOrphan(existing, cluster, types.UID(o.GetLabels()[v1alpha2.LabelClusterUID])) {
			identity.PrepareOverwrite(o, existing)
			return r.update(ctx, o)
		}
		if labels[v1alpha2.LabelCluster] == cluster && labels[v1alpha2.LabelClusterUID] == o.GetLabels()[v1alpha2.LabelClusterUID] {
			return apierrors.NewConflict(schema.GroupResource{Resource: kindOf(o)}, o.GetName(), err) // the cache does not show it yet
		}
		ofPrevious := labels[v1alpha2.LabelClusterUID] != "" && labels[v1alpha2.LabelCluster] == cluster
		return &nameConflict{fmt.Sprintf("%s %s", kindOf(o), o.GetName()), ofPrevious}
	}
	if err != nil {
		return fmt.Errorf("create %s %s: %w", kindOf(o), o.GetName(), err)
	}
	return nil
}

func (r *Reconciler) update(ctx context.Context, o client.Object) error {
	if err := r.Client.Update(ctx, o); err != nil {
		return fmt.Errorf("update %s %s: %w", kindOf(o), o.GetName(), err)
	}
	return nil
}

func kindOf(o client.Object) string {
	switch o.(type) {
	case *corev1.Secret:
		return "Secret"
	case *cmv1.Certificate:
		return "Certificate"
	}
	return "ConfigMap"
}
