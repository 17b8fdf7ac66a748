package archive

import (
	"context"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// Erase deletes all segments and records of the chosen timelines, but no snapshot.
func (a Archive) Erase(ctx context.Context, isChosen func(TimelineSummary) bool) error {
	timelines, err := a.Timelines(ctx)
	for i := 0; i < len(timelines) && err == nil; i++ {
		if isChosen(timelines[i]) {
			err = a.erase(ctx, timelines[i].ID)
		}
	}
	return err
}

// erase deletes the timeline's record last, so that a retry can still tell which cluster owns the timeline.
func (a Archive) erase(ctx context.Context, id string) error {
	hours, err := a.hours(ctx, id)
	if err != nil {
		return err
	}
	folders := []string{baseFolder(id), specFolder(id)}
	for _, hour := range hours {
		folders = append(folders, hourFolder(id, hour))
	}
	for _, folder := range folders {
		names, err := list(ctx, a.Folder, store.Listing{Prefix: folder}, func(o store.Object) (string, bool) {
			return o.Name, o.HiddenVersion == ""
		})
		if err == nil {
			err = a.deleteAll(ctx, names)
		}
		if err != nil {
			return err
		}
	}
	return a.Folder.Delete(ctx, timelineName(id))
}
