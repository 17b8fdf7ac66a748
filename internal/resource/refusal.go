package resource

import "strings"

// RefusalHint returns a hint to append to the error with which Kubernetes refuses an object. The hint is in parentheses, and names the
// setting that probably causes the error. It is empty if the text of the error points to no setting.
func RefusalHint(refusal string) string {
	for _, r := range []struct{ about, hint string }{
		{"runAsUser", platformIDsHint}, {"runAsGroup", platformIDsHint}, {"fsGroup", platformIDsHint},
		{"scopes: [{PriorityClass", "change spec.priorityClassName of the EtcdCluster, or add a ResourceQuota with that scope"},
		{"PriorityClass", "see spec.priorityClassName of the EtcdCluster"},
		{"service account", "see serviceAccountName in the EtcdCluster or its store"},
		{"requests.storage", "see spec.storage.size of the EtcdCluster"},
		{"persistentvolumeclaims", "see spec.storage of the EtcdCluster"},
		{"cpu", "see spec.resources of the EtcdCluster"},
		{"memory", "see spec.resources of the EtcdCluster"},
	} {
		if strings.Contains(refusal, r.about) {
			return " (" + r.hint + ")"
		}
	}
	return ""
}

const platformIDsHint = "to leave user and group IDs to the platform, install the operator with platformUserIDs=true"
