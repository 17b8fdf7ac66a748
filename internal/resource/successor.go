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
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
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

const DataContainer = "check-data"

// SettingsContainer and DataContainer are the init containers with the two checks.
const SettingsContainer = "check-settings"

const componentSuccessor = "successor"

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

// IsSuccessor reports whether a Pod or a PVC was created for a successor, and is not a member's yet.
func IsSuccessor(o metav1.Object) bool { return o.GetLabels()[labelComponent] == componentSuccessor }

// SuccessorOf returns the record of the successor of the active recovery, or else of the preparation. It is nil if there is none.
func SuccessorOf(c *v1alpha2.EtcdCluster) *v1alpha2.RecoverySuccessor {
	if r := ActiveRecovery(c); r != nil {
		return r.Successor
	}
	return PreparationOf(&c.Status).Successor
}

// HasSpeculativeSuccessor reports whether the successor copies the data without waiting for the members to stop.
func HasSpeculativeSuccessor(c *v1alpha2.EtcdCluster) bool {
	record := SuccessorOf(c)
	return record != nil && record.Speculative
}

// SuccessorUsesLastGood reports whether the successor gets the settings of status.template instead of the spec.
func SuccessorUsesLastGood(c *v1alpha2.EtcdCluster) bool {
	if r := ActiveRecovery(c); r != nil {
		return r.ProvenSettings
	}
	return PreparationOf(&c.Status).ProvenSettings
}

// SuccessorName returns the name of the successor, or an empty string if no recovery has one now.
func SuccessorName(c *v1alpha2.EtcdCluster) string {
	if record := SuccessorOf(c); record != nil {
		return MemberName(c.Name, c.UID, record.Ordinal)
	}
	return ""
}

// SuccessorPlanOf returns the plan of a Pod, and false if it was not created for a successor.
func SuccessorPlanOf(pod *corev1.Pod) (SuccessorPlan, bool) {
	p, err := untrusted.Decode[SuccessorPlan]([]byte(pod.Annotations[v1alpha2.AnnotationSuccessor]))
	return p, err == nil && p.Member.Restore != nil && isVersion(p.Member.Version)
}

// Describes reports whether the plan has the identity of m. Users can edit the annotation, so it must not control any field that they
// cannot set in the cluster's spec. The scheme of the peer URL follows spec.tls, so it may differ.
func (p SuccessorPlan) Describes(m *v1alpha2.EtcdMember) bool {
	wanted := m.Spec
	wanted.PeerURL = peerURLWith(m, IsSecure(p.Member.PeerURL))
	wanted.InitialCluster = InitialCluster(Peer{Name: m.Name, URL: wanted.PeerURL})
	identity := func(s v1alpha2.EtcdMemberSpec) []any {
		return []any{
			s.ClusterName, s.HeadlessService, s.PeerURL, s.InitialCluster, s.ClusterToken, s.ClaimName, s.Subdirectory, s.DataDirectory,
			s.Bootstrap, s.Spare, s.Dormant, s.Start, s.Removal == nil,
		}
	}
	return slices.Equal(identity(p.Member), identity(wanted))
}

// SuccessorMember returns the EtcdMember that the successor would get now. shared is the volume that it reuses, or nil.
func SuccessorMember(c *v1alpha2.EtcdCluster, shared *corev1.PersistentVolumeClaim) *v1alpha2.EtcdMember {
	ordinal := SuccessorOf(c).Ordinal
	m := Member(successorTarget(c), MemberIntent{Ordinal: ordinal, InitialMember: true, ReusableVolume: shared})
	m.Spec.InitialCluster = InitialCluster(Peer{Name: m.Name, URL: m.Spec.PeerURL})
	m.Spec.ClusterToken = fmt.Sprintf("%s-%d", ClusterToken(c.Namespace, c.Name, c.UID), ordinal)
	m.Spec.SignedTokens = memberTokens(successorTarget(c), m.Spec.ClusterToken)
	if IsInitialRestore(c) {
		m.Spec.InitialAuth = RootLoginOf(c)
	}
	return m
}

func successorTarget(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	if SuccessorUsesLastGood(c) {
		return Target(c, false)
	}
	return WithoutFailedSettings(c)
}

// SuccessorPVC returns the PVC of a successor that has its own volume.
func SuccessorPVC(c *v1alpha2.EtcdCluster, record DataRecord) *corev1.PersistentVolumeClaim {
	pvc := PVC(SuccessorMember(c, nil))
	pvc.Labels = clusterHelperMeta(c, pvc.Name, componentSuccessor).Labels
	SetDataRecord(pvc, record)
	return pvc
}

// SuccessorPod returns the Pod of the successor.
func SuccessorPod(c *v1alpha2.EtcdCluster, p SuccessorPlan, in SuccessorIntent) *corev1.Pod {
	m := SuccessorMember(c, nil)
	m.Spec = p.Member
	in.Grant = GrantEmpty
	pod, meta := Pod(m, in.PodIntent), clusterHelperMeta(successorTarget(c), m.Name, componentSuccessor)
	pod.Labels = meta.Labels
	pod.OwnerReferences = meta.OwnerReferences
	pod.Spec.SchedulingGates = nil
	pod.Annotations[v1alpha2.AnnotationSuccessor] = encodeJSON(p)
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
	reach.Name = installerContainer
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
	pod.Spec.InitContainers = []corev1.Container{*fetch, check(DataContainer, "data")}
	if !HasSpeculativeSuccessor(c) {
		pod.Spec.InitContainers = slices.Insert(pod.Spec.InitContainers, 0, reach, check(SettingsContainer, "settings"))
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
	t.RemovedUsers = RemovedUsers(c)
	t.AcceptsCorrupt = in.IsChosen
	if t.Access == "" && !t.MemberData && RootLoginOf(c) != "" && StageOf(c, ClientPlane) == v1alpha2.TLSMutual {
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

// RemovedUsers returns the users that the operator has managed, and that the spec no longer declares.
func RemovedUsers(c *v1alpha2.EtcdCluster) []string {
	if c.Spec.Auth == nil || c.Status.AuthHistory == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Status.AuthHistory.Users), func(name string) bool {
		return slices.ContainsFunc(c.Spec.Auth.Users, func(u v1alpha2.AuthUser) bool { return u.Name == name })
	})
}

// SurvivorAccess returns how a successor connects to a member that runs without a quorum. Password authentication would need one.
func SurvivorAccess(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) AgentSource {
	_, secured := MemberTrust(m, ClientPlane)
	access := AgentSource{ClusterID: c.Status.ClusterID, Endpoints: []task.Endpoint{
		{Member: m.Name, URL: ClientURLOf(m, secured), MinPingInterval: MinPingInterval(m.Spec.Options)},
	}}
	if secured {
		access.Trust = TrustName(c.Name, ClientPlane, BundleOf(c, ClientPlane))
		access.Client = OperatorClientName(c.Name)
		access.HasClientCAs = len(ClientsOnlyCAs(c, ClientPlane)) > 0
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
		if IsInitialRestore(c) { // orphaned members have another UID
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
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationSender, encodeJSON(s))
}

// IsPreparedFor reports whether a recovery has created a Pod for m, which m does not own yet.
func IsPreparedFor(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	return IsSuccessor(pod) && ControlledBy(pod, ClusterUID(m)) && m.Spec.Restore != nil && m.Spec.Restore.Prepared
}
