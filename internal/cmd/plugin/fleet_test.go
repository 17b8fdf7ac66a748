package plugin

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/doctor"
)

// fleetOf returns demo and n clusters in namespaces of their own. The last four are at risk, not selected, degraded and unavailable.
func fleetOf(n int) testEnv {
	env := testEnv{state: demoState(3)}
	publishStatus(env.state, time.Minute)
	for i := range n {
		c := env.state.Cluster.DeepCopy()
		c.Namespace, c.ManagedFields = fmt.Sprintf("tenant-%04d", i), nil
		set := func(name, kind string, status metav1.ConditionStatus, message string) {
			c.Name = name
			meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: kind, Status: status, Message: message})
		}
		switch n - i {
		case 4:
			c.Status.Risks = []string{"SharedNode"}
			set("crowded", v1alpha2.ConditionAtRisk, metav1.ConditionTrue, doctor.RisksMessage(c, c.Status.Risks))
		case 3:
			c.Name, c.Status.Shard = "forgotten", &v1alpha2.ShardStatus{}
		case 2:
			set("degraded", v1alpha2.ConditionDegraded, metav1.ConditionTrue, "2 of 3 voters are healthy")
		case 1:
			set("down", v1alpha2.ConditionAvailable, metav1.ConditionFalse, "no member answers")
		}
		env.objects = append(env.objects, c)
	}
	return env
}

func TestThousandClustersTakeFewRequestsAndTheWorstComeFirst(t *testing.T) {
	for command, want := range map[string]struct {
		requests int
		order    string
	}{"status": {4, "down forgotten degraded crowded"}, "doctor": {9, "down degraded forgotten crowded"}} {
		env, requests := fleetOf(999), 0
		env.readError = func() error { requests++; return nil }
		schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: "tenant-0007", Name: "nightly"}
		schedule.Spec.ClusterRef.Name = "demo"
		env.objects = append(env.objects, schedule)
		out, _ := env.run(t, command, "-A", "-o", "json")
		var list struct{ Items []struct{ Name string } }
		if err := json.Unmarshal([]byte(out), &list); err != nil || len(list.Items) != 1000 {
			t.Fatalf("%s shows %d clusters: %v", command, len(list.Items), err)
		}
		order := strings.Join([]string{list.Items[0].Name, list.Items[1].Name, list.Items[2].Name, list.Items[3].Name}, " ")
		if requests != want.requests || order != want.order {
			t.Errorf("%s takes %d requests and begins with %s, want %v", command, requests, order, want)
		}
		if n := strings.Count(out, `"NoBackup"`); command == "doctor" && n != 999 {
			t.Errorf("one cluster has a schedule, and %d have no backup", n)
		}
	}
}

func TestDoctorChecksClustersAtTheSameTime(t *testing.T) {
	env := fleetOf(4)
	var meeting sync.WaitGroup
	meeting.Add(2)
	arrive := map[string]func(){"down": sync.OnceFunc(meeting.Done), "degraded": sync.OnceFunc(meeting.Done)}
	env.getError = func(name string) error {
		if done := arrive[name]; done != nil {
			done()
			meeting.Wait() // for ever, if the clusters take turns
		}
		return nil
	}
	contains(t, env.transcript(t, "doctor -A"), "/down: ", "/degraded: ")
}

func TestDoctorLeavesOutAClusterThatVanishes(t *testing.T) {
	env, requests := fleetOf(1), 0
	env.objects[0].SetNamespace("a") // it is checked first
	gone := apierrors.NewNotFound(schema.GroupResource{}, "down")
	env.getError = func(name string) error {
		if name != "down" {
			return nil
		}
		requests++
		return gone
	}
	if out, _ := env.run(t, "doctor", "-A"); requests == 0 || strings.Contains(out, "/down: ") || !strings.Contains(out, "demo (default)") {
		t.Errorf("got %s", out)
	}
}

func TestListPutsAClusterWithoutItsShardBeforeHealthyOnesAndStandbys(t *testing.T) {
	env := fleetOf(0)
	orphan, standby := env.state.Cluster.DeepCopy(), env.state.Cluster.DeepCopy()
	orphan.Name, orphan.ManagedFields, orphan.Status.Shard = "orphan", nil, &v1alpha2.ShardStatus{Owner: "gone"}
	standby.Name, standby.ManagedFields = "copy", nil
	meta.FindStatusCondition(standby.Status.Conditions, v1alpha2.ConditionAvailable).Status = metav1.ConditionFalse
	meta.FindStatusCondition(standby.Status.Conditions, v1alpha2.ConditionReady).Reason = v1alpha2.ReasonStandby
	env.objects = append(env.objects, orphan, standby)
	out, _ := env.run(t, "status", "-A")
	if !regexp.MustCompile(`(?s)orphan.*not running.*demo +Healthy.*copy +Standby`).MatchString(out) {
		t.Error(out)
	}
}

// fleetWithBackups has a cluster with a fresh backup, one whose backup has stopped, and one without any. The first two are for production.
func fleetWithBackups() testEnv {
	env := fleetOf(0)
	for name, age := range map[string]time.Duration{"fresh": time.Minute, "stopped": 5 * time.Hour} {
		c := env.state.Cluster.DeepCopy()
		c.Name, c.Labels, c.ManagedFields = name, map[string]string{"tier": "prod"}, nil
		c.Status.Backup = &v1alpha2.BackupStatus{RestorableUntil: &metav1.Time{Time: now.Add(-age)}, PromisedSeconds: 4500}
		c.Status.History = []v1alpha2.HistoryEntry{{
			Kind: v1alpha2.HistoryOutage, StartedAt: metav1.NewTime(now.Add(-age - 90*time.Second)), EndedAt: &metav1.Time{Time: now.Add(-age)},
			Message: "the quorum is lost", Members: map[string]string{name + "-a": "DataLost"}, Result: "the cluster serves again",
		}}
		snapshot := &v1alpha2.EtcdSnapshot{Namespace: c.Namespace, Name: name}
		snapshot.Spec.ClusterRef.Name = name
		snapshot.Status = v1alpha2.EtcdSnapshotStatus{
			Phase: v1alpha2.SnapshotComplete, CompletedAt: c.Status.Backup.RestorableUntil,
			Artifact:   &v1alpha2.SnapshotArtifact{ClusterID: c.Status.ClusterID, EncryptedFor: "age1"},
			Conditions: []metav1.Condition{{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionTrue}},
		}
		env.objects = append(env.objects, c, snapshot)
	}
	return env
}

func TestTheFleetShowsItsBackupsAndItsHistory(t *testing.T) {
	for line, want := range map[string]string{
		"status -A":                   `stopped +Healthy +\S+ +5h! .*\n.*demo +Healthy +\S+ +none .*\n.*fresh +Healthy +\S+ +60s `,
		"status -l tier=prod":         `MESSAGE\nstopped.*\nfresh.*\n$`,
		"status -l tier=none":         "No EtcdCluster matches tier=none",
		"status demo -l tier=prod":    "remove it, or the name",
		"status -l tier=(":            "invalid argument",
		"status -l tier -o json":      `(?s)"rpoSeconds": 18000,.*"exceeded": true,\s+"restorableSince".*"verifiedAt".*"ClientSide"`,
		"doctor -A -l tier=prod":      `BackupOld in 1 cluster\n +default/stopped: .*5h.*\n.*\n(?s:.*)PlainPeers in 2 clusters`,
		"snapshot list -l tier=prod":  `fresh(?s:.*)stopped`,
		"snapshot list -l tier!=prod": "No cluster that matches",
		"history stopped":             `90s +Outage +the quorum is lost \(stopped-a DataLost\); the cluster serves again\n$`,
		"history -A":                  `default/stopped.*\n.*default/fresh`,
		"history -l tier=none":        "No EtcdCluster matches",
		"history -n typo":             `no EtcdCluster in namespace "typo"`,
		"history demo":                "No outage",
	} {
		env := fleetWithBackups()
		if out := env.transcript(t, line); !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%s does not match %s:\n%s", line, want, out)
		}
	}
}
