package consistency

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// hashOf returns the answer of a voter with this hash of revisions 5 to 9. The operator compares such hashes to find members whose data
// differs from that of the majority.
func hashOf(id uint64, hash uint32) Hash { return Hash{ID: id, Hash: hash, Revision: 9, Compact: 5} }

func noAnswer(id uint64) Hash { return Hash{ID: id, Missing: "connection refused"} }

func TestOnlyAMajorityDecidesWhichDataIsRight(t *testing.T) {
	otherRevisions := Hash{ID: 3, Hash: 7, Revision: 9, Compact: 8}
	for _, tc := range []struct {
		claim        string
		hashes       []Hash
		want         Agreement
		compared     []uint64
		diverged     []uint64
		incomparable bool   // some hashes cover other revisions than the rest
		says         string // a part of the message
	}{
		{claim: "all agree", hashes: []Hash{hashOf(3, 7), hashOf(1, 7), hashOf(2, 7)}, want: Agreed, compared: []uint64{1, 2, 3},
			says: "3 of 3 voters hold the same data at revision 9"},
		{claim: "a majority agrees, and one does not answer", hashes: []Hash{hashOf(1, 7), hashOf(2, 7), noAnswer(3)}, want: Agreed,
			compared: []uint64{1, 2}, says: "member 3 could not be compared: connection refused"},
		{claim: "one differs from a majority", hashes: []Hash{hashOf(1, 6), hashOf(2, 7), hashOf(3, 7)}, want: Diverged,
			compared: []uint64{1, 2, 3}, diverged: []uint64{1}, says: "these members hold different data: [1]"},
		{claim: "two of five differ, also from each other",
			hashes: []Hash{hashOf(1, 7), hashOf(5, 1), hashOf(2, 7), hashOf(4, 2), hashOf(3, 7)}, want: Diverged,
			compared: []uint64{1, 2, 3, 4, 5}, diverged: []uint64{4, 5}},
		{claim: "two voters differ, so neither is a majority", hashes: []Hash{hashOf(1, 6), hashOf(2, 7)}, want: Unclear,
			compared: []uint64{1, 2},
			says:     "1 of 2 voters hold the same data at revision 9; a majority needs 2"},
		{claim: "two equal voters are no majority of five",
			hashes: []Hash{hashOf(1, 7), hashOf(2, 7), hashOf(3, 6), noAnswer(4), noAnswer(5)}, want: Unclear, compared: []uint64{1, 2, 3}},
		{claim: "a single answer is no majority of three",
			hashes: []Hash{hashOf(1, 7), noAnswer(2), noAnswer(3)}, want: Unclear, compared: []uint64{1}},
		{claim: "no voter answers", hashes: []Hash{noAnswer(1)}, want: Unclear},
		{claim: "all have compacted the revision", hashes: []Hash{{ID: 1}, {ID: 2}}, want: Unclear, incomparable: true},
		{claim: "there are no voters", want: Unclear},
		{claim: "a hash of other revisions is not compared", hashes: []Hash{hashOf(1, 6), hashOf(2, 6), otherRevisions}, want: Agreed,
			compared: []uint64{1, 2}, incomparable: true, says: "they cover a different range of revisions: 1"},
		{claim: "a hash of other revisions does not count even if it is equal", hashes: []Hash{hashOf(1, 7), noAnswer(2), otherRevisions},
			want: Unclear, compared: []uint64{1}, incomparable: true},
		{claim: "a single voter is a majority", hashes: []Hash{hashOf(1, 7)}, want: Agreed, compared: []uint64{1}},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			before := slices.Clone(tc.hashes)
			c := Compare(tc.hashes, nil)
			if c.Agreement != tc.want || c.Incomparable != tc.incomparable ||
				!slices.Equal(c.Compared, tc.compared) || !slices.Equal(c.Diverged, tc.diverged) {
				t.Errorf("got %+v", c)
			}
			if !strings.Contains(c.Message, tc.says) {
				t.Errorf("the message is %q, want %q in it", c.Message, tc.says)
			}
			if !slices.Equal(before, tc.hashes) {
				t.Error("Compare has changed its argument")
			}
		})
	}
}

func TestADivergenceCountsOnlyIfTwoComparisonsFindIt(t *testing.T) {
	allAgree := Compare([]Hash{hashOf(1, 7), hashOf(2, 7), hashOf(3, 7)}, nil)
	thirdDiffers := Compare([]Hash{hashOf(1, 7), hashOf(2, 7), hashOf(3, 6)}, nil)
	secondDiffers := Compare([]Hash{hashOf(1, 7), hashOf(2, 6), hashOf(3, 7)}, nil)
	for _, tc := range []struct {
		claim       string
		first, then Result
		want        Agreement
	}{
		{"both find the same member", thirdDiffers, thirdDiffers, Diverged},
		{"they find different members", thirdDiffers, secondDiffers, Unclear},
		{"only the first one finds a member", thirdDiffers, allAgree, Unclear},
		{"neither finds a member", allAgree, allAgree, Agreed},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			got := tc.first.Repeated(tc.then)
			if got.Agreement != tc.want || (len(got.Diverged) > 0) != (tc.want == Diverged) {
				t.Errorf("got %+v", got)
			}
		})
	}
}

// TestADivergedMemberIsRemembered checks the comparison after one in which member 3 held other data. In the cases, "it" is member 3.
func TestADivergedMemberIsRemembered(t *testing.T) {
	for _, tc := range []struct {
		claim    string
		now      []Hash
		want     Agreement
		diverged []uint64
	}{
		{"it does not answer", []Hash{hashOf(1, 7), hashOf(2, 7), noAnswer(3)}, Diverged, []uint64{3}},
		{"its data is right again", []Hash{hashOf(1, 7), hashOf(2, 7), hashOf(3, 7)}, Agreed, nil},
		{"another one differs, too", []Hash{hashOf(1, 7), hashOf(2, 6), noAnswer(3), hashOf(4, 7), hashOf(5, 7)}, Diverged, []uint64{2, 3}},
		{"no majority agrees", []Hash{hashOf(1, 7), noAnswer(2), noAnswer(3)}, Unclear, []uint64{3}},
	} {
		if got := Compare(tc.now, nil).WithEarlier([]uint64{3}); got.Agreement != tc.want || !slices.Equal(got.Diverged, tc.diverged) {
			t.Errorf("%s: got %+v", tc.claim, got)
		}
	}
}

// Each case says when the members' data is compared next. Last and Took are the start and the duration of the last comparison, and
// CoversVoters says that it included all voters. SuspectSince is the time of a report of inconsistent data. Awaited means that another
// operation, such as a change of the minor version, waits for a comparison.
func TestWhenComparisonsAreDue(t *testing.T) {
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	minute := func(n int) time.Time { return noon.Add(time.Duration(n) * time.Minute) }
	for _, tc := range []struct {
		claim string
		known Comparisons
		in    time.Duration
		never bool
	}{
		{claim: "one period after the last one", known: Comparisons{Period: time.Hour, Now: minute(0), Last: minute(0)}, in: time.Hour},
		{claim: "at the offset of the cluster", known: Comparisons{Period: time.Hour, Phase: 20 * time.Minute, Now: minute(0), Last: minute(0)},
			in: 20 * time.Minute},
		{claim: "at a full second, because times in status have that resolution",
			known: Comparisons{Period: time.Hour, Phase: 1500 * time.Millisecond, Now: minute(0), Last: minute(0)}, in: 2 * time.Second},
		{claim: "at once after the period", known: Comparisons{Period: time.Hour, Now: minute(90), Last: minute(0)}},
		{claim: "never without a period", known: Comparisons{Now: minute(90), Last: minute(0)}, never: true},
		{claim: "never while comparisons are off", known: Comparisons{Off: true, Period: time.Hour, Now: minute(90), Last: minute(0),
			SuspectSince: minute(80)}, never: true},
		{claim: "at once when inconsistent data is reported", known: Comparisons{Period: time.Hour, Now: minute(5), Last: minute(1),
			SuspectSince: minute(4), CoversVoters: true}},
		{claim: "at once on such a report, even without a period",
			known: Comparisons{Now: minute(5), Last: minute(1), SuspectSince: minute(4), CoversVoters: true}},
		{claim: "one second after the report, because times in status have that resolution",
			known: Comparisons{Now: minute(5), Last: minute(1), SuspectSince: minute(5), CoversVoters: true}, in: time.Second},
		{claim: "not early if a comparison has followed the report", known: Comparisons{Period: time.Hour, Now: minute(5), Last: minute(4),
			SuspectSince: minute(3), CoversVoters: true}, in: 55 * time.Minute},
		{claim: "at once when a change of the minor version waits for it", known: Comparisons{Period: time.Hour, Now: minute(20), Last: minute(1),
			CoversVoters: true, Awaited: true}},
		{claim: "every 10 s while one is awaited",
			known: Comparisons{Now: minute(5), Last: minute(5), CoversVoters: true, Awaited: true}, in: 10 * time.Second},
		{claim: "the 10 s count from the end of the last one",
			known: Comparisons{Now: minute(5), Last: minute(5).Add(-time.Second), Took: time.Second, Awaited: true}, in: 10 * time.Second},
		{claim: "awaited ones take at most a tenth of the time, because members delay writes meanwhile",
			known: Comparisons{Now: minute(5), Last: minute(4), Took: time.Minute, Awaited: true}, in: 9 * time.Minute},
		{claim: "a report of inconsistent data ignores the limit of a tenth",
			known: Comparisons{Now: minute(5), Last: minute(4), Took: time.Minute, SuspectSince: minute(3)}, in: 10 * time.Second},
		{claim: "never while comparisons are off, whatever waits for one",
			known: Comparisons{Off: true, Now: minute(90), Last: minute(0), Awaited: true}, never: true},
		{claim: "after 10 s if data is suspect and the last one missed a voter",
			known: Comparisons{Period: time.Hour, Now: minute(5), Last: minute(5), SuspectSince: minute(3)}, in: 10 * time.Second},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			in, due := tc.known.Due()
			if due == tc.never || in != tc.in {
				t.Errorf("due %v in %s, want %v in %s", due, in, !tc.never, tc.in)
			}
		})
	}
}

// TestARunningCompactionIsNoDivergence uses the answers of three members with the same data. One of them was still busy with a compaction
// that left no keys, so its hash changes from one comparison to the next. Only a hash that stays different shows other data.
func TestARunningCompactionIsNoDivergence(t *testing.T) {
	responses := func(third uint32) Result {
		return Compare([]Hash{
			{ID: 1, Hash: 0x40a4756d, Revision: 5002, Compact: 5002}, {ID: 2, Hash: 0x40a4756d, Revision: 5002, Compact: 5002},
			{ID: 3, Hash: third, Revision: 5002, Compact: 5002},
		}, nil)
	}
	if got := responses(0xc087df97).Repeated(responses(0x05dda77a)); got.Agreement != Unclear {
		t.Errorf("the hash of a member changes, and the result is %s: %s", got.Agreement, got.Message)
	}
	if got := responses(0xc087df97).Repeated(responses(0xc087df97)); got.Agreement != Diverged {
		t.Errorf("a member holds other data, and the result is %s: %s", got.Agreement, got.Message)
	}
}

func TestAComparisonIsDueIfTheLastOneIsDatedInTheFuture(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	if in, due := (Comparisons{Period: time.Hour, Now: now, Last: now.Add(8 * time.Hour), CoversVoters: true}).Due(); !due || in != 0 {
		t.Errorf("due %t, in %s", due, in)
	}
}
