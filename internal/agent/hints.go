package agent

import (
	"cmp"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/permission"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// hints tell users how to fix a failure. task.Stores has the store-specific ones. The operator retries all failures except ForeignObject.
var hints = map[task.Reason]string{
	task.NoHealthyMember:    "check the status of the EtcdCluster and its members",
	task.StreamBroken:       "check whether the member restarted or its database is damaged",
	task.EtcdAccessDenied:   "see the condition AuthReady of the EtcdCluster, and the Secret of its spec.auth.rootCredentialsSecretRef",
	task.StoreFull:          "free space in the store, or keep fewer snapshots",
	task.ForeignObject:      nameTakenHint,
	task.ReadBackDiffers:    "check the store and the connection to it: one of them corrupts data",
	task.SnapshotMissing:    "find out what deletes objects from the store",
	task.ObjectLocked:       "wait until the lock of the bucket ends, and keep backups for longer than it lasts",
	task.SnapshotDamaged:    "do not rely on this snapshot: take another one",
	task.KeyMissing:         "put the private key into keys.txt of the Secret in encryptionSecretRef",
	task.SnapshotTooNew:     "use etcd of the same minor version or a newer one",
	task.EtcdTooOld:         "set spec.version of the EtcdCluster to a newer patch",
	task.HistoryDiffers:     "find out what reset the members' data, and give the schedule a new prefix",
	task.EndNotReached:      "resume the cluster, stop its clients, and pause it again",
	task.ScratchFull:        "free space on the node for a copy of the database, or repair its disk",
	task.VerificationFailed: "do not rely on this snapshot: take another one",
}

// nameTakenHint always mentions that the object may be a backup. The agent cannot tell: snapshots in a copied bucket, or from
// operator 0.5, may lack the owner metadata.
const nameTakenHint = "it stays unchanged, and may be a backup that you can restore by its URI; give new snapshots another name, " +
	`or replace metadata.name by metadata.generateName and use "kubectl create"`

// hintFor returns the hint for a failed task. An EtcdSnapshot's destination is immutable, so only a schedule's can be corrected.
func hintFor(kind task.Kind, at v1alpha2.SnapshotLocation, reason task.Reason) string {
	hint := storeHint(at, reason)
	mightBeWrongLocation := reason == task.StoreMissing || reason == task.StoreUnreachable || reason == task.StoreFailed
	switch {
	case kind == task.Inspect && reason == task.SnapshotDamaged: // it has read a member's volume
		return ""
	case kind == task.Save && reason == task.SnapshotMissing:
		return "if this EtcdSnapshot came back from a backup, retention may have deleted its data since: use a newer one; otherwise " + hint
	case !mightBeWrongLocation, !task.InBucket(at):
		return hint
	case kind == task.Save:
		return hint + "; if the endpoint or bucket is wrong, correct the schedule, or create another EtcdSnapshot"
	case kind != task.Delete && kind != task.Verify:
		return hint + "; if the endpoint or bucket is wrong, correct it"
	case reason == task.StoreMissing:
		return "bring the bucket back, or delete only the EtcdSnapshot" // the operator adds how, if its deletionPolicy is Delete
	}
	return hint
}

// storeHint returns the store's own hint for a reason, or else the general one.
func storeHint(at v1alpha2.SnapshotLocation, reason task.Reason) string {
	own := task.HintsOf(at)
	byReason := map[task.Reason]string{
		task.StoreUnreachable:  own.Unreachable,
		task.StoreMissing:      own.Missing,
		task.StoreFailed:       own.Failed,
		task.StoreAccessDenied: own.Denied,
	}
	return cmp.Or(byReason[reason], hints[reason])
}

// maxMessage limits the length of a message with its hint. A report truncates messages at 1024 bytes.
const maxMessage = 1000

// errorMessage returns the message for users: the error and a hint. Fetch gets no hint, because the controller of the member adds its own.
func errorMessage(kind task.Kind, at v1alpha2.SnapshotLocation, reason task.Reason, err error) string {
	text, hint := permission.Explain(err).Error(), ""
	if h := hintFor(kind, at, reason); h != "" && kind != task.Fetch && kind != task.Reach {
		text = strings.TrimSuffix(text, ".")
		hint = "; " + h
	}
	const cut = "..."
	if limit := maxMessage - len(hint); len(text) > limit {
		text = text[:limit-len(cut)] + cut
	}
	return text + hint
}
