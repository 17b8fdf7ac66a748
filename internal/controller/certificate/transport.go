package certificate

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// nextStage returns the stage at which members have to be started on this plane (client or peer connections). TLS is turned on and off in
// stages, so that restarted members can still connect to the others: Plain, Prepared (peers have certificates but listen without TLS),
// Secured, and Mutual (clients need certificates too).
func (p *plane) nextStage() trust.Stage { return trust.NextStage(p.transportState()) }

func (p *plane) transportState() trust.Transport {
	t := trust.Transport{
		Peers: p.kind == identity.PeerPlane, Wanted: p.enabled, Mutual: p.mutual, UsesPasswords: usesPasswords(p.cluster),
		TrustPublished: p.decided && p.isBundlePublished(), OperatorAccepted: p.isOperatorAccepted(),
		Now: trust.Stage(intent.StageOf(p.cluster, p.kind)), LacksPassword: p.lacksPassword(),
		Restoring: intent.IsFirstBootstrap(p.cluster) && intent.IsRestored(p.cluster), LacksProtection: intent.KeepsCertificates(p.cluster),
	}
	if p.isPreparingAdoption() && t.Now != trust.StageSelfSigned {
		t.Now = trust.StagePlain // the stored status may have a stage although the members have no certificates
	}
	for _, m := range p.members {
		if intent.IsUnstarted(p.cluster, m.object) { // it has no connections, so it goes straight to the final stage
			t.Members = append(t.Members, trust.TransportMember{HasCertificate: p.certificates[m.name].usable, Prepared: true})
			continue
		}
		isForming := p.cluster.Status.ClusterID == "" || intent.IsJoining(p.cluster)
		if isForming && m.object != nil {
			t.Forming = true
		}
		t.Members = append(t.Members, trust.TransportMember{
			HasCertificate: p.certificates[m.name].usable, Prepared: p.isPrepared(m), Secured: m.listensWithTLS(),
		})
	}
	return t
}

// usesPasswords reports whether clients authenticate with passwords, or will soon because the operator is turning authentication on.
func usesPasswords(c *v1alpha2.EtcdCluster) bool {
	isEnabling := c.Status.Auth != nil && c.Status.Auth.KeptOn
	return c.Status.AuthEnabled || isEnabling
}

// lacksPassword reports whether authentication is on, and the operator has no root password that etcd has acknowledged.
func (p *plane) lacksPassword() bool {
	return p.cluster.Status.AuthEnabled && resource.ParseRoot(p.secrets[identity.OperatorRootName(p.cluster.Name)]).Password == ""
}

// isOperatorAccepted reports whether the operator has a certificate that newly started members accept.
func (p *plane) isOperatorAccepted() bool {
	if p.isPreparingAdoption() {
		return p.certificates[p.operatorSecret()].usable
	}
	return len(p.trustInput.Clients) > 0 && slices.ContainsFunc(p.trustInput.Clients[0].Given.TrustedBy, func(ca string) bool {
		return slices.Contains(p.decision.Bundle, ca)
	})
}

// isPrepared reports whether a member runs with a certificate and will also have one after its next start. A member that is not created yet
// counts as prepared, unless it is the successor of a recovery and its Pod has no certificate.
func (p *plane) isPrepared(m *member) bool {
	_, next := intent.MemberTrust(m.object, p.kind)
	_, runs := memberpod.PodTrust(m.pod, p.cluster.Name, p.kind)
	isPodPrepared := runs || m.pod == nil
	if m.object == nil {
		return isPodPrepared || m.name != intent.SuccessorName(p.cluster)
	}
	return next && isPodPrepared
}

func (m *member) inMemory() bool {
	return m.object != nil && m.object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
}

func (m *member) isSpare() bool { return m.object != nil && intent.IsSpare(m.object) }

// listensWithTLS reports whether other members need TLS to connect to m, now or after its next start.
func (m *member) listensWithTLS() bool {
	hasSecureURL := m.object != nil && identity.IsSecure(m.object.Spec.PeerURL)
	return hasSecureURL || m.returnsWithTLS || memberpod.RequiresTLSFromPeers(m.pod)
}

// countAtStage returns how many members run at a stage, and how many have a Pod at all.
func (p *plane) countAtStage(stage v1alpha2.TLSStage) (reached, all int) {
	for _, m := range p.members {
		if m.pod == nil {
			continue
		}
		all++
		if p.stageOf(m.pod) == stage {
			reached++
		}
	}
	return reached, all
}

// stageOf returns the stage at which a member was started.
func (p *plane) stageOf(pod *corev1.Pod) v1alpha2.TLSStage {
	hash, secured := memberpod.PodTrust(pod, p.cluster.Name, p.kind)
	switch {
	case p.kind == identity.PeerPlane:
		return peerStageOf(pod, secured)
	case !secured:
		return v1alpha2.TLSPlain
	case hash != "":
		return v1alpha2.TLSMutual
	}
	return v1alpha2.TLSSecured
}

func peerStageOf(pod *corev1.Pod, hasCertificate bool) v1alpha2.TLSStage {
	listens := memberpod.RequiresTLSFromPeers(pod)
	switch {
	case listens && memberpod.IsSelfSigned(pod):
		return v1alpha2.TLSSelfSigned
	case memberpod.IsSelfSigned(pod):
		return v1alpha2.TLSLeavingSelfSigned
	case listens:
		return v1alpha2.TLSSecured
	case hasCertificate:
		return v1alpha2.TLSPrepared
	}
	return v1alpha2.TLSPlain
}

// countPlain counts the members that still accept clients without TLS although the spec no longer allows them.
func (p *plane) countPlain() (n int) {
	if tls := p.cluster.Spec.TLS; p.kind != identity.ClientPlane || tls == nil || tls.Client == nil || tls.Client.AcceptPlaintext {
		return 0
	}
	for _, m := range p.members {
		if memberpod.AcceptsPlainClients(m.pod) {
			n++
		}
	}
	return n
}

// stageProgress returns a message that says how many members have reached the current stage, and which stage is the final one. It is empty
// once all members run as the spec says.
func (p *plane) stageProgress() string {
	stage, final := intent.StageOf(p.cluster, p.kind), v1alpha2.TLSStage(p.transportState().FinalStage())
	reached, all := p.countAtStage(stage)
	if plain := p.countPlain(); stage == final && reached == all && plain > 0 {
		return fmt.Sprintf("%s: %d of %d members still accept clients without TLS", p.kind, plain, all)
	}
	if stage == final && reached == all {
		return ""
	}
	message := fmt.Sprintf("TLS for %s connections changes in stages: %d of %d members have reached the stage %s", p.kind, reached, all, stage)
	return message + p.remainingStages(stage, final)
}

// remainingStages returns the suffix of the progress message: the final stage, or what blocks it.
func (p *plane) remainingStages(stage, final v1alpha2.TLSStage) string {
	switch {
	case stage == final:
		return ""
	case !p.enabled && usesPasswords(p.cluster) && p.kind == identity.ClientPlane:
		return "; TLS is not turned off while authentication is on"
	case stage == v1alpha2.TLSMutual && p.lacksPassword():
		return "; client certificates stay required until the operator has a root password: set spec.auth.rootCredentialsSecretRef"
	case stage == v1alpha2.TLSMutual && intent.AwaitsIsolation(p.cluster):
		return "; client certificates stay required until the NetworkPolicy exists: see the condition NetworkPolicyReady"
	case stage == v1alpha2.TLSMutual && intent.AwaitsPasswords(p.cluster):
		return "; client certificates stay required until authentication is on: see the condition AuthReady"
	}
	return fmt.Sprintf("; the final stage is %s", final)
}
