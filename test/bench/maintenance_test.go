//go:build bench

package bench

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

const nextVersion = "3.7.5"

// TestMaintenance prints what twelve clients of the Service notice of each operation on a small database.
func TestMaintenance(t *testing.T) {
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	c := newBenchCluster(t, b, v1alpha2.StorageMediumDefault, 0)
	p := &largeCluster{sickCluster: c.withServiceClients(), line: watchTimeline(t, b, c.cluster.Namespace)}
	defer p.printRows()
	harmLeader := func(harm func(string) error) func() {
		return func() {
			p.must(harm(p.leader()))
			time.Sleep(10 * time.Second) // longer than a client waits
		}
	}
	p.measure("restart", p.restart)
	p.measure("upgrade", p.upgrade)
	p.measure("downgrade", func() { p.roll(func(o *v1alpha2.EtcdCluster) { intent.RequestVersion(o, etcdVersion) }) })
	p.measure("add-two", func() { p.resize(5) })
	p.measure("remove-two", func() { p.resize(3) })
	p.measure("10-transfers", func() {
		for range 10 {
			p.runPlugin("move-leader", p.cluster.Name)
			time.Sleep(time.Second)
		}
	})
	p.measure("delete-leader", harmLeader(p.deletePod))
	p.measure("kill-leader", harmLeader(p.kill))
}

// hasSettings reports whether the status records that all members have the wanted settings.
func (p *benchCluster) hasSettings(wanted *v1alpha2.EtcdCluster) bool {
	t := p.cluster.Status.Template
	return t != nil && p.cluster.Status.UpdatedMembers == 3 && t.Version == wanted.Spec.Version &&
		t.RestartedAt == wanted.Annotations[v1alpha2.AnnotationRestartedAt]
}
