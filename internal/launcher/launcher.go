package launcher

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Grant is the operator's permission to start on a volume without a marker, the file that names the owner of the data.
type Grant string

const (
	// GrantNone: the member's own data must exist.
	GrantNone Grant = ""
	// GrantEmpty: the volume may be empty, but only once.
	GrantEmpty Grant = "empty"
	// GrantAdopted: the volume has data from before markers existed. From now on it belongs to this member.
	GrantAdopted Grant = "adopted"
)

// Launcher decides whether etcd may start on a member's volume. It compares the marker, a file on the volume that names the owner of the
// data, with the owner that the operator expects. To "admit" means to allow the start.
type Launcher struct {
	Marker   Marker // the owner of the data that the operator expects
	Volume   Volume
	Grant    Grant
	HasRun   bool   // the operator has seen the member run; this is known even if StateDir is lost with the node
	StateDir string // directory outside the volume that exists as long as the Pod; records that the Pod was admitted
	// Pod is the UID of the Pod, and RecordedPod the UID that the operator has annotated it with. In a copy of the Pod they differ.
	// RecordedPod is empty until the operator has recorded it.
	Pod, RecordedPod string
}

// Admit returns nil if etcd may start, and otherwise a *Refusal. When it returns, the records for the next start are on the disk.
func (l Launcher) Admit() error {
	err := l.checkPod()
	if err == nil {
		err = l.checkAndRecord()
	}
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		refusal.Volume = l.Marker.VolumeUID
	}
	return err
}

// checkPod refuses a copy of a Pod. The reason is DataUnreadable and not DataLost, because the data of the real member may be intact.
func (l Launcher) checkPod() error {
	if l.RecordedPod == "" || l.RecordedPod == l.Pod {
		return nil
	}
	return refuseStart(DataUnreadable, "this Pod is a copy of the Pod with the UID %s, for example from a backup, so its volume may have "+
		"stale data; only the operator may create member Pods", l.RecordedPod)
}

func (l Launcher) checkAndRecord() error {
	found, err := l.inspectVolume()
	if err != nil {
		return err
	}
	admitted, err := l.wasAdmitted()
	if err != nil {
		return err
	}
	switch {
	case !found.hasWAL:
		return found.reportEmpty(l.admitWithoutWAL(found, admitted))
	case found.marker == nil && l.Grant != GrantAdopted:
		return refuseStart(ForeignData, "the volume holds data without a marker file that names its member, so its owner is unknown")
	case found.marker != nil && *found.marker != l.Marker:
		return refuseStart(ForeignData, "the volume holds the data of %s, not of %s", *found.marker, l.Marker)
	}
	if err := l.Volume.checkAccess(); err != nil {
		return err
	}
	if err := l.Volume.checkDatabase(); err != nil {
		return err
	}
	if err := l.Volume.CheckWAL(); err != nil {
		return err
	}
	l.Volume.removeUnfinishedCopies()
	if err := l.claimData(found); err != nil {
		return err
	}
	return l.recordAdmission(admitted)
}

// reportEmpty sets Refusal.Empty in err if a volume without a WAL has no other data either.
func (found volumeContents) reportEmpty(err error) error {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		refusal.Empty = refusal.Reason == DataLost && !found.hasOtherFiles
	}
	return err
}

// inspectVolume returns the contents of the volume. If etcd was interrupted while it created its WAL, and the member has never run,
// inspectVolume first marks the volume as never started again, so that the first start can be repeated.
func (l Launcher) inspectVolume() (volumeContents, error) {
	found, err := l.Volume.inspect()
	switch {
	case err != nil, l.HasRun, found.marker == nil, *found.marker != l.Marker:
		return found, err
	case found.hasWAL:
		err = l.Volume.removeEmptyWAL(l.Marker, &found)
	case found.hasUnfinishedWAL && !found.neverStarted:
		found.neverStarted = true
		err = l.Volume.prepareEmpty(l.Marker)
	}
	return found, err
}

// claimData writes the marker for adopted data. It also removes neverStartedFile, which a restore leaves beside the WAL if it is
// interrupted after its last step.
func (l Launcher) claimData(found volumeContents) error {
	if found.neverStarted {
		if err := l.Volume.removeNeverStartedFile(); err != nil {
			return err
		}
	}
	if found.marker == nil {
		return l.Volume.adoptData(l.Marker)
	}
	return nil
}

// admitWithoutWAL admits a first start, or a start after one that was interrupted before etcd had created its WAL.
func (l Launcher) admitWithoutWAL(found volumeContents, admitted bool) error {
	switch {
	case found.marker != nil && *found.marker != l.Marker:
		return refuseStart(DataLost, "the volume holds no data, and belongs to %s instead of %s", *found.marker, l.Marker)
	case found.marker != nil && found.neverStarted && !l.HasRun: // with HasRun, the volume was reset to an earlier state
		if err := l.Volume.checkAccess(); err != nil {
			return err
		}
		return l.recordAdmission(admitted)
	case found.marker != nil:
		return refuseStart(DataLost, "the WAL is missing, although the member has run on this volume")
	case found.hasOtherFiles:
		return refuseStart(DataLost, "the WAL and the marker file that names the member are missing, but the volume holds other data")
	case admitted:
		return refuseStart(DataLost, "the volume was emptied after this Pod had started for the first time")
	case l.HasRun, l.Grant != GrantEmpty:
		return refuseStart(DataLost, "the volume is empty, and the member has run before")
	}
	if err := l.Volume.prepareEmpty(l.Marker); err != nil {
		return err
	}
	return l.recordAdmission(admitted)
}

func (l Launcher) statePath() string { return filepath.Join(l.StateDir, "begun.json") }

// IsFirstStart reports whether etcd has not been started in this Pod yet.
func (l Launcher) IsFirstStart() bool {
	admitted, err := l.wasAdmitted()
	return err == nil && !admitted
}

// wasAdmitted reports whether this Pod was admitted before.
func (l Launcher) wasAdmitted() (bool, error) {
	_, err := os.Stat(l.statePath())
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, refuseUnreadable(err)
	}
	return true, nil
}

// recordAdmission records that this Pod was admitted.
func (l Launcher) recordAdmission(admitted bool) error {
	if admitted {
		return nil
	}
	return writeDurably(l.statePath(), l.Marker)
}

// String describes the owner of the data in messages.
func (m Marker) String() string {
	return "member " + m.Member + " of cluster " + m.ClusterToken + " on volume " + m.VolumeUID
}
