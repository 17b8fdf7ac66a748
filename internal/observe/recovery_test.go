package observe

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// A user permits a recovery with a token in spec.recovery: KIND-CLUSTERUID-NUMBER, where the number is a Unix time. A restore token counts
// if its number is higher than that of the last recovery and at most a day ahead. A quorum token counts while status.quorumLoss has it.
func TestATokenPermitsOneRecoveryOfOneCluster(t *testing.T) {
	number := noon.Unix()
	restore, quorum := fmt.Sprintf("restore-uid-%d", number), fmt.Sprintf("quorum-uid-%d", number)
	for name, c := range map[string]struct {
		token, lost, last string // the token in the spec, the token for the current loss of quorum, and the last one that was used
		want              bool
	}{
		"a restore":                       {restore, "", "", true},
		"a restore after an earlier one":  {restore, "", "restore-uid-7", true},
		"the same restore again":          {restore, "", restore, false},
		"a token older than the last one": {restore, "", fmt.Sprintf("quorum-uid-%d", number+1), false},
		"the token of another cluster":    {"restore-other-9", "", "", false},
		"a number from the far future":    {fmt.Sprintf("restore-uid-%d", noon.Add(48*time.Hour).Unix()), "", "", false},
		"the present loss of quorum":      {quorum, quorum, "", true},
		"another loss of quorum":          {quorum, "quorum-uid-1", "", false},
		"no loss of quorum":               {quorum, "", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := &State{Cluster: &v1alpha2.EtcdCluster{UID: "uid"}}
			s.Cluster.Status.ObservedGeneration = 1
			s.Cluster.Spec.Recovery = &v1alpha2.RecoverySpec{Token: c.token}
			if c.lost != "" {
				s.Cluster.Status.QuorumLoss = &v1alpha2.QuorumLossStatus{Token: c.lost}
			}
			if c.last != "" {
				s.Cluster.Status.Recovery = &v1alpha2.RecoveryStatus{Request: v1alpha2.RecoverySpec{Token: c.last}}
			}
			if got, _ := s.Recovery().validateRequest(noon); got != c.want {
				t.Errorf("got %v", got)
			}
		})
	}
}

// Before a recovery, a "reader" Pod inspects each copy of the data. A reader that ended without a result says nothing about the data, so
// the copy still counts as being read.
func TestDataIsUnreadableOnlyIfItsReaderReportsThat(t *testing.T) {
	read := task.Report{Succeeded: true, Member: &task.MemberData{Term: 3, Index: 40, Revision: 35}}
	for name, c := range map[string]struct {
		phase corev1.PodPhase
		ended *task.Report // the reader's termination message; nil if it left none
		want  model.ReadingState
	}{
		"the reader runs":           {corev1.PodRunning, nil, model.Reading},
		"the reader has finished":   {corev1.PodSucceeded, &read, model.Read},
		"the data is damaged":       {corev1.PodFailed, &task.Report{Reason: task.SnapshotDamaged, Message: "torn"}, model.Unreadable},
		"the reader was stopped":    {corev1.PodFailed, &task.Report{Reason: task.Interrupted}, model.Reading},
		"the reader left no report": {corev1.PodFailed, nil, model.Reading},
		"the reader is pending":     {corev1.PodPending, nil, model.Reading},
	} {
		t.Run(name, func(t *testing.T) {
			pod := &corev1.Pod{Name: "reader", Status: corev1.PodStatus{Phase: c.phase}}
			if c.ended != nil {
				message, err := c.ended.Encode()
				if err != nil {
					t.Fatal(err)
				}
				pod.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: resource.AgentContainer, State: corev1.ContainerState{
					Terminated: &corev1.ContainerStateTerminated{Message: string(message)},
				}}}
			}
			source := &RecoverySource{}
			source.setInspection(pod)
			if source.State != c.want || c.want == model.Read && (source.Term != 3 || source.Index != 40 || source.Revision != 35) {
				t.Errorf("got %+v", source.DataSource)
			}
			if strings.Contains(source.Why, "Snapshot") {
				t.Errorf("a member's volume is no snapshot: %s", source.Why)
			}
		})
	}
}

// The EtcdMembers were deleted, and a webhook refuses new ones. Their volumes (Orphans) still have the newest data, so a recovery can
// use them.
func TestVolumesWithoutMembersCountAsPresentData(t *testing.T) {
	s := &State{Cluster: &v1alpha2.EtcdCluster{}, Orphans: []*corev1.PersistentVolumeClaim{{Name: "data-a"}}}
	if s.Recovery().addMemberData(); len(s.recovery.Sources) != 1 {
		t.Errorf("got %d copies of the data", len(s.recovery.Sources))
	}
}

func TestSilentMemberWithoutARecordIsASourceOnlyIfItMayHaveData(t *testing.T) {
	ended := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}
	hasStatus := func(etcd corev1.ContainerStatus) *corev1.Pod {
		etcd.Name = memberpod.EtcdContainer
		return &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{etcd}}}
	}
	for name, c := range map[string]struct {
		change func(*Member)
		want   bool
	}{
		"it has never started": {func(m *Member) { m.Pod = hasStatus(corev1.ContainerStatus{}) }, false},
		"it has crashed":       {func(m *Member) { m.Pod = hasStatus(corev1.ContainerStatus{LastTerminationState: ended}) }, true},
		"its claim is marked":  {func(m *Member) { m.PVC.Annotations = map[string]string{v1alpha2.AnnotationMemberID: "1f"} }, true},
		"it runs in memory": {func(m *Member) {
			m.Object.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
			m.Pod = hasStatus(corev1.ContainerStatus{State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}})
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := &Member{Object: &v1alpha2.EtcdMember{}, PVC: &corev1.PersistentVolumeClaim{Name: "data-a"}}
			c.change(m)
			s := &State{Cluster: &v1alpha2.EtcdCluster{}, Members: []*Member{m}}
			s.Recovery().addMemberData()
			if got := len(s.recovery.Sources) == 1 && s.recovery.Sources[0].Restore != nil; got != c.want {
				t.Errorf("is a source: %v", got)
			}
		})
	}
}

// A snapshot of another cluster may have authentication on. Without spec.auth, the operator could not log in afterwards.
func TestSnapshotIsOpenedForAClusterWithoutAuthentication(t *testing.T) {
	s := &State{Cluster: &v1alpha2.EtcdCluster{}}
	from := &v1alpha2.MemberRestore{Source: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups"}}}
	if access, _ := s.Recovery().RestoredAccess(from); access != v1alpha2.AccessEveryone {
		t.Errorf("a snapshot: got the access %q, want Everyone", access)
	}
	from.MemberData = true
	if access, _ := s.Recovery().RestoredAccess(from); access != "" {
		t.Errorf("the cluster's own volume: got the access %q, want no change", access)
	}
}

func TestASuccessorIsOutdatedOnceTheMembersHavePassedItsRevision(t *testing.T) {
	for _, tc := range []struct {
		phase      v1alpha2.RecoveryPhase
		highest    int64
		isOutdated bool
	}{{v1alpha2.RecoveryChecking, 4000, false}, {v1alpha2.RecoveryChecking, 6000, true}, {v1alpha2.RecoveryForming, 6000, false}} {
		s := restoringState()
		s.Cluster.Status.HighestRevision = tc.highest
		s.Cluster.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: tc.phase, Successor: &v1alpha2.RecoverySuccessor{Ordinal: 3}}
		wanted := s.Recovery().SuccessorMember()
		p := resource.SuccessorPlan{Member: wanted.Spec}
		p.Member.Restore = resource.RestoreMemberData("data-a", "data")
		p.Member.Restore.MinRevision, p.Member.Restore.Prepared = 5000, true
		pod := resource.SuccessorPod(s.Cluster, p, resource.SuccessorIntent{})
		if _, got := s.Recovery().compareSuccessorPod(pod, wanted); got != tc.isOutdated {
			t.Errorf("%+v: got %t", tc, got)
		}
	}
}
