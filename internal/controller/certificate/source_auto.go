package certificate

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// This file implements tls.*.auto: the operator creates a CA for each plane (client or peer connections) and issues all certificates.
//
// The CA is in a Secret of its own. After a replacement, the Secret also contains the previous CA. Until all members trust the new CA, the
// previous one issues the certificates for members that join and for renewals.

// Keys of the previous CA in that Secret.
const (
	formerChain = "previous.crt"
	formerKey   = "previous.key"
)

// rootUser is the etcd user with all permissions, and the common name of the operator's certificate.
const rootUser = "root"

// caSecret holds the CAs of one Secret.
type caSecret struct {
	secret      *corev1.Secret
	current     pki.CA
	former      *pki.CA // the previous CA; nil if there is none or it has expired
	notYetValid bool    // the clock was ahead when current was created, so its certificate cannot be used yet
}

// autoSource reads the CA from its Secret and offers certificates of it. If the Secret is missing or the CA is old, the first step of the
// reconcile creates a new CA.
func (r *Reconciler) autoSource(p *plane, durations v1alpha2.AutoCertificates) certificateSource {
	s := certificateSource{issues: true}
	name := identity.CASecretName(p.cluster.Name, p.kind)
	secret := p.secrets[name]
	if secret == nil && p.isSharedWithExternalMembers() {
		s.problems = []problem{p.missingJoinCA(name)}
		return s
	}
	if secret == nil {
		s.firstStep = p.createCA(nil, durations)
		return s
	}
	current, err := pki.ParseCA(secret.Data)
	if err != nil {
		s.problems = []problem{{v1alpha2.ReasonCertificateInvalid,
			fmt.Sprintf("Secret %s: %v; to get a new CA, delete the Secret", name, err)}}
		return s
	}
	p.warnAbout("Secret "+name, current.Warnings()...)
	a := &caSecret{secret: secret, current: current, notYetValid: p.now.Before(current.Certificate().NotBefore)}
	former, err := pki.ParseCA(map[string][]byte{pki.ChainEntry: secret.Data[formerChain], pki.PrivateKeyEntry: secret.Data[formerKey]})
	if err == nil && p.now.Before(former.Certificate().NotAfter) {
		a.former = &former
	}
	if a.isReplacementDue(p) {
		s.firstStep = p.createCA(a, durations)
	}
	s.desiredCAs = p.keepFormerClientCAs(pki.NewBundle(current.Certificate()))
	p.knownCAs = p.knownCAs.With(s.desiredCAs)
	s.addOffers(p, current, durations)
	if a.former != nil {
		p.knownCAs = p.knownCAs.With(pki.NewBundle(a.former.Certificate()))
		s.addOffers(p, *a.former, durations)
	}
	s.maintain = a.maintainSecret
	return s
}

// isSharedWithExternalMembers reports whether a join has begun with members that use TLS on this plane. They trust no new CA.
func (p *plane) isSharedWithExternalMembers() bool {
	c := p.cluster
	if !intent.IsJoining(c) || c.Status.ClusterID == "" || p.publishedCAs().Len() == 0 {
		return false
	}
	return p.kind == identity.PeerPlane || slices.ContainsFunc(c.Spec.Join.Endpoints, identity.IsSecure)
}

func (p *plane) missingJoinCA(secret string) problem {
	return problem{v1alpha2.ReasonSecretMissing, fmt.Sprintf("Secret %[1]s was deleted, and the external members trust no other CA for "+
		"%[2]s connections; with their CA in ca.crt and ca.key, run: kubectl create secret tls %[1]s -n %[3]s --cert ca.crt --key ca.key && "+
		"kubectl label secret %[1]s -n %[3]s %[4]s=%[5]s %[6]s=%[7]s",
		secret, p.kind, p.cluster.Namespace, v1alpha2.LabelCluster, p.cluster.Name, v1alpha2.LabelClusterUID, p.cluster.UID)}
}

// parseCAs returns the CAs in a Secret, the current one before the previous one. It skips what does not parse.
func parseCAs(secret *corev1.Secret) (all []pki.CA) {
	for _, keys := range [][2]string{{pki.ChainEntry, pki.PrivateKeyEntry}, {formerChain, formerKey}} {
		data := map[string][]byte{pki.ChainEntry: secret.Data[keys[0]], pki.PrivateKeyEntry: secret.Data[keys[1]]}
		if ca, err := pki.ParseCA(data); err == nil {
			all = append(all, ca)
		}
	}
	return all
}

// isReplacementDue reports whether the CA has to be replaced, after two thirds of its lifetime. If a previous replacement is not complete
// yet, the next one waits for it, but no longer than for half of the remaining time.
func (a *caSecret) isReplacementDue(p *plane) bool {
	c := a.current.Certificate()
	renew := pki.RenewAt(c, p.cluster.Name)
	if intent.IsJoining(p.cluster) || a.secret.Annotations[pki.AnnotationCopiedCA] == pki.Fingerprint(c) {
		renew = pki.LastRenewal(c) // external members and their clients trust no other CA
	}
	urgent := renew.Add(c.NotAfter.Sub(renew) / 2)
	isOld := !p.now.Before(renew)
	awaitsPrevious := a.former != nil && p.now.Before(urgent)
	return a.notYetValid || (isOld && !awaitsPrevious)
}

// createCA returns the step that creates the CA, or replaces the current CA if before is not nil. A replaced CA stays in the Secret while
// it is valid.
func (p *plane) createCA(before *caSecret, durations v1alpha2.AutoCertificates) *step {
	name := identity.CASecretName(p.cluster.Name, p.kind)
	description := "create CA in Secret " + name
	if before != nil {
		description = fmt.Sprintf("replace CA %s in Secret %s", pki.Fingerprint(before.current.Certificate()), name)
	}
	return &step{description: description, run: func(ctx context.Context, r *Reconciler) error {
		fresh, err := pki.NewCA(pki.CARequest{
			Cluster: p.cluster.Name, Generation: nextGeneration(p.knownCAs), Life: durationOf(durations.CADuration), Now: p.now, Random: r.Random,
		})
		if err != nil {
			return err
		}
		trusted := pki.NewBundle(fresh.Certificate()).With(p.publishedCAs())
		data, err := fresh.Data(trusted)
		if err != nil {
			return fmt.Errorf("encode the new CA for Secret %s: %w", name, err)
		}
		if before == nil {
			secret := resource.CertificateSecret(p.cluster, name, "")
			secret.Data = data
			storage.SetRetained(p.cluster, secret, p.hasRetainedVolumes)
			if err := r.keepPreviousCA(ctx, p, secret); err != nil {
				return err
			}
			return r.create(ctx, secret)
		}
		if before.notYetValid {
			before.keepFormer(data)
		} else if p.now.Before(before.current.Certificate().NotAfter) {
			former := before.plainData()
			data[formerChain] = former[pki.ChainEntry]
			data[formerKey] = former[pki.PrivateKeyEntry]
		}
		secret := before.secret.DeepCopy()
		secret.Data = data
		return r.update(ctx, secret)
	}}
}

// keepFormer copies the previous CA into the new data of the Secret. It is used when the current CA is replaced before it became valid, so
// that the previous CA stays the one that members rely on.
func (a *caSecret) keepFormer(data map[string][]byte) {
	for _, key := range []string{formerChain, formerKey} {
		if text, exists := a.secret.Data[key]; exists {
			data[key] = text
		}
	}
}

// maintainSecret returns the step that writes the decided CAs into ca.crt of the CA's Secret, and removes the previous CA once no member or
// client needs it. It returns nil if the Secret is up to date.
func (a *caSecret) maintainSecret(p *plane) *step {
	secret := a.secret.DeepCopy()
	secret.Data = a.plainData()
	description := "publish CAs " + p.decision.Bundle.Short() + " in Secret " + secret.Name
	secret.Data[pki.BundleEntry] = p.clientBundle().PEM()
	secret.Data[pki.PrivateKeyEntry] = pki.TraditionalKey(secret.Data[pki.PrivateKeyEntry]) // a stored key may be PKCS #8
	_, hasFormer := secret.Data[formerChain]
	if hasFormer && (a.former == nil || p.isRetired(pki.Fingerprint(a.former.Certificate()))) {
		delete(secret.Data, formerChain)
		delete(secret.Data, formerKey)
		description = "remove the previous CA from Secret " + secret.Name
	}
	a.publishSigner(p, secret.Data)
	if equalData(secret.Data, a.secret.Data) {
		return nil
	}
	return &step{description: description, run: func(ctx context.Context, r *Reconciler) error { return r.update(ctx, secret) }}
}

// addOffers offers the certificates that a CA can issue, to members and to clients.
func (s *certificateSource) addOffers(p *plane, by pki.CA, durations v1alpha2.AutoCertificates) {
	ca := by.Certificate()
	life := durationOf(durations.CertificateDuration)
	if life == 0 {
		life = pki.DefaultLeafLife
	}
	leaf := trust.Leaf{Renew: p.now.Add(life / 3 * 2), Expires: p.now.Add(life)}
	if leaf.Expires.After(ca.NotAfter) {
		leaf.Expires = ca.NotAfter
	}
	if p.now.Before(ca.NotAfter) && !p.now.Before(ca.NotBefore) {
		leaf.TrustedBy = trust.TrustedCAs{pki.Fingerprint(ca)}
	}
	description := "a new certificate of CA " + pki.Fingerprint(ca)
	s.memberOffers = append(s.memberOffers, offer{leaf, description, func(to string, random io.Reader) (pki.Material, error) {
		return by.Issue(p.leafRequest(to, life, random))
	}})
	s.clientOffers = append(s.clientOffers, offer{leaf, description, func(to string, random io.Reader) (pki.Material, error) {
		r := pki.LeafRequest{CommonName: p.commonName(to), Usages: pki.ClientUsages(), Life: life, Now: p.now, Random: random}
		if a := p.findApplication(to); a != nil && a.isElsewhere {
			r.Life = min(life, maxLifeElsewhere)
		}
		if r.CommonName == "" {
			r.Unit = "etcd clients"
		}
		return by.Issue(r)
	}})
}

// leafRequest returns the request for a member's certificate. On the client plane it has no common name, because etcd would take that for
// the name of a user.
func (p *plane) leafRequest(to string, life time.Duration, random io.Reader) pki.LeafRequest {
	dns, ips := p.memberNames(to)
	r := pki.LeafRequest{DNSNames: dns, IPs: ips, Usages: p.requiredUsages(), Life: life, Now: p.now, Random: random}
	if p.kind == identity.PeerPlane {
		r.CommonName = to
	}
	return r
}

// nextGeneration returns the number for the name of a new CA: one more than the highest number of the known CAs.
func nextGeneration(known pki.Bundle) int {
	highest := 0
	for _, c := range known.Certificates() {
		name := c.Subject.CommonName
		if n, err := strconv.Atoi(name[strings.LastIndex(name, " ")+1:]); err == nil {
			highest = max(highest, n)
		}
	}
	return highest + 1
}

func durationOf(d *metav1.Duration) time.Duration {
	if d == nil {
		return 0
	}
	return d.Duration
}
