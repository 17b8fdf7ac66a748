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
)

// recoveryWords are the arguments of a scenario that concern a recovery, and have no value.
var recoveryWords = map[string]func(*Recovery){
	"consent":            func(r *Recovery) { r.Requested = true },
	"after-loss":         func(r *Recovery) { r.AfterQuorumLoss = true },
	"names-data":         func(r *Recovery) { r.HasDataSource = true },
	"force":              func(r *Recovery) { r.Force = true },
	"withdrawn":          func(r *Recovery) { r.Canceled = true },
	"request-expired":    func(r *Recovery) { r.Expired = true },
	"agreed-complete":    func(r *Recovery) { r.ConfirmedLoss.Complete = true },
	"served":             func(r *Recovery) { r.HadQuorum = true },
	"saving":             func(r *Recovery) { r.SafetySnapshot.Begun = true },
	"saved":              func(r *Recovery) { r.SafetySnapshot.Complete = true },
	"saving-failed":      func(r *Recovery) { r.SafetySnapshot.Problem = "the bucket is full" },
	"reuses-volumes":     func(r *Recovery) { r.Reuse.Recorded = true },
	"initial-restore":    func(r *Recovery) { r.IsInitial, r.HasDataSource = true, true },
	"speculative":        func(r *Recovery) { r.Successor.Speculative = true },
	"successor-outdated": func(r *Recovery) { r.Successor.Outdated = true },
}

var (
	readingStates = map[string]DataSource{
		"unread":     {State: NotRead, Sender: NoSender},
		"no-level":   {State: NotRead, Sender: NoSender, LacksSELinuxLevel: true},
		"reading":    {State: Reading, Sender: SenderStarting},
		"reading-1m": {State: Reading, Sender: SenderStarting, ReadingFor: time.Minute},
		"new":        {State: Reading, Sender: SenderStarting, MightBeEmpty: true},
		"new-1m":     {State: Reading, Sender: SenderStarting, MightBeEmpty: true, ReadingFor: time.Minute},
		"read":       {State: Read, Sender: SenderReady},
		"previewed":  {State: Read, Sender: NoSender},
		"node-full":  {State: Read, Sender: SenderStarting, IsNodeFull: true},
		"connected":  {State: Read, Sender: SenderKnown},
		"unreadable": {State: Unreadable, Why: "a checksum is wrong"},
	}
	successorStates = map[string]Successor{
		"named":        {State: SuccessorNamed},
		"has-volume":   {State: SuccessorHasVolume},
		"has-pod":      {State: SuccessorHasPod},
		"lacks-node":   {State: SuccessorStarting, Lacks: LacksNode, Problem: "no node takes it"},
		"lacks-room":   {State: SuccessorStarting, Lacks: LacksNodeCapacity, Problem: "Insufficient memory"},
		"lacks-volume": {State: SuccessorStarting, Lacks: LacksVolume, Problem: "no disk is free"},
		"lacks-space":  {State: SuccessorStarting, Lacks: LacksSpace, Problem: "the volume is full"},
		"fetching":     {State: SuccessorFetching},
		"restoring":    {State: SuccessorRestoring},
		"proven":       {State: SuccessorVerified},
		"failed":       {State: SuccessorFailed, Problem: "etcd cannot open the data"},
		"lost":         {State: SuccessorLost, Problem: "the Pod n is gone"},
	}
	unusedStates = map[string]UnusedData{
		"kept": {}, "old": {Since: 25 * time.Hour}, "redundant": {Redundant: true}, "abandoned": {Abandoned: true},
		"swept": {Cleanup: CleanupDone}, "no-level": {Abandoned: true, LacksSELinuxLevel: true},
		"swept-no-level": {Cleanup: CleanupDone, LacksSELinuxLevel: true},
	}
	successorSteps = map[string]Step{"volume": CreateSuccessorVolume{}, "pod": CreateSuccessorPod{"nightly"}}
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
func parseRecovery(t *testing.T, d *datadriven.TestData, c *Cluster, a datadriven.CmdArg) bool {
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
		r.Phase = RecoveryPhase(a.Vals[0])
	case "agreed":
		r.ConfirmedLoss.Name = a.Vals[0]
	case "leftover-pod":
		r.Leftovers = []Leftover{{"Pod", a.Vals[0]}}
	case "unused":
		u := lookUp(t, d, unusedStates, a.Vals[0])
		u.Volume, u.Directory = "data-a", "data"
		r.UnusedDirectories = append(r.UnusedDirectories, u)
	case "from-volumes": // the values are orphaned voters
		c.Restore.Wanted, c.Restore.FromVolumes = true, true
		for _, name := range a.Vals {
			c.Restore.PreviousMembers = append(c.Restore.PreviousMembers, PreviousMember{name, "data-" + name, true})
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
func parseCopies(t *testing.T, d *datadriven.TestData, r *Recovery, a datadriven.CmdArg) bool {
	t.Helper()
	switch a.Key {
	case "marks": // source/trust/group
		for _, v := range a.Vals {
			f := strings.Split(v, "/")
			i := slices.IndexFunc(r.Sources, func(s DataSource) bool { return s.Name == f[0] })
			r.Sources[i].Mark = copies.Mark{Trust: copies.Trust(f[1]), Group: f[2]}
		}
	case "left-copy": // a source, and the member that it was copied from
		s := parseDataSource(t, d, a.Vals[0])
		s.Member, s.Voter, s.Original, s.OriginalMember = "", false, "data-"+a.Vals[1], a.Vals[1]
		s.MightBeEmpty = s.State == Unreadable
		r.Prepared = append(r.Prepared, s)
		r.Sources = append(r.Sources, s)
		r.Leftovers = append(r.Leftovers, Leftover{LeftoverPVC, s.Name})
	default:
		return false
	}
	return true
}

// parseSuccessor parses the arguments about the successor, whose name is n. The first one is successor=state/source.
func parseSuccessor(t *testing.T, d *datadriven.TestData, c *Cluster, a datadriven.CmdArg) bool {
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
		c.Recovery.Preparation.State = PreparationState(a.Vals[0])
	case "beside":
		n.SharedVolume = a.Vals[0]
	case "quota-refuses":
		step := lookUp(t, d, successorSteps, a.Vals[0])
		c.RefusedSteps = append(c.RefusedSteps, RefusedStep{Step: step, Why: "exceeded quota", ByQuota: true})
	default:
		return false
	}
	return true
}

// parseDataSource parses name/state/term/index/revision. "data-a" is the volume of a, "a" is that member itself, "archive" is the end of an
// archive, and any other name is a snapshot in S3.
func parseDataSource(t *testing.T, d *datadriven.TestData, text string) DataSource {
	t.Helper()
	f := strings.Split(text, "/")
	s := lookUp(t, d, readingStates, f[1])
	s.Name = f[0]
	switch member, isVolume := strings.CutPrefix(s.Name, "data-"); {
	case isVolume:
		s.Kind, s.Member, s.Voter = OnVolume, member, member != spareName
	case s.Name == "archive":
		s.Kind, s.Sender = InArchive, NeedsNoSender
	case len(member) == 1, member == spareName:
		s.Kind, s.Member, s.Voter, s.Sender = InMember, member, member != spareName, NeedsNoSender
	default:
		s.Kind, s.Sender = InSnapshot, NeedsNoSender
	}
	if len(f) > 2 {
		s.Term, _ = strconv.ParseUint(f[2], 10, 64)
		s.Index, _ = strconv.ParseUint(f[3], 10, 64)
		s.Revision, _ = strconv.ParseInt(f[4], 10, 64)
	}
	return s
}

// describeRecovering returns a line with a new phase, or with the condition Recovering if that says something else than the decision.
func describeRecovering(c Cluster, d Decision) string {
	if phase := ReachedPhase(c); phase != c.Recovery.Phase {
		return "the recovery reaches the phase " + string(phase) + "\n"
	}
	if c.Recovery.Preparation.State != "" {
		return fmt.Sprintf("preparation: %v\n", PreparationAfter(c, d))
	}
	if v, _ := Recovering(c, d); v.Holds && v.Message != d.Message {
		return v.Reason + ": " + v.Message + "\n"
	}
	return ""
}

// A quorum has stored each acknowledged write. So the remaining logs have all such writes if every possible quorum includes one of them.
func TestDataIsCompleteIfTheLogsOverlapWithEveryQuorum(t *testing.T) {
	for _, tc := range []struct {
		voters, logs int
		want         bool
	}{{1, 1, true}, {2, 1, true}, {3, 1, false}, {3, 2, true}, {4, 1, false}, {4, 2, true}, {5, 2, false}, {5, 3, true}, {0, 0, false}} {
		if got := IsDataComplete(tc.voters, tc.logs); got != tc.want {
			t.Errorf("%d logs of %d voters: got %v", tc.logs, tc.voters, got)
		}
	}
}

// After a recovery, the log of the new cluster begins again with low terms.
func TestLogsOfDifferentClustersAreComparedByRevision(t *testing.T) {
	before := DataSource{Name: "before", State: Read, ClusterID: "a", Term: 9, Index: 5000, Revision: 4000}
	after := DataSource{Name: "after", State: Read, ClusterID: "b", Term: 2, Index: 20, Revision: 1_000_004_010}
	for _, sources := range [][]DataSource{{before, after}, {after, before}} {
		if newest, _ := (Recovery{Sources: sources}).NewestData(); newest.Name != "after" {
			t.Errorf("the newest data is that from %s the recovery", newest.Name)
		}
	}
}

// Restored data has the passwords and the authentication setting of its time. RestoredAccess says how to change them: "Root" gives root the
// password that the operator knows, "Everyone" turns authentication off, and "" changes nothing.
func TestRestoredDataDoesNotLockTheOperatorOut(t *testing.T) {
	for _, c := range []struct {
		claim                      string
		wanted, enabled, knowsRoot bool // the spec enables authentication; it is on now; the operator has root's password
		want                       string
	}{
		{"the data may have an earlier password", true, true, true, "Root"},
		{"authentication is just being enabled", true, false, true, "Root"},
		{"the operator knows no password", true, true, false, ""},
		{"authentication is off, but may be on in the data", false, false, false, "Everyone"},
		{"somebody else has enabled authentication", false, true, true, ""},
	} {
		if got := RestoredAccess(c.wanted, c.enabled, c.knowsRoot); got != c.want {
			t.Errorf("%s: got %q", c.claim, got)
		}
	}
}
