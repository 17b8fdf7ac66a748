package launcher

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

var ownMarker = Marker{ClusterToken: "prod-db-uid", Member: "db-a", VolumeUID: "volume"}

// disk is a volume, with the launcher of the Pod that mounts it. In these tests, "log" is etcd's write-ahead log, "marker" is the file
// that names the owner of the data, and "grant" is the operator's permission to start without a marker. A "voter" has HasRun set.
type disk struct {
	t *testing.T
	Launcher
}

func newDisk(t *testing.T) *disk {
	root := t.TempDir()
	state := filepath.Join(root, "state")
	volume := filepath.Join(root, "volume")
	for _, dir := range []string{state, volume} {
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return &disk{t, Launcher{
		Marker:   ownMarker,
		Volume:   Volume{DataDir: filepath.Join(volume, "data"), Marker: filepath.Join(volume, "member.json")},
		StateDir: state,
	}}
}

func (d *disk) admit(g Grant) error {
	d.Grant = g
	return d.Admit()
}

func (d *disk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *disk) write(path, text string) {
	d.t.Helper()
	d.must(os.MkdirAll(filepath.Dir(path), 0o755))
	d.must(os.WriteFile(path, []byte(text), 0o600))
}

// newPod replaces the Pod: the files that live as long as the Pod are lost.
func (d *disk) newPod() { d.must(os.RemoveAll(d.statePath())) }

// openDatabase does what etcd does before it creates its log.
func (d *disk) openDatabase() { d.write(d.Volume.db(), "") }

// runEtcd does what etcd does when it creates its log: it replaces the whole directory.
func (d *disk) runEtcd() {
	fresh := d.prepareLog()
	d.must(os.RemoveAll(d.Volume.walDir()))
	d.must(os.Rename(fresh, d.Volume.walDir()))
}

// prepareLog creates the log in another directory, as etcd does, and returns that directory.
func (d *disk) prepareLog() string {
	d.openDatabase()
	fresh := d.Volume.walDir() + ".tmp"
	d.write(filepath.Join(fresh, "0-0.wal"), "log")
	return fresh
}

// writeLog writes a log with records of these types, followed by reserved space.
func (d *disk) writeLog(types ...byte) {
	var text []byte
	for _, kind := range types {
		text = append(text, 3, 0, 0, 0, 0, 0, 0, 0x85, 8, kind, 16, 0, 0, 0, 0, 0) // three bytes, and five bytes of padding
	}
	d.write(filepath.Join(d.Volume.walDir(), "0-0.wal"), string(append(text, make([]byte, 64)...)))
}

// startFirst is a first start in which etcd creates its log.
func (d *disk) startFirst(g Grant) {
	d.t.Helper()
	d.must(d.admit(g))
	d.runEtcd()
}

// emptyVolume removes everything from the volume.
func (d *disk) emptyVolume() {
	d.must(os.RemoveAll(d.Volume.DataDir))
	d.must(os.RemoveAll(d.Volume.Marker))
}

// admitted is the expected Reason if the launcher lets etcd start.
const admitted = ""

// Each case prepares a volume with given, and then asks for a start with grant. GrantNone requires the member's own data, GrantEmpty also
// allows an empty volume once, and GrantAdopted also allows data without a marker. The launcher records each admission in the state
// directory of the Pod, so GrantEmpty does not admit an empty volume twice in the same Pod.
func TestAdmit(t *testing.T) {
	for _, tt := range []struct {
		name  string
		given func(*disk)
		grant Grant
		want  Reason
	}{
		{"own data starts", func(d *disk) { d.startFirst(GrantEmpty) }, GrantNone, admitted},
		{"own data starts in a new Pod", func(d *disk) { d.startFirst(GrantEmpty); d.newPod() }, GrantNone, admitted},
		{"own data starts with a grant too", func(d *disk) { d.startFirst(GrantEmpty); d.newPod() }, GrantEmpty, admitted},
		{"data of another member is refused", func(d *disk) { d.startFirst(GrantEmpty); d.Marker.Member = "db-b" }, GrantEmpty, ForeignData},
		{"data of another cluster is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.Marker.ClusterToken = "other"
		}, GrantEmpty, ForeignData},
		{"data on a copy of the volume is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.Marker.VolumeUID = "copy"
		}, GrantEmpty, ForeignData},
		{"data without a marker is refused", (*disk).runEtcd, GrantEmpty, ForeignData},
		{"data without a marker can be adopted", (*disk).runEtcd, GrantAdopted, admitted},
		{"adopted data belongs to the member", func(d *disk) { d.runEtcd(); d.must(d.admit(GrantAdopted)); d.newPod() }, GrantNone, admitted},
		{"foreign data cannot be adopted", func(d *disk) { d.startFirst(GrantEmpty); d.Marker.Member = "db-b" }, GrantAdopted, ForeignData},

		{"an empty volume needs the grant", func(*disk) {}, GrantNone, DataLost},
		{"an empty volume cannot be adopted", func(*disk) {}, GrantAdopted, DataLost},
		{"an empty volume starts with the grant", func(*disk) {}, GrantEmpty, admitted},
		{"a volume with lost+found is empty", func(d *disk) {
			d.must(os.Mkdir(filepath.Join(filepath.Dir(d.Volume.DataDir), "lost+found"), 0o700))
		}, GrantEmpty, admitted},
		{"a start that was interrupted before the log existed continues", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.openDatabase()
		}, GrantEmpty, admitted},
		{"a start that was interrupted before the log existed continues in a new Pod", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.openDatabase()
			d.newPod()
		}, GrantNone, admitted},
		{"a start that was interrupted before the log existed does not continue for another member", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.Marker.Member = "db-b"
		}, GrantEmpty, DataLost},

		{"a start that was interrupted while etcd moved its log into place continues", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.prepareLog()
			d.must(os.RemoveAll(d.Volume.walDir()))
			d.must(d.admit(GrantNone))
			if !d.Volume.NeverStarted() {
				d.t.Error("the volume is not marked as never started, so the launcher would not wait for DNS names")
			}
		}, GrantNone, admitted},
		{"a voter's start that was interrupted while etcd moved its log into place is refused", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.prepareLog()
			d.must(os.RemoveAll(d.Volume.walDir()))
			d.HasRun = true
		}, GrantNone, DataLost},
		{"a voter's volume that went back to the time before its first start is refused", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.newPod()
			d.HasRun = true
		}, GrantNone, DataLost},

		{"a volume emptied before the log existed is refused", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.emptyVolume()
		}, GrantEmpty, DataLost},
		{"a data directory removed before the log existed is refused", func(d *disk) {
			d.must(d.admit(GrantEmpty))
			d.must(os.RemoveAll(d.Volume.DataDir))
		}, GrantEmpty, DataLost},
		{"a volume emptied later is refused", func(d *disk) { d.startFirst(GrantEmpty); d.emptyVolume() }, GrantEmpty, DataLost},
		{"a voter's emptied volume is refused also if the state of its Pod is lost", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.emptyVolume()
			d.newPod()
			d.HasRun = true
		}, GrantEmpty, DataLost},

		// A log that has only its header records lacks the member list, so the launcher removes it, unless the member is a voter.
		// Any other log is kept. The record type 2 is a raft entry, and the type 77 does not exist.
		{"a log without an entry is created again", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.writeLog(recordChecksum, recordMetadata, recordSnapshot)
			d.newPod()
			d.must(d.admit(GrantNone))
			if !d.Volume.NeverStarted() {
				d.t.Error("etcd continues with a log without a member list")
			}
		}, GrantNone, admitted},
		{"a log with an entry is kept", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.writeLog(recordChecksum, recordMetadata, recordSnapshot, 2)
			d.must(d.admit(GrantEmpty))
			if d.Volume.NeverStarted() {
				d.t.Error("the log was removed")
			}
		}, GrantEmpty, admitted},
		{"a log with a damaged type is kept", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.writeLog(recordChecksum, recordMetadata, 77)
			d.must(d.admit(GrantEmpty))
			if d.Volume.NeverStarted() {
				d.t.Error("the log was removed")
			}
		}, GrantEmpty, admitted},
		{"a log with a damaged length is kept", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.write(filepath.Join(d.Volume.walDir(), "0-0.wal"), "\x03\x00\x01\x00\x00\x00\x00\x85\x08\x04\x10"+string(make([]byte, 64)))
			d.must(d.admit(GrantEmpty))
			if d.Volume.NeverStarted() {
				d.t.Error("the log was removed")
			}
		}, GrantEmpty, admitted},
		{"a voter's log is kept even without an entry", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.writeLog(recordChecksum, recordMetadata, recordSnapshot)
			d.HasRun = true
			d.must(d.admit(GrantEmpty))
			if d.Volume.NeverStarted() {
				d.t.Error("the log was removed")
			}
		}, GrantEmpty, admitted},
		{"a voter's own data starts", func(d *disk) { d.startFirst(GrantEmpty); d.HasRun = true }, GrantEmpty, admitted},
		{"a volume emptied after a Pod without a grant had started is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.newPod()
			d.must(d.admit(GrantNone))
			d.emptyVolume()
		}, GrantEmpty, DataLost},
		{"a marker alone is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.must(os.RemoveAll(d.Volume.DataDir))
			d.newPod()
		}, GrantEmpty, DataLost},
		{"a missing log is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.must(os.RemoveAll(d.Volume.walDir()))
			d.newPod()
		}, GrantEmpty, DataLost},
		{"a log without segments is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.must(os.Remove(filepath.Join(d.Volume.walDir(), "0-0.wal")))
		}, GrantEmpty, DataLost},
		{"a database without log and marker is refused", (*disk).openDatabase, GrantEmpty, DataLost},
		// The header of this database says that it has 5 pages, but the file ends after 4.
		{"a truncated database is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.write(d.Volume.db(), newDatabase(5)[:4*os.Getpagesize()])
		}, GrantNone, DataLost},
		{"a whole database starts", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.write(d.Volume.db(), newDatabase(5))
		}, GrantNone, admitted},
		{"a database without a valid header is left to etcd", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.write(d.Volume.db(), "no database")
		}, GrantNone, admitted},

		{"a file instead of the data directory is unreadable", func(d *disk) { d.write(d.Volume.DataDir, "") }, GrantEmpty, DataUnreadable},
		{"a directory instead of the marker is unreadable", func(d *disk) {
			d.must(os.Mkdir(d.Volume.Marker, 0o755))
		}, GrantEmpty, DataUnreadable},
		{"a damaged marker is refused", func(d *disk) {
			d.startFirst(GrantEmpty)
			d.write(d.Volume.Marker, "{")
		}, GrantEmpty, ForeignData},
		{"a file instead of the volume is unreadable", func(d *disk) {
			d.must(os.RemoveAll(filepath.Dir(d.Volume.DataDir)))
			d.write(filepath.Dir(d.Volume.DataDir), "")
		}, GrantEmpty, DataUnreadable},
		{"a missing state directory is refused", func(d *disk) {
			d.StateDir = filepath.Join(d.StateDir, "none")
		}, GrantEmpty, DataUnreadable},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := newDisk(t)
			tt.given(d)
			err := d.admit(tt.grant)
			var refusal *Refusal
			switch {
			case err == nil && tt.want != admitted:
				t.Fatalf("admitted, want %s", tt.want)
			case err != nil && !errors.As(err, &refusal):
				t.Fatalf("the error has no reason: %v", err)
			case err != nil && refusal.Reason != tt.want:
				t.Fatalf("refused with %v, want %q", err, tt.want)
			case err != nil && refusal.Volume != d.Marker.VolumeUID:
				t.Fatalf("the refusal names the volume %q", refusal.Volume)
			}
		})
	}
}

// TestCopiedPodDoesNotStart: a backup tool restores the Pod and the volume of a voter. Both still contain the UID of the former volume, so
// the marker matches. Only the UID of the Pod shows that it is a copy.
func TestCopiedPodDoesNotStart(t *testing.T) {
	d := newDisk(t)
	d.must(d.admit(GrantEmpty))
	d.runEtcd()
	d.Pod = "p2"
	for _, tc := range []struct {
		recorded string // the UID that the operator has annotated the Pod with; empty if it has not done so yet
		want     Reason
	}{{"", admitted}, {"p2", admitted}, {"p1", DataUnreadable}} {
		d.newPod()
		d.RecordedPod = tc.recorded
		err := d.admit(GrantNone)
		if refusal := (*Refusal)(nil); tc.want == "" && err != nil || tc.want != "" && (!errors.As(err, &refusal) || refusal.Reason != tc.want) {
			t.Errorf("recorded as %q: got %v, want %q", tc.recorded, err, tc.want)
		}
	}
}

// TestAFirstStartSurvivesACrashAfterEachWrite simulates a crash between any two writes of the launcher.
func TestAFirstStartSurvivesACrashAfterEachWrite(t *testing.T) {
	writes := []func(*disk){
		func(d *disk) { d.must(os.MkdirAll(d.Volume.walDir(), 0o700)) },
		func(d *disk) { d.write(d.Volume.neverStartedPath()+temporarySuffix, "{") },
		func(d *disk) {
			d.must(os.Rename(d.Volume.neverStartedPath()+temporarySuffix, d.Volume.neverStartedPath()))
		},
		func(d *disk) { d.write(d.Volume.Marker+temporarySuffix, "{") },
		func(d *disk) {
			d.must(writeDurably(d.Volume.Marker, d.Marker))
		},
		func(d *disk) { d.write(d.statePath()+temporarySuffix, "{") },
		func(d *disk) { d.must(writeDurably(d.statePath(), d.Marker)) },
	}
	for done := range len(writes) + 1 {
		d := newDisk(t)
		for _, write := range writes[:done] {
			write(d)
		}
		if err := d.admit(GrantEmpty); err != nil {
			t.Errorf("a crash after %d writes prevents the first start: %v", done, err)
		}
		d.emptyVolume()
		if err := d.admit(GrantEmpty); err == nil {
			t.Errorf("an emptied volume is not noticed after a crash after %d writes", done)
		}
	}
}

// The operator may delete an empty volume early, so the launcher must not report a volume with any data as empty.
func TestOnlyAVolumeWithoutAnyDataIsEmpty(t *testing.T) {
	for name, tc := range map[string]struct {
		lose  func(*disk)
		empty bool
	}{
		"the data directory is gone": {func(d *disk) { d.must(os.RemoveAll(d.Volume.DataDir)) }, true},
		"the volume is new":          {(*disk).emptyVolume, true},
		"only the log is gone": {func(d *disk) {
			d.openDatabase()
			d.must(os.RemoveAll(d.Volume.walDir()))
		}, false},
		"the data belongs to another member": {func(d *disk) { d.Marker.Member = "db-b" }, false},
	} {
		d := newDisk(t)
		d.must(d.admit(GrantEmpty))
		d.runEtcd()
		tc.lose(d)
		var refusal *Refusal
		if err := d.admit(GrantNone); !errors.As(err, &refusal) || refusal.Empty != tc.empty {
			t.Errorf("%s: %+v", name, err)
		}
	}
}

func TestARefusalIsOneLineOfJSON(t *testing.T) {
	d := newDisk(t)
	err := d.admit(GrantNone)
	var refusal *Refusal
	if !errors.As(err, &refusal) {
		t.Fatal(err)
	}
	line := refusal.Line()
	var read map[string]any
	if err := json.Unmarshal(line, &read); err != nil {
		t.Fatal(err)
	}
	if read["reason"] != "DataLost" || read["message"] == "" || read["volume"] != "volume" || line[len(line)-1] != '\n' {
		t.Errorf("got %s", line)
	}
}

func TestEachReasonHasItsExitCode(t *testing.T) {
	for reason, code := range map[Reason]int{ForeignData: 41, DataLost: 42, DataUnreadable: 43, RestoreFailed: 44, CorruptLog: 47} {
		if got := reason.ExitCode(); got != code {
			t.Errorf("%s has exit code %d", reason, got)
		}
	}
}
