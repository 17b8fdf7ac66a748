package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdCluster is an etcd cluster that the operator creates and maintains.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=etcd,categories={etcd-operator}
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.readyMembers,selectorpath=.status.selector
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.version`
// +kubebuilder:printcolumn:name="Replicas",type=integer,JSONPath=`.spec.replicas`
// +kubebuilder:printcolumn:name="Ready",type=integer,JSONPath=`.status.readyMembers`
// +kubebuilder:printcolumn:name="Available",type=string,JSONPath=`.status.conditions[?(@.type=="Available")].status`
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Leader",type=string,priority=1,JSONPath=`.status.leader`
// +kubebuilder:printcolumn:name="DB size",type=string,priority=1,JSONPath=`.status.dbSize`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 56 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$') || oldSelf.hasValue()",optionalOldSelf=true,message="metadata.name must be a DNS-1035 label of at most 56 characters (lower-case letters, digits and '-', starting with a letter): it is part of Service and Pod names"
// +kubebuilder:validation:XValidation:rule="(has(self.spec.bootstrap) ? has(oldSelf.spec.bootstrap) && self.spec.bootstrap == oldSelf.spec.bootstrap : !has(oldSelf.spec.bootstrap) || has(oldSelf.status.clusterID)) || has(oldSelf.status.clusterID) && self.spec.?bootstrap.?restore.?orEmpty.orValue(false) || (has(oldSelf.status.clusterID) || has(oldSelf.status.recovery)) && (has(oldSelf.status.promotion) || has(oldSelf.status.firstDataChosen)) || (has(oldSelf.status.standby) || has(oldSelf.status.promotion)) && has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.until) && (self.spec.bootstrap.restore.until == oldSelf.spec.bootstrap.restore.until || has(oldSelf.spec.standby) && has(self.spec.standby) && self.spec.standby && has(oldSelf.status.standby) && !has(oldSelf.status.standby.reached)) || !has(oldSelf.status.initialMembers) && has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.reason in ['ClusterFromBackup', 'VolumesFromBackup', 'VolumesRetained']) || has(oldSelf.status.recovery) && oldSelf.status.recovery.request.token.startsWith('restore-initial-') && oldSelf.status.recovery.phase in ['Checking', 'Stopping']",fieldPath=".spec.bootstrap",message="bootstrap cannot be changed: it defines the initial data of the cluster; create another EtcdCluster instead. You can remove it once the cluster has formed (status.clusterID is set), or set one with restore.orEmpty"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.headlessService) || self.spec.headlessService != self.metadata.name + '-client' || oldSelf.hasValue()",optionalOldSelf=true,fieldPath=".spec.headlessService",message="headlessService must not be the name of the client Service"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.tls) || has(self.spec.tls.client) || has(self.spec.tls.peer) || has(self.spec.tls.plaintextPeers) || oldSelf.hasValue()",optionalOldSelf=true,fieldPath=".spec.tls",message="tls is empty, so clients would use no TLS: set tls.client, tls.peer or both, or remove tls"
// +kubebuilder:validation:XValidation:rule="!isQuantity(string(self.spec.storage.size)) || !quantity(string(self.spec.storage.size)).isLessThan(quantity('1Mi')) || oldSelf.hasValue()",optionalOldSelf=true,fieldPath=".spec.storage.size",message="storage.size is less than 1Mi: is the unit missing? For example 8Gi"
// +kubebuilder:validation:XValidation:rule="!isQuantity(string(self.spec.storage.size)) || !quantity(string(self.spec.storage.size)).isLessThan(quantity(string(oldSelf.spec.storage.size))) || !has(self.status) || (has(self.status.volumeSize) ? !quantity(string(self.spec.storage.size)).isLessThan(quantity(string(self.status.volumeSize))) : !has(self.status.clusterID))",message="spec.storage.size cannot be less than status.volumeSize, the size of the largest volume: volumes cannot shrink. Create a new cluster with smaller volumes and move the data instead"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.version) || !self.spec.version.matches('^[0-9]+[.][0-9]+[.][0-9]+$') || self.spec.version.matches('^3[.](5|6|7)[.]') || oldSelf.hasValue() && (has(oldSelf.value().spec.version) && self.spec.version == oldSelf.value().spec.version || has(oldSelf.value().status) && has(oldSelf.value().status.clusterID) && self.spec.version.matches('^3[.]([89]|[1-9][0-9])[.]'))",optionalOldSelf=true,fieldPath=".spec.version",message="version must be of a supported minor: 3.5, 3.6 or 3.7",messageExpression="self.spec.version.matches('^([0-2]|3[.][0-4])[.]') ? 'version must be of a supported minor: 3.5, 3.6 or 3.7. To bring in the data of an older etcd, use the command `etcd-migrate from`' : 'version must be of a supported minor: 3.5, 3.6 or 3.7. A newer etcd needs a newer operator'"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.version) || !self.spec.version.matches('^3[.]5[.]([0-9]|10)$') || oldSelf.hasValue()",optionalOldSelf=true,fieldPath=".spec.version",message="etcd before 3.5.11 does not answer readiness probes, so its members would never become ready: set version to 3.5.37"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !(self.spec.version.startsWith('3.7.') && (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ? oldSelf.status.version.startsWith('3.5.') : has(oldSelf.spec.version) && oldSelf.spec.version.startsWith('3.5.')))",message="version: etcd is upgraded one minor at a time, and members run 3.5: set version to 3.6.18 first"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !(self.spec.version.startsWith('3.5.') && (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ? oldSelf.status.version.startsWith('3.7.') : has(oldSelf.spec.version) && oldSelf.spec.version.startsWith('3.7.')))",message="version: etcd is downgraded one minor at a time, and members run 3.7: set version to 3.6.18 first"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !self.spec.version.matches('^3[.]5[.]([0-9]|[12][0-9]|3[01])$') || oldSelf.status.?version.orValue('none').startsWith('3.6.') || (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ? oldSelf.status.version.matches('^3[.]5[.]([0-9]|[12][0-9]|3[01])$') : has(oldSelf.spec.version) && oldSelf.spec.version.matches('^3[.]5[.]([0-9]|[12][0-9]|3[01])$'))",message="version: a running cluster cannot change to a patch of etcd 3.5 before 3.5.32: set version to 3.5.37"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !self.spec.version.matches('^3[.]6[.]([0-9]|10)$') || oldSelf.status.?version.orValue('none').startsWith('3.7.') || (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ? oldSelf.status.version.matches('^3[.]6[.]([0-9]|10)$') : has(oldSelf.spec.version) && oldSelf.spec.version.matches('^3[.]6[.]([0-9]|10)$'))",message="version: a running cluster cannot change to a patch of etcd 3.6 before 3.6.11: set version to 3.6.18"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !self.spec.version.matches('^3[.]7[.][01]$') || (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ? oldSelf.status.version.matches('^3[.]7[.][01]$') : has(oldSelf.spec.version) && oldSelf.spec.version.matches('^3[.]7[.][01]$'))",message="version: a running cluster cannot change to a patch of etcd 3.7 before 3.7.2: set version to 3.7.5"
// +kubebuilder:validation:XValidation:rule="has(self.spec.join) == has(oldSelf.spec.join) || !has(self.spec.join) && (oldSelf.?status.?join.?reached.orValue('-') == 'Own' || oldSelf.?status.?quorumLoss.hasValue()) || has(self.spec.join) && oldSelf.?status.?join.hasValue() && oldSelf.status.join.?reached.orValue('-') != 'Own'",fieldPath=".spec.join",message="join can be set only at creation, and removed only once status.join.reached is Own or status.quorumLoss is set. To abort while etcd is available, set join.stage to Leave"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.join) || self.?status.?join.?reached.orValue('-') == 'Own' || has(self.spec.version) && self.spec.replicas >= 3 && !has(self.spec.bootstrap) && !has(self.spec.recovery) && !(self.spec.join.?peerAutoTLS.orValue(false) && self.spec.?tls.?peer.hasValue())",fieldPath=".spec.join",message="until it is complete, a join needs version and at least 3 replicas, and excludes bootstrap and recovery; peerAutoTLS excludes tls.peer"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.standby) || !self.spec.standby || has(oldSelf.spec.standby) && oldSelf.spec.standby || has(oldSelf.status.standby) || has(oldSelf.status.promotion)",fieldPath=".spec.standby",message="standby cannot be turned on: create another EtcdCluster instead"
type EtcdCluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired cluster.
	Spec EtcdClusterSpec `json:"spec"`
	// Status is the state of the cluster as the operator last saw it.
	// +kubebuilder:default={observedGeneration:-1}
	Status EtcdClusterStatus `json:"status,omitzero"`
}

// EtcdClusterList is a list of EtcdClusters.
//
// +kubebuilder:object:root=true
type EtcdClusterList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdCluster `json:"items"`
}

// EtcdClusterSpec is the desired state of an etcd cluster.
//
// +kubebuilder:validation:XValidation:rule="!(has(self.replicas) && self.replicas == 0 && has(self.storage) && has(self.storage.medium) && self.storage.medium == 'Memory')",message="replicas 0 pauses a cluster by stopping its Pods, and a Memory cluster would lose its data with them: use storage.medium \"\" or keep at least one replica"
// +kubebuilder:validation:XValidation:rule="!has(self.auth) || !(has(self.auth.enabled) && self.auth.enabled) && !(has(self.auth.users) && self.auth.users.size() > 0) || has(self.tls) && has(self.tls.client)",message="auth.enabled and auth.users need tls.client, because the operator sends passwords only over TLS. For clients without TLS, set tls.client to {auto: {clientAuthentication: None}, acceptPlaintext: true}: their passwords and data then travel unencrypted"
// +kubebuilder:validation:XValidation:rule="self.?options.?heartbeatIntervalMilliseconds.orValue(100) <= 5 * oldSelf.?options.?heartbeatIntervalMilliseconds.orValue(100) && oldSelf.?options.?heartbeatIntervalMilliseconds.orValue(100) <= 5 * self.?options.?heartbeatIntervalMilliseconds.orValue(100) && self.?options.?electionTimeoutMilliseconds.orValue(1000) <= 5 * oldSelf.?options.?electionTimeoutMilliseconds.orValue(1000) && oldSelf.?options.?electionTimeoutMilliseconds.orValue(1000) <= 5 * self.?options.?electionTimeoutMilliseconds.orValue(1000)",message="options.heartbeatIntervalMilliseconds and electionTimeoutMilliseconds may change by at most a factor of 5 at a time, because members with old and new timers run side by side during the rollout: change them in steps"
// +kubebuilder:validation:XValidation:rule="self.?options.?electionTimeoutMilliseconds.orValue(1000) >= 3 * oldSelf.?options.?heartbeatIntervalMilliseconds.orValue(100) && oldSelf.?options.?electionTimeoutMilliseconds.orValue(1000) >= 3 * self.?options.?heartbeatIntervalMilliseconds.orValue(100)",message="options.electionTimeoutMilliseconds must be at least 3 times heartbeatIntervalMilliseconds, also between old and new timers, or members would keep holding elections during the rollout: raise the election timeout first, or change the timers in steps"
// +kubebuilder:validation:XValidation:rule="!self.?memberReplacement.?spare.orValue(false) || !self.?tls.?client.?serverSecretRef.hasValue()",message="memberReplacement.spare does not work with tls.client.serverSecretRef, whose clients use the headless Service and would reach the spare: use certManager, auto, or five replicas"
// +kubebuilder:validation:XValidation:rule="!has(self.options) || !has(self.options.warningUnaryRequestDuration) || !has(self.version) || !self.version.startsWith('3.5.')",message="etcd 3.5 does not support options.warningUnaryRequestDuration: remove it"
// +kubebuilder:validation:XValidation:rule="has(self.headlessService) == has(oldSelf.headlessService) && (!has(self.headlessService) || self.headlessService == oldSelf.headlessService)",message="headlessService cannot be changed: the members know each other by names in this Service. To give clients another name, create a Service of your own"
// +kubebuilder:validation:XValidation:rule="!self.?auth.?enabled.orValue(false) || has(self.auth.rootCredentialsSecretRef) || !self.?tls.?client.hasValue() || (has(self.tls.client.operatorClientSecretRef) || self.tls.client.?certManager.?operatorClientIssuerRef.hasValue() || has(self.tls.client.auto) && self.tls.client.auto.?clientAuthentication.orValue('Required') != 'None')",message="auth.enabled needs auth.rootCredentialsSecretRef, a Secret with root's password, unless tls.client requires client certificates"
// +kubebuilder:validation:XValidation:rule="!self.?auth.?users.hasValue() || self.auth.users.all(u, has(u.passwordSecretRef)) || !self.?tls.?client.hasValue() || (has(self.tls.client.operatorClientSecretRef) || self.tls.client.?certManager.?operatorClientIssuerRef.hasValue() || has(self.tls.client.auto) && self.tls.client.auto.?clientAuthentication.orValue('Required') != 'None')",message="each of auth.users needs passwordSecretRef, unless tls.client requires client certificates"
// +kubebuilder:validation:XValidation:rule="!has(self.standby) || !self.standby || has(self.bootstrap) && has(self.bootstrap.restore) && has(self.bootstrap.restore.until) && !has(self.bootstrap.restore.until.time) && !has(self.bootstrap.restore.until.revision)",message="standby needs bootstrap.restore.until, without time and revision"
// +kubebuilder:validation:XValidation:rule="!self.?standby.orValue(false) || !self.?bootstrap.?restore.?orEmpty.orValue(false)",message="a standby waits for its archive: remove bootstrap.restore.orEmpty"
// +kubebuilder:validation:XValidation:rule="self.?clientService.?type.orValue('ClusterIP') == 'ClusterIP' || !(!self.?auth.?enabled.orValue(false) && (self.?tls.?client.?acceptPlaintext.orValue(false) || !self.?tls.?client.?operatorClientSecretRef.hasValue() && !self.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue() && self.?tls.?client.?auto.?clientAuthentication.orValue('None') == 'None') && !self.?exposeWithoutAuthentication.orValue(false)) || oldSelf.hasValue() && oldSelf.value().?clientService.?type.orValue('ClusterIP') == self.clientService.type && !oldSelf.value().?auth.?enabled.orValue(false) && (oldSelf.value().?tls.?client.?acceptPlaintext.orValue(false) || !oldSelf.value().?tls.?client.?operatorClientSecretRef.hasValue() && !oldSelf.value().?tls.?client.?certManager.?operatorClientIssuerRef.hasValue() && oldSelf.value().?tls.?client.?auto.?clientAuthentication.orValue('None') == 'None') && !oldSelf.value().?exposeWithoutAuthentication.orValue(false)",optionalOldSelf=true,fieldPath=".clientService.type",message="a LoadBalancer or NodePort would let anyone read and change the data, because clients need neither a certificate nor a password: require certificates with tls.client, set auth.enabled, or accept that with exposeWithoutAuthentication: true"
type EtcdClusterSpec struct {
	// Replicas is the number of members. 0 pauses the cluster: all members stop, their volumes and identities stay.
	//
	// Use an odd number: 4 members tolerate one failure, as 3 do. Changes wait until the cluster has bootstrapped.
	//
	// +kubebuilder:default=3
	// +kubebuilder:validation:XValidation:rule="self >= 0",message="replicas must be 0 (paused) or more"
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// Version is the version of etcd, for example 3.6.16. The tag of the image is "v" and this version.
	//
	// A running cluster can move up or down by one minor version at a time. If this operator does not support the minor
	// version yet, the condition Stalled reports it, and the change is applied once a newer operator runs. Without a
	// version, the operator picks the newest one that it supports when it creates the cluster, and keeps it: see
	// status.wantedVersion.
	//
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]+[.][0-9]+[.][0-9]+$')",message="version must be MAJOR.MINOR.PATCH without a leading v, for example 3.6.16"
	// +optional
	Version string `json:"version,omitempty"`

	// Storage defines where each member keeps its data.
	//
	// +kubebuilder:default={size:"1Gi"}
	// +optional
	Storage StorageSpec `json:"storage,omitzero"`

	// ProgressDeadlineSeconds is how long the cluster may make no progress before the condition Progressing becomes False
	// with the reason DeadlineExceeded. The operator only reports this, and keeps trying.
	//
	// +kubebuilder:default=600
	// +kubebuilder:validation:Minimum=1
	// +optional
	ProgressDeadlineSeconds *int32 `json:"progressDeadlineSeconds,omitempty"`

	// TLS encrypts the connections of clients and between members. Each can use your own Secrets, cert-manager, or a CA
	// that the operator creates for this cluster (auto). All of it can be changed on a running cluster. Unset means that
	// clients use no TLS, and that the members of a new cluster use mutual TLS with each other.
	// +optional
	TLS *EtcdClusterTLS `json:"tls,omitempty"`

	// Auth configures etcd's authentication, users and roles. It can be changed on a running cluster.
	// +optional
	Auth *AuthSpec `json:"auth,omitempty"`

	// HeadlessService is the name of the Service that gives the members their DNS names. Default: the name of the cluster.
	// Set it if another Service has that name, for example one that clients of an earlier cluster use. It cannot be changed
	// later.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",message="headlessService must be the name of a Service: lowercase letters, digits and hyphens, beginning with a letter"
	// +optional
	HeadlessService string `json:"headlessService,omitempty"`

	// ClientService configures the Service <cluster>-client, for example for clients outside Kubernetes.
	// +optional
	ClientService *ClientServiceSpec `json:"clientService,omitempty"`

	// NetworkPolicy makes the operator create NetworkPolicies that allow the connections of this cluster, and no others. The
	// operator needs the chart value networkPolicy.forClusters. A change takes effect immediately.
	// +optional
	NetworkPolicy *NetworkPolicySpec `json:"networkPolicy,omitempty"`

	// ExposeWithoutAuthentication admits clients from anywhere although they need neither a certificate nor a password. Without it,
	// such a cluster gets a NetworkPolicy that admits only its own namespace and the operator, and cannot get a LoadBalancer or
	// NodePort. It does not change the policies of networkPolicy. A change takes effect immediately.
	// +optional
	ExposeWithoutAuthentication bool `json:"exposeWithoutAuthentication,omitempty"`

	// Bootstrap defines the initial data of the cluster, for example from a snapshot. It cannot be added or changed later, unless it has
	// restore.orEmpty, or the cluster waits for you to choose its initial data. A standby can change restore.source, and restore.until
	// while it has no data. Remove a snapshot from it once the cluster has bootstrapped: otherwise, deleting and recreating the EtcdCluster
	// restores the old data again.
	// +optional
	Bootstrap *BootstrapSpec `json:"bootstrap,omitempty"`

	// Standby makes a new cluster follow the archive in bootstrap.restore instead of serving. False promotes it, which is final.
	// That waits until the primary is paused and no write can be lost, unless the annotation etcd-operator.cozystack.io/promote is "force".
	// The field has no effect once status.promotion is set.
	// +optional
	Standby bool `json:"standby,omitempty"`

	// Join adds the members to a running etcd cluster, to take it over. "etcd-migrate join" writes this field.
	// +optional
	Join *JoinSpec `json:"join,omitempty"`

	// Recovery re-bootstraps the cluster from one copy of its data: after quorum loss, or to restore a snapshot in place.
	// It needs a token, and each token works once. "kubectl etcd recover" writes this field.
	// +optional
	Recovery *RecoverySpec `json:"recovery,omitempty"`

	// DeletionProtection makes the operator's admission policy reject the deletion of this EtcdCluster. Without that policy, the volumes
	// outlive a deletion, and a new cluster with this field and the same name waits for you to choose its initial data, instead of starting
	// empty.
	// +optional
	DeletionProtection bool `json:"deletionProtection,omitempty"`

	// Resources are the requests and limits of the etcd container. Default: requests of 100m CPU and 128Mi memory, no
	// limits.
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`

	// VerticalAutoscaling gives members the CPU and memory that a VerticalPodAutoscaler with this EtcdCluster as its
	// targetRef recommends. When you turn it off, members return to spec.resources.
	// +optional
	VerticalAutoscaling bool `json:"verticalAutoscaling,omitempty"`

	// AdditionalMetadata is added to every object that the operator creates for this cluster. The operator's own labels
	// and annotations take precedence.
	// +optional
	AdditionalMetadata *AdditionalMetadata `json:"additionalMetadata,omitempty"`

	// Affinity defines on which nodes member Pods can run. Members are spread over nodes and zones where
	// possible, unless podAffinity, podAntiAffinity or topologySpreadConstraints is set. In a cluster without
	// status.spreadWithNodeAffinity, any affinity turns that off.
	// +optional
	Affinity *corev1.Affinity `json:"affinity,omitempty"`

	// TopologySpreadConstraints define how member Pods are spread over nodes and zones. They replace the
	// default spreading.
	// +optional
	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`

	// Tolerations let member Pods run on nodes with taints. Startup check and snapshot Pods inherit them.
	//
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:XValidation:rule="has(self.key) && self.key.size() > 0 || has(self.operator) && self.operator == 'Exists'",message="a toleration without a key needs the operator Exists, and then tolerates every taint"
	// +kubebuilder:validation:items:XValidation:rule="!has(self.operator) || self.operator != 'Exists' || !has(self.value) || self.value.size() == 0",message="a toleration with the operator Exists has no value"
	// +kubebuilder:validation:items:XValidation:rule="!has(self.tolerationSeconds) || has(self.effect) && self.effect == 'NoExecute'",message="tolerationSeconds needs the effect NoExecute"
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`

	// PriorityClassName is the PriorityClass of member Pods. Startup check and snapshot Pods inherit it.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="priorityClassName must be the name of a PriorityClass"
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`

	// ServiceAccountName is the ServiceAccount of all Pods, unless a store names its own. No API token is mounted.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="serviceAccountName must be the name of a ServiceAccount"
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`

	// NodeSelector limits members to nodes with these labels. Startup check and snapshot Pods inherit it.
	//
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9][a-z0-9.-]*/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$'))",message="the keys of nodeSelector must be names of labels"
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`

	// SchedulerName is the scheduler for member, startup check and snapshot Pods. Unset means the default scheduler.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="schedulerName must be the name of a scheduler"
	// +optional
	SchedulerName string `json:"schedulerName,omitempty"`

	// Options are settings of etcd itself.
	// +optional
	Options *EtcdOptions `json:"options,omitempty"`

	// ImagePullSecrets are the Secrets that member Pods use to pull images.
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`

	Customization `json:",inline"`

	// MemberReplacement defines when a member that has lost its data is replaced by a new one. A change takes effect
	// immediately.
	//
	// +kubebuilder:default={}
	// +optional
	MemberReplacement MemberReplacement `json:"memberReplacement,omitzero"`

	// UpdateStrategy defines how members get new settings that need a restart. A change takes effect immediately.
	//
	// +kubebuilder:default={}
	// +optional
	UpdateStrategy UpdateStrategy `json:"updateStrategy,omitzero"`
}

// ReplacementMode defines whether the operator replaces failed members by itself.
//
// +kubebuilder:validation:Enum=Automatic;Manual
type ReplacementMode string

const (
	// ReplacementAutomatic: the operator replaces failed members by itself.
	ReplacementAutomatic ReplacementMode = "Automatic"
	// ReplacementManual: the operator reports which member it would replace, and waits for the annotation
	// etcd-operator.cozystack.io/replace on its EtcdMember.
	ReplacementManual ReplacementMode = "Manual"
)

// MemberReplacement defines how the operator replaces failed members.
type MemberReplacement struct {
	// Mode is Automatic or Manual. With Manual, the condition Stalled names a lost member, and the operator replaces it
	// once its EtcdMember has the annotation etcd-operator.cozystack.io/replace.
	//
	// +kubebuilder:default=Automatic
	// +optional
	Mode ReplacementMode `json:"mode,omitempty"`

	// NodeLossGracePeriodSeconds is how long the operator waits for a lost node. It applies to a member whose data exists
	// only on a node that is gone or down, and to a member that no other member can reach. After this time the member is
	// replaced.
	//
	// +kubebuilder:default=300
	// +kubebuilder:validation:Minimum=0
	// +optional
	NodeLossGracePeriodSeconds *int32 `json:"nodeLossGracePeriodSeconds,omitempty"`

	// MaxPerHour limits how many failed members are replaced within an hour. Further ones wait, with the reason
	// ReplacementBudgetSpent. One more is allowed to roll back a failed configuration.
	//
	// +kubebuilder:default=5
	// +kubebuilder:validation:Minimum=1
	// +optional
	MaxPerHour *int32 `json:"maxPerHour,omitempty"`

	// MoveOnDrain makes a drain wait until the member has moved to another node, so that it costs no fault tolerance. Use it with local
	// disks. If no node without a member takes it, the Pod is evicted as usual. Members of clusters of one or two always move.
	// +optional
	MoveOnDrain bool `json:"moveOnDrain,omitempty"`

	// Spare keeps one learner up to date on a node without a voter, and promotes it when a voter is lost. It needs three or
	// more replicas. Clients must not use the headless Service, which lists the spare too.
	// +optional
	Spare bool `json:"spare,omitempty"`

	// SpareGracePeriodSeconds is how long a voter may be unreachable, for the operator and for etcd's leader, before a ready spare
	// replaces it. Default 15.
	//
	// +kubebuilder:validation:Minimum=10
	// +optional
	SpareGracePeriodSeconds *int32 `json:"spareGracePeriodSeconds,omitempty"`
}

// StorageMedium is the kind of storage that holds the data of a member.
//
// +kubebuilder:validation:XValidation:rule="self.size() == 0 || self == 'Memory'",message="storage.medium must be \"\" (a PersistentVolumeClaim) or \"Memory\" (tmpfs)"
type StorageMedium string

const (
	// StorageMediumDefault keeps data on a PersistentVolumeClaim.
	StorageMediumDefault StorageMedium = ""
	// StorageMediumMemory keeps data in memory: fast, but lost with the Pod. A member without its Pod is replaced.
	StorageMediumMemory StorageMedium = "Memory"
)

// StorageSpec defines where each member keeps its data.
//
// +kubebuilder:validation:XValidation:rule="isQuantity(string(self.size)) && quantity(string(self.size)).isGreaterThan(quantity('0'))",message="storage.size must be greater than zero, for example 1Gi; units such as Mi and Gi have no B"
// +kubebuilder:validation:XValidation:rule="!has(self.maxSize) || !isQuantity(string(self.size)) || isQuantity(string(self.maxSize)) && !quantity(string(self.maxSize)).isLessThan(quantity(string(self.size)))",message="storage.maxSize must not be less than storage.size; units such as Mi and Gi have no B"
// +kubebuilder:validation:XValidation:rule="!has(self.maxSize) || !has(self.medium) || self.medium != 'Memory'",message="storage.maxSize needs volumes: in-memory storage cannot grow"
type StorageSpec struct {
	// Size is the size of each member's volume; with medium Memory, the limit of the tmpfs. Default 1Gi.
	//
	// It can be increased: volumes are expanded in place if their StorageClass allows it, otherwise their members are
	// replaced one by one. It can be reduced again, but not below status.volumeSize, the largest volume.
	//
	// +kubebuilder:default="1Gi"
	// +optional
	Size resource.Quantity `json:"size,omitzero"`

	// MaxSize lets volumes grow automatically up to this size, if their StorageClass allows expansion. Unset turns that off.
	// +optional
	MaxSize *resource.Quantity `json:"maxSize,omitempty"`

	// Medium is "" for a PersistentVolumeClaim, or Memory for a tmpfs.
	// +optional
	Medium StorageMedium `json:"medium,omitempty"`

	// StorageClassName is the StorageClass of the PersistentVolumeClaims. Unset means the default class.
	// +optional
	StorageClassName *string `json:"storageClassName,omitempty"`

	// VolumeAttributesClassName is set on each bound PersistentVolumeClaim. Unset leaves them unchanged.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="must be the name of a VolumeAttributesClass"
	// +optional
	VolumeAttributesClassName string `json:"volumeAttributesClassName,omitempty"`

	// ReplacedVolumeTTLSeconds is how long the volume of a lost member is kept after the member was replaced.
	//
	// Such a volume is set aside with the label etcd-operator.cozystack.io/set-aside, and is never used again. It is not
	// deleted before the cluster has all its members again; with 0, it is deleted at that point. A change takes effect
	// immediately, also for volumes that are already set aside.
	//
	// +kubebuilder:default=86400
	// +kubebuilder:validation:Minimum=0
	// +optional
	ReplacedVolumeTTLSeconds *int64 `json:"replacedVolumeTTLSeconds,omitempty"`

	// PersistentVolumeClaimRetentionPolicy defines whether volumes are deleted or retained when the cluster is deleted or
	// scaled down. A change takes effect immediately, also for existing volumes.
	//
	// +optional
	PersistentVolumeClaimRetentionPolicy *PersistentVolumeClaimRetentionPolicy `json:"persistentVolumeClaimRetentionPolicy,omitempty"`
}

// AdditionalMetadata is a set of labels and annotations for created objects.
type AdditionalMetadata struct {
	// Labels to add.
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// Annotations to add.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
}
