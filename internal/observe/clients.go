package observe

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// buildClients returns whether m is excluded from the client Service, and whether it was restarted to disconnect its clients.
func (s *State) buildClients(m *Member, now time.Time) (c model.ClientTraffic) {
	if without := m.Object.Spec.WithoutClients; without != nil {
		service, _ := s.Objects[model.ClientService].(*corev1.Service)
		c.WithheldReason = without.Reason
		c.WithheldFor = timeSince(without.Since.Time, now)
		c.OutOfService = service != nil && m.Pod != nil && !resource.Selects(service, m.Pod)
	}
	if freed := m.Object.Spec.ClientsFreed; freed != nil {
		c.IsLastRestart = intent.RestartsOnlyForClients(m.Object)
		c.StuckRestarts = int(freed.Times)
		c.SinceDisconnect = timeSince(freed.Time.Time, now)
	}
	return c
}

// clientService returns the desired client Service. It excludes members with spec.withoutClients only if all other Pods have the label that
// the narrower selector needs. A Pod that was created without that label gets it late, or never if a policy rejects it.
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
