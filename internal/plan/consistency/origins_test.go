package consistency

import "testing"

func TestACopyCountsWithItsOrigin(t *testing.T) {
	type copies = [][2]uint64 // learner and leader
	for claim, tc := range map[string]struct {
		data   string // of the voters 1, 2, ...; "-" does not answer
		copies copies
		want   Agreement
		groups int
	}{
		"members without a record are independent": {"aab", nil, Diverged, 0},
		"a copy and its origin outvote nobody":     {"aab", copies{{2, 1}}, Unclear, 2},
		"nor one that is down":                     {"aa-", copies{{2, 1}}, Unclear, 0},
		"nor do two copies of a former member":     {"aab", copies{{1, 9}, {2, 9}}, Unclear, 2},
		"nor does the copy of a copy":              {"aab", copies{{9, 1}, {2, 9}}, Unclear, 2},
		"each leader may be the origin":            {"aab", copies{{2, 1}, {2, 3}}, Unclear, 2},
		"a copy can be outvoted":                   {"aab", copies{{3, 1}}, Diverged, 0},
		"a copy helps to outvote its origin":       {"aab", copies{{2, 3}}, Diverged, 0},
		"two origins outvote one":                  {"aaaab", copies{{1, 3}, {1, 4}, {2, 3}}, Diverged, 0},
		"a minority of the voters never wins":      {"aaabb", copies{{2, 1}, {3, 1}}, Unclear, 2},
		"copies agree if nobody is left out":       {"aaa", copies{{2, 1}, {3, 1}}, Agreed, 0},
	} {
		origins := Origins{}
		for _, c := range tc.copies {
			origins.Record(c[0], c[1])
		}
		var hashes []Hash
		for i, data := range tc.data {
			if hashes = append(hashes, hashOf(uint64(i+1), uint32(data))); data == '-' {
				hashes[i] = noAnswer(uint64(i + 1))
			}
		}
		if got := Compare(hashes, origins); got.Agreement != tc.want || len(got.Groups) != tc.groups {
			t.Errorf("%s: got %s, %s", claim, got.Agreement, got.Message)
		}
	}
}

func TestASnapshotAlsoReachesTheCopiesOfItsReceiver(t *testing.T) {
	const sender, receiver, learner, other = 1, 2, 3, 4
	origins := Origins{}
	origins.Record(learner, receiver)
	origins.RecordSnapshot(receiver, sender)
	if votes := origins.votes([]uint64{sender, receiver, learner, other}); votes != 2 {
		t.Errorf("%v gives %d votes", origins, votes)
	}
}
