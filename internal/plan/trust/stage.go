package trust

import "slices"

// Stage says how the members of a cluster use TLS on one plane. A cluster has two planes: the connections among its members (peers), and
// the connections from clients.
type Stage string

// Stages of a plane. Members move to the next stage by restarts, one at a time. Meanwhile members of two stages have to
// understand each other.
const (
	StagePlain    Stage = "Plain"
	StagePrepared Stage = "Prepared" // peers only: members listen without TLS, but can connect to peers that listen with it
	StageSecured  Stage = "Secured"
	StageMutual   Stage = "Mutual" // clients only: clients need certificates too, as peers always do

	// Members that were inherited from another operator or from operator 0.5 may use peer certificates that etcd signs itself, and that cannot
	// be verified. They can connect to each other and to peers that listen without TLS, but not to peers with certificates of a CA.
	StageSelfSigned        Stage = "SelfSigned"
	StageLeavingSelfSigned Stage = "LeavingSelfSigned" // members listen without TLS, but can connect to self-signed peers
)

// Transport is everything that the next stage of a plane depends on.
type Transport struct {
	Peers         bool // this is the plane of peers
	Wanted        bool // the spec requires TLS
	Mutual        bool // the spec requires client certificates
	UsesPasswords bool // clients authenticate with passwords: TLS is not removed while they do
	// LacksPassword means that authentication is on, and the operator has only its certificate: members must keep requiring one.
	LacksPassword bool
	// LacksProtection means that the passwords or the NetworkPolicy that replace certificates are not in force yet.
	LacksProtection bool

	Forming          bool  // members exist, but the cluster has not formed, or they join a running one
	Restoring        bool  // the only initial member starts from restored data
	TrustPublished   bool  // the trusted CAs are published
	OperatorAccepted bool  // members will accept the operator's client certificate
	Now              Stage // the current stage
	Members          []TransportMember
}

// TransportMember is a member on a plane.
type TransportMember struct {
	HasCertificate bool // a certificate for it exists
	Prepared       bool // its process has the certificate, and will still have it after a restart
	Secured        bool // its process listens with TLS, or will after a restart
}

// NextStage returns the stage that members move to next. Only a change of the spec ends a stage that was reached: if a
// certificate gets lost later, members stay as they are. While a cluster forms, the stage does not change, because its initial
// members have to agree on their URLs. Only restored data may need more TLS for clients first, because it can have authentication on.
func NextStage(t Transport) Stage {
	securesRestore := t.Restoring && !t.Peers && t.Wanted
	isFrozen := t.Forming && !securesRestore
	wouldExposePasswords := !t.Peers && !t.Wanted && t.UsesPasswords
	wouldLockOutOperator := t.Now == StageMutual && t.LacksPassword
	wouldExposeData := t.Now == StageMutual && t.LacksProtection
	switch {
	case isFrozen, wouldExposePasswords, wouldLockOutOperator, wouldExposeData:
		return t.Now
	case t.Peers && t.isSelfSigned():
		return t.nextSelfSignedStage()
	case t.Peers:
		return t.nextPeerStage()
	}
	return t.nextClientStage()
}

func (t Transport) nextClientStage() Stage {
	secured := t.Now == StageSecured || t.Now == StageMutual
	switch {
	case !t.Wanted:
		return StagePlain
	case !t.Mutual && (secured || t.allHaveCertificates()):
		return StageSecured
	case t.Mutual && (t.Now == StageMutual || (t.OperatorAccepted && t.allHaveCertificates())):
		return StageMutual
	case secured:
		return StageSecured
	}
	return StagePlain
}

func (t Transport) nextPeerStage() Stage {
	switch {
	case !t.Wanted && !t.listensSecured():
		return StagePlain
	case !t.Wanted:
		return StagePrepared
	case t.Now == StageSecured:
		return StageSecured
	case t.allHaveCertificates() && !slices.ContainsFunc(t.Members, func(m TransportMember) bool { return !m.Prepared }):
		return StageSecured
	case t.allHaveCertificates(), t.Now == StagePrepared:
		return StagePrepared
	}
	return StagePlain
}

// nextSelfSignedStage keeps members on self-signed certificates until all of them have certificates of a CA. The two kinds cannot connect
// to each other, so all members then pass through a stage in which they listen without TLS.
func (t Transport) nextSelfSignedStage() Stage {
	switch {
	case !t.Wanted:
		return StageSelfSigned
	case !t.allHaveCertificates():
		return t.Now
	case t.listensSecured():
		return StageLeavingSelfSigned
	}
	return StagePrepared
}

// listensSecured reports whether any member listens with TLS, now or after its next restart.
func (t Transport) listensSecured() bool {
	return slices.ContainsFunc(t.Members, func(m TransportMember) bool { return m.Secured })
}

func (t Transport) isSelfSigned() bool {
	return t.Now == StageSelfSigned || t.Now == StageLeavingSelfSigned
}

func (t Transport) allHaveCertificates() bool {
	return t.TrustPublished && !slices.ContainsFunc(t.Members, func(m TransportMember) bool { return !m.HasCertificate })
}

// FinalStage returns the stage that the spec requires.
func (t Transport) FinalStage() Stage {
	switch {
	case !t.Wanted && t.isSelfSigned():
		return StageSelfSigned
	case !t.Wanted:
		return StagePlain
	case t.Mutual && !t.Peers:
		return StageMutual
	}
	return StageSecured
}
