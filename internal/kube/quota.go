package kube

import (
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	podresource "k8s.io/component-helpers/resource"
)

// quotaExceeded matches the error of the API server for a Pod that exceeds a quota (k8s.io/apiserver,
// plugin/resourcequota/controller.go).
var quotaExceeded = regexp.MustCompile(`exceeded quota: .*, requested: (\S+), used: (\S+), limited: (\S+)`)

// FitsInPlaceOf reports whether a Pod that exceeds a quota while the old Pod exists will fit once the old Pod is
// deleted.
func FitsInPlaceOf(old *corev1.Pod, refusal string) bool {
	found := quotaExceeded.FindStringSubmatch(refusal)
	if found == nil {
		return false
	}
	used, limited := parseAmounts(found[2]), parseAmounts(found[3])
	for name, sum := range parseAmounts(found[1]) {
		sum.Add(used[name])
		sum.Sub(requestedAmount(old, name))
		if limit, known := limited[name]; !known || sum.Cmp(limit) > 0 {
			return false
		}
	}
	return true
}

// parseAmounts parses a list such as "pods=1,requests.memory=8Gi".
func parseAmounts(text string) map[string]apiresource.Quantity {
	all := map[string]apiresource.Quantity{}
	for part := range strings.SplitSeq(text, ",") {
		name, amount, _ := strings.Cut(part, "=")
		if q, err := apiresource.ParseQuantity(amount); err == nil {
			all[name] = q
		}
	}
	return all
}

// requestedAmount returns how much of a quota a Pod uses.
func requestedAmount(pod *corev1.Pod, name string) apiresource.Quantity {
	if name == "pods" || name == "count/pods" {
		return *apiresource.NewQuantity(1, apiresource.DecimalSI)
	}
	if limited, ofLimits := strings.CutPrefix(name, "limits."); ofLimits {
		return podresource.PodLimits(pod, podresource.PodResourcesOptions{})[corev1.ResourceName(limited)]
	}
	return podresource.PodRequests(pod, podresource.PodResourcesOptions{})[corev1.ResourceName(strings.TrimPrefix(name, "requests."))]
}
