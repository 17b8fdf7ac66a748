package observe

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// BuildCluster turns the observed state into the planner's input. It does no I/O, and does not change s.
func BuildCluster(s *State, now time.Time) model.Cluster {
	c := plan.Assess(s.buildFacts(now))
	s.setObjects(&c)
	return c
}

func (s *State) buildFacts(now time.Time) plan.Facts {
	c := plan.Facts{
		Want:             desiredReplicas(s.Cluster),
		SizeBeforePause:  cmp.Or(int(s.Cluster.Status.LastReplicas), len(s.Members)),
		InMemory:         s.Cluster.Spec.Storage.Medium == v1alpha2.StorageMediumMemory,
		Disabled:         intent.IsDisabled(s.Cluster),
		InitialMembers:   s.Cluster.Status.InitialMembers,
		ClusterID:        ParseID(s.Cluster.Status.ClusterID),
		HasMemberList:    s.MemberList != nil,
		PreviousObjects:  s.PreviousObjects,
		HasPreviousPVC:   s.hasPreviousPVC,
		OwnerlessObjects: s.PreviousOrphans,
		CopiedVolumes:    s.CopiedVolumes,
		Origin:           s.buildOrigin(),
		LegacyAdoption:   s.buildLegacyAdoption(now),
		TrustUnknown:     s.isTrustUnknown(),
		RootUnprepared:   s.isRootUnprepared(),
		LacksMutualTrust: lacksMutualTrust(s.Cluster),
		Restore:          s.restoreSource,
		Standby:          s.buildStandby(),
		Recovery:         s.Recovery().buildRecovery(now),

		TLSProblem:        s.tlsProblem(),
		AuthPendingReason: s.authPending(),
		Activities:        s.buildActivities(),
		Archiving:         s.buildArchiving(now),
		Copies:            s.remainingCopies(),
		Autoscaling:       s.buildAutoscaling(now),

		Measuring:    s.fitness.NeedsRoundSoon(),
		Remediations: s.buildRemediations(now),
		LimitsHash:   s.hashLimits(),

		OrdinalsRecorded: s.Cluster.Status.LastOrdinal >= s.LastOrdinal,
		SinceLastStep:    timeSince(lastStepTime(s.Cluster), now),
		ProgressDeadline: progressDeadline(s.Cluster),
	}
	c.PolicyPending, c.PolicyRefusal = s.pendingPolicy()
	s.Join().setJoin(&c)
	s.setReplacementPolicy(&c, now)
	s.setVolumes(&c, now)
	s.setAlarms(&c)
	c.Consistency = s.buildConsistency(now)
	s.setReported(&c, now)
	c.FreeNodes = s.eligibleNodes
	c.Versions = s.buildVersions(now)
	c.Space = s.buildSpace()
	c.History = s.buildHistory(now)
	c.RolloutChoice, c.StartupCheck = s.rolloutChoice(c, now)
	rollout := s.Rollout(c.RolloutChoice)
	t := rollout.templatesFor(rollout.Target())
	c.Rollout = rollout.buildRollout(t, now)
	for _, m := range s.Members {
		c.InMemory = c.InMemory || m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
		c.Members = append(c.Members, s.buildMember(rollout, t, m, now))
	}
	for i, m := range s.Members {
		if c.Members[i].Healthy() && !m.Probe.Status.Learner {
			c.ObservedID = m.Probe.Status.ClusterID
		}
	}
	c.Spare = s.buildSpare(rollout, rollout.spareTarget(t, c), now)
	s.setWALRetention(&c)
	s.setVolumeGrowth(&c, now)
	c.UnknownMembers = s.unknownMembers()
	return c
}

// setReported sets the facts that only the conditions in the status record.
func (s *State) setReported(c *plan.Facts, now time.Time) {
	conditions := s.Cluster.Status.Conditions
	c.HasRolloutSlot = meta.IsStatusConditionTrue(conditions, v1alpha2.ConditionRollingOut)
	c.WasQueued = intent.MessageWith(s.Cluster, v1alpha2.ConditionProgressing, reasons.AwaitingTurn) != ""
	c.LacksCertManager = intent.MessageWith(s.Cluster, v1alpha2.ConditionTLSReady, reasons.CertManagerNotInstalled) != ""
	if request := meta.FindStatusCondition(conditions, v1alpha2.ConditionComparisonRequested); request != nil {
		c.Consistency.Requested = true
		c.Consistency.RequestedAgo = timeSince(request.LastTransitionTime.Time, now)
	}
}

func (s *State) setObjects(c *model.Cluster) {
	for _, kind := range []model.ObjectKind{model.HeadlessService, model.DisruptionBudget, model.ClientService} {
		if taken := s.NameConflicts[kind]; taken != "" {
			c.NameConflicts = append(c.NameConflicts, taken)
			continue
		}
		object := model.Object{Kind: kind}
		if o := s.Objects[kind]; o != nil {
			desired := s.Desired(kind, *c)
			object.Exists = true
			object.Current = resource.IsCurrent(desired, o)
			if !object.Current {
				object.Differs = strings.Join(resource.OutdatedFields(desired, o), ", ")
			}
		}
		c.Objects = append(c.Objects, object)
	}
}

// remainingCopies returns the Pods and EtcdMembers that were recreated from a backup or an export. It skips terminating ones,
// because a node that is down, or a finalizer, may delay their deletion indefinitely.
func (s *State) remainingCopies() (copies []model.CopiedObject) {
	for _, o := range s.Copies {
		if o.GetDeletionTimestamp() == nil {
			copies = append(copies, copyOf(o))
		}
	}
	return copies
}

// copyOf names a copied Pod or EtcdMember.
func copyOf(o client.Object) model.CopiedObject {
	if _, ok := o.(*corev1.Pod); ok {
		return model.CopiedObject{Kind: "Pod", Name: o.GetName()}
	}
	return model.CopiedObject{Kind: "EtcdMember", Name: o.GetName()}
}

// FindCopiedObject returns the Pod or EtcdMember in s.Copies that a step of the planner names. It panics if there is none.
func (s *State) FindCopiedObject(named model.CopiedObject) client.Object {
	return s.Copies[slices.IndexFunc(s.Copies, func(o client.Object) bool { return copyOf(o) == named })]
}

// rolloutChoice asks plan which parts of the spec may be rolled out now. It asks twice, because the version and the startup check depend
// on each other: a refused version is not checked, and an unchecked one is not rolled out.
func (s *State) rolloutChoice(facts plan.Facts, now time.Time) (model.RolloutChoice, model.StartupCheck) {
	if s.isMinorChanging() { // plan needs the members' health, so build them with the spec as a provisional target
		rollout := s.Rollout(model.RolloutChoice{})
		for _, m := range s.Members {
			facts.Members = append(facts.Members, s.buildMember(rollout, templates{target: s.Cluster}, m, now))
		}
	}
	provisional := model.RolloutChoice{Version: facts.RolloutTarget()}
	facts.StartupCheck = s.Rollout(provisional).buildStartupCheck(now)
	return model.RolloutChoice{Version: facts.RolloutTarget(), SkipsStartupCheck: facts.SkipsStartupCheck()}, facts.StartupCheck
}

// lacksMutualTrust reports whether members do not accept each other's certificates. It ignores members that reject only
// the operator: they may serve their clients well.
func lacksMutualTrust(cluster *v1alpha2.EtcdCluster) bool {
	tls := cluster.Status.TLS
	return tls != nil && tls.Peer != nil && tls.Peer.AtOnce
}

func lastStepTime(c *v1alpha2.EtcdCluster) time.Time {
	if c.Status.LastProgressTime != nil {
		return c.Status.LastProgressTime.Time
	}
	return c.CreationTimestamp.Time
}

// timeSince returns how long ago a time was. A time in the future was written by a clock that was ahead, and counts as
// now.
func timeSince(since, now time.Time) time.Duration { return max(now.Sub(since), 0) }

func progressDeadline(c *v1alpha2.EtcdCluster) time.Duration {
	if s := c.Spec.ProgressDeadlineSeconds; s != nil {
		return time.Duration(*s) * time.Second
	}
	return 10 * time.Minute
}

// InitialCluster formats etcd's member list as --initial-cluster for a joining member.
func (s *State) InitialCluster() string {
	var peers []identity.Peer
	for _, e := range s.MemberList.Members {
		name := peerName(s.Cluster, s.MemberList, e)
		for _, m := range s.membersAndSpares() {
			if m.Entry != nil && m.Entry.ID == e.ID {
				name = m.Object.Name
			}
		}
		for _, url := range e.PeerURLs {
			peers = append(peers, identity.Peer{Name: name, URL: url})
		}
	}
	return identity.InitialCluster(peers...)
}

// NextPeerURL returns the peer URL for the next start of m. That is the URL that the spec asks for once etcd's member list has
// it, and the URL in the EtcdMember until then.
func NextPeerURL(cluster *v1alpha2.EtcdCluster, m *Member) string {
	wanted := intent.DesiredPeerURLOf(cluster, m.Object)
	if m.Entry != nil && slices.Equal(m.Entry.PeerURLs, []string{wanted}) {
		return wanted
	}
	return m.Object.Spec.PeerURL
}

func (s *State) unknownMembers() (out []model.UnknownMember) {
	if s.MemberList == nil {
		return nil
	}
	for i := range s.MemberList.Members {
		e := &s.MemberList.Members[i]
		if s.join.has(e) || slices.ContainsFunc(s.membersAndSpares(), func(m *Member) bool { return m.Entry == e }) {
			continue
		}
		url := strings.Join(e.PeerURLs, ",")
		name := s.memberWithPeerURL(url)
		out = append(out, model.UnknownMember{
			ID: e.ID, Name: e.Name, PeerURL: url, Member: name, Learner: e.Learner, Remains: s.hasPodOrPVC(name),
			External: intent.IsJoinGivenUp(s.Cluster) && externalRecord(s.Cluster, e).PeerURL != "",
		})
	}
	return out
}

// memberWithPeerURL returns the name of the member to which this operator would give peerURL, or an empty string if the
// URL does not belong to this cluster.
func (s *State) memberWithPeerURL(peerURL string) string {
	host := strings.TrimPrefix(strings.TrimPrefix(peerURL, "http://"), "https://")
	name, domain, _ := strings.Cut(host, ".")
	if strings.HasPrefix(name, s.Cluster.Name+"-") && s.hasMembersIn(domain) {
		return name
	}
	return ""
}

// hasMembersIn reports whether members of this cluster have their DNS names in a domain. Members that were adopted from version 0.5 of
// the operator may have another headless Service.
func (s *State) hasMembersIn(domain string) bool {
	isOf := func(service string) bool {
		return domain == fmt.Sprintf("%s.%s.svc:2380", service, s.Cluster.Namespace)
	}
	return isOf(identity.HeadlessServiceOf(s.Cluster)) ||
		slices.ContainsFunc(s.Members, func(m *Member) bool { return strings.HasSuffix(intent.PeerURLOf(m.Object), "."+domain) }) ||
		slices.ContainsFunc(s.Orphans, func(c *corev1.PersistentVolumeClaim) bool {
			return isOf(c.Annotations[v1alpha2.AnnotationHeadlessService])
		})
}

// hasPodOrPVC reports whether a Pod or a volume of a member without an EtcdMember is left.
func (s *State) hasPodOrPVC(member string) bool {
	return slices.Contains(s.Pods, member) ||
		slices.ContainsFunc(s.Orphans, func(c *corev1.PersistentVolumeClaim) bool { return c.Labels[v1alpha2.LabelMember] == member })
}

// ParseID parses an ID as written in the status, in hexadecimal. It returns 0 if there is none.
func ParseID(s string) uint64 {
	id, err := strconv.ParseUint(s, 16, 64)
	if err != nil {
		return 0
	}
	return id
}

// FormatID formats an ID as written in the status.
func FormatID(id uint64) string { return strconv.FormatUint(id, 16) }
