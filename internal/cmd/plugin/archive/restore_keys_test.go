package archive

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestKeysThatWouldFillTheQuotaAreRefused(t *testing.T) {
	g, c := NewWithT(t), &v1alpha2.EtcdCluster{}
	c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(64 << 20))}
	edits := []etcd.Edit{{Value: make([]byte, 20<<20)}}
	g.Expect(quotaProblem(c, etcd.Status{DBSize: 50 << 20, DBSizeInUse: 50 << 20}, edits)).To(ContainSubstring("only 14"))
	g.Expect(quotaProblem(c, etcd.Status{DBSize: 50 << 20, DBSizeInUse: 1 << 20}, edits)).To(BeEmpty())
}
