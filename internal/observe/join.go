package observe

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// JoinObserver observes the members of the external etcd cluster that the operator's members join.
// It writes only to joinState. The other fields are inputs, copied from State.
type JoinObserver struct {
	*joinState

	cluster    *v1alpha2.EtcdCluster
	members    []*Member // the operator's own
	memberList *etcd.MemberList
	leaderID   uint64
	revision   int64

	clientTLS  *tls.Config
	tlsError   error
	passwords  []string
	loginError error
}

// Join returns the join observer for what has been read so far.
func (s *State) Join() *JoinObserver {
	return &JoinObserver{
		joinState: &s.join, cluster: s.Cluster,
		members: s.Members, memberList: s.MemberList, leaderID: s.leaderID(), revision: s.Revision(),
		clientTLS: s.ClientTLS, tlsError: s.tlsError, passwords: s.passwords, loginError: s.loginError,
	}
}

func joinRecord(cluster *v1alpha2.EtcdCluster) v1alpha2.JoinStatus {
	return ptr.Deref(cluster.Status.Join, v1alpha2.JoinStatus{})
}

// externalRecord returns what the status says about an external member. It is empty for a new one.
func externalRecord(cluster *v1alpha2.EtcdCluster, e *etcd.Member) v1alpha2.OutsideMember {
	for _, m := range joinRecord(cluster).Members {
		if m.PeerURL == peerURLOf(e) {
			return m
		}
	}
	return v1alpha2.OutsideMember{}
}

// setJoin describes the running cluster that the members join.
func (jo *JoinObserver) setJoin(c *plan.Facts) {
	c.JoinGivenUp = intent.IsJoinGivenUp(jo.cluster)
	if !intent.IsJoining(jo.cluster) {
		return
	}
	spec := jo.cluster.Spec.Join
	record := joinRecord(jo.cluster)
	c.Join = &model.Join{
		Stage: model.JoinStage(spec.Stage), External: jo.buildExternalMembers(),
		Version:         jo.cluster.Spec.Version,
		Quota:           intent.Quota(intent.OptionsOf(jo.cluster), intent.NewVolumeSize(jo.cluster)),
		SecurePeers:     spec.PeerAutoTLS || identity.IsSecure(intent.DesiredPeerURL(jo.cluster, "")),
		ForbiddenReason: jo.forbidden, Mismatch: jo.mismatch, Compared: record.ComparedAt != nil, CutOff: jo.isCutOff,
	}
	c.Want = c.Join.Stage.Want(c.Want)
	if record.Reached != "" {
		c.SinceLastStep = 0 // a stage may last for days, and timeouts must not count them
	}
	for _, answer := range jo.endpoints {
		if answer.Healthy {
			c.Join.Versions = append(c.Join.Versions, answer.Status.Version)
		} else if c.Join.Contact.Message == "" || (!c.Join.Contact.Holds && jo.problemAt(answer).Holds) {
			c.Join.Contact = jo.problemAt(answer)
		}
	}
	check := ptr.Deref(jo.cluster.Status.Consistency, v1alpha2.ConsistencyCheck{})
	if slices.ContainsFunc(c.Join.External, func(m model.Member) bool { return slices.Contains(check.Diverged, FormatID(m.ID)) }) {
		c.Join.Divergence = check.Message
	}
}

// buildExternalMembers returns the external members in etcd's member list, or the recorded ones while that cannot be read.
func (jo *JoinObserver) buildExternalMembers() (all []model.Member) {
	members := jo.external
	if jo.memberList == nil {
		for _, m := range intent.ListedExternalMembers(jo.cluster) {
			members = append(members, externalMember{entry: &etcd.Member{
				ID: ParseID(m.MemberID), Name: m.Name, PeerURLs: []string{m.PeerURL}, Learner: m.Role == v1alpha2.MemberRoleLearner,
			}})
		}
	}
	for _, m := range members {
		all = append(all, jo.buildExternalMember(m))
	}
	return all
}

func (jo *JoinObserver) buildExternalMember(m externalMember) model.Member {
	e := m.entry
	record := externalRecord(jo.cluster, m.entry)
	p := model.Member{Name: cmp.Or(e.Name, record.Name, FormatID(e.ID)), ID: e.ID, Role: model.Voter,
		ListedPeerURL: peerURLOf(e)}
	if e.Learner {
		p.Role = model.Learner
	}
	switch answer := jo.healthyProbeOf(e.ID); {
	case answer != nil && answer.Status.Learner && !e.Learner:
		p.Health = model.Responds
	case answer != nil:
		p.Health = model.Serves
		p.Quota = answer.Status.DBSizeQuota
	case !jo.queried && record.Healthy:
		p.Health = model.Serves
	default:
		p.Down = m.unheard
		p.Problem = jo.problemOf(e)
	}
	if p.Healthy() && jo.leaderID == e.ID {
		p.Health = model.Leads
	}
	return p
}

// problemOf returns why an external member is not healthy.
func (jo *JoinObserver) problemOf(e *etcd.Member) string {
	for _, endpoint := range clientURLsOf(jo.cluster, e) {
		switch c := jo.probeAt(endpoint); {
		case c == nil || c.Healthy:
		case errors.Is(c.Err, egress.ErrNotAllowed) && jo.cluster.Spec.Join.Stage == v1alpha2.JoinOwn:
			return endpoint + " no longer resolves to an allowed address, which is normal for a stopped member"
		default:
			return jo.problemAt(c).Message
		}
	}
	return ProblemNoResponse
}

// handshakeError finds the cause of a failed handshake. The rest of such an error has ports and times that change with each attempt.
var handshakeError = regexp.MustCompile(`(x509|remote error: tls): [^":\\]+`)

// problemAt returns why the probe of a client URL failed. Holds is true if the user has to act.
func (jo *JoinObserver) problemAt(c *endpointProbe) model.Condition {
	rejected := func(message string) model.Condition {
		return model.Condition{Holds: true, Reason: reasons.JoinRejected, Message: c.url + ": " + message}
	}
	hasTLS, _ := intent.WantsTLS(jo.cluster, identity.ClientPlane)
	switch {
	case errors.Is(c.Err, egress.ErrNotAllowed):
		return model.Condition{Holds: true, Reason: reasons.JoinNotAllowed, Message: c.Err.Error()}
	case errors.Is(c.Err, errForeignEtcd), errors.Is(c.Err, errRebootstrapped), errors.Is(c.Err, etcd.ErrBadResponse):
		return rejected(c.Err.Error())
	case errors.Is(c.Err, errNoCertificates) && !hasTLS:
		return rejected("set spec.tls.client, with the CA of the external members")
	case c.Client == nil:
		return model.Condition{Message: c.Err.Error()}
	case c.access() == model.AuthRejected && jo.loginError != nil:
		return rejected(jo.loginError.Error())
	case c.access() == model.AuthRejected:
		return rejected("it rejects the operator: name a Secret with root's current password in spec.auth.rootCredentialsSecretRef" +
			textfile.Hint("the rejected password", cmp.Or(jo.passwords...)))
	case handshakeError.MatchString(c.Err.Error()):
		return rejected(handshakeError.FindString(c.Err.Error()) + ": give spec.tls.client the CA of the external members")
	}
	return model.Condition{Message: c.url + " does not respond to a read" + causeOf(c.Err)}
}

// causeOf names the usual causes of a failed connection, without the parts that change with each attempt.
func causeOf(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, "connection refused"):
		return ": nothing listens at this port"
	case strings.Contains(text, "server preface"):
		return ": this is not etcd's client port, or the scheme (http or https) is wrong"
	}
	return ""
}

// ExternalMembers returns the external members for the status. Removed ones stay, because they may add themselves again.
func (jo *JoinObserver) ExternalMembers() []v1alpha2.OutsideMember {
	all := slices.Clone(joinRecord(jo.cluster).Members)
	for _, m := range jo.external {
		if m.allowed && externalRecord(jo.cluster, m.entry).PeerURL == "" {
			all = append(all, v1alpha2.OutsideMember{PeerURL: peerURLOf(m.entry), Remote: m.remote})
		}
	}
	listed := jo.buildExternalMembers()
	for i := range all {
		m := &all[i]
		m.Role = v1alpha2.MemberRoleUnlisted
		m.Healthy = false
		m.MayStop = false
		at := slices.IndexFunc(listed, func(p model.Member) bool { return p.ListedPeerURL == m.PeerURL })
		if at < 0 {
			continue
		}
		p := listed[at]
		m.Name = p.Name
		m.MemberID = FormatID(p.ID)
		m.Role = v1alpha2.MemberRoleVoter
		m.Healthy = p.Healthy()
		if p.Role == model.Learner {
			m.Role = v1alpha2.MemberRoleLearner
		}
		if c := jo.healthyProbeOf(p.ID); c != nil {
			m.ClientURL = c.url
		}
	}
	return all
}

// CommonRevision returns a revision that all healthy voters, own and external, have reached. It is 0 if none responds.
func (s *State) CommonRevision() (lowest int64) {
	for a := range s.probes {
		if a.Healthy && !a.Status.Learner && (lowest == 0 || a.Status.Revision < lowest) {
			lowest = a.Status.Revision
		}
	}
	return lowest
}

// peerName returns the name of an entry for --initial-cluster. etcd matches the entries by their URLs, but needs distinct names. Those
// of external members may be empty, equal, or any text.
func peerName(cluster *v1alpha2.EtcdCluster, list *etcd.MemberList, e etcd.Member) string {
	isShared := slices.ContainsFunc(list.Members, func(o etcd.Member) bool { return o.Name == e.Name && o.ID != e.ID })
	if intent.IsJoining(cluster) && (e.Name == "" || isShared || strings.ContainsAny(e.Name, ",=$")) {
		return FormatID(e.ID)
	}
	return e.Name
}

// usesDeclaredPassword reports whether root's password comes from the user's Secret: the operator records its own only after a join.
func usesDeclaredPassword(c *v1alpha2.EtcdCluster) bool {
	return intent.IsJoining(c) || (c.Status.Join != nil && (c.Status.Auth == nil || !c.Status.Auth.Adopted))
}

// MovedServices returns the old Services that etcd-migrate has pointed at the members of c. An empty namespace means all namespaces.
func MovedServices(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster, namespace string) ([]corev1.Service, error) {
	isLastStage := c.Spec.Join != nil && c.Spec.Join.Stage == v1alpha2.JoinOwn
	if !isLastStage && !intent.HasJoined(c) {
		return nil, nil
	}
	var all corev1.ServiceList
	err := from.List(ctx, &all, client.InNamespace(namespace), client.MatchingLabels{v1alpha2.LabelJoinedInto: string(c.UID)})
	return slices.DeleteFunc(all.Items, func(o corev1.Service) bool { // a headless Service moves last
		return c.Spec.Join != nil && o.Spec.ClusterIP == corev1.ClusterIPNone
	}), err
}
