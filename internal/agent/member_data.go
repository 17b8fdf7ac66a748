package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// memberDir returns the data directory that a task names, on the mounted volume of a member.
func (a *Agent) memberDir(t task.Task) (string, error) {
	if t.Location.PVC == nil || !filepath.IsLocal(t.Location.PVC.SubPath) {
		return "", withReason(task.BadTask, fmt.Errorf("%w: the location is not a directory on a volume", errTask))
	}
	return filepath.Join(a.Roots.Volume, t.Location.PVC.SubPath), nil
}

// inspectMember reads the data directory of a member.
func (a *Agent) inspectMember(t task.Task) (*task.MemberData, error) {
	dir, err := a.memberDir(t)
	if err != nil {
		return nil, err
	}
	inspect := memberdata.Inspect
	if t.SkipScan {
		inspect = memberdata.InspectLog
	}
	found, err := inspect(dir)
	if err != nil {
		return nil, memberDataError(err)
	}
	if found.Revision > 0 { // otherwise etcd has locked the database
		facts, err := database.InspectHeader(memberdata.DatabasePath(dir))
		if err = cmp.Or(err, checkVersion(facts, t.EtcdVersion)); errors.Is(err, errTooNew) {
			return nil, err
		}
	}
	a.Log.Info("read the member's data directory", "pvc", t.Location.PVC.ClaimName,
		"term", found.Term, "index", found.Index, "revision", found.Revision)
	return &found, nil
}

func memberDataError(err error) error {
	if errors.Is(err, memberdata.ErrDamaged) {
		return withReason(task.SnapshotDamaged, err)
	}
	if errors.As(err, new(taskError)) {
		return err
	}
	return scratchError(err)
}

// copyMember copies the data directory of a member, unless etcd has data already. The copy gets its final name only when it is complete.
func (a *Agent) copyMember(ctx context.Context, t task.Task) (*task.MemberData, error) {
	if hasData(t.DataDir) {
		a.Log.Info("the member's data directory is not copied, because etcd has data already", "dataDir", t.DataDir)
		return nil, nil
	}
	temporary := t.File + ".tmp"
	if err := errors.Join(os.RemoveAll(temporary), os.RemoveAll(t.File), linkSnapDir(t, temporary)); err != nil {
		return nil, scratchError(fmt.Errorf("prepare the scratch directory: %w", err))
	}
	copied, err := a.copyData(ctx, t, temporary)
	if err != nil {
		return nil, memberDataError(err)
	}
	if copied != nil && !t.AcceptsCorrupt {
		if err := checkAlarms(memberdata.DatabasePath(temporary), copied.MemberID); err != nil {
			return nil, err
		}
	}
	if err := a.setAccess(t, memberdata.DatabasePath(temporary)); err != nil {
		return nil, err
	}
	if err := os.Rename(temporary, t.File); err != nil {
		return nil, scratchError(fmt.Errorf("rename the copy of the member's data directory: %w", err))
	}
	a.Log.Info("copied the member's data directory", "to", t.File)
	return copied, nil
}

var errCorruptMember = errors.New("etcd has raised CORRUPT for the member that had this data, so its values may be wrong: " +
	"name another source with --from, or only this volume to use it anyway")

// checkAlarms refuses the data of a member that etcd has found corrupt. The operator may never have seen the alarm, and would disarm it.
func checkAlarms(db, memberID string) error {
	corrupt, err := database.CorruptMembers(db)
	if err != nil {
		return memberDataError(err)
	}
	if own, _ := strconv.ParseUint(memberID, 16, 64); slices.Contains(corrupt, own) {
		return withReason(task.SnapshotDamaged, errCorruptMember)
	}
	return nil
}

// linkSnapDir lets the database of a copy go straight to the member's volume. The WAL stays on the node: the volume may be too small.
func linkSnapDir(t task.Task, dir string) error {
	if t.SnapDir == "" {
		return nil
	}
	link := filepath.Dir(memberdata.DatabasePath(dir))
	return errors.Join(os.RemoveAll(t.SnapDir), os.MkdirAll(t.SnapDir, 0o700), os.MkdirAll(filepath.Dir(link), 0o700),
		os.Symlink(t.SnapDir, link))
}

func (a *Agent) copyData(ctx context.Context, t task.Task, to string) (*task.MemberData, error) {
	if !t.FromSender { // the Pod mounts the source volume, as in a restore from retained volumes
		from, err := a.memberDir(t)
		if err != nil {
			return nil, err
		}
		return nil, memberdata.Copy(ctx, from, to)
	}
	data, err := sender{agent: a}.Read(ctx)
	if err != nil {
		return nil, err
	}
	defer data.Close()
	copied, err := memberdata.Unpack(data, to)
	return &copied, err
}

// sharedDirectory matches the data directory of a member that has its own subdirectory on a volume.
var sharedDirectory = regexp.MustCompile(`^member-[0-9]+/data$`)

// deleteDataDir deletes an unused data directory. That may be the root of the volume, so it deletes only what etcd keeps there.
func (a *Agent) deleteDataDir(t task.Task) error {
	dir, err := a.memberDir(t)
	if err != nil {
		return err
	}
	if sharedDirectory.MatchString(t.Location.PVC.SubPath) {
		return os.RemoveAll(filepath.Dir(dir))
	}
	return os.RemoveAll(filepath.Join(dir, "member"))
}

// setAccess changes authentication in a database as t.Access says: it turns authentication off, sets the password of root, or does
// nothing.
func (a *Agent) setAccess(t task.Task, db string) error {
	var err error
	switch password := a.Getenv(task.EnvEtcdPassword); {
	case t.InitialAuth != "":
		return enableAuth(db, t, password)
	case t.Access == v1alpha2.AccessEveryone:
		err = database.DisableAuth(db)
	case t.Access == v1alpha2.AccessRoot && password == "":
		return withReason(task.BadTask, fmt.Errorf("%w: the password of root is missing", errTask))
	case t.Access == v1alpha2.AccessRoot && t.MemberData:
		err = database.ReplaceRoot(db, password)
	case t.Access == v1alpha2.AccessRoot:
		err = errors.Join(database.DeleteUsers(db, t.RemovedUsers), database.SetRoot(db, password))
	}
	if err != nil {
		return scratchError(err)
	}
	return nil
}

// setSnapshotAccess is setAccess for a snapshot file.
func (a *Agent) setSnapshotAccess(t task.Task, file string) error {
	if t.Access == "" && t.InitialAuth == "" {
		return nil
	}
	return changeSnapshot(t, file, func() error { return a.setAccess(t, file) })
}

// changeSnapshot removes the checksum at the end of a file, and appends a new one after the change if etcdutl checks it.
func changeSnapshot(t task.Task, file string, change func() error) error {
	info, err := os.Stat(file)
	if err != nil {
		return scratchError(err)
	}
	if err := os.Truncate(file, info.Size()-sha256.Size); err != nil {
		return scratchError(err)
	}
	if err := change(); err != nil || usesStub(t, file) {
		return err
	}
	if err := appendChecksum(file); err != nil {
		return scratchError(fmt.Errorf("append a new checksum to the snapshot after changing its authentication settings: %w", err))
	}
	return nil
}

func appendChecksum(path string) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	sum := sha256.New()
	if _, err = io.Copy(sum, file); err == nil { // the position is the end of the file now
		_, err = file.Write(sum.Sum(nil))
	}
	return errors.Join(err, file.Close())
}
