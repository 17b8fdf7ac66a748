package archive

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

const (
	// accidentPause separates unrelated deletions. kube-apiserver deletes one key in each revision, and a user may do so slowly.
	accidentPause = 10 * time.Minute
	// deletionTime is how long before its deletion a write still belongs to it, as when Kubernetes sets deletionTimestamp.
	deletionTime = time.Minute
)

// deletion is the deletion of one key.
type deletion struct {
	archive.Point
	key        string
	isRepeated bool  // the key was deleted again later in the run
	writtenAt  int64 // the revision of the value that was deleted; 0 if it is older than those that were read
}

// accidentFinder reads changes, newest first. It looks for the revision that has the last values of the most keys that were deleted after
// it without a pause. Keys that come and go, such as locks, thus do not move that revision past the writes of the other keys.
type accidentFinder struct {
	deletions []deletion
	runStart  int             // the index of the first deletion after the last pause
	seen      map[string]bool // the keys of this run. Only the newest deletion of a key counts
	present   map[string]int  // the deletions of this run whose keys have their last value at the revision that is read, by key

	bestCount, bestStart, bestEnd int
}

func (f *accidentFinder) addDeletion(at archive.Point, key []byte) {
	if n := len(f.deletions); n == 0 || !continues(f.deletions[n-1].Point, at) {
		f.runStart = n
		f.seen = map[string]bool{}
		f.present = map[string]int{}
	}
	d := deletion{Point: at, key: string(key), isRepeated: f.seen[string(key)]}
	if !d.isRepeated {
		f.seen[d.key] = true
		f.present[d.key] = len(f.deletions)
	}
	f.deletions = append(f.deletions, d)
	if len(f.present) > f.bestCount {
		f.bestCount = len(f.present)
		f.bestStart = f.runStart
		f.bestEnd = len(f.deletions)
	}
}

func continues(newer, older archive.Point) bool {
	return newer.Timeline == older.Timeline && newer.Time.Sub(older.Time) <= accidentPause
}

func (f *accidentFinder) addWrite(at archive.Point, key []byte, isCreation bool) {
	i, found := f.present[string(key)]
	if !found || f.deletions[i].Timeline != at.Timeline {
		return
	}
	if isCreation || f.deletions[i].Time.Sub(at.Time) > deletionTime {
		f.deletions[i].writtenAt = at.Revision
		delete(f.present, string(key))
	}
}

// accident is a run of deletions that one restore undoes.
type accident struct {
	first, last archive.Point
	keys        []string
}

// accident returns the largest run. It has no keys if nothing was deleted.
func (f *accidentFinder) accident() (a accident) {
	for _, d := range f.deletions[f.bestStart:f.bestEnd] {
		a.first = f.deletions[f.bestEnd-1].Point
		if d.isRepeated || d.writtenAt >= a.first.Revision {
			continue
		}
		if len(a.keys) == 0 {
			a.last = d.Point
		}
		a.keys = append(a.keys, d.key)
	}
	return a
}
