package plugin

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/upgrade"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

var update = flag.Bool("update", false, "write the golden files again")

// golden compares got with testdata/NAME.golden. With -update, it first writes got to that file.
func golden(t *testing.T, name, got string) {
	t.Helper()
	got = strings.ReplaceAll(got, printable.Escape, "\x1b")
	path := filepath.Join("testdata", name+".golden")
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", path, diff)
	}
}

// observations are clusters in different conditions, as the plugin observes them. The keys are part of the names of golden files.
// publishStatus(s, age) writes the status that the operator would report for s at that point, so later changes are not in the status.
// The second argument of stopAnswering says whether the Pod of the member stays ready.
var observations = map[string]func() *remote.Observation{
	"upgrade-checking": upgradeChecking, "upgrade-rolling": upgradeRolling, "upgrade-failed": upgradeFailed,
	"upgrade-refused": upgradeRefused, "on-delete": onDelete,
	"healthy": func() *remote.Observation {
		s := demoState(5)
		publishStatus(s, time.Hour)
		s.Cluster.Status.LastSnapshot = &v1alpha2.LastSnapshot{
			Name: "nightly-20261121-020000", CompletedAt: metav1.NewTime(now.Add(-6 * time.Hour)), SizeBytes: 412 * mib,
			Revision: 9004110, Verified: true,
		}
		return observationOf(s)
	},
	"degraded": func() *remote.Observation {
		s := demoState(3)
		publishStatus(s, 12*time.Second)
		stopAnswering(s.Members[2], true)
		s.Members[2].Pod.Status.ContainerStatuses[0].RestartCount = 4
		return observationOf(s)
	},
	// The database of a member has reached its quota.
	"full": func() *remote.Observation {
		s := demoState(3)
		publishStatus(s, 12*time.Second)
		st := s.Members[1].Probe.Status
		st.Alarms, st.DBSize = []etcd.Alarm{{MemberID: st.MemberID, Type: etcd.AlarmNoSpace}}, st.DBSizeQuota
		return observationOf(s)
	},
	"data-lost": func() *remote.Observation {
		s := demoState(3)
		stopAnswering(s.Members[2], false)
		s.Members[2].Object.Status.Failure = &v1alpha2.MemberFailure{
			Reason: v1alpha2.FailureDataLost, Message: "the volume is empty, but this member has started on it before. " +
				"Starting would forget acknowledged writes.",
		}
		publishStatus(s, 3*time.Minute)
		return observationOf(s)
	},
	"paused": func() *remote.Observation {
		s := demoState(3)
		s.Cluster.Spec.Replicas = new(int32(0))
		s.MemberList = nil
		for _, m := range s.Members {
			m.Object.Spec.Dormant, m.Pod, m.Probe, m.Entry = true, nil, observe.ProbeResult{}, nil
		}
		publishStatus(s, 2*time.Hour)
		return observationOf(s)
	},
	"bootstrapping": func() *remote.Observation {
		s := demoState(3)
		s.Cluster.Status.ClusterID, s.MemberList = "", nil
		s.Cluster.Status.LastProgressTime = new(metav1.NewTime(now.Add(-5 * time.Second)))
		delete(s.Objects, model.ClientService)
		for _, m := range s.Members {
			m.Object.Status = v1alpha2.EtcdMemberStatus{Grant: &v1alpha2.StartGrant{State: v1alpha2.GrantOpen}}
			m.Entry = nil
			stopAnswering(m, false)
		}
		s.Members[2].Pod = nil
		publishStatus(s, 5*time.Second)
		return observationOf(s)
	},
	"quorum-lost": func() *remote.Observation {
		s := demoState(3)
		publishStatus(s, time.Hour)
		loseLeader(s.Members[0])
		stopAnswering(s.Members[1], false)
		stopAnswering(s.Members[2], false)
		s.MemberList = nil
		for _, m := range s.Members {
			m.Entry = nil
		}
		return observationOf(s)
	},
	"growing": func() *remote.Observation {
		s := demoState(4)
		s.Cluster.Status.LastProgressTime = new(metav1.NewTime(now.Add(-20 * time.Second)))
		s.Cluster.Spec.Replicas = new(int32(5))
		m := s.Members[3]
		m.Object.Spec.Bootstrap, m.Object.Status.IsVoter = false, false
		m.Entry.Learner, m.Probe.Status.Learner = true, true // Entry points into the member list
		m.Probe.Status.RaftAppliedIndex -= 800000
		s.Objects[model.DisruptionBudget] = s.Desired(model.DisruptionBudget, model.Cluster{})
		publishStatus(s, time.Second)
		return observationOf(s)
	},
	// The spec has changed, but the status is three hours old.
	"operator-absent": func() *remote.Observation {
		s := demoState(3)
		publishStatus(s, 3*time.Hour)
		s.Cluster.Spec.Replicas = new(int32(5))
		s.Cluster.Generation++
		s.Objects[model.DisruptionBudget] = s.Desired(model.DisruptionBudget, model.Cluster{})
		return observationOf(s)
	},
	// The cluster shrinks while a member is down. Only that member may be removed: removing a healthy one would cost the quorum.
	"removal-refused": func() *remote.Observation {
		s := demoState(3)
		s.Cluster.Spec.Replicas = new(int32(1))
		stopAnswering(s.Members[1], true)
		s.Objects[model.DisruptionBudget] = s.Desired(model.DisruptionBudget, model.Cluster{})
		publishStatus(s, 4*time.Second)
		return observationOf(s)
	},
	// The user may not connect to the members, so the plugin falls back on the status of the EtcdCluster.
	"fallback": func() *remote.Observation {
		s := demoState(3)
		publishStatus(s, 12*time.Second)
		for _, m := range s.Members {
			stopAnswering(m, true)
		}
		o := observationOf(s)
		o.Unreachable = errors.New(`pods "demo-7x2kb" is forbidden: User "jane" cannot create resource "pods/portforward" ` +
			`in API group "" in the namespace "default"`)
		return o
	},
	// The user may not even list the Pods.
	"fallback-without-pods": func() *remote.Observation {
		s := demoState(3)
		stopAnswering(s.Members[2], true)
		publishStatus(s, 12*time.Second)
		o := observationOf(s)
		o.State, o.Unreachable = nil, errors.New(`pods is forbidden: User "jane" cannot list resource "pods" `+
			`in API group "" in the namespace "default"`)
		return o
	},
	// The cluster is new, and the operator has not written a status yet.
	"not-seen-yet": func() *remote.Observation {
		s := demoState(3)
		s.Cluster.Status = v1alpha2.EtcdClusterStatus{ObservedGeneration: -1}
		s.Cluster.CreationTimestamp = metav1.NewTime(now.Add(-3 * time.Second))
		s.Members, s.MemberList, s.Objects = nil, nil, nil
		return observationOf(s)
	},
}

func TestStatusScreens(t *testing.T) {
	for name, state := range observations {
		t.Run(name, func(t *testing.T) { golden(t, "status-"+name, status.Of(state()).Text(ui.Page{Width: 120})) })
	}
	t.Run("narrow", func(t *testing.T) {
		golden(t, "status-narrow", status.Of(observations["data-lost"]()).Text(ui.Page{Width: 80}))
	})
	t.Run("narrow, rolling", func(t *testing.T) {
		golden(t, "status-upgrade-narrow", status.Of(observations["upgrade-rolling"]()).Text(ui.Page{Width: 80}))
	})
	t.Run("wide", func(t *testing.T) {
		golden(t, "status-wide", status.Of(observations["healthy"]()).Text(ui.Page{Wide: true}))
	})
	t.Run("wide keeps all columns on a narrow terminal", func(t *testing.T) {
		s := status.Of(observations["healthy"]())
		_, want, found := strings.Cut(s.Text(ui.Page{Wide: true}), "\nMEMBER")
		if got := s.Text(ui.Page{Wide: true, Width: 80}); !found || !strings.HasSuffix(got, want) {
			t.Errorf("columns are missing:\n%s", got)
		}
	})
	t.Run("in colour", func(t *testing.T) {
		golden(t, "status-colour", status.Of(observations["degraded"]()).Text(ui.Page{Width: 120, Colour: true}))
	})
	t.Run("an alarm in colour", func(t *testing.T) {
		golden(t, "status-colour-full", status.Of(observations["full"]()).Text(ui.Page{Width: 120, Colour: true}))
	})
}

func TestExplanations(t *testing.T) {
	for name, state := range observations {
		t.Run(name, func(t *testing.T) {
			golden(t, "explain-"+name, status.Explain(state()).Text(ui.Page{Width: 120}))
		})
	}
	t.Run("narrow", func(t *testing.T) {
		golden(t, "explain-narrow", status.Explain(observations["removal-refused"]()).Text(ui.Page{Width: 80}))
	})
}

func TestNoLineIsWiderThanThePage(t *testing.T) {
	for name, state := range observations {
		for _, width := range []int{80, 120} {
			screens := map[string]string{
				"status":  status.Of(state()).Text(ui.Page{Width: width}),
				"explain": status.Explain(state()).Text(ui.Page{Width: width}),
				"upgrade": upgrade.Propose(state(), func(c *v1alpha2.EtcdCluster) { c.Spec.Version = "3.7.4" }).Text(ui.Page{Width: width}),
			}
			for verb, text := range screens {
				for line := range strings.Lines(text) {
					if n := ui.Width(strings.TrimSuffix(line, "\n")); n > width {
						t.Errorf("%s of %s: %d columns on a page of %d: %s", verb, name, n, width, line)
					}
				}
			}
		}
	}
}

// The keys are those of observations.
func TestHealthAndExitCodes(t *testing.T) {
	for name, want := range map[string]struct {
		health status.Health
		code   int
	}{
		"healthy": {status.Healthy, 0}, "paused": {status.Paused, 0}, "growing": {status.Healthy, 0}, "operator-absent": {status.Degraded, 2},
		"full": {status.Unavailable, 3}, "fallback": {status.Healthy, 0},
		"degraded": {status.Degraded, 2}, "data-lost": {status.Degraded, 2}, "removal-refused": {status.Degraded, 2},
		"fallback-without-pods": {status.Degraded, 2}, "quorum-lost": {status.Unavailable, 3},
		"bootstrapping": {status.Forming, 3}, "not-seen-yet": {status.Forming, 3},
	} {
		got := status.Of(observations[name]()).Health
		if got != want.health || got.ExitCode() != want.code {
			t.Errorf("%s: %s, exit code %d; want %s, %d", name, got, got.ExitCode(), want.health, want.code)
		}
	}
}

func TestList(t *testing.T) {
	list := status.ClusterList{}
	for _, name := range []string{"healthy", "degraded", "paused", "quorum-lost", "data-lost", "not-seen-yet", "operator-absent"} {
		c := observations[name]().Cluster
		c.Name, c.Namespace = name, "tenant-a"
		list.Items = append(list.Items, status.Recorded(c, now))
	}
	golden(t, "list-all", list.Text(ui.Page{Width: 120}, true))
	golden(t, "list-narrow", list.Text(ui.Page{Width: 80}, false))
}
