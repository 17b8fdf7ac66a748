package agent

import (
	"context"
	"errors"
	"io/fs"
	"syscall"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archiver"
	"github.com/cozystack/etcd-operator/internal/snapshot/checksum"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// taskError is an error with a known reason.
type taskError struct {
	reason task.Reason
	error
}

func (f taskError) Unwrap() error { return f.error }

// withReason adds a reason to an error unless it has one already.
func withReason(reason task.Reason, err error) error {
	if err == nil || errors.As(err, new(taskError)) {
		return err
	}
	return taskError{reason, err}
}

// errorReasons map sentinel errors to the reason that the report of a failed task names. The first match counts.
var errorReasons = []struct {
	err    error
	reason task.Reason
}{
	{context.Canceled, task.Interrupted},
	{context.DeadlineExceeded, task.Interrupted},
	{store.ErrForeign, task.ForeignObject},
	{store.ErrNoBucket, task.StoreMissing},
	{store.ErrCold, task.SnapshotCold},
	{store.ErrLocked, task.ObjectLocked},
	{store.ErrDenied, task.StoreAccessDenied},
	{store.ErrFull, task.StoreFull},
	{store.ErrUnreachable, task.StoreUnreachable},
	{store.ErrNotFound, task.SnapshotMissing},
	{store.ErrBadLocation, task.BadTask},
	{encryption.ErrNoKey, task.KeyMissing},
	{archiver.ErrSpoolFull, task.ScratchFull},
	{checksum.ErrMismatch, task.StreamBroken},
	{database.ErrDamaged, task.SnapshotDamaged},
	{etcd.ErrLoginUnanswered, task.NoHealthyMember},
	{etcd.ErrAuthFailed, task.EtcdAccessDenied},
	{etcd.ErrAuthRequired, task.EtcdAccessDenied},
	{etcd.ErrPermission, task.EtcdAccessDenied},
	{etcd.ErrUserNotFound, task.EtcdAccessDenied},
}

// reasonOf returns the reason of a failure. If the agent was asked to stop, the reason is Interrupted, whatever error followed.
func reasonOf(ctx context.Context, err error) task.Reason {
	if ctx.Err() != nil {
		return task.Interrupted
	}
	if known, ok := errors.AsType[taskError](err); ok {
		return known.reason
	}
	for _, r := range errorReasons {
		if errors.Is(err, r.err) {
			return r.reason
		}
	}
	return task.StoreFailed
}

// scratchError adds a reason to an error of the scratch directory, where the agent keeps temporary files on the node's
// disk. A missing or forbidden path is a fault of the task; every other error counts as ScratchFull, which is retried.
func scratchError(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return withReason(task.ScratchFull, err)
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
		return withReason(task.BadTask, err)
	}
	return withReason(task.ScratchFull, err)
}
