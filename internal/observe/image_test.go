package observe

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestANewReferenceIsRecordedOnlyAfterItsStartupCheck(t *testing.T) {
	const unlisted, wrong, right = "etcd:v3.6.14", "wrong:v3.6.14", "right:v3.6.14"
	s := stateWithNewVersion()
	s.Cluster.Spec.Version = "3.6.14"
	m := s.Members[0]
	m.Pod = resource.Pod(m.Object, resource.PodIntent{EtcdRepository: "etcd"})
	for _, step := range []struct {
		listed     string
		result     v1alpha2.RehearsalResult
		recorded   string
		isCheckDue bool
	}{
		{"", "", "", false},
		{wrong, "", unlisted, true},
		{wrong, v1alpha2.RehearsalFailed, unlisted, false},
		{right, "", unlisted, true},
		{right, v1alpha2.RehearsalPassed, right, false},
		{wrong, "", right, true},
		{"", "", "", false},
	} {
		s.useImages(etcdversion.Images{"3.6.14": step.listed})
		if step.result != "" {
			s.recordStartupCheck(step.result)
			s.Cluster.Status.Rollout.Rehearsal.Image = step.listed
		}
		s.Cluster.Status.Image = s.CheckedImage("etcd")
		check := specRollout(s).buildStartupCheck(noon)
		isDue := check.Required && check.Result == model.StartupUnknown
		if s.Cluster.Status.Image != step.recorded || isDue != step.isCheckDue {
			t.Fatalf("%+v: the status has %q, and the check is %+v", step, s.Cluster.Status.Image, check)
		}
		if p := observeMember(s, m); p.PodOutdated || p.RestartChanges != "" {
			t.Fatalf("%+v: the member restarts", step)
		}
	}
}

func TestWaitingPodsAreOutdatedByACorrectedList(t *testing.T) {
	wrong := etcdversion.Images{"3.6.14": "wrong:v3.6.14", "3.6.16": "wrong:v3.6.16"}
	s := stateWithNewVersion()
	m := s.Members[0].Object
	s.StartupCheck = resource.StartupCheck(s.Cluster, resource.StartupCheckIntent{EtcdImages: wrong})
	successor := resource.Pod(m, resource.PodIntent{EtcdImages: wrong})
	s.useImages(wrong)
	if !specRollout(s).startupCheckPod(noon).Current || s.Recovery().hasOutdatedImage(successor, m) {
		t.Error("a Pod is outdated by the same list")
	}
	s.useImages(nil)
	if specRollout(s).startupCheckPod(noon).Current || !s.Recovery().hasOutdatedImage(successor, m) {
		t.Error("a Pod keeps the wrong image")
	}
	passed := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}
	successor.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.SettingsContainer, State: passed}}
	if s.Recovery().hasOutdatedImage(successor, m) {
		t.Error("a successor whose image works is outdated")
	}
}

func TestOnlyANewClusterGetsTheNewestListedVersion(t *testing.T) {
	for recorded, want := range map[string]string{"": "3.6.14", "3.5.35": "3.5.35"} {
		s := &State{Cluster: &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{WantedVersion: recorded}}}
		s.setDefaultVersion()
		s.useImages(etcdversion.Images{"3.6.14": "etcd:v3.6.14"})
		if got := s.Cluster.Spec.Version; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestThePatchBeforeAnUpgradeIsAListedOneIfThatIsNewEnough(t *testing.T) {
	builtIn := etcdversion.Minors[1].Newest().String()
	for listed, want := range map[string]string{"3.6.14": "3.6.14", "3.6.6": builtIn, "3.7.4": builtIn} {
		s := stateWithNewVersion()
		s.Cluster.Spec.Version = "3.7.4"
		s.Cluster.Status.ClusterID = "1"
		s.Cluster.Status.Template.Version = "3.6.5"
		s.Members[0].Object.Spec.Version = "3.6.5"
		s.useImages(etcdversion.Images{listed: "etcd:v" + listed})
		if got := BuildCluster(s, noon).RolloutChoice.Version.First; got != want {
			t.Errorf("with %s listed, members first get %q", listed, got)
		}
	}
}

func TestAfterASkippedCheckOnlyAReadyMemberProvesAnImage(t *testing.T) {
	const old, listed = "old:v3.6.14", "listed:v3.6.14"
	s := stateWithNewVersion()
	s.Cluster.Status.Image = old
	s.useImages(etcdversion.Images{"3.6.14": listed})
	s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{
		Rehearsal: &v1alpha2.RehearsalStatus{Image: listed, Result: v1alpha2.RehearsalPassed, Message: "skipped"},
	}
	m := s.Members[0]
	m.Pod = resource.Pod(m.Object, resource.PodIntent{EtcdImages: s.imageList})
	for ready, want := range map[corev1.ConditionStatus]string{corev1.ConditionFalse: old, corev1.ConditionTrue: listed} {
		m.Pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}
		if got := s.CheckedImage("etcd"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestARecoveryThatCannotPullTheCheckedImageGetsTheListedOne(t *testing.T) {
	const listed = "listed:v3.6.14"
	s := stateWithNewVersion()
	s.Cluster.Status.Image = "gone:v3.6.14"
	s.Cluster.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryChecking, Successor: &v1alpha2.RecoverySuccessor{Ordinal: 4}}
	s.useImages(etcdversion.Images{"3.6.14": listed})
	pod := &corev1.Pod{}
	pod.Name = intent.SuccessorName(s.Cluster)
	stuck := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}
	pod.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: memberpod.SettingsContainer, State: stuck}}
	s.recovery.recoveryPods = append(s.recovery.recoveryPods, pod)
	if got := s.CheckedImage("etcd"); got != listed {
		t.Errorf("got %s, want %s", got, listed)
	}
}

func TestAFailedPullIsRecognizedAfterAPolicyHasRewrittenTheImage(t *testing.T) {
	s := stateWithNewVersion()
	s.StartupCheck = resource.StartupCheck(s.Cluster, resource.StartupCheckIntent{EtcdImages: etcdversion.Images{"3.6.16": "wrong:v3.6.16"}})
	for reason, want := range map[string]bool{"ContainerCreating": false, "ImagePullBackOff": true} {
		s.StartupCheck.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name:  memberpod.StartupCheckContainer,
			Image: "mirror/etcd:v3.6.16",
			State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}},
		}}
		if got := specRollout(s).ListedImageFails(); got != want {
			t.Errorf("%s: got %t", reason, got)
		}
	}
}
