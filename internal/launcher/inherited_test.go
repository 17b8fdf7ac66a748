package launcher

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

// newInheritedDisk returns a volume with the data directory in its root, as version 0.5 of the operator used it. Such a volume has no
// marker, the file that names the owner of the data. With GrantAdopted the launcher accepts the data and writes the marker.
func newInheritedDisk(t *testing.T) *disk {
	d := newDisk(t)
	d.Volume.DataDir = filepath.Dir(d.Volume.Marker)
	d.must(os.Mkdir(filepath.Join(d.Volume.DataDir, "lost+found"), 0o700))
	d.HasRun = true
	return d
}

func TestAnInheritedVolumeIsAdopted(t *testing.T) {
	d := newInheritedDisk(t)
	d.runEtcd()
	for range 2 {
		d.must(d.admit(GrantAdopted))
		d.newPod()
	}
	if m, err := readMarker(d.Volume.Marker); err != nil || m == nil || *m != d.Marker {
		t.Errorf("the marker is %v, %v", m, err)
	}
	d.must(d.admit(GrantNone))
	d.Marker.VolumeUID = "copy" // once the marker exists, even GrantAdopted does not admit the data on another volume
	d.wantRefusal(d.admit(GrantAdopted), ForeignData, false)
}

func TestAFirstStartIsAdmittedWithTheDataDirectoryInTheRootOfTheVolume(t *testing.T) {
	d := newInheritedDisk(t)
	d.HasRun = false
	d.must(d.admit(GrantEmpty))
	d.newPod()
	d.must(d.admit(GrantNone)) // the first start was interrupted before etcd had created its log
	d.runEtcd()
	d.newPod()
	d.must(d.admit(GrantNone))
}

// A voter that started without its data would have forgotten its votes and the writes that it has acknowledged.
func TestAnInheritedVolumeNeverStartsEmpty(t *testing.T) {
	for name, tt := range map[string]struct {
		lose  func(*disk)
		empty bool // the refusal reports that the volume holds no data at all
	}{
		"nothing was ever there":                        {func(*disk) {}, true},
		"an interrupted write of the marker is no data": {func(d *disk) { d.write(d.Volume.Marker+temporarySuffix, "{") }, true},
		"the data is gone, and the marker is there": {func(d *disk) {
			d.runEtcd()
			d.must(d.admit(GrantAdopted))
			d.must(os.RemoveAll(filepath.Join(d.Volume.DataDir, "member")))
		}, true},
		"the log is gone": {func(d *disk) {
			d.runEtcd()
			d.must(os.RemoveAll(d.Volume.walDir()))
		}, false},
		"the volume holds only a file of another program": {func(d *disk) { d.write(filepath.Join(d.Volume.DataDir, "backup.db"), "") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := newInheritedDisk(t)
			tt.lose(d)
			d.wantRefusal(d.admit(GrantAdopted), DataLost, tt.empty)
		})
	}
}

func (d *disk) wantRefusal(err error, reason Reason, empty bool) {
	d.t.Helper()
	if r := (*Refusal)(nil); !errors.As(err, &r) || r.Reason != reason || r.Empty != empty {
		d.t.Errorf("got %+v, want %s with empty=%t", err, reason, empty)
	}
}

// The root of a volume may have directories of its file system or storage, which only root can read. etcd ignores them.
func TestUnreadableDirectoriesBesideTheDataDoNotMatter(t *testing.T) {
	d := newInheritedDisk(t)
	dropRootFileAccess(t)
	d.runEtcd()
	for _, name := range []string{"lost+found", ".snapshot"} {
		dir := filepath.Join(d.Volume.DataDir, name)
		d.must(os.MkdirAll(dir, 0o700))
		d.must(os.Chmod(dir, 0))
		t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })
	}
	d.must(d.admit(GrantAdopted))

	d.must(os.Chmod(d.Volume.walDir(), 0))
	t.Cleanup(func() { _ = os.Chmod(d.Volume.walDir(), 0o700) })
	d.wantRefusal(d.admit(GrantAdopted), DataUnreadable, false)
}

// dropRootFileAccess makes file permissions apply to a test that runs as root. The test then accesses files as the unprivileged user
// 65534, which also owns its directories.
func dropRootFileAccess(t *testing.T) {
	if os.Getuid() != 0 {
		return
	}
	const nobody = 65534
	err := filepath.WalkDir(filepath.Dir(t.TempDir()), func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chown(path, nobody, nobody))
	})
	if err != nil {
		t.Fatal(err)
	}
	runtime.LockOSThread()
	t.Cleanup(runtime.UnlockOSThread)
	t.Cleanup(func() { _ = syscall.Setfsuid(0) })
	if err := syscall.Setfsuid(nobody); err != nil {
		t.Fatal(err)
	}
}

// etcd may still be able to run on a full volume, so the launcher must not refuse the start because the marker does not fit.
func TestAFullVolumeIsAdoptedWithoutAMarker(t *testing.T) {
	full := filepath.Join(t.TempDir(), "full")
	if err := os.Symlink("/dev/full", full+temporarySuffix); err != nil {
		t.Fatal(err)
	}
	if err := WriteRecord(full, ownMarker); !errors.Is(err, syscall.ENOSPC) {
		t.Skipf("no full device here: %v", err)
	}
	if err := (Volume{Marker: full}).adoptData(ownMarker); err != nil {
		t.Error(err)
	}
	if _, err := os.Lstat(full + temporarySuffix); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the incomplete marker is still there: %v", err)
	}
}
