package agent

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

func TestASnapshotOnANodeWhoseClockIsBehindDoesNotPassForAnOlderOne(t *testing.T) {
	p := newPointTest(t)
	p.memory.Now, p.primary.Tick = func() time.Time { return p.primary.Now }, 10*time.Minute
	p.write("good")
	beforeAccident := p.primary.Now.Add(5 * time.Minute)
	p.write("accident")

	in := archive.Archive{Folder: p.memory}
	record, data := p.primary.Pack(p.primary.File(), "late.db")
	p.must(p.memory.Put(t.Context(), record.Snapshot, data))
	p.Now = func() time.Time { return p.primary.Now.Add(-8 * time.Minute) }
	var err error
	record.Time, err = p.baseTime(t.Context(), in, "a", p.Now())
	p.must(err)
	p.must(in.PutBase(t.Context(), record))
	if plan, err := in.Resolve(t.Context(), archive.Target{Time: beforeAccident}); err != nil || plan.Revision != 5 {
		t.Errorf("a time before the accident gives %v and %v, want revision 5", plan.Point, err)
	}

	p.Now = p.memory.Now
	slow := p.Now().Add(-time.Hour)
	if got, err := p.baseTime(t.Context(), in, "a", slow); err != nil || !got.Equal(slow) {
		t.Errorf("with a right clock, a slow snapshot gets the time %s: %v", got, err)
	}
}
