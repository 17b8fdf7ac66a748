package restore

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	pluginarchive "github.com/cozystack/etcd-operator/internal/cmd/plugin/archive"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// findNewer searches the backups of the standby's own site for timelines that are newer than its data, and adds them to p.
func (r *promoteOptions) findNewer(ctx context.Context, c *v1alpha2.EtcdCluster, p *promotion) {
	archived := r.archivedTimelines(ctx, c, p)
	var snapshots v1alpha2.EtcdSnapshotList
	if err := r.kube.List(ctx, &snapshots, client.InNamespace(c.Namespace)); err != nil {
		p.unchecked = append(p.unchecked, "whether an EtcdSnapshot has newer data: "+remote.ShortError(err))
	}
	p.Comparison.Newer = archive.NewerThanStandby(c.Name, &p.StandbyStatus, snapshots.Items, archived)
}

// archivedTimelines lists the archives of the cluster's schedules.
func (r *promoteOptions) archivedTimelines(ctx context.Context, c *v1alpha2.EtcdCluster, p *promotion) (all []archive.TimelineSummary) {
	locations, err := archivesOf(ctx, r.kube, client.ObjectKeyFromObject(c))
	if err != nil {
		p.unchecked = append(p.unchecked, "whether the archives of this site have newer data: "+remote.ShortError(err))
	}
	for _, at := range locations {
		at.EncryptionSecretRef = nil // listing needs no encryption key
		from, release, err := pluginarchive.Open(ctx, r.Session, c.Namespace, at)
		if err == nil {
			var found []archive.TimelineSummary
			found, err = from.Timelines(ctx)
			all = append(all, found...)
			release()
		}
		if err != nil {
			p.unchecked = append(p.unchecked, "whether "+task.URI(at)+" has newer data: "+err.Error())
		}
	}
	return all
}
