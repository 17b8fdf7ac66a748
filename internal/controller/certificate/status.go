package certificate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// updateStatus writes status.tls and the condition TLSReady, and records Events. planes are the kinds of connections (client, peer) with
// TLS. The CAs that members and clients have to trust change only if publish is true. extra are problems of the writes in this reconcile,
// which are reported with the problems of the certificate sources.
func (r *Reconciler) updateStatus(ctx context.Context, s *clusterState, planes []*plane, publish bool, extra []problem) error {
	before := s.cluster
	after := before.DeepCopy()
	after.Status.TLS = s.tlsStatus(planes, publish)
	conditions := condition.NewWriter(&after.Status.Conditions, before.Generation, s.now)
	if after.Status.TLS == nil {
		conditions.Remove(v1alpha2.ConditionTLSReady)
	} else {
		conditions.Put(s.readyCondition(planes, extra))
	}
	if equality.Semantic.DeepEqual(before.Status, after.Status) {
		return nil
	}
	if err := client.IgnoreNotFound(kube.PatchStatus(ctx, r.Client, before, after.DeepCopy())); err != nil {
		return err
	}
	r.recordEvents(before, after)
	return nil
}

// tlsStatus returns the new status.tls. If the spec no longer secures a plane, its status stays until no member uses TLS there and all
// objects for it are deleted.
func (s *clusterState) tlsStatus(planes []*plane, publish bool) *v1alpha2.TLSStatus {
	status := &v1alpha2.TLSStatus{}
	if old := s.cluster.Status.TLS; old != nil {
		status = old.DeepCopy()
	}
	for _, p := range s.allPlanes(planes) {
		into := &status.Client
		if p.kind == identity.PeerPlane {
			into = &status.Peer
		}
		switch {
		case p.certificates != nil: // buildPlanes found it wanted or in use
			*into = p.planeStatus(publish)
		case *into == nil:
		case p.nextStage() != trust.StageSelfSigned && !s.isPlaneInUse(p.kind) && p.deleteUnneededOnPlane() == nil:
			*into = nil
		default:
			(*into).Stage = v1alpha2.TLSStage(p.nextStage())
			(*into).Message = p.stageProgress()
			p.setExpiries(*into)
		}
	}
	if *status == (v1alpha2.TLSStatus{}) {
		return nil
	}
	return status
}

// allPlanes returns the planes of buildPlanes, and empty ones for those on which TLS is neither wanted nor in use.
func (s *clusterState) allPlanes(planes []*plane) []*plane {
	all := slices.Clone(planes)
	for _, kind := range bothPlanes {
		if !slices.ContainsFunc(planes, func(p *plane) bool { return p.kind == kind }) {
			all = append(all, &plane{clusterState: s, kind: kind})
		}
	}
	return all
}

// planeStatus returns the status of a plane that is secured, or about to be.
func (p *plane) planeStatus(publish bool) *v1alpha2.PlaneTLSStatus {
	status := p.recordedStatus(p.kind).DeepCopy()
	status.Stage = v1alpha2.TLSStage(p.nextStage())
	status.UnfitForNewMembers = p.unfitForNewMembers
	var messages []string
	for _, problem := range p.source.problems {
		messages = append(messages, problem.message)
	}
	messages = append(messages, p.warnings...)
	if p.decided {
		d := p.decision
		status.Phase = v1alpha2.TLSPhase(d.Phase)
		status.AtOnce = d.RestartTogether || d.Reconnect
		messages = append(messages, d.Message)
		if publish {
			p.setBundleTimes(status)
		}
	}
	status.Message = strings.Join(messages, "; ")
	p.setExpiries(status)
	return status
}

// setExpiries writes what expires first into the status. Nothing does on a plane that no member uses any more.
func (p *plane) setExpiries(status *v1alpha2.PlaneTLSStatus) {
	status.NotAfter = nil
	status.RootsNotAfter = nil
	status.ExpiringCA = ""
	status.LeftoverCAs = p.leftoverCAs()
	for _, e := range p.expiries() {
		switch {
		case e.Certificate == nil:
		case e.kind == kindLeaf:
			status.NotAfter = &metav1.Time{Time: e.end}
		case e.kind == kindCA:
			status.RootsNotAfter = &metav1.Time{Time: e.end}
			status.ExpiringCA = e.subject
		}
	}
}

// setBundleTimes writes the decided CAs into the status. A CA that was already published keeps its time of publication.
func (p *plane) setBundleTimes(status *v1alpha2.PlaneTLSStatus) {
	bundle := p.memberBundle()
	before := status.CAs
	status.Bundle = bundle.Hash()
	status.CAs = nil
	for _, fingerprint := range bundle.Fingerprints() {
		ca := v1alpha2.TrustedCA{Fingerprint: fingerprint, Since: metav1.NewTime(p.now)}
		ca.ClientsOnly = slices.Contains(p.decision.ClientsOnly, fingerprint)
		for _, old := range before {
			if old.Fingerprint == fingerprint && old.ClientsOnly == ca.ClientsOnly {
				ca.Since = old.Since
			}
		}
		status.CAs = append(status.CAs, ca)
	}
}

// readyCondition returns the condition TLSReady. It reports the problems, otherwise the first change that is in progress.
func (s *clusterState) readyCondition(planes []*plane, problems []problem) metav1.Condition {
	c := metav1.Condition{Type: v1alpha2.ConditionTLSReady, Status: metav1.ConditionFalse}
	for _, p := range planes {
		problems = append(problems, p.source.problems...)
	}
	if len(problems) > 0 {
		messages := make([]string, len(problems))
		for i, problem := range problems {
			messages[i] = problem.message
		}
		c.Reason = problems[0].reason
		c.Message = strings.Join(messages, "; ")
		return c
	}
	var messages []string
	for _, p := range planes {
		switch {
		case !p.decided:
			c.Reason = v1alpha2.ReasonCertificatePending
			c.Message = fmt.Sprintf("there is no CA for %s connections yet: creating it", p.kind)
			return c
		case p.decision.Phase != trust.PhaseSettled || !p.isBundlePublished():
			c.Reason = p.decision.Reason
			c.Message = fmt.Sprintf("%s: %s", p.kind, p.decision.Message)
			return c
		}
		messages = append(append(messages, fmt.Sprintf("%s: %s", p.kind, p.decision.Message)), p.warnings...)
	}
	for _, p := range s.allPlanes(planes) {
		if progress := p.stageProgress(); progress != "" {
			c.Reason = v1alpha2.ReasonChangingTransport
			c.Message = progress
			return c
		}
	}
	if intent.StageOf(s.cluster, identity.PeerPlane) == v1alpha2.TLSSelfSigned {
		messages = append(messages, "peer: members encrypt their connections, but do not verify each other; to change that, set spec.tls.peer")
	}
	c.Status = metav1.ConditionTrue
	c.Reason = v1alpha2.ReasonCertificatesValid
	c.Message = strings.Join(messages, "; ")
	return c
}

// recordEvents records an Event when a change of certificates enters another phase, and when TLSReady reports another kind of problem.
func (r *Reconciler) recordEvents(before, after *v1alpha2.EtcdCluster) {
	was, is := before.Status.TLS, after.Status.TLS
	if is == nil {
		return
	}
	if was == nil {
		was = &v1alpha2.TLSStatus{}
	}
	r.recordPhaseEvent(after, identity.ClientPlane, was.Client, is.Client)
	r.recordPhaseEvent(after, identity.PeerPlane, was.Peer, is.Peer)
	r.warnPlainClients(after, was.Client, is.Client)
	old := meta.FindStatusCondition(before.Status.Conditions, v1alpha2.ConditionTLSReady)
	now := meta.FindStatusCondition(after.Status.Conditions, v1alpha2.ConditionTLSReady)
	if old != nil && old.Reason == now.Reason {
		return
	}
	switch now.Reason {
	case v1alpha2.ReasonSecretMissing, v1alpha2.ReasonCertificateInvalid, v1alpha2.ReasonNameTaken, v1alpha2.ReasonCertManagerMissing:
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, now.Reason, "Check", "%s", now.Message)
	}
}

var phaseReasons = map[trust.Phase]string{
	trust.PhaseSettled:  reasons.TLSSettled,
	trust.PhaseRenewing: reasons.TLSRenewing,
	trust.PhaseBundle:   reasons.TLSBundle,
	trust.PhaseLeaves:   reasons.TLSLeaves,
	trust.PhaseDropping: reasons.TLSDropping,
	trust.PhaseExpired:  reasons.TLSExpired,
}

func (r *Reconciler) recordPhaseEvent(c *v1alpha2.EtcdCluster, kind identity.Plane, was, is *v1alpha2.PlaneTLSStatus) {
	isUnchanged := was != nil && is != nil && was.Phase == is.Phase
	if is == nil || is.Phase == "" || isUnchanged {
		return
	}
	severity := corev1.EventTypeNormal
	if trust.Phase(is.Phase) == trust.PhaseExpired {
		severity = corev1.EventTypeWarning
	}
	r.Recorder.Eventf(c, nil, severity, phaseReasons[trust.Phase(is.Phase)], "Rotate", "%s: %s", kind, is.Message)
}

// warnPlainClients records an Event before members begin to reject clients without TLS.
func (r *Reconciler) warnPlainClients(c *v1alpha2.EtcdCluster, was, is *v1alpha2.PlaneTLSStatus) {
	plain := func(s *v1alpha2.PlaneTLSStatus) bool {
		return s == nil || s.Stage == "" || s.Stage == v1alpha2.TLSPlain
	}
	tls := c.Spec.TLS
	running := c.Status.ClusterID != "" && !isPreparingAdoption(c) // inherited members use TLS already
	if !running || !plain(was) || plain(is) || tls == nil || tls.Client == nil || tls.Client.AcceptPlaintext {
		return
	}
	r.Recorder.Eventf(c, nil, corev1.EventTypeWarning, reasons.PlainClientsRefused, "Rotate",
		"members restart with TLS, one at a time, and then "+
			"reject clients without TLS; to accept such clients until they use TLS, set spec.tls.client.acceptPlaintext=true")
}
