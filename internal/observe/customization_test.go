package observe

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestCustomizationAndSchedulingWaitForAStartupCheck(t *testing.T) {
	for field, change := range map[string]func(*v1alpha2.EtcdClusterSpec){
		"imageRepository": func(s *v1alpha2.EtcdClusterSpec) { s.ImageRepository = "own" },
		"imageTagSuffix":  func(s *v1alpha2.EtcdClusterSpec) { s.ImageTagSuffix = "-own" },
		"extraArgs":       func(s *v1alpha2.EtcdClusterSpec) { s.ExtraArgs = map[string]string{"cors": "*"} },
		"env":             func(s *v1alpha2.EtcdClusterSpec) { s.Env = []v1alpha2.EnvVar{{Name: "GOGC"}} },
		"nodeSelector":    func(s *v1alpha2.EtcdClusterSpec) { s.NodeSelector = map[string]string{"disk": "fast"} },
		"schedulerName":   func(s *v1alpha2.EtcdClusterSpec) { s.SchedulerName = "own" },
	} {
		s := stateWithNewVersion()
		s.Cluster.Spec.Version = s.Cluster.Status.Template.Version
		s.recordStartupCheck(v1alpha2.RehearsalPassed) // of the former settings
		change(&s.Cluster.Spec)
		var choice model.RolloutChoice
		restarts := func() []string {
			return intent.Differences(s.Rollout(choice).Target(), s.Members[0].Object, true).Restart
		}
		for _, choice.SkipsStartupCheck = range []bool{false, true} {
			if !specRollout(s).buildStartupCheck(noon).Required || len(restarts()) > 0 {
				t.Errorf("members get %s without a check", field)
			}
		}
		if s.recordStartupCheck(v1alpha2.RehearsalPassed); !slices.Equal(restarts(), []string{field}) {
			t.Errorf("after the check of %s, members restart for %v", field, restarts())
		}
	}
}

func TestAForbiddenImageInAllMembersIsNotRecorded(t *testing.T) {
	for _, allowed := range []bool{false, true} {
		s := stateWithNewVersion()
		s.Members[0].Object.Spec.ImageRepository = "own"
		s.limitCustomization(allowed)
		if got := specRollout(s).buildRollout(specRollout(s).templatesFor(specRollout(s).Target()), noon).Unrecorded; got != allowed {
			t.Errorf("allowed: %t, would be recorded: %t", allowed, got)
		}
	}
}

func TestOnlySelectedNodesAreFree(t *testing.T) {
	s, nodes := stateWithNewVersion(), make([]corev1.Node, 2)
	s.Members[0].Object.Spec.NodeSelector = map[string]string{"disk": "fast"}
	for i, disk := range []string{"slow", "fast"} {
		nodes[i].Name, nodes[i].Labels = disk, map[string]string{"disk": disk}
		nodes[i].Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	}
	if got := s.findEligibleNodes(nodes); len(got) != 1 || got[0].Node != "fast" {
		t.Errorf("free are %v", got)
	}
}
