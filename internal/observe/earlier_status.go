package observe

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Older operator versions report some facts only in messages. This file parses those messages if the status lacks the field. Older
// plugins parse them too, so their wording must not change.
const (
	earlierRisks     = "these checks found risks: "
	earlierNoEffect  = "spec.recovery has no effect: "
	earlierOtherData = "kubectl etcd restore --in-place"
	earlierUnfit     = "the existing members work with this certificate, but new members may not"
)

// RecordedRisks returns the names of the checks for which the operator has set the condition AtRisk.
func RecordedRisks(c *v1alpha2.EtcdCluster) []string {
	atRisk := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAtRisk)
	switch {
	case atRisk == nil:
		return nil
	case len(c.Status.Risks) > 0:
		return c.Status.Risks
	}
	names, _, _ := strings.Cut(strings.TrimPrefix(atRisk.Message, earlierRisks), ";")
	return strings.Split(names, ", ")
}

// UnfitCertificate returns the operator's message about a certificate that names only the present members, or an empty string.
func UnfitCertificate(c *v1alpha2.EtcdCluster) string {
	if tls := c.Status.TLS; tls != nil {
		for _, plane := range []*v1alpha2.PlaneTLSStatus{tls.Peer, tls.Client} {
			if plane != nil && plane.UnfitForNewMembers {
				return plane.Message
			}
		}
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionTLSReady)
	if ready != nil && strings.Contains(ready.Message, earlierUnfit) {
		return ready.Message
	}
	return ""
}

// recoveryObstacle returns what blocks a recovery. message is the condition message about the request.
func recoveryObstacle(c *v1alpha2.EtcdCluster, message string) v1alpha2.RecoveryObstacle {
	switch r := c.Status.Recovery; {
	case r != nil && r.Obstacle != "":
		return r.Obstacle
	case strings.Contains(message, earlierNoEffect):
		return v1alpha2.RecoveryHasNoEffect
	case strings.Contains(message, earlierOtherData):
		return v1alpha2.RecoveryLacksData
	}
	return v1alpha2.RecoveryUnhindered
}

// causeOfNoEffect removes the prefix of a message that only repeats the state RequestNoEffect.
func causeOfNoEffect(message string) string {
	if _, cause, ok := strings.Cut(message, earlierNoEffect); ok {
		return cause
	}
	return message
}
