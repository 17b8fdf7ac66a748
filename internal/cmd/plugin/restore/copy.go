package restore

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// separateFrom changes a copied spec so that the new cluster can run beside the original without receiving its client traffic.
func (r *restoreOptions) separateFrom(original string) {
	spec := &r.cluster.Spec
	spec.HeadlessService = ""
	switch service := spec.ClientService; {
	case service == nil:
	case r.point.standby: // a standby keeps hosts and annotations for a failover
		service.NodePort = 0
	case len(service.Hosts)+len(service.Annotations) > 0:
		// Drop the annotations, which may reserve the original's DNS name or IP address. Drop the Service type too: without its
		// annotations, a private load balancer could become public.
		spec.ClientService = &v1alpha2.ClientServiceSpec{Port: service.Port, TrafficDistribution: service.TrafficDistribution}
		r.note("clientService keeps only its port, because its hosts and addresses belong to %s: add them to replace that cluster", original)
	default:
		service.NodePort = 0
	}
	rename := renaming{original, r.cluster.Name}
	for _, selector := range podSelectors(spec) {
		rename.selector(selector)
	}
	if added := spec.AdditionalMetadata; added != nil && len(added.Labels) > 0 {
		rename.labels(added.Labels)
		r.note("additionalMetadata.labels are copied: check that no Service of yours selects the members of %s by them alone", original)
	}
}

// podSelectors returns the selectors of spread constraints and anti-affinity terms. If they kept the original's name, the members of
// the two clusters would repel each other.
func podSelectors(spec *v1alpha2.EtcdClusterSpec) (all []*metav1.LabelSelector) {
	for _, c := range spec.TopologySpreadConstraints {
		all = append(all, c.LabelSelector)
	}
	var antiAffinity corev1.PodAntiAffinity
	if spec.Affinity != nil && spec.Affinity.PodAntiAffinity != nil {
		antiAffinity = *spec.Affinity.PodAntiAffinity
	}
	for _, term := range antiAffinity.RequiredDuringSchedulingIgnoredDuringExecution {
		all = append(all, term.LabelSelector)
	}
	for _, term := range antiAffinity.PreferredDuringSchedulingIgnoredDuringExecution {
		all = append(all, term.PodAffinityTerm.LabelSelector)
	}
	return slices.DeleteFunc(all, func(s *metav1.LabelSelector) bool { return s == nil })
}

// renaming replaces the name of a cluster in the values of labels.
type renaming struct{ from, to string }

// identifiesOriginal reports whether a label identifies the original cluster. app.kubernetes.io/name is "etcd" for every cluster, so it
// never does.
func (n renaming) identifiesOriginal(key, value string) bool {
	return value == n.from && key != "app.kubernetes.io/name"
}

func (n renaming) labels(labels map[string]string) {
	for key, value := range labels {
		if n.identifiesOriginal(key, value) {
			labels[key] = n.to
		}
	}
}

func (n renaming) selector(s *metav1.LabelSelector) {
	n.labels(s.MatchLabels)
	for _, e := range s.MatchExpressions {
		for i, value := range e.Values {
			if n.identifiesOriginal(e.Key, value) {
				e.Values[i] = n.to
			}
		}
	}
}
