package status

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// Health is the health of a cluster, in one word.
type Health string

// The values of Health.
const (
	Healthy     Health = "Healthy"     // all voters respond
	Paused      Health = "Paused"      // its members are stopped, because the spec has replicas 0
	Standby     Health = "Standby"     // it follows an archive, and serves after its promotion
	Degraded    Health = "Degraded"    // it serves, but a member has failed or is slow, or an alarm is raised
	Stalled     Health = "Stalled"     // it serves, but the spec cannot be met without manual action
	Joining     Health = "Joining"     // it is joining an external etcd, and all voters respond
	Forming     Health = "Forming"     // it is bootstrapping
	Starting    Health = "Starting"    // its members are starting
	Unavailable Health = "Unavailable" // it does not serve linearizable reads and writes
	Unknown     Health = "Unknown"     // too few members are reachable, or the operator has not seen it yet
)

// Source is where the values come from.
type Source string

// The values of Source.
const (
	Live       Source = "Live"       // from the member itself
	FromStatus Source = "FromStatus" // from the status of the EtcdCluster, as last written by the operator
)

// Cluster is the output of "status" for one cluster.
type Cluster struct {
	metav1.TypeMeta `json:",inline"`
	Name            string `json:"name"`
	Namespace       string `json:"namespace"`
	// Health in one word. The exit code follows from it.
	Health Health `json:"health"`
	// Source is Live, or FromStatus if the members could not be reached.
	Source Source `json:"source"`
	// StatusAgeSeconds is the time since the operator last wrote the status. It is absent if the operator never did.
	StatusAgeSeconds *int64 `json:"statusAgeSeconds,omitempty"`
	// MembersDesired is spec.replicas. 0 means paused.
	MembersDesired int `json:"membersWanted"`
	// MembersReady is the number of healthy voters whose Pods are ready. It stays below MembersDesired until the client Service exists.
	MembersReady int    `json:"membersReady"`
	Quorum       Quorum `json:"quorum"`
	// Version is the lowest etcd version of a running member, or else the version in the spec.
	Version string `json:"version"`
	// StorageVersion is the version of the data. etcd 3.5 does not report it.
	StorageVersion string `json:"storageVersion,omitempty"`
	// ClusterID is etcd's cluster ID in hexadecimal. It is empty until the cluster has bootstrapped.
	ClusterID string `json:"clusterID,omitempty"`
	// Endpoint is the URL for clients in the Kubernetes cluster.
	Endpoint string `json:"endpoint"`
	// Access says whom the default NetworkPolicy admits, or why the policies differ from the spec.
	Access string `json:"access,omitempty"`
	// Leader is the name of the leader.
	Leader string `json:"leader,omitempty"`
	// Revision is the newest revision of the data that a member has reported.
	Revision int64 `json:"revision,omitempty"`
	// Database is the largest database of a member.
	Database *Database `json:"database,omitempty"`
	// LastSnapshot is the newest complete EtcdSnapshot of the cluster. It is absent if there is none.
	LastSnapshot *LastSnapshot `json:"lastSnapshot,omitempty"`
	// Backup is absent if there is no point to restore.
	Backup *Backup `json:"backup,omitempty"`
	// Risks are the checks of "doctor" that the operator has found to warn.
	Risks []string `json:"risks,omitempty"`
	// BackupMissing is true if there is neither a snapshot nor an active schedule.
	BackupMissing bool `json:"backupMissing,omitempty"`
	// Archives are the continuous backups of the cluster.
	Archives []backup.Archive `json:"archives,omitempty"`
	// Slow names the worst member and the cause, while members are slow.
	Slow string `json:"slow,omitempty"`
	// Alarms that members have raised, for example "NOSPACE on demo-abc12".
	Alarms   []string `json:"alarms,omitempty"`
	Operator Operator `json:"operator"`
	// Rollout is the progress of rolling out the spec. It is absent if all members are up to date.
	Rollout *Rollout `json:"rollout,omitempty"`
	// Patches describes the next and the last run of updateStrategy.patches.
	Patches string `json:"patches,omitempty"`
	// Recovery is the request for a recovery or a restore in place. It is absent if there is none, or if it has succeeded.
	Recovery *observe.RequestSummary `json:"recovery,omitempty"`
	// Standby says how far a standby has followed its archive.
	Standby *v1alpha2.StandbyStatus `json:"standby,omitempty"`
	// SplitBrain warns of split brain: the former primary of a promoted cluster still runs.
	// AccessKept is set while the users inherited from the primary differ from spec.auth.
	SplitBrain string `json:"twoPrimaries,omitempty"`
	AccessKept string `json:"accessKept,omitempty"`
	// Expected is the decision that the plugin has computed from its own observation. It is absent if the operator reported the same.
	Expected *Summary `json:"fromHere,omitempty"`
	Members  []Member `json:"members"`
	Spare    Spare    `json:"spare,omitzero"`
	// Join is absent unless the cluster joins a running etcd.
	Join *Join `json:"join,omitempty"`
	// Notes say which information is missing, and why.
	Notes []string `json:"notes,omitempty"`

	// firstSnapshot says when the first snapshot is due. It is empty if there is one already, or if this is unknown.
	firstSnapshot    string
	scheduleProblems []string // one message for each schedule that is not Ready
}

// ClusterList is the output of "status" for several clusters, from the status that the operator has written.
type ClusterList struct {
	metav1.TypeMeta `json:",inline"`
	Items           []Cluster `json:"items"`
}

// Quorum counts the voters of a cluster.
type Quorum struct {
	Voters  int `json:"voters"`
	Healthy int `json:"healthy"`
	// MustAgree is the quorum size.
	MustAgree int `json:"mustAgree"`
	// MayFail is how many healthy voters can fail before the cluster becomes unavailable.
	MayFail int `json:"mayFail"`
}

// Database is the size of etcd's database.
type Database struct {
	SizeBytes  int64 `json:"sizeBytes"`
	InUseBytes int64 `json:"inUseBytes,omitempty"`
	// QuotaBytes is the size at which etcd stops accepting writes.
	QuotaBytes int64 `json:"quotaBytes,omitempty"`
}

// Backup says what a restore would lose, and how far it could go back.
type Backup struct {
	// RPOSeconds is the age of the newest point that can be restored.
	RPOSeconds int64 `json:"rpoSeconds"`
	// PromisedSeconds is the age that the schedules allow. It is absent while the cluster is paused or a standby.
	PromisedSeconds int64 `json:"promisedSeconds,omitempty"`
	// Exceeded is true if the RPO is above that.
	Exceeded bool `json:"exceeded"`
	// RestorableSince is the oldest point that can be restored.
	RestorableSince metav1.Time `json:"restorableSince,omitzero"`
	// RestorableUntil is the newest one.
	RestorableUntil metav1.Time `json:"restorableUntil"`
	// VerifiedAt is when the newest snapshot with a successful test restore was saved.
	VerifiedAt metav1.Time `json:"verifiedAt,omitzero"`
	// Encryption is the weakest one among the snapshots and archives: None, ServerSide or ClientSide. A bucket's own default is unknown.
	Encryption Encryption `json:"encryption,omitempty"`
	// ActiveSchedules and SuspendedSchedules are the names of the schedules.
	ActiveSchedules    []string `json:"activeSchedules,omitempty"`
	SuspendedSchedules []string `json:"suspendedSchedules,omitempty"`
}

// Encryption is who encrypts a backup.
type Encryption string

// The values of Encryption.
const (
	Unencrypted Encryption = "None"
	ServerSide  Encryption = "ServerSide"
	ClientSide  Encryption = "ClientSide"
)

// LastSnapshot is the newest complete snapshot of a cluster.
type LastSnapshot struct {
	Name       string `json:"name"`
	AgeSeconds int64  `json:"ageSeconds"`
	SizeBytes  int64  `json:"sizeBytes"`
	Revision   int64  `json:"revision,omitempty"`
	// Verified is true if the snapshot was restored into a temporary member and had the expected data.
	Verified bool `json:"verified"`
}

// Summary summarizes a decision of the operator's rules. The operator reports it in the conditions, and the plugin computes it too.
type Summary struct {
	// Outlook is the status of the cluster: fulfilled, working, waiting or stuck.
	Outlook string `json:"outlook,omitempty"`
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
}

// Operator is what the operator has last reported about the cluster.
type Operator struct {
	Summary `json:",inline"`
	// Behind explains why the report may be stale: the operator has not seen the current spec, or is not running.
	Behind string `json:"behind,omitempty"`
}

// Member describes one member.
type Member struct {
	Name string `json:"name"`
	// ID is etcd's member ID in hexadecimal.
	ID string `json:"id,omitempty"`
	// Role is leader, follower, learner or unlisted; or voter if the leader is unknown.
	Role string `json:"role"`
	// State describes the member in one or two words. It is "ok" if there is no problem.
	State string `json:"state"`
	// Problem describes the problem of the member.
	Problem string `json:"trouble,omitempty"`
	Healthy bool   `json:"healthy"`
	// Slow and NotServing are the causes that the operator has found, for example SlowDisk and NoLeader.
	Slow       string `json:"slow,omitempty"`
	NotServing string `json:"notServing,omitempty"`
	// WithoutClients is true if the client Service does not route to the member. It is absent if the Pods could not be read.
	WithoutClients bool `json:"withoutClients,omitempty"`
	// Ready is true if the Pod of the member is ready.
	Ready bool `json:"ready"`
	// Source of the values below.
	Source           Source `json:"source"`
	Version          string `json:"version,omitempty"`
	StorageVersion   string `json:"storageVersion,omitempty"`
	RaftIndex        uint64 `json:"raftIndex,omitempty"`
	RaftAppliedIndex uint64 `json:"raftAppliedIndex,omitempty"`
	// Lag is how many entries of the leader's Raft log the member has not applied yet.
	Lag      *int64    `json:"lag,omitempty"`
	Term     uint64    `json:"term,omitempty"`
	Database *Database `json:"database,omitempty"`
	Alarms   []string  `json:"alarms,omitempty"`
	// Node that runs the Pod.
	Node string `json:"node,omitempty"`
	// Restarts of the etcd container. It is absent if there is no Pod.
	Restarts *int32 `json:"restarts,omitempty"`
	// Update is the progress of a rollout for this member. It is empty if there is no rollout.
	Update UpdateState `json:"turn,omitempty"`
	// Endpoint is the URL of the member for clients in the Kubernetes cluster.
	Endpoint string `json:"endpoint,omitempty"`
}

// Explanation is the output of "explain": the result of the operator's rules on what the plugin sees, and which changes
// of members they allow.
type Explanation struct {
	metav1.TypeMeta `json:",inline"`
	Name            string `json:"name"`
	Namespace       string `json:"namespace"`
	// Decision is absent if the members could not be reached: then the rules cannot be evaluated.
	Decision *Decision `json:"decision,omitempty"`
	// Operator is what the operator has last reported.
	Operator Operator `json:"operator"`
	// OperatorAgeSeconds is the time since the operator last wrote the status. It is absent if the operator never did.
	OperatorAgeSeconds *int64 `json:"operatorAgeSeconds,omitempty"`
	// Rollout is the progress of rolling out the spec. It is absent if all members are up to date.
	Rollout *Rollout `json:"rollout,omitempty"`
	// Agrees is true if the operator has reported the same as Decision.
	Agrees bool `json:"agrees"`
	// Difference has the likely causes why the operator has reported something else than Decision. It is empty if Agrees is true.
	Difference string `json:"difference,omitempty"`
	// Verdicts say which changes of each member are allowed now.
	Verdicts []Verdict `json:"verdicts"`
	Notes    []string  `json:"notes,omitempty"`
}

// Decision is the result of the operator's rules, with its reasons.
type Decision struct {
	Summary `json:",inline"`
	// Rule is the name of the rule that decided, and RuleDoc describes it.
	Rule    string `json:"rule"`
	RuleDoc string `json:"ruleDoc"`
	// Step that the operator takes next, for example "Promote demo-abc12". It is empty if there is none.
	Step string `json:"step,omitempty"`
	// Refusal is the invariant that forbids the step of the rule, with the numbers. It is empty if none does.
	Refusal string `json:"refusal,omitempty"`
	// RecheckSeconds is the time until the operator reconciles again if nothing changes.
	RecheckSeconds float64 `json:"recheckSeconds"`
}

// Verdict says whether a change of a member is allowed now.
type Verdict struct {
	// Member is the name of the member. It is empty for a new member.
	Member string `json:"member,omitempty"`
	// Change is add, promote or remove.
	Change  string `json:"change"`
	Allowed bool   `json:"allowed"`
	// Invariant that forbids the change, and Why it does, with the numbers.
	Invariant string `json:"invariant,omitempty"`
	Why       string `json:"why,omitempty"`
}
