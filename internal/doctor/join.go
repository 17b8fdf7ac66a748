package doctor

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/resource"
)

func joinOpen(s *Subject) string {
	if !resource.IsJoining(s.Cluster) {
		return ""
	}
	return fmt.Sprintf("the cluster joins a running etcd, in the stage %s", s.Cluster.Spec.Join.Stage)
}

func outsideMemberDown(s *Subject) string {
	var down []string
	for _, m := range resource.ListedOutside(s.Cluster) {
		if !m.Healthy {
			down = append(down, m.Name)
		}
	}
	if len(down) == 0 {
		return ""
	}
	return "these outside members are not healthy: " + strings.Join(down, ", ")
}
