package archive

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// IsEmpty reports whether the store confirms that the prefix is empty: no archive, no snapshot, and no deleted version of either.
func (a Archive) IsEmpty(ctx context.Context) (bool, error) {
	for o, err := range a.Folder.List(ctx, store.Listing{Hidden: true, NeedsHidden: true}) {
		if err != nil || !isPlaceholder(o) {
			return false, err
		}
	}
	return true, nil
}

// isPlaceholder reports whether an object only makes a folder visible. Other empty objects may be what is left of a backup.
func isPlaceholder(o store.Object) bool {
	neverHadData := o.Bytes == 0 && !o.Overwritten
	isKeepFile := o.Name == ".keep" || o.Name == ".gitkeep"
	return strings.HasSuffix(o.Name, "/") || (isKeepFile && neverHadData)
}

// printableName matches the names that are safe in a message.
var printableName = regexp.MustCompile(`^[\w.:+=@-]{1,200}/?$`)

// explainEmpty returns ErrEmpty, with suggestions based on what the prefix does contain.
func (a Archive) explainEmpty(ctx context.Context) error {
	const shown = 3
	var objects, folders []store.Object
	for o, err := range a.Folder.List(ctx, store.Listing{Shallow: true}) {
		switch {
		case err != nil:
			return err
		case !printableName.MatchString(o.Name), o.Name == rootFolder, len(objects)+len(folders) == maxFolderObjects:
		case strings.HasSuffix(o.Name, "/"):
			folders = append(folders, o)
		default:
			objects = append(objects, o)
		}
	}
	slices.SortStableFunc(objects, func(x, y store.Object) int { return y.Modified.Compare(x.Modified) })
	some := func(all []store.Object) string {
		var uris []string
		for _, o := range all[:min(len(all), shown)] {
			uris = append(uris, a.Folder.URI()+"/"+o.Name)
		}
		return strings.Join(uris, ", ")
	}
	advice := "use the destination of a continuous schedule"
	switch above, _, isInside := strings.Cut(a.Folder.URI()+"/", "/"+rootFolder); {
	case len(objects) > 0 && !isInside:
		advice = fmt.Sprintf("to restore a snapshot, name it exactly. Objects there: %d; the newest: %s", len(objects), some(objects))
	case isInside:
		advice += ", perhaps " + above + "/"
	case len(folders) > 0:
		advice += ", perhaps " + some(folders)
	}
	return targetErrorf(ErrEmpty, "%s/%s has no timeline; %s", a.Folder.URI(), rootFolder, advice)
}
