package archive

import (
	"testing"

	. "github.com/onsi/gomega"
	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

func TestKeysThatWouldFillTheQuotaAreRefused(t *testing.T) {
	g, c := NewWithT(t), &v1alpha2.EtcdCluster{}
	c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(64 << 20))}
	edits := []etcd.Edit{{Value: make([]byte, 20<<20)}}
	g.Expect(quotaProblem(c, etcd.Status{DBSize: 50 << 20, DBSizeInUse: 50 << 20}, edits)).To(ContainSubstring("only 14"))
	g.Expect(quotaProblem(c, etcd.Status{DBSize: 50 << 20, DBSizeInUse: 1 << 20}, edits)).To(BeEmpty())
}

func TestSingleDeletionsAreUndoneTogether(t *testing.T) {
	q := search{source: &source{Session: &cli.Session{}, flags: &pflag.FlagSet{}}}
	for revision := int64(9); revision >= 5; revision-- {
		q.found.Changes = append(q.found.Changes, change{Point: archive.Point{Revision: revision}, Deleted: [][]byte{[]byte("k")}})
	}
	NewWithT(t).Expect(q.suggestion(ui.Page{})).To(ContainSubstring("--until-revision 4"))
}
