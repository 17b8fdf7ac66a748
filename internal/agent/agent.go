package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path"
	"time"

	"github.com/go-logr/logr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Agent executes one task in a Pod that the operator has started: it saves, deletes, fetches or verifies a snapshot, or
// inspects the data of a member.
type Agent struct {
	Roots    Roots
	Getenv   func(string) string
	Dial     func(etcd.Target) (etcd.Saver, error)
	Now      func() time.Time
	Log      logr.Logger
	Progress *Progress
	Uploads  *Uploads
	// RetryTimeout is how long the agent retries while no member is reachable, or while it waits for an archive.
	RetryTimeout time.Duration
	// Listener is where an archiver serves its state, or nil.
	Listener net.Listener
	// Bucket replaces the store of a Fetch from an archive, and of a split-brain detector. Only tests set it.
	Bucket store.Folder

	checkedKey string // the last valid public key in an archiver's orders
}

// networkPolicyDelay is how long a network plugin may take to apply NetworkPolicies to a new Pod. The agent has to wait for that itself,
// because the next attempt is a new Pod again.
const networkPolicyDelay = 30 * time.Second

// Roots are the directories that the agent uses: the mounts of its Pod, and the directory with etcd's programs.
type Roots struct {
	Volume, Scratch, EtcdTLS, StoreCA, TransferTLS, Programs string
	StoreLogin, Keys, EtcdLogin                              string
	Sender, Orders, Promoted                                 string // files
}

// programs is the directory with etcd's programs in the images of etcd.
const programs = "/usr/local/bin"

// PodRoots returns the directories in the agent's Pod.
func PodRoots() Roots {
	return Roots{
		Volume: task.VolumeRoot, Scratch: task.ScratchRoot, EtcdTLS: task.EtcdTLSRoot, StoreCA: task.StoreCARoot, Programs: programs,
		TransferTLS: task.TransferTLSRoot, Sender: task.SenderPath, StoreLogin: task.StoreLoginRoot, Keys: task.KeysRoot,
		Promoted:  task.PromotedPath,
		EtcdLogin: task.EtcdLoginRoot, Orders: task.OrdersPath,
	}
}

// errTask: the task is incomplete or contradictory.
var errTask = errors.New("the snapshot command got invalid settings")

// Run executes the task and returns its report.
func (a *Agent) Run(ctx context.Context, kind task.Kind, t task.Task) task.Report {
	a.logSkippedCAs()
	report, err := a.execute(ctx, kind, t)
	if err != nil {
		reason := reasonOf(ctx, err)
		a.Log.Error(err, "the task failed", "task", kind, "reason", reason)
		report = task.Report{Reason: reason, Message: errorMessage(kind, t.Location, reason, err)}
	}
	report.Succeeded = err == nil
	if isDecided := err == nil || report.Reason == task.SnapshotMissing || report.Reason == task.SnapshotCold; isDecided {
		report.Listing = a.listPrefix(ctx, kind, t)
	}
	report.EndedAt = a.Now()
	return report
}

func (a *Agent) execute(ctx context.Context, kind task.Kind, t task.Task) (report task.Report, err error) {
	switch {
	case kind == task.Save && t.Adopt:
		report.Artifact, report.StoredAt, err = a.adopt(ctx, t)
	case kind == task.Inspect:
		report.Member, err = a.inspectMember(t)
	case kind == task.Fetch:
		return a.fetchForRestore(ctx, t)
	case kind == task.Send:
		err = a.send(ctx, t)
	case kind == task.Reach:
		err = a.awaitSender(ctx, t)
	case kind == task.Cleanup:
		err = a.deleteDataDir(t)
	case kind == task.Archive:
		err = a.archiveChanges(ctx, t)
	case kind == task.SplitBrainDetector:
		err = a.detectSplitBrain(ctx, t)
	case kind == task.Prune:
		err = a.prune(ctx, t)
	default:
		return a.runInStore(ctx, kind, t)
	}
	return report, err
}

// fetchAny fetches the data from the task's source. The report names the data's cluster ID and revision, if they are known.
func (a *Agent) fetchAny(ctx context.Context, t task.Task) (report task.Report, err error) {
	switch {
	case t.IsFromArchive():
		return a.fetchPoint(ctx, t)
	case t.Upload != "":
		err = a.receive(ctx, t)
	case t.MemberData:
		report.Member, err = a.copyMember(ctx, t)
	case t.FromSender:
		report.Message, err = a.fetch(ctx, t, sender{a, task.URI(t.Location)})
	case t.Location == v1alpha2.SnapshotLocation{} && len(t.Endpoints) > 0:
		err = a.fetchFromSurvivor(ctx, t)
	default:
		return a.runInStore(ctx, task.Fetch, t)
	}
	return report, err
}

func (a *Agent) runInStore(ctx context.Context, kind task.Kind, t task.Task) (report task.Report, err error) {
	object, err := a.object(kind, t)
	if err != nil {
		return report, err
	}
	switch kind {
	case task.Save:
		if report.Artifact, err = a.save(ctx, t, object); err == nil {
			report.PrefixKeys = a.prefixKeys(ctx, t)
		}
	case task.Delete:
		err = a.deleteStored(ctx, t, object)
	case task.Fetch:
		if report.Message, err = a.fetch(ctx, t, object); err == nil {
			report.Point = snapshotPoint(ctx, t, object)
		}
	case task.Verify:
		report.Proof, err = a.verifyRestore(ctx, t, object)
	default:
		err = withReason(task.BadTask, fmt.Errorf("%w: unknown kind %q", errTask, kind))
	}
	return report, err
}

// object returns a handle for the task's snapshot.
func (a *Agent) object(kind task.Kind, t task.Task) (store.ObjectHandle, error) {
	if err := requireComplete(kind, t); err != nil {
		return nil, withReason(task.BadTask, err)
	}
	at := t.Location
	if kind == task.Save && !t.Exact {
		at = task.StoredAt(t.Snapshot, at, t.Compression)
	}
	switch {
	case task.InBucket(at):
		access, err := a.storeAccess()
		if err != nil {
			return nil, err
		}
		return store.OpenObject(at, access)
	case at.PVC != nil:
		name := path.Clean(at.PVC.SubPath)
		if !fs.ValidPath(name) || name == "." {
			return nil, withReason(task.BadTask, fmt.Errorf("%w: invalid path %q", errTask, at.PVC.SubPath))
		}
		return store.Volume{Root: a.Roots.Volume, PVC: at.PVC.ClaimName, Path: name}, nil
	}
	return nil, withReason(task.BadTask, fmt.Errorf("%w: the location has neither a bucket nor a PVC", errTask))
}

// requireComplete returns an error if the task lacks a field that its kind needs. The UID matters most: stored data of
// an unknown owner has an empty UID, so a task without a UID would treat that data as its own.
func requireComplete(kind task.Kind, t task.Task) error {
	if (kind == task.Save || kind == task.Delete) && t.UID == "" {
		return fmt.Errorf("%w: the UID of the EtcdSnapshot is missing", errTask)
	}
	lacksEndpoints := len(t.Endpoints) == 0 && !t.Adopt
	if kind == task.Save && (t.Snapshot == "" || lacksEndpoints) {
		return fmt.Errorf("%w: saving needs the name of the snapshot and at least one member's endpoint, but got the name %q and %d endpoints",
			errTask, t.Snapshot, len(t.Endpoints))
	}
	return nil
}

// readOptional reads a file. It returns nil if the file does not exist.
func readOptional(file string) ([]byte, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// deleteStored deletes the stored data if it belongs to the snapshot. It succeeds if nothing is stored.
func (a *Agent) deleteStored(ctx context.Context, t task.Task, object store.ObjectHandle) error {
	stored, err := object.Stat(ctx)
	if err != nil {
		return err
	}
	if stored != nil {
		if stored.UID != t.UID {
			return fmt.Errorf("delete %s: %w", object.URI(), store.ErrForeign)
		}
		if err := object.Delete(ctx, stored); err != nil {
			return err
		}
		a.Log.Info("deleted the stored snapshot", "uri", object.URI(), "bytes", stored.Bytes)
	}
	a.removePartial(ctx, t, object)
	return nil
}

// cleanTimeout limits the cleanup, which also runs after the agent was asked to stop.
const cleanTimeout = 15 * time.Second

// removePartial removes incomplete uploads. If that fails, the next agent tries again.
func (a *Agent) removePartial(ctx context.Context, t task.Task, object store.ObjectHandle) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanTimeout)
	defer cancel()
	if err := object.Clean(ctx, t.UID); err != nil {
		a.Log.Info("cannot remove incomplete uploads of the snapshot from the store", "uri", object.URI(), "error", err.Error())
	}
}
