// Package v1alpha2 defines the API of the operator: the kinds EtcdCluster, EtcdMember, EtcdSnapshot,
// EtcdSnapshotSchedule, EtcdDefrag and EtcdDefragPolicy.
//
// The types have no behaviour. The comment of a field explains its meaning, unit and default. Invalid values are
// rejected by the CEL rule next to the field, with a message that says how to fix them.
//
// Some fields of a status are only the operator's records, and "kubectl explain" calls them internal. The API reference leaves them
// out. Do not rely on them, and do not edit them.
//
// +kubebuilder:object:generate=true
// +groupName=etcd-operator.cozystack.io
package v1alpha2
