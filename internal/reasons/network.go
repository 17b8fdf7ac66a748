package reasons

var networkPolicies = []Reason{
	{PoliciesCurrent, "The NetworkPolicies match `spec.networkPolicy`.", ""},
	{PoliciesPending, "The operator has not written all NetworkPolicies yet.", ""},
	{PoliciesNotAllowed, "The operator may not manage NetworkPolicies.", "Set the chart value `networkPolicy.forClusters`."},
	{PolicyRefused, "Kubernetes rejects a request for a NetworkPolicy. Existing policies stay as they are.",
		"Correct the label, address, quota or permission that the message names."},
	{NameTaken, "A NetworkPolicy with a name that the cluster needs belongs to another owner.", "Give that policy another name."},
	{PoliciesStillNeeded, "`spec.networkPolicy` is unset, but without the operator's policies, another policy might isolate the members.",
		"Set `spec.networkPolicy` again, or see [network policies](../operations/network.md#turn-them-off)."},
}
