package plugin

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/diagnose"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/doctor"
)

func TestDoctorReportsFindingsAndWhatItCouldNotRead(t *testing.T) {
	s := demoState(3)
	publishStatus(s, time.Minute)
	s.Cluster.Status.Members[1].Delays = &v1alpha2.MemberDelays{LogMilliseconds: 64}
	out, err := testEnv{state: s, forbidden: []string{"NodeList"}}.run(t, "doctor", "demo")
	if exit := cli.Exit(0); !errors.As(err, &exit) || exit != cli.ExitDegraded {
		t.Errorf("the exit code is %v", err)
	}
	for _, want := range []string{"PlainClients", "SlowDisk", "NoBackup", "cannot read the zones of the nodes"} {
		if !strings.Contains(out, want) {
			t.Errorf("%s is missing", want)
		}
	}
	golden(t, "doctor", out)
}

func TestDiagnosisWithoutFindingsSaysSo(t *testing.T) {
	healthy := diagnose.Report{Name: "demo", Namespace: "default", Findings: []doctor.Finding{}}
	golden(t, "doctor-healthy", diagnose.ReportList{Items: []diagnose.Report{healthy}}.Text(ui.Page{Width: 100}))
}
