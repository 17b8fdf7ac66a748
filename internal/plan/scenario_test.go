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
	"github.com/cozystack/etcd-operator/internal/plan/progress"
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

func describe(s Step) string {
	_, text, _ := strings.Cut(fmt.Sprintf("%T%v", s, s), ".")
	return text
}

func describeNewMember(c Cluster, d Decision) string {
	if d.Step == Step(CreateMember{}) && GetsFormerSettings(c) {
		return "with the former settings\n"
	}
	return ""
}

func parseCluster(t *testing.T, d *datadriven.TestData) Cluster {
	t.Helper()
	c := Cluster{
		Origin: PreviousClusterSigns{Namespace: "prod", Name: "demo"},
		Want:   3, ClusterID: 0xc1, HasMemberList: true, OrdinalsRecorded: true, ProgressDeadline: 10 * time.Minute, MaxReplacementsPerHour: 5,
		KeepSetAsideFor: 24 * time.Hour, NodeLossGrace: 5 * time.Minute, Activities: Activities{SnapshotRunning: No},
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
			c.addOutside(parseMember(t, d, i, line))
		case f[0] == "unknown":
			c.UnknownMembers = append(c.UnknownMembers, parseUnknownMember(f))
		default:
			c.Members = append(c.Members, parseMember(t, d, i, line))
			c.parseVersion(f)
		}
	}
	c.markMembers()
	return c
}

// markMembers judges the members' data as package observe does.
func (c *Cluster) markMembers() {
	e := consistency.Evidence{}
	for _, names := range c.Consistency.Groups {
		var group []uint64
		for _, m := range c.membersThat(func(m Member) bool { return slices.Contains(names, m.Name) }) {
			group = append(group, m.ID)
		}
		e.Last.Groups = append(e.Last.Groups, group)
	}
	for _, m := range c.Members {
		if hasDiverged(m) {
			e.Last.Diverged = append(e.Last.Diverged, m.ID)
		}
		e.Holders = append(e.Holders, consistency.Holder{
			Name: m.Name, ID: m.ID, Voter: isVoter(m), Recorded: m.Data, GivenUp: slices.Contains(c.Consistency.GivenUp, m.Name),
		})
	}
	for i, m := range c.Members {
		c.Members[i].Data = e.Judge()[m.Name]
	}
}

func parseArg(t *testing.T, d *datadriven.TestData, c *Cluster, a datadriven.CmdArg) {
	t.Helper()
	if parseRecovery(t, d, c, a) || parseHealing(t, d, c, a) || parseStartupCheck(t, d, c, a) || c.parseSpare(a) || c.parseFitness(a) ||
		c.parseVersions(a) || c.parseMoves(a) || c.parseOrigin(a) || c.parseAutoscaling(a) || c.parseGrowth(a) || c.parseJoin(a) ||
		c.parseHistory(a) {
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
			c.LegacyAdoption.Phase = LegacyAdoptionPhase(a.Vals[0])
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
			c.Copies = append(c.Copies, Copy{kind, name})
		}
	case "orphans":
		for _, v := range a.Vals {
			c.Orphans = append(c.Orphans, Orphan{Volume: "data-" + v, Member: v})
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
		c.Restore = Restore{Wanted: true}
		if len(a.Vals) > 0 {
			c.Restore.Reason, c.Restore.Obstacle = a.Vals[0], "EtcdSnapshot nightly is not usable"
		}
	case "size-before-pause":
		c.SizeBeforePause, _ = strconv.Atoi(a.Vals[0])
	case "overdue":
		c.SinceLastStep = c.ProgressDeadline
	case "missing":
		for _, v := range a.Vals {
			c.Objects = append(c.Objects, Object{Kind: ObjectKind(strings.ReplaceAll(v, "-", " "))})
		}
	case "refused-step":
		c.Objects = append(c.Objects, Object{Kind: ClientService})
		c.RefusedSteps = append(c.RefusedSteps, RefusedStep{Step: Apply{ClientService}, Why: "creating the client Service: exceeded quota"})
	case "refused-deletion":
		for _, v := range a.Vals {
			c.RefusedSteps = append(c.RefusedSteps,
				RefusedStep{Step: DeleteMember{v}, Why: "deleting the EtcdMember of " + v + ": denied by a webhook"})
		}
	default:
		d.Fatalf(t, "unknown argument %q", a.Key)
	}
}

// parseHealing parses arguments about replacements, volumes, rollouts and alarms.
func parseHealing(t *testing.T, d *datadriven.TestData, c *Cluster, a datadriven.CmdArg) bool {
	t.Helper()
	switch a.Key {
	case "no-turn":
		c.NoSlot = map[Slot]string{ReplacementSlot: "others come first", RolloutSlot: "others come first"}
	case "archive": // unsynced or sealed, and how long the operator has waited
		c.Archiving = Archiving{Unsynced: a.Vals[0] == "unsynced", Down: a.Vals[0] == "down", Sealed: a.Vals[0] == "sealed"}
		c.Archiving.Waited, _ = time.ParseDuration(a.Vals[1])
	case "manual":
		c.ManualReplacement = true
	case "replacements":
		c.RecentReplacements = append(c.RecentReplacements, parseReplacements(t, d, a, "DataDiverged")...)
	case "requested-replacements":
		c.RecentReplacements = append(c.RecentReplacements, parseReplacements(t, d, a, "Requested")...)
	case "last-replaced":
		c.RecentReplacements = append(c.RecentReplacements, RecentReplacement{Reason: a.Vals[0], Ago: 3 * time.Minute})
	case "may-exhaust-memory":
		c.Rollout.MightExhaustMemory = true
	case "idle":
		c.SinceLastStep, _ = time.ParseDuration(a.Vals[0])
	case "db":
		c.DBSize, _ = strconv.ParseInt(a.Vals[0], 10, 64)
	case "set-aside":
		for i, v := range a.Vals {
			age, _ := time.ParseDuration(v)
			c.SetAside = append(c.SetAside, SetAsideVolume{Volume: fmt.Sprintf("data-old-%d", i), Since: age})
		}
	case "empty-volume":
		c.SetAside = append(c.SetAside, SetAsideVolume{Volume: "data-empty", Empty: true, ComparedSince: slices.Contains(a.Vals, "compared")})
	case "retain":
		for _, v := range a.Vals {
			c.WrongOwners = append(c.WrongOwners, Ownership{Volume: "data-" + v, Retain: true})
		}
	case "own":
		for _, v := range a.Vals {
			c.WrongOwners = append(c.WrongOwners, Ownership{Volume: "data-" + v})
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
		c.Versions.Enabled = Yes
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
		c.Alarms = append(c.Alarms, Alarm{ID: id, Corrupt: true})
	case "nospace":
		id, _ := strconv.ParseUint(a.Vals[0], 10, 64)
		c.Alarms = append(c.Alarms, Alarm{ID: id})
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
		c.Activities.SnapshotRunning = Yes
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

func parseReplacements(t *testing.T, d *datadriven.TestData, a datadriven.CmdArg, reason string) (recent []RecentReplacement) {
	t.Helper()
	for _, v := range a.Vals {
		ago, err := time.ParseDuration(v)
		if err != nil {
			d.Fatalf(t, "%v", err)
		}
		recent = append(recent, RecentReplacement{Reason: reason, Ago: ago})
	}
	return recent
}

func parseUnknownMember(f []string) UnknownMember {
	s := UnknownMember{ID: 0xee, PeerURL: f[1]}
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
var words = map[string]func(*Member){
	"well": func(m *Member) {
		m.Role, m.Admitted, m.Recorded, m.VolumeMarked, m.RecordedVoter = Voter, true, true, true, true
		m.Health, m.Ready = Serves, true
		m.UpFor = time.Minute
	},
	"copy-of-wrong":         func(m *Member) { m.Data.Trust = copies.CopyOfWrong },
	"voter":                 func(m *Member) { m.Role, m.Admitted, m.Recorded, m.RecordedVoter = Voter, true, true, true },
	"learner":               func(m *Member) { m.Role = Learner },
	"unlisted":              func(m *Member) { m.Role, m.ID = Unlisted, 0 },
	"initial":               func(m *Member) { m.InitialMember, m.StartGranted, m.Admitted = true, true, true },
	"initial-without-grant": func(m *Member) { m.InitialMember, m.Admitted = true, true },
	"admitted":              func(m *Member) { m.StartGranted, m.Admitted = true, true },
	"old-member-list":       func(m *Member) { m.StartGranted, m.Admitted, m.ListOutdated = true, true, true },
	"granted":               func(m *Member) { m.StartGranted = true },
	"recorded":              func(m *Member) { m.StartGranted, m.Recorded, m.VolumeMarked = true, true, true },
	"never-served":          func(m *Member) { m.NeverServed = true },
	"unmarked":              func(m *Member) { m.VolumeMarked = false },
	"unrecorded":            func(m *Member) { m.Recorded, m.RecordedVoter = false, false },
	"access-denied":         func(m *Member) { m.Access = AuthRejected },
	"distrusts-operator":    func(m *Member) { m.Access = CertificateRejected },
	"answered":              func(m *Member) { m.Health = Responds },
	"healthy":               func(m *Member) { m.Health = Serves },
	"ready":                 func(m *Member) { m.Ready = true },
	"unready":               func(m *Member) { m.Ready = false },
	"starting":              func(m *Member) { m.Starting = true },
	"unready-29m":           func(m *Member) { m.UnreadyFor = 29 * time.Minute },
	"pending":               func(m *Member) { m.Pending, m.Down = true, true },
	"leader":                lead,
	"caughtup":              func(m *Member) { m.CaughtUp = true },
	"dormant":               func(m *Member) { m.ShouldPause = true },
	"evicted":               func(m *Member) { m.Presence = PodEvicted },
	"stopping":              func(m *Member) { m.Presence = PodStopping },
	"down":                  func(m *Member) { m.Down = true },
	"stopped":               func(m *Member) { m.Presence, m.Down = PodStopped, true },
	"leaving":               func(m *Member) { m.Removal = RemovalWanted },
	"removed":               func(m *Member) { m.Removal = RemovalConfirmed },
	"gone":                  func(m *Member) { m.Presence = PodAndVolumeGone },
	"lost":                  func(m *Member) { m.Lost, m.Damage, m.LossReason = true, DataLost, "DataLost" },
	"diverged":              func(m *Member) { m.Lost, m.Damage, m.LossReason = true, DataLost, "DataDiverged" },
	"node-lost":             func(m *Member) { m.LossReason, m.Topology.Node = "NodeLost", "node-of-"+m.Name },
	"node-off":              func(m *Member) { m.LossReason, m.NodeOff = "NodeLost", true },
	"up-to-date": func(m *Member) {
		m.Role, m.Health, m.CaughtUp, m.Admitted, m.Recorded, m.VolumeMarked = Learner, Serves, true, true, true, true
	},
	"being-defragmented": func(m *Member) { m.Defragmentation.Running = true },
	"half-full":          func(m *Member) { m.DBSize, m.Quota = 1<<30, 2<<30 },
	"unreachable": func(m *Member) {
		m.Lost, m.MayBeInfraFault, m.LossReason = true, true, "Unreachable"
	},
	"refused-by-quota": func(m *Member) {
		m.LossReason, m.RecoversItself, m.LacksVolumeQuota, m.Down = "PodRefused", true, true, true
	},
	"sidecar-failing":       func(m *Member) { m.LossReason, m.RecoversItself, m.Ready = "SidecarFailing", true, false },
	"cordoned":              func(m *Member) { m.Cordoned = Yes },
	"node-unknown":          func(m *Member) { m.Cordoned = Unknown },
	"moving-apart":          func(m *Member) { m.MoveReason = "NodeCrowded" },
	"moving-off":            func(m *Member) { m.MoveReason = "NodeCordoned" },
	"spreading":             func(m *Member) { m.MoveReason = "NodeCrowded" },
	"replacement-requested": func(m *Member) { m.ReplacementRequested = true },
	"just-unschedulable":    func(m *Member) { m.LossReason, m.RecoversItself, m.LacksCapacity = "Unschedulable", true, true },
	"pod-refused": func(m *Member) {
		m.LossReason, m.RecoversItself, m.PodRefusedFor = "PodRefused", true, lastingFailureTimeout
	},
	"removed-pod-stays": func(m *Member) { m.Removal, m.EndOverdueFor = RemovalConfirmed, terminationTimeout },
	"removed-volume-stays": func(m *Member) {
		m.Removal, m.Presence, m.EndOverdueFor = RemovalConfirmed, PodStopped, terminationTimeout
	},
	"stop-overdue":         func(m *Member) { m.Presence, m.EndOverdueFor = PodStopping, terminationTimeout },
	"unready-1h":           func(m *Member) { m.UnreadyFor = time.Hour },
	"confined":             func(m *Member) { m.Confined = true },
	"volume-deleted":       func(m *Member) { m.Lost, m.LossReason = true, "VolumeTerminating" },
	"replacement-recorded": func(m *Member) { m.ReplacementRecorded = true },
	"volume-marked":        func(m *Member) { m.VolumeRecordsVote = true },
	"restore-failed":       func(m *Member) { m.LossReason, m.RecoversItself = "RestoreFailed", true },
	"snapshot-too-new":     func(m *Member) { m.LossReason, m.RecoversItself = "SnapshotTooNew", true },
	"not-answering":        func(m *Member) { m.SilentFor = progress.RepairDelay },
	"recovers-itself":      func(m *Member) { m.RecoversItself = true },
	"failing":              func(m *Member) { m.ReplacementCondition = "will be replaced if this happens 2 times in a row" },
	"broken":               func(m *Member) { m.Damage = DataUnusable },
	"as-requested":         func(m *Member) { m.HasRequested = true },
	"lacks-memory":         func(m *Member) { m.LossReason, m.RecoversItself = "OutOfMemory", true },
	"memory-offered":       func(m *Member) { m.Memory.Offered = true },
	"too-much-memory":      func(m *Member) { m.Memory.TooMuch = true },
	"killed-again":         func(m *Member) { m.Memory.RestartedRepeatedly = true },
	"memory-lowered":       func(m *Member) { m.Memory.Lowered = true },
	"part-of-new":          func(m *Member) { m.HasNewExceptStorage = true },
	"memory-marked":        func(m *Member) { m.Memory.Marked = true },
	"mark-outdated":        func(m *Member) { m.Memory.Outdated = true },
	"resize-unasked":       func(m *Member) { m.Memory.ResizeNotRequested = true },
	"resize-wanted":        func(m *Member) { m.Resize.Phase = ResizeWanted },
	"resize-begun":         resizing(ResizeBegun, ""),
	"resize-deferred":      resizing(ResizeAsked, "Deferred"),
	"resize-applied":       resizing(ResizeApplied, ""),
	"resize-held":          resizing(ResizeDeferred, ""),
	"resize-refused":       resizing(ResizeDeferred, "Infeasible"),
	"needs-restart":        func(m *Member) { m.RestartChanges = "options" },
	"needs-urgent-restart": func(m *Member) { m.RestartChanges, m.OverridesOnDelete = "tls", true },
	"needs-downgrade":      func(m *Member) { m.RestartChanges, m.DowngradesTo = "version", "3.6" },
	"strategy-changed":     func(m *Member) { m.RestartChanges, m.OverridesOnDelete = "updateStrategy", true },
	"recorded-template":    func(m *Member) { m.HasLastGoodTemplate = true },
	"new-template":         func(m *Member) { m.HasNewTemplate = true },
	"crashing-30s":         func(m *Member) { m.UnreadyFor, m.LossReason = lastingFailureTimeout, "Crashing" },
	"unready-2m":           func(m *Member) { m.UnreadyFor = unreadyTimeout },
	"disk-full": func(m *Member) {
		m.UnreadyFor, m.LossReason, m.RecoversItself = lastingFailureTimeout, "DiskFull", true
	},
	"node-down": func(m *Member) { m.LossReason = "NodeDown" },
	"unschedulable": func(m *Member) {
		m.UnreadyFor, m.LossReason, m.RecoversItself, m.LacksCapacity = unschedulableTimeout, "Unschedulable", true, true
	},
	"corrupt":             func(m *Member) { m.LossReason = "CorruptLog" },
	"of-earlier-pod":      func(m *Member) { m.ProblemOfEarlierPod = true },
	"on-delete":           func(m *Member) { m.OnDelete = true },
	"just-started":        func(m *Member) { m.UpFor = healthInterval - 1 },
	"running-1h":          func(m *Member) { m.UpFor = time.Hour },
	"lagging":             func(m *Member) { m.Lag = maxLag },
	"database-full":       func(m *Member) { m.DBSize, m.DBInUse, m.Quota = 2000<<20, 1900<<20, 2048<<20 },
	"database-fragmented": func(m *Member) { m.DBSize, m.DBInUse, m.Quota = 2000<<20, 100<<20, 2048<<20 },
	"long-log":            func(m *Member) { m.CanShortenWAL = true },
	"quota-512":           func(m *Member) { m.Quota = 512 << 20 },
	"database-fits":       func(m *Member) { m.DBSize, m.Quota = 2000<<20, 4096<<20 },
	"defrag-requested":    func(m *Member) { m.Defragmentation.Requested = true },
	"defragmenting":       func(m *Member) { m.Defragmentation = Defragmentation{Running: true, Since: 10 * time.Second} },
	"just-restarted":      func(m *Member) { m.UpFor = time.Second },
	"needs-live-update":   func(m *Member) { m.LiveChanges = "additionalMetadata" },
	"peer-url-right":      func(m *Member) { m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "http", "http", "http" },
	"needs-peer-url":      func(m *Member) { m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "http", "http", "https" },
	"peer-url-listed": func(m *Member) {
		m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL, m.RestartChanges = "http", "https", "https", "peerURL"
	},
	"peer-url-changed": func(m *Member) { m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "https", "https", "https" },
	"peer-url-wrong":   func(m *Member) { m.ConfiguredPeerURL, m.ListedPeerURL, m.WantedPeerURL = "http", "elsewhere", "http" },
	"certificate-gone": func(m *Member) { m.LacksCertificate = true },
	"cannot-restart":   func(m *Member) { m.CannotRestart = true },
	"pod-outdated":     func(m *Member) { m.PodOutdated = true },
	"needs-expansion": func(m *Member) {
		m.Disk.NotRequested, m.Disk.TooSmall, m.Disk.Progress = true, true, "it has 1Gi of 2Gi"
	},
	"size-unrequested": func(m *Member) { m.Disk.NotRequested = true },
	"expanding":        func(m *Member) { m.Disk.TooSmall, m.Disk.Progress = true, "it has 1Gi of 2Gi; Requested" },
	"expanding-1m":     func(m *Member) { m.Disk.RequestedFor = expansionTimeout },
	"not-expandable":   func(m *Member) { m.Disk.NotExpandable, m.ReplacementChanges = true, "storage.size" },
	"volume-full":      func(m *Member) { m.Disk.TooSmall, m.LossReason = true, "DiskFull" },
	"expansion-refused": func(m *Member) {
		m.Disk.Refused, m.Disk.Progress = true, "it has 1Gi of 2Gi; Refused: exceeded quota"
	},
	"class-gone": func(m *Member) { m.Disk.Obstacle = "the StorageClass fast is gone" },
	"expands-at-restart": func(m *Member) {
		m.Disk.ExpandsAtRestart, m.Disk.RequestedFor, m.RestartChanges = true, expansionTimeout, "volume"
	},
	"inherited": func(m *Member) {
		m.Inherited, m.Role, m.Admitted, m.RecordedVoter, m.Health, m.Ready = true, Voter, true, true, Serves, true
	},
	"shared":              func(m *Member) { m.VolumeShared = true },
	"labelled":            func(m *Member) { m.Labelled = true },
	"being-deleted":       func(m *Member) { m.BeingDeleted = true },
	"needs-medium":        func(m *Member) { m.ReplacementChanges = "storage.medium" },
	"needs-tls-in-memory": func(m *Member) { m.ReplacementChanges, m.OverridesOnDelete = "tls", true },
}

// lead makes m the leader. The operator does not see an unhealthy member as one.
func lead(m *Member) {
	if m.Healthy() {
		m.Health = Leads
	}
}

func parseMember(t *testing.T, d *datadriven.TestData, i int, line string) Member {
	t.Helper()
	head, problem, _ := strings.Cut(line, " # ")
	f := strings.Fields(head)
	m := Member{Name: f[0], ID: uint64(i + 1), Problem: problem}
	for _, w := range f[1:] {
		if strings.Contains(w, "=") {
			continue // a version, for parseVersion
		}
		if place, ok := strings.CutPrefix(w, "@"); ok {
			m.Topology, m.Cordoned = parsePlace(place), No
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
