//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// listImages gives the operator a list with the testbed's images of these versions, pinned by digest, until the test ends.
// The operator restarts, and the list applies to all clusters, so the test must not be parallel.
func listImages(t *testing.T, versions ...string) {
	t.Helper()
	var entries []string
	for _, version := range versions {
		reference, err := testbed.Pin(t, bed.EtcdImage(version))
		gomega.NewWithT(t).Expect(err).NotTo(gomega.HaveOccurred())
		entries = append(entries, version+"="+reference)
	}
	t.Cleanup(func() { setOperatorVariables(t, "ETCD_IMAGES-") })
	setOperatorVariables(t, "ETCD_IMAGES="+strings.Join(entries, ","))
}
