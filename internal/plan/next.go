package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

// etcdDelay is how long to wait before the next pass if etcd is about to finish something.
const etcdDelay = 200 * time.Millisecond

type rule struct {
	name   string
	doc    string
	decide func(Cluster) (Decision, bool)
}

// optionalRules are the rules whose steps may fail without stopping the others. For example, a quota that refuses a Service must not keep
// the operator from replacing a lost member.
var optionalRules = []string{
	"copies", "objects", "adopt", "recall", "forget-removed", "retain-volumes", "expand", "rehearse", "defragment-on-request",
	"read-remains", "drop-spare", "grow-volumes",
}

// WithoutStep returns c with the step of d recorded as refused, so that Next decides without it. It returns false if the step cannot be
// skipped: its rule is not one of optionalRules, or the cluster has not formed. A recovery decides by itself what follows from a refusal.
func WithoutStep(c Cluster, d Decision, why string) (Cluster, bool) {
	c.RefusedSteps = append(slices.Clone(c.RefusedSteps), RefusedStep{d.Step, d.Message + ": " + why})
	return c, d.Rule == "recover" || c.isFormed() && slices.Contains(optionalRules, d.Rule)
}

// stage is a group of rules that follow each other and have one purpose.
type stage struct {
	name  string
	rules []rule
	doc   string
}

// stages and their rules are tried in order, and the first rule that returns a decision wins. The order is the policy: a rule that waits
// holds back all later ones.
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
	{"disabled", "The annotation etcd-operator.cozystack.io/reconcile=disabled stops the operator for this cluster.", reportDisabled},
	{"take-over", "A cluster that version 0.5 of the operator created gets the records and labels of this one. Its Pods go on, and no " +
		"other step is taken before that is complete.", takeOver},
	{"recover", "With the consent in spec.recovery, a new member gets one copy of the data. Then all members stop, and it forms the " +
		"cluster again. Until then, a failure, the deadline or a withdrawal keeps the previous members.", recoverCluster},
	{"names-taken", "No cluster is formed while a name that it needs belongs to an object outside the cluster.", reportNameConflicts},
	{"copies", "Pods and EtcdMembers that were created from a backup or an export are deleted: nothing runs with them, and they have no data.",
		deleteCopies},
	{"namesake", "No cluster is formed while objects of a previous cluster with the same name still exist.", awaitPreviousCluster},
	{"first-data", "A new cluster waits for a decision about its data if it or its volumes come from a backup, or if it has " +
		"deletionProtection and finds retained volumes of its name.", askAboutFirstData},
	{"restore", "A cluster that starts from a snapshot gets no Services and no members until the snapshot is known to be usable.",
		checkRestoreSource},
	{"objects", "Services and PodDisruptionBudget match the spec. The client Service is created once status records a majority of the voters.",
		applyObjects},
	{"found", "The names of the initial members are recorded before the first one is created. None is created if there are members or " +
		"volumes that the status does not record.",
		createInitialMembers},
	{"secure", "No member is created or changed until the CAs that it has to trust are known.", awaitTrustedCAs},
	{"enter", "With spec.join, no cluster is formed. The running one is checked, and recorded with its members.", enterCluster},
	{"protect", "A new cluster with authentication gets no member until the operator has root's credentials.", awaitRoot},
	{"form", "All initial members start at once. One that cannot start gets corrected settings. The cluster ID is recorded once.",
		awaitFormation},
}

var recordRules = []rule{
	{"adopt", "If the EtcdMember of a voter's volume is gone, it is created again. A volume that no voter uses is set aside.", adoptVolumes},
	{"recall", "If the status of a member lacks its member ID and its vote, both are restored from its volume.", restoreRecords},
	{"grant-late", "An initial member that has never served is still allowed one start on an empty volume.", grantLateMember},
	{"record", "The ID and the volume of a member are recorded as soon as it answers, and before it can be promoted.",
		alsoForSpares(recordMembers)},
	{"finish-departure", "After etcd has removed a member, its Pod is deleted, then its volume.", alsoForSpares(finishDeparture)},
	{"forget-removed", "The EtcdMember of a removed member is deleted when its Pod and volume are gone.", alsoForSpares(forgetRemoved)},
}

var urgentRules = []rule{
	{"go-back", "If a member fails to start with new settings, they are recorded as failed and rolled back on all members.", rollBack},
	{"withdraw-recommendation", "An autoscaler's recommendation is withdrawn if it fails, or if it needs a restart that is not allowed.",
		withdrawRecommendation},
	{"autoscale", "An autoscaler's recommendation is recorded while nothing else changes, and all members are healthy or one lacks memory.",
		takeRecommendation},
	{"try-again", "Settings that Kubernetes refused are retried after a while, or as soon as it refuses the previous settings too.",
		retryTemplate},
	{"retain-volumes", "Each volume is set to stay or to be deleted with the cluster, as the retention policy says.", updateRetention},
	{"expand", "A volume that is smaller than spec.storage.size is expanded if its class allows that, even if its member is unhealthy.",
		expandVolumes},
	{"grow-volumes", "Volumes double up to spec.storage.maxSize before the database or the log can fill them.", growVolumes},
	{"rehearse", "Settings that etcd may refuse get a startup check first: etcd starts once with them, without data. Other steps go on.",
		runStartupCheck},
	{"refit", "A member that does not serve gets its new settings at once, unless it may still recover with the current ones.",
		ifSpecFits(correctTemplates)},
	{"drop-spare", "A spare is removed if it is in the way or has failed, or if it no longer matches the voters.", dropSpare},
	{"pause", "With replicas 0, all members stop and keep their volumes, the leader last. If that would delete data, none stops.",
		pauseMembers},
	{"resume", "When replicas is above 0 again, all paused members start at once, before any other change.", resumeMembers},
	{"reconnect", "If a CA and certificates were deleted, and members reject the new ones, they restart one at a time, even if that " +
		"interrupts the cluster for some seconds.", reconnectMembers},
	{"readmit", "A member that rejects the operator's credentials is restarted for new certificates, while the Pods of all members are ready.",
		restartDeniedMembers},
	{"read-remains", "After a permanent loss of quorum, the remaining volumes are read, to show what a recovery can save.", readRemains},
	{"barred", "If no majority can be queried because members reject the operator's credentials, nothing is changed.", reportAccessDenied},
	{"reach-outside", "A join waits for etcd's member list. It is complete when that has no outside member in the stage Own.", reachOutside},
	{"no-member-list", "Without a linearizable read of etcd's member list, the membership is not changed.", reportNoMemberList},
}

var repairRules = []rule{
	{"readdress", "If etcd lists a voter under a wrong peer URL, the list is corrected to the URL where the voter listens.", updatePeerURLs},
	{"stranger", "If etcd lists a member without an EtcdMember, no later rule applies until it is removed. The operator removes it only " +
		"if it once added it, its volume is gone, and so is the Pod of a voter.",
		removeUnknownMember},
	{"lost-place", "If others remove members during a join, no new one is added until a person asks for it.", reportLostPlace},
	{"expelled", "A member that was removed from etcd without the operator is cleaned up.", replaceExpelled},
	{"cancel-downgrade", "A downgrade is cancelled before a member is replaced or added, or when the spec asks for another version. A " +
		"downgrade that the operator did not begin is cancelled only for a new member.", cancelDowngrade},
	{"give-back", "Before the members leave a cluster that they have joined, an outside member gets the lead.", giveLeadBack},
	{"remove-leaving", "A leaving member hands over leadership and is then removed from etcd.", removeLeaving},
	{"withdraw", "In the stage Leave of a join, one member after the other is marked as leaving.", withdrawMembers},
	{"end-move", "A move to another node is given up if its reason is gone, or if the new member cannot start.", endMove},
	{"replace-lost", "The replacement of a lost member is recorded, then the member is marked as leaving: one at a time, within a budget.",
		replaceLost},
	{"retire", "In the stage Own of a join, a member takes the lead, and outside members are removed after they have stopped.", retireOutside},
	{"disarm", "CORRUPT is disarmed when its member is gone and all voters hold the same data, NOSPACE when every member has room.",
		disarmAlarms},
	{"compact", "If a database is full, its history is dropped, whatever the options say about compaction. Until then, " +
		"deleted keys use space. Every half hour, members count their free space again.", compactHistory},
	{"defragment", "If databases were full and keys have been deleted since, their space is freed in one member at a time, the leader last.",
		defragment},
	{"shrink", "If there are more members than wanted, the least needed one is marked as leaving.", removeSurplus},
	{"reuse-volumes", "If new members get no volumes after a recovery, they take over those of the previous members.", reuseVolumes},
	{"make-room", "If a quota refuses the volume of a new member, an empty volume that was set aside is deleted. Before that, all " +
		"voters must be healthy, and a comparison must have shown that their data is equal.", makeRoom},
	{"follow", "During a join, new members have to fit the running cluster. A learner is removed before it outgrows its quota.", keepLearner},
	{"join", "A new member is added to etcd as a learner, started, and promoted when it has caught up.", bringUpJoining},
	{"await-removal", "While the removal of a member is refused, nothing new begins, except that the last voter gets a replacement.",
		awaitRemoval},
	{"enlist-spare", "If a member is missing, the spare becomes an ordinary learner, which is promoted next.", enlistSpare},
	{"grow", "If there are fewer members than wanted, one more is created.", addMembers},
}

var waitingRules = []rule{
	{"await-replacement", "If a lost member cannot be replaced yet, the reason is reported.", awaitReplacement},
	{"await-departure", "The Pods and volumes of removed members have to be gone.", awaitDeparture},
	{"await-restart", "The operator waits for a member that has to restart, even if its old Pod is still healthy.", awaitRestart},
	{"await-trial", "If a member fails to start with new settings and a rollback is impossible, it has to be repaired by hand.",
		reportStuckRollout},
	{"await-larger-volume", "If a volume is full and cannot be expanded, the message names its member and how to have it replaced.",
		awaitLargerVolume},
	{"await-defragmentation", "While a member is defragmented for an EtcdDefrag, it does not answer, and the operator waits. Then it " +
		"records the result.",
		awaitDefragmentation},
	{"await-health", "Every member has to be healthy and ready.", awaitHealth},
	{"await-recovery", "While a recovery is prepared, no member restarts or moves without need, and no volume expires.", awaitRecovery},
	{"await-objects", "Objects that Kubernetes refuses are reported, and so are objects of others that have a needed name. Members are " +
		"still replaced without them.", awaitObjects},
	{"await-stage", "A join waits for a comparison of the data, for its next stage, or for the stop of an outside member.", awaitStage},
	{"corrupt", "A CORRUPT alarm waits for a comparison of the members' data. If that shows no cause, a person has to decide.",
		reportCorrupt},
	{"confirm-version", "After a change of the minor version, etcd has to agree on it, and etcd converts the data of every member.",
		awaitClusterVersion},
}

var changeRules = []rule{
	{"downgrade", "For a downgrade, etcd prepares the data, then every member restarts with the older version, then etcd ends the downgrade.",
		runDowngrade},
	{"record-template", "When all members are healthy with the same settings, these are recorded as the ones to roll back to.",
		recordTemplate},
	{"adapt", "Settings that need no restart are applied to running members.", alsoForSpares(updateLive)},
	{"await-expansion", "No member restarts in the first minute of the expansion of a volume.", awaitExpansion},
	{"await-verdict", "No member restarts in the first 30 seconds of a startup check.", awaitStartupCheck},
	{"resize-pods", "CPU and memory change in the running Pod of one member at a time, the leader last.", resizePods},
	{"roll", "Settings that need a restart are applied to one member at a time, the leader last, while all members are healthy.",
		rollMembers},
	{"renew", "Settings that only a new member can have are applied by adding one and then removing an old one, the leader last.",
		renewMembers},
	{"move", "A member moves if its node cannot be drained otherwise, or if too many members share a node or zone while another one is free.",
		moveMembers},
	{"defragment-on-request", "The member that an EtcdDefrag names is defragmented, while all members are healthy and none sends a " +
		"snapshot. A leader hands over first.", defragmentOnRequest},
	{"preflight", "Before a change of the minor version, all checks have to pass. A snapshot is taken if a destination is known.",
		prepareVersionChange},
	{"expire-volumes", "Volumes that were set aside are deleted after storage.replacedVolumeTTLSeconds, once the cluster has all its voters.",
		deleteExpiredVolumes},
	{"keep-spare", "With memberReplacement.spare, a learner is added on a node without a voter. Nothing waits for it.", keepSpare},
}

var reportRules = []rule{
	{"await-node", "In a cluster of one or two members, none restarts while its node is cordoned. The message says what that waits for.",
		awaitNode},
	{"refused-version", "A version that the cluster cannot change to is reported, with the next one that it can.", reportRefusedVersion},
	{"await-rehearsal", "Settings that fail the startup check are reported, and no member gets them.", reportStartupCheck},
	{"await-volumes", "Volumes that are still smaller than spec.storage.size are reported, with the reason.", awaitVolumes},
	{"rollout-failed", "Settings that failed are reported, with what leads to a retry.", reportRolloutFailure},
	{"await-deletion", "With OnDelete, the message names the Pods that have to be deleted and the members that have to be replaced by hand.",
		awaitDeletion},
	{"await-pause", "If pausing would lose data, that is reported, and the cluster keeps its previous size.", awaitPause},
	{"await-end", "If the Pod of a removed member does not stop, or its volume remains, that is reported. Nothing waits for it.", awaitEnd},
	{"await-certificates", "Certificates have to match the spec. Problems that have to be repaired by hand are reported.", awaitCertificates},
	{"await-auth", "Authentication, users and roles have to match the spec.", awaitAuthentication},
	{"ignored-settings", "An own image, flags or variables that members may not get are reported.", reportIgnoredSettings},
}

// rules are the rules of all stages, in order.
var rules = func() (all []rule) {
	for _, s := range stages {
		all = append(all, s.rules...)
	}
	return all
}()

// Next returns the decision of the first rule that has one.
func Next(c Cluster) Decision {
	if c.Want == 0 && c.SizeBeforePause > 0 && pauseObstacle(c) != "" {
		c.Want, c.cannotPause = c.SizeBeforePause, true
	}
	if c.Spare.IsReady() {
		c.Members = withVanishedLost(c.Members)
	}
	d := inTurn(c, firstDecision(c))
	if spare, ok := c.Spare.Current(); ok && !spare.Down {
		d.Recheck = min(d.Recheck, spareRecheck)
	}
	return d
}

func firstDecision(c Cluster) Decision {
	active := ordinaryRules
	if c.Join != nil {
		active = rulesDuringJoin
	}
	for _, r := range active {
		if d, ok := r.decide(c); ok && !c.wasRefused(d.Step) {
			d.Rule = r.name
			return d
		}
	}
	return Decision{Step: Nothing{}, Rule: "steady", Status: pass.Ready, Reason: "AsDesired",
		Message: desiredMessage(c) + alarmNote(c) + copiedVolumesNote(c) + retainedVolumesNote(c), Recheck: pass.IdleDelay}
}

// takeStep returns a decision to take s and to look again at once.
func takeStep(s Step, reason, message string) (Decision, bool) {
	return Decision{Step: s, Status: pass.Progressing, Reason: reason, Message: message, Recheck: pass.Immediately}, true
}

// askEtcd returns a decision to take a step that etcd may refuse for a while, and to look again after etcdDelay.
func askEtcd(s Step, reason, message string) (Decision, bool) {
	return Decision{Step: s, Status: pass.Progressing, Reason: reason, Message: message, Recheck: etcdDelay}, true
}

func waitFor(reason, message string, recheck time.Duration) (Decision, bool) {
	return Decision{Step: Nothing{}, Status: pass.Waiting, Reason: reason, Message: message, Recheck: recheck}, true
}

// waitForInvariant returns a decision to wait because refusal forbids a step.
func waitForInvariant(reason, message string, refusal Refusal, recheck time.Duration) (Decision, bool) {
	d, ok := waitFor(reason, message, recheck)
	d.Refusal = refusal
	return d, ok
}

// stall returns a decision to wait until a person acts.
func stall(reason, message string) (Decision, bool) {
	return Decision{Step: Nothing{}, Status: pass.Stalled, Reason: reason, Message: message, Recheck: pass.RepairDelay}, true
}

func noDecision() (Decision, bool) { return Decision{}, false }

// AwaitEtcd turns the decision for a step that etcd did not accept into one that waits for etcd.
func AwaitEtcd(d Decision, why string) Decision {
	again := etcdDelay
	if _, moves := d.Step.(MoveLeader); moves {
		again = pass.RepairDelay
	}
	return Decision{Step: Nothing{}, Rule: d.Rule, Status: pass.Waiting, Reason: d.Reason, Recheck: again,
		Message: fmt.Sprintf("%s: etcd has not accepted this change yet: %s", d.Message, why), Refusal: Refusal{"AcceptedByEtcd", why}}
}

// AwaitRepair turns the decision for a step that failed into one that waits until the step succeeds.
func AwaitRepair(d Decision, why string) Decision {
	return Decision{
		Step: Nothing{}, Rule: d.Rule, Status: pass.Waiting, Reason: d.Reason, Message: d.Message + ": " + why, Recheck: pass.RepairDelay,
	}
}

// NeedsAttention reports whether d deserves a warning although the situation may pass by itself.
func (d Decision) NeedsAttention() bool {
	switch d.Reason {
	case "QuorumLost", "ClusterUnreachable", "BootstrapFailed", "ReplacementRefused", "ReplacementBudgetSpent", "MemberFailing",
		"AuthRequiredNotConfigured", "StandbyBehind", reasonRestoreFailed:
		return true
	}
	return false
}
