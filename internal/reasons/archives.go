package reasons

// archives explains the reasons of the condition Archiving, and of the Events about archivers.
var archives = []Reason{
	{"Following", "Every change is archived, and can be restored.", ""},
	{"ArchiverStarting", "The archiver is starting, or is catching up with the cluster.", ""},
	{"SnapshotNeeded",
		"Changes are archived, but this timeline has no base snapshot that can be decrypted and read by this etcd version.", ""},
	{"SnapshotNotListed", "A snapshot is complete, but the store does not list it. The operator takes another one every 15 minutes.",
		"Look for a lifecycle rule, or for `//` or `./` in the key of `spec.destination`."},
	{"PrefixShared", "Another cluster writes to the same prefix. Neither deletes the other's data, but a restore must name its timeline.",
		"Give one of the schedules another prefix."},
	{"PrefixOfOriginal", "The schedule was copied from another namespace, and still has the original's prefix. Nothing is written there.",
		"[Choose another prefix](../operations/velero.md#copy-a-namespace)."},
	{"ClockAhead", "The last segment has a future timestamp, which new changes inherit.",
		"Correct the clocks of the nodes. To restore to a point in that period, specify its revision instead of its time."},
	{"GapOpen", "The archiver has missed changes. Later ones can be restored once the next snapshot is complete.", ""},
	{"ArchiveBehind", "The archive lags by more than its period plus 20 seconds.", "Check the latency of the object store."},
	{"ArchiverSilent", "The archiver is unreachable for the operator, which starts a second one.",
		"If this continues, allow the operator to reach port 8080 of the Pod."},
	{"ArchiverFailing", "An archiver Pod does not start, or keeps exiting.", "See the message, and the container log."},
	{"ArchiverRefused", "Kubernetes refuses an archiver Pod.", "Correct the cause that the message quotes."},
	{"EtcdTooOld", "The members run an etcd release whose watches lose or repeat changes.", "Raise `spec.version` of the cluster."},
	{"HistoryDiffers", "The cluster has the timeline's cluster ID but different data, for example after a rollback of its volumes.",
		"Give the schedule another prefix in `spec.destination`."},
	{"ProofFailed", "Archive verification failed: replaying the archive does not reproduce the next snapshot.",
		"See [continuous backup](../operations/continuous-backup.md#when-archiving-fails)."},
	{"PruningFailed", "Expired changes cannot be deleted. The operator tries again every five minutes.", "See the cause in the message."},
	{"Sealing", "The cluster is paused. The operator checks whether the archive has all its writes.", ""},
	{"Sealed", "The cluster is paused, and the archive has an end record: it contains every write.", ""},
	{"EndNotReached", "The members have stopped with writes that the archive may lack. Their volumes have them.",
		"To get an end record, resume the cluster, stop its clients, and pause it again."},
	{"EndUnknown", "Too few volumes of the paused cluster could be read to seal the archive.", "See the cause in the message."},
	{"TurnedOff", "`spec.continuous` was removed. The archive expires with its snapshots.", ""},

	// Events.
	{"ArchiverStarted", "An archiver Pod was created.", ""},
	{"ArchiverStopped", "An archiver Pod was deleted.", ""},
}
