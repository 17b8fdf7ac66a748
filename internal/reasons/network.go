package reasons

var networkPolicies = []Reason{
	// +api: ReasonPoliciesCurrent
	{"PoliciesCurrent", "The NetworkPolicies match the spec. Without `spec.networkPolicy`, the message says who may connect.", ""},
	// +api: ReasonPoliciesPending
	{"PoliciesPending", "The operator has not written all NetworkPolicies yet.", ""},
	// +api: ReasonPoliciesNotAllowed
	{"PoliciesNotAllowed", "The operator may not apply `spec.networkPolicy`.", "Set the chart value `networkPolicy.forClusters`."},
	// +api: ReasonPolicyRefused
	{"PolicyRefused", "Kubernetes rejects a request for a NetworkPolicy. Existing policies stay as they are.",
		"Correct the label, address, quota or permission that the message names."},
	{"NameTaken", "A NetworkPolicy with a name that the cluster needs belongs to another owner.", "Give that policy another name."},
	// +api: ReasonPoliciesStillNeeded
	{"PoliciesStillNeeded",
		"The spec has no policies, but without those of the operator, everyone could connect, or the members might be isolated.",
		"Set `spec.networkPolicy` again, or see [network policies](../operations/network.md#turn-them-off)."},
}
