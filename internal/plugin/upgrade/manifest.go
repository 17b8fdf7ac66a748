package upgrade

import (
	"encoding/json"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// checkManifest looks at what happens when the manifest of a cluster is applied again, with its earlier version. The API refuses some ways
// back, and a forced apply then deletes the cluster with its data.
func (p *Proposal) checkManifest(c *v1alpha2.EtcdCluster) {
	by := slices.DeleteFunc(fieldManagers(c, "version"), func(manager string) bool {
		return strings.HasPrefix(manager, "kubectl") || manager == "etcd-migrate"
	})
	if len(by) > 0 {
		p.Notes = append(p.Notes, "spec.version was set by "+strings.Join(by, ", ")+", which may revert the change: change it there too")
	}
	if c.Spec.DeletionProtection || p.Refused != "" {
		return
	}
	const danger = "the API would refuse the earlier version in the manifest, and a forced apply then deletes the cluster"
	isFromGit := slices.ContainsFunc(fieldManagers(c, ""), isGitOps)
	switch applied := appliedVersion(c); {
	case isFromGit && len(by) > 0 && !hasWayBack(c, p.ToVersion, p.FromVersion),
		isFromGit && slices.Contains(fieldManagers(c, "version"), "kubectl-etcd"): // an earlier call has hidden the version in Git
		p.Refused, p.First = danger+": change the version in Git, or set spec.deletionProtection first", nil
	case !hasWayBack(c, p.ToVersion, applied), len(by) > 0 && !hasWayBack(c, p.ToVersion, p.FromVersion):
		p.Notes = append(p.Notes, danger+": change it there too")
	}
}

// isGitOps reports whether a manager applies its manifests again by itself.
func isGitOps(manager string) bool {
	return manager == "kustomize-controller" || strings.HasPrefix(manager, "argocd")
}

func hasWayBack(c *v1alpha2.EtcdCluster, next, earlier string) bool {
	from, knowsNext := etcdversion.Parse(next)
	to, knowsEarlier := etcdversion.Parse(earlier)
	inMemory := c.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
	return !knowsNext || !knowsEarlier || etcdversion.CheckChange(from, to, inMemory).Refusal == ""
}

// appliedVersion returns the version in the last "kubectl apply", or an empty string.
func appliedVersion(c *v1alpha2.EtcdCluster) string {
	var applied v1alpha2.EtcdCluster
	_ = json.Unmarshal([]byte(c.Annotations[corev1.LastAppliedConfigAnnotation]), &applied)
	return applied.Spec.Version
}

// fieldManagers returns the tools that have set a field of the spec, or any if field is empty.
func fieldManagers(c *v1alpha2.EtcdCluster, field string) (all []string) {
	for _, f := range c.ManagedFields {
		var set struct {
			Spec map[string]json.RawMessage `json:"f:spec"`
		}
		if f.Subresource != "" || f.FieldsV1 == nil || json.Unmarshal(f.FieldsV1.GetRawBytes(), &set) != nil {
			continue
		}
		if set.Spec["f:"+field] != nil || field == "" && set.Spec != nil {
			all = append(all, f.Manager)
		}
	}
	return all
}
