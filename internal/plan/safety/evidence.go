package safety

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Remediation is how a failed member is repaired.
type Remediation int

const (
	// Heals: the member recovers by itself, or when its environment is repaired. It is never replaced for this failure.
	Heals Remediation = iota
	// Replace: a new member takes its place.
	Replace
)

// Evidence is a class of member failures, with its consequences. It concerns only the failed member: MayRemove decides whether the cluster
// can do without it.
type Evidence struct {
	Reason      string // as in status.failure.reason of the EtcdMember
	Doc         string
	Remediation Remediation
	Damage      model.Damage
	// Grace is how long the failure has to last before the member is replaced. If ByNode is set,
	// spec.memberReplacement.nodeLossGracePeriodSeconds applies instead.
	Grace  time.Duration
	ByNode bool
	// Times is how many times in a row etcd has to exit for this reason before the member is replaced, unless one exit is proof.
	Times int
	// RestartFirst means that the member is replaced only if a restart has not helped. Package lifecycle decides that.
	RestartFirst bool
	// Compared means that a comparison of the data has to find, after the failure, that a majority of the voters agrees.
	Compared bool
	// Unheard means that the member is replaced only if the leader cannot reach it either.
	Unheard bool
	// WhileServing means that the failure counts even if the member responds. A response clears any other failure.
	WhileServing bool
	// Definite means that the failure is permanent. If the member has new settings, they are rolled back soon.
	Definite bool
	// External means that the cause is outside the member. Settings are not rolled back for it.
	External bool
	// ByPlacement means that the cause is the member's scheduling constraints. Settings are rolled back only if they changed those.
	ByPlacement bool
	// MayBeInfraFault means that the cause may be in the environment, which would affect a new member too. Replacements for such failures
	// begin at least ReplacementPace apart.
	MayBeInfraFault bool
}

// repeatedCrashes is how many times in a row etcd has to crash for the same reason with the same data before that counts as proof.
const repeatedCrashes = 2

// EvidenceClasses are all known failures of a member. A failure that is not listed never leads to a replacement.
var EvidenceClasses = []Evidence{
	{Reason: reasons.VolumeMissing, Remediation: Replace, Damage: model.DataLost,
		Doc: "The PersistentVolumeClaim is gone, or another one has its name."},
	{
		Reason: reasons.VolumeTerminating, Remediation: Replace, External: true, WhileServing: true,
		Doc: "The PersistentVolumeClaim was deleted. Kubernetes removes it as soon as the Pod stops.",
	},
	{Reason: reasons.VolumeLost, Remediation: Replace, Damage: model.DataLost,
		Doc: "The PersistentVolume behind the PVC is gone (phase Lost)."},
	{
		Reason: reasons.MemoryLost, Remediation: Replace, Damage: model.DataLost, Doc: "The member kept its data in memory, and its Pod is gone.",
	},
	{
		Reason: reasons.DataLost, Remediation: Replace, Damage: model.DataLost,
		Doc: "The launcher found the volume empty, or without etcd's WAL (exit code 42).",
	},
	{
		Reason: reasons.ForeignData, Remediation: Replace, Damage: model.DataLost,
		Doc: "The launcher found the data of another member or volume, or data of unknown origin (exit code 41).",
	},
	{
		Reason: reasons.CorruptLog, Remediation: Replace, Damage: model.DataLost, Times: repeatedCrashes,
		Doc: "etcd cannot read its WAL, or a part of it is missing. One crash is enough if a checksum, the other " +
			"members or the launcher (exit code 47) prove the damage.",
	},
	{
		Reason: reasons.CorruptDatabase, Remediation: Replace, Damage: model.DataLost, Times: repeatedCrashes,
		Doc: "etcd cannot read its database. One crash is enough if both copies of the file's header are invalid.",
	},
	{
		Reason: reasons.DataInconsistent, Remediation: Replace, Damage: model.DataLost, Times: repeatedCrashes, Compared: true,
		Doc: "When the member started, etcd found that its data differs from that of its peers, and a majority of the voters has identical data.",
	},
	{
		Reason: reasons.DataDiverged, Remediation: Replace, Damage: model.DataLost, WhileServing: true,
		Doc: "A comparison found that a majority of the voters has identical data, and that this member's data differs.",
	},
	{
		Reason: reasons.MembershipMoved, Remediation: Replace, Damage: model.DataLost, Times: repeatedCrashes,
		Doc: "Members have joined or left before this one started for the first time. Its member list is out of date, so etcd does not start.",
	},
	{
		Reason: reasons.PeerURLMismatch, Remediation: Replace, Damage: model.DataLost, Times: repeatedCrashes,
		Doc: "etcd lists the joining member under another peer URL.",
	},
	{Reason: reasons.Requested, Remediation: Replace, External: true,
		Doc: "The EtcdMember is annotated with etcd-operator.cozystack.io/replace."},
	{
		Reason: reasons.NodeLost, Remediation: Replace, External: true, ByNode: true, Unheard: true, MayBeInfraFault: true,
		Doc: "The node is gone or down, the leader cannot reach the member either, and no other node can reach its data.",
	},
	{
		Reason: reasons.Unreachable, Remediation: Replace, External: true, ByNode: true, Unheard: true, MayBeInfraFault: true,
		Doc: "etcd runs, but neither the operator nor the leader can reach it. A starting member gets an extra 150 s per GB of its database.",
	},
	{
		Reason: reasons.NotServing, Remediation: Replace, ByNode: true, RestartFirst: true, WhileServing: true, MayBeInfraFault: true,
		Doc: "etcd runs and has had clients, but fails their requests while a quorum serves: it is partitioned, loses packets, " +
			"or its disk hangs.",
	},
	{
		Reason: reasons.Crashing, Remediation: Replace, Definite: true, Grace: 5 * time.Minute, Times: 5, MayBeInfraFault: true,
		Doc: "etcd exits repeatedly, and no other reason in this table applies.",
	},

	{Reason: reasons.DataUnreadable, Damage: model.DataUnusable, Definite: true,
		Doc: "The launcher could not read or write the volume (exit code 43)."},
	{Reason: reasons.DiskFull, Definite: true, Doc: "The volume is full."},
	{Reason: reasons.OutOfMemory, Definite: true, Doc: "The container was OOM-killed at its memory limit."},
	{Reason: reasons.AddressInUse, External: true, Doc: "Another process uses one of etcd's ports."},
	{Reason: reasons.VersionRefused, Definite: true, Doc: "This version of etcd cannot read the data, because another version wrote it."},
	{Reason: reasons.ConfigurationRefused, Definite: true, Doc: "etcd does not accept its flags."},
	{
		Reason: reasons.RemovedFromEtcd, External: true,
		Doc: "etcd reports that the member was removed. The operator acts only if the member list does not contain it any more.",
	},
	{
		Reason: reasons.NodeDown, External: true,
		Doc: "The node is down. The member starts on another node once this one is deleted or has the taint out-of-service.",
	},
	{Reason: reasons.Unschedulable, ByPlacement: true, Doc: "The Pod cannot be scheduled on any node."},
	{
		Reason: reasons.PodRefused, Definite: true, WhileServing: true,
		Doc: "Kubernetes rejects the next Pod or its PVC because of a quota, a policy or an invalid value. A working Pod is kept.",
	},
	{Reason: reasons.ContainerNotCreated, Definite: true, Doc: "The node cannot create or start a container of the Pod."},
	{
		Reason: reasons.SidecarFailing, External: true, WhileServing: true,
		Doc: "A container that the operator did not create, such as a sidecar, fails. So the Pod is not ready.",
	},
	{
		Reason: reasons.WebhookUnavailable, External: true, WhileServing: true,
		Doc: "Kubernetes cannot create the Pod or its volume, because an admission webhook does not respond.",
	},
	{Reason: reasons.ImageUnavailable, Definite: true, Doc: "The image cannot be pulled."},
	{
		Reason: reasons.RestoreFailed, External: true,
		Doc: "The snapshot could not be fetched or restored. This is retried, and the data directory is unchanged.",
	},
	{Reason: reasons.SnapshotTooNew, External: true, Doc: "The snapshot was taken from a newer minor version of etcd than the cluster has."},
	{Reason: reasons.NameTaken, External: true, Doc: "An object that is not part of the cluster has a name that the member needs."},
}

// EvidenceFor returns the class of a failure. It is zero for an unknown reason, which never leads to a replacement.
func EvidenceFor(reason string) Evidence {
	for _, class := range EvidenceClasses {
		if class.Reason == reason {
			return class
		}
	}
	return Evidence{}
}

// NeedsAnotherRun reports whether one more crash for this reason would prove the failure. times is how many times in a row etcd has crashed
// for this reason so far.
func NeedsAnotherRun(reason string, times int) bool {
	return EvidenceFor(reason).Times == repeatedCrashes && times == repeatedCrashes-1
}

// Judgement is the consequence of a finding.
type Judgement struct {
	Class Evidence
	Lost  bool // the member has to be replaced now
	// ReplacementCondition says what has to happen before the member is replaced, as in "will be replaced if this lasts 5m0s". It is empty if
	// the member has to be replaced now, or is never replaced for this failure.
	ReplacementCondition string
}

// Judge decides what follows from a finding. A member with an unknown reason is never replaced.
func Judge(f model.Finding) Judgement {
	j := Judgement{Class: EvidenceFor(f.Reason)}
	if j.Class.Remediation != Replace {
		return j
	}
	grace := j.Class.Grace
	if j.Class.ByNode {
		grace = f.NodeLossGrace + model.TimeToRead(f.OpeningDBSize)
	}
	switch {
	case j.Class.RestartFirst:
		j.ReplacementCondition = "will be restarted or replaced if this lasts"
	case f.Times < j.Class.Times && !f.Conclusive:
		j.ReplacementCondition = fmt.Sprintf("will be replaced if this happens %d times in a row", j.Class.Times)
	case j.Class.Unheard && !f.Unheard:
		j.ReplacementCondition = "will be replaced only if the leader cannot reach it either"
	case f.SeenFor < grace:
		j.ReplacementCondition = fmt.Sprintf("will be replaced if this lasts %s", grace)
	case j.Class.Compared && !f.MajorityDataMatches:
		j.ReplacementCondition = "will be replaced once a comparison shows that the other members hold the same data"
	default:
		j.Lost = true
	}
	return j
}

// WithFindings returns m with the consequences of its strongest finding. A recorded failure explains why the leader cannot reach a
// member, so it wins: a full disk must not lead to a replacement as Unreachable.
func WithFindings(m model.Member, all model.Findings) model.Member {
	f := cmp.Or(all.Comparison, all.Record, all.Volume, all.Leader, all.Rounds)
	j := Judge(f)
	isStarting := f.SeenFor < model.TimeToRead(f.OpeningDBSize)
	isDisproved := model.IsResponding(m) && !j.Class.WhileServing
	if f.Reason == "" || isStarting || m.RemovalConfirmed() || isDisproved {
		return m
	}
	m.LossReason = f.Reason
	m.Problem = f.Reason
	if f.Message != "" {
		m.Problem += ": " + strings.TrimSuffix(f.Message, ".")
	}
	m.Lost = j.Lost
	m.ReplacementCondition = j.ReplacementCondition
	m.LacksCapacity = f.LacksRoom
	m.Damage = j.Class.Damage
	m.MayBeInfraFault = j.Class.MayBeInfraFault
	m.RecoversItself = j.Class.Remediation == Heals
	if f.Reason == reasons.PodRefused {
		m.PodRefusedFor = f.SeenFor
	}
	return m
}

// IsNotTemplateFault reports whether the failure of m comes from its environment or its data. Settings are not rolled back for that.
func IsNotTemplateFault(c model.Cluster, m model.Member) bool {
	class := EvidenceFor(m.LossReason)
	return class.External || class.Damage == model.DataLost || (class.ByPlacement && !c.Rollout.ChangesPlacement)
}
