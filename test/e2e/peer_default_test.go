//go:build e2e

package e2e

import (
	"crypto/tls"
	"net"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/internal/identity"
)

// TestPeerPortNeedsACertificateByDefault asks the peer port for the member list. Only a cluster that has chosen plaintext gives it.
func TestPeerPortNeedsACertificateByDefault(t *testing.T) {
	parallel(t, 4)
	open, secured := newCluster(t, replicas(1), noTLS), newCluster(t)
	open.awaitReady(1)
	secured.awaitReady(3)
	open.Expect(open.listsMembersToAnyone(open.pods()[0].Status.PodIP)).To(gomega.BeTrue())
	for _, pod := range secured.pods() {
		secured.Expect(secured.listsMembersToAnyone(pod.Status.PodIP)).To(gomega.BeFalse(), pod.Name)
	}
	w := &busyCluster{secured, secured.startLoad()} // clients still need no TLS
	w.awaitAcks(w.load, 20)
	w.stopAndVerify(w.load)
}

// listsMembersToAnyone tries the peer port without TLS, and with TLS but without a certificate.
func (c *cluster) listsMembersToAnyone(ip string) bool {
	c.t.Helper()
	anyone := &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true},
	}}
	for _, scheme := range []string{"http://", "https://"} {
		request, err := http.NewRequestWithContext(c.ctx, http.MethodGet,
			scheme+net.JoinHostPort(ip, strconv.Itoa(identity.PeerPort))+"/members", nil)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		response, err := anyone.Do(request)
		if err != nil {
			continue
		}
		_ = response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return true
		}
	}
	return false
}
