package observe

import (
	"cmp"
	"context"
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
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func (s *State) joinRecord() v1alpha2.JoinStatus {
	return ptr.Deref(s.Cluster.Status.Join, v1alpha2.JoinStatus{})
}

// recordOf returns what the status says about an outside member. It is empty for a new one.
func (s *State) recordOf(e *etcd.Member) v1alpha2.OutsideMember {
	for _, m := range s.joinRecord().Members {
		if m.PeerURL == peerURLOf(e) {
			return m
		}
	}
	return v1alpha2.OutsideMember{}
}

// setJoin describes the running cluster that the members join.
func (s *State) setJoin(c *plan.Facts) {
	c.JoinGivenUp = resource.IsJoinGivenUp(s.Cluster)
	if !resource.IsJoining(s.Cluster) {
		return
	}
	spec := s.Cluster.Spec.Join
	record := s.joinRecord()
	c.Join = &plan.Join{
		Stage: plan.JoinStage(spec.Stage), Outside: s.buildOutside(),
		Version:     s.Cluster.Spec.Version,
		Quota:       resource.Quota(resource.OptionsOf(s.Cluster), resource.NewVolumeSize(s.Cluster)),
		SecurePeers: spec.PeerAutoTLS || resource.IsSecure(resource.WantedPeerURL(s.Cluster, "")),
		Barred:      s.join.barred, Mismatch: s.join.mismatch, Compared: record.ComparedAt != nil, CutOff: s.join.isCutOff,
	}
	c.Want = c.Join.Stage.Want(c.Want)
	if record.Reached != "" {
		c.SinceLastStep = 0 // a stage may last for days, and timeouts must not count them
	}
	for _, answer := range s.join.contacts {
		if answer.Healthy {
			c.Join.Versions = append(c.Join.Versions, answer.Status.Version)
		} else if c.Join.Contact.Message == "" || (!c.Join.Contact.Holds && s.problemAt(answer).Holds) {
			c.Join.Contact = s.problemAt(answer)
		}
	}
	if slices.ContainsFunc(c.Join.Outside, func(m plan.Member) bool { return s.hasDiverged(m.ID) }) {
		c.Join.Diverged = s.Cluster.Status.Consistency.Message
	}
}

// buildOutside returns the outside members in etcd's member list, or the recorded ones while that cannot be read.
func (s *State) buildOutside() (all []plan.Member) {
	members := s.join.members
	if s.MemberList == nil {
		for _, m := range resource.ListedOutside(s.Cluster) {
			members = append(members, outsideMember{entry: &etcd.Member{
				ID: ParseID(m.MemberID), Name: m.Name, PeerURLs: []string{m.PeerURL}, Learner: m.Role == v1alpha2.MemberRoleLearner,
			}})
		}
	}
	for _, m := range members {
		all = append(all, s.buildOutsideMember(m))
	}
	return all
}

func (s *State) buildOutsideMember(m outsideMember) plan.Member {
	e := m.entry
	record := s.recordOf(m.entry)
	p := plan.Member{Name: cmp.Or(e.Name, record.Name, FormatID(e.ID)), ID: e.ID, Role: plan.Voter}
	p.ListedPeerURL = peerURLOf(e)
	if e.Learner {
		p.Role = plan.Learner
	}
	switch answer := s.join.contactOf(e.ID); {
	case answer != nil && answer.Status.Learner && !e.Learner:
		p.Health = plan.Answers
	case answer != nil:
		p.Health = plan.Serves
		p.Quota = answer.Status.DBSizeQuota
	case !s.join.queried && record.Healthy:
		p.Health = plan.Serves
	default:
		p.Down = m.unheard
		p.Problem = s.problemOf(e)
	}
	if p.Healthy() && s.leaderID() == e.ID {
		p.Health = plan.Leads
	}
	return p
}

func (s *State) problemOf(e *etcd.Member) string {
	for _, endpoint := range s.clientURLsOf(e) {
		switch c := s.join.contactAt(endpoint); {
		case c == nil || c.Healthy:
		case errors.Is(c.Err, egress.ErrNotAllowed) && s.Cluster.Spec.Join.Stage == v1alpha2.JoinOwn:
			return endpoint + " no longer leads to an allowed address, as is usual after a stop"
		default:
			return s.problemAt(c).Message
		}
	}
	return "does not answer"
}

// handshakeError finds the cause of a failed handshake. The rest of such an error has ports and times that change with each attempt.
var handshakeError = regexp.MustCompile(`(x509|remote error: tls): [^":\\]+`)

// problemAt says why a client URL gave no healthy answer. The verdict holds if a person has to act.
func (s *State) problemAt(c *contact) plan.Condition {
	rejected := func(message string) plan.Condition {
		return plan.Condition{Holds: true, Reason: reasons.JoinRejected, Message: c.url + ": " + message}
	}
	hasTLS, _ := resource.WantsTLS(s.Cluster, resource.ClientPlane)
	switch {
	case errors.Is(c.Err, egress.ErrNotAllowed):
		return plan.Condition{Holds: true, Reason: reasons.JoinNotAllowed, Message: c.Err.Error()}
	case errors.Is(c.Err, errForeignEtcd), errors.Is(c.Err, errTwin), errors.Is(c.Err, etcd.ErrBadResponse):
		return rejected(c.Err.Error())
	case errors.Is(c.Err, errNoCertificates) && !hasTLS:
		return rejected("set spec.tls.client, with the CA of the outside members")
	case c.Client == nil:
		return plan.Condition{Message: c.Err.Error()}
	case c.access() == plan.LoginRejected && s.loginError != nil:
		return rejected(s.loginError.Error())
	case c.access() == plan.LoginRejected:
		return rejected("it rejects the operator: name a Secret with root's present password in spec.auth.rootCredentialsSecretRef")
	case handshakeError.MatchString(c.Err.Error()):
		return rejected(handshakeError.FindString(c.Err.Error()) + ": give spec.tls.client the CA of the outside members")
	}
	return plan.Condition{Message: c.url + " does not answer a read" + causeOf(c.Err)}
}

// causeOf names the usual causes of a failed connection, without the parts that change with each attempt.
func causeOf(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, "connection refused"):
		return ": nothing listens at this port"
	case strings.Contains(text, "server preface"):
		return ": this port is not that of etcd, or needs the other of http:// and https://"
	}
	return ""
}

// OutsideStatus returns the outside members for the status. Removed ones stay, because they may add themselves again.
func (s *State) OutsideStatus() []v1alpha2.OutsideMember {
	all := slices.Clone(s.joinRecord().Members)
	for _, m := range s.join.members {
		if m.located && s.recordOf(m.entry).PeerURL == "" {
			all = append(all, v1alpha2.OutsideMember{PeerURL: peerURLOf(m.entry), Remote: m.remote})
		}
	}
	listed := s.buildOutside()
	for i := range all {
		m := &all[i]
		m.Role = v1alpha2.MemberRoleUnlisted
		m.Healthy = false
		m.MayStop = false
		at := slices.IndexFunc(listed, func(p plan.Member) bool { return p.ListedPeerURL == m.PeerURL })
		if at < 0 {
			continue
		}
		p := listed[at]
		m.Name = p.Name
		m.MemberID = FormatID(p.ID)
		m.Role = v1alpha2.MemberRoleVoter
		m.Healthy = p.Healthy()
		if p.Role == plan.Learner {
			m.Role = v1alpha2.MemberRoleLearner
		}
		if c := s.join.contactOf(p.ID); c != nil {
			m.ClientURL = c.url
		}
	}
	return all
}

// CommonRevision returns a revision that all healthy voters of both sides have reached, or 0 if none answers.
func (s *State) CommonRevision() (lowest int64) {
	for a := range s.answers {
		if a.Healthy && !a.Status.Learner && (lowest == 0 || a.Status.Revision < lowest) {
			lowest = a.Status.Revision
		}
	}
	return lowest
}

// peerName returns the name of an entry for --initial-cluster. etcd matches the entries by their URLs, but needs distinct names. Those
// of outside members may be empty, equal, or any text.
func (s *State) peerName(e etcd.Member) string {
	isShared := slices.ContainsFunc(s.MemberList.Members, func(o etcd.Member) bool { return o.Name == e.Name && o.ID != e.ID })
	if resource.IsJoining(s.Cluster) && (e.Name == "" || isShared || strings.ContainsAny(e.Name, ",=$")) {
		return FormatID(e.ID)
	}
	return e.Name
}

// usesDeclaredPassword reports whether root's password comes from the user's Secret: the operator records its own only after a join.
func (s *State) usesDeclaredPassword() bool {
	c := s.Cluster
	return resource.IsJoining(c) || (c.Status.Join != nil && (c.Status.Auth == nil || !c.Status.Auth.Adopted))
}

// MovedServices returns the old Services that etcd-migrate has led to the members of c. The namespace may be empty, for all of them.
func MovedServices(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster, namespace string) ([]corev1.Service, error) {
	isStopping := c.Spec.Join != nil && c.Spec.Join.Stage == v1alpha2.JoinOwn
	if !isStopping && !resource.HasJoined(c) {
		return nil, nil
	}
	var all corev1.ServiceList
	err := from.List(ctx, &all, client.InNamespace(namespace), client.MatchingLabels{v1alpha2.LabelJoinedInto: string(c.UID)})
	return slices.DeleteFunc(all.Items, func(o corev1.Service) bool { // a headless Service moves last
		return c.Spec.Join != nil && o.Spec.ClusterIP == corev1.ClusterIPNone
	}), err
}
