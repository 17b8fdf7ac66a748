package certificate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

// application is a client that requests its certificate with a Secret. The Secret names the cluster in a label and belongs to the user: the
// operator only writes the certificate into it and never deletes it.
type application struct {
	secret      *corev1.Secret
	name        string // the common name for the certificate: from an annotation, which may be empty, otherwise the name of the Secret
	isElsewhere bool   // it is in another namespace than the cluster
	writeErr    error  // why the Secret could not be written in this reconcile
}

// maxCommonNameLength is the limit of X.509.
const maxCommonNameLength = 64

// readApplications reads the Secrets that request a certificate of the cluster, and to which it consents. All applications come from here.
// names lists those of the cluster's namespace, and cachedNames those of others: the operator may not be allowed to list all namespaces.
func (s *clusterState) readApplications(ctx context.Context, names, cachedNames, apiReader client.Reader) error {
	key := client.ObjectKeyFromObject(s.cluster)
	own, err := listRequests(ctx, names, key, client.InNamespace(key.Namespace),
		client.MatchingLabels{v1alpha2.LabelClientCertificateOf: key.Name})
	if err != nil {
		return err
	}
	others, err := listRequestsFromElsewhere(ctx, cachedNames, key)
	if err != nil {
		return err
	}
	for _, listed := range slices.Concat(own, others) {
		if intent.ApplicationRefusal(s.cluster, &listed) != "" {
			continue
		}
		secret, err := readRequest(ctx, apiReader, client.ObjectKeyFromObject(&listed), key)
		if err != nil {
			return err
		}
		if secret != nil && intent.ApplicationRefusal(s.cluster, secret) == "" {
			a := &application{secret: secret, name: intent.RequestedName(secret), isElsewhere: secret.Namespace != key.Namespace}
			s.applications = append(s.applications, a)
		}
	}
	return nil
}

// listRequests returns the Secrets that match the options and name the cluster, sorted.
func listRequests(
	ctx context.Context, names client.Reader, cluster client.ObjectKey, options ...client.ListOption,
) ([]metav1.PartialObjectMetadata, error) {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("SecretList"))
	if err := names.List(ctx, list, options...); err != nil {
		return nil, fmt.Errorf("list Secrets of applications: %w", err)
	}
	slices.SortFunc(list.Items, func(a, b metav1.PartialObjectMetadata) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return slices.DeleteFunc(list.Items, func(o metav1.PartialObjectMetadata) bool { return intent.RequestedCluster(&o) != cluster }), nil
}

// readRequest returns nil unless the Secret still names the cluster. Secrets of the operator are ignored, even with that label.
func readRequest(ctx context.Context, apiReader client.Reader, key, cluster client.ObjectKey) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	if err := apiReader.Get(ctx, key, secret); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("get Secret %s: %w", key, err)
	}
	requests := intent.RequestedCluster(secret) == cluster && secret.Labels[v1alpha2.LabelClusterUID] == ""
	if !requests || secret.DeletionTimestamp != nil {
		return nil, nil
	}
	return secret, nil
}

// key identifies the application in plane.certificates, which also has the names of members as keys. The prefix is needed because the
// Secret may have the same name as a member.
func (a *application) key() string {
	if a.isElsewhere {
		return "Secret " + a.secret.Namespace + "/" + a.secret.Name
	}
	return "Secret " + a.secret.Name
}

// holdsForeignData reports whether the Secret contains a certificate, key or CA that the operator has not written.
func (a *application) holdsForeignData() bool {
	if _, issued := a.secret.Annotations[v1alpha2.AnnotationCertificate]; issued {
		return false
	}
	return len(a.secret.Data[pki.ChainEntry])+len(a.secret.Data[pki.PrivateKeyEntry])+len(a.secret.Data[pki.BundleEntry]) > 0
}

func (a *application) isImmutable() bool { return a.secret.Immutable != nil && *a.secret.Immutable }

// secretProblem returns why the Secret cannot get a certificate, or "" if it can.
func (a *application) secretProblem() string {
	switch {
	case a.isImmutable():
		return "the Secret is immutable"
	case a.holdsForeignData():
		return "the Secret already contains a certificate, key or CA, which the operator does not overwrite: use an empty Secret"
	case len(a.name) > maxCommonNameLength:
		return fmt.Sprintf("the common name has %d characters, but may have at most %d", len(a.name), maxCommonNameLength)
	case strings.ContainsFunc(a.name, func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsPrint(r) }):
		return "the common name contains characters that are not printable ASCII"
	}
	return ""
}

// clientApplications returns the applications, except those whose Secret has foreign data. The peer plane has none.
func (p *plane) clientApplications() []*application {
	if p.kind != identity.ClientPlane {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.applications), (*application).holdsForeignData)
}

func (p *plane) findApplication(key string) *application {
	i := slices.IndexFunc(p.clientApplications(), func(a *application) bool { return a.key() == key })
	if i < 0 {
		return nil
	}
	return p.clientApplications()[i]
}

// buildApplicationClient describes an application for trust.Next. It does so even if the application cannot get a new certificate: the
// CA of its current certificate has to stay trusted as long as the application depends on it.
func (p *plane) buildApplicationClient(a *application) trust.Client {
	var offers []offer
	if p.refusalReason(a) == "" {
		offers = p.source.clientOffers
	}
	c := p.buildTrustClient(a.key(), offers)
	if stored := p.certificates[a.key()]; stored.usable && stored.material.Leaf().Subject.CommonName != a.name {
		c.Given.Renew = p.now
	}
	return c
}

// commonName returns the common name for the certificate of a client: the operator or an application.
func (p *plane) commonName(name string) string {
	if a := p.findApplication(name); a != nil {
		return a.name
	}
	return rootUser
}

// refusalReason returns why an application gets no certificate. It is empty if it gets one.
func (p *plane) refusalReason(a *application) string {
	if why := a.secretProblem(); why != "" {
		return why
	}
	if !p.source.issues {
		return fmt.Sprintf("the operator does not issue the client certificates of %s, because spec.tls.client.auto is not set: "+
			"request a client certificate from the issuer of the cluster's other certificates", p.cluster.Name)
	}
	return ""
}

// updateApplicationTrust returns the step that writes the decided CAs into the first Secret of an application that lacks them.
func (p *plane) updateApplicationTrust() *step {
	if !p.decided {
		return nil
	}
	for _, a := range p.clientApplications() {
		if a.isImmutable() || a.writeErr != nil {
			continue
		}
		if step := p.updateSecretTrust(p.certificates[a.key()], p.clientBundle()); step != nil {
			step.application = a
			return step
		}
	}
	return nil
}

// deliverApplicationCertificate returns the step that writes the next decided certificate for an application into its Secret.
func (p *plane) deliverApplicationCertificate() *step {
	return p.deliverFirst(func(a *application) bool { return a != nil && a.writeErr == nil })
}

// applicationProblems returns a problem for each Secret of an application that could not be written in this reconcile.
func (s *clusterState) applicationProblems() (problems []problem) {
	for _, a := range s.applications {
		if a.writeErr != nil {
			problems = append(problems, problem{v1alpha2.ReasonCertificatePending, a.writeErr.Error()})
		}
	}
	return problems
}

// recordRefusals returns the step that annotates the next Secret of an application with why it gets no certificate, or that removes an
// annotation that no longer applies.
func (p *plane) recordRefusals() *step {
	if p.kind != identity.ClientPlane {
		return nil
	}
	for _, a := range p.applications {
		why := p.refusalReason(a)
		if a.secret.Annotations[v1alpha2.AnnotationCertificateRefused] == why || a.writeErr != nil {
			continue
		}
		secret := a.secret.DeepCopy()
		delete(secret.Annotations, v1alpha2.AnnotationCertificateRefused)
		if why != "" {
			metav1.SetMetaDataAnnotation(&secret.ObjectMeta, v1alpha2.AnnotationCertificateRefused, why)
		}
		return &step{
			description: fmt.Sprintf("set the annotation %s of Secret %s to %q", v1alpha2.AnnotationCertificateRefused, secret.Name, why),
			application: a,
			run:         func(ctx context.Context, r *Reconciler) error { return r.update(ctx, secret) },
		}
	}
	return nil
}

// keepOtherData returns the issued data together with all other keys of an application's Secret.
func keepOtherData(issued, all map[string][]byte) map[string][]byte {
	data := maps.Clone(all)
	if data == nil {
		data = map[string][]byte{}
	}
	maps.Copy(data, issued)
	return data
}
