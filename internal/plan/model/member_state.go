package model

// Role is the role of a member in etcd's member list.
type Role int

// The roles, in ascending order of influence.
const (
	Unlisted Role = iota
	Learner
	Voter
)

// Health says how a member responded in this reconcile. The states in this file are cumulative: each value implies the nonzero ones before
// it. For example, a leader is also healthy. So use the methods instead of comparing values.
type Health uint8

// The degrees of health.
const (
	Silent   Health = iota // it did not respond
	Responds               // it responded with the recorded cluster ID and its own member ID
	Serves                 // it served a linearizable read; for a learner, any read counts
	Leads                  // it is the leader
)

// Responded reports whether the member responded with the expected identity.
func (h Health) Responded() bool { return h >= Responds }

// Healthy reports whether the member served a read.
func (h Health) Healthy() bool { return h >= Serves }

// Leader reports whether the member is healthy and leads.
func (h Health) Leader() bool { return h == Leads }

// Access says whether a member rejects the operator. If it does, it may still serve its clients.
type Access uint8

// The degrees of rejection.
const (
	NotRejected         Access = iota
	AuthTimedOut               // authentication timed out: the member is overloaded or has no quorum
	AuthRejected               // etcd rejected the operator's user or password
	CertificateRejected        // the TLS handshake failed
)

// AccessDenied reports whether the member rejects the operator's credentials or certificate, or authentication times out.
func (a Access) AccessDenied() bool { return a >= AuthTimedOut }

// DistrustsOperator reports whether the member rejects the operator's certificate.
func (a Access) DistrustsOperator() bool { return a == CertificateRejected }

// Presence says how much is left of a member's Pod and volume.
type Presence uint8

// The stages of their deletion, in order.
const (
	PodPresent Presence = iota
	PodEvicted          // the API server has just granted an eviction, so the Pod is about to be deleted
	PodStopping
	PodStopped
	PodAndVolumeGone
)

// Stopping reports whether the member's Pod is being deleted, or it has none.
func (p Presence) Stopping() bool { return p >= PodStopping }

// Stopped reports whether the member has no Pod.
func (p Presence) Stopped() bool { return p >= PodStopped }

// Gone reports whether the member has neither a Pod nor a volume.
func (p Presence) Gone() bool { return p == PodAndVolumeGone }

// Removal is what an EtcdMember records about the removal of its member.
type Removal uint8

// The steps of a removal.
const (
	NoRemoval Removal = iota
	RemovalWanted
	RemovalConfirmed
)

// Leaving reports whether the member has to be removed, or has been.
func (r Removal) Leaving() bool { return r >= RemovalWanted }

// RemovalConfirmed reports whether etcd has removed the member.
func (r Removal) RemovalConfirmed() bool { return r == RemovalConfirmed }

// Damage says what is known to be wrong with a member's data.
type Damage uint8

// The degrees of damage.
const (
	NoDamage Damage = iota
	DataUnusable
	DataLost
)

// DataUnusable reports whether the member cannot use its data in the current state.
func (d Damage) DataUnusable() bool { return d >= DataUnusable }

// DataLost reports whether the member's data cannot be recovered.
func (d Damage) DataLost() bool { return d == DataLost }
