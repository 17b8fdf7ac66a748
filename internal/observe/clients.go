package observe

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// buildClients returns whether m takes clients.
func (s *State) buildClients(m *Member, now time.Time) (c plan.Clients) {
	if without := m.Object.Spec.WithoutClients; without != nil {
		service, _ := s.Objects[plan.ClientService].(*corev1.Service)
		c.Withheld = without.Reason
		c.WithheldFor = timeSince(without.Since.Time, now)
		c.OutOfService = service != nil && m.Pod != nil && !resource.Selects(service, m.Pod)
	}
	if freed := m.Object.Spec.ClientsFreed; freed != nil {
		c.IsLastRestart = resource.RestartsOnlyForClients(m.Object)
		c.Freed = int(freed.Times)
		c.FreedAgo = timeSince(freed.Time.Time, now)
	}
	return c
}

// clientService leaves out the members without clients, but only while the Pods of all others have the label that keeps them in. A Pod
// of an earlier release gets it late, or never if a policy refuses that.
func (s *State) clientService() *corev1.Service {
	service := resource.ClientService(s.Cluster)
	isWithheld := func(m *Member) bool { return m.Object.Spec.WithoutClients != nil && m.Object.Spec.Removal == nil }
	lacksLabel := func(m *Member) bool {
		return m.Object.Spec.WithoutClients == nil && m.Pod != nil && !resource.TakesClients(m.Pod)
	}
	if slices.ContainsFunc(s.Members, isWithheld) && !slices.ContainsFunc(s.Members, lacksLabel) {
		resource.SelectOnlyServingPods(service)
	}
	return service
}
