package features

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/resource/settings"
)

func TestEveryFieldOfTheSpecHasOneRow(t *testing.T) {
	rows := map[string]int{}
	for _, f := range Table {
		for _, path := range f.Fields {
			below := slices.DeleteFunc(settings.Fields(), func(field string) bool {
				return !strings.HasPrefix(strings.ReplaceAll(field, "[]", "")+".", path+".")
			})
			if len(below) == 0 {
				t.Errorf("the row %s has %s, which is no field of the spec", f.Name, path)
			}
			for _, field := range below {
				rows[field]++
			}
		}
	}
	for _, field := range settings.Fields() {
		if rows[field] != 1 {
			t.Errorf("%s belongs to %d rows of the table, want 1", field, rows[field])
		}
	}
}

func TestFewSeedsDrawEachAllowedPair(t *testing.T) {
	if n := CoveringSeeds(); n > len(Table) {
		t.Errorf("%d features take %d seeds", len(Table), n)
	}
	for i, a := range Table {
		for _, b := range Table[:i] {
			isDrawn := false
			for seed := 1; seed <= CoveringSeeds(); seed++ {
				isDrawn = isDrawn || (Draw(seed).Has(a.Name) && Draw(seed).Has(b.Name))
			}
			isRefused := (a.IsOrigin && b.IsOrigin) || a.Excludes == b.Name || b.Excludes == a.Name
			if isDrawn == isRefused {
				t.Errorf("%s with %s: drawn %t, refused by the API %t", a.Name, b.Name, isDrawn, isRefused)
			}
		}
	}
}

func TestEachSeedDrawsOneValidCluster(t *testing.T) {
	for seed := range 200 {
		set := Draw(seed)
		origins := set.Only(func(f Feature) bool { return f.IsOrigin })
		invalid := set.Only(func(f Feature) bool { return set.Has(f.Excludes) || (f.Needs != "" && !set.Has(f.Needs)) })
		if !slices.Equal(origins, Set{set.Origin()}) || len(invalid) > 0 || !slices.Equal(set, Draw(seed)) {
			t.Errorf("seed %d draws %v, and then %v", seed, set, Draw(seed))
		}
	}
}
