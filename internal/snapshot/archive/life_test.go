package archive_test

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// life is a random history of an archive. It keeps the true data of each revision, and one Survey for each timeline, as an archiver does.
type life struct {
	*world
	random  *rand.Rand
	keys    []string // in the Secret, the newest first
	removed []string // from the Secret
	version string
	past    []*lifeTimeline
	*lifeTimeline
}

type lifeTimeline struct {
	record archive.Timeline
	survey archive.Survey
	states map[int64][]archive.KeyValue
	times  map[int64]time.Time
	last   int64
	// continues has the timelines whose data this one has, or has given up at the wish of its users.
	continues []string
}

// TestRandomLivesOfAnArchive plays LIVES histories from LIFE_SEED on.
func TestRandomLivesOfAnArchive(t *testing.T) {
	first, count := must(strconv.Atoi(cmp.Or(os.Getenv("LIFE_SEED"), "1"))), must(strconv.Atoi(cmp.Or(os.Getenv("LIVES"), "12")))
	for seed := first; seed < first+count; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			l := &life{world: newEmptyWorld(t), random: rand.New(rand.NewPCG(uint64(seed), 0)), version: "3.6.16"}
			l.folder.Locked = seed%4 == 0
			l.begin(archive.Timeline{UID: "0", Start: start}, nil)
			events := []func(){
				l.write, l.write, l.write, l.snapshot, l.snapshot, l.missChanges, l.loseObject, l.prune, l.rotateKey, l.replaceKey, l.returnKeys,
				l.changeVersion, l.restoreInPlace, l.createAgain,
			}
			for range 30 {
				events[l.random.IntN(len(events))]()
				l.checkPromise()
				l.checkChoice()
			}
		})
	}
}

func (l *life) begin(record archive.Timeline, continues []string) {
	record.ID, record.Name = fmt.Sprintf("%x", len(l.past)+1), "demo"
	l.Source = archivetest.New(l.t, l.folder, record)
	l.StartAt(int64(len(l.past)+1) * 1000)
	l.lifeTimeline = &lifeTimeline{
		record: record, survey: archive.Survey{Timeline: record.ID}, continues: append(slices.Clone(continues), record.ID),
		states: map[int64][]archive.KeyValue{}, times: map[int64]time.Time{},
	}
	l.past = append(l.past, l.lifeTimeline)
	l.mount()
	l.write()
	l.snapshot()
}

// mount gives writers and readers the present keys and version.
func (l *life) mount() {
	if len(l.keys) > 0 {
		l.a.Keys = keysOf(strings.Join(l.keys, "\n"))
	}
	l.Key, l.Spec = l.a.Keys.Current(), &v1alpha2.EtcdClusterSpec{Version: l.version}
	l.a.Reader = task.Reader{Keys: l.a.Keys.Names(), KnowsKeys: true, Version: l.version}
}

func (l *life) change() {
	l.Now = l.Now.Add(time.Duration(l.random.IntN(40)) * time.Minute)
	l.Put(fmt.Sprint("k", l.random.IntN(5)), fmt.Sprint(l.Revision))
	l.states[l.Revision], l.times[l.Revision], l.last = l.Keys(), l.Now, l.Revision
}

func (l *life) write() {
	for range 1 + l.random.IntN(3) {
		l.change()
	}
	l.Flush()
}

func (l *life) snapshot() {
	l.Now = l.Now.Add(time.Millisecond)
	l.Snapshot()
}

func (l *life) missChanges() {
	l.change()
	l.Lose()
	l.Flush()
}

// loseObject lets as much time pass as the archiver may take to notice.
func (l *life) loseObject() {
	all := slices.DeleteFunc(l.names(""), func(name string) bool { return strings.HasSuffix(name, "timeline.json") })
	if len(all) == 0 {
		return
	}
	lost := all[l.random.IntN(len(all))]
	l.remove(lost)
	bases := must(l.a.Bases(l.t.Context(), l.record.ID))
	segment, isSegment := archive.ParseSegment(store.Object{Name: lost})
	if isSegment && (len(bases) == 0 || segment.Last <= bases[len(bases)-1].Revision) {
		l.survey.ForgetAll()
	} else {
		l.survey.ForgetRecent()
	}
}

func (l *life) prune() {
	before := l.Now.Add(-time.Duration(l.random.IntN(180)) * time.Minute)
	owner := archive.Owner{Name: "demo", UID: l.record.UID}
	must(l.a.Prune(l.t.Context(), before, nil, owner.Among(must(l.a.Outlines(l.t.Context())))))
	l.survey.ForgetAll()
}

func (l *life) rotateKey() {
	l.keys = slices.Insert(l.keys, 0, must(age.GenerateX25519Identity()).String()) //nolint:staticcheck // a classic key is much faster
	l.mount()
}

func (l *life) replaceKey() {
	l.removed, l.keys = append(l.removed, l.keys...), nil
	l.rotateKey()
}

func (l *life) returnKeys() {
	l.keys, l.removed = append(l.keys, l.removed...), nil
	l.mount()
}

func (l *life) changeVersion() {
	l.version = map[string]string{"3.6.16": "3.7.4", "3.7.4": "3.6.16"}[l.version]
	l.mount()
}

func (l *life) restoreInPlace() {
	l.begin(archive.Timeline{UID: l.record.UID, Parent: l.record.ID, ParentRevision: l.last - 1, Start: l.Now.Add(time.Minute)}, l.continues)
}

// createAgain starts another EtcdCluster: empty, from an old point, or from the end of any timeline.
func (l *life) createAgain() {
	record, parent := archive.Timeline{UID: fmt.Sprint(len(l.past)), Start: l.Now.Add(time.Hour)}, l.past[l.random.IntN(len(l.past))]
	switch l.random.IntN(3) {
	case 0:
		l.begin(record, nil)
	case 1:
		record.Parent, record.ParentRevision = parent.record.ID, must(strconv.ParseInt(parent.record.ID, 16, 64))*1000
		l.begin(record, nil)
	default:
		record.Parent, record.ParentRevision = parent.record.ID, parent.last
		l.begin(record, parent.continues)
	}
}

// checkPromise restores some promised points. If the end is not promised, a snapshot has to mend that.
func (l *life) checkPromise() {
	check(l.t, l.survey.Update(l.t.Context(), l.a))
	promise := l.survey.Promise(l.last)
	if promise.Needs == 0 {
		l.restoresRevision(l.last)
	}
	revision := l.last - int64(l.random.IntN(len(l.states)))
	isInGap := slices.ContainsFunc(promise.Gaps, func(g archive.Gap) bool {
		return revision > g.After.Revision && (g.ClosedBy == nil || revision < g.ClosedBy.Revision)
	})
	if !promise.Since.IsZero() && !l.times[revision].Before(promise.Since) && !isInGap {
		l.restoresRevision(revision)
	}
	if promise.Needs != 0 && l.random.IntN(2) == 0 {
		l.snapshot()
		check(l.t, l.survey.Update(l.t.Context(), l.a))
		equal(l.t, l.survey.Promise(l.last).Needs, int64(0))
	}
}

func (l *life) restoresRevision(revision int64) {
	target := archive.Target{Own: l.record.ID, Revision: revision}
	if needs := l.resolve(target).Record.Artifact.EtcdVersion; needs > l.version {
		l.t.Fatalf("revision %d is promised, but etcd %s cannot read its snapshot of %s", revision, l.version, needs)
	}
	l.restores(target, l.states[revision])
}

// checkChoice requires that an end which nobody has chosen leaves no data behind.
func (l *life) checkChoice() {
	p, err := l.a.Resolve(l.t.Context(), archive.Target{})
	if errors.As(err, new(*archive.TargetError)) {
		return
	}
	check(l.t, err)
	chosen := l.past[slices.IndexFunc(l.past, func(o *lifeTimeline) bool { return o.record.ID == p.Timeline })]
	for _, o := range must(l.a.Outlines(l.t.Context())) {
		if len(o.Bases) > 0 && !slices.Contains(chosen.continues, o.ID) {
			l.t.Fatalf("the end is %s, which passes over timeline %s", p.Point, o.ID)
		}
	}
}
