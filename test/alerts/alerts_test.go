// Package alerts_test evaluates the alerts of the chart with the engine of Prometheus. It is a module of its own, because nothing else
// needs that engine.
package alerts_test

import (
	"bytes"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"go.yaml.in/yaml/v2"
)

// healthy are the metrics of an operator and a cluster without problems, for an hour.
const healthy = `
controller_runtime_max_concurrent_reconciles{namespace="etcd-operator-system", controller="cluster"} 16x60
etcd_operator_cluster_available{$cluster} 1x60
etcd_operator_cluster_members{$cluster, state="wanted"} 3x60
etcd_operator_cluster_members{$cluster, state="healthy"} 3x60
etcd_operator_cluster_members{$cluster, state="updated"} 3x60
etcd_operator_cluster_rollout_failed{$cluster} 0x60
etcd_operator_consistency_check_result{$cluster, verdict="Diverged"} 0x60
etcd_operator_certificate_expiration_timestamp_seconds{$cluster, plane="peer", kind="ca"} 9999999x60
etcd_operator_snapshot_schedule_success_due_timestamp_seconds{$cluster, schedule="daily"} 9999x60
etcd_mvcc_db_total_size_in_bytes{$member} 200000000x60
etcd_mvcc_db_total_size_in_use_in_bytes{$member} 190000000x60
etcd_server_quota_backend_bytes{$member} 2000000000x60
etcd_server_leader_changes_seen_total{$member} 1x60
etcd_server_has_leader{$member} 1x60
`

func TestAlertsFireForTheirReason(t *testing.T) {
	alerts := renderAlerts(t, "etcd-operator", "--set", "podMonitor.members=true")
	own := renderAlerts(t, "etcd-cluster", "--set", "alerts.members=true", "--namespace", "a", "--name-template", "demo")
	others := renderAlerts(t, "etcd-cluster", "--set", "alerts.members=true", "--namespace", "a", "--name-template", "other")
	unused := map[string]bool{}
	for name := range alerts {
		unused[name] = true
	}
	for _, tc := range []struct {
		claim   string
		metrics string // these replace the healthy ones with the same labels
		want    string
	}{
		{"all is well", "", ""},
		{"no operator leads", `controller_runtime_max_concurrent_reconciles{namespace="etcd-operator-system", controller="cluster"} _x60`,
			"EtcdOperatorAway"},
		{"two shards lead", `
			etcd_operator_shard_leader{namespace="etcd-operator-system", pod="first", shard="default"} 1x60
			etcd_operator_shard_leader{namespace="etcd-operator-system", pod="first", shard="b"} 0x60
			etcd_operator_shard_leader{namespace="etcd-operator-system", pod="second", shard="default"} 0x60
			etcd_operator_shard_leader{namespace="etcd-operator-system", pod="second", shard="b"} 1x60`, ""},
		{"one of two shards has stopped", `
			etcd_operator_shard_leader{namespace="etcd-operator-system", pod="first", shard="default"} 1x60
			etcd_operator_shard_leader{namespace="etcd-operator-system", pod="first", shard="b"} 0x60
			etcd_operator_shard_leader{namespace="etcd-operator-system", pod="second", shard="b"} 1x30`, "EtcdOperatorAway"},
		{"a cluster is paused", `
			etcd_operator_cluster_available{$cluster} 0x60
			etcd_operator_cluster_members{$cluster, state="wanted"} 0x60
			etcd_operator_cluster_members{$cluster, state="healthy"} 0x60`, ""},
		{"the quorum is lost", `
			etcd_operator_cluster_available{$cluster} 0x60
			etcd_operator_cluster_members{$cluster, state="healthy"} 1x60`,
			"EtcdClusterUnavailable EtcdMembersUnhealthy"},
		{"one outage pages once", `
			etcd_operator_cluster_available{$cluster} 0x60
			etcd_server_has_leader{$member} 0x60
			etcd_operator_cluster_rpo_seconds{$cluster} 9999x60
			etcd_operator_cluster_rpo_promised_seconds{$cluster} 62x60
			etcd_operator_snapshot_schedule_success_due_timestamp_seconds{$cluster, schedule="daily"} -9999x60
			etcd_operator_archive_lag_seconds{$cluster, schedule="daily"} 290x60
			etcd_operator_archive_period_seconds{$cluster, schedule="daily"} 2x60
			etcd_operator_archive_snapshot_needed{$cluster, schedule="daily"} 1x60`, "EtcdClusterUnavailable"},
		{"a schedule was suspended", `
			etcd_operator_cluster_risk{$cluster, check="BackupOld"} 1x60
			etcd_operator_cluster_rpo_seconds{$cluster} 4600x60
			etcd_operator_cluster_rpo_promised_seconds{$cluster} 4500x60`, "EtcdBackupOld"},
		{"one of two clusters of the same name is unavailable", `
			etcd_operator_cluster_available{$cluster} 0x60
			etcd_operator_cluster_available{namespace="b", cluster="demo", etcd_cluster="demo"} 1x60
			etcd_operator_cluster_members{namespace="b", cluster="demo", etcd_cluster="demo", state="wanted"} 3x60`, "EtcdClusterUnavailable"},
		{"a member is slow", `etcd_operator_member_slow{$cluster, member="demo-x", cause="SlowDisk"} 1x60`, "EtcdMemberSlow"},
		{"a member was slow", `etcd_operator_member_slow{$cluster, member="demo-x", cause="SlowDisk"} 1x30`, ""},
		{"a member is cut off", `etcd_operator_member_not_serving{$cluster, member="demo-x", cause="NoLeader"} 1x60`, "EtcdMemberNotServing"},
		{"there is no backup", `etcd_operator_cluster_risk{$cluster, check="NoBackup"} 1x60`, "EtcdClusterAtRisk"},
		{"the spare finds no node", `etcd_operator_cluster_spare_ready{$cluster} 0x60`, "EtcdSpareNotReady"},
		{"a standby follows", `etcd_operator_standby_lag_seconds{$cluster} 5x60`, ""},
		{"a standby cannot follow", `etcd_operator_standby_lag_seconds{$cluster} 0+60x60`, "EtcdStandbyBehind"},
		{"a standby gets a new password a little later", `etcd_operator_standby_unfit{$cluster} 1x3 0x57`, ""},
		{"a standby would not serve", `etcd_operator_standby_unfit{$cluster} 1x60`, "EtcdStandbyUnfit"},
		{"the former primary has stopped", `etcd_operator_cluster_two_primaries{$cluster} 0x60`, ""},
		{"the former primary runs", `etcd_operator_cluster_two_primaries{$cluster} 1x60`, "EtcdTwoPrimaries"},
		{"data differs", `etcd_operator_consistency_check_result{$cluster, verdict="Diverged"} 1x60`,
			"EtcdDataDiverged"},
		{"a certificate has expired", `
			etcd_operator_certificate_expiration_timestamp_seconds{$cluster, plane="peer", kind="ca"} 60x60`,
			"EtcdCertificateExpires"},
		{"a rollout was rolled back", `
			etcd_operator_cluster_rollout_failed{$cluster} 1x60
			etcd_operator_cluster_members{$cluster, state="updated"} 0x60`,
			"EtcdRolloutFailed EtcdRolloutStuck"},
		{"a schedule was suspended after it had failed",
			`etcd_operator_snapshot_schedule_consecutive_failures{$cluster, schedule="former"} 2x60`, ""},
		{"snapshots fail", `
			etcd_operator_snapshot_schedule_consecutive_failures{$cluster, schedule="daily"} 2x60
			etcd_operator_snapshot_schedule_success_due_timestamp_seconds{$cluster, schedule="daily"} -9999x60
			etcd_operator_snapshot_schedule_verified_due_timestamp_seconds{$cluster, schedule="daily"} -99999x60`,
			"EtcdSnapshotNotVerified EtcdSnapshotOverdue EtcdSnapshotsFailing"},
		{"an archive with a long period is on time", `
			etcd_operator_archive_lag_seconds{$cluster, schedule="daily"} 290x60
			etcd_operator_archive_period_seconds{$cluster, schedule="daily"} 300x60
			etcd_operator_archive_snapshot_needed{$cluster, schedule="daily"} 0x60
			etcd_operator_archive_proof_failed{$cluster, schedule="daily"} 0x60`, ""},
		{"an archive fails", `
			etcd_operator_archive_lag_seconds{$cluster, schedule="daily"} 290x60
			etcd_operator_archive_period_seconds{$cluster, schedule="daily"} 2x60
			etcd_operator_archive_snapshot_needed{$cluster, schedule="daily"} 1x60
			etcd_operator_archive_prefix_shared{$cluster, schedule="daily"} 1x60
			etcd_operator_archive_proof_failed{$cluster, schedule="daily"} 1x60`,
			"EtcdArchiveBehind EtcdArchiveGap EtcdArchivePrefixShared EtcdArchiveProofFailed"},
		{"a key is replaced", `
			etcd_operator_snapshot_schedule_snapshots_without_key{$cluster, schedule="daily"} 3x60`, "EtcdSnapshotKeyMissing"},
		{"a database is nearly full and half empty", `
			etcd_mvcc_db_total_size_in_bytes{$member} 1900000000x60`,
			"EtcdDatabaseFragmented EtcdDatabaseNearlyFull"},
		{"the data grows", `
			etcd_mvcc_db_total_size_in_use_in_bytes{$member} 1550000000+1000000x60`, "EtcdDatabaseFillingUp"},
		{"a few writes are large", `
			etcd_disk_wal_write_bytes_total{$member} 0+60000000x60
			etcd_server_proposals_committed_total{$member} 0+60x60`, "EtcdWritesLarge"},
		{"very many writes are small", `
			etcd_disk_wal_write_bytes_total{$member} 0+600000000x60
			etcd_server_proposals_committed_total{$member} 0+600000x60`, "EtcdLogGrowsFast"},
		{"the leader changes every two minutes", `
			etcd_server_leader_changes_seen_total{$member} 0+0.5x60`,
			"EtcdLeaderChangesOften"},
		{"the leader of the Kubernetes cluster's own etcd changes", `etcd_server_leader_changes_seen_total{job="kube-etcd"} 0+1x60`, ""},
		{"there is no leader", `etcd_server_has_leader{$member} 0x60`, "EtcdNoLeader"},
		{"disks are slow", `
			etcd_disk_wal_fsync_duration_seconds_bucket{$member, le="0.5"} 0+90x60
			etcd_disk_wal_fsync_duration_seconds_bucket{$member, le="1"} 0+100x60
			etcd_disk_wal_fsync_duration_seconds_bucket{$member, le="+Inf"} 0+100x60
			etcd_disk_backend_commit_duration_seconds_bucket{$member, le="0.25"} 0+90x60
			etcd_disk_backend_commit_duration_seconds_bucket{$member, le="1"} 0+100x60
			etcd_disk_backend_commit_duration_seconds_bucket{$member, le="+Inf"} 0+100x60`,
			"EtcdDatabaseSlow EtcdDiskSlow"},
		{"writes get no majority", `etcd_server_proposals_failed_total{$member} 0+60x60`,
			"EtcdProposalsFailing"},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			metrics := replace(parseSeries(t, healthy), parseSeries(t, tc.metrics))
			firing := evaluate(t, alerts, metrics)
			if got := strings.Join(firing, " "); got != tc.want {
				t.Errorf("want the alerts %q, got %q", tc.want, got)
			}
			ofCluster := strings.TrimPrefix(tc.want, "EtcdOperatorAway")
			if got := strings.Join(evaluate(t, own, metrics), " "); got != ofCluster {
				t.Errorf("want the alerts %q from the chart of the cluster, got %q", ofCluster, got)
			}
			if got := evaluate(t, others, metrics); len(got) > 0 {
				t.Errorf("the alerts %q fire for another cluster", got)
			}
			for _, name := range firing {
				delete(unused, name)
			}
		})
	}
	for name := range unused {
		t.Errorf("no case of this test lets %s fire", name)
	}
}

func TestEachRiskFiresOnce(t *testing.T) {
	const (
		running  = `etcd_operator_cluster_members{$cluster, state="wanted"} 3x60`
		slowDisk = `etcd_operator_member_slow{$cluster, member="demo-x", cause="SlowDisk"} 1x60`
	)
	risk := func(check string) string {
		return `etcd_operator_cluster_risk{$cluster, check="` + check + `"} 1x60` + "\n"
	}
	plain := renderAlerts(t, "etcd-operator")["EtcdClusterAtRisk"]
	withMembers := renderAlerts(t, "etcd-operator", "--set", "podMonitor.members=true")["EtcdClusterAtRisk"]
	for _, tc := range []struct{ claim, expr, metrics, want string }{
		{"there are two risks", plain, risk("NoBackup") + risk("OneMember"), "NoBackup OneMember"},
		{"two operator Pods report a risk", plain,
			risk("NoBackup") + `etcd_operator_cluster_risk{$cluster, check="NoBackup", pod="former"} 1x58`, "NoBackup"},
		{"a pause has removed the series", plain, `etcd_operator_cluster_risk{$cluster, check="NoBackup"} 1x30`, ""},
		{"a standby wants no members", plain,
			risk("SourceNotArchived") + `etcd_operator_cluster_members{$cluster, state="wanted"} 0x60`, "SourceNotArchived"},
		{"a joining cluster does not serve yet", plain, risk("JoinOpen") + `etcd_operator_cluster_members{$cluster, state="wanted"} _x60`, ""},
		{"a disk is a little slow", plain, risk("SlowDisk"), "SlowDisk"},
		{"EtcdMemberSlow covers only its cause", plain, risk("SlowDisk") + risk("SlowNetwork") + slowDisk, "SlowNetwork"},
		{"EtcdBackupOld covers a backup", plain, risk("BackupOld") + risk("OneMember"), "OneMember"},
		{"only a CA needs an earlier warning", plain, risk("CertificateEnds") + risk("CAEnds"), "CAEnds"},
		{"no other alert counts elections", plain, risk("LeaderChanges"), "LeaderChanges"},
		{"EtcdLeaderChangesOften counts elections", withMembers, risk("LeaderChanges"), ""},
	} {
		var checks []string
		for _, alert := range query(t, tc.expr, replace(parseSeries(t, running), parseSeries(t, tc.metrics))) {
			checks = append(checks, alert.Metric.Get("check"))
		}
		slices.Sort(checks)
		if got := strings.Join(checks, " "); got != tc.want {
			t.Errorf("%s: want alerts for %q, got %q", tc.claim, tc.want, got)
		}
	}
}

// replace returns the added series, and every old series whose labels differ from all of them.
func replace(old, added series) series {
	for _, s := range old {
		if !slices.ContainsFunc(added, func(a storage.Series) bool { return labels.Equal(a.Labels(), s.Labels()) }) {
			added = append(added, s)
		}
	}
	return added
}

// evaluate returns the names of the alerts that fire after an hour. It ignores the "for" durations of the rules.
func evaluate(t *testing.T, alerts map[string]string, metrics series) (firing []string) {
	t.Helper()
	for name, expr := range alerts {
		if len(query(t, expr, metrics)) > 0 {
			firing = append(firing, name)
		}
	}
	slices.Sort(firing)
	return firing
}

// query returns the result of an expression after an hour.
func query(t *testing.T, expr string, metrics series) promql.Vector {
	t.Helper()
	engine := promql.NewEngine(promql.EngineOpts{
		MaxSamples: 1e6, Timeout: time.Minute, LookbackDelta: 5 * time.Minute, Parser: parser.NewParser(parser.Options{}),
	})
	instant, err := engine.NewInstantQuery(t.Context(), metrics, nil, expr, time.Unix(3600, 0))
	if err != nil {
		t.Fatalf("%s: %v", expr, err)
	}
	found, err := instant.Exec(t.Context()).Vector()
	if err != nil {
		t.Fatalf("%s: %v", expr, err)
	}
	return found
}

// renderAlerts returns the expressions of a chart's alerts by their names. It also checks the runbook link of each alert.
func renderAlerts(t *testing.T, chart string, args ...string) map[string]string {
	t.Helper()
	args = append(args, "--set", "alerts.enabled=true,alerts.manual=https://git.example/docs/operations", "../../charts/"+chart)
	out, err := exec.Command("../../hack/render-chart.sh", args...).Output()
	if err != nil {
		t.Fatalf("render the chart: %v", err)
	}
	alerts := map[string]string{}
	for decoder := yaml.NewDecoder(bytes.NewReader(out)); ; {
		var object struct {
			Spec struct {
				Groups []struct {
					Rules []struct {
						Alert, Expr string
						Annotations map[string]string
					}
				}
			}
		}
		if err := decoder.Decode(&object); errors.Is(err, io.EOF) {
			return alerts
		} else if err != nil {
			t.Fatal(err)
		}
		for _, group := range object.Spec.Groups {
			for _, rule := range group.Rules {
				alerts[rule.Alert] = rule.Expr
				checkLink(t, rule.Alert, rule.Annotations["runbook_url"])
			}
		}
	}
}
