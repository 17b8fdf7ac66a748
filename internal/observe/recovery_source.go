package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// RecoverySource is a data source from which a recovery can rebuild the cluster: a volume, a running member, a snapshot or an archive.
type RecoverySource struct {
	model.DataSource
	Restore  *v1alpha2.MemberRestore // where the data is; nil if it cannot be used
	Bytes    int64                   // size of its database; 0 if that is unknown
	LogBytes int64                   // size of its WAL
	Address  task.Sender             // of the Pod that sends it

	inspectionPod, senderPod *corev1.Pod
	isLocked                 bool // etcd was running on it during the inspection
	isOutdated               bool // it was damaged after the inspection
}

// FindRecoverySource returns the data source with this name, or nil.
func (ro *RecoveryObserver) FindRecoverySource(name string) *RecoverySource {
	if i := slices.IndexFunc(ro.Sources, func(r *RecoverySource) bool { return r.Name == name }); i >= 0 {
		return ro.Sources[i]
	}
	return nil
}

// readRecoverySources finds the data sources, if a recovery may need them.
func (s *State) readRecoverySources(ctx context.Context, from client.Reader) (err error) {
	r := intent.ActiveRecovery(s.Cluster)
	if (r == nil && (s.MemberList != nil || s.Cluster.Status.ClusterID == "")) || intent.IsRebootstrapping(s.Cluster) {
		return nil
	}
	if err = s.ReadSnapshots(ctx, from); err == nil {
		err = s.Recovery().addSources(ctx, from, cmp.Or(r, &v1alpha2.RecoveryStatus{}))
	}
	for _, source := range s.recovery.Sources {
		s.Recovery().findInspectionPod(source)
		err = cmp.Or(err, avoidBadBases(ctx, from, s.Cluster.Namespace, source.Restore))
	}
	if apierrors.IsForbidden(err) { // a user of the plugin may not read snapshots
		return nil
	}
	return err
}

func (ro *RecoveryObserver) addSources(ctx context.Context, from client.Reader, r *v1alpha2.RecoveryStatus) error {
	request := r.Request
	if intent.AwaitsInitialRestore(ro.cluster) { // the user may choose again
		request.Volumes = append([]string{}, intent.ChosenVolumes(ro.cluster)...)
	}
	switch {
	case r.Restore != nil && r.Data != nil:
		ro.addChosenData(r)
	case request.SnapshotRef != nil:
		return ro.addNamedSnapshot(ctx, from, request.SnapshotRef.Name)
	case request.Source != nil && request.Until != nil: // a restore target means that the source is an archive
		ro.addArchive(*request.Source, *request.Until)
	case request.Source != nil:
		ro.addSource(task.URI(*request.Source), model.InSnapshot, &v1alpha2.MemberRestore{Source: task.Source(*request.Source)})
	case request.Volumes != nil:
		for _, name := range request.Volumes {
			pvc, directory, _ := strings.Cut(name, "/")
			ro.addVolume(name, pvc, directory)
		}
	default:
		ro.addMemberData()
		ro.addPreparedCopies()
		ro.addArchives()
		ro.addSnapshots()
	}
	return nil
}

func (ro *RecoveryObserver) addSource(name string, kind model.SourceKind, at *v1alpha2.MemberRestore) *RecoverySource {
	source := &RecoverySource{Name: name, Kind: kind, Restore: at}
	if kind != model.OnVolume {
		source.State = model.Read
	}
	if at != nil && at.Artifact != nil {
		source.Bytes = at.Artifact.SizeBytes
	}
	ro.Sources = append(ro.Sources, source)
	return source
}

func (s *RecoverySource) reject(why string) {
	s.State = model.Unreadable
	s.Why = why
	s.Restore = nil
}

// addChosenData adds the source that the status records after the point of no return. If that was a running member, it no longer exists.
func (ro *RecoveryObserver) addChosenData(r *v1alpha2.RecoveryStatus) {
	switch at := r.Restore; {
	case at.MemberData && at.Source.PVC != nil:
		ro.addVolume(r.Data.Name, at.Source.PVC.ClaimName, at.Source.PVC.SubPath)
	case at.Until != nil: // only an archive has a restore target
		ro.addSource(r.Data.Name, model.InArchive, at.DeepCopy())
	case r.Data.Kind != v1alpha2.DataInMember:
		ro.addSource(r.Data.Name, model.InSnapshot, at)
	}
}

// addMemberData adds the data of voters, learners and spares, and the volumes without an EtcdMember. If no voter has any, it also adds the
// volumes of replaced members, and the one that the last recovery used.
func (ro *RecoveryObserver) addMemberData() {
	for _, m := range ro.membersAndSpares {
		switch {
		case !ro.mightHaveData(m):
		case cannotPause(m):
			ro.addSurvivor(m)
		case m.PVC != nil:
			ro.addVolume(m.PVC.Name, m.PVC.Name, "")
		}
	}
	hasVoter := slices.ContainsFunc(ro.Sources, func(r *RecoverySource) bool { return r.Voter })
	for _, pvc := range ro.orphans {
		ro.addVolume(pvc.Name, pvc.Name, "")
	}
	last := intent.LastRecoverySource(ro.cluster)
	for _, pvc := range ro.setAside {
		switch {
		case hasVoter:
		case last != nil && last.Name == pvc.Name:
			ro.addVolume(pvc.Name, pvc.Name, "")
		case ro.isOfReplacedMember(pvc):
			ro.addVolume(pvc.Name, pvc.Name, "").MightBeEmpty = true // its member was usually replaced for that
		}
	}
}

func (ro *RecoveryObserver) isOfReplacedMember(pvc *corev1.PersistentVolumeClaim) bool {
	notes := pvc.Annotations
	hadData := notes[v1alpha2.AnnotationMemberID] != "" && notes[v1alpha2.AnnotationEmpty] == ""
	return hadData && isUsablePVC(pvc) && notes[v1alpha2.AnnotationClusterToken] == ro.cluster.Status.ClusterToken
}

// mightHaveData reports whether m is a possible data source. A bound PVC is enough, because the evidence that etcd has started may have
// been deleted with the Pod.
func (ro *RecoveryObserver) mightHaveData(m *Member) bool {
	failure := m.Object.Status.Failure
	isNodeOff := failure != nil && failure.NodeOff
	isAdmitted := m.Object.Spec.InitialCluster != ""
	hasVolume := m.PVC != nil && m.PVC.Spec.VolumeName != ""
	mightHaveData := ro.hasStarted(m) || (isAdmitted && hasVolume)
	return mightHaveData && !isNodeOff && !isRemoved(m.Object)
}

// hasStarted reports whether there is any sign that etcd has run for m. status.incarnation is not required: a learner receives writes as
// soon as it starts, but is recorded only while there is a quorum.
func (ro *RecoveryObserver) hasStarted(m *Member) bool {
	answers := cmp.Or(m.Probe.Status, m.survivorStatus) != nil
	isConfirmedSource := m.PVC != nil && ro.confirmedData().Name == m.PVC.Name // still true after the recovery has deleted the Pod
	return isRecorded(m) || m.Object.Status.NodeName != "" || answers || hasRun(m.Pod) || isConfirmedSource
}

// confirmedData returns the data source that the active recovery has recorded, or the zero value.
func (ro *RecoveryObserver) confirmedData() v1alpha2.RecoveryData {
	if r := intent.ActiveRecovery(ro.cluster); r != nil && r.Data != nil {
		return *r.Data
	}
	return v1alpha2.RecoveryData{}
}

// hasRun reports whether the etcd container runs in pod, or did so.
func hasRun(pod *corev1.Pod) bool {
	etcd := memberpod.EtcdStatus(pod)
	if etcd == nil {
		return false
	}
	return etcd.State.Running != nil || etcd.State.Terminated != nil || etcd.LastTerminationState.Terminated != nil
}

// isRecorded reports whether m has formed the cluster, or its status or its volume shows that it has served.
func isRecorded(m *Member) bool {
	return m.Object.Spec.Bootstrap || m.Object.Status.Incarnation != nil || hasMemberIDOnPVC(m)
}

// addSurvivor adds a running member that would lose its data with its Pod. The data is fetched with etcd's Snapshot call, which learners
// serve too.
func (ro *RecoveryObserver) addSurvivor(m *Member) {
	if !isRunning(m.Pod) {
		return
	}
	source := ro.addSource(m.Object.Name, model.InMember, &v1alpha2.MemberRestore{})
	ro.describeMember(source, m)
	if confirmed := ro.confirmedData(); confirmed.Name == source.Name {
		source.Revision = cmp.Or(source.Revision, confirmed.Revision) // a missed response does not make its data older
	}
	switch tls := m.Object.Spec.TLS; {
	case ro.cluster.Status.AuthEnabled && (tls == nil || !tls.ClientMTLS):
		source.reject("etcd cannot check passwords without a quorum, and the cluster does not accept client certificates")
	case m.Probe.Status == nil && m.survivorStatus == nil && m.Object.Status.Failure != nil:
		source.reject(m.Object.Status.Failure.Message)
	case source.Revision == 0 && !isRecorded(m):
		source.reject("it is new and does not respond, so it may have no data yet")
	}
}

func (ro *RecoveryObserver) describeMember(source *RecoverySource, m *Member) {
	source.Member = m.Object.Name
	source.MightBeEmpty = !ro.hasStarted(m)
	if mark, isJudged := ro.marks[source.Member]; isJudged {
		source.Mark = mark
	}
	source.ClusterID = ro.cluster.Status.ClusterID
	source.Voter = wasVoter(m) && m.Object.Spec.Removal == nil // a leaving member may be removed already, and miss later writes
	if st := cmp.Or(m.Probe.Status, m.survivorStatus); st != nil {
		source.Revision = st.Revision
		source.Bytes = st.DBSize
	}
	if at := summaryOf(ro.cluster, m).CurrentAt; at != nil {
		source.CurrentAt = at.Time
	}
	if f := m.Object.Status.Failure; f != nil && intent.IsSpare(m.Object) && model.IsOutOfReach(f.Reason) {
		source.reject(f.Message)
	}
}

// addVolume adds a data directory on a volume. The default is the directory of the volume's last member.
func (ro *RecoveryObserver) addVolume(name, pvcName, directory string) *RecoverySource {
	pvc := cmp.Or(ro.FindPVC(pvcName), findNamed(ro.chosenPVCs, pvcName))
	if pvc == nil {
		source := ro.addSource(name, model.OnVolume, nil)
		source.reject("it does not exist, or belongs to another cluster")
		return source
	}
	directory = cmp.Or(directory, storage.DirectoryOf(pvc))
	source := ro.addSource(name, model.OnVolume, resource.RestoreMemberData(pvc.Name, directory))
	record := storage.DataRecordIn(pvc, directory)
	if slices.Contains(ro.preparedPVCs(), pvc) {
		record = ro.currentRecord(pvc)
	}
	ro.describeCopy(&source.DataSource, record)
	isSetAside := func(d storage.UnusedData) bool { return d.Directory == directory && !d.SetAsideAt.IsZero() }
	switch {
	case directory == storage.DirectoryOf(pvc):
		ro.describeOwner(source, pvc)
	case !slices.ContainsFunc(storage.UnusedDataOf(pvc), isSetAside):
		source.reject("the volume has no data that was set aside in this directory")
	case ro.findPod(resource.CleanupPodName(ro.cluster.Name, pvc.Name, directory)) != nil:
		source.reject("it is being deleted")
	}
	// The last inspection Pod keeps a terminating PVC alive until the successor has copied the data.
	if pvc.DeletionTimestamp != nil && ro.findPod(resource.InspectionPodName(ro.cluster, name, false)) == nil {
		source.reject("it is being deleted")
	}
	return source
}

// FindPVC returns the volume of a current or previous member or of a successor, or nil.
func (ro *RecoveryObserver) FindPVC(name string) *corev1.PersistentVolumeClaim {
	return cmp.Or(findNamed(ro.pvcs, name), findNamed(ro.successorPVCs, name))
}

// describeOwner adds what is known about the member of a volume. That member may write to it until a recovery has stopped it.
func (ro *RecoveryObserver) describeOwner(source *RecoverySource, pvc *corev1.PersistentVolumeClaim) {
	if slices.Contains(ro.chosenPVCs, pvc) {
		ro.describePreviousOwner(source, pvc)
		return
	}
	if storage.IsSetAside(pvc) || identity.IsSuccessor(pvc) {
		return
	}
	r := intent.ActiveRecovery(ro.cluster)
	name := pvc.Labels[v1alpha2.LabelMember]
	source.InUse = r == nil || r.Phase == v1alpha2.RecoveryChecking || slices.Contains(ro.memberPods, name)
	if m := findMember(ro.membersAndSpares, name); m != nil {
		ro.describeMember(source, m)
		source.LacksSELinuxLevel = isRunning(m.Pod) && resource.LacksSELinuxLevel(m.Pod, m.Node)
	}
}

func (ro *RecoveryObserver) addNamedSnapshot(ctx context.Context, from client.Reader, name string) error {
	snapshot := &v1alpha2.EtcdSnapshot{}
	switch err := from.Get(ctx, types.NamespacedName{Namespace: ro.cluster.Namespace, Name: name}, snapshot); {
	case apierrors.IsNotFound(err):
		ro.addSource(name, model.InSnapshot, nil).reject(bootstrap.Source{Name: name}.RecoveryObstacle("", 0))
	case err != nil:
		return fmt.Errorf("get EtcdSnapshot %s: %w", name, err)
	default:
		ro.addSnapshot(snapshot)
	}
	return nil
}

// offeredSnapshots is how many snapshots the status lists, unless none of them can be used.
const offeredSnapshots = 5

// addSnapshots adds the newest snapshots. Those of an unrelated cluster ID are only listed: the user has to name one explicitly.
func (ro *RecoveryObserver) addSnapshots() {
	count := 0
	hasUsable := false
	for _, o := range ro.snapshots {
		problem := SnapshotObstacle(ro.cluster, o)
		isAncestor := intent.IsAncestor(ro.cluster, o)
		isUsable := problem == "" && isAncestor && ro.marks.OfSnapshot(ro.cluster, o).IsSound()
		if o.Status.Phase != v1alpha2.SnapshotComplete || (count >= offeredSnapshots && (hasUsable || !isUsable)) {
			continue
		}
		count++
		hasUsable = hasUsable || isUsable
		if isAncestor {
			ro.addSnapshot(o)
			continue
		}
		other := storage.SnapshotData(ro.cluster, o)
		other.Problem = problem
		ro.OtherSnapshots = append(ro.OtherSnapshots, other)
	}
}

func (ro *RecoveryObserver) addSnapshot(o *v1alpha2.EtcdSnapshot) {
	at := &v1alpha2.MemberRestore{Snapshot: o.Name, Source: task.LocationOf(o), Artifact: o.Status.Artifact.DeepCopy()}
	source := ro.addSource(o.Name, model.InSnapshot, at)
	data := storage.SnapshotData(ro.cluster, o)
	source.ClusterID = data.ClusterID
	source.Revision = data.Revision
	source.Mark = ro.marks.OfSnapshot(ro.cluster, o)
	source.CurrentAt = LossBoundOf(&data).CurrentAt
	if why := SnapshotObstacle(ro.cluster, o); why != "" {
		source.reject(why)
	}
}
