package space

import "testing"

// While other settings of the spec have to wait, a larger volume size may go ahead of them.
func TestWhenVolumesAreExpandedBeforeOtherSettings(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given Growth
		want  bool
	}{
		{"the volume can be expanded", Growth{Larger: true}, true},
		{"the size is the same", Growth{}, false},
		{"volumes cannot be expanded, so all members would be replaced twice", Growth{Larger: true, NotExpandable: true}, false},
		{"the volume moves to another class", Growth{Larger: true, Moves: true}, false},
		{"the size may be the cause of a failure", Growth{Larger: true, Failed: true}, false},
	} {
		if got := CanGrowAhead(tc.given); got != tc.want {
			t.Errorf("%s: got %t", tc.name, got)
		}
	}
}
