package observe

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The primary may already have a user that its archive lacks.
func TestAStandbySaysThatItKnowsOnlyTheArchivedUsers(t *testing.T) {
	s := &State{}
	s.Cluster = &v1alpha2.EtcdCluster{}
	found := s.comparePrimary(&task.Primary{OtherAccess: []string{"user app is declared, but does not exist"}})
	NewWithT(t).Expect(found.Differences).To(ContainElement(HavePrefix("on the primary as last archived, user app")))
}
