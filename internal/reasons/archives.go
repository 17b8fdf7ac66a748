package reasons

// archives explains the reasons of the condition Archiving, and of the Events about archivers.
var archives = []Reason{
	{Following, "Every change is archived, and can be restored.", ""},
	{ArchiverStarting, "The archiver is starting, or is catching up with the cluster.", ""},
	{SnapshotNeeded, "Changes are archived, but this timeline has no snapshot whose key is present and whose version can be read.", ""},
	{SnapshotNotListed, "A snapshot is complete, but the store does not list it. The operator takes another one every 15 minutes.",
		"Look for a lifecycle rule, or for `//` or `./` in the key of `spec.destination`."},
	{PrefixShared, "Another cluster writes to the same prefix. Neither deletes the other's data, but restores need a timeline.",
		"Give one of the schedules another prefix."},
	{PrefixOfOriginal, "The schedule was copied from another namespace, and still has the original's prefix. Nothing is written there.",
		"[Choose another prefix](../operations/velero.md#copy-a-namespace)."},
	{ClockAhead, "The last segment has a time in the future, and new changes get that time too.",
		"Correct the clocks of the nodes. Restore points of that period by their revision."},
	{GapOpen, "The archiver has missed changes. Later ones can be restored once the next snapshot is complete.", ""},
	{ArchiveBehind, "The store lacks changes that are older than the period and 20 seconds.", "Check the speed of the store."},
	{ArchiverSilent, "The archiver does not answer the operator. A second one starts.",
		"If that lasts, let the operator reach port 8080 of the Pod."},
	{ArchiverFailing, "The Pod of an archiver does not start, or keeps ending.", "See the message, and the log of the Pod."},
	{ArchiverRefused, "Kubernetes refuses the Pod of an archiver.", "Correct the cause that the message quotes."},
	{EtcdTooOld, "The members run a patch of etcd whose watches lose or repeat changes.", "Raise `spec.version` of the cluster."},
	{HistoryDiffers, "The cluster has the ID of the timeline, but other data, as after a rollback of its volumes.",
		"Give the schedule another prefix in `spec.destination`."},
	{ProofFailed, "A snapshot and the archived changes do not give the next snapshot.",
		"See [continuous backup](../operations/continuous-backup.md#when-archiving-fails)."},
	{PruningFailed, "Expired changes cannot be deleted. The operator tries again every five minutes.", "See the cause in the message."},
	{Sealing, "The cluster is paused. The operator checks whether the archive has all its writes.", ""},
	{Sealed, "The cluster is paused, and the archive has an end record.", ""},
	{EndNotReached, "The members have stopped with writes that the archive may lack. Their volumes have them.",
		"For an end record, resume the cluster, stop its clients, and pause it again."},
	{EndUnknown, "Too few volumes of the paused cluster could be read for an end record.", "See the cause in the message."},
	{TurnedOff, "`spec.continuous` was removed. The archive expires with its snapshots.", ""},

	// Events.
	{ArchiverStarted, "The Pod of an archiver was created.", ""},
	{ArchiverStopped, "The Pod of an archiver was deleted.", ""},
}
