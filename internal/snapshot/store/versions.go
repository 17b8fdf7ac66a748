package store

import (
	"context"
	"slices"
)

// maxVersions limits the result. The oldest versions are kept, so overwriting an object many times cannot hide the original.
const maxVersions = 100

// Versions returns the versions of an object, oldest first. Object Lock does not prevent an overwrite: it retains the earlier version.
// A nonzero bytes selects only versions of that size.
func Versions(ctx context.Context, in Folder, name string, bytes int64) (all []Object, err error) {
	listed := 0
	for o, err := range in.List(ctx, Listing{Prefix: name, Hidden: true, EachVersion: true}) {
		if err != nil {
			return nil, err
		}
		if o.Name != name {
			continue
		}
		listed++
		if bytes == 0 || o.Bytes == bytes {
			i, _ := slices.BinarySearchFunc(all, o, compareVersions)
			all = slices.Insert(all, i, o)
			all = all[:min(len(all), maxVersions)]
		}
	}
	for i := range all {
		all[i].Overwritten = listed > 1
	}
	return all, nil
}

// compareVersions sorts the current version last, because timestamps may be equal.
func compareVersions(a, b Object) int {
	switch {
	case a.HiddenVersion == "":
		return 1
	case b.HiddenVersion == "":
		return -1
	}
	return a.Modified.Compare(b.Modified)
}
