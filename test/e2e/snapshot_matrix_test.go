//go:build e2e

package e2e

import (
	"slices"
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestEveryMinorVersionIsRestoredFromEveryStoreWithAnyTLS takes snapshots with all versions and TLS settings. It verifies each of
// them, and restores each into another cluster with data, leases and users.
func TestEveryMinorVersionIsRestoredFromEveryStoreWithAnyTLS(t *testing.T) {
	accesses := map[string][]option{
		"plain": nil, "encrypted": {encryptedOnly}, "mutual": {autoTLS}, "by password": {encryptedOnly, authenticated},
		"by certificate": {autoTLS, authenticated},
	}
	for _, minor := range []string{"3.5.35", etcdVersion, "3.7.5"} {
		for access, options := range accesses {
			t.Run(minor+" "+access, func(t *testing.T) {
				parallel(t, 3)
				options = append([]option{replicas(1), memory, withVersion(minor)}, options...)
				c := newClusterWithAuth(t, options...)
				c.awaitReady(1)
				who := anonymous
				if c.get().Spec.Auth != nil {
					who = account{"root", "root-first"}
				}
				p := c.writeAndSnapshotDirectly(who)
				c.deleteKeyWrittenAfterSnapshot(p)
				store := c.newBucket()
				c.writeStoreSecret(store, nil)
				c.createPVC()
				c.createSnapshot("s3", store.Location("db", true), withCompression)
				c.createSnapshot("pvc", v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}, withDataDeletion)
				for _, name := range []string{"s3", "pvc"} {
					saved := c.awaitComplete(name).Status.Artifact
					c.Expect(saved.Revision).To(gomega.BeNumerically(">", p.revision))
					c.Expect(saved.EtcdVersion).To(gomega.Equal(minor))
					c.verifySnapshot(name, "Verified")
					c.restoreInto("from-"+name, p, append(slices.Clip(options), restoredFromSnapshot(name))...)
				}
				c.deleteSnapshot("pvc")
			})
		}
	}
}
