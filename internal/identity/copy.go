package identity

import (
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// This file recognizes copies of the operator's objects. Backup tools, and users who apply the output of "kubectl get -o yaml", create
// such copies. A copy has the original labels and annotations, but another UID, no status, and usually no owners.

// RecordUID writes an object's UID into its own annotation. A copy keeps the annotation but gets a new UID, so the mismatch identifies it.
func RecordUID(o metav1.Object, uid types.UID) {
	o.SetAnnotations(MergeMaps(o.GetAnnotations(), map[string]string{v1alpha2.AnnotationUID: string(uid)}))
}

// IsCopy reports whether a Pod or a volume is a copy of one that the operator created. The data on such a volume may be old.
func IsCopy(o metav1.Object) bool {
	recorded := o.GetAnnotations()[v1alpha2.AnnotationUID]
	return recorded != "" && recorded != string(o.GetUID())
}

// isRestoredByVelero reports whether Velero created o. It reveals copies of objects that the operator had not annotated yet.
func isRestoredByVelero(o metav1.Object) bool { return o.GetLabels()["velero.io/restore-name"] != "" }

// IsCopiedCluster reports whether an EtcdCluster was created from a backup or an export of another one.
func IsCopiedCluster(c *v1alpha2.EtcdCluster) bool { return IsCopy(c) || isRestoredByVelero(c) }

// IsCopiedMember reports whether an EtcdMember is a copy that the operator has never acted on: it has no controller, and its status
// shows neither a member ID nor a start.
func IsCopiedMember(m *v1alpha2.EtcdMember) bool {
	return metav1.GetControllerOf(m) == nil && !IsInherited(m) &&
		m.Status.MemberID == "" && m.Status.Incarnation == nil && m.Status.Grant == nil
}

// IsPreviousOrphan reports whether o belonged to a previous cluster of this name, and has no owner, so it is never garbage-collected.
func IsPreviousOrphan(o metav1.Object, cluster string, uid types.UID) bool {
	previous := o.GetLabels()[v1alpha2.LabelClusterUID]
	return previous != "" && previous != string(uid) && o.GetLabels()[v1alpha2.LabelCluster] == cluster &&
		len(o.GetOwnerReferences()) == 0 && o.GetDeletionTimestamp() == nil
}

// PrepareOverwrite gives o the UID and the resource version of existing, so that an update replaces a previous cluster's orphan with o.
func PrepareOverwrite(o, existing metav1.Object) {
	o.SetUID(existing.GetUID())
	o.SetResourceVersion(existing.GetResourceVersion())
}

// noPruneAnnotations tell Argo CD, Flux and Helm not to delete a volume. These tools prune objects that are not in Git or in the chart,
// and may take a volume for theirs because of its label app.kubernetes.io/instance. The annotations do not keep Kubernetes from
// deleting a volume with its cluster.
var noPruneAnnotations = map[string]string{
	"argocd.argoproj.io/sync-options":    "Prune=false,Delete=false",
	"argocd.argoproj.io/compare-options": "IgnoreExtraneous",
	"kustomize.toolkit.fluxcd.io/prune":  "disabled",
	"helm.sh/resource-policy":            "keep",
}

// PreventPruning sets noPruneAnnotations on an object that outlives its cluster. Values that others have set stay.
func PreventPruning(o metav1.Object) {
	annotations := maps.Clone(noPruneAnnotations)
	maps.Copy(annotations, o.GetAnnotations())
	o.SetAnnotations(annotations)
}

// ExcludeFromBackups hides an object that contains its cluster's address or backup prefix from Velero. Velero restores ConfigMaps and Pods
// before the EtcdCluster, so they would be in use before the operator could delete them.
func ExcludeFromBackups(o *metav1.ObjectMeta) {
	metav1.SetMetaDataLabel(o, "velero.io/exclude-from-backup", "true")
}
