package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// maxCheckAge is how old a snapshot or a comparison of the data may be when the minor version changes.
const maxCheckAge = 10 * time.Minute

// queryVersions reads what the status of members does not report: the cluster version, and whether a downgrade is
// enabled in etcd 3.5. It queries nothing if all members and their data already have the requested minor version.
func (o *Observer) queryVersions(ctx context.Context, s *State, voter etcd.Client) {
	if settled := s.settledMinor(); settled != "" {
		s.clusterVersion = settled
		return
	}
	if version, err := voter.ClusterVersion(ctx); err == nil {
		s.clusterVersion = version
	}
	if recordedDowngrade(s.Cluster) == nil || s.reportedDowngrade() != model.Unknown {
		return
	}
	// etcd 3.5 shows that a downgrade is enabled only by refusing to validate another one.
	lowest := etcdversion.Minors[0].Of
	lowest.Minor--
	switch err := voter.ValidateDowngrade(ctx, lowest.String()); {
	case err == nil:
		s.downgrading = model.No
	case errors.Is(err, etcd.ErrDowngrading):
		s.downgrading = model.Yes
	}
}

// settledMinor returns the minor version that the spec, all members and their data share. It returns an empty
// string if they differ, or during a downgrade.
func (s *State) settledMinor() string {
	if recordedDowngrade(s.Cluster) != nil || len(s.Members) == 0 {
		return ""
	}
	settled := minorOf(s.Cluster.Spec.Version)
	if t := s.Cluster.Status.Template; t != nil && minorOf(t.Version) != settled {
		return ""
	}
	for _, m := range s.Members {
		st := m.Probe.Status
		oldest := settled == etcdversion.Minors[0].Of.MinorString()
		if st == nil || minorOf(st.Version) != settled || minorOf(m.Object.Spec.Version) != settled || st.Downgrade != "" ||
			(!oldest && minorOf(st.StorageVersion) != settled) {
			return ""
		}
	}
	return settled
}

// minorOf returns MAJOR.MINOR of a version, or an empty string if it is not valid.
func minorOf(version string) string {
	v, ok := etcdversion.Parse(version)
	if !ok {
		return ""
	}
	return v.MinorString()
}

func recordedDowngrade(cluster *v1alpha2.EtcdCluster) *v1alpha2.DowngradeStatus {
	if r := cluster.Status.Rollout; r != nil {
		return r.Downgrade
	}
	return nil
}

// reportedDowngrade returns whether the members' status shows an enabled downgrade. With etcd 3.5, it is always Unknown.
func (s *State) reportedDowngrade() model.Tristate {
	enabled := model.Unknown
	for _, m := range s.Members {
		st := m.Probe.Status
		if st == nil || minorOf(st.Version) == etcdversion.Minors[0].Of.MinorString() {
			continue
		}
		if st.Downgrade != "" {
			return model.Yes
		}
		enabled = model.No
	}
	return enabled
}

// buildVersions returns what is known about versions. It checks the conditions for a change of the minor version only
// while one is requested.
func (s *State) buildVersions(now time.Time) model.Versions {
	v := model.Versions{
		Wanted: s.Cluster.Spec.Version, Failed: hasTemplateFailed(s.Cluster), NeedsNewerEtcd: s.needsNewerEtcd(),
		Enabled: cmp.Or(s.reportedDowngrade(), s.downgrading),
		Cluster: cmp.Or(s.clusterVersion, s.Cluster.Status.ClusterVersion), OldestCluster: s.Cluster.Status.OldestClusterVersion,
	}
	if t := s.Cluster.Status.Template; t != nil {
		v.LastCommon = t.Version
	}
	if consent := intent.MissingConsent(s.Cluster, s.StoredVersion); consent != "" {
		v.Withheld = model.WithheldDowngrade{Version: s.StoredVersion, Consent: v1alpha2.AnnotationAllowDowngrade + "=" + consent}
	}
	if d := recordedDowngrade(s.Cluster); d != nil {
		v.Downgrade = model.Downgrade{Target: d.Target, Phase: model.DowngradePhase(d.Phase)}
	}
	for _, m := range s.Members {
		if m.Object.Spec.Removal != nil {
			continue
		}
		one := model.MemberVersion{Name: m.Object.Name, Given: m.Object.Spec.Version}
		if st := m.Probe.Status; st != nil {
			one.Runs = st.Version
			one.Storage = st.StorageVersion
		}
		if m.Pod != nil && intent.IsOnDelete(m.Object) && resource.IsStale(m.Object, m.Pod) {
			one.KeepsUntilDeleted = cmp.Or(memberpod.VersionOf(m.Pod), one.Runs)
		}
		v.Members = append(v.Members, one)
	}
	if s.isMinorChanging() {
		s.setUpgradeConditions(&v, now)
	}
	return v
}

// setDefaultVersion sets the version if the spec names none: to the recorded one, otherwise to the newest of the
// members, otherwise to the newest supported one. It also applies scheduled patches.
func (s *State) setDefaultVersion() {
	c := s.Cluster
	s.StoredVersion = c.Spec.Version
	c.Spec.Version = intent.WantedVersion(c)
	s.keepPatchOfMembers()
	if newest := newestTemplate(s.Members); c.Spec.Version == "" && newest != nil {
		c.Spec.Version = newest.Version
	}
	s.hasDefaultVersion = c.Spec.Version == ""
	c.Spec.Version = cmp.Or(c.Spec.Version, etcdversion.Newest())
}

// needsNewerEtcd reports whether a member refuses its own data although it has the template that all members ran well
// with. A newer etcd has then written to the data. A failure of an earlier Pod does not count.
func (s *State) needsNewerEtcd() bool {
	t := s.Cluster.Status.Template
	return t != nil && slices.ContainsFunc(s.Members, func(m *Member) bool {
		o := m.Object
		f := m.Object.Status.Failure
		return f != nil && f.Reason == v1alpha2.FailureVersionRefused && f.RestartCount >= 0 && m.Pod != nil &&
			string(m.Pod.UID) == o.Status.PodUID && !resource.IsStale(o, m.Pod) &&
			intent.StartHash(intent.TemplateOf(o)) == intent.StartHash(*t)
	})
}

// isMinorChanging reports whether a member was given another minor version than the spec asks for.
func (s *State) isMinorChanging() bool {
	return slices.ContainsFunc(s.Members, func(m *Member) bool {
		return m.Object.Spec.Removal == nil && minorOf(m.Object.Spec.Version) != minorOf(s.Cluster.Spec.Version)
	})
}

// setUpgradeConditions sets what a change of the minor version depends on: the lifetime of certificates, a recent comparison of the
// members' data, the fullest database, and a recent snapshot.
func (s *State) setUpgradeConditions(v *model.Versions, now time.Time) {
	v.ListedPatch = s.listedPatch(cmp.Or(v.LastCommon, v.Cluster))
	v.ShortLived = s.expiringCertificates(now)
	var last upgrade.RecentComparison
	if check := s.Cluster.Status.Consistency; check != nil && now.Sub(check.CheckedAt.Time) < maxCheckAge {
		last = upgrade.RecentComparison{
			Exists: true, AllAgree: s.dataAgrees(), Message: check.Message,
			Diverged: check.Verdict == v1alpha2.ConsistencyDiverged, Unclear: check.Verdict == v1alpha2.ConsistencyUnclear,
		}
	}
	v.Compared = upgrade.CheckComparison(last, databaseSize(s.Cluster, s.Members))
	for _, m := range s.Members {
		if st := m.Probe.Status; st != nil {
			v.FullestDB = max(v.FullestDB, int(100*st.DBSize/quotaOf(m)))
		}
	}
	v.UpgradeSnapshot = s.buildUpgradeSnapshot(now)
}

// expiringCertificates returns a message if server or peer certificates may expire while members are restarted.
func (s *State) expiringCertificates(now time.Time) string {
	tls := s.Cluster.Status.TLS
	var clientPlane, peer *v1alpha2.PlaneTLSStatus
	if tls != nil {
		clientPlane = tls.Client
		peer = tls.Peer
	}
	if wanted, _ := intent.WantsTLS(s.Cluster, identity.ClientPlane); wanted && expiresSoon(clientPlane, now) {
		return "the members' server certificates expire within an hour or at an unknown time: see the condition TLSReady"
	}
	if intent.PeerTLSOf(s.Cluster) != nil && expiresSoon(peer, now) {
		return "the members' peer certificates expire within an hour or at an unknown time: see the condition TLSReady"
	}
	return ""
}

// expiresSoon reports whether the server or peer certificates expire within an hour or at an unknown time. An hour is enough
// for the restarts, and even certificates that are valid for a day are renewed long before.
func expiresSoon(plane *v1alpha2.PlaneTLSStatus, now time.Time) bool {
	return plane == nil || plane.NotAfter == nil || plane.NotAfter.Sub(now) < time.Hour
}

// readSnapshotsIfNeeded reads the snapshots only while the minor version changes or a defragmentation is requested.
func (s *State) readSnapshotsIfNeeded(ctx context.Context, from client.Reader) error {
	if !s.isMinorChanging() && !s.isDefragRequested() {
		return nil
	}
	return s.ReadSnapshots(ctx, from)
}

func (s *State) listSnapshots(ctx context.Context, from client.Reader) error {
	var snapshots v1alpha2.EtcdSnapshotList
	if err := from.List(ctx, &snapshots, client.InNamespace(s.Cluster.Namespace), kube.ByClusterRef(s.Cluster.Name)); err != nil {
		return listError(&snapshots, err)
	}
	s.snapshots = nil
	s.snapshotsRead = true
	for i := range snapshots.Items {
		if o := &snapshots.Items[i]; o.Spec.ClusterRef.Name == s.Cluster.Name && o.DeletionTimestamp.IsZero() {
			s.snapshots = append(s.snapshots, o)
		}
	}
	slices.SortFunc(s.snapshots, func(a, b *v1alpha2.EtcdSnapshot) int { // newest first
		return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
	return nil
}

// ReadSnapshots reads the snapshots of the cluster, and its schedules, which say where snapshots are stored.
func (s *State) ReadSnapshots(ctx context.Context, from client.Reader) error {
	if err := s.listSnapshots(ctx, from); err != nil {
		return err
	}
	s.schedules = nil
	var schedules v1alpha2.EtcdSnapshotScheduleList
	if err := from.List(ctx, &schedules, client.InNamespace(s.Cluster.Namespace), kube.ByClusterRef(s.Cluster.Name)); err != nil {
		return listError(&schedules, err)
	}
	for i := range schedules.Items {
		if o := &schedules.Items[i]; o.Spec.ClusterRef.Name == s.Cluster.Name && o.DeletionTimestamp.IsZero() {
			s.schedules = append(s.schedules, o)
		}
	}
	slices.SortFunc(s.schedules, func(a, b *v1alpha2.EtcdSnapshotSchedule) int { // oldest first
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
	return nil
}

func completedRecently(o *v1alpha2.EtcdSnapshot, now time.Time) bool {
	return o.Status.CompletedAt != nil && now.Sub(o.Status.CompletedAt.Time) < maxCheckAge
}

func isFinished(o *v1alpha2.EtcdSnapshot) bool {
	return o.Status.Phase == v1alpha2.SnapshotComplete || o.Status.Phase == v1alpha2.SnapshotFailed
}

// isRestorable reports whether the cluster could be restored from a complete snapshot, as far as is known.
func isRestorable(cluster *v1alpha2.EtcdCluster, o *v1alpha2.EtcdSnapshot) bool {
	return o.Status.Artifact != nil && o.Status.Artifact.ClusterID == cluster.Status.ClusterID && inventory.Unavailable(o).Reason == "" &&
		!meta.IsStatusConditionFalse(o.Status.Conditions, v1alpha2.ConditionVerified)
}

// buildUpgradeSnapshot returns the state of the snapshot that precedes a change of the minor version: taken recently, being taken, or
// failed. It is wanted only if the cluster has snapshots or schedules.
func (s *State) buildUpgradeSnapshot(now time.Time) (g model.UpgradeSnapshot) {
	_, g.Wanted = usualSnapshotSpec(s.snapshots, s.schedules)
	var taking *v1alpha2.EtcdSnapshot
	for _, o := range s.snapshots {
		recent := completedRecently(o, now)
		isForThisVersion := o.Labels[v1alpha2.LabelBeforeVersion] == s.Cluster.Spec.Version
		switch {
		case o.Status.Phase == v1alpha2.SnapshotComplete && recent && isRestorable(s.Cluster, o):
			g.Taken = cmp.Or(g.Taken, o.Name)
		case o.Status.Phase == v1alpha2.SnapshotFailed && recent && isForThisVersion && g.Failed == "":
			g.Failed = fmt.Sprintf("EtcdSnapshot %s failed: %s; the operator tries again after %s", o.Name, readyMessage(o), maxCheckAge)
		case isForThisVersion && !isFinished(o):
			taking = cmp.Or(taking, o)
		}
	}
	if taking != nil {
		g.Taking = taking.Name
		g.TakingFor = timeSince(taking.CreationTimestamp.Time, now)
		g.Progress = readyMessage(taking)
	}
	return g
}

// readyMessage returns why a snapshot is not complete, in the words of its condition Ready.
func readyMessage(o *v1alpha2.EtcdSnapshot) string {
	if ready := meta.FindStatusCondition(o.Status.Conditions, v1alpha2.ConditionReady); ready != nil {
		return ready.Message
	}
	return ""
}

// UpgradeSnapshot returns the EtcdSnapshot to take before the minor version changes, or nil if no destination is known.
// It uses the destination and the settings of the oldest schedule, otherwise those of the last snapshot. It prefers active schedules and
// complete snapshots, because the destination of a suspended schedule or a failed snapshot may not exist.
func (s *State) UpgradeSnapshot(now time.Time) *v1alpha2.EtcdSnapshot {
	if spec, ok := usualSnapshotSpec(s.snapshots, s.schedules); ok {
		return resource.UpgradeSnapshot(s.Cluster, spec, metav1.NewTime(now))
	}
	return nil
}

// usualSnapshotSpec returns where and how the cluster's snapshots are stored, and false if it has none.
func usualSnapshotSpec(
	snapshots []*v1alpha2.EtcdSnapshot, schedules []*v1alpha2.EtcdSnapshotSchedule,
) (spec v1alpha2.EtcdSnapshotSpec, ok bool) {
	own := slices.DeleteFunc(slices.Clone(snapshots), identity.IsStoredWithOriginal)
	switch {
	case len(schedules) > 0:
		active := max(0, slices.IndexFunc(schedules, func(o *v1alpha2.EtcdSnapshotSchedule) bool { return !o.Spec.Suspend }))
		from := schedules[active].DeepCopy()
		spec.Destination, _ = task.DestinationOf(from)
		spec.Compression = from.Spec.Compression
		spec.Resources = from.Spec.Resources
		spec.ActiveDeadlineSeconds = from.Spec.ActiveDeadlineSeconds
	case len(own) > 0:
		last := max(0, slices.IndexFunc(own, func(o *v1alpha2.EtcdSnapshot) bool { return o.Status.Phase == v1alpha2.SnapshotComplete }))
		from := own[last].Spec.DeepCopy()
		spec.Destination = from.Destination
		spec.Compression = from.Compression
		spec.Resources = from.Resources
		spec.ActiveDeadlineSeconds = from.ActiveDeadlineSeconds
	default:
		return spec, false
	}
	return spec, true
}
