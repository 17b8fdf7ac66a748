package resource

import (
	"encoding/json"
	"fmt"
	"math"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
	"github.com/cozystack/etcd-operator/internal/untrusted"
)

// The successor is the first new member of a recovery. Its Pod is a member Pod, with other labels, and with init containers that
// prepare the data:
//
//	install-launcher  also waits until the Pod that sends the data responds
//	check-settings    checks the free space on the volume, and starts etcd without data
//	fetch-snapshot    copies the data
//	check-data        restores it on the volume, and lets etcd open it
//	etcd              waits until the Pod has the label of a member
//
// A speculative successor lacks the first two. They find faults early for a successor that gets its data only after the members stop.
const (
	volumeRecovery = "recovery"
	releaseFile    = "member"

	// sharedVolumeReserve must stay free on a volume with the data of two members: two WAL files of 64 MiB for each.
	sharedVolumeReserve = 256 << 20
)

// SuccessorPlan is stored in an annotation of the successor's Pod. The Pod exists first, and the EtcdMember is later created from the plan.
type SuccessorPlan struct {
	Member v1alpha2.EtcdMemberSpec `json:"member"`
	// Source names the data source. It is empty for a member's volume, which AnnotationSender names later.
	Source string `json:"source,omitempty"`
	// Root is the resource version of the Secret with the password that root gets in the data.
	Root string `json:"root,omitempty"`
	// RemovedUsers are deleted from the data of a snapshot.
	RemovedUsers []string `json:"removedUsers,omitempty"`
}

// SuccessorIntent is what the Pod of a successor needs in addition to its plan.
type SuccessorIntent struct {
	PodIntent
	Bytes     int64       // size of the database; 0 if it is unknown
	CopyBytes int64       // size of all that is fetched to the node
	Revision  int64       // the source has at least this revision
	IsChosen  bool        // a user has chosen this data, whatever speaks against it
	Survivor  AgentSource // the running member that has the data, if that is the source
}

// SuccessorPlanOf returns the plan of a Pod, and false if it was not created for a successor.
func SuccessorPlanOf(pod *corev1.Pod) (SuccessorPlan, bool) {
	p, err := untrusted.Decode[SuccessorPlan]([]byte(pod.Annotations[v1alpha2.AnnotationSuccessor]))
	return p, err == nil && p.Member.Restore != nil && intent.IsVersion(p.Member.Version)
}

// Describes reports whether the plan has the identity of m. Users can edit the annotation, so it must not control any field that they
// cannot set in the cluster's spec. The scheme of the peer URL follows spec.tls, so it may differ.
func (p SuccessorPlan) Describes(m *v1alpha2.EtcdMember) bool {
	wanted := m.Spec
	wanted.PeerURL = intent.PeerURLWith(m, identity.IsSecure(p.Member.PeerURL))
	wanted.InitialCluster = identity.InitialCluster(identity.Peer{Name: m.Name, URL: wanted.PeerURL})
	fixedFields := func(s v1alpha2.EtcdMemberSpec) []any {
		return []any{
			s.ClusterName, s.HeadlessService, s.PeerURL, s.InitialCluster, s.ClusterToken, s.ClaimName, s.Subdirectory, s.DataDirectory,
			s.Bootstrap, s.Spare, s.Dormant, s.Start, s.Removal == nil,
		}
	}
	return slices.Equal(fixedFields(p.Member), fixedFields(wanted))
}

// SuccessorMember returns the EtcdMember that the successor would get now. shared is the volume that it reuses, or nil.
func SuccessorMember(c *v1alpha2.EtcdCluster, shared *corev1.PersistentVolumeClaim) *v1alpha2.EtcdMember {
	ordinal := intent.SuccessorOf(c).Ordinal
	m := Member(successorTarget(c), MemberIntent{Ordinal: ordinal, InitialMember: true, ReusableVolume: shared})
	m.Spec.InitialCluster = identity.InitialCluster(identity.Peer{Name: m.Name, URL: m.Spec.PeerURL})
	m.Spec.ClusterToken = fmt.Sprintf("%s-%d", identity.ClusterToken(c.Namespace, c.Name, c.UID), ordinal)
	m.Spec.SignedTokens = intent.MemberTokens(successorTarget(c), m.Spec.ClusterToken)
	if intent.IsInitialRestore(c) {
		m.Spec.InitialAuth = intent.RootLoginOf(c)
	}
	return m
}

func successorTarget(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	if intent.SuccessorUsesLastGood(c) {
		return intent.RolloutTarget(c, false)
	}
	return intent.WithoutFailedSettings(c)
}

// SuccessorPVC returns the PVC of a successor that has its own volume.
func SuccessorPVC(c *v1alpha2.EtcdCluster, record storage.DataRecord) *corev1.PersistentVolumeClaim {
	pvc := PVC(SuccessorMember(c, nil))
	pvc.Labels = clusterHelperMeta(c, pvc.Name, identity.ComponentSuccessor).Labels
	storage.SetDataRecord(pvc, record)
	return pvc
}

// SuccessorPod returns the Pod of the successor.
func SuccessorPod(c *v1alpha2.EtcdCluster, p SuccessorPlan, in SuccessorIntent) *corev1.Pod {
	m := SuccessorMember(c, nil)
	m.Spec = p.Member
	in.Grant = memberpod.GrantEmpty
	pod, meta := Pod(m, in.PodIntent), clusterHelperMeta(successorTarget(c), m.Name, identity.ComponentSuccessor)
	pod.Labels = meta.Labels
	pod.OwnerReferences = meta.OwnerReferences
	pod.Spec.SchedulingGates = nil
	pod.Annotations[v1alpha2.AnnotationSuccessor] = identity.EncodeJSON(p)
	pod.Spec.Affinity = ignoreMembers(c, pod.Spec.Affinity)
	reserve := 0
	if m.Spec.Subdirectory != "" {
		pod.Spec.Tolerations = append(slices.Clone(pod.Spec.Tolerations), tolerateCordon)
		reserve = sharedVolumeReserve
	}

	t, access := successorFetch(c, m, in)
	addSnapshotFetch(m, in.PodIntent, pod, t, access)
	fetch, etcd := &pod.Spec.InitContainers[0], &pod.Spec.Containers[0]
	mount := corev1.VolumeMount{Name: volumeRecovery, MountPath: path.Dir(task.SenderPath), ReadOnly: true}
	fetch.VolumeMounts = append(fetch.VolumeMounts, mount)
	etcd.VolumeMounts = append(etcd.VolumeMounts, mount)
	pod.Spec.Volumes = append(pod.Spec.Volumes, recoveryVolume())
	etcd.Args = append([]string{"--release=" + path.Join(mount.MountPath, releaseFile)}, etcd.Args...)
	etcd.StartupProbe.FailureThreshold = math.MaxInt32 // the wait for the release may last days, and must not use up the time to start

	// The first container is the fetch container with the task Reach, which only waits for the data source.
	reach := *fetch.DeepCopy()
	reach.Name = memberpod.InstallerContainer
	reach.Args[slices.Index(reach.Args, string(task.Fetch))] = string(task.Reach)
	check := func(name, what string) corev1.Container {
		o := *etcd.DeepCopy()
		o.Name = name
		o.Ports = nil
		o.StartupProbe = nil
		o.LivenessProbe = nil
		o.ReadinessProbe = nil
		o.Args = slices.Concat([]string{
			"--check=" + what, fmt.Sprintf("--expected-bytes=%d", in.Bytes), fmt.Sprintf("--reserve-bytes=%d", reserve),
		}, restoreArgs(m), o.Args)
		return o
	}
	fetch.Resources = WithScratch(fetch.Resources, in.CopyBytes)
	pod.Spec.InitContainers = []corev1.Container{*fetch, check(memberpod.DataContainer, "data")}
	if !intent.HasSpeculativeSuccessor(c) {
		pod.Spec.InitContainers = slices.Insert(pod.Spec.InitContainers, 0, reach, check(memberpod.SettingsContainer, "settings"))
	}
	annotateLocalVolumes(m, pod)
	return pod
}

// successorFetch returns the task that fetches the data, and a function that gives it access. The Pod mounts no volume but its own.
func successorFetch(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, in SuccessorIntent) (task.Task, func(*corev1.PodSpec)) {
	t := fetchTask(m)
	if len(in.Survivor.Endpoints) > 0 {
		t.Endpoints = in.Survivor.Endpoints
		t.ClusterID = in.Survivor.ClusterID
		return t, func(pod *corev1.PodSpec) { addEtcdAccess(pod, AgentIntent{Source: in.Survivor}) }
	}
	if t.Until != nil { // the source is an archive
		t.Until.AtLeast = in.Revision
		t.Until.CurrentTimeline = c.Status.ClusterID
	}
	t.RemovedUsers = intent.RemovedUsers(c)
	t.AcceptsCorrupt = in.IsChosen
	if t.Access == "" && !t.MemberData && intent.RootLoginOf(c) != "" && intent.StageOf(c, identity.ClientPlane) == v1alpha2.TLSMutual {
		t.InitialAuth = v1alpha2.RootWithCertificate // the operator knows no password of root, and needs none
	}
	t.FromSender = t.Location.PVC != nil
	if t.FromSender {
		return t, func(pod *corev1.PodSpec) {
			mountTransferSecret(c, pod)
			addPrivateKeys(pod, t.Location)
		}
	}
	return t, func(pod *corev1.PodSpec) { addStoreAccess(pod, t.Location, true) }
}

// SurvivorAccess returns how a successor connects to a member that runs without a quorum. Password authentication would need one.
func SurvivorAccess(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) AgentSource {
	_, secured := intent.MemberTrust(m, identity.ClientPlane)
	access := AgentSource{ClusterID: c.Status.ClusterID, Endpoints: []task.Endpoint{
		{Member: m.Name, URL: identity.ClientURLOf(m, secured), MinPingInterval: intent.MinPingInterval(m.Spec.Options)},
	}}
	if secured {
		access.Trust = identity.TrustName(c.Name, identity.ClientPlane, intent.BundleOf(c, identity.ClientPlane))
		access.Client = identity.OperatorClientName(c.Name)
		access.HasClientCAs = len(intent.ClientsOnlyCAs(c, identity.ClientPlane)) > 0
	}
	return access
}

// recoveryVolume exposes a label and an annotation that the operator sets later, through the downward API.
func recoveryVolume() corev1.Volume {
	file := func(name, field string) corev1.DownwardAPIVolumeFile {
		return corev1.DownwardAPIVolumeFile{Path: name, FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: field}}
	}
	return corev1.Volume{Name: volumeRecovery, DownwardAPI: &corev1.DownwardAPIVolumeSource{
		Items: []corev1.DownwardAPIVolumeFile{
			file(releaseFile, "metadata.labels['"+v1alpha2.LabelMember+"']"),
			file(path.Base(task.SenderPath), "metadata.annotations['"+v1alpha2.AnnotationSender+"']"),
		},
	}}
}

// ignoreMembers exempts the old members from the successor's anti-affinity. With one member on each node, it would be unschedulable.
func ignoreMembers(c *v1alpha2.EtcdCluster, a *corev1.Affinity) *corev1.Affinity {
	a = a.DeepCopy()
	if a == nil || a.PodAntiAffinity == nil {
		return a
	}
	required := &a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	*required = slices.DeleteFunc(*required, func(t corev1.PodAffinityTerm) bool { // these compare labels that the Pod does not have yet
		return t.LabelSelector == nil || len(t.MatchLabelKeys)+len(t.MismatchLabelKeys) > 0
	})
	for _, t := range *required {
		t.LabelSelector.MatchExpressions = append(t.LabelSelector.MatchExpressions, metav1.LabelSelectorRequirement{
			Key: v1alpha2.LabelClusterUID, Operator: metav1.LabelSelectorOpNotIn, Values: []string{string(c.UID)},
		})
		if intent.IsInitialRestore(c) { // orphaned members have another UID
			t.LabelSelector.MatchExpressions = append(t.LabelSelector.MatchExpressions, metav1.LabelSelectorRequirement{
				Key: v1alpha2.LabelCluster, Operator: metav1.LabelSelectorOpNotIn, Values: []string{c.Name},
			})
		}
	}
	return a
}

// SenderOf returns the Pod from which a successor fetches the data of a volume. It is empty until the operator names one.
func SenderOf(pod *corev1.Pod) (s task.Sender) {
	_ = json.Unmarshal([]byte(pod.Annotations[v1alpha2.AnnotationSender]), &s)
	return s
}

// SetSender tells the successor which Pod sends the data.
func SetSender(pod *corev1.Pod, s task.Sender) {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationSender, identity.EncodeJSON(s))
}

// IsPreparedFor reports whether a recovery has created a Pod for m, which m does not own yet.
func IsPreparedFor(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	return identity.IsSuccessor(pod) && identity.ControlledBy(pod, identity.ClusterUID(m)) && m.Spec.Restore != nil && m.Spec.Restore.Prepared
}
