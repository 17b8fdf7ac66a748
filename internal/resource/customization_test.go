package resource_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func customization() v1alpha2.Customization {
	return v1alpha2.Customization{
		ImageRepository: "own.example/etcd", ImageTagSuffix: "-fips", Env: []v1alpha2.EnvVar{{Name: "NOTE", Value: "$(POD_IP)"}},
		ExtraArgs: map[string]string{"cors": "$(POD_IP)$$", "feature-gates": "LeaseCheckpoint=true"},
	}
}

func TestEveryContainerThatRunsEtcdGetsTheCustomization(t *testing.T) {
	c := recoveringCluster()
	c.Spec.Version, c.Spec.Customization = "3.6.16", customization()
	pod, successor := resource.Pod(member(c), resource.PodIntent{}), successorPod(c, resource.PodIntent{}).Spec
	for _, got := range []corev1.Container{
		pod.Spec.Containers[0], resource.StartupCheck(c, resource.StartupCheckIntent{}).Spec.Containers[0],
		successor.InitContainers[1], successor.InitContainers[3], successor.Containers[0],
	} {
		if got.Image != "own.example/etcd:v3.6.16-fips" || !slices.Contains(got.Env, corev1.EnvVar{Name: "NOTE", Value: "$$(POD_IP)"}) ||
			!slices.Contains(got.Args, "--cors=$$(POD_IP)$$$$") ||
			!slices.Contains(got.Args, "--feature-gates=CompactHashCheck=true,LeaseCheckpoint=true") {
			t.Errorf("%s runs %s with %q and %v", got.Name, got.Image, got.Args, got.Env)
		}
	}
	if got := memberpod.VersionOf(pod); got != "3.6.16" {
		t.Errorf("the Pod has the version %s", got)
	}
}

func TestUsersCannotSetWhatTheOperatorSets(t *testing.T) {
	for _, c := range []*v1alpha2.EtcdCluster{plainCluster(), fullCluster()} {
		etcd := resource.Pod(member(c), resource.PodIntent{}).Spec.Containers[0]
		for _, arg := range etcd.Args[slices.Index(etcd.Args, "--")+2:] {
			if name, value, _ := strings.Cut(arg[2:], "="); etcdflags.FlagRefusal(name, value) == "" {
				t.Errorf("extraArgs can set %s", arg)
			}
		}
		for _, v := range etcd.Env {
			if etcdflags.VariableRefusal(v.Name) == "" {
				t.Errorf("env can set %s", v.Name)
			}
		}
	}
}

func TestWithoutPermissionMembersOnlyKeepOrLoseTheirCustomization(t *testing.T) {
	type own = v1alpha2.Customization
	const forbidden, refused = v1alpha2.ReasonCustomizationNotAllowed, v1alpha2.ReasonCustomizationRefused
	c := plainCluster()
	c.Status.Template = &v1alpha2.MemberTemplate{Customization: customization()}
	for _, tc := range []struct {
		asked         own
		with, without string // the reasons with and without the permission
	}{
		{customization(), "", ""},
		{own{}, "", ""},
		{own{ExtraArgs: map[string]string{"feature-gates": "LeaseCheckpoint=true"}}, "", ""},
		{own{ImageRepository: "other"}, "", forbidden},
		{own{ImageTagSuffix: "-other"}, "", forbidden},
		{own{ExtraArgs: map[string]string{"cors": "other"}}, "", forbidden},
		{own{ExtraArgs: map[string]string{"enable-pprof": ""}}, "", forbidden},
		{own{Env: []v1alpha2.EnvVar{{Name: "NOTE", Value: "other"}}}, "", forbidden},
		{own{ExtraArgs: map[string]string{"force-new-cluster": "true"}}, refused, forbidden},
		{own{Env: []v1alpha2.EnvVar{{Name: "MEMBER_ID"}}}, refused, forbidden},
	} {
		for allowed, want := range map[bool]string{true: tc.with, false: tc.without} {
			if got, _ := intent.CustomizationObstacle(c, tc.asked, allowed); got != want {
				t.Errorf("%+v, allowed %t: got %q, want %q", tc.asked, allowed, got, want)
			}
		}
	}
}

func TestTrafficDistributionFollowsTheSpec(t *testing.T) {
	c := plainCluster()
	without := resource.ClientService(c)
	c.Spec.ClientService = &v1alpha2.ClientServiceSpec{TrafficDistribution: "PreferClose"}
	with := resource.ClientService(c)
	written := resource.ApplyDesired(with, without).(*corev1.Service)
	if got := written.Spec.TrafficDistribution; got == nil || *got != "PreferClose" {
		t.Error("an existing Service does not get the value")
	}
	if resource.ApplyDesired(without, written).(*corev1.Service).Spec.TrafficDistribution != nil {
		t.Error("the value stays after its removal from the spec")
	}
	if written.Spec.TrafficDistribution = nil; !resource.IsCurrent(with, written) {
		t.Error("the operator keeps writing a field that Kubernetes drops")
	}
	byHand := without.DeepCopy()
	if byHand.Spec.TrafficDistribution = new("PreferClose"); !resource.IsCurrent(without, byHand) {
		t.Error("the operator removes a value that someone else has set")
	}
}

func TestAllPodsFollowTheSchedulerAndTheNodeSelector(t *testing.T) {
	c := recoveringCluster()
	c.Spec.Affinity, c.Spec.SchedulerName, c.Spec.NodeSelector = nil, "own", map[string]string{"disk": "fast"}
	pods := helperPodsOf(t, c)
	pods["member"] = resource.Pod(member(c), resource.PodIntent{})
	for name, pod := range pods {
		follows := maps.Equal(pod.Spec.NodeSelector, c.Spec.NodeSelector)
		if resource.MountsSnapshotPVC(pod) { // that volume may be on any node
			follows = pod.Spec.NodeSelector == nil && strings.Contains(pod.Spec.Affinity.String(), "fast")
		}
		if !follows || pod.Spec.SchedulerName != "own" {
			t.Errorf("%s has the scheduler %q, %v and %v", name, pod.Spec.SchedulerName, pod.Spec.NodeSelector, pod.Spec.Affinity)
		}
	}
}
