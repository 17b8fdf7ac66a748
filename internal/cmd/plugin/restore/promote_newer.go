package restore

import (
	"context"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	pluginarchive "github.com/cozystack/etcd-operator/internal/cmd/plugin/archive"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// findNewer searches the backups of the standby's own site for timelines that are newer than its data, and adds them to p.
// Example: the standby was promoted, accepted writes, and was then recreated from its old manifest. Promoting it again would
// discard those writes. The standby Pod cannot detect this, because it reads only the primary's archive.
func (r *promoteOptions) findNewer(ctx context.Context, c *v1alpha2.EtcdCluster, p *promotion) {
	own := archive.TimelineSummary{Timeline: archive.Timeline{ID: p.Reached.Timeline, Start: p.Reached.Time.Time}}
	if since := p.Comparison.Since; since != nil {
		own.Start = since.Time
	}
	for _, from := range p.Comparison.Ancestors {
		own.Ancestors = append(own.Ancestors, archive.Point{Timeline: from.Timeline, Revision: from.Revision})
	}
	all := slices.Concat(r.archivedTimelines(ctx, c, p), r.savedTimelines(ctx, c, p))
	ends := archive.Newer(all, own)
	slices.SortStableFunc(ends, func(a, b archive.Point) int { return b.Time.Compare(a.Time) })
	for _, end := range ends {
		if !slices.ContainsFunc(p.Comparison.Newer, func(known v1alpha2.ArchivePoint) bool { return known.Timeline == end.Timeline }) {
			p.Comparison.Newer = append(p.Comparison.Newer, end.API())
		}
	}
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

// savedTimelines derives timelines from the cluster's EtcdSnapshots, which needs no access to the object store.
func (r *promoteOptions) savedTimelines(ctx context.Context, c *v1alpha2.EtcdCluster, p *promotion) (all []archive.TimelineSummary) {
	var list v1alpha2.EtcdSnapshotList
	if err := r.kube.List(ctx, &list, client.InNamespace(c.Namespace)); err != nil {
		p.unchecked = append(p.unchecked, "whether an EtcdSnapshot has newer data: "+remote.ShortError(err))
	}
	for i := range list.Items {
		s := &list.Items[i]
		if a := s.Status.Artifact; s.Spec.ClusterRef.Name == c.Name && a != nil && a.ClusterID != "" && s.Status.CompletedAt != nil {
			end := archive.Point{Timeline: a.ClusterID, Revision: a.Revision, Time: s.Status.CompletedAt.Time}
			all = append(all, archive.TimelineSummary{Timeline: archive.Timeline{ID: a.ClusterID}, End: end, Ended: true})
		}
	}
	return all
}
