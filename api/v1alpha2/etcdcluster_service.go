package v1alpha2

import corev1 "k8s.io/api/core/v1"

// ClientServiceSpec configures the Service <cluster>-client. With the type LoadBalancer or NodePort, clients outside
// Kubernetes can connect. These types need client certificates, auth.enabled, or exposeWithoutAuthentication.
//
// +kubebuilder:validation:XValidation:rule="!has(self.nodePort) || has(self.type) && self.type != 'ClusterIP'",fieldPath=".nodePort",message="nodePort needs the type NodePort or LoadBalancer"
// +kubebuilder:validation:XValidation:rule="!has(self.loadBalancerClass) && !has(self.loadBalancerSourceRanges) || has(self.type) && self.type == 'LoadBalancer'",message="loadBalancerClass and loadBalancerSourceRanges need the type LoadBalancer"
type ClientServiceSpec struct {
	// Type is ClusterIP, NodePort or LoadBalancer.
	//
	// +kubebuilder:default=ClusterIP
	// +kubebuilder:validation:Enum=ClusterIP;NodePort;LoadBalancer
	// +optional
	Type corev1.ServiceType `json:"type,omitempty"`

	// Hosts are DNS names and IP addresses at which clients outside Kubernetes reach the cluster, for example
	// etcd.example.com. The certificates that the operator or cert-manager issues cover them, and the ConfigMap
	// <cluster>-connection lists them. Default: the addresses of the load balancer.
	//
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=253
	// +kubebuilder:validation:items:XValidation:rule="self.matches('^([0-9a-f:]*:[0-9a-f:.]*|([*][.])?[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*)$')",message="a host is a name in lower case or an IP address, without scheme, port or final dot, such as etcd.example.com or 203.0.113.7"
	// +listType=set
	// +optional
	Hosts []string `json:"hosts,omitempty"`

	// Port of the Service. Default 2379.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +optional
	Port int32 `json:"port,omitempty"`

	// NodePort is the port on every node. Default: Kubernetes chooses one.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +optional
	NodePort int32 `json:"nodePort,omitempty"`

	// Annotations of the Service, for example for the load balancer of a cloud.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`

	// LoadBalancerClass selects the implementation of the load balancer. Kubernetes does not allow changes while the type
	// is LoadBalancer.
	//
	// +kubebuilder:validation:MinLength=1
	// +optional
	LoadBalancerClass string `json:"loadBalancerClass,omitempty"`

	// LoadBalancerSourceRanges are the client addresses that the load balancer accepts, for example 203.0.113.0/24.
	// Default: all.
	//
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:Pattern=`^[0-9a-fA-F.:]+/[0-9]+$`
	// +listType=set
	// +optional
	LoadBalancerSourceRanges []string `json:"loadBalancerSourceRanges,omitempty"`

	// TrafficDistribution sends clients to members nearby. PreferSameZone and PreferSameNode need Kubernetes 1.34.
	// From 1.31 to 1.33, use PreferClose.
	//
	// +kubebuilder:validation:Enum=PreferSameZone;PreferSameNode;PreferClose
	// +optional
	TrafficDistribution string `json:"trafficDistribution,omitempty"`
}
