package etcd

import (
	"context"

	"github.com/cozystack/etcd-operator/internal/paging"
)

// Member is an entry of etcd's member list.
type Member struct {
	ID         uint64
	Name       string // empty until the member has started once
	PeerURLs   []string
	ClientURLs []string
	Learner    bool
}

// MemberList is etcd's member list, with the ID of the cluster.
type MemberList struct {
	ClusterID uint64
	Members   []Member
}

// Status is what one member reports about itself.
type Status struct {
	ClusterID        uint64
	MemberID         uint64
	Version          string
	StorageVersion   string // empty on 3.5
	Leader           uint64 // member ID of the leader that this member sees; 0 if it sees none
	Learner          bool
	RaftTerm         uint64
	RaftIndex        uint64
	RaftAppliedIndex uint64
	Revision         int64 // latest revision of the key space that this member knows
	DBSize           int64 // bytes
	DBSizeInUse      int64 // bytes
	DBSizeQuota      int64 // bytes; 0 if the version does not report it
	Errors           []string
	Alarms           []Alarm // known to this member; reading them costs nothing, unlike Reader.Alarms
	// Downgrade is the target version of the current downgrade, MAJOR.MINOR.0, as far as this member knows. It is empty if there is no
	// downgrade, and always on 3.5, which does not report it.
	Downgrade string
}

// AlarmType is the kind of an alarm.
type AlarmType string

// The alarms that etcd knows.
const (
	AlarmNoSpace AlarmType = "NOSPACE"
	AlarmCorrupt AlarmType = "CORRUPT"
)

// Alarm is an alarm that a member has raised. MemberID is 0 if etcd does not know which member is affected.
type Alarm struct {
	MemberID uint64
	Type     AlarmType
}

// HashKV is a hash of the key space. Two members hold the same data if their hashes at the same revision are equal. Hashes with different
// compact revisions cannot be compared.
type HashKV struct {
	Hash            uint32
	Revision        int64 // last revision that was hashed
	CompactRevision int64 // revision of the last compaction, where the hashed history begins
}

// ProbeKey is the key that Read and ReadLocal read. It need not exist.
const ProbeKey = "etcd-operator/probe"

// Reader reads from one member. The context limits the duration of each call.
type Reader interface {
	// Status reads the member's own state. No quorum is needed.
	Status(ctx context.Context) (Status, error)
	// Read reads ProbeKey linearizably, to check that the member serves consistent reads. It needs a quorum.
	Read(ctx context.Context) error
	// ReadLocal reads ProbeKey serializably, from the member's own state. No quorum is needed.
	ReadLocal(ctx context.Context) error
	// Members reads the member list linearizably.
	Members(ctx context.Context) (MemberList, error)
	// Alarms lists the alarms of all members. It needs a quorum and writes an entry to the Raft log, so do not use it for polling.
	Alarms(ctx context.Context) ([]Alarm, error)
	// ClusterVersion returns the version that the members have agreed on, MAJOR.MINOR.0, as far as this member knows. It is empty until
	// they agree. It follows the versions of the members within a few seconds. An etcd that is older than the cluster version does not
	// start.
	ClusterVersion(ctx context.Context) (string, error)
	// HashKV hashes the member's data up to a revision; 0 means the latest. It reads the whole database, so do not use it for polling.
	HashKV(ctx context.Context, revision int64) (HashKV, error)
	// HashPage reads a page from the member's own state, and hashes it. Unlike HashKV, it does not block the member's commits.
	HashPage(ctx context.Context, page paging.Page) (PageHash, error)
}

// Changer changes a cluster through one member: its membership, leader, alarms and database.
type Changer interface {
	// AddLearner adds a learner with peerURL. It is not idempotent: check first whether the member list has the URL already.
	AddLearner(ctx context.Context, peerURL string) (Member, error)
	// Promote makes a learner a voter. It returns ErrLearnerNotReady while the learner lags behind.
	Promote(ctx context.Context, id uint64) error
	// Remove removes a member. It returns ErrMemberNotFound if the member is not listed (any more).
	Remove(ctx context.Context, id uint64) error
	// UpdatePeerURL changes the peer URL in a member's entry of the member list. From then on the other members connect to this URL, whether
	// or not the member listens there. It returns ErrMemberNotFound if the member is not listed.
	UpdatePeerURL(ctx context.Context, id uint64, peerURL string) error
	// MoveLeader makes another member the leader. Only the current leader can do this; other members return ErrNotLeader.
	MoveLeader(ctx context.Context, to uint64) error
	// Disarm clears an alarm. It succeeds if the alarm is not raised.
	Disarm(ctx context.Context, alarm Alarm) error
	// Compact compacts the key space up to a revision. It returns ErrCompacted if that was done before.
	Compact(ctx context.Context, revision int64) error
	// CompactTwice begins two compactions, at the revision before this one and at this one. If the first still runs when the second begins,
	// members store a hash only for the first.
	CompactTwice(ctx context.Context, revision int64) error
	// Defragment frees the space of deleted data in the member's own database. Until it is done, the member serves no reads, even if the
	// context has ended.
	Defragment(ctx context.Context) error
}

// Downgrader downgrades a cluster to the previous minor version. Versions are MAJOR.MINOR.PATCH; the patch is ignored.
type Downgrader interface {
	// ValidateDowngrade checks whether a downgrade to a version could be enabled. It returns ErrDowngradeTarget if the version is not the
	// previous minor of the cluster's version, and ErrDowngrading if a downgrade is enabled already.
	ValidateDowngrade(ctx context.Context, version string) error
	// EnableDowngrade begins a downgrade: the cluster's version goes down immediately, and every member prepares its data for the older
	// etcd. No member can join until the downgrade has finished, which is when all members run the target version. The errors are those of
	// ValidateDowngrade.
	//
	// A member of 3.6 or 3.7 crashes if ClusterVersion is not decided yet (etcdserver/version, allowedDowngradeVersion).
	EnableDowngrade(ctx context.Context, version string) error
	// CancelDowngrade cancels a downgrade. It succeeds if none is enabled. Call it on a member of the newer version if there is one.
	CancelDowngrade(ctx context.Context) error
}

// Client is a connection to one member.
type Client interface {
	Reader
	Changer
	Downgrader
	AuthClient
	Close() error
}

// PeerReader reads a member's metrics port. That also reveals peer connectivity, which the operator cannot probe itself.
type PeerReader interface {
	// ConnectedPeers returns the sorted IDs of the members that have sent Raft messages to this member within the last 10 s. The endpoint
	// of port is the URL of its metrics port, without a path.
	//
	// Only a leader receives messages from all members, including slow ones, but none from members that are dead, hang or are cut off.
	// Two calls at least 10 s apart are needed: the first one returns every member from which a message was ever received. A member that
	// does not respond is an error, never an empty list.
	ConnectedPeers(ctx context.Context, port Target) ([]uint64, error)
	// Progress reads this member's applied index, and whether it has a leader. It needs no credentials.
	Progress(ctx context.Context, port Target) (Progress, error)
	// Sample reads this member's performance counters. It needs no credentials and no quorum.
	Sample(ctx context.Context, port Target) (Sample, error)
	// MVCC reads what this member reports about its key space and its compactions. It needs no credentials and no quorum.
	MVCC(ctx context.Context, port Target) (MVCC, error)
}

// Dialer connects to members. Dial does not wait for the member: the first call does.
type Dialer interface {
	Dial(t Target) (Client, error)
}
