package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// TestScenarios runs the scenarios in testdata/next. Record changes with -rewrite, then review the diff: users will see these messages.
//
// A scenario is a command "next" with facts about the cluster, and one line for each member: its name, keys of the map words (below) and,
// after " # ", its problem. A line that begins with "unknown" is an entry in etcd's member list without an EtcdMember.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/next", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			t.Helper()
			if d.Cmd != "next" {
				d.Fatalf(t, "unknown command %q", d.Cmd)
			}
			c := Assess(Facts(parseCluster(t, d)))
			got := Next(c)
			checkObstacle(t, c, got)
			if why := undeclared(got); why != "" {
				d.Fatalf(t, "%s", why)
			}
			return fmt.Sprintf("%s %s: %s\n%s\n", got.Rule, got.Status, describe(got.Step), got.Reason+": "+got.Message) +
				describeRecovering(c, got) + describeNewMember(c, got) + describeGrowth(c) + describeJoin(c) + describeSpare(c, got, d) +
				describeFitness(c, got) + describeMark(c, d)
		})
	})
}

func describe(s model.Step) string {
	_, text, _ := strings.Cut(fmt.Sprintf("%T%v", s, s), ".")
	return text
}

func describeNewMember(c model.Cluster, d model.Decision) string {
	if d.Step == model.Step(model.CreateMember{}) && lifecycle.GetsFormerSettings(c) {
		return "with the former settings\n"
	}
	return ""
}

func parseCluster(t *testing.T, d *datadriven.TestData) model.Cluster {
	t.Helper()
	c := model.Cluster{
		Origin: model.PreviousClusterSigns{Namespace: "prod", Name: "demo"},
		Want:   3, ClusterID: 0xc1, HasMemberList: true, OrdinalsRecorded: true, ProgressDeadline: 10 * time.Minute, MaxReplacementsPerHour: 5,
		KeepSetAsideFor: 24 * time.Hour, NodeLossGrace: 5 * time.Minute, Activities: model.Activities{SnapshotRunning: model.No},
	}
	for _, a := range d.CmdArgs {
		parseArg(t, d, &c, a)
	}
	for i, line := range strings.Split(strings.TrimSpace(d.Input), "\n") {
		f := strings.Fields(line)
		switch {
		case len(f) == 0:
		case f[0] == spareName:
			c.Spare.Members = append(c.Spare.Members, parseMember(t, d, i, line))
		case strings.HasPrefix(f[0], outsidePrefix):
			addOutside(&c, parseMember(t, d, i, line))
		case f[0] == "unknown":
			c.UnknownMembers = append(c.UnknownMembers, parseUnknownMember(f))
		default:
			c.Members = append(c.Members, parseMember(t, d, i, line))
			parseVersion(&c, f)
		}
	}
	markMembers(&c)
	return c
}

// markMembers judges the members' data as package observe does.
func markMembers(c *model.Cluster) {
	e := consistency.Evidence{}
	for _, names := range c.Consistency.Groups {
		var group []uint64
		for _, m := range c.MembersThat(func(m model.Member) bool { return slices.Contains(names, m.Name) }) {
			group = append(group, m.ID)
		}
		e.Last.Groups = append(e.Last.Groups, group)
	}
	for _, m := range c.Members {
		if model.HasDiverged(m) {
			e.Last.Diverged = append(e.Last.Diverged, m.ID)
		}
		e.Holders = append(e.Holders, consistency.Holder{
			Name: m.Name, ID: m.ID, Voter: model.IsVoter(m), Recorded: m.Data, GivenUp: slices.Contains(c.Consistency.GivenUp, m.Name),
		})
	}
	for i, m := range c.Members {
		c.Members[i].Data = e.Judge()[m.Name]
	}
}

func parseArg(t *testing.T, d *datadriven.TestData, c *model.Cluster, a datadriven.CmdArg) {
	t.Helper()
	if parseRecovery(t, d, c, a) || parseHealing(t, d, c, a) || parseStartupCheck(t, d, c, a) || parseSpare(c, a) || parseFitness(c, a) ||
		parseVersions(c, a) || parseMoves(c, a) || parseOrigin(c, a) || parseAutoscaling(c, a) || parseGrowth(c, a) || parseJoin(c, a) ||
		parseHistory(c, a) {
		return
	}
	switch a.Key {
	case "want":
		c.Want, _ = strconv.Atoi(a.Vals[0])
	case "unformed":
		c.ClusterID, c.HasMemberList = 0, false
	case "unlisted":
		c.HasMemberList = false
	case "observed":
		c.ObservedID = 0xc1
	case "initial":
		c.InitialMembers = a.Vals
	case "memory":
		c.InMemory = true
	case "disabled":
		c.Disabled = true
	case "take-over": // the phase and how long ago it began, or nothing before the first step
		c.LegacyAdoption.InProgress, c.LegacyAdoption.HasCertificates = true, true
		if len(a.Vals) > 1 {
			c.LegacyAdoption.Phase = model.LegacyAdoptionPhase(a.Vals[0])
			c.LegacyAdoption.PhaseFor, _ = time.ParseDuration(a.Vals[1])
		}
	case "unsecured":
		c.LegacyAdoption.HasCertificates = false
	case "unstarted":
		c.LegacyAdoption.Unstarted = true
	case "conflict":
		c.LegacyAdoption.Conflict = "demo-x answers for another cluster than c1"
	case "name-conflicts":
		c.NameConflicts = a.Vals
	case "previous-objects":
		c.PreviousObjects = a.Vals
		c.HasPreviousPVC = strings.Contains(a.String(), "PersistentVolumeClaim")
	case "left-behind":
		c.OwnerlessObjects = a.Vals
	case "copies":
		for _, v := range a.Vals {
			kind, name, _ := strings.Cut(v, " ")
			c.Copies = append(c.Copies, model.CopiedObject{Kind: kind, Name: name})
		}
	case "orphans":
		for _, v := range a.Vals {
			c.Orphans = append(c.Orphans, model.Orphan{Volume: "data-" + v, Member: v})
		}
	case "orphans-vote":
		for i := range c.Orphans {
			c.Orphans[i].Voter = true
		}
	case "standby":
		c.Restore.Wanted, c.Standby = true, standbyStates[a.Vals[0]]
		c.Standby.Unstarted, c.Standby.PromotionRequested = c.Standby.Unstarted || c.Standby.Wanted, slices.Contains(a.Vals, "asked")
		c.Standby.NeedsChecks, c.Standby.AcceptsLoss = slices.Contains(a.Vals, "by-spec"), slices.Contains(a.Vals, "forced")
	case "restore":
		c.Restore = model.Restore{Wanted: true}
		if len(a.Vals) > 0 {
			c.Restore.Reason, c.Restore.Obstacle = a.Vals[0], "EtcdSnapshot nightly is not usable"
		}
	case "size-before-pause":
		c.SizeBeforePause, _ = strconv.Atoi(a.Vals[0])
	case "overdue":
		c.SinceLastStep = c.ProgressDeadline
	case "missing":
		for _, v := range a.Vals {
			c.Objects = append(c.Objects, model.Object{Kind: model.ObjectKind(strings.ReplaceAll(v, "-", " "))})
		}
	case "refused-step":
		c.Objects = append(c.Objects, model.Object{Kind: model.ClientService})
		c.RefusedSteps = append(c.RefusedSteps,
			model.RefusedStep{Step: model.Apply{Object: model.ClientService}, Why: "creating the client Service: exceeded quota"})
	case "refused-deletion":
		for _, v := range a.Vals {
			c.RefusedSteps = append(c.RefusedSteps,
				model.RefusedStep{Step: model.DeleteMember{Name: v}, Why: "deleting the EtcdMember of " + v + ": denied by a webhook"})
		}
	default:
		d.Fatalf(t, "unknown argument %q", a.Key)
	}
}

// parseHealing parses arguments about replacements, volumes, rollouts and alarms.
func parseHealing(t *testing.T, d *datadriven.TestData, c *model.Cluster, a datadriven.CmdArg) bool {
	t.Helper()
	switch a.Key {
	case "no-turn":
		c.NoSlot = map[model.Slot]string{model.ReplacementSlot: "others come first", model.RolloutSlot: "others come first"}
	case "archive": // unsynced or sealed, and how long the operator has waited
		c.Archiving = model.Archiving{Unsynced: a.Vals[0] == "unsynced", Down: a.Vals[0] == "down", Sealed: a.Vals[0] == "sealed"}
		c.Archiving.Waited, _ = time.ParseDuration(a.Vals[1])
	case "manual":
		c.ManualReplacement = true
	case "replacements":
		c.RecentReplacements = append(c.RecentReplacements, parseReplacements(t, d, a, "DataDiverged")...)
	case "requested-replacements":
		c.RecentReplacements = append(c.RecentReplacements, parseReplacements(t, d, a, "Requested")...)
	case "last-replaced":
		c.RecentReplacements = append(c.RecentReplacements, model.RecentReplacement{Reason: a.Vals[0], Ago: 3 * time.Minute})
	case "may-exhaust-memory":
		c.Rollout.MightExhaustMemory = true
	case "idle":
		c.SinceLastStep, _ = time.ParseDuration(a.Vals[0])
	case "db":
		c.DBSize, _ = strconv.ParseInt(a.Vals[0], 10, 64)
	case "set-aside":
		for i, v := range a.Vals {
			age, _ := time.ParseDuration(v)
			c.SetAside = append(c.SetAside, model.SetAsideVolume{Volume: fmt.Sprintf("data-old-%d", i), Since: age})
		}
	case "empty-volume":
		c.SetAside = append(c.SetAside,
			model.SetAsideVolume{Volume: "data-empty", Empty: true, ComparedSince: slices.Contains(a.Vals, "compared")})
	case "retain":
		for _, v := range a.Vals {
			c.WrongOwners = append(c.WrongOwners, model.Ownership{Volume: "data-" + v, Retain: true})
		}
	case "own":
		for _, v := range a.Vals {
			c.WrongOwners = append(c.WrongOwners, model.Ownership{Volume: "data-" + v})
		}
	case "keep-removed-volumes":
		c.KeepRemovedVolumes = true
	case "template-recorded":
		c.Rollout.HasRecord = true
	case "new-template":
		c.Rollout.HasRecord, c.Rollout.IsUntested = true, true
	case "changes-placement":
		c.Rollout.ChangesPlacement = true
	case "template-unrecorded":
		c.Rollout.Unrecorded = true
	case "version-changed":
		c.Versions.LastCommon, c.Versions.Cluster = "3.6.16", "3.7.0"
	case "downgrade-enabled":
		c.Versions.Enabled = model.Yes
	case "on-delete":
		c.Rollout.OnDelete = true
	case "will-retry":
		c.Rollout.WillRetry = true
	case "retry-due":
		c.Rollout.WillRetry, c.Rollout.RetryDue = true, true
	case "retry-adds-member":
		c.Rollout.RetryAddsMember = true
	case "rollout-failed":
		c.Rollout.FailureMessage = "b: Crashing: exit 1"
	case "trust-unknown":
		c.TrustUnknown = true
	case "root-unprepared":
		c.RootUnprepared, c.AuthPendingReason = true, "waiting for the Secret with the password of root"
	case "policy-pending":
		c.PolicyPending = true
	case "policy-refused":
		c.PolicyPending, c.PolicyRefusal = true, "create NetworkPolicy db-default: exceeded quota"
	case "tls-problem":
		c.TLSProblem = "client: the Secret web is missing"
	case "auth":
		c.AuthPendingReason = "enabling authentication"
	case "no-mutual-trust":
		c.LacksMutualTrust = true
	case "corrupt":
		id, _ := strconv.ParseUint(a.Vals[0], 10, 64)
		c.Alarms = append(c.Alarms, model.Alarm{ID: id, Corrupt: true})
	case "nospace":
		id, _ := strconv.ParseUint(a.Vals[0], 10, 64)
		c.Alarms = append(c.Alarms, model.Alarm{ID: id})
	case "revision":
		c.History.Revision, _ = strconv.ParseInt(a.Vals[0], 10, 64)
	case "compaction": // its revision and when it was planned
		revision, since, _ := strings.Cut(a.Vals[0], "/")
		c.History.PlannedRevision, _ = strconv.ParseInt(revision, 10, 64)
		c.History.Since, _ = time.ParseDuration(since)
	case "dropped":
		c.History.Compacted = true
	case "volume-full":
		c.Space.Volume = 2500 << 20
	case "snapshot-running":
		c.Activities.SnapshotRunning = model.Yes
	case "uncompared":
		c.Consistency.Pending = true
	case "groups": // of members with equal data, such as (ab, c)
		for _, names := range a.Vals {
			c.Consistency.Groups = append(c.Consistency.Groups, strings.Split(names, ""))
		}
	case "wrong-data":
		c.Consistency.GivenUp = a.Vals
	case "data-agrees":
		c.DataAgrees = true
	default:
		return false
	}
	return true
}

func parseReplacements(t *testing.T, d *datadriven.TestData, a datadriven.CmdArg, reason string) (recent []model.RecentReplacement) {
	t.Helper()
	for _, v := range a.Vals {
		ago, err := time.ParseDuration(v)
		if err != nil {
			d.Fatalf(t, "%v", err)
		}
		recent = append(recent, model.RecentReplacement{Reason: reason, Ago: ago})
	}
	return recent
}

func parseUnknownMember(f []string) model.UnknownMember {
	s := model.UnknownMember{ID: 0xee, PeerURL: f[1]}
	for _, w := range f[2:] {
		switch w {
		case "ours":
			s.Member = strings.TrimPrefix(s.PeerURL, "http://")
		case "remains":
			s.Remains = true
		case "learner":
			s.Learner = true
		case "started":
			s.Name = "someone"
		case "outside":
			s.External = true
		}
	}
	return s
}

// words maps each word that a scenario can say about a member to the fields that it sets. "well" is a voter without any problem.
var words = map[string]func(*model.Member){
	"well": func(m *model.Member) {
		m.Role, m.Admitted, m.Recorded, m.VolumeMarked, m.RecordedVoter = model.Voter, true, true, true, true
		m.Health, m.Ready = model.Serves, true
		m.UpFor = time.Minute
	},
	"copy-of-wrong":         func(m *model.Member) { m.Data.Trust = copies.CopyOfWrong },
	"voter":                 func(m *model.Member) { m.Role, m.Admitted, m.Recorded, m.RecordedVoter = model.Voter, true, true, true },
	"learner":               func(m *model.Member) { m.Role = model.Learner },
	"unlisted":              func(m *model.Member) { m.Role, m.ID = model.Unlisted, 0 },
	"initial":               func(m *model.Member) { m.InitialMember, m.StartGranted, m.Admitted = true, true, true },
	"initial-without-grant": func(m *model.Member) { m.InitialMember, m.Admitted = true, true },
	"admitted":              func(m *model.Member) { m.StartGranted, m.Admitted = true, true },
	"old-member-list":       func(m *model.Member) { m.StartGranted, m.Admitted, m.ListOutdated = true, true, true },
	"granted":               func(m *model.Member) { m.StartGranted = true },
	"recorded":              func(m *model.Member) { m.StartGranted, m.Recorded, m.VolumeMarked = true, true, true },
	"never-served":          func(m *model.Member) { m.NeverServed = true },
	"unmarked":              func(m *model.Member) { m.VolumeMarked = false },
	"unrecorded":            func(m *model.Member) { m.Recorded, m.RecordedVoter = false, false },
	"access-denied":         func(m *model.Member) { m.Access = model.AuthRejected },
	"distrusts-operator":    func(m *model.Member) { m.Access = model.CertificateRejected },
	"answered":              func(m *model.Member) { m.Health = model.Responds },
	"healthy":               func(m *model.Member) { m.Health = model.Serves },
	"ready":                 func(m *model.Member) { m.Ready = true },
	"unready":               func(m *model.Member) { m.Ready = false },
	"starting":              func(m *model.Member) { m.Starting = true },
	"unready-29m":           func(m *model.Member) { m.UnreadyFor = 29 * time.Minute },
	"pending":               func(m *model.Member) { m.Pending, m.Down = true, true },
	"leader":                lead,
	"caughtup":              func(m *model.Member) { m.CaughtUp = true },
	"dormant":               func(m *model.Member) { m.ShouldPause = true },
	"evicted":               func(m *model.Member) { m.Presence = model.PodEvicted },
	"stopping":              func(m *model.Member) { m.Presence = model.PodStopping },
	"down":                  func(m *model.Member) { m.Down = true },
	"stopped":               func(m *model.Member) { m.Presence, m.Down = model.PodStopped, true },
	"leaving":               func(m *model.Member) { m.Removal = model.RemovalWanted },
	"removed":               func(m *model.Member) { m.Removal = model.RemovalConfirmed },
	"gone":                  func(m *model.Member) { m.Presence = model.PodAndVolumeGone },
	"lost":                  func(m *model.Member) { m.Lost, m.Damage, m.LossReason = true, model.DataLost, "DataLost" },
	"diverged":              func(m *model.Member) { m.Lost, m.Damage, m.LossReason = true, model.DataLost, "DataDiverged" },
	"node-lost":             func(m *model.Member) { m.LossReason, m.Topology.Node = "NodeLost", "node-of-"+m.Name },
	"node-off":              func(m *model.Member) { m.LossReason, m.NodeOff = "NodeLost", true },
	"up-to-date": func(m *model.Member) {
		m.Role, m.Health, m.CaughtUp, m.Admitted, m.Recorded, m.VolumeMarked = model.Learner, model.Serves, true, true, true, true
	},
	"being-defragmented": func(m *model.Member) { m.Defragmentation.Running = true },
	"half-full":          func(m *model.Member) { m.DBSize, m.Quota = 1<<30, 2<<30 },
	"unreachable": func(m *model.Member) {
		m.Lost, m.MayBeInfraFault, m.LossReason = true, true, "Unreachable"
	},
	"refused-by-quota": func(m *model.Member) {
		m.LossReason, m.RecoversItself, m.LacksVolumeQuota, m.Down = "PodRefused", true, true, true
	},
	"sidecar-failing":       func(m *model.Member) { m.LossReason, m.RecoversItself, m.Ready = "SidecarFailing", true, false },
	"cordoned":              func(m *model.Member) { m.Cordoned = model.Yes },
	"node-unknown":          func(m *model.Member) { m.Cordoned = model.Unknown },
	"moving-apart":          func(m *model.Member) { m.MoveReason = "NodeCrowded" },
	"moving-off":            func(m *model.Member) { m.MoveReason = "NodeCordoned" },
	"spreading":             func(m *model.Member) { m.MoveReason = "NodeCrowded" },
	"replacement-requested": func(m *model.Member) { m.ReplacementRequested = true },
	"just-unschedulable":    func(m *model.Member) { m.LossReason, m.RecoversItself, m.LacksCapacity = "Unschedulable", true, true },
	"pod-refused": func(m *model.Member) {
		m.LossReason, m.RecoversItself, m.PodRefusedFor = "PodRefused", true, model.LastingFailureTimeout
	},
	"removed-pod-stays": func(m *model.Member) { m.Removal, m.EndOverdueFor = model.RemovalConfirmed, model.TerminationTimeout },
	"removed-volume-stays": func(m *model.Member) {
		m.Removal, m.Presence, m.EndOverdueFor = model.RemovalConfirmed, model.PodStopped, model.TerminationTimeout
	},
	"stop-overdue":         func(m *model.Member) { m.Presence, m.EndOverdueFor = model.PodStopping, model.TerminationTimeout },
	"unready-1h":           func(m *model.Member) { m.UnreadyFor = time.Hour },
	"confined":             func(m *model.Member) { m.Confined = true },
	"volume-deleted":       func(m *model.Member) { m.Lost, m.LossReason = true, "VolumeTerminating" },
	"replacement-recorded": func(m *model.Member) { m.ReplacementRecorded = true },
	"volume-marked":        func(m *model.Member) { m.VolumeRecordsVote = true },
	"restore-failed":       func(m *model.Member) { m.LossReason, m.RecoversItself = "RestoreFailed", true },
	"snapshot-too-new":     func(m *model.Member) { m.LossReason, m.RecoversItself = "SnapshotTooNew", true },
	"not-answering":        func(m *model.Member) { m.SilentFor = progress.RepairDelay },
	"recovers-itself":      func(m *model.Member) { m.RecoversItself = true },
	"failing":              func(m *model.Member) { m.ReplacementCondition = "will be replaced if this happens 2 times in a row" },
	"broken":               func(m *model.Member) { m.Damage = model.DataUnusable },
	"as-requested":         func(m *model.Member) { m.HasRequested = true },
	"lacks-memory":         func(m *model.Member) { m.LossReason, m.RecoversItself = "OutOfMemory", true },
	"memory-offered":       func(m *model.Member) { m.Memory.Offered = true },
	"too-much-memory":      func(m *model.Member) { m.Memory.TooMuch = true },
	"killed-again":         func(m *model.Member) { m.Memory.RestartedRepeatedly = true },
	"memory-lowered":       func(m *model.Member) { m.Memory.Lowered = true },
	"part-of-new":          func(m *model.Member) { m.HasNewExceptStorage = true },
	"memory-marked":        func(m *model.Member) { m.Memory.Marked = true },
	"mark-outdated":        func(m *model.Member) { m.Memory.Outdated = true },
	"resize-unasked":       func(m *model.Member) { m.Memory.ResizeNotRequested = true },
	"resize-wanted":        func(m *model.Member) { m.Resize.Phase = model.ResizeWanted },
	"resize-begun":         resizing(model.ResizeBegun, ""),
	"resize-deferred":      resizing(model.ResizeAsked, "Deferred"),
	"resize-applied":       resizing(model.ResizeApplied, ""),
	"resize-held":          resizing(model.ResizeDeferred, ""),
	"resize-refused":       resizing(model.ResizeDeferred, "Infeasible"),
	"needs-restart":        func(m *model.Member) { m.RestartChanges = "options" },
	"needs-urgent-restart": func(m *model.Member) { m.RestartChanges, m.OverridesOnDelete = "tls", true },
	"needs-downgrade":      func(m *model.Member) { m.RestartChanges, m.DowngradesTo = "version", "3.6" },
	"strategy-changed":     func(m *model.Member) { m.RestartChanges, m.OverridesOnDelete = "updateStrategy", true },
	"recorded-template":    func(m *model.Member) { m.HasLastGoodTemplate = true },
	"new-template":         func(m *model.Member) { m.HasNewTemplate = true },
	"crashing-30s":         func(m *model.Member) { m.UnreadyFor, m.LossReason = model.LastingFailureTimeout, "Crashing" },
	"unready-2m":           func(m *model.Member) { m.UnreadyFor = model.UnreadyTimeout },
	"disk-full": func(m *model.Member) {
		m.UnreadyFor, m.LossReason, m.RecoversItself = model.LastingFailureTimeout, "DiskFull", true
	},
	"node-down": func(m *model.Member) { m.LossReason = "NodeDown" },
	"unschedulable": func(m *model.Member) {
		m.UnreadyFor, m.LossReason, m.RecoversItself, m.LacksCapacity = lifecycle.UnschedulableTimeout, "Unschedulable", true, true
	},
	"corrupt":             func(m *model.Member) { m.LossReason = "CorruptLog" },
	"of-earlier-pod":      func(m *model.Member) { m.ProblemOfEarlierPod = true },
	"on-delete":           func(m *model.Member) { m.OnDelete = true },
	"just-started":        func(m *model.Member) { m.UpFor = lifecycle.HealthInterval - 1 },
	"running-1h":          func(m *model.Member) { m.UpFor = time.Hour },
	"lagging":             func(m *model.Member) { m.Lag = lifecycle.MaxLag },
	"database-full":       func(m *model.Member) { m.DBSize, m.DBInUse, m.Quota = 2000<<20, 1900<<20, 2048<<20 },
	"database-fragmented": func(m *model.Member) { m.DBSize, m.DBInUse, m.Quota = 2000<<20, 100<<20, 2048<<20 },
	"long-log":            func(m *model.Member) { m.CanShortenWAL = true },
	"quota-512":           func(m *model.Member) { m.Quota = 512 << 20 },
	"database-fits":       func(m *model.Member) { m.DBSize, m.Quota = 2000<<20, 4096<<20 },
	"defrag-requested":    func(m *model.Member) { m.Defragmentation.Requested = true },
	"defragmenting": func(m *model.Member) {
		m.Defragmentation = model.Defragmentation{Running: true, Since: 10 * time.Second}
	},
	"just-restarted":    func(m *model.Member) { m.UpFor = time.Second },
	"needs-live-update": func(m *model.Member) { m.LiveChanges = "additionalMetadata" },
	"peer-url-right":    func(m *model.Member) { m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "http", "http", "http" },
	"needs-peer-url":    func(m *model.Member) { m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "http", "http", "https" },
	"peer-url-listed": func(m *model.Member) {
		m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL, m.RestartChanges = "http", "https", "https", "peerURL"
	},
	"peer-url-changed": func(m *model.Member) {
		m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "https", "https", "https"
	},
	"peer-url-wrong": func(m *model.Member) {
		m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "http", "elsewhere", "http"
	},
	"certificate-gone": func(m *model.Member) { m.LacksCertificate = true },
	"cannot-restart":   func(m *model.Member) { m.CannotRestart = true },
	"pod-outdated":     func(m *model.Member) { m.PodOutdated = true },
	"needs-expansion": func(m *model.Member) {
		m.Disk.NotRequested, m.Disk.TooSmall, m.Disk.Progress = true, true, "it has 1Gi of 2Gi"
	},
	"size-unrequested": func(m *model.Member) { m.Disk.NotRequested = true },
	"expanding":        func(m *model.Member) { m.Disk.TooSmall, m.Disk.Progress = true, "it has 1Gi of 2Gi; Requested" },
	"expanding-1m":     func(m *model.Member) { m.Disk.RequestedFor = space.ExpansionTimeout },
	"not-expandable":   func(m *model.Member) { m.Disk.NotExpandable, m.ReplacementChanges = true, "storage.size" },
	"volume-full":      func(m *model.Member) { m.Disk.TooSmall, m.LossReason = true, "DiskFull" },
	"expansion-refused": func(m *model.Member) {
		m.Disk.Refused, m.Disk.Progress = true, "it has 1Gi of 2Gi; Refused: exceeded quota"
	},
	"class-gone": func(m *model.Member) { m.Disk.Obstacle = "the StorageClass fast is gone" },
	"expands-at-restart": func(m *model.Member) {
		m.Disk.ExpandsAtRestart, m.Disk.RequestedFor, m.RestartChanges = true, space.ExpansionTimeout, "volume"
	},
	"inherited": func(m *model.Member) {
		m.Inherited, m.Role, m.Admitted, m.RecordedVoter, m.Health, m.Ready = true, model.Voter, true, true, model.Serves, true
	},
	"shared":              func(m *model.Member) { m.VolumeShared = true },
	"labelled":            func(m *model.Member) { m.Labelled = true },
	"being-deleted":       func(m *model.Member) { m.BeingDeleted = true },
	"needs-medium":        func(m *model.Member) { m.ReplacementChanges = "storage.medium" },
	"needs-tls-in-memory": func(m *model.Member) { m.ReplacementChanges, m.OverridesOnDelete = "tls", true },
}

// lead makes m the leader. The operator does not see an unhealthy member as one.
func lead(m *model.Member) {
	if m.Healthy() {
		m.Health = model.Leads
	}
}

func parseMember(t *testing.T, d *datadriven.TestData, i int, line string) model.Member {
	t.Helper()
	head, problem, _ := strings.Cut(line, " # ")
	f := strings.Fields(head)
	m := model.Member{Name: f[0], ID: uint64(i + 1), Problem: problem}
	for _, w := range f[1:] {
		if strings.Contains(w, "=") {
			continue // a version, for parseVersion
		}
		if place, ok := strings.CutPrefix(w, "@"); ok {
			m.Topology, m.Cordoned = parsePlace(place), model.No
			continue
		}
		set, ok := words[w]
		if !ok {
			set, ok = fitnessWords[w]
		}
		if !ok {
			set = lookUp(t, d, spareWords, w)
		}
		set(&m)
	}
	return m
}
