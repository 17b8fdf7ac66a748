package agent

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/permission"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// hints tell users what they can do about a failure. The operator retries after all of them except ForeignObject.
var hints = map[task.Reason]string{
	task.NoHealthyMember:    "check the status of the EtcdCluster and its members",
	task.StreamBroken:       "check whether the member restarted or its database is damaged",
	task.EtcdAccessDenied:   "see the condition AuthReady of the EtcdCluster, and the Secret of its spec.auth.rootCredentialsSecretRef",
	task.StoreUnreachable:   "check the store, s3.caSecretRef, s3.forcePathStyle, and the network policies for Pods of this namespace",
	task.StoreMissing:       "create the bucket",
	task.StoreFull:          "free space in the store, or keep fewer snapshots",
	task.StoreFailed:        "check s3.region, the clock of the node, and the log of the store",
	task.ForeignObject:      nameTakenHint,
	task.ReadBackDiffers:    "check the store and the connection to it: one of them corrupts data",
	task.SnapshotMissing:    "find out what deletes objects from the store",
	task.SnapshotDamaged:    "do not rely on this snapshot: take another one",
	task.KeyMissing:         "put the private key into keys.txt of the Secret in encryptionSecretRef",
	task.SnapshotTooNew:     "use etcd of the same minor version or a newer one",
	task.EtcdTooOld:         "set spec.version of the EtcdCluster to a newer patch",
	task.HistoryDiffers:     "find out what has reset the members' data, and give the schedule a new prefix",
	task.EndNotReached:      "resume the cluster, stop its clients, and pause it again",
	task.ScratchFull:        "free space on the node, which needs room for a copy of the database, or repair its disk",
	task.VerificationFailed: "do not rely on this snapshot: take another one",
}

// cloudHints replace the hints that name fields of S3.
var cloudHints = map[task.Reason]string{
	task.StoreUnreachable:  "check the store, and the network policies for Pods of this namespace",
	task.StoreMissing:      "create the bucket or container",
	task.StoreFailed:       "check the clock of the node, and the log of the store",
	task.StoreAccessDenied: "correct credentialsSecretRef or workloadIdentity, or grant the role that docs/operations/stores.md names",
}

// nameTakenHint does not depend on what is stored: a copy of a bucket, or version 0.5, leaves no sign of the earlier EtcdSnapshot.
const nameTakenHint = "it stays unchanged, and may be a backup that you can restore by its location; give new snapshots another name, " +
	`or replace metadata.name by metadata.generateName and use "kubectl create"`

// hintFor returns the hint for a failed task. The place of an EtcdSnapshot is immutable, and only that of a schedule can be corrected.
func hintFor(kind task.Kind, at v1alpha2.SnapshotLocation, reason task.Reason) string {
	hint := storeHint(at, reason)
	concernsPlace := reason == task.StoreMissing || reason == task.StoreUnreachable || reason == task.StoreFailed
	switch {
	case kind == task.Save && reason == task.SnapshotMissing:
		return "if this EtcdSnapshot came back from a backup, retention may have deleted its data since: use a newer one; otherwise " + hint
	case !concernsPlace:
		return hint
	case at.PVC != nil:
		return "check the volume, and the node or server that has it"
	case kind == task.Save:
		return hint + "; if the endpoint or bucket is wrong, correct the schedule, or create another EtcdSnapshot"
	case kind != task.Delete && kind != task.Verify:
		return hint + "; if the endpoint or bucket is wrong, correct it"
	case reason == task.StoreMissing:
		return "bring the bucket back, or delete only the EtcdSnapshot" // the operator adds how, if its deletionPolicy is Delete
	}
	return hint
}

// storeHint returns the hint for a reason. If access was denied, the hint depends on the kind of store and credentials.
func storeHint(at v1alpha2.SnapshotLocation, reason task.Reason) string {
	const permissions = "; s3:ListBucket is needed too (docs/operations/stores.md lists all permissions)"
	switch {
	case (at.Azure != nil || at.GCS != nil) && cloudHints[reason] != "":
		return cloudHints[reason]
	case reason != task.StoreAccessDenied:
		return hints[reason]
	case at.S3 == nil:
		return "correct that on the node or the server that has the volume"
	case at.S3.CredentialsSecretRef == nil:
		return "set s3.credentialsSecretRef, or give the cloud identity of s3.serviceAccountName access to the bucket" + permissions
	}
	return "correct the Secret " + at.S3.CredentialsSecretRef.Name + " of credentialsSecretRef, or give the S3 user in it access to the " +
		"bucket" + permissions
}

// maxMessage limits the length of a message with its hint. A report has room for 1024 bytes.
const maxMessage = 1000

// errorMessage returns the message for users: the error and a hint. Fetch gets no hint, because the controller of the member adds its own.
func errorMessage(kind task.Kind, at v1alpha2.SnapshotLocation, reason task.Reason, err error) string {
	text, hint := permission.Explain(err).Error(), ""
	if h := hintFor(kind, at, reason); h != "" && kind != task.Fetch && kind != task.Reach {
		hint = "; " + h
	}
	const cut = "..."
	if most := maxMessage - len(hint); len(text) > most {
		text = text[:most-len(cut)] + cut
	}
	return text + hint
}
