package plugin

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

var now = time.Date(2026, 11, 21, 8, 0, 0, 0, time.UTC)

const (
	clusterToken = "default-demo-5f0c5c5e"
	mib          = 1 << 20
	clusterID    = 0x50ef0f7c6fb6a4a0
)

// names of the members, in the order of their creation. The first one is the leader.
var names = []string{"demo-7x2kb", "demo-c9qpd", "demo-m4dzf", "demo-w8hrg", "demo-z5txn"}

// demoState is a healthy cluster with n members, and all objects that the operator creates for it.
func demoState(n int32) *observe.State { return namedState("demo", names[:n]) }

func namedState(cluster string, members []string) *observe.State {
	n := int32(len(members))
	c := &v1alpha2.EtcdCluster{
		APIVersion: v1alpha2.GroupVersion.String(), Kind: "EtcdCluster",
		Namespace: "default", Name: cluster, UID: "5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f", Generation: 7,
		CreationTimestamp: metav1.NewTime(now.Add(-24 * time.Hour)),
		Spec: v1alpha2.EtcdClusterSpec{
			Replicas: new(n), Version: "3.7.3", Storage: v1alpha2.StorageSpec{Size: apiresource.MustParse("1Gi")},
			Options: &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(8 << 30))},
		},
		Status: v1alpha2.EtcdClusterStatus{
			ClusterID: observe.FormatID(clusterID), InitialMembers: members, LastOrdinal: int64(n),
			ClusterToken: clusterToken, LastProgressTime: new(metav1.NewTime(now.Add(-time.Hour))),
		},
	}
	s := &observe.State{
		Cluster: c, Objects: map[model.ObjectKind]client.Object{}, LastOrdinal: int64(n), MemberList: &etcd.MemberList{ClusterID: clusterID},
	}
	for i := range int(n) {
		addMember(s, i)
	}
	for i, m := range s.Members {
		m.Entry = &s.MemberList.Members[i]
	}
	template := intent.TemplateOf(s.Members[0].Object)
	c.Status.Template = &template
	for _, kind := range []model.ObjectKind{model.HeadlessService, model.ClientService, model.DisruptionBudget} {
		s.Objects[kind] = s.Desired(kind, model.Cluster{})
	}
	return s
}

// addMember adds the healthy voter number i, with its Pod and volume. Each follower is one raft entry behind the member before it.
func addMember(s *observe.State, i int) {
	o := resource.Member(s.Cluster, resource.MemberIntent{Ordinal: int64(i + 1), InitialMember: true, InitialCluster: "frozen"})
	o.Name = s.Cluster.Status.InitialMembers[i]
	o.Labels[v1alpha2.LabelMember] = o.Name
	o.Spec.PeerURL = identity.PeerURL(o.Name, s.Cluster.Name, s.Cluster.Namespace, false)
	id := etcd.InitialMemberID(s.Cluster.Status.ClusterToken, o.Spec.PeerURL)
	volume := "volume-of-" + o.Name
	o.Status = v1alpha2.EtcdMemberStatus{
		MemberID: observe.FormatID(id), IsVoter: true, PVCName: identity.PVCName(o.Name), VolumeUID: volume,
		Incarnation: &v1alpha2.MemberIncarnation{MemberID: observe.FormatID(id), VolumeUID: volume},
		Grant:       &v1alpha2.StartGrant{State: v1alpha2.GrantUsed, VolumeUID: volume},
	}
	pvc := &corev1.PersistentVolumeClaim{Namespace: o.Namespace, Name: identity.PVCName(o.Name), Labels: o.Labels, UID: types.UID(volume)}
	pod := &corev1.Pod{
		Namespace: o.Namespace, Name: o.Name, Labels: o.Labels,
		Spec: corev1.PodSpec{NodeName: fmt.Sprintf("node-%c", 'a'+i), Containers: []corev1.Container{{Name: "etcd"}}},
		Status: corev1.PodStatus{
			Phase:      corev1.PodRunning,
			Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
			ContainerStatuses: []corev1.ContainerStatus{
				{Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: timeAgo(24 * time.Hour)}}},
			},
		},
	}
	s.MemberList.Members = append(s.MemberList.Members, etcd.Member{ID: id, Name: o.Name, PeerURLs: []string{o.Spec.PeerURL}})
	leader, index := id, uint64(12004118)
	if i > 0 {
		leader = s.Members[0].Probe.Status.MemberID
		index = s.Members[i-1].Probe.Status.RaftIndex - 1
	}
	s.Members = append(s.Members, &observe.Member{Object: o, Pod: pod, PVC: pvc, Probe: observe.ProbeResult{
		Client: struct{ etcd.Client }{}, Healthy: true,
		Status: &etcd.Status{
			ClusterID: clusterID, MemberID: id, Leader: leader, Version: "3.7.3", StorageVersion: "3.7.0", Revision: 9112404,
			RaftTerm: 9, RaftIndex: index, RaftAppliedIndex: index,
			DBSize: (412 + 5*int64(i)) * mib, DBSizeInUse: 255 * mib, DBSizeQuota: 8 << 30,
		},
	}})
}

// stopAnswering makes a member unreachable. With ready, its Pod still counts as ready.
func stopAnswering(m *observe.Member, ready bool) {
	m.Probe.Status, m.Probe.Healthy, m.Probe.Err = nil, false, etcd.ErrUnreachable
	if !ready {
		m.Pod.Status.Conditions[0].Status = corev1.ConditionFalse
	}
}

// loseLeader makes a member answer without a leader, so it cannot serve linearizable reads.
func loseLeader(m *observe.Member) {
	m.Probe.Healthy, m.Probe.Status.Leader = false, 0
	m.Pod.Status.Conditions[0].Status = corev1.ConditionFalse
}

// publishStatus writes the status that the operator would report for s as it is now, and dates that write back by ago.
func publishStatus(s *observe.State, ago time.Duration) {
	seen := observe.BuildCluster(s, now)
	d := plan.Next(seen)
	st := &s.Cluster.Status
	st.ObservedGeneration = s.Cluster.Generation
	s.Cluster.ManagedFields = []metav1.ManagedFieldsEntry{{Subresource: "status", Time: new(metav1.NewTime(now.Add(-ago)))}}
	set := func(kind string, holds bool, reason, message string) {
		value := metav1.ConditionFalse
		if holds {
			value = metav1.ConditionTrue
		}
		meta.SetStatusCondition(&st.Conditions, metav1.Condition{Type: kind, Status: value, Reason: reason, Message: message})
	}
	set(v1alpha2.ConditionReady, d.Status == progress.Ready, d.Reason, d.Message)
	set(v1alpha2.ConditionStalled, d.Status == progress.Stalled, d.Reason, d.Message)
	available, degraded := plan.Available(seen), plan.Degraded(seen)
	set(v1alpha2.ConditionAvailable, available.Holds, available.Reason, available.Message)
	set(v1alpha2.ConditionDegraded, degraded.Holds, degraded.Reason, degraded.Message)
	st.Members, st.Leader, st.Version, st.UpdatedMembers = nil, "", "3.7.3", 0
	st.ReadyMembers = int32(plan.CountMembers(seen).Ready)
	if l := s.Leader(); l != nil {
		st.Leader = l.Object.Name
	}
	for i, m := range s.Members {
		p := seen.Members[i]
		line := v1alpha2.MemberSummary{
			Name: p.Name, MemberID: m.Object.Status.MemberID, Healthy: p.Healthy(), Reason: p.ProblemReason(), Message: p.Problem,
			Role: map[model.Role]v1alpha2.MemberRole{model.Voter: "voter", model.Learner: "learner", model.Unlisted: "unlisted"}[p.Role],
		}
		if a := m.Probe.Status; a != nil {
			line.Version, line.RaftIndexLag = a.Version, new(int64(0))
			line.DBSize = apiresource.NewQuantity(a.DBSize, apiresource.BinarySI)
			line.DBSizeInUse = apiresource.NewQuantity(a.DBSizeInUse, apiresource.BinarySI)
		}
		if len(status.PendingChanges(s.Cluster, m)) == 0 && !p.PodOutdated {
			st.UpdatedMembers++
		}
		st.Members = append(st.Members, line)
	}
}

// observationOf returns the observation that the plugin would make of a cluster in this state.
func observationOf(s *observe.State) *remote.Observation {
	seen := observe.BuildCluster(s, now)
	return &remote.Observation{
		At: now, Cluster: s.Cluster, State: s, PlannerInput: seen, Decision: plan.Next(seen), Failures: map[string]error{},
	}
}

// objectsOf returns copies of the Kubernetes objects of a cluster.
func objectsOf(s *observe.State) []client.Object {
	c := s.Cluster.DeepCopy()
	c.ManagedFields = nil // the fake client rejects incomplete ones
	all := []client.Object{c}
	for _, m := range s.Members {
		all = append(all, m.Object.DeepCopy(), m.Pod.DeepCopy(), m.PVC.DeepCopy())
	}
	for _, o := range s.Objects {
		all = append(all, o.DeepCopyObject().(client.Object))
	}
	return all
}
