package v1alpha2

// NetworkPolicySpec defines who may connect to a cluster, and where its snapshots may go. The connections of the members to each
// other, those of the operator, and DNS are always allowed.
type NetworkPolicySpec struct {
	// Clients may connect to port 2379. Default: all Pods of the cluster's namespace. An empty list admits none.
	//
	// +kubebuilder:validation:MaxItems=32
	// +optional
	Clients []NetworkPeer `json:"clients,omitzero"`

	// Metrics lists who may connect to port 2381. Default: only the operator.
	//
	// +kubebuilder:validation:MaxItems=32
	// +optional
	Metrics []NetworkPeer `json:"metrics,omitzero"`

	// Stores lists where Pods may connect to save or fetch a snapshot: S3, a proxy, the cloud's token service. Default: anywhere. An empty
	// list allows none.
	//
	// +kubebuilder:validation:MaxItems=32
	// +optional
	Stores []NetworkPeer `json:"stores,omitzero"`
}

// NetworkPeer selects Pods, or a range of addresses.
//
// +kubebuilder:validation:XValidation:rule="has(self.cidr) != (has(self.__namespace__) || has(self.namespaceLabels) || has(self.podLabels))",message="set either cidr, or at least one of namespace, namespaceLabels and podLabels"
// +kubebuilder:validation:XValidation:rule="!has(self.__namespace__) || !has(self.namespaceLabels)",message="set namespace or namespaceLabels, not both"
type NetworkPeer struct {
	// Namespace is the namespace of the Pods, or "*" for all. Default: that of the cluster.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$`
	// +optional
	Namespace string `json:"namespace,omitempty"`

	// NamespaceLabels selects the namespaces by their labels instead.
	//
	// +kubebuilder:validation:MinProperties=1
	// +optional
	NamespaceLabels map[string]string `json:"namespaceLabels,omitempty"`

	// PodLabels selects the Pods that have all these labels. Default: all Pods.
	//
	// +kubebuilder:validation:MinProperties=1
	// +optional
	PodLabels map[string]string `json:"podLabels,omitempty"`

	// CIDR is a range of addresses outside the Pod network, for example 192.0.2.0/24.
	//
	// +kubebuilder:validation:MaxLength=43
	// +kubebuilder:validation:Pattern=`^(([0-9]{1,3}[.]){3}[0-9]{1,3}|[0-9a-f]*:[0-9a-f:]+)/[0-9]{1,3}$`
	// +optional
	CIDR string `json:"cidr,omitempty"`
}

// LabelSnapshotOf on a snapshot Pod is the name of the EtcdCluster. NetworkPolicies select the Pod by it.
const LabelSnapshotOf = "etcd-operator.cozystack.io/snapshot-of"

// ConditionNetworkPolicyReady is True when the NetworkPolicies of a cluster match its spec. It is absent while the cluster needs
// none, and has none.
const ConditionNetworkPolicyReady = "NetworkPolicyReady"
