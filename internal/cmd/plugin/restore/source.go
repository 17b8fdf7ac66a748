package restore

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// sourceKind is what --from stands for. Only readFrom decides that, for "restore" and for "recover".
type sourceKind int

const (
	fromSnapshot sourceKind = iota // an EtcdSnapshot
	fromLocation                   // a snapshot in a bucket or on a PVC
	fromArchive
	fromFile     // on this machine
	fromVolumes  // PVCs with the data directories of members
	fromPrevious // the data that the last recovery has replaced
	fromPresent  // the data of the current members
)

// These values of --from are keywords.
const (
	previousData = "previous"
	presentData  = "present"
	allVolumes   = "volumes" // all PVCs of the previous cluster with the same name
	volumePrefix = "volume/" // followed by comma-separated PVC names
)

var fileExtensions = []string{".db", ".zst", ".gz", ".tgz", ".tar", ".bz2", ".zip", ".xz"}

func looksLikeFile(from string) bool {
	isPath := from == "-" || filepath.IsAbs(from) || strings.HasPrefix(from, "./") || strings.HasPrefix(from, "../")
	return isPath || slices.Contains(fileExtensions, filepath.Ext(from))
}

// classifySource sets r.kind from the form of --from.
func (r *restoreOptions) classifySource(ctx context.Context) {
	isLocation := backup.IsLocation(r.from)
	isPrefix := isLocation && strings.HasSuffix(r.from, "/") && !strings.HasPrefix(r.from, "pvc:")
	switch {
	case isPrefix, r.point != pointFlags{}:
		r.kind = fromArchive
	case isLocation:
		r.kind = fromLocation
	case looksLikeFile(r.from):
		r.kind = fromFile
	case r.inPlace && r.from == previousData:
		r.kind = fromPrevious
	case r.inPlace && r.from == presentData:
		r.kind = fromPresent
	case (r.from == allVolumes || strings.HasPrefix(r.from, volumePrefix)) && !r.isSnapshot(ctx):
		r.kind = fromVolumes
	default:
		r.kind = fromSnapshot
	}
}

// snapshotKey returns the EtcdSnapshot that --from would name, as NAME or NAMESPACE/NAME.
func (r *restoreOptions) snapshotKey() client.ObjectKey {
	if namespace, name, isElsewhere := strings.Cut(r.from, "/"); isElsewhere {
		return client.ObjectKey{Namespace: namespace, Name: name}
	}
	return client.ObjectKey{Namespace: r.cluster.Namespace, Name: r.from}
}

func (r *restoreOptions) isSnapshot(ctx context.Context) bool {
	_, err := backup.GetSnapshot(ctx, r.kube, r.snapshotKey())
	return err == nil
}

// volumeNames returns the PVCs that --from names, or nil if it leaves the choice to the command.
func (r *restoreOptions) volumeNames() []string {
	if names, isNamed := strings.CutPrefix(r.from, volumePrefix); isNamed {
		return strings.Split(names, ",")
	}
	return nil
}

// reviewMarks notes what speaks against the volumes. If none is sound, the user has to name those of one group.
func (r *restoreOptions) reviewMarks(marks map[string]copies.Mark) error {
	groups := map[copies.Mark][]string{}
	hasSound := false
	for _, name := range slices.Sorted(maps.Keys(marks)) {
		if marks[name].IsSound() {
			hasSound = true
		} else {
			groups[marks[name]] = append(groups[marks[name]], name)
		}
	}
	var choices []string
	for mark, names := range groups {
		if mark.Group == "" { // nothing shows that they have the same data
			names = names[:1]
		}
		choices = append(choices, fmt.Sprintf("--from %s%s: %s", volumePrefix, strings.Join(names, ","), mark.Explain()))
	}
	slices.Sort(choices)
	if !hasSound && (len(choices) > 1 || r.volumeNames() == nil) {
		return fmt.Errorf("none of these volumes is known to have the right data, so nothing was changed. Choose one:\n%s",
			strings.Join(choices, "\n"))
	}
	for _, name := range slices.Sorted(maps.Keys(marks)) {
		switch mark := marks[name]; {
		case !hasSound:
			r.warnOfWrongData(name, mark)
		case !mark.IsSound():
			r.note("%s is not used: %s", name, mark.Explain())
		}
	}
	return nil
}

func (r *restoreOptions) warnOfWrongData(name string, mark copies.Mark) {
	if !mark.IsSound() {
		r.note("%s", wrongDataWarning(name, mark))
	}
}

func wrongDataWarning(name string, mark copies.Mark) string {
	return fmt.Sprintf("all members will serve the values of %s, which may be wrong: %s", name, mark.Explain())
}
