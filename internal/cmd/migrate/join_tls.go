package migrate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// Old and new members have to accept each other's certificates, and clients must not need new ones. So the new cluster gets the old CA with
// its key, and the operator issues the new certificates from that CA.

// oldPlane has the old members' certificates for one plane: client traffic or peer traffic.
type oldPlane struct {
	chains   [][]*x509.Certificate // of the members, as far as they are known
	trusted  pki.Bundle            // members accept certificates of these CAs
	roots    pki.Bundle            // CAs of the members' own certificates
	ca       *pki.CA               // one of roots; nil if no key was found
	keyError error                 // why the file with its key is unreadable
	keyFrom  string                // where its key was found
	renewed  bool                  // cert-manager renews the Secret with the key
}

func (o *oldEtcd) hasPeerTLS() bool { return identity.IsSecure(o.list.Members[0].PeerURLs[0]) }

func (j *joiner) hasSelfSignedPeers() bool {
	s := j.old.first()
	usesAutoTLS := s.isOn("peer-auto-tls") && s.flags["peer-cert-file"] == ""
	return j.old.hasPeerTLS() && (j.peerAutoTLS || usesAutoTLS)
}

func (j *joiner) readCertificates(ctx context.Context) error {
	clients, clientErr := j.readPlane(ctx, "", j.access.ca, j.caKey)
	peers, peerErr := j.readPlane(ctx, "peer-", cmp.Or(j.peerCA, j.access.ca), cmp.Or(j.peerCAKey, j.caKey))
	if err := cmp.Or(clientErr, peerErr); err != nil {
		return fmt.Errorf("read the old certificates: %w", err)
	}
	if clients.isSelfSigned() || peers.isSelfSigned() {
		return errors.New("the old members would accept no new member: they have self-signed certificates that cannot sign others " +
			`(the official operator's default); copy the data with "etcd-migrate from"`)
	}
	j.old.planes = map[identity.Plane]*oldPlane{identity.ClientPlane: clients, identity.PeerPlane: peers}
	return nil
}

// isSelfSigned reports whether a member's certificate is self-signed, but not a CA.
func (p *oldPlane) isSelfSigned() bool {
	return slices.ContainsFunc(p.chains, func(chain []*x509.Certificate) bool {
		leaf := chain[0]
		return !leaf.IsCA && leaf.CheckSignature(leaf.SignatureAlgorithm, leaf.RawTBSCertificate, leaf.Signature) == nil
	})
}

// readPlane reads the certificates in etcd's flags with this prefix ("" or "peer-"), and those in the user's files.
func (j *joiner) readPlane(ctx context.Context, prefix, caFile, keyFile string) (*oldPlane, error) {
	p := &oldPlane{}
	if caFile != "" {
		text, err := textfile.Read(caFile, textfile.MaxBytes)
		var warning string
		if err == nil {
			p.roots, warning, err = pki.ReadBundle(text)
		}
		if warning != "" {
			j.note("%s %s", caFile, warning)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", caFile, err)
		}
	}
	for _, s := range j.old.settings {
		if err := p.readMember(ctx, s, prefix); err != nil {
			return nil, err
		}
	}
	if len(p.chains) > 0 {
		p.roots = p.roots.Only(pki.TrustedBy(p.chains[0], p.roots, nil, j.now()))
	}
	return p, j.findKey(ctx, p, keyFile)
}

func (p *oldPlane) readMember(ctx context.Context, s *settings, prefix string) error {
	file := s.flags[prefix+"cert-file"]
	chain, chainErr := s.readFile(ctx, file)
	beside, besideErr := s.readFile(ctx, path.Join(path.Dir(file), pki.BundleEntry))
	trusted, trustedErr := s.readFile(ctx, s.flags[prefix+"trusted-ca-file"])
	// Each file may be missing. The checks then ask for a flag such as --cacert.
	issuers, _ := pki.ParseBundle(beside)
	accepted, _ := pki.ParseBundle(pki.PlainBundle(trusted)) // as the old members read it
	p.trusted = p.trusted.With(accepted)
	p.roots = p.roots.With(issuers).With(accepted)
	if m, _ := pki.Parse(map[string][]byte{pki.ChainEntry: pki.PlainPEM(chain)}); len(m.Chain) > 0 {
		p.chains = append(p.chains, m.Chain)
	}
	return errors.Join(chainErr, besideErr, trustedErr)
}

// findKey looks for the key of the CA in a file, and then in the Secrets of the source namespace.
func (j *joiner) findKey(ctx context.Context, p *oldPlane, file string) error {
	if file != "" {
		text, err := textfile.Read(file, textfile.MaxBytes)
		if err != nil {
			return err
		}
		if err := pki.CheckKey(text); err != nil {
			p.keyError = fmt.Errorf("%s %w", file, err)
		}
		p.tryKey(text, file)
	}
	if p.ca != nil || p.roots.Len() == 0 || len(j.old.pods) == 0 {
		return nil
	}
	var secrets corev1.SecretList
	if err := j.api.List(ctx, &secrets, client.InNamespace(j.record.Source.Namespace)); err != nil {
		return fmt.Errorf("list Secrets: %w", err)
	}
	for _, secret := range secrets.Items {
		for _, value := range secret.Data {
			p.tryKey(value, "Secret "+secret.Name)
		}
		if p.ca != nil {
			p.renewed = secret.Annotations["cert-manager.io/certificate-name"] != ""
			break
		}
	}
	return nil
}

func (p *oldPlane) tryKey(key []byte, from string) {
	for _, ca := range p.roots.Certificates() {
		authority, err := pki.ParseCA(map[string][]byte{pki.ChainEntry: pki.NewBundle(ca).PEM(), pki.PrivateKeyEntry: key})
		if err == nil && p.ca == nil {
			p.ca = &authority
			p.keyFrom = from
		}
	}
}

// secureAccess gives target the old CA and, if members require one, a short-lived certificate for root.
func (j *joiner) secureAccess(target *etcd.Target) error {
	j.access.printWarnings(j.ErrOut)
	p, s := j.old.planes[identity.ClientPlane], j.old.first()
	switch {
	case s.isOn("auto-tls") && s.flags["cert-file"] == "":
		return errors.New("the old members run with --auto-tls, so the operator cannot verify them: give them CA-signed certificates first")
	case p.roots.Len() == 0:
		return errors.New("no known CA verifies the certificates of the old members: add --cacert, or renew them if they have expired")
	}
	target.TLS = cmp.Or(target.TLS, &tls.Config{MinVersion: tls.VersionTLS12})
	target.TLS.RootCAs = p.roots.Pool()
	if target.HasCertificate() || s.flags["trusted-ca-file"] == "" {
		return nil
	}
	if p.ca == nil || !p.trustsCA() {
		return cmp.Or(p.keyError, errors.New("the old members require a client certificate: add --ca-key, or --cert and --key"))
	}
	own, err := p.ca.Issue(pki.LeafRequest{
		CommonName: etcd.Root, Usages: pki.ClientUsages(), Life: 24 * time.Hour, Now: j.now(), Random: rand.Reader,
	})
	if err == nil {
		target.TLS.Certificates = []tls.Certificate{own.TLS()}
	}
	return err
}

// trustsCA reports whether the old members accept certificates of the CA that has issued their own.
func (p *oldPlane) trustsCA() bool {
	return p.trusted.Len() == 0 || slices.Contains(p.trusted.Fingerprints(), pki.Fingerprint(p.ca.Certificate()))
}

func (j *joiner) draftTLS() {
	old, spec := &j.old, &j.cluster.Spec
	switch {
	case identity.IsSecure(old.target.Endpoint):
		j.draftClientTLS()
	case old.authentication:
		j.enableClientTLS(old.target)
		j.note("passwords still travel unencrypted. The new members also offer TLS, and advertise only that. So from --apply on, " +
			`clients that discover endpoints through etcd fail: turn off auto-sync, and do not use etcdctl --cluster`)
	}
	switch {
	case j.hasSelfSignedPeers():
		j.note("members encrypt their connections, but do not verify each other; to change that, set spec.tls.peer later")
	case old.hasPeerTLS():
		spec.TLS = cmp.Or(spec.TLS, &v1alpha2.EtcdClusterTLS{})
		spec.TLS.Peer = &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}
	}
}

func (j *joiner) draftClientTLS() {
	p := j.old.planes[identity.ClientPlane]
	spec := &j.cluster.Spec
	flags := j.old.first().flags
	clients := j.enableClientTLS(j.old.target)
	if flags["cert-file"] != "" && flags["trusted-ca-file"] == "" { // whether or not the user has a certificate
		clients.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
	}
	clients.AcceptPlaintext = j.old.first().offersPlaintext()
	if others := p.trusted.Without(p.roots.Fingerprints()); others.Len() > 0 {
		clients.AdditionalCASecretRef = &v1alpha2.CASecretReference{Name: j.cluster.Name + "-client-cas"}
		j.addSecret(clients.AdditionalCASecretRef.Name, map[string][]byte{pki.BundleEntry: others.PEM()})
	}
	if hosts := j.old.certifiedHosts(); len(hosts) > 0 {
		spec.ClientService = cmp.Or(spec.ClientService, &v1alpha2.ClientServiceSpec{})
		spec.ClientService.Hosts = hosts
	} else if len(j.old.pods) > 0 {
		j.note("the names in the old certificates are unknown: list those that clients use in clientService.hosts of --file")
	}
}

// certifiedHosts returns the SANs of the old server certificates. Pod DNS names are replaced by a wildcard.
func (o *oldEtcd) certifiedHosts() (hosts []string) {
	for _, chain := range o.planes[identity.ClientPlane].chains {
		names := slices.Clone(chain[0].DNSNames)
		for _, ip := range chain[0].IPAddresses {
			names = append(names, ip.String())
		}
		for _, name := range names {
			first, rest, _ := strings.Cut(name, ".")
			if slices.ContainsFunc(o.pods, func(pod corev1.Pod) bool { return pod.Spec.Hostname == first }) {
				name = "*." + rest
			}
			if name != "*." && !isLocal(name) {
				hosts = appendUnique(hosts, strings.ToLower(name))
			}
		}
	}
	return slices.Sorted(slices.Values(hosts))
}

// checkTLS refuses a new cluster that the old members or their clients would not accept.
func (j *joiner) checkTLS(ctx context.Context) {
	planes := cmp.Or(j.cluster.Spec.TLS, &v1alpha2.EtcdClusterTLS{})
	switch secured := identity.IsSecure(j.old.target.Endpoint); {
	case planes.Client == nil:
		if secured {
			j.refuse("the clients use TLS: set tls.client in --file")
		}
	case secured:
		j.checkIssuer(ctx, identity.ClientPlane, planes.Client.ServerSecretRef, j.old.certifiedHosts())
	case !planes.Client.AcceptPlaintext:
		j.refuse("the clients use no TLS: set tls.client.acceptPlaintext in --file")
	}
	if (planes.Peer != nil) != (j.old.hasPeerTLS() && !j.hasSelfSignedPeers()) {
		j.refuse("old and new members need the same kind of peer TLS: change tls.peer after the migration")
	} else if planes.Peer != nil {
		j.checkIssuer(ctx, identity.PeerPlane, planes.Peer.SecretRef, nil)
	}
}

// caRotationMargin is the least time that must remain until the CA's rotation. The old members would not trust the next CA.
const caRotationMargin = 7 * 24 * time.Hour

const otherIssuer = "set spec.tls in --file to certificates or issuers of the old CAs"

// checkIssuer checks that the new certificates of a plane come from the old CA. secret is nil unless the user provides them.
func (j *joiner) checkIssuer(ctx context.Context, plane identity.Plane, secret *corev1.LocalObjectReference, hosts []string) {
	p, flags := j.old.planes[plane], j.old.first().flags
	switch {
	case secret != nil:
		need := pki.Need{
			Names: append(hosts, identity.HostOfNewMember(j.cluster, "*")), Usages: pki.ServerUsages(plane == identity.PeerPlane),
			Bundle: p.roots, Now: j.now(),
		}
		if _, err := pki.Check("Secret "+secret.Name, j.secretData(ctx, j.api, secret.Name), need); err != nil {
			j.refuse("%v: issue it again from the old CA", err)
		}
	case !slices.Contains(autoPlanes(j.cluster), plane):
		j.note("the issuer for %s connections has to use the old CA, or the learner does not start", plane)
	case p.ca == nil && p.keyError != nil:
		j.refuse("%v", p.keyError)
	case p.ca == nil:
		keyFlags := map[identity.Plane]string{identity.ClientPlane: "--ca-key", identity.PeerPlane: "--peer-cacert and --peer-ca-key"}
		j.refuse("the key of the CA for %s connections is unknown: add %s, or %s", plane, keyFlags[plane], otherIssuer)
	case !p.trustsCA(), flags[string(plane)+"-cert-allowed-cn"]+flags[string(plane)+"-cert-allowed-hostname"] != "":
		j.refuse("the old members require another CA, or a specific CN or hostname, in %s certificates: %s", plane, otherIssuer)
	default:
		j.checkCACopy(plane)
	}
}

// checkCACopy checks that the operator can safely issue certificates from a copy of the old CA.
func (j *joiner) checkCACopy(plane identity.Plane) {
	p := j.old.planes[plane]
	ca := p.ca.Certificate()
	j.note("Secret %s gets a copy of the old CA, with the key from %s", identity.CASecretName(j.cluster.Name, plane), p.keyFrom)
	switch end := pki.LastRenewal(ca); {
	case j.now().Add(caRotationMargin).After(end):
		j.refuse("the CA for %s connections expires so soon that the operator would rotate it during the migration: %s", plane, otherIssuer)
	case plane == identity.PeerPlane:
	case !bytes.Equal(ca.RawIssuer, ca.RawSubject):
		j.refuse("the old CA is an intermediate CA, and clients that know only its root would reject the new members: %s", otherIssuer)
	case p.renewed:
		j.refuse("cert-manager renews the CA in %s, and a copy would go stale: %s, or give the key with --ca-key", p.keyFrom, otherIssuer)
	default:
		j.note("clients need a new CA on %s, because the old one expires", end.Format(time.DateOnly))
	}
}

// addCASecrets adds the Secrets with the old CAs to the draft. They need the UID of the EtcdCluster.
func (j *joiner) addCASecrets() (err error) {
	for _, plane := range autoPlanes(j.cluster) {
		p := j.old.planes[plane]
		if p.ca == nil {
			continue // the old members use no TLS for this traffic
		}
		secret := resource.CertificateSecret(j.cluster, identity.CASecretName(j.cluster.Name, plane), "")
		if secret.Data, err = p.ca.Data(pki.NewBundle(p.ca.Certificate())); err != nil {
			return err
		}
		if plane == identity.ClientPlane {
			secret.Annotations = merged(secret.Annotations, map[string]string{pki.AnnotationCopiedCA: pki.Fingerprint(p.ca.Certificate())})
		}
		j.secrets[secret.Name] = secret
	}
	return nil
}
