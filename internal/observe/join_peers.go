package observe

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/sourcegraph/conc"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// peerURL is a peer URL of an external member, with its resolved address.
type peerURL struct {
	egress.Destination
	url    string
	member *externalMember
	err    error
}

// checkPeers applies the egress rules to the peer URLs that a new member would connect to. A recorded member may have no DNS record while
// it is stopped.
func (o *Observer) checkPeers(ctx context.Context, jo *JoinObserver) {
	var peers []*peerURL
	for i := range jo.external {
		for _, u := range jo.external[i].entry.PeerURLs {
			peers = append(peers, &peerURL{url: u, member: &jo.external[i]})
		}
	}
	jo.forbidden = jo.exceededLimit(len(peers))
	if jo.forbidden != "" {
		return
	}
	jo.locatePeers(ctx, peers)
	for i := range jo.external {
		jo.external[i].allowed = true
		jo.external[i].remote = true
	}
	for _, p := range peers {
		isStopped := errors.Is(p.err, egress.ErrNoAddress) && externalRecord(jo.cluster, p.member.entry).PeerURL != ""
		if p.err != nil && !isStopped {
			p.member.allowed = false
			jo.forbidden = cmp.Or(jo.forbidden, "the peer URL "+p.err.Error())
		}
		if p.Local {
			p.member.remote = false
		}
	}
	if jo.cluster.Status.ClusterID == "" {
		jo.mismatch = o.firstMismatch(ctx, jo.cluster, peers)
	}
}

// exceededLimit describes a member list that is beyond the limits of a join, or returns an empty string.
func (jo *JoinObserver) exceededLimit(peerURLs int) string {
	recorded := len(joinRecord(jo.cluster).Members)
	for _, m := range jo.external {
		if externalRecord(jo.cluster, m.entry).PeerURL == "" {
			recorded++
		}
	}
	switch {
	case max(len(jo.external), peerURLs) > maxExternal:
		return fmt.Sprintf("the running cluster has more than %d members or peer URLs", maxExternal)
	case recorded > maxRecorded:
		return fmt.Sprintf("the running cluster has had more than %d members during this join", maxRecorded)
	}
	return ""
}

func (jo *JoinObserver) locatePeers(ctx context.Context, peers []*peerURL) {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	var wg conc.WaitGroup
	for _, p := range peers {
		wg.Go(func() { p.Destination, p.err = jo.locate(ctx, p.url) })
	}
	wg.Wait()
}

// firstMismatch compares the certificates at the peer URLs with the spec. The port may be closed to the operator: a mismatch then shows
// as a learner that does not start.
func (o *Observer) firstMismatch(ctx context.Context, c *v1alpha2.EtcdCluster, peers []*peerURL) string {
	peers = slices.DeleteFunc(slices.Clone(peers), func(p *peerURL) bool { return p.err != nil || !identity.IsSecure(p.url) })
	if len(peers) == 0 {
		return ""
	}
	trusted, unread := readPlaneTrust(ctx, o.APIReader, c, identity.PeerPlane, intent.BundleOf(c, identity.PeerPlane))
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	found := make([]string, len(peers))
	var wg conc.WaitGroup
	for i, p := range peers {
		wg.Go(func() {
			u, err := url.Parse(p.url)
			if err != nil {
				return
			}
			config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trusted.Pool(), ServerName: u.Hostname()}
			switch shown, err := o.Certificates.Certificate(ctx, etcd.Target{Endpoint: p.url, Address: p.Address, TLS: config}); {
			case shown == nil:
			case c.Spec.Join.PeerAutoTLS && !bytes.Equal(shown.RawIssuer, shown.RawSubject):
				found[i] = p.url + " has a CA-signed certificate: create the EtcdCluster with that CA in tls.peer, instead of join.peerAutoTLS"
			case unread == nil && (errors.As(err, &x509.UnknownAuthorityError{}) || errors.As(err, &x509.HostnameError{})):
				found[i] = "the CA of tls.peer has not issued a certificate for " + p.url + ": use the CA of the external members or, " +
					"if they use --peer-auto-tls, create the EtcdCluster with join.peerAutoTLS"
			}
		})
	}
	wg.Wait()
	return cmp.Or(found...)
}
