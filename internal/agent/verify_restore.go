package agent

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	temporaryName = "drill" // of the temporary member and its directory; drill is the API's word for a verification
	// etcd gets baseTimeout to start and again to respond, plus the time to read its database at slowestRead.
	baseTimeout = 5 * time.Minute
	slowestRead = 20_000_000 / 3 // bytes per second, if the database is larger than the memory
	// stopTimeout is how long etcd may take to stop after SIGTERM.
	stopTimeout = 5 * time.Second
	pollEvery   = 100 * time.Millisecond
)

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

func (a *Agent) restoreAndCompare(ctx context.Context, t task.Task, dir, file string) error {
	d, err := a.newTemporaryMember(dir)
	if err != nil {
		return err
	}
	if err := d.restoreStub(ctx, file); err != nil {
		a.Log.Info("etcdutl restores the whole database, because its stub failed", "cause", err.Error())
		if err := cmp.Or(scratchError(os.RemoveAll(d.data)), d.restore(ctx, file)); err != nil {
			return err
		}
	}
	_ = os.Remove(file) // the restored data may be a copy, and space may be scarce
	stop, err := d.start(ctx)
	if err != nil {
		return err
	}
	defer stop()
	return a.compareData(ctx, t, d)
}

// temporaryMember is a temporary cluster of one member that listens on loopback.
type temporaryMember struct {
	programs, data     string
	clientURL, peerURL string
	log                string
	ended              chan struct{}
}

func (d *temporaryMember) database() string { return filepath.Join(d.data, "member", "snap", "db") }

// timeout returns how long etcd may take for a step that reads the whole database.
func (d *temporaryMember) timeout() time.Duration {
	file, err := os.Stat(d.database())
	if err != nil {
		return baseTimeout
	}
	return baseTimeout + time.Duration(file.Size()/slowestRead)*time.Second
}

func (a *Agent) newTemporaryMember(dir string) (*temporaryMember, error) {
	urls, err := launcher.ReserveURLs(2)
	if err != nil {
		return nil, withReason(task.BadTask, err)
	}
	return &temporaryMember{
		programs: a.Roots.Programs, data: filepath.Join(dir, "data"), clientURL: urls[0], peerURL: urls[1],
		log: filepath.Join(dir, "log"), ended: make(chan struct{}),
	}, nil
}

// command returns a command for one of etcd's programs, without the environment: etcd would use the variables ETCD_… as settings, and log
// them.
func (d *temporaryMember) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(launcher.FindProgram(filepath.Join(d.programs, name)), args...)
	cmd.Env = []string{"GOTRACEBACK=none"}
	return cmd
}

// restoreStub is like restore, but does not copy the database.
func (d *temporaryMember) restoreStub(ctx context.Context, file string) error {
	stub := file + launcher.StubSuffix
	if err := writeStub(ctx, file, stub, d.command("etcdutl").Path); err != nil {
		return err
	}
	if err := d.restore(ctx, stub); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// In another process, because a damaged tree makes bbolt panic in a goroutine of its own.
	cmd := exec.CommandContext(ctx, self, "snapshot", "replace-stub", file, d.database())
	cmd.Env = []string{"GOTRACEBACK=none"}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("replace the stub: %w: %s", err, out)
	}
	return nil
}

// restore runs etcdutl on a snapshot whose checksum the download has verified. It also disables authentication in the restored data,
// because the agent does not authenticate.
func (d *temporaryMember) restore(ctx context.Context, file string) error {
	cmd := d.command("etcdutl", "snapshot", "restore", file, "--skip-hash-check", "--data-dir="+d.data, "--name="+temporaryName,
		"--initial-cluster="+temporaryName+"="+d.peerURL, "--initial-cluster-token="+temporaryName, "--initial-advertise-peer-urls="+d.peerURL)
	log, err := os.Create(d.log)
	if err != nil {
		return scratchError(err)
	}
	defer log.Close()
	cmd.Stdout = log
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		return withReason(task.BadTask, fmt.Errorf("start etcdutl: %w", err))
	}
	defer context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })()
	if err := cmd.Wait(); err != nil {
		return withReason(d.endReason(), fmt.Errorf("etcdutl cannot restore the snapshot: %w: %s", err, d.lastOutput()))
	}
	if err := database.DisableAuth(d.database()); err != nil {
		return withReason(task.Interrupted, err)
	}
	return nil
}

// start starts etcd. The returned function stops it.
func (d *temporaryMember) start(ctx context.Context) (stop func(), err error) {
	log, err := os.Create(d.log)
	if err != nil {
		return nil, scratchError(err)
	}
	defer log.Close()
	cmd := d.command("etcd", "--name="+temporaryName, "--data-dir="+d.data, "--log-level=warn", "--unsafe-no-fsync",
		"--listen-client-urls="+d.clientURL, "--advertise-client-urls="+d.clientURL,
		"--listen-peer-urls="+d.peerURL, "--initial-advertise-peer-urls="+d.peerURL,
		"--initial-cluster="+temporaryName+"="+d.peerURL, "--initial-cluster-token="+temporaryName)
	cmd.Stdout = log
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		return nil, withReason(task.BadTask, fmt.Errorf("start etcd: %w", err))
	}
	go func() {
		_ = cmd.Wait() // the result does not matter
		close(d.ended)
	}()
	unbind := context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })
	return func() {
		unbind()
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-d.ended:
		case <-time.After(stopTimeout):
			_ = cmd.Process.Kill()
			<-d.ended
		}
	}, nil
}

const lastBytes = 400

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
}

// lastOutput returns the end of the output of etcdutl or etcd.
func (d *temporaryMember) lastOutput() string {
	text, _ := os.ReadFile(d.log) // without the file the text is empty
	return string(text[max(0, len(text)-lastBytes):])
}

// endReason derives the reason of a failure from the output of etcdutl or etcd.
func (d *temporaryMember) endReason() task.Reason {
	text, _ := os.ReadFile(d.log) // without the file the text is empty
	for _, sign := range failureSigns {
		if bytes.Contains(text, []byte(sign.text)) {
			return sign.reason
		}
	}
	return task.Interrupted
}

// compareData compares the data of the restored member with the saved facts.
func (a *Agent) compareData(ctx context.Context, t task.Task, d *temporaryMember) error {
	member, err := a.Dial(etcd.Target{Endpoint: d.clientURL})
	if err != nil {
		return withReason(task.BadTask, err)
	}
	defer member.Close()
	if err := d.awaitReady(ctx, member); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, d.timeout())
	defer cancel()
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

// awaitReady waits until the member serves.
func (d *temporaryMember) awaitReady(ctx context.Context, member etcd.Saver) error {
	ctx, cancel := context.WithTimeout(ctx, d.timeout())
	defer cancel()
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		err := member.Read(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-d.ended:
			return withReason(d.endReason(), fmt.Errorf("%w: etcd has stopped: %s", errNoResponse, d.lastOutput()))
		case <-ctx.Done():
			return withReason(task.Interrupted, fmt.Errorf("%w: it did not become ready in time: %w", errNoResponse, err))
		case <-tick.C:
		}
	}
}
