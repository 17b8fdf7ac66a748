package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// temporaryName names the directory and the cluster of the temporary member. drill is the API's word for a verification.
const temporaryName = "drill"

// errVerification means that the snapshot is bad. Only a message of etcdutl or the data of the restored member can prove that. If etcd is
// slow, gets killed or does not respond, a later attempt may succeed (errNoResponse).
var (
	errVerification = errors.New("the restored data differs from the saved data")
	errNoResponse   = errors.New("the temporary etcd member that verifies the snapshot did not respond")
)

// verifyRestore restores a stored snapshot into a temporary member that listens only on loopback, and compares its data with what was
// recorded when the snapshot was saved. It also verifies the archive, if the task has one.
func (a *Agent) verifyRestore(ctx context.Context, t task.Task, object store.ObjectHandle) (*task.ArchiveProof, error) {
	if t.Expect.Revision == 0 {
		return nil, withReason(task.BadTask,
			fmt.Errorf("%w: the revision of the saved snapshot is missing, so the data cannot be compared", errTask))
	}
	dir := filepath.Join(a.Roots.Scratch, temporaryName)
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return nil, scratchError(fmt.Errorf("prepare the scratch directory: %w", err))
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "snapshot.db")
	if _, err := a.downloadVerified(ctx, t, object, file); err != nil {
		return nil, err
	}
	proof := a.proveArchive(ctx, t, file)
	return proof, a.restoreAndCompare(ctx, t, dir, file)
}

// restoreAndCompare lets the launcher restore file in dir, as for the first member of a new cluster, and compares the result.
// It does not raise the revision, because that would compact the revision at which the data is compared.
func (a *Agent) restoreAndCompare(ctx context.Context, t task.Task, dir, file string) error {
	info, err := os.Stat(file)
	if err != nil {
		return scratchError(err)
	}
	dataDir := filepath.Join(dir, "data")
	member, err := a.temporaryMember(dataDir)
	if err != nil {
		return withReason(task.BadTask, err)
	}
	from := launcher.Snapshot{File: file, Env: member.Env}
	if info.Size() >= minStubBytes {
		from.Agent = filepath.Join(dir, "agent")
		if err := linkToSelf(from.Agent); err != nil {
			return scratchError(err)
		}
	}
	if err := restoreInto(ctx, dataDir, from, member.Command); err != nil {
		return explainRefusal(err)
	}
	member.Timeout = verificationTimeout(info.Size())
	member.WhileServing = func(ctx context.Context) error { return a.compareData(ctx, t, member.URL) }
	return explainRefusal(member.Run(ctx))
}

// temporaryMember configures a cluster of one member that listens on loopback.
func (a *Agent) temporaryMember(dataDir string) (launcher.StartupCheck, error) {
	find := func(name string) string { return launcher.FindProgram(filepath.Join(a.Roots.Programs, name)) }
	for _, name := range []string{"etcdutl", "etcd"} {
		if _, err := exec.LookPath(find(name)); err != nil {
			return launcher.StartupCheck{}, fmt.Errorf("find %s in the image: %w", name, err)
		}
	}
	member, err := launcher.OnLoopback(find("etcd"), dataDir, "--initial-cluster-token="+temporaryName)
	member.Env = []string{"GOTRACEBACK=none"} // nothing else: etcd would use the variables ETCD_… as settings, and log them
	member.StopWithin = 0                     // the data is discarded
	return member, err
}

// linkToSelf creates a symbolic link to this program. The launcher deletes its agent after a restore.
func linkToSelf(link string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return os.Symlink(self, link)
}

// restoreInto creates a data directory, and uses its parent as the volume. It disables authentication, because the agent has no password.
func restoreInto(ctx context.Context, dataDir string, from launcher.Snapshot, command []string) error {
	root := filepath.Dir(dataDir)
	l := launcher.Launcher{
		Marker:   launcher.Marker{ClusterToken: temporaryName, Member: temporaryName, VolumeUID: temporaryName},
		Volume:   launcher.Volume{DataDir: dataDir, Marker: filepath.Join(root, "member.json")},
		Grant:    launcher.GrantEmpty,
		StateDir: root,
	}
	if err := l.Admit(); err != nil {
		return err
	}
	if err := l.Restore(ctx, from, command); err != nil {
		return err
	}
	return database.DisableAuth(memberdata.DatabasePath(dataDir))
}

// verificationTimeout returns the time for etcd to start and to respond. Both steps read the whole database.
func verificationTimeout(databaseBytes int64) time.Duration {
	const (
		baseTimeout = 5 * time.Minute
		slowestRead = 20_000_000 / 3 // bytes per second, if the database is larger than the memory
	)
	return 2 * (baseTimeout + time.Duration(databaseBytes/slowestRead)*time.Second)
}

// failureSigns map texts of etcdutl and etcd to reasons. The checksum of the stored data was correct just before. So only errors about the
// snapshot itself prove that it is damaged; all other errors may be problems of the node.
var failureSigns = []struct {
	text   string
	reason task.Reason
}{
	{"no space left on device", task.ScratchFull},
	{"disk quota exceeded", task.ScratchFull},
	{"input/output error", task.Interrupted},
	{"integrity check failed", task.SnapshotDamaged},
	{"invalid database", task.SnapshotDamaged},
	{"checksum error", task.SnapshotDamaged},
	{"version mismatch", task.SnapshotDamaged},
	{"unexpected page", task.SnapshotDamaged},
	{"file size too small", task.SnapshotDamaged},
	{"but self identifies as", task.SnapshotDamaged},
	{"unexpected type/flags", task.SnapshotDamaged},
	{"failed to unmarshal mvccpb.KeyValue", task.SnapshotDamaged},
}

// explainRefusal replaces a Refusal of the launcher by its message and the reason of the task. Other errors count as Interrupted.
func explainRefusal(err error) error {
	refusal, ok := errors.AsType[*launcher.Refusal](err)
	if !ok {
		return withReason(task.Interrupted, err)
	}
	return withReason(reasonOfRefusal(refusal), errors.New(refusal.Message))
}

func reasonOfRefusal(refusal *launcher.Refusal) task.Reason {
	if refusal.Reason == launcher.StartupCheckTimedOut {
		return task.Interrupted
	}
	for _, sign := range failureSigns {
		if strings.Contains(refusal.Message, sign.text) || strings.Contains(refusal.Output, sign.text) {
			return sign.reason
		}
	}
	return task.Interrupted
}

// compareData compares the data of the restored member with the saved facts.
func (a *Agent) compareData(ctx context.Context, t task.Task, url string) error {
	member, err := a.Dial(etcd.Target{Endpoint: url})
	if err != nil {
		return withReason(task.BadTask, err)
	}
	defer member.Close()
	status, err := member.Status(ctx)
	if err != nil {
		return withReason(task.Interrupted, fmt.Errorf("%w: read status: %w", errNoResponse, err))
	}
	// A higher revision proves nothing: leases that have expired since the member started delete keys.
	if status.Revision < t.Expect.Revision {
		return withReason(task.VerificationFailed, fmt.Errorf("%w: the revision is %d instead of %d",
			errVerification, status.Revision, t.Expect.Revision))
	}
	if want := t.Expect.TotalKeys; want != nil {
		count, err := member.CountKeys(ctx, t.Expect.Revision)
		if err != nil {
			return withReason(task.Interrupted, fmt.Errorf("%w: count the keys: %w", errNoResponse, err))
		}
		if count != *want {
			return withReason(task.VerificationFailed, fmt.Errorf("%w: there are %d keys instead of %d", errVerification, count, *want))
		}
	}
	if want := t.Expect.HashKV; want != "" {
		hash, err := member.HashKV(ctx, t.Expect.Revision)
		if err != nil {
			return withReason(task.Interrupted, fmt.Errorf("%w: read HashKV: %w", errNoResponse, err))
		}
		if got := formatSum(hash.Hash); got != want {
			return withReason(task.VerificationFailed, fmt.Errorf("%w: HashKV is %s instead of %s", errVerification, got, want))
		}
	}
	a.Log.Info("the restored data matches the saved data", "revision", status.Revision, "hashKV", t.Expect.HashKV)
	return nil
}
