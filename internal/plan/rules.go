package plan

// stage is a group of rules that follow each other and have one purpose.
type stage struct {
	name  string
	rules []rule
	doc   string
}

// stages and their rules are tried in order, and the order is the policy. rule.go explains the columns.
var stages = []stage{
	{"Form the cluster", formingRules,
		"The cluster gets its identity and its first members: as a new one, from a snapshot, by a take-over or by a recovery."},
	{"Keep the records", recordRules,
		"EtcdMembers catch up with what etcd and the volumes show."},
	{"Act without a quorum", urgentRules,
		"These steps need no quorum, and some bring it back. Later stages need etcd's member list."},
	{"Repair and resize", repairRules,
		"Members leave and join, and alarms end. A change that has begun is finished before another one begins."},
	{"Wait until all is well", waitingRules,
		"Later stages need a cluster in which every member is healthy and no repair is open."},
	{"Change and maintain", changeRules,
		"Members get new settings, versions and nodes, and are defragmented, one at a time. A rollout may first wait for other clusters."},
	{"Report what is left", reportRules,
		"No step is left. The message names what still differs from the spec."},
}

var formingRules = []rule{
	{name: "disabled", decide: reportDisabled, holds: allWork, join: alsoInJoin,
		doc: "The annotation etcd-operator.cozystack.io/reconcile=disabled stops the operator for this cluster."},
	{name: "take-over", decide: takeOver, does: repairs, holds: allWork,
		doc: "A cluster that version 0.5 of the operator created gets the records and labels of this one. Its Pods go on, and no other step " +
			"is taken before that is complete."},
	{name: "recover", decide: recoverCluster, does: repairs, holds: allWork, interrupts: Stop, mayFail: true,
		doc: "With the consent in spec.recovery, a new member gets one copy of the data. Then all members stop, and it forms the cluster " +
			"again. Until then, a failure, the deadline or a withdrawal keeps the previous members."},
	{name: "names-taken", decide: reportNameConflicts, holds: allWork, join: alsoInJoin,
		doc: "No cluster is formed while a name that it needs belongs to an object outside the cluster."},
	{name: "copies", decide: deleteCopies, does: repairs, mayFail: true, join: alsoInJoin,
		doc: "Pods and EtcdMembers that were created from a backup or an export are deleted: nothing runs with them, and they have no data."},
	{name: "namesake", decide: awaitPreviousCluster, holds: allWork, join: alsoInJoin,
		doc: "No cluster is formed while objects of a previous cluster with the same name still exist."},
	{name: "first-data", decide: askAboutFirstData, holds: allWork,
		doc: "A new cluster waits for a decision about its data if it or its volumes come from a backup, or if it has deletionProtection and " +
			"finds retained volumes of its name."},
	{name: "restore", decide: checkRestoreSource, holds: allWork,
		doc: "A cluster that starts from a snapshot gets no Services and no members until the snapshot is known to be usable."},
	{name: "objects", decide: applyObjects, does: repairs, mayFail: true, join: alsoInJoin,
		doc: "Services and PodDisruptionBudget match the spec. The client Service is created once status records a majority of the voters."},
	{name: "found", decide: createInitialMembers, does: repairs, holds: allWork,
		doc: "The names of the initial members are recorded before the first one is created. None is created if there are members or volumes " +
			"that the status does not record."},
	{name: "secure", decide: awaitTrustedCAs, holds: allWork, join: alsoInJoin,
		doc: "No member is created or changed until the CAs that it has to trust are known."},
	{name: "enter", decide: enterCluster, does: repairs, holds: allWork, join: onlyInJoin,
		doc: "With spec.join, no cluster is formed. The running one is checked, and recorded with its members."},
	{name: "protect", decide: awaitRoot, holds: allWork,
		doc: "A new cluster with authentication gets no member until the operator has root's credentials."},
	{name: "form", decide: awaitFormation, does: repairs, holds: allWork &^ room, interrupts: Restart,
		doc: "All initial members start at once. One that cannot start gets corrected settings. The cluster ID is recorded once."},
}

var recordRules = []rule{
	{name: "adopt", decide: adoptVolumes, does: repairs, mayFail: true, join: alsoInJoin,
		doc: "If the EtcdMember of a voter's volume is gone, it is created again. A volume that no voter uses is set aside."},
	{name: "recall", decide: restoreRecords, does: records, mayFail: true, join: alsoInJoin,
		doc: "If the status of a member lacks its member ID and its vote, both are restored from its volume."},
	{name: "grant-late", decide: grantLateMember, does: repairs,
		doc: "An initial member that has never served is still allowed one start on an empty volume."},
	{name: "record", decide: alsoForSpares(recordMembers), does: records, join: alsoInJoin,
		doc: "The ID and the volume of a member are recorded as soon as it answers, and before it can be promoted."},
	{name: "finish-departure", decide: alsoForSpares(finishDeparture), does: repairs, join: alsoInJoin,
		doc: "After etcd has removed a member, its Pod is deleted, then its volume."},
	{name: "forget-removed", decide: alsoForSpares(forgetRemoved), does: repairs, mayFail: true, join: alsoInJoin,
		doc: "The EtcdMember of a removed member is deleted when its Pod and volume are gone."},
}

var urgentRules = []rule{
	{name: "go-back", decide: rollBack, does: repairs,
		doc: "If a member fails to start with new settings, they are recorded as failed and rolled back on all members."},
	{name: "withdraw-recommendation", decide: withdrawRecommendation, does: repairs,
		doc: "An autoscaler's recommendation is withdrawn if it fails, or if it needs a restart that is not allowed."},
	{name: "autoscale", decide: takeRecommendation, does: room,
		doc: "An autoscaler's recommendation is recorded while nothing else changes, and all members are healthy or one lacks memory."},
	{name: "try-again", decide: retryTemplate, does: repairs,
		doc: "Settings that Kubernetes refused are retried after a while, or as soon as it refuses the previous settings too."},
	{name: "retain-volumes", decide: updateRetention, does: records, mayFail: true, join: alsoInJoin,
		doc: "Each volume is set to stay or to be deleted with the cluster, as the retention policy says."},
	{name: "expand", decide: expandVolumes, does: room, mayFail: true, join: alsoInJoin,
		doc: "A volume that is smaller than spec.storage.size is expanded if its class allows that, even if its member is unhealthy."},
	{name: "grow-volumes", decide: growVolumes, does: room, mayFail: true,
		doc: "Volumes double up to spec.storage.maxSize before the database or the log can fill them."},
	{name: "rehearse", decide: runStartupCheck, does: rollouts, mayFail: true,
		doc: "Settings that etcd may refuse get a startup check first: etcd starts once with them, without data. Other steps go on."},
	{name: "refit", decide: ifSpecFits(correctTemplates), does: repairs, interrupts: Restart, join: alsoInJoin,
		doc: "A member that does not serve gets its new settings at once, unless it may still recover with the current ones."},
	{name: "drop-spare", decide: dropSpare, does: repairs, interrupts: Stop, mayFail: true,
		doc: "A spare is removed if it is in the way or has failed, or if it no longer matches the voters."},
	{name: "pause", decide: pauseMembers, does: repairs, holds: allWork, interrupts: Stop,
		doc: "With replicas 0, all members stop and keep their volumes, the leader last. If that would delete data, none stops."},
	{name: "resume", decide: resumeMembers, does: repairs, holds: allWork,
		doc: "When replicas is above 0 again, all paused members start at once, before any other change."},
	{name: "reconnect", decide: reconnectMembers, does: repairs, holds: memberWork, interrupts: Restart,
		doc: "If a CA and certificates were deleted, and members reject the new ones, they restart one at a time, even if that interrupts the " +
			"cluster for some seconds."},
	{name: "readmit", decide: restartDeniedMembers, does: repairs, holds: plannedWork, interrupts: Restart,
		doc: "A member that rejects the operator's credentials is restarted for new certificates, while the Pods of all members are ready."},
	{name: "read-remains", decide: readRemains, does: repairs, mayFail: true,
		doc: "After a permanent loss of quorum, the remaining volumes are read, to show what a recovery can save."},
	{name: "barred", decide: reportAccessDenied, holds: memberWork,
		doc: "If no majority can be queried because members reject the operator's credentials, nothing is changed."},
	{name: "reach-outside", decide: reachOutside, does: repairs, holds: memberWork, join: onlyInJoin,
		doc: "A join waits for etcd's member list. It is complete when that has no outside member in the stage Own."},
	{name: "no-member-list", decide: reportNoMemberList, holds: memberWork,
		doc: "Without a linearizable read of etcd's member list, the membership is not changed."},
}

var repairRules = []rule{
	{name: "readdress", decide: updatePeerURLs, does: repairs, join: alsoInJoin,
		doc: "If etcd lists a voter under a wrong peer URL, the list is corrected to the URL where the voter listens."},
	{name: "stranger", decide: removeUnknownMember, does: repairs, holds: memberWork, join: alsoInJoin,
		doc: "If etcd lists a member without an EtcdMember, no member changes until it is removed. The operator removes it only if it " +
			"once added it, its volume is gone, and so is the Pod of a voter."},
	{name: "lost-place", decide: reportLostPlace, holds: memberWork, join: onlyInJoin,
		doc: "If others remove members during a join, no new one is added until a person asks for it."},
	{name: "expelled", decide: replaceExpelled, does: repairs, join: alsoInJoin,
		doc: "A member that was removed from etcd without the operator is cleaned up."},
	{name: "cancel-downgrade", decide: cancelDowngrade, does: repairs,
		doc: "A downgrade is cancelled before a member is replaced or added, or when the spec asks for another version. A downgrade that the " +
			"operator did not begin is cancelled only for a new member."},
	{name: "give-back", decide: giveLeadBack, does: repairs, join: onlyInJoin,
		doc: "Before the members leave a cluster that they have joined, an outside member gets the lead."},
	{name: "remove-leaving", decide: removeLeaving, does: repairs, holds: memberWork, join: alsoInJoin,
		doc: "A leaving member hands over leadership and is then removed from etcd."},
	{name: "withdraw", decide: withdrawMembers, does: repairs, holds: memberWork, join: onlyInJoin,
		doc: "In the stage Leave of a join, one member after the other is marked as leaving."},
	{name: "end-move", decide: endMove, does: repairs,
		doc: "A move to another node is given up if its reason is gone, or if the new member cannot start."},
	{name: "replace-lost", decide: replaceLost, does: repairs, turn: ReplacementTurn, join: alsoInJoin,
		doc: "The replacement of a lost member is recorded, then the member is marked as leaving: one at a time, within a budget."},
	{name: "retire", decide: retireOutside, does: repairs, join: onlyInJoin,
		doc: "In the stage Own of a join, a member takes the lead, and outside members are removed after they have stopped."},
	{name: "disarm", decide: disarmAlarms, does: repairs,
		doc: "CORRUPT is disarmed when its member is gone and all voters hold the same data, NOSPACE when every member has room."},
	{name: "compact", decide: compactHistory, does: repairs,
		doc: "If a database is full, its history is dropped, whatever the options say about compaction. Until then, deleted keys use space. " +
			"Every half hour, members count their free space again."},
	{name: "defragment", decide: defragment, does: repairs, interrupts: FullDefrag,
		doc: "If databases were full and keys have been deleted since, their space is freed in one member at a time, the leader last."},
	{name: "shrink", decide: removeSurplus, does: repairs, holds: memberWork, join: alsoInJoin,
		doc: "If there are more members than wanted, the least needed one is marked as leaving."},
	{name: "reuse-volumes", decide: reuseVolumes, does: repairs,
		doc: "If new members get no volumes after a recovery, they take over those of the previous members."},
	{name: "make-room", decide: makeRoom, does: repairs, holds: memberWork,
		doc: "If a quota refuses the volume of a new member, an empty volume that was set aside is deleted. Before that, all voters must be " +
			"healthy, and a comparison must have shown that their data is equal."},
	{name: "follow", decide: keepLearner, does: repairs, holds: memberWork, interrupts: Restart, join: onlyInJoin,
		doc: "During a join, new members have to fit the running cluster. A learner is removed before it outgrows its quota."},
	{name: "join", decide: bringUpJoining, does: repairs, holds: memberWork, join: alsoInJoin,
		doc: "A new member is added to etcd as a learner, started, and promoted when it has caught up."},
	{name: "await-removal", decide: awaitRemoval, holds: memberWork, join: alsoInJoin,
		doc: "While the removal of a member is refused, nothing new begins, except that the last voter gets a replacement."},
	{name: "enlist-spare", decide: enlistSpare, does: repairs, holds: memberWork,
		doc: "If a member is missing, the spare becomes an ordinary learner, which is promoted next."},
	{name: "grow", decide: addMembers, does: repairs, holds: memberWork, join: alsoInJoin,
		doc: "If there are fewer members than wanted, one more is created."},
}

var waitingRules = []rule{
	{name: "await-replacement", decide: awaitReplacement, holds: plannedWork, join: alsoInJoin,
		doc: "If a lost member cannot be replaced yet, the reason is reported."},
	{name: "await-departure", decide: awaitDeparture, holds: plannedWork, join: alsoInJoin,
		doc: "The Pods and volumes of removed members have to be gone."},
	{name: "await-restart", decide: awaitRestart, holds: plannedWork, join: alsoInJoin,
		doc: "The operator waits for a member that has to restart, even if its old Pod is still healthy."},
	{name: "await-trial", decide: reportStuckRollout, holds: plannedWork,
		doc: "If a member fails to start with new settings and a rollback is impossible, it has to be repaired by hand."},
	{name: "await-larger-volume", decide: awaitLargerVolume, holds: plannedWork,
		doc: "If a volume is full and cannot be expanded, the message names its member and how to have it replaced."},
	{name: "await-defragmentation", decide: awaitDefragmentation, does: records, holds: plannedWork,
		doc: "While a member is defragmented for an EtcdDefrag, it does not answer, and the operator waits. Then it records the result."},
	{name: "await-health", decide: awaitHealth, holds: plannedWork, join: alsoInJoin,
		doc: "Every member has to be healthy and ready."},
	{name: "await-recovery", decide: awaitRecovery, holds: plannedWork,
		doc: "While a recovery is prepared, no member restarts or moves without need, and no volume expires."},
	{name: "await-objects", decide: awaitObjects, holds: rollouts | upkeep, join: alsoInJoin,
		doc: "Objects that Kubernetes refuses are reported, and so are objects of others that have a needed name. Members are still replaced " +
			"without them."},
	{name: "await-stage", decide: awaitStage, holds: plannedWork, join: onlyInJoin,
		doc: "A join waits for a comparison of the data, for its next stage, or for the stop of an outside member."},
	{name: "corrupt", decide: reportCorrupt, holds: plannedWork,
		doc: "A CORRUPT alarm waits for a comparison of the members' data. If that shows no cause, a person has to decide."},
	{name: "confirm-version", decide: awaitClusterVersion, holds: plannedWork,
		doc: "After a change of the minor version, etcd has to agree on it, and etcd converts the data of every member."},
}

var changeRules = []rule{
	{name: "downgrade", decide: runDowngrade, does: rollouts, holds: plannedWork,
		doc: "For a downgrade, etcd prepares the data, then every member restarts with the older version, then etcd ends the downgrade."},
	{name: "record-template", decide: recordTemplate, does: rollouts, holds: plannedWork,
		doc: "When all members are healthy with the same settings, these are recorded as the ones to roll back to."},
	{name: "adapt", decide: alsoForSpares(updateLive), does: records, mayFail: true,
		doc: "Settings that need no restart are applied to running members."},
	{name: "await-expansion", decide: awaitExpansion, holds: rollouts | upkeep,
		doc: "No member restarts in the first minute of the expansion of a volume."},
	{name: "await-verdict", decide: awaitStartupCheck, holds: rollouts | upkeep,
		doc: "No member restarts in the first 30 seconds of a startup check."},
	{name: "resize-pods", decide: resizePods, does: rollouts, holds: plannedWork, interrupts: Restart, turn: RolloutTurn,
		doc: "CPU and memory change in the running Pod of one member at a time, the leader last."},
	{name: "roll", decide: rollMembers, does: rollouts, holds: plannedWork, interrupts: Restart, turn: RolloutTurn,
		doc: "Settings that need a restart are applied to one member at a time, the leader last, while all members are healthy."},
	{name: "renew", decide: renewMembers, does: rollouts, holds: plannedWork, turn: RolloutTurn,
		doc: "Settings that only a new member can have are applied by adding one and then removing an old one, the leader last."},
	{name: "move", decide: moveMembers, does: upkeep, turn: MoveTurn,
		doc: "A member moves if its node cannot be drained otherwise, or if too many members share a node or zone while another one is free."},
	{name: "defragment-on-request", decide: defragmentOnRequest, does: upkeep, holds: rollouts | upkeep,
		interrupts: RequestedDefrag, mayFail: true,
		doc: "The member that an EtcdDefrag names is defragmented, while all members are healthy and none sends a snapshot. A leader hands " +
			"over first."},
	{name: "preflight", decide: prepareVersionChange, does: rollouts, holds: rollouts, turn: RolloutTurn,
		doc: "Before a change of the minor version, all checks have to pass. A snapshot is taken if a destination is known."},
	{name: "expire-volumes", decide: deleteExpiredVolumes, does: upkeep,
		doc: "Volumes that were set aside are deleted after storage.replacedVolumeTTLSeconds, once the cluster has all its voters."},
	{name: "keep-spare", decide: keepSpare, does: spares, mayFail: true,
		doc: "With memberReplacement.spare, a learner is added on a node without a voter. Nothing waits for it."},
}

var reportRules = []rule{
	{name: "await-node", decide: awaitNode,
		doc: "In a cluster of one or two members, none restarts while its node is cordoned. The message says what that waits for."},
	{name: "refused-version", decide: reportRefusedVersion,
		doc: "A version that the cluster cannot change to is reported, with the next one that it can."},
	{name: "await-rehearsal", decide: reportStartupCheck,
		doc: "Settings that fail the startup check are reported, and no member gets them."},
	{name: "await-volumes", decide: awaitVolumes,
		doc: "Volumes that are still smaller than spec.storage.size are reported, with the reason."},
	{name: "rollout-failed", decide: reportRolloutFailure,
		doc: "Settings that failed are reported, with what leads to a retry."},
	{name: "await-deletion", decide: awaitDeletion,
		doc: "With OnDelete, the message names the Pods that have to be deleted and the members that have to be replaced by hand."},
	{name: "await-pause", decide: awaitPause,
		doc: "If pausing would lose data, that is reported, and the cluster keeps its previous size."},
	{name: "await-end", decide: awaitEnd,
		doc: "If the Pod of a removed member does not stop, or its volume remains, that is reported. Nothing waits for it."},
	{name: "await-certificates", decide: awaitCertificates,
		doc: "Certificates have to match the spec. Problems that have to be repaired by hand are reported."},
	{name: "await-auth", decide: awaitAuthentication,
		doc: "Authentication, users and roles have to match the spec."},
	{name: "ignored-settings", decide: reportIgnoredSettings,
		doc: "An own image, flags or variables that members may not get are reported."},
}

// rules are the rules of all stages, in order.
var rules = func() (all []rule) {
	for _, s := range stages {
		all = append(all, s.rules...)
	}
	return all
}()
