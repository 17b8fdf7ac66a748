package plan

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

// parseVersions parses two arguments of the scenarios in testdata/next. versions=(wanted,recorded,cluster) are the version of the spec, the
// last one that all members had, and etcd's cluster version. downgrade=PHASE is a downgrade to the wanted version in that phase.
func parseVersions(c *model.Cluster, a datadriven.CmdArg) bool {
	switch a.Key {
	case "versions":
		c.Versions = model.Versions{
			Wanted: a.Vals[0], LastCommon: a.Vals[1], Cluster: a.Vals[2], Enabled: model.No, Compared: model.Condition{Holds: true},
		}
	case "snapshot-failed":
		c.Versions.UpgradeSnapshot = model.UpgradeSnapshot{Wanted: true, Failed: "the store is down"}
	case "downgrade":
		wanted, _ := etcdversion.Parse(c.Versions.Wanted)
		c.Versions.Downgrade = model.Downgrade{Target: wanted.MinorString(), Phase: model.DowngradePhase(a.Vals[0])}
	default:
		return false
	}
	return true
}

// parseVersion parses two words in a scenario's line for a member. given=3.7.3 is the version in its EtcdMember, by default the recorded
// one. keeps=3.6.16 is the version that its Pod keeps running until a person deletes that Pod.
func parseVersion(c *model.Cluster, f []string) {
	if c.Versions.Wanted == "" {
		return
	}
	m := model.MemberVersion{Name: f[0], Given: c.Versions.LastCommon}
	for _, word := range f[1:] {
		if given, ok := strings.CutPrefix(word, "given="); ok {
			m.Given = given
		}
		if keeps, ok := strings.CutPrefix(word, "keeps="); ok {
			m.KeepsUntilDeleted = keeps
		}
	}
	m.Runs, m.Storage = cmp.Or(m.KeepsUntilDeleted, m.Given), c.Versions.Cluster
	c.Versions.Members = append(c.Versions.Members, m)
}

// healthyCluster returns a cluster that passes all checks, with one member for each version in given. wanted is the version of the spec.
// recorded is the last version that all members had, according to the status; it is empty if there is no record.
func healthyCluster(wanted, recorded string, given ...string) model.Cluster {
	c := model.Cluster{Want: len(given), ClusterID: 1, HasMemberList: true, OrdinalsRecorded: true, Versions: model.Versions{
		Wanted: wanted, LastCommon: recorded, Compared: model.Condition{Holds: true}, Enabled: model.No,
	}}
	for i, v := range given {
		name := string(rune('a' + i))
		minor, _ := etcdversion.Parse(v)
		storage := minor.MinorString() + ".0"
		if minor.Minor == 5 {
			storage = ""
		}
		c.Members = append(c.Members, model.Member{
			Name: name, ID: uint64(i + 1), Role: model.Voter, Health: model.Serves, Ready: true, Recorded: true, RecordedVoter: true,
		})
		c.Versions.Members = append(c.Versions.Members, model.MemberVersion{Name: name, Given: v, Runs: v, Storage: storage})
		c.Versions.Cluster = minor.MinorString() + ".0"
	}
	return c
}

// TestWhichSettingsMembersGet checks the choice while the spec asks for another version. With TargetSpec, members get the whole spec. With
// TargetCurrent, they keep their settings, as the obstacle should pass soon. With TargetSpecWithoutVersion, they get all but the version,
// as it is refused, or the obstacle lasts or needs a person. TargetLastCommon is a rollback.
func TestWhichSettingsMembersGet(t *testing.T) {
	with := func(c model.Cluster, change func(*model.Cluster)) model.Cluster { change(&c); return c }
	from35 := func(c *model.Cluster) { c.Versions.OldestCluster = "3.5" }
	lowering := func(c *model.Cluster) { c.Versions.Downgrade = model.Downgrade{Target: "3.5", Phase: model.Lowering} }
	// withOldPods makes all Pods keep running 3.5.35 until a person deletes them.
	withOldPods := func(c *model.Cluster) {
		for i := range c.Versions.Members {
			c.Versions.Members[i].KeepsUntilDeleted, c.Versions.Cluster = "3.5.35", "3.5.0"
		}
	}
	upgrading := func(change func(*model.Cluster)) model.Cluster {
		return with(healthyCluster("3.6.16", "3.5.35", "3.5.35", "3.5.35", "3.5.35"), change)
	}
	for _, tc := range []struct {
		name string
		c    model.Cluster
		want model.VersionTarget
		says string // part of the refusal
	}{
		{"no change", healthyCluster("3.6.16", "3.6.16", "3.6.16", "3.6.16"), model.TargetSpec, ""},
		{"a patch needs no checks", with(healthyCluster("3.6.16", "3.6.14", "3.6.14", "3.6.14"), func(c *model.Cluster) {
			c.Members[0].Health = model.Responds
		}), model.TargetSpec, ""},
		{"too old a patch of the same minor",
			healthyCluster("3.6.4", "3.6.14", "3.6.14", "3.6.14"), model.TargetSpecWithoutVersion, "set version to 3.6.18"},
		{"a known crash", with(healthyCluster("3.7.3", "3.6.16", "3.6.16"), from35), model.TargetSpecWithoutVersion, "set version to 3.7.5"},
		{"back to a known crash", with(healthyCluster("3.7.2", "3.7.5", "3.7.5"), from35), model.TargetSpecWithoutVersion, "crashes on WAL"},
		{"the patch without the crash", with(healthyCluster("3.7.4", "3.6.16", "3.6.16", "3.6.16", "3.6.16"), from35), model.TargetSpec, ""},
		{"members have not crashed", with(healthyCluster("3.7.3", "3.7.3", "3.7.3"), from35), model.TargetSpec, ""},
		{"another minor version, and all checks pass", upgrading(func(*model.Cluster) {}), model.TargetSpec, ""},

		{"a member is down", upgrading(func(c *model.Cluster) { c.Members[1].Health = model.Responds }), model.TargetCurrent, ""},
		{"a member does not report its version", upgrading(func(c *model.Cluster) { c.Versions.Members[0].Runs = "" }), model.TargetCurrent, ""},
		{"the data was not compared", upgrading(func(c *model.Cluster) { c.Versions.Compared = model.Condition{Reason: upgrade.NotCompared} }),
			model.TargetCurrent, ""},
		{"a snapshot is to be taken", upgrading(func(c *model.Cluster) { c.Versions.UpgradeSnapshot.Wanted = true }), model.TargetCurrent, ""},
		{"the snapshot was taken",
			upgrading(func(c *model.Cluster) { c.Versions.UpgradeSnapshot = model.UpgradeSnapshot{Wanted: true, Taken: "s"} }),
			model.TargetSpec, ""},
		{"the startup check is due", upgrading(func(c *model.Cluster) { c.StartupCheck.Required = true }), model.TargetCurrent, ""},
		{"the startup check failed", upgrading(func(c *model.Cluster) {
			c.StartupCheck = model.StartupCheck{Required: true, Result: model.StartupRefused, Message: "no"}
		}), model.TargetCurrent, ""},

		// The other settings wait at most SnapshotHold for the snapshot that precedes an upgrade.
		{"the snapshot is being taken", upgrading(func(c *model.Cluster) {
			c.Versions.UpgradeSnapshot = model.UpgradeSnapshot{Wanted: true, Taking: "s", TakingFor: upgrade.SnapshotHold - 1}
		}), model.TargetCurrent, ""},
		{"the snapshot takes long", upgrading(func(c *model.Cluster) {
			c.Versions.UpgradeSnapshot = model.UpgradeSnapshot{Wanted: true, Taking: "s", TakingFor: upgrade.SnapshotHold}
		}), model.TargetSpecWithoutVersion, ""},
		// NotCompared only keeps the upgrade from beginning, so that the result shows whether the slow snapshot counts as a lasting obstacle.
		{"a slow second snapshot is no lasting obstacle if one is complete", upgrading(func(c *model.Cluster) {
			c.Versions.UpgradeSnapshot = model.UpgradeSnapshot{Wanted: true, Taken: "r", Taking: "s", TakingFor: upgrade.SnapshotHold}
			c.Versions.Compared = model.Condition{Reason: upgrade.NotCompared}
		}), model.TargetCurrent, ""},
		{"the comparison has no clear result", upgrading(func(c *model.Cluster) {
			c.Versions.Compared = model.Condition{Reason: upgrade.ComparedUnclear}
		}), model.TargetSpecWithoutVersion, ""},
		{"a member has been unready for long", upgrading(func(c *model.Cluster) {
			c.Members[1].Health, c.Members[1].UnreadyFor = model.Responds, model.UnreadyTimeout
		}), model.TargetSpecWithoutVersion, ""},
		{"a member has failed", upgrading(func(c *model.Cluster) {
			c.Members[1].Health, c.Members[1].LossReason = model.Responds, "OutOfMemory"
		}), model.TargetSpecWithoutVersion, ""},
		{"an alarm", upgrading(func(c *model.Cluster) { c.Alarms = []model.Alarm{{ID: 1}} }), model.TargetSpecWithoutVersion, ""},
		{"the data differs", upgrading(func(c *model.Cluster) { c.Versions.Compared = model.Condition{Reason: "Diverged"} }),
			model.TargetSpecWithoutVersion, ""},
		{"certificates expire soon", upgrading(func(c *model.Cluster) { c.Versions.ShortLived = "soon" }), model.TargetSpecWithoutVersion, ""},
		{"a database at 80 % of its quota", upgrading(func(c *model.Cluster) { c.Versions.FullestDB = 80 }), model.TargetSpecWithoutVersion, ""},
		{"the snapshot failed", upgrading(func(c *model.Cluster) {
			c.Versions.UpgradeSnapshot = model.UpgradeSnapshot{Wanted: true, Failed: "s"}
		}), model.TargetSpecWithoutVersion, ""},
		{"two minor versions up", healthyCluster("3.7.3", "3.5.35", "3.5.35", "3.5.35"), model.TargetSpecWithoutVersion, "3.6.18 first"},
		{
			"two minor versions up, half way", healthyCluster("3.7.3", "3.5.35", "3.6.16", "3.5.35"), model.TargetSpecWithoutVersion, "3.6.18 first",
		},
		{"no recorded version, and an impossible one", healthyCluster("3.7.3", "", "3.5.35"), model.TargetSpecWithoutVersion, "3.6.18 first"},
		{"an unsupported version", healthyCluster("4.0.0", "3.7.3", "3.7.3"), model.TargetSpecWithoutVersion, "not supported"},

		{"an upgrade that has begun continues, even with an unhealthy member",
			with(healthyCluster("3.6.16", "3.5.35", "3.6.16", "3.5.35"), func(c *model.Cluster) {
				c.Members[1].Health = model.Responds
			}), model.TargetSpec, ""},
		{"half way, the spec is changed back", healthyCluster("3.5.35", "3.5.35", "3.6.16", "3.5.35"), model.TargetSpec, ""},
		{"the spec is changed back after all members have the new version: the upgrade has to be recorded first",
			healthyCluster("3.5.35", "3.5.35", "3.6.16", "3.6.16"), model.TargetSpecWithoutVersion, ""},
		{"all members have the new version, but no Pod was deleted",
			with(healthyCluster("3.6.16", "3.5.35", "3.6.16", "3.6.16"), withOldPods), model.TargetSpec, ""},
		{"the spec is changed back while all Pods still run the old version",
			with(healthyCluster("3.5.35", "3.5.35", "3.6.16", "3.6.16"), withOldPods), model.TargetSpec, ""},

		{"a downgrade that has not begun", healthyCluster("3.5.35", "3.6.16", "3.6.16", "3.6.16"), model.TargetCurrent, ""},
		{"a downgrade with converted data", with(healthyCluster("3.5.35", "3.6.16", "3.6.16", "3.6.16"), lowering), model.TargetSpec, ""},
		{"a downgrade half way", with(healthyCluster("3.5.35", "3.6.16", "3.5.35", "3.6.16"), lowering), model.TargetSpec, ""},
		{"a downgrade half way, and the spec is changed back",
			with(healthyCluster("3.6.16", "3.6.16", "3.5.35", "3.6.16"), lowering), model.TargetCurrent, ""},
		{"a downgrade that is cancelled", with(healthyCluster("3.5.35", "3.6.16", "3.5.35", "3.6.16"), func(c *model.Cluster) {
			c.Versions.Downgrade = model.Downgrade{Target: "3.5", Phase: model.Cancelling}
		}), model.TargetCurrent, ""},
		{"a downgrade in memory", with(healthyCluster("3.5.35", "3.6.16", "3.6.16"), func(c *model.Cluster) {
			c.InMemory = true
		}), model.TargetSpecWithoutVersion, "storage.medium"},

		{"the rollout failed", with(healthyCluster("3.6.16", "3.5.35", "3.6.16", "3.5.35"), func(c *model.Cluster) {
			c.Versions.Failed, c.Versions.Cluster = true, "3.5.0"
		}), model.TargetLastCommon, ""},
		{"the rollout failed, but the data has the new format",
			with(healthyCluster("3.6.16", "3.5.35", "3.6.16", "3.6.16"), func(c *model.Cluster) {
				c.Versions.Failed = true
			}), model.TargetSpec, ""},
		{"the cluster has not formed", with(healthyCluster("3.7.3", "", "3.5.35"), func(c *model.Cluster) { c.ClusterID = 0 }),
			model.TargetSpec, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := upgrade.ChooseRolloutTarget(tc.c)
			if got.Settings != tc.want || (got.Refusal == "") != (tc.says == "") || !strings.Contains(got.Refusal, tc.says) {
				t.Errorf("%+v, want %v and %q", got, tc.want, tc.says)
			}
		})
	}
}

// TestNoRollbackToAVersionThatCannotReadTheData checks the only member of a cluster whose status records etcd 3.6.16. The member has
// served with 3.7, and stopped before that was recorded. The cluster version (3.6 unless a case changes it) or NeedsNewerEtcd may show that
// 3.6 cannot read its data any more. wanted is the version of the spec, and given is that of the EtcdMember.
func TestNoRollbackToAVersionThatCannotReadTheData(t *testing.T) {
	for _, tc := range []struct {
		name, wanted, given string
		change              func(*model.Versions)
		want                model.VersionTarget
		noWayBack           bool   // a rollback is impossible
		says                string // part of the refusal
	}{
		{"with cluster version 3.7, it keeps 3.7", "3.7.3", "3.7.3", func(v *model.Versions) { v.Cluster = "3.7" }, model.TargetSpec, true, ""},
		{"with cluster version 3.7, it keeps 3.7 even if the spec is changed back", "3.6.16", "3.7.3", func(v *model.Versions) {
			v.Cluster = "3.7"
		}, model.TargetSpecWithoutVersion, true, ""},
		{"after a failure it is rolled back if nothing shows that its data is newer", "3.7.3", "3.7.3",
			func(v *model.Versions) { v.Failed = true }, model.TargetLastCommon, false, ""},
		{"it gets 3.7 again if 3.6 cannot read its data after the rollback", "3.7.3", "3.6.16", func(v *model.Versions) {
			v.Failed, v.NeedsNewerEtcd = true, true
		}, model.TargetSpec, true, ""},
		{"it may get another patch of 3.7 unchecked", "3.7.5", "3.6.16", func(v *model.Versions) {
			v.NeedsNewerEtcd = true
		}, model.TargetSpec, true, ""},
		{"3.6 in the spec is refused if it cannot read the data", "3.6.16", "3.6.16", func(v *model.Versions) {
			v.NeedsNewerEtcd = true
		}, model.TargetSpecWithoutVersion, true, "set version to 3.7.5 first"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := healthyCluster(tc.wanted, "3.6.16", tc.given)
			c.Members[0].Health, c.Versions.Members[0].Runs, c.Versions.Cluster = model.Responds, "", "3.6"
			tc.change(&c.Versions)
			got := upgrade.ChooseRolloutTarget(c)
			if got.Settings != tc.want || got.CannotRollBack != tc.noWayBack || (got.Refusal == "") != (tc.says == "") ||
				!strings.Contains(got.Refusal, tc.says) {
				t.Errorf("%+v, want %v and %q", got, tc.want, tc.says)
			}
		})
	}
}

// TestMembersGetANewEnoughPatchFirst checks the intermediate patch that members with a very old patch need before an upgrade. The route has
// to name it until the status records it. Otherwise members would return to the old patch.
func TestMembersGetANewEnoughPatchFirst(t *testing.T) {
	for _, tc := range []struct {
		name  string
		c     model.Cluster
		first string // the intermediate patch; empty if none is needed
	}{
		{"the patch is too old", healthyCluster("3.6.16", "3.5.10", "3.5.10", "3.5.10"), "3.5.37"},
		{"a member has the newer patch", healthyCluster("3.6.16", "3.5.10", "3.5.37", "3.5.10"), "3.5.37"},
		{"a user has chosen another patch", healthyCluster("3.6.16", "3.5.10", "3.5.33", "3.5.10"), "3.5.33"},
		{"all members have the newer patch, but it is not recorded", healthyCluster("3.6.16", "3.5.10", "3.5.37", "3.5.37"), "3.5.37"},
		{"the newer patch is recorded", healthyCluster("3.6.16", "3.5.37", "3.5.37", "3.5.37"), ""},
		{"without a record, the members' patch counts", healthyCluster("3.6.16", "", "3.5.10", "3.5.10"), "3.5.37"},
		{"a record of an earlier minor version is ignored", healthyCluster("3.7.5", "3.5.10", "3.6.16", "3.6.16"), ""},
		{"the upgrade has begun", healthyCluster("3.6.16", "3.5.10", "3.6.16", "3.5.10"), ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := upgrade.ChooseRolloutTarget(tc.c)
			if got.First != tc.first || tc.first != "" && (got.Settings != model.TargetSpecWithoutVersion || !got.Pending || got.Refusal != "") {
				t.Errorf("%+v, want %q first", got, tc.first)
			}
			if tc.first == "" {
				return
			}
			if ready := upgrade.Ready(tc.c); ready.Holds || !strings.Contains(ready.Message, "updated to etcd "+tc.first+" first") {
				t.Errorf("the condition is %+v", ready)
			}
			if d := Next(tc.c); d.Rule == "preflight" {
				t.Errorf("%s: %s", d.Reason, d.Message)
			}
		})
	}
}

func TestWaitForTheSnapshotNamesItsObstacle(t *testing.T) {
	c := healthyCluster("3.6.16", "3.5.35", "3.5.35")
	c.Versions.UpgradeSnapshot = model.UpgradeSnapshot{Wanted: true, Taking: "s", Progress: "no node takes its Pod"}
	if d := Next(c); d.Reason != "AwaitingSnapshot" || !strings.HasSuffix(d.Message, "before etcd changes to 3.6.16: no node takes its Pod") {
		t.Errorf("%s: %s", d.Reason, d.Message)
	}
	if checks := upgrade.Checks(c); !strings.Contains(upgrade.FailingChecks(checks), "s is being taken: no node takes its Pod") {
		t.Errorf("the checks are %+v", checks)
	}
}

func TestStepsOfAnUpgrade(t *testing.T) {
	// before returns a cluster whose members all run 3.5.35 while the spec asks for 3.6.16.
	before := func(change func(*model.Cluster)) model.Cluster {
		c := healthyCluster("3.6.16", "3.5.35", "3.5.35", "3.5.35", "3.5.35")
		c.Versions.UpgradeSnapshot.Wanted = true
		for i := range c.Members {
			c.Members[i].UpFor = lifecycle.HealthInterval
		}
		change(&c)
		return c
	}
	// after returns that cluster once all members run 3.6.16, which the status does not record yet.
	after := func(change func(*model.Cluster)) model.Cluster {
		c := healthyCluster("3.6.16", "3.5.35", "3.6.16", "3.6.16", "3.6.16")
		c.Rollout.Unrecorded = true
		change(&c)
		return c
	}
	for _, tc := range []struct {
		name               string
		c                  model.Cluster
		rule, reason, step string
	}{
		{"the data has to be compared first", before(func(c *model.Cluster) {
			c.Versions.Compared = model.Condition{Reason: upgrade.NotCompared, Message: "they are first"}
		}), "preflight", "PreflightFailed", "Nothing{}"},
		{"then a snapshot is taken", before(func(*model.Cluster) {}), "preflight", "TakingSnapshot", "TakeSnapshotNow{}"},
		{"the operator waits for the snapshot",
			before(func(c *model.Cluster) { c.Versions.UpgradeSnapshot.Taking = "s" }), "preflight", "AwaitingSnapshot", "Nothing{}"},
		{"a failed snapshot stops the upgrade", before(func(c *model.Cluster) {
			c.Versions.UpgradeSnapshot.Failed = "s failed"
		}), "preflight", "SnapshotFailed", "Nothing{}"},
		{"then the members restart", before(func(c *model.Cluster) {
			c.Versions.UpgradeSnapshot.Taken, c.Members[0].RestartChanges = "s", "version"
		}), "roll", "UpdatingMember", "UpdateMember{a false}"},
		{"then etcd has to agree on the cluster version", after(func(c *model.Cluster) {
			c.Versions.Cluster = "3.5.0"
		}), "confirm-version", "AwaitingClusterVersion", "Nothing{}"},
		{"then the data of every member has to get the new version", after(func(c *model.Cluster) {
			c.Versions.Members[2].Storage = "3.5.0"
		}), "confirm-version", "AwaitingClusterVersion", "Nothing{}"},
		{"then the new settings are recorded", after(func(*model.Cluster) {}), "record-template", "RecordingTemplate", "RecordTemplate{}"},
		{"no member restarts with a version below the cluster version", after(func(c *model.Cluster) {
			c.Versions.Wanted, c.Versions.LastCommon, c.Rollout.Unrecorded = "3.6.16", "3.6.16", false
			c.Members[0].RestartChanges, c.Members[0].DowngradesTo, c.Members[0].UpFor = "version", "3.5", lifecycle.HealthInterval
			c.Members[1].UpFor, c.Members[2].UpFor = lifecycle.HealthInterval, lifecycle.HealthInterval
		}), "roll", "RestartRefused", "Nothing{}"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := Next(tc.c); got.Rule != tc.rule || got.Reason != tc.reason || describe(got.Step) != tc.step {
				t.Errorf("%s %s %s (%s), want %s %s %s", got.Rule, got.Reason, describe(got.Step), got.Message, tc.rule, tc.reason, tc.step)
			}
		})
	}
}

func TestUpgradeReadyCondition(t *testing.T) {
	with := func(c model.Cluster, change func(*model.Cluster)) model.Cluster { change(&c); return c }
	for _, tc := range []struct {
		name   string
		c      model.Cluster
		reason string
		holds  bool
		listed bool // the checks are returned too
	}{
		{"no change", healthyCluster("3.6.16", "3.6.16", "3.6.16"), "", false, false},
		{"the version is impossible", healthyCluster("3.7.3", "3.5.35", "3.5.35"), "VersionRefused", false, false},
		{"a check fails", with(healthyCluster("3.6.16", "3.5.35", "3.5.35"), func(c *model.Cluster) {
			c.Versions.FullestDB = upgrade.MaxQuotaUsage
		}), "PreflightFailed", false, true},
		{"a downgrade that is about to begin", healthyCluster("3.5.35", "3.6.16", "3.6.16"), "Ready", true, true},
		{"a downgrade in progress", with(healthyCluster("3.5.35", "3.6.16", "3.6.16"), func(c *model.Cluster) {
			c.Versions.Downgrade = model.Downgrade{Target: "3.5", Phase: model.Lowering}
		}), "Downgrading", true, false},
		{"an upgrade in progress", healthyCluster("3.6.16", "3.5.35", "3.6.16", "3.5.35"), "Changing", true, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got, checks := upgrade.Ready(tc.c), upgrade.Checks(tc.c)
			if got.Reason != tc.reason || got.Holds != tc.holds || (len(checks) > 0) != tc.listed {
				t.Errorf("%+v with %d checks", got, len(checks))
			}
		})
	}
}

func TestStepsOfADowngrade(t *testing.T) {
	// up returns a cluster whose members all run 3.6.16 while the spec asks for 3.5.35.
	up := func(change func(*model.Cluster)) model.Cluster {
		c := healthyCluster("3.5.35", "3.6.16", "3.6.16", "3.6.16", "3.6.16")
		change(&c)
		return c
	}
	// in sets the recorded phase of the downgrade, and whether etcd reports the downgrade as enabled.
	in := func(c *model.Cluster, phase model.DowngradePhase, enabled model.Tristate) {
		c.Versions.Downgrade, c.Versions.Enabled = model.Downgrade{Target: "3.5", Phase: phase}, enabled
	}
	// down lowers the cluster version and the data of all members to 3.5. The first n members also run 3.5.35.
	down := func(c *model.Cluster, n int) {
		for i := range n {
			c.Versions.Members[i] = model.MemberVersion{Name: c.Members[i].Name, Given: "3.5.35", Runs: "3.5.35"}
		}
		for i := n; i < len(c.Members); i++ {
			c.Versions.Members[i].Storage = "3.5.0"
		}
		c.Versions.Cluster = "3.5.0"
	}
	for _, tc := range []struct {
		name       string
		c          model.Cluster
		rule, step string
	}{
		// "It" is the downgrade. The step RecordDowngrade{{ }} clears its record in the status.
		{"the cluster version has to be known, otherwise etcd 3.6 would crash", up(func(c *model.Cluster) {
			c.Versions.Cluster = ""
		}), "preflight",
			"Nothing{}"},
		{"the downgrade is recorded first", up(func(*model.Cluster) {}), "preflight", "RecordDowngrade{{3.5 Enabling}}"},
		{"then it is enabled in etcd", up(func(c *model.Cluster) { in(c, model.Enabling, model.No) }), "downgrade", "EnableDowngrade{3.5}"},
		{"the cluster version has to follow", up(func(c *model.Cluster) { in(c, model.Enabling, model.Yes) }), "downgrade", "Nothing{}"},
		{"the data of every member has to follow too", up(func(c *model.Cluster) {
			in(c, model.Enabling, model.Yes)
			down(c, 0)
			c.Versions.Members[2].Storage = "3.6.0"
		}), "downgrade", "Nothing{}"},
		{"then members may restart with the older version",
			up(func(c *model.Cluster) { in(c, model.Enabling, model.Yes); down(c, 0) }), "downgrade", "RecordDowngrade{{3.5 Lowering}}"},
		{"it starts again if it was cancelled in etcd",
			up(func(c *model.Cluster) { in(c, model.Lowering, model.No) }), "downgrade", "RecordDowngrade{{3.5 Enabling}}"},
		{"when all members have the older version, etcd ends it",
			up(func(c *model.Cluster) { in(c, model.Lowering, model.Yes); down(c, 3) }), "downgrade", "Nothing{}"},
		{"then it is finished", up(func(c *model.Cluster) { in(c, model.Lowering, model.No); down(c, 3) }), "downgrade", "RecordDowngrade{{ }}"},
		{"a lost member cancels it", up(func(c *model.Cluster) { in(c, model.Lowering, model.Yes); c.Members[0].Lost = true }),
			"cancel-downgrade",
			"RecordDowngrade{{3.5 Cancelling}}"},
		{"a change of the spec cancels it", up(func(c *model.Cluster) { in(c, model.Lowering, model.Yes); c.Versions.Wanted = "3.6.16" }),
			"cancel-downgrade",
			"RecordDowngrade{{3.5 Cancelling}}"},
		{"an additional member cancels it", up(func(c *model.Cluster) { in(c, model.Lowering, model.Yes); c.Want = 5 }), "cancel-downgrade",
			"RecordDowngrade{{3.5 Cancelling}}"},
		{"it is cancelled in etcd until etcd reports that",
			up(func(c *model.Cluster) { in(c, model.Cancelling, model.Yes) }), "cancel-downgrade", "CancelDowngrade{}"},
		{"it is also cancelled in etcd if no member reports its state",
			up(func(c *model.Cluster) { in(c, model.Cancelling, model.Unknown) }), "cancel-downgrade", "CancelDowngrade{}"},
		{"if all members keep the older version, it is finished", up(func(c *model.Cluster) {
			in(c, model.Cancelling, model.No)
			down(c, 3)
		}), "downgrade",
			"RecordDowngrade{{ }}"},
		{"it is also finished if the spec already asks for the next upgrade", up(func(c *model.Cluster) {
			in(c, model.Cancelling, model.No)
			down(c, 3)
			c.Versions.Wanted, c.Versions.LastCommon = "3.6.16", "3.5.35"
		}), "downgrade", "RecordDowngrade{{ }}"},
		{"it is not finished if members have to return to the newer version", up(func(c *model.Cluster) {
			in(c, model.Cancelling, model.No)
			down(c, 3)
			c.Versions.Failed = true
		}), "steady", "Nothing{}"},
		{"a cancellation ends when all members have the newer version",
			up(func(c *model.Cluster) { in(c, model.Cancelling, model.No) }), "downgrade", "RecordDowngrade{{ }}"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := Next(tc.c); got.Rule != tc.rule || describe(got.Step) != tc.step {
				t.Errorf("%s %s (%s), want %s %s", got.Rule, describe(got.Step), got.Message, tc.rule, tc.step)
			}
		})
	}
}

// TestDowngradeInvariants checks that no member is added while a downgrade may be enabled in etcd, and that a healthy member restarts with
// 3.5 only once the cluster version is known to be 3.5.
func TestDowngradeInvariants(t *testing.T) {
	c := healthyCluster("3.5.35", "3.6.16", "3.6.16", "3.6.16", "3.6.16")
	c.Versions.Enabled = model.Yes
	if no := safety.MayAdd(c, model.Member{Name: "d"}); no.Invariant != "NoDowngrade" {
		t.Errorf("a member may be added while a downgrade is enabled: %v", no)
	}
	c.Versions.Enabled, c.Versions.Downgrade = model.Unknown, model.Downgrade{Target: "3.5", Phase: model.Lowering}
	if no := safety.MayAdd(c, model.Member{Name: "d"}); no.Invariant != "NoDowngrade" {
		t.Errorf("a member may be added while it is unknown whether a downgrade is enabled: %v", no)
	}
	for cluster, want := range map[string]string{"3.6.0": "VersionAdmits", "": "VersionAdmits", "3.5.0": ""} {
		c.Versions.Cluster, c.Members[0].DowngradesTo = cluster, "3.5"
		if no := safety.MayInterrupt(c, c.Members[0], model.Restart); no.Invariant != want {
			t.Errorf("with cluster version %q: %v", cluster, no)
		}
	}
}

// TestPreflightHasTheChecksThatComparisonsLookFor makes sure that Preflight returns the checks DataAgree and MembersHealthy. The
// controller that compares the data looks for these names in the status of a cluster.
func TestPreflightHasTheChecksThatComparisonsLookFor(t *testing.T) {
	for _, name := range []string{upgrade.DataAgree, upgrade.MembersHealthy} {
		if !slices.ContainsFunc(upgrade.Preflight(model.Cluster{}), func(c upgrade.Check) bool { return c.Name == name }) {
			t.Errorf("there is no check %s", name)
		}
	}
}
