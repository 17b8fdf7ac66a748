package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
)

// recoveryWords are the arguments of a scenario that concern a recovery, and have no value.
var recoveryWords = map[string]func(*model.Recovery){
	"consent":            func(r *model.Recovery) { r.Requested = true },
	"after-loss":         func(r *model.Recovery) { r.AfterQuorumLoss = true },
	"names-data":         func(r *model.Recovery) { r.HasDataSource = true },
	"force":              func(r *model.Recovery) { r.Force = true },
	"withdrawn":          func(r *model.Recovery) { r.Canceled = true },
	"request-expired":    func(r *model.Recovery) { r.Expired = true },
	"agreed-complete":    func(r *model.Recovery) { r.ConfirmedLoss.Complete = true },
	"served":             func(r *model.Recovery) { r.HadQuorum = true },
	"saving":             func(r *model.Recovery) { r.SafetySnapshot.Begun = true },
	"saved":              func(r *model.Recovery) { r.SafetySnapshot.Complete = true },
	"saving-failed":      func(r *model.Recovery) { r.SafetySnapshot.Problem = "the bucket is full" },
	"reuses-volumes":     func(r *model.Recovery) { r.Reuse.Recorded = true },
	"initial-restore":    func(r *model.Recovery) { r.IsInitial, r.HasDataSource = true, true },
	"speculative":        func(r *model.Recovery) { r.Successor.Speculative = true },
	"successor-outdated": func(r *model.Recovery) { r.Successor.Outdated = true },
}

var (
	readingStates = map[string]model.DataSource{
		"unread":     {State: model.NotRead, Sender: model.NoSender},
		"no-level":   {State: model.NotRead, Sender: model.NoSender, LacksSELinuxLevel: true},
		"reading":    {State: model.Reading, Sender: model.SenderStarting},
		"reading-1m": {State: model.Reading, Sender: model.SenderStarting, ReadingFor: time.Minute},
		"new":        {State: model.Reading, Sender: model.SenderStarting, MightBeEmpty: true},
		"new-1m":     {State: model.Reading, Sender: model.SenderStarting, MightBeEmpty: true, ReadingFor: time.Minute},
		"read":       {State: model.Read, Sender: model.SenderReady},
		"previewed":  {State: model.Read, Sender: model.NoSender},
		"node-full":  {State: model.Read, Sender: model.SenderStarting, IsNodeFull: true},
		"connected":  {State: model.Read, Sender: model.SenderKnown},
		"unreadable": {State: model.Unreadable, Why: "a checksum is wrong"},
	}
	successorStates = map[string]model.Successor{
		"named":        {State: model.SuccessorNamed},
		"has-volume":   {State: model.SuccessorHasVolume},
		"has-pod":      {State: model.SuccessorHasPod},
		"lacks-node":   {State: model.SuccessorStarting, Lacks: model.LacksNode, Problem: "no node takes it"},
		"lacks-room":   {State: model.SuccessorStarting, Lacks: model.LacksNodeCapacity, Problem: "Insufficient memory"},
		"lacks-volume": {State: model.SuccessorStarting, Lacks: model.LacksVolume, Problem: "no disk is free"},
		"lacks-space":  {State: model.SuccessorStarting, Lacks: model.LacksSpace, Problem: "the volume is full"},
		"fetching":     {State: model.SuccessorFetching},
		"restoring":    {State: model.SuccessorRestoring},
		"proven":       {State: model.SuccessorVerified},
		"failed":       {State: model.SuccessorFailed, Problem: "etcd cannot open the data"},
		"lost":         {State: model.SuccessorLost, Problem: "the Pod n is gone"},
	}
	unusedStates = map[string]model.UnusedData{
		"kept": {}, "old": {Since: 25 * time.Hour}, "redundant": {Redundant: true}, "abandoned": {Abandoned: true},
		"swept": {Cleanup: model.CleanupDone}, "no-level": {Abandoned: true, LacksSELinuxLevel: true},
		"swept-no-level": {Cleanup: model.CleanupDone, LacksSELinuxLevel: true},
	}
	successorSteps = map[string]model.Step{"volume": model.CreateSuccessorVolume{}, "pod": model.CreateSuccessorPod{Source: "nightly"}}
)

func lookUp[T any](t *testing.T, d *datadriven.TestData, table map[string]T, word string) T {
	t.Helper()
	value, ok := table[word]
	if !ok {
		d.Fatalf(t, "unknown word %q", word)
	}
	return value
}

// parseRecovery parses the arguments of a scenario file that concern a recovery, and returns false for other arguments.
func parseRecovery(t *testing.T, d *datadriven.TestData, c *model.Cluster, a datadriven.CmdArg) bool {
	t.Helper()
	r := &c.Recovery
	if set, ok := recoveryWords[a.Key]; ok {
		set(r)
		return true
	}
	lists := map[string]*[]string{
		"nodes-off": &r.NodesOff, "unpausable": &r.Unpausable, "stray-pods": &r.StrayPods, "hosts": &r.Successor.ShareableVolumes,
		"reusable": &r.Reuse.Volumes, "volumeless": &r.Reuse.Volumeless, "heirs": &r.Reuse.ReusedBy,
	}
	if list, ok := lists[a.Key]; ok {
		*list = a.Vals
		return true
	}
	switch a.Key {
	case "recovery":
		r.Phase = model.RecoveryPhase(a.Vals[0])
	case "agreed":
		r.ConfirmedLoss.Name = a.Vals[0]
	case "leftover-pod":
		r.Leftovers = []model.Leftover{{Kind: "Pod", Name: a.Vals[0]}}
	case "unused":
		u := lookUp(t, d, unusedStates, a.Vals[0])
		u.Volume, u.Directory = "data-a", "data"
		r.UnusedDirectories = append(r.UnusedDirectories, u)
	case "from-volumes": // the values are orphaned voters
		c.Restore.Wanted, c.Restore.FromVolumes = true, true
		for _, name := range a.Vals {
			c.Restore.PreviousMembers = append(c.Restore.PreviousMembers, model.PreviousMember{Name: name, Volume: "data-" + name, Voter: true})
		}
	case "sources", "sources-in-use":
		for _, v := range a.Vals {
			s := parseDataSource(t, d, v)
			s.InUse = a.Key == "sources-in-use"
			r.Sources, r.Voters = append(r.Sources, s), c.Want
		}
	default:
		return parseSuccessor(t, d, c, a) || parseCopies(t, d, r, a)
	}
	return true
}

// parseCopies parses the arguments about earlier sources, and about what successors have restored.
func parseCopies(t *testing.T, d *datadriven.TestData, r *model.Recovery, a datadriven.CmdArg) bool {
	t.Helper()
	switch a.Key {
	case "marks": // source/trust/group
		for _, v := range a.Vals {
			f := strings.Split(v, "/")
			i := slices.IndexFunc(r.Sources, func(s model.DataSource) bool { return s.Name == f[0] })
			r.Sources[i].Mark = copies.Mark{Trust: copies.Trust(f[1]), Group: f[2]}
		}
	case "left-copy": // a source, and the member that it was copied from
		s := parseDataSource(t, d, a.Vals[0])
		s.Member, s.Voter, s.Original, s.OriginalMember = "", false, "data-"+a.Vals[1], a.Vals[1]
		s.MightBeEmpty = s.State == model.Unreadable
		r.Prepared = append(r.Prepared, s)
		r.Sources = append(r.Sources, s)
		r.Leftovers = append(r.Leftovers, model.Leftover{Kind: model.LeftoverPVC, Name: s.Name})
	default:
		return false
	}
	return true
}

// parseSuccessor parses the arguments about the successor, whose name is n. The first one is successor=state/source.
func parseSuccessor(t *testing.T, d *datadriven.TestData, c *model.Cluster, a datadriven.CmdArg) bool {
	t.Helper()
	switch n := &c.Recovery.Successor; a.Key {
	case "successor":
		state, source, _ := strings.Cut(a.Vals[0], "/")
		*n = lookUp(t, d, successorStates, state)
		n.Name, n.Volume, n.Source = "n", "data-n", source
	case "successor-age":
		n.Age, _ = time.ParseDuration(a.Vals[0])
	case "settings": // proven or spec, if the two differ
		n.HasAlternative = true
		n.UsesLastGoodSettings = a.Vals[0] == "proven"
	case "copy": // term/index/revision
		n.Copy = parseDataSource(t, d, n.Source+"/read/"+a.Vals[0])
	case "preparation":
		c.Recovery.Preparation.State = model.PreparationState(a.Vals[0])
	case "beside":
		n.SharedVolume = a.Vals[0]
	case "quota-refuses":
		step := lookUp(t, d, successorSteps, a.Vals[0])
		c.RefusedSteps = append(c.RefusedSteps, model.RefusedStep{Step: step, Why: "exceeded quota", ByQuota: true})
	default:
		return false
	}
	return true
}

// parseDataSource parses name/state/term/index/revision. "data-a" is the volume of a, "a" is that member itself, "archive" is the end of an
// archive, and any other name is a snapshot in S3.
func parseDataSource(t *testing.T, d *datadriven.TestData, text string) model.DataSource {
	t.Helper()
	f := strings.Split(text, "/")
	s := lookUp(t, d, readingStates, f[1])
	s.Name = f[0]
	switch member, isVolume := strings.CutPrefix(s.Name, "data-"); {
	case isVolume:
		s.Kind, s.Member, s.Voter = model.OnVolume, member, member != spareName
	case s.Name == "archive":
		s.Kind, s.Sender = model.InArchive, model.NeedsNoSender
	case len(member) == 1, member == spareName:
		s.Kind, s.Member, s.Voter, s.Sender = model.InMember, member, member != spareName, model.NeedsNoSender
	default:
		s.Kind, s.Sender = model.InSnapshot, model.NeedsNoSender
	}
	if len(f) > 2 {
		s.Term, _ = strconv.ParseUint(f[2], 10, 64)
		s.Index, _ = strconv.ParseUint(f[3], 10, 64)
		s.Revision, _ = strconv.ParseInt(f[4], 10, 64)
	}
	return s
}

// describeRecovering returns a line with a new phase, or with the condition Recovering if that says something else than the decision.
func describeRecovering(c model.Cluster, d model.Decision) string {
	if phase := recovery.ReachedPhase(c); phase != c.Recovery.Phase {
		return "the recovery reaches the phase " + string(phase) + "\n"
	}
	if c.Recovery.Preparation.State != "" {
		return fmt.Sprintf("preparation: %v\n", recovery.PreparationAfter(c, d))
	}
	if v, _ := recovery.Recovering(c, d); v.Holds && v.Message != d.Message {
		return v.Reason + ": " + v.Message + "\n"
	}
	return ""
}
