package agent

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestASnapshotContainsAnEnabledDowngrade saves a cluster after "etcdctl downgrade enable". The downgrade must still be enabled in the
// restored cluster, and it must be possible to cancel it there. Package plan relies on both.
func TestASnapshotContainsAnEnabledDowngrade(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	const version = "3.6.16"
	w, m := newTestAgent(t), startEtcd(t, version)
	call := func(url string, do func(etcd.Client) error) func() error {
		return func() error {
			client, err := etcd.Adapter{}.Dial(etcd.Target{Endpoint: url})
			if err != nil {
				return err
			}
			return errors.Join(do(client), client.Close())
		}
	}
	reports := func(enabled bool) func(etcd.Client) error {
		return func(c etcd.Client) error {
			status, err := c.Status(t.Context())
			if err == nil && (status.Downgrade != "") != enabled {
				err = fmt.Errorf("etcd reports a downgrade to %q", status.Downgrade)
			}
			return err
		}
	}
	eventually(t, "enable the downgrade", call(m.url, func(c etcd.Client) error { return c.EnableDowngrade(t.Context(), "3.5.0") }))
	w.succeeds(t, task.Save, saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}}))

	client, peer, data := "http://"+etcdtest.FreeAddress(t), "http://"+etcdtest.FreeAddress(t), filepath.Join(t.TempDir(), "data")
	shared := []string{"--name=m", "--data-dir=" + data, "--initial-cluster=m=" + peer, "--initial-advertise-peer-urls=" + peer}
	restore := run(t, nil, etcdtest.Program(t, "etcd-v"+version+"/etcdutl"),
		append([]string{"snapshot", "restore", filepath.Join(w.agent.Roots.Volume, "nightly.db")}, shared...)...)
	if err := restore.Wait(); err != nil {
		t.Fatal(err)
	}
	run(t, nil, etcdtest.Program(t, "etcd-v"+version+"/etcd"),
		append(shared, "--listen-peer-urls="+peer, "--listen-client-urls="+client, "--advertise-client-urls="+client, "--log-level=warn")...)
	eventually(t, "see the downgrade", call(client, reports(true)))
	eventually(t, "cancel the downgrade", call(client, func(c etcd.Client) error { return c.CancelDowngrade(t.Context()) }))
	eventually(t, "see the end of the downgrade", call(client, reports(false)))
}
