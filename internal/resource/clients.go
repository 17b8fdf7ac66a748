package resource

import (
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The operator can move clients away from a slow or stuck member in two ways: a label removes the Pod from the client Service, and a
// restart closes the existing connections.

func clientsLabelValue(m *v1alpha2.EtcdMember) string {
	return strconv.FormatBool(m.Spec.WithoutClients == nil)
}

// TakesClients reports whether a member's Pod has the label that SelectOnlyServingPods selects.
func TakesClients(pod *corev1.Pod) bool { return pod.Labels[v1alpha2.LabelTakesClients] == "true" }

// SelectOnlyServingPods narrows the selector of the client Service to Pods that should get client traffic.
func SelectOnlyServingPods(service *corev1.Service) {
	service.Spec.Selector[v1alpha2.LabelTakesClients] = "true"
}

// Selects reports whether a Service's selector matches a Pod.
func Selects(service *corev1.Service, pod *corev1.Pod) bool {
	return labels.SelectorFromSet(service.Spec.Selector).Matches(labels.Set(pod.Labels))
}

// RestartForClients requests a new Pod with unchanged settings, so that clients reconnect. It records the restart in spec.clientsFreed.
func RestartForClients(m *v1alpha2.EtcdMember, times int, now time.Time) {
	requestRestart(m, StartHash(TemplateOf(m)))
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
