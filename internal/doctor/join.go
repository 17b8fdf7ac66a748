package doctor

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// OldServiceAstray names the check that finds a Service of the former etcd that no longer routes to the members after a join.
const OldServiceAstray = "OldServiceAstray"

func joinOpen(s *Subject) string {
	if !intent.IsJoining(s.Cluster) {
		return ""
	}
	return fmt.Sprintf("the cluster joins a running etcd, in the stage %s", s.Cluster.Spec.Join.Stage)
}

func externalMemberDown(s *Subject) string {
	var down []string
	for _, m := range intent.ListedExternalMembers(s.Cluster) {
		if !m.Healthy {
			down = append(down, m.Name)
		}
	}
	if len(down) == 0 {
		return ""
	}
	if s.Cluster.Status.QuorumLoss != nil {
		return "etcd has no quorum, and these external members are not healthy: " + strings.Join(down, ", ")
	}
	return "these external members are not healthy: " + strings.Join(down, ", ")
}

func oldServiceAstray(s *Subject) string {
	var misrouted []string
	for i := range s.MovedServices {
		if service := &s.MovedServices[i]; resource.IsMisrouted(s.Cluster, service) {
			misrouted = append(misrouted, service.Namespace+"/"+service.Name)
		}
	}
	if len(misrouted) == 0 {
		return ""
	}
	return "these Services of the former etcd do not route to the members, so their clients may be cut off: " + strings.Join(misrouted, ", ")
}
