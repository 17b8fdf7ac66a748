package upgrade

import (
	"encoding/json"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// checkManifest warns or refuses if the cluster's manifest, which still has the old version, may be reapplied. The API server rejects
// some version changes, and a forced apply then deletes the cluster with its data.
func (p *Proposal) checkManifest(c *v1alpha2.EtcdCluster) {
	managers := slices.DeleteFunc(cli.FieldManagers(c, "version"), func(manager string) bool {
		return strings.HasPrefix(manager, "kubectl") || manager == "etcd-migrate"
	})
	if len(managers) > 0 {
		p.Notes = append(p.Notes, "spec.version was set by "+strings.Join(managers, ", ")+", which may revert the change: change it there too")
	} else if warning := cli.GitOpsWarning(c); warning != "" {
		p.Notes = append(p.Notes, warning)
	}
	if c.Spec.DeletionProtection || p.Refused != "" {
		return
	}
	const danger = "the API would reject the earlier version in the manifest, and a forced apply then deletes the cluster"
	isFromGit := cli.GitOpsTool(c) != ""
	switch applied := appliedVersion(c); {
	case isFromGit && len(managers) > 0 && !canRevert(c, p.ToVersion, p.FromVersion),
		isFromGit && slices.Contains(cli.FieldManagers(c, "version"), "kubectl-etcd"): // the plugin set it, so the version in Git is unknown
		p.Refused = danger + ": change the version in Git, or set spec.deletionProtection first"
		p.First = nil
	case !canRevert(c, p.ToVersion, applied), len(managers) > 0 && !canRevert(c, p.ToVersion, p.FromVersion):
		p.Notes = append(p.Notes, danger+": change it there too")
	}
}

// canRevert reports whether the API server would accept a change from next back to earlier.
func canRevert(c *v1alpha2.EtcdCluster, next, earlier string) bool {
	from, knowsNext := etcdversion.Parse(next)
	to, knowsEarlier := etcdversion.Parse(earlier)
	inMemory := c.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
	isOneMinorBack := to.Major == from.Major && to.Minor+1 == from.Minor // it is accepted, and waits for consent
	return !knowsNext || !knowsEarlier || isOneMinorBack || etcdversion.CheckChange(from, to, inMemory).Refusal == ""
}

// appliedVersion returns the version in the last "kubectl apply", or an empty string.
func appliedVersion(c *v1alpha2.EtcdCluster) string {
	var applied v1alpha2.EtcdCluster
	_ = json.Unmarshal([]byte(c.Annotations[corev1.LastAppliedConfigAnnotation]), &applied)
	return applied.Spec.Version
}
