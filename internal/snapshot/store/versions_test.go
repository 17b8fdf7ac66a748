package store

import (
	"context"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
)

// listedBucket can only be listed.
type listedBucket struct {
	objectStore
	all []Object
}

func (b listedBucket) scan(_ context.Context, _ Listing, found func(Object) bool) error {
	_ = slices.ContainsFunc(b.all, func(o Object) bool { return !found(o) })
	return nil
}

func TestTheVersionsOfANameComeOldestFirstFromEachStore(t *testing.T) {
	version := func(id string, second int64) Object {
		return Object{Name: "a", Modified: time.Unix(second, 0), HiddenVersion: id, Overwritten: true}
	}
	for _, top := range []Object{version("", 2), version("3", 3)} {
		g, want := NewWithT(t), []Object{version("1", 1), version("2", 2), top}
		for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}} { // S3 lists the newest first
			var listed []Object
			for _, i := range order {
				o := want[i]
				o.Overwritten = false
				listed = append(listed, o)
			}
			in := folder{bucket: listedBucket{all: append(listed, Object{Name: "ab"})}}
			g.Expect(Versions(t.Context(), in, "a", 0)).To(Equal(want))
			var names []Object
			for o, err := range in.List(t.Context(), Listing{Hidden: true}) {
				g.Expect(err).To(Succeed())
				names = append(names, o)
			}
			g.Expect(names).To(Equal([]Object{top, {Name: "ab"}}))
		}
	}
}

func TestNoNumberOfOverwritesHidesTheFirstVersion(t *testing.T) {
	var listed []Object
	for second := int64(10 * maxVersions); second > 0; second-- {
		listed = append(listed, Object{Name: "a", Modified: time.Unix(second, 0), HiddenVersion: "hidden"})
	}
	all, err := Versions(t.Context(), folder{bucket: listedBucket{all: listed}}, "a", 0)
	NewWithT(t).Expect(all, err).To(And(HaveLen(maxVersions), ContainElement(HaveField("Modified", time.Unix(1, 0)))))
}
