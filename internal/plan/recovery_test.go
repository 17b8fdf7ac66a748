package plan

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

var readingStates = map[string]ReadingState{
	"unread": NotRead, "reading": Reading, "read": Read, "unreadable": Unreadable, "outdated": Outdated,
}

// parseRecovery parses the arguments of a scenario file that concern a recovery, and returns false for other arguments. A source is a copy
// of the data from which the cluster could form again. It is written as name/state/term/index/revision.
func parseRecovery(t *testing.T, d *datadriven.TestData, r *Recovery, a datadriven.CmdArg) bool {
	t.Helper()
	switch a.Key {
	case "recovery":
		r.Phase = RecoveryPhase(a.Vals[0])
	case "consent":
		r.Requested, r.AfterLoss = true, true
	case "request":
		r.Requested, r.NamesData = true, true
	case "force":
		r.Force = true
	case "nodes-off":
		r.NodesOff = a.Vals
	case "agreed":
		r.Agreed = a.Vals[0]
	case "readers":
		r.Readers = a.Vals
	case "sources", "sources-in-use":
		for _, v := range a.Vals {
			f := strings.Split(v, "/")
			state, ok := readingStates[f[1]]
			if !ok {
				d.Fatalf(t, "unknown state %q", f[1])
			}
			s := DataSource{Name: f[0], Reader: "read-" + f[0], State: state, InUse: a.Key == "sources-in-use"}
			if state == Unreadable {
				s.Why = "a checksum in the log is wrong"
			}
			if len(f) > 2 {
				s.Term, _ = strconv.ParseUint(f[2], 10, 64)
				s.Index, _ = strconv.ParseUint(f[3], 10, 64)
				s.Revision, _ = strconv.ParseInt(f[4], 10, 64)
			}
			r.Sources = append(r.Sources, s)
		}
	default:
		return false
	}
	return true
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
