package store

import (
	"context"
	"slices"
)

// maxVersions limits the work of a reader. The oldest versions count, so no number of overwrites hides a locked one.
const maxVersions = 100

// Versions returns the versions of an object, oldest first. Object Lock refuses no write: it keeps the earlier version below the new one.
// Unless bytes is 0, only versions of that size count.
func Versions(ctx context.Context, in Folder, name string, bytes int64) (all []Object, err error) {
	listed := 0
	for o, err := range in.List(ctx, Listing{Prefix: name, Hidden: true, EachVersion: true}) {
		if err != nil {
			return nil, err
		}
		if o.Name != name {
			continue
		}
		if listed++; bytes == 0 || o.Bytes == bytes {
			place, _ := slices.BinarySearchFunc(all, o, compareVersions)
			all = slices.Insert(all, place, o)
			all = all[:min(len(all), maxVersions)]
		}
	}
	for i := range all {
		all[i].Overwritten = listed > 1
	}
	return all, nil
}

// compareVersions puts the present version last, because the times of a store may be equal.
func compareVersions(a, b Object) int {
	switch {
	case a.HiddenVersion == "":
		return 1
	case b.HiddenVersion == "":
		return -1
	}
	return a.Modified.Compare(b.Modified)
}
