package cli

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestKeysThatWouldFillTheQuotaAreRefused(t *testing.T) {
	g, c := NewWithT(t), &v1alpha2.EtcdCluster{}
	c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(64 << 20))}
	var space Space
	space.Add(nil, make([]byte, 20<<20))
	g.Expect(space.QuotaProblem(c, etcd.Status{DBSize: 50 << 20, DBSizeInUse: 50 << 20})).To(ContainSubstring("only 14"))
	g.Expect(space.QuotaProblem(c, etcd.Status{DBSize: 50 << 20, DBSizeInUse: 1 << 20})).To(BeEmpty())
}
