package migrate

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestTheSchedulerIsKeptAndExtraArgsAreSuggested(t *testing.T) {
	w := newOfficialWorld(t)
	s, _, err := (apiClient{w.Client, w.etcd}).readCluster(t.Context(), shop)
	kubetest.Must(t, err)
	s.StatefulSet.Spec.Template.Spec.SchedulerName = "own"
	etcd := &s.Pods[0].Spec.Containers[0]
	etcd.Args = append(etcd.Args, "--enable-pprof", "--unsafe-no-fsync")
	got := translate(s)
	if got.Cluster.Spec.SchedulerName != "own" || got.Members[0].Spec.SchedulerName != "own" {
		t.Error("the scheduler is lost")
	}
	if notes := strings.Join(got.Notes, "\n"); !strings.Contains(notes, `extraArgs: {enable-pprof: "true"}`) {
		t.Errorf("the notes are %s", notes)
	}
}
