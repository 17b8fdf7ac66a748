package status

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/inventory"
)

func backupOf(c *v1alpha2.EtcdCluster, now time.Time) *Backup {
	rpo := inventory.RPOOf(c, now)
	if !rpo.IsKnown {
		return nil
	}
	return &Backup{
		RPOSeconds: int64(rpo.Age.Seconds()), PromisedSeconds: int64(rpo.Promised.Seconds()), Exceeded: rpo.IsExceeded(),
		RestorableUntil: metav1.NewTime(now.Add(-rpo.Age)),
	}
}

// audit adds what only the EtcdSnapshots and the schedules know.
func (s *Cluster) audit(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster) {
	b := s.Backup
	if b == nil {
		return
	}
	var snapshots v1alpha2.EtcdSnapshotList
	schedules, err := backup.SchedulesOf(ctx, from, c.Namespace, c.Name)
	if err := errors.Join(err, from.List(ctx, &snapshots, client.InNamespace(c.Namespace))); err != nil {
		s.Notes = append(s.Notes, "cannot audit the backups: "+remote.ShortError(err))
		return
	}
	for i := range snapshots.Items {
		o := &snapshots.Items[i]
		point := inventory.PointOf(c, o)
		if point.IsZero() {
			continue
		}
		b.add(point, encryptionOf(o.Spec.Destination, o.Status.Artifact.EncryptedFor != ""))
		if meta.IsStatusConditionTrue(o.Status.Conditions, v1alpha2.ConditionVerified) && point.After(b.VerifiedAt.Time) {
			b.VerifiedAt = metav1.NewTime(point)
		}
	}
	for i := range schedules {
		o := &schedules[i]
		if archive := o.Status.Continuous; archive != nil && archive.RestorableSince != nil {
			b.add(archive.RestorableSince.Time, encryptionOf(o.Spec.Destination, o.Spec.Destination.EncryptionSecretRef != nil))
		}
		if o.Spec.Suspend {
			b.SuspendedSchedules = append(b.SuspendedSchedules, o.Name)
		} else {
			b.ActiveSchedules = append(b.ActiveSchedules, o.Name)
		}
	}
}

// add counts a snapshot, or the start of an archive.
func (b *Backup) add(point time.Time, e Encryption) {
	if b.RestorableSince.IsZero() || point.Before(b.RestorableSince.Time) {
		b.RestorableSince = metav1.NewTime(point)
	}
	weakestFirst := []Encryption{Unencrypted, ServerSide, ClientSide, ""}
	b.Encryption = weakestFirst[min(slices.Index(weakestFirst, b.Encryption), slices.Index(weakestFirst, e))]
}

func encryptionOf(at v1alpha2.SnapshotLocation, hasKey bool) Encryption {
	switch {
	case hasKey:
		return ClientSide
	case at.S3 != nil && at.S3.ServerSideEncryption.Algorithm != "":
		return ServerSide
	}
	return Unencrypted
}

func (b *Backup) text(p ui.Page) string {
	switch {
	case b == nil:
		return ""
	case b.Exceeded:
		return p.Field("RPO", ui.Seconds(b.RPOSeconds)+", but at most "+ui.Seconds(b.PromisedSeconds)+" are expected", ui.Red)
	}
	return p.Field("RPO", ui.Seconds(b.RPOSeconds), ui.Plain)
}

func (s Cluster) rpoCell() ui.Cell {
	switch b := s.Backup; {
	case b == nil && (s.ClusterID == "" || s.Standby != nil):
		return ui.Cell{Text: "-"}
	case b == nil:
		return ui.Cell{Text: "none", Paint: ui.Yellow}
	case b.Exceeded:
		return ui.Cell{Text: ui.Seconds(b.RPOSeconds) + "!", Paint: ui.Red}
	}
	return ui.Cell{Text: ui.Seconds(s.Backup.RPOSeconds)}
}

// riskiestFirst sorts by stopped backups, missing ones, the number of risks, and the RPO.
func riskiestFirst(a, b Cluster) int {
	rank := func(s Cluster) (urgency int, rpo int64) {
		switch {
		case s.Backup == nil:
			return 1, 0
		case s.Backup.Exceeded:
			return 2, s.Backup.RPOSeconds
		}
		return 0, s.Backup.RPOSeconds
	}
	urgencyOfA, rpoOfA := rank(a)
	urgencyOfB, rpoOfB := rank(b)
	return cmp.Or(urgencyOfB-urgencyOfA, len(b.Risks)-len(a.Risks), cmp.Compare(rpoOfB, rpoOfA))
}
