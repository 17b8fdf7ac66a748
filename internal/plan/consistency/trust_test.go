package consistency

import (
	"fmt"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// a, b and c are voters with the IDs 1, 2 and 3. s is a learner with the ID 4.
func TestJudge(t *testing.T) {
	all := []uint64{1, 2, 3}
	agreed := Result{Agreement: Agreed, Compared: all}
	outvoted := Result{Agreement: Diverged, Compared: all, Diverged: []uint64{3}}
	dispute := Result{Agreement: Unclear, Compared: all, Groups: [][]uint64{{1, 2}, {3}}}
	recorded := func(trust copies.Trust) func([]Holder) { return func(h []Holder) { h[2].Recorded.Trust = trust } }
	givesUp := func(i int) func([]Holder) { return func(h []Holder) { h[i].GivenUp = true } }
	for name, tc := range map[string]struct {
		last    Result
		origins Origins
		change  func([]Holder)
		want    string
	}{
		"never compared":                {want: "[   ]"},
		"agreed":                        {last: agreed, want: "[Trusted Trusted Trusted ]"},
		"a copy of the outvoted member": {last: outvoted, origins: Origins{4: {1, 3}}, want: "[Trusted Trusted Outvoted CopyOfWrong]"},
		"a copy of a copy from before the damage": {last: outvoted, origins: Origins{1: {3}, 4: {1, 3}}, want: "[Trusted Trusted Outvoted ]"},
		"the status is lost":                      {change: recorded(copies.Outvoted), want: "[  Outvoted ]"},
		"an unclear comparison clears nobody": {
			last: Result{Agreement: Unclear, Compared: all}, change: recorded(copies.Outvoted), want: "[  Outvoted ]",
		},
		"an agreement does": {last: agreed, change: recorded(copies.Outvoted), want: "[Trusted Trusted Trusted ]"},
		"a dispute":         {last: dispute, origins: Origins{4: {3}}, want: "[Disputed Disputed Disputed Disputed]"},
		"a user gives up a group": {
			last: dispute, origins: Origins{4: {2}}, change: givesUp(0), want: "[GivenUp GivenUp Trusted GivenUp]",
		},
		"and takes that back":                      {change: recorded(copies.GivenUp), want: "[   ]"},
		"the others have copied a given-up member": {origins: Origins{2: {1}, 3: {1}, 4: {1, 2}}, change: givesUp(0), want: "[GivenUp   ]"},
		"etcd reports a difference": {
			last: agreed, change: func(h []Holder) { h[0].Suspected = true }, want: "[Disputed Trusted Trusted ]",
		},
	} {
		holders := []Holder{{Name: "a", ID: 1, Voter: true}, {Name: "b", ID: 2, Voter: true}, {Name: "c", ID: 3, Voter: true}, {Name: "s", ID: 4}}
		if tc.change != nil {
			tc.change(holders)
		}
		marks := Evidence{tc.last, tc.origins, holders}.Judge()
		if got := fmt.Sprint([]copies.Trust{marks["a"].Trust, marks["b"].Trust, marks["c"].Trust, marks["s"].Trust}); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}
