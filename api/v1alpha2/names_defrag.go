package v1alpha2

// The label and the annotation that defragmentations use.
const (
	// LabelDefragPolicy is the name of the EtcdDefragPolicy that created an EtcdDefrag.
	LabelDefragPolicy = "etcd-operator.cozystack.io/defrag-policy"
	// AnnotationDefrag on an EtcdMember is the name and the UID of the EtcdDefrag that wants its database defragmented next,
	// as "name/uid".
	AnnotationDefrag = "etcd-operator.cozystack.io/defrag"
)
