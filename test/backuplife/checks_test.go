package backuplife

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// allowedLag is how old a write must be until a following archive has to have it.
const allowedLag = 30 * time.Second

// forever is the time of a point that no retention lets go.
var forever = time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC)

type point struct {
	timeline *timeline
	revision int64
	at       time.Time
}

func (l *life) check() {
	for time.Since(l.expiredAt) < expiryDelay {
		l.wait(tick)
	}
	l.checkPromise()
	l.checkRetention()
	l.checkStandby()
	l.checkChoice(archive.Target{})
	l.checkChoice(archive.Target{CurrentTimeline: l.present.id})
}

func (l *life) fail(format string, args ...any) {
	l.t.Helper()
	l.note(format, args...)
	l.t.Fatalf("the status is:\n%s", must(yaml.Marshal(l.schedule().Status)))
}

func parseKeys(text string) encryption.Keys { return must(encryption.ParseKeys([]byte(text))) }

// reader returns the archive as a restore would open it now.
func (w *world) reader() archive.Archive {
	var all v1alpha2.EtcdClusterList
	w.must(w.kube.List(w.ctx, &all))
	keys := parseKeys(w.keys())
	a := archive.Archive{Folder: w.stores.bucket(w.destination()), Keys: keys, Reader: task.Reader{Keys: keys.Names(), KnowsKeys: true}}
	for _, c := range all.Items {
		a.Reader.Version = c.Spec.Version
	}
	return a
}

func (l *life) archiving() metav1.Condition {
	if c := meta.FindStatusCondition(l.schedule().Status.Conditions, v1alpha2.ConditionArchiving); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// restore does all that a restore does. It fails the test if the data differs from that of the source.
func (l *life) restore(from archive.Archive, target archive.Target) (archive.Plan, error) {
	p, err := from.Resolve(l.ctx, target)
	if err != nil {
		return p, err
	}
	if why := from.Reader.Obstacle(p.Record.Artifact); why != "" {
		return p, errors.New(why)
	}
	var base bytes.Buffer
	if err := from.Download(l.ctx, p, &base); err != nil {
		return p, err
	}
	file := filepath.Join(l.t.TempDir(), "merged.db")
	defer func() { _ = os.Remove(file) }()
	l.must(os.WriteFile(file, base.Bytes(), 0o600))
	if _, err := from.Merge(l.ctx, p, file, file); err != nil {
		return p, err
	}
	if diff := cmp.Diff(l.timeline(p.Timeline).atRevision(p.Revision).keys, archivetest.KeysIn(l.t, file), cmpopts.EquateEmpty()); diff != "" {
		l.fail("%s has wrong data: %s", p.Point, diff)
	}
	return p, nil
}

// checkPromise restores the ends of what the status promises, and a revision and a time in between.
func (l *life) checkPromise() {
	status := l.schedule().Status.Continuous
	isFollowing := l.archiving().Status == metav1.ConditionTrue
	if status == nil || status.RestorableSince == nil {
		if isFollowing {
			l.fail("every change is archived, but nothing can be restored")
		}
		return
	}
	since, end := status.RestorableSince.Time, time.Now().Add(-allowedLag)
	if last := l.present.atTime(end); isFollowing && end.After(since) && !isInGap(status.Gaps, last, end) {
		l.restoresRevision(last)
	}
	if status.End != nil {
		last := l.present.atRevision(status.End.Revision)
		l.restoresRevision(last)
		if at := status.End.Time.Time; len(l.wrongClocks) == 0 && l.present.atTime(at.Add(-time.Millisecond)).revision > last.revision {
			l.fail("the end lacks writes from before its time")
		}
		end = last.at
	} else if !isFollowing {
		return
	}
	if !end.After(since) || time.Now().Before(l.doubtUntil) {
		return
	}
	for _, at := range []time.Time{since, since.Add(l.upTo(end.Sub(since)))} {
		if s := l.present.atTime(at); !isInGap(status.Gaps, s, at) {
			l.restoresRevision(s)
			l.restoresTime(at)
			l.kept = append(l.kept, point{l.present, s.revision, at})
		}
	}
}

func isInGap(gaps []v1alpha2.ArchiveGap, s state, at time.Time) bool {
	return slices.ContainsFunc(gaps, func(g v1alpha2.ArchiveGap) bool {
		hasBegun := s.revision > g.After.Revision || at.After(g.After.Time.Time)
		return hasBegun && (g.ClosedAt == nil || at.Before(g.ClosedAt.Time))
	})
}

func (l *life) restoresRevision(s state) {
	l.t.Helper()
	p, err := l.restore(l.reader(), archive.Target{CurrentTimeline: l.present.id, Revision: s.revision})
	if err != nil || p.Timeline != l.present.id || p.Revision != s.revision {
		l.fail("revision %d is promised, but the restore gives %s: %v", s.revision, p.Point, err)
	}
}

// restoresTime accepts the data of that time, or the refusal of a time without an archiver. A wrong clock may cost a minute more.
func (l *life) restoresTime(at time.Time) {
	l.t.Helper()
	slack := tick
	if slices.ContainsFunc(l.wrongClocks, func(p [2]time.Time) bool { return at.After(p[0].Add(-time.Minute)) && at.Before(p[1]) }) {
		slack = time.Minute + tick
	}
	p, err := l.restore(l.reader(), archive.Target{CurrentTimeline: l.present.id, Time: at})
	if e, is := errors.AsType[*archive.TargetError](err); is && errors.Is(e, archive.ErrUncovered) {
		for _, offered := range e.Nearest {
			l.restoresRevision(l.present.atRevision(offered.Revision))
		}
		return
	}
	isTooNew := p.Revision > l.present.atTime(at.Add(slack)).revision
	isTooOld := p.Revision < l.present.atTime(at.Add(-slack)).revision
	if err != nil || p.Timeline != l.present.id || isTooNew || isTooOld {
		l.fail("%s had revision %d, but the restore gives %s: %v", at.UTC(), l.present.atTime(at).revision, p.Point, err)
	}
}

// checkRetention requires that no event but a loss shortens the window, also in earlier timelines. Users may have to find keys for it.
func (l *life) checkRetention() {
	var start time.Time
	if l.schedule().Spec.Continuous == nil { // the archive expires with its snapshots
		l.kept = nil
	}
	if keep := l.schedule().Spec.Retention; keep.KeepFor != nil {
		start = time.Now().Add(-keep.KeepFor.Duration)
	} else if n := len(l.windowStarts) - int(*keep.KeepLast); n >= 0 {
		start = l.windowStarts[n]
	}
	l.kept = slices.DeleteFunc(l.kept, func(p point) bool { return !p.at.After(start.Add(tick)) })
	from := archive.Archive{Folder: l.stores.bucket(l.destination()), Keys: parseKeys(l.allKeys)}
	for _, p := range l.kept {
		plan, err := from.Resolve(l.ctx, archive.Target{Timeline: p.timeline.id, Revision: p.revision})
		if err == nil && !from.Keys.Has(encryption.KeyName(plan.Record.Artifact.EncryptedFor)) && plan.Record.Artifact.EncryptedFor != "" {
			err = fmt.Errorf("the key of %s was not listed as needed", plan.Record.Snapshot)
		}
		if err != nil {
			l.fail("revision %d of %s was promised, and is gone: %v", p.revision, p.at.UTC(), err)
		}
	}
}

// checkChoice requires that a plan names each timeline whose data it lacks, and that only the own timeline is chosen in spite of one.
func (l *life) checkChoice(target archive.Target) {
	from := l.reader()
	p, err := from.Resolve(l.ctx, target)
	if errors.As(err, new(*archive.TargetError)) {
		return
	}
	l.must(err)
	l.checkSnapshotsAfter(p, target)
	for _, o := range must(from.Timelines(l.ctx)) {
		isNamed := slices.ContainsFunc(p.PassedOver, func(end archive.Point) bool { return end.Timeline == o.ID })
		switch {
		case o.ID == p.Timeline && o.End.Revision != p.Revision:
			l.fail("the end is %s, but the archive reaches %s", p.Point, o.End)
		case len(o.Bases) == 0, l.continues(l.timeline(p.Timeline), o):
		case !isNamed, p.Timeline != target.CurrentTimeline:
			l.fail("the end is %s, which passes over %s; named: %t", p.Point, o.End, isNamed)
		}
	}
}

// checkSnapshotsAfter requires the same for a snapshot that is newer than the archive.
func (l *life) checkSnapshotsAfter(p archive.Plan, target archive.Target) {
	for _, s := range l.snapshots() {
		a := s.Status.Artifact
		if a == nil || a.ClusterID != p.Timeline || a.Revision <= p.Revision || !prerequisite.IsStoredAt(&s, l.destination()) {
			continue
		}
		_, isGone := l.reader().Folder.Get(l.ctx, store.Object{Name: storedName(&s)})
		isClearlyNewer := isGone == nil && s.Status.CompletedAt.After(p.Time.Add(2*time.Minute)) && !l.stores.isLocked
		if isClearlyNewer && (p.NewerSnapshot == "" || p.Timeline != target.CurrentTimeline) {
			l.fail("the end is %s, which passes over %s; named: %q", p.Point, s.Name, p.NewerSnapshot)
		}
	}
}

// continues reports whether a timeline has the data of another one, or has given it up in a restore in place.
func (l *life) continues(heir *timeline, o archive.TimelineSummary) bool {
	for _, earlier := range l.timelines[:slices.Index(l.timelines, heir)+1] {
		switch {
		case earlier.uid != heir.uid:
		case earlier.id == o.ID:
			return true
		case earlier.parent == nil || earlier.parent.uid == heir.uid:
		case earlier.parent.id == o.ID:
			if earlier.from >= o.End.Revision {
				return true
			}
		case l.continues(earlier.parent, o):
			return true
		}
	}
	return false
}

// checkRecovered requires that the backup works again once all faults have ended, and that nothing waits for a Secret that is gone.
func (l *life) checkRecovered() {
	if l.archiving().Status != metav1.ConditionTrue || len(l.archivers) != 1 {
		l.fail("the archive has not recovered, and has %d archivers", len(l.archivers))
	}
	for _, s := range l.snapshots() {
		isOwn := s.Labels[v1alpha2.LabelSchedule] != "" && prerequisite.IsStoredAt(&s, l.destination())
		if isOwn && (s.DeletionTimestamp != nil || s.Status.Phase == "") {
			l.fail("%s is stuck with the destination %+v", s.Name, s.Spec.Destination)
		}
	}
}
