package plugin

import (
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

const customized = "{env: [{name: TOKEN, value: swordfish}], extraArgs: {enable-pprof: swordfish}}"

func TestARestoreNamesTheValuesThatTheArchiveLeavesOut(t *testing.T) {
	recorded := intent.ArchivedSpec(&v1alpha2.EtcdCluster{Spec: *recordedSpec(t, customized)})
	if strings.Contains(string(recorded), "swordfish") {
		t.Errorf("the archive gets %s", recorded)
	}
	for _, flags := range []string{"", "-o json", "--apply --yes", "--standby --apply --yes"} {
		st := withPoints(t, restoreEnv(nil))
		st.folder = &storetest.Memory{}
		source := archivetest.New(t, st.folder, archive.Timeline{ID: "a1", Namespace: "prod", Name: "demo", Start: now.Add(-time.Hour)})
		source.RawSpec = recorded
		source.Snapshot()
		source.Generate(2, 2, 10)
		out, _, err := restoreRecord(t, st, flags)
		kubetest.Must(t, err)
		contains(t, out, "add them to the spec: env.TOKEN, extraArgs.enable-pprof")
	}
}

func TestARecordWithValuesIsRestoredWithThem(t *testing.T) {
	out, _, err := restoreRecord(t, withRecord(t, "demo", recordedSpec(t, customized)), "")
	kubetest.Must(t, err)
	contains(t, out, "value: swordfish", "enable-pprof: swordfish")
	if strings.Contains(out, "has no values") {
		t.Error(out)
	}
}
