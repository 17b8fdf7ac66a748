package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"filippo.io/age"
	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

func TestASegmentWithMoreRecordsThanAnArchiverWritesIsRefused(t *testing.T) {
	users := appendBytes(nil, recordAuth, Auth{"auth": {{Key: []byte("k")}}}.appendTo(newRecord(noon)))
	leases := appendBytes(nil, recordLeaseList, newRecord(noon))
	for _, records := range [][]byte{bytes.Repeat(users, 10_001), bytes.Repeat(leases, 500_001)} {
		_, err := decodeRecords(Segment{Time: noon}, records)
		NewWithT(t).Expect(err).To(MatchError(ContainSubstring("more than")))
	}
}

func TestAFullSegmentOfTheSmallestRecordsIsRead(t *testing.T) {
	g, w := NewWithT(t), NewWriter(Point{Timeline: "a1"}, "w")
	for !w.IsFull() {
		if err := w.AddLeaseList(noon, nil); err != nil {
			t.Fatal(err)
		}
	}
	_, err := decodeRecords(Segment{Time: noon}, w.records)
	g.Expect(err).To(Succeed())
}

func TestAPlainSegmentWithTheNameOfAnEncryptedOneIsDamaged(t *testing.T) {
	private, _ := age.GenerateHybridIdentity()
	keys, _ := encryption.ParseKeys([]byte(private.String()))
	s, _, _ := exampleSegment(t, keys.Current())
	plain, _ := NewWriter(Point{}, "w").pack(s, "")
	folder := &storetest.Memory{}
	folder.Overwrite(s.Name, plain)
	NewWithT(t).Expect(Archive{Folder: folder, Keys: keys}.fetch(t.Context(), s)).Error().To(MatchError(ErrDamaged))
}

const (
	exampleBase   = "archive/a1/base/5-20261227T120000.000Z-a.db.json"
	exampleRecord = `{"snapshot": "a.db", "artifact": {"clusterID": "a1", "revision": 5, "uri": "%s"}, "spec": {"env": [%s{}]}}`
)

func TestRecordsThatDecodeToMuchAreRefused(t *testing.T) {
	g, folder := NewWithT(t), &storetest.Memory{}
	a := Archive{Folder: folder}
	for _, count := range []int{maxAncestors, 100_000} {
		folder.Overwrite(timelineName("a1"), []byte(`{"ancestors": [`+strings.Repeat("{},", count)+`{}]}`))
		timeline, err := a.readTimeline(t.Context(), "a1")
		g.Expect(len(timeline.Ancestors), err).To(BeNumerically("<=", maxAncestors))
	}
	base, _ := parseBase(store.Object{Name: exampleBase})
	folder.Overwrite(exampleBase, fmt.Appendf(nil, exampleRecord, strings.Repeat("a", 1<<20), ""))
	g.Expect(a.ReadBase(t.Context(), base)).Error().To(MatchError(ErrDamaged))
	folder.Overwrite(exampleBase, fmt.Appendf(nil, exampleRecord, "", strings.Repeat("{},", 200_000)))
	record, err := a.ReadBase(t.Context(), base)
	g.Expect(err).To(Succeed(), "the data can be restored without its spec")
	g.Expect(record.ClusterSpec()).Error().To(MatchError(ContainSubstring("more than")))
	g.Expect(BaseRecord{Spec: []byte(`{"storage": {"size": "1e-999999999"}}`)}.ClusterSpec()).Error().To(HaveOccurred())
}

// crowdedFolder lists one name very often.
type crowdedFolder struct {
	store.Folder
	name  string
	count int
}

func (c crowdedFolder) List(context.Context, store.Listing) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		for i := 0; i < c.count && yield(store.Object{Name: c.name}, nil); i++ {
		}
	}
}

func TestAListingEndsAtItsLimit(t *testing.T) {
	g, a := NewWithT(t), Archive{Folder: crowdedFolder{&storetest.Memory{}, "archive/a1/", 10_001}}
	g.Expect(a.timelineIDs(t.Context())).Error().To(MatchError(ContainSubstring("more than 10000 timelines")))
	a.Folder = crowdedFolder{&storetest.Memory{}, "archive/a1/log/2026-12-27T12/", 1_000_001}
	g.Expect(a.hours(t.Context(), "a1")).Error().To(MatchError(ContainSubstring("more than 1000000")))
}

func FuzzRecord(f *testing.F) {
	f.Add(fmt.Appendf(nil, exampleRecord, "", ""))
	f.Add([]byte(`{"format": 1, "start": "2026-12-27T12:00:00Z", "parent": "b", "parentRevision": 7, "ancestors": [{"revision": 1}]}`))
	f.Add([]byte(`{"start": "2026-12-27T12:00:00Z", "parentRevision": 9223372036854775807}`))
	f.Add([]byte(`{"format": 2}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		folder := &storetest.Memory{}
		for _, name := range []string{timelineName("a1"), exampleBase, "archive/a1/spec/5-20261227T120000.000Z-00.json", "a.db"} {
			folder.Overwrite(name, text)
		}
		a := Archive{Folder: folder}
		all, _ := a.Timelines(t.Context())
		for _, o := range all {
			if o.HighestRevision() > 1<<62 || len(o.Ancestors) > maxAncestors {
				t.Fatalf("it accepts %+v", o)
			}
		}
		p, err := a.Resolve(t.Context(), Target{})
		if err == nil {
			p.Record.Spec, err = a.SpecAt(t.Context(), p)
			_, _ = p.Record.ClusterSpec()
		}
		if err != nil && !errors.As(err, new(*TargetError)) {
			t.Fatalf("the error looks like one of the store: %v", err)
		}
	})
}

func FuzzName(f *testing.F) {
	s, _, _ := exampleSegment(f, "")
	for _, name := range []string{s.Name, exampleBase, "archive/a1/spec/5-20261227T120000.000Z-00.json"} {
		f.Add(name)
		f.Add(strings.NewReplacer("/5-", "/9223372036854775807-", "-6-", "-9223372036854775807-").Replace(name))
	}
	f.Fuzz(func(t *testing.T, name string) {
		check := func(p Point, valid bool) {
			if valid && (p.Revision < 0 || p.Revision > 1<<62 || !isTimelineID(p.Timeline)) {
				t.Fatalf("it accepts %+v", p)
			}
		}
		o := store.Object{Name: name}
		segment, valid := ParseSegment(o)
		check(segment.Point(), valid)
		base, valid := parseBase(o)
		check(base.Point, valid)
		spec, valid := parseSpec(o)
		check(spec.from, valid)

		folder := &storetest.Memory{}
		folder.Overwrite(exampleBase, fmt.Appendf(nil, exampleRecord, "", ""))
		folder.Overwrite("a.db", nil)
		folder.Overwrite(name, nil)
		for _, target := range []Target{{}, {Revision: 6}, {Time: noon}} {
			if _, err := (Archive{Folder: folder}).Resolve(t.Context(), target); err != nil && !errors.As(err, new(*TargetError)) {
				t.Fatalf("the error looks like one of the store: %v", err)
			}
		}
	})
}
