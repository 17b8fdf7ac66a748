package intent

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// RestartForClients requests a new Pod with unchanged settings, so that clients reconnect. It records the restart in spec.clientsFreed.
func RestartForClients(m *v1alpha2.EtcdMember, times int, now time.Time) {
	RequestNewPod(m, StartHash(TemplateOf(m)))
	m.Spec.ClientsFreed = &v1alpha2.ClientsFreed{Time: metav1.NewTime(now), Times: int32(times), Start: m.Spec.Start}
}

// RecordContainerRestart records a restart that keeps the Pod. A member that gets stuck afterwards may still need a new Pod.
func RecordContainerRestart(m *v1alpha2.EtcdMember, now time.Time) {
	if m.Spec.ClientsFreed == nil {
		m.Spec.ClientsFreed = &v1alpha2.ClientsFreed{}
	}
	m.Spec.ClientsFreed.Time = metav1.NewTime(now)
	m.Spec.ClientsFreed.Times = 0
}

// RestartsOnlyForClients reports whether the last request for a new Pod came from RestartForClients.
func RestartsOnlyForClients(m *v1alpha2.EtcdMember) bool {
	return m.Spec.Start > 0 && m.Spec.ClientsFreed != nil && m.Spec.ClientsFreed.Start == m.Spec.Start
}
