package plan

import (
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/plan/join"
	"github.com/cozystack/etcd-operator/internal/plan/legacy"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

// stage is a group of rules that follow each other and have one purpose.
type stage struct {
	name  string
	rules []rule
	doc   string
}

// stages and their rules are tried in order, so the order sets their priority. rule.go explains the fields. Events show the names
// of rules, so they stay. Where a name is obscure, its doc begins with the meaning.
var stages = []stage{
	{"Form the cluster", formingRules,
		"The cluster gets its identity and its first members: by bootstrap, restore, legacy adoption or recovery."},
	{"Keep the records", recordRules,
		"EtcdMembers are updated to match etcd and the volumes."},
	{"Act without a quorum", urgentRules,
		"These steps need no quorum, and some restore it. Later stages need etcd's member list."},
	{"Repair and resize", repairRules,
		"Members leave and join, and alarms are disarmed. A change in progress is finished before another one begins."},
	{"Wait until all is well", waitingRules,
		"Later stages need a cluster in which every member is healthy and no repair is pending."},
	{"Change and maintain", changeRules,
		"Members get new settings, versions and nodes, and are defragmented, one at a time. A rollout may first wait for other clusters."},
	{"Report what is left", reportRules,
		"No step is left. The message names what still differs from the spec."},
}

var formingRules = []rule{
	{name: "disabled", decide: reportDisabled, blocks: allWork, join: alsoInJoin,
		doc: "The annotation etcd-operator.cozystack.io/reconcile=disabled stops the operator for this cluster."},
	{name: "take-over", decide: legacy.Adopt, does: repairs, blocks: allWork,
		doc: "Legacy adoption: a cluster of operator 0.5 gets the records and labels of this version. Its Pods keep running, " +
			"and no other step is taken until that is complete."},
	{name: "recover", decide: recovery.Recover, does: repairs, blocks: allWork, interrupts: model.Stop | model.HandOver, mayFail: true,
		doc: "Once confirmed in spec.recovery, a new member restores the data. Then all members stop, and the new one bootstraps the " +
			"cluster. Until then, a failure, a timeout or a canceled request keeps the previous members."},
	{name: "names-taken", decide: lifecycle.ReportNamesTaken, blocks: allWork, join: alsoInJoin,
		doc: "No cluster is formed while a name that it needs belongs to an object outside the cluster."},
	{name: "copies", decide: bootstrap.DeleteCopies, does: repairs, mayFail: true, join: alsoInJoin,
		doc: "Pods and EtcdMembers that were created from a backup or an export are deleted: nothing runs with them, and they have no data."},
	{name: "retained-volumes", decide: recovery.BeginRestoreOfVolumes, does: repairs, blocks: allWork,
		doc: "A cluster that starts from volumes begins a recovery from them. Orphaned members serve until its first member is proven."},
	{name: "namesake", decide: bootstrap.AwaitPreviousCluster, blocks: allWork, join: alsoInJoin,
		doc: "Previous cluster with the same name: no cluster is formed while its objects still exist."},
	{name: "first-data", decide: bootstrap.AwaitInitialDataChoice, blocks: allWork,
		doc: "A new cluster waits for the user to choose its initial data if it or its PVCs come from a backup. It also waits if it finds " +
			"retained PVCs with its name."},
	{name: "restore", decide: bootstrap.CheckRestoreSource, blocks: allWork,
		doc: "A cluster that starts from a snapshot gets no Services and no members until the snapshot is known to be usable."},
	{name: "objects", decide: lifecycle.ApplyObjects, does: repairs, mayFail: true, join: alsoInJoin,
		doc: "Services and PodDisruptionBudget match the spec. The client Service is created once status records a majority of the voters."},
	{name: "found", decide: bootstrap.CreateInitialMembers, does: repairs, blocks: allWork,
		doc: "Founding the cluster: the names of the initial members are recorded before the first one is created. " +
			"None is created if there are members or volumes that the status does not record."},
	{name: "secure", decide: lifecycle.AwaitTrustedCAs, blocks: allWork, join: alsoInJoin,
		doc: "TLS first: no member is created or restarted until the status has the CAs that members must trust."},
	{name: "enter", decide: join.EnterCluster, does: repairs, blocks: allWork, join: onlyInJoin,
		doc: "With spec.join, no cluster is bootstrapped. The external cluster is validated, and recorded with its members."},
	{name: "protect", decide: lifecycle.AwaitProtection, blocks: allWork,
		doc: "Authentication first: with authentication enabled, a new cluster gets no member until the operator has root's credentials. " +
			"One whose clients need neither a certificate nor a password waits for its NetworkPolicy, as does a standby."},
	{name: "form", decide: bootstrap.FormCluster, does: repairs, blocks: allWork &^ room, interrupts: model.Restart,
		doc: "All initial members start at once. One that cannot start, or that rejects the operator, restarts with corrected settings. " +
			"The cluster ID is recorded once."},
}

var recordRules = []rule{
	{name: "adopt", decide: lifecycle.AdoptVolumes, does: repairs, mayFail: true, join: alsoInJoin,
		doc: "If the EtcdMember of a voter's volume is gone, it is created again. A volume that no voter uses is set aside, " +
			"as are those of a previous cluster after a restore from them."},
	{name: "recall", decide: lifecycle.RestoreRecords, does: records, mayFail: true, join: alsoInJoin,
		doc: "Restoring a lost status: the member ID and the voter role are read back from the member's PVC."},
	{name: "grant-late", decide: lifecycle.GrantLateMember, does: repairs,
		doc: "An initial member that has never served is still allowed one start on an empty volume."},
	{name: "retain-volumes", decide: lifecycle.EnsureVolumeRetention, does: records, mayFail: true, join: alsoInJoin,
		doc: "The ownerReferences of each PVC follow the retention policy. They decide whether it is deleted with the cluster."},
	{name: "record", decide: lifecycle.AlsoForSpares(lifecycle.RecordMembers), does: records, join: alsoInJoin,
		doc: "The ID and the volume of a member are recorded as soon as it responds, and before it can be promoted."},
	{name: "finish-departure", decide: lifecycle.AlsoForSpares(lifecycle.FinishDeparture), does: repairs, join: alsoInJoin,
		doc: "After etcd has removed a member, its Pod is deleted, then its volume."},
	{name: "forget-removed", decide: lifecycle.AlsoForSpares(lifecycle.ForgetRemoved), does: repairs, mayFail: true, join: alsoInJoin,
		doc: "The EtcdMember of a removed member is deleted when its Pod and volume are gone."},
}

var urgentRules = []rule{
	{name: "return-clients", decide: lifecycle.ReturnClients, does: records, mayFail: true,
		doc: "A member returns to the client Service when it is no longer slow or being defragmented, or the Service lacks a majority."},
	{name: "restart-container", decide: lifecycle.RestartContainer, does: records, interrupts: model.Restart, mayFail: true,
		doc: "A planned container restart begins once the PDB blocks drains. It is cancelled if it is no longer needed, " +
			"or another member fails."},
	{name: "add-memory", decide: lifecycle.AddMemory, does: room, interrupts: model.Restart, mayFail: true, join: alsoInJoin,
		doc: "A member that was OOM-killed or hangs gets the memory that the spec or an autoscaler requests. It is protected from rollbacks."},
	{name: "unmark-memory", decide: lifecycle.AlsoForSpares(lifecycle.UnmarkMemory), does: records, mayFail: true, join: alsoInJoin,
		doc: "That protection ends when all members have as much memory, less is requested, or no Pod can run with that much."},
	{name: "go-back", decide: lifecycle.RollBack, does: repairs,
		doc: "If a member fails to start with new settings, they are recorded as failed and rolled back on all members."},
	{name: "withdraw-recommendation", decide: lifecycle.WithdrawRecommendation, does: repairs,
		doc: "An autoscaler's recommendation is withdrawn if it fails, or if it needs a restart that is not allowed."},
	{name: "autoscale", decide: lifecycle.TakeRecommendation, does: room, join: alsoInJoin,
		doc: "An autoscaler's recommendation is recorded while all members are healthy and nothing else changes, or if one lacks memory."},
	{name: "try-again", decide: lifecycle.TryTemplateAgain, does: repairs,
		doc: "Settings that Kubernetes refused are retried after a while, or as soon as it refuses the previous settings too."},
	{name: "expand", decide: space.ExpandVolumes, does: room, mayFail: true, join: alsoInJoin,
		doc: "A volume that is smaller than spec.storage.size is expanded if its class allows that, even if its member is unhealthy."},
	{name: "grow-volumes", decide: space.GrowVolumes, does: room, mayFail: true,
		doc: "Volumes double up to spec.storage.maxSize before the database or the WAL can fill them. " +
			"They also get a changed VolumeAttributesClass."},
	{name: "rehearse", decide: lifecycle.RunStartupCheck, does: rollouts, mayFail: true,
		doc: "Startup check: before a rollout of settings that etcd may reject, etcd starts once with them, without data. Other steps continue."},
	{name: "refit", decide: join.IfSpecCompatible(lifecycle.CorrectTemplates), does: repairs, interrupts: model.Restart, join: alsoInJoin,
		doc: "Immediate update: a member that is not serving gets its new settings at once, unless it may recover with the current ones."},
	{name: "drop-spare", decide: lifecycle.DropSpare, does: repairs, interrupts: model.Stop, mayFail: true,
		doc: "A spare is removed if it blocks other work, has failed, or no longer matches the voters."},
	{name: "pause", decide: pauseMembers, does: repairs, blocks: allWork, interrupts: model.Stop,
		doc: "With replicas 0, all members stop and keep their volumes, the leader last. If that would delete data, none stops."},
	{name: "resume", decide: lifecycle.ResumeMembers, does: repairs, blocks: allWork,
		doc: "When replicas is above 0 again, all paused members start at once, before any other change."},
	{name: "reconnect", decide: lifecycle.ReconnectMembers, does: repairs, blocks: memberWork, interrupts: model.Restart,
		doc: "If a CA and certificates were deleted, and members reject the new ones, they restart one at a time, even if that interrupts the " +
			"cluster for some seconds."},
	{name: "readmit", decide: lifecycle.RestartDeniedMembers, does: repairs, blocks: plannedWork, interrupts: model.Restart,
		doc: "Regaining access: a member that rejects the operator's credentials restarts with new certificates, while all Pods are ready."},
	{name: "read-remains", decide: recovery.ReadRemains, does: repairs, mayFail: true,
		doc: "After a permanent loss of quorum, the remaining volumes are read, to show what a recovery can save."},
	{name: "prepare-recovery", decide: recovery.PrepareInAdvance, does: repairs, slot: model.ReplacementSlot, mayFail: true,
		doc: "Then a new Pod restores the newest data on a new volume. It serves no clients until a user confirms the recovery."},
	{name: "barred", decide: lifecycle.ReportAccessDenied, blocks: memberWork,
		doc: "Access denied: if no majority can be queried because members reject the operator's credentials, nothing is changed."},
	{name: "reach-outside", decide: join.ReachExternal, does: repairs, blocks: memberWork, join: onlyInJoin,
		doc: "A join waits for etcd's member list. It is complete once no external member is listed in stage Own."},
	{name: "no-member-list", decide: recovery.ReportNoMemberList, blocks: memberWork,
		doc: "Without a linearizable read of etcd's member list, the membership is not changed."},
}

var repairRules = []rule{
	{name: "readdress", decide: lifecycle.UpdatePeerURLs, does: repairs, join: alsoInJoin,
		doc: "Peer URL correction: if etcd lists a voter under a wrong peer URL, the list is updated to the URL where the voter listens."},
	{name: "restart-stuck", decide: lifecycle.RestartStuck, does: repairs, interrupts: model.Restart, mayFail: true,
		doc: "A voter that runs without serving gets one new Pod, unless it recovers first. Its clients then connect to the others."},
	{name: "relieve-leader", decide: lifecycle.RelieveLeader, does: repairs, mayFail: true,
		doc: "A leader that is far slower than a majority of the voters transfers leadership to a fast one."},
	{name: "lead-with-kept-data", decide: lifecycle.LeadWithKeptData, does: repairs, blocks: memberWork,
		doc: "A leader whose data has diverged, or is marked as diverged, transfers leadership before a new member can copy that data."},
	{name: "stranger", decide: lifecycle.RemoveUnknownMember, does: repairs, blocks: memberWork, join: alsoInJoin,
		doc: "Unknown member: if etcd lists a member without an EtcdMember, no member changes until it is removed. " +
			"The operator removes only a member that it once added, after its volume is gone and, for a voter, its Pod too."},
	{name: "lost-place", decide: join.ReportLostMembership, blocks: memberWork, join: onlyInJoin,
		doc: "Lost membership: if another tool removes members during a join, they are replaced only on request."},
	{name: "expelled", decide: lifecycle.ReplaceExpelled, does: repairs, join: alsoInJoin,
		doc: "A member that was removed from etcd without the operator is cleaned up."},
	{name: "cancel-downgrade", decide: upgrade.CancelDowngrade, does: repairs,
		doc: "A downgrade is cancelled before a member is replaced or added, or when the spec asks for another version. A downgrade that the " +
			"operator did not begin is cancelled only for a new member."},
	{name: "give-back", decide: join.GiveLeadershipBack, does: repairs, join: onlyInJoin,
		doc: "Before the managed members leave a cluster that they have joined, leadership returns to an external member."},
	{name: "remove-leaving", decide: lifecycle.RemoveLeaving, does: repairs, blocks: memberWork, join: alsoInJoin,
		doc: "A leaving member transfers leadership and is then removed from etcd."},
	{name: "withdraw", decide: join.WithdrawMembers, does: repairs, blocks: memberWork, join: onlyInJoin,
		doc: "In the stage Leave of a join, one member after the other is marked as leaving."},
	{name: "end-move", decide: lifecycle.EndMove, does: repairs,
		doc: "A move to another node is abandoned if it is no longer needed, or if the new member cannot start."},
	{name: "change-learner", decide: lifecycle.ReplaceLearner, does: repairs,
		doc: "While a voter is missing, a learner that does not start is replaced if the next one would get other settings."},
	{name: "replace-lost", decide: lifecycle.ReplaceLost, does: repairs, slot: model.ReplacementSlot, join: alsoInJoin,
		doc: "Lost members, and those that a user asks to replace, are recorded and marked as leaving: one at a time."},
	{name: "retire", decide: join.RetireExternal, does: repairs, join: onlyInJoin,
		doc: "In stage Own of a join, a managed member becomes the leader, and external members are removed after they have stopped."},
	{name: "disarm", decide: lifecycle.DisarmAlarms, does: repairs,
		doc: "CORRUPT is disarmed when its member is gone and all voters hold the same data, NOSPACE when all databases are below the quota."},
	{name: "compact", decide: space.CompactHistory, does: repairs,
		doc: "A full database is compacted regardless of the compaction options, because deleted keys use space until then. Every half hour, " +
			"members recompute their free space."},
	{name: "compact-early", decide: space.CompactEarly, does: room, mayFail: true,
		doc: "Without options.autoCompactionRetention, older revisions are compacted once 70 % of the quota is used, " +
			"if that frees space and no client compacts in time."},
	{name: "compact-for-hash", decide: space.CompactForHash, does: room, mayFail: true,
		doc: "If a member lacks the hash of the last compaction, two more revisions are compacted. " +
			"Otherwise it would read its whole database at every compact hash check."},
	{name: "defragment", decide: space.Defragment, does: repairs, interrupts: model.FullDefrag,
		doc: "If databases were full and keys have been deleted since, their space is freed in one member at a time, the leader last."},
	{name: "shrink", decide: lifecycle.ShrinkCluster, does: repairs, blocks: memberWork, join: alsoInJoin,
		doc: "If there are more members than desired, the least needed one is marked as leaving."},
	{name: "reuse-volumes", decide: recovery.ReuseVolumes, does: repairs,
		doc: "If new members get no volumes after a recovery or a restore, they reuse those of the previous members."},
	{name: "make-room", decide: space.MakeRoom, does: repairs, blocks: memberWork,
		doc: "If a quota refuses the volume of a new member, an empty volume that was set aside is deleted. Before that, all voters must be " +
			"healthy, and a comparison must have shown that their data is equal."},
	{name: "follow", decide: join.FollowAsLearner, does: repairs, blocks: memberWork, interrupts: model.Restart, join: onlyInJoin,
		doc: "During a join, new members must be compatible with the external cluster. A learner is removed before it exceeds its quota."},
	{name: "join", decide: lifecycle.BringUpNewMember, does: repairs, blocks: memberWork, join: alsoInJoin,
		doc: "Any new member (not only with spec.join) is added to etcd as a learner, started, and promoted when it has caught up."},
	{name: "await-removal", decide: lifecycle.AwaitRemoval, blocks: memberWork, join: alsoInJoin,
		doc: "While the removal of a member is refused, nothing new begins, except that the last voter gets a replacement."},
	{name: "enlist-spare", decide: lifecycle.EnlistSpare, does: repairs, blocks: memberWork,
		doc: "If a member is missing, the spare becomes an ordinary learner, which is promoted next."},
	{name: "grow", decide: lifecycle.GrowCluster, does: repairs, blocks: memberWork, join: alsoInJoin,
		doc: "If there are fewer members than desired, one more is created, with settings that a voter has run with."},
}

var waitingRules = []rule{
	{name: "disputed", decide: lifecycle.ReportDispute, blocks: plannedWork,
		doc: "If the voters' data differs and no independent majority shows which is right, a user has to decide."},
	{name: "await-replacement", decide: lifecycle.AwaitReplacement, blocks: plannedWork, join: alsoInJoin,
		doc: "If a lost member cannot be replaced yet, the reason is reported."},
	{name: "await-departure", decide: lifecycle.AwaitDeparture, blocks: plannedWork, join: alsoInJoin,
		doc: "The Pods and volumes of removed members have to be gone."},
	{name: "await-restart", decide: lifecycle.AwaitRestart, blocks: plannedWork, join: alsoInJoin,
		doc: "The operator waits for a member that has to restart, even if its old Pod is still healthy."},
	{name: "await-trial", decide: lifecycle.ReportStuckRollout, blocks: plannedWork,
		doc: "Stuck rollout: if a member fails to start with new settings and a rollback is impossible, it needs manual repair."},
	{name: "await-larger-volume", decide: space.AwaitLargerVolume, blocks: plannedWork,
		doc: "If a volume is full and cannot be expanded, the message names its member and how to have it replaced."},
	{name: "await-defragmentation", decide: space.AwaitDefragmentation, does: records, blocks: plannedWork,
		doc: "While a member is defragmented for an EtcdDefrag, it does not respond, and the operator waits. Then it records the result."},
	{name: "relieve-follower", decide: lifecycle.RelieveFollower, does: upkeep, slot: model.RolloutSlot, mayFail: true,
		doc: "A follower that stays far slower than a majority leaves the client Service. Then its container restarts."},
	{name: "corrupt", decide: lifecycle.ReportCorrupt, blocks: plannedWork,
		doc: "A CORRUPT alarm waits for a comparison of the members' data. If that shows no cause, a user has to decide."},
	{name: "await-health", decide: lifecycle.AwaitHealth, blocks: plannedWork, join: alsoInJoin,
		doc: "Every member has to be healthy and ready."},
	{name: "await-recovery", decide: recovery.Await, blocks: plannedWork,
		doc: "While a recovery is prepared, no member restarts or moves without need, and no volume expires."},
	{name: "await-objects", decide: lifecycle.AwaitObjects, blocks: rollouts | upkeep, join: alsoInJoin,
		doc: "Rejected objects and name conflicts are reported. They do not block the replacement of members."},
	{name: "await-stage", decide: join.AwaitStage, blocks: plannedWork, join: onlyInJoin,
		doc: "A join waits for a comparison of the data, for its next stage, or for the stop of an external member."},
	{name: "confirm-version", decide: upgrade.ConfirmClusterVersion, blocks: plannedWork,
		doc: "After a change of the minor version, etcd has to agree on it, and etcd converts the data of every member."},
}

var changeRules = []rule{
	{name: "downgrade", decide: upgrade.RunDowngrade, does: rollouts, blocks: plannedWork,
		doc: "For a downgrade, etcd prepares the data, then every member restarts with the older version, then etcd ends the downgrade."},
	{name: "record-template", decide: lifecycle.RecordTemplate, does: rollouts, blocks: plannedWork,
		doc: "When all members are healthy with the same settings, these are recorded as the ones to roll back to."},
	{name: "adapt", decide: lifecycle.AlsoForSpares(lifecycle.UpdateLive), does: records, mayFail: true,
		doc: "Live update: settings that need no restart are applied to running members."},
	{name: "await-expansion", decide: space.AwaitExpansion, blocks: rollouts | upkeep,
		doc: "No member restarts in the first minute of the expansion of a volume."},
	{name: "await-verdict", decide: lifecycle.AwaitStartupCheck, blocks: rollouts | upkeep,
		doc: "Waiting for the startup check: no member restarts during its first 30 seconds."},
	{name: "resize-pods", decide: lifecycle.ResizePods, does: rollouts, blocks: plannedWork, interrupts: model.Restart,
		slot: model.RolloutSlot,
		doc:  "CPU and memory change in the running Pod of one member at a time, the leader last."},
	{name: "roll", decide: lifecycle.RollMembers, does: rollouts, blocks: plannedWork, interrupts: model.Restart, slot: model.RolloutSlot,
		doc: "Settings that need a restart are applied to one member at a time, the leader last, while all members are healthy."},
	{name: "renew", decide: lifecycle.ReplaceForSettings, does: rollouts, blocks: plannedWork, slot: model.RolloutSlot,
		doc: "Settings that only a new member can have are applied by adding one and then removing an old one, the leader last."},
	{name: "move", decide: lifecycle.MoveMembers, does: upkeep, blocks: upkeep, slot: model.MoveSlot,
		doc: "A member moves if its node cannot be drained otherwise, or if too many members share a node or zone while another one is free."},
	{name: "defragment-on-request", decide: space.DefragmentOnRequest, does: upkeep, blocks: plannedWork,
		interrupts: model.RequestedDefrag, slot: model.RolloutSlot, mayFail: true,
		doc: "The member that an EtcdDefrag names is defragmented, while all members are healthy and none sends a snapshot. A leader first " +
			"transfers leadership. With more than 64 MiB of data, the member first leaves the client Service and restarts its container."},
	{name: "preflight", decide: upgrade.RunPreflight, does: rollouts, blocks: rollouts, slot: model.RolloutSlot,
		doc: "Before a change of the minor version, all checks have to pass. A snapshot is taken if a destination is known."},
	{name: "lead-for-hash", decide: space.MoveLeaderForHash, does: upkeep, mayFail: true,
		doc: "A member that reads its whole database at every compact hash check becomes the leader, if a compaction cannot help."},
	{name: "expire-volumes", decide: lifecycle.DeleteExpiredVolumes, does: upkeep,
		doc: "Volumes that were set aside are deleted after storage.replacedVolumeTTLSeconds, once the cluster has all its voters."},
	{name: "keep-spare", decide: lifecycle.KeepSpare, does: spares, mayFail: true,
		doc: "With memberReplacement.spare, a learner is added on a node without a voter. Nothing waits for it."},
}

var reportRules = []rule{
	{name: "await-node", decide: lifecycle.AwaitNode,
		doc: "In a cluster of one or two members, none restarts while its node is cordoned. The message says what that waits for."},
	{name: "refused-version", decide: upgrade.ReportRefusedVersion,
		doc: "A version that the cluster cannot change to is reported, with the next one that it can."},
	{name: "await-rehearsal", decide: lifecycle.ReportStartupCheck,
		doc: "Settings that fail the startup check are reported, and no member gets them."},
	{name: "await-volumes", decide: space.AwaitVolumes,
		doc: "Volumes that are still smaller than spec.storage.size are reported, with the reason."},
	{name: "rollout-failed", decide: lifecycle.ReportRolloutFailure,
		doc: "A failed rollout is reported, with how to retry it."},
	{name: "await-deletion", decide: lifecycle.AwaitDeletion,
		doc: "With OnDelete, the message names the Pods that have to be deleted and the members that have to be replaced by hand."},
	{name: "await-pause", decide: awaitPause,
		doc: "If pausing would lose data, that is reported, and the cluster keeps its previous size."},
	{name: "await-end", decide: lifecycle.AwaitStuckTermination,
		doc: "Stuck terminating: a removed member's remaining Pod or PVC is reported, as is a rejected cleanup Pod. Nothing waits for them."},
	{name: "await-certificates", decide: lifecycle.AwaitCertificates,
		doc: "Certificates have to match the spec. Problems that have to be repaired by hand are reported."},
	{name: "await-auth", decide: lifecycle.AwaitAuthentication,
		doc: "Authentication, users and roles have to match the spec."},
	{name: "ignored-settings", decide: lifecycle.ReportIgnoredSettings,
		doc: "A custom image, flags or environment variables that are not allowed are reported."},
}

// rules are the rules of all stages, in order.
var rules = func() (all []rule) {
	for _, s := range stages {
		all = append(all, s.rules...)
	}
	return all
}()
