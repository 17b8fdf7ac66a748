package resource_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	podresource "k8s.io/component-helpers/resource"
	podsecurity "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// platformRule is a demand that a platform makes of Pods. docs/reference/platforms.md tells users about the exceptions.
type platformRule struct {
	name      string
	violation func(builtPod) string // empty if the Pod complies
	except    map[string]string     // the beginnings of names in allPods, each with its reason
}

var platformRules = []platformRule{
	{name: "Pod Security: restricted", violation: podSecurityViolation},
	{name: "SELinux: one level for all Pods with a PVC", violation: seLinuxViolation},
	{name: "OpenShift: restricted-v2", violation: openShiftViolation},
	{name: "Karpenter: no names of nodes in a requirement", violation: requiredNodeNames, except: map[string]string{
		"Pod that excludes nodes":        "a new member is given up if no existing node takes it; a spare on Karpenter has it for an hour",
		"CleanupPod that follows a disk": "a new node would not help",
	}},
	{name: "Karpenter before 1.5: no names of nodes in a preference", violation: preferredNodeNames, except: map[string]string{
		"Pod that prefers its last node": "it is recreated without the preference if no node takes it",
		"Pod that prefers other nodes":   "an anti-affinity cannot tell the member that leaves from those that stay",
	}},
	{name: "cluster autoscaler: all local volumes are named", violation: unnamedLocalVolume, except: map[string]string{
		"Pod in memory": "an eviction loses its data",
	}},
	{name: "cluster autoscaler: a built-in controller, or safe-to-evict", violation: customController, except: map[string]string{
		"Pod":          "administrators decide whether members are evicted to save a node",
		"SuccessorPod": "it becomes a member",
	}},
	{name: "Autopilot: at most 10 GiB of ephemeral storage, and enough for the data", violation: autopilotStorageViolation},
	{name: "Autopilot: 500m of CPU for a required anti-affinity", violation: autopilotAffinityViolation},
}

func TestEveryPodFollowsTheRulesOfThePlatforms(t *testing.T) {
	pods := allPods(t)
	for _, rule := range platformRules {
		t.Run(rule.name, func(t *testing.T) {
			unused := maps.Clone(rule.except)
			for _, pod := range pods {
				violation := rule.violation(pod)
				if violation == "" {
					continue
				}
				exception := rule.exceptionFor(pod)
				if exception == "" {
					t.Errorf("%s (platformUserIDs=%t): %s", pod.name, pod.platformIDs, violation)
				}
				delete(unused, exception)
			}
			if len(unused) > 0 {
				t.Errorf("no Pod needs these exceptions: %v", unused)
			}
		})
	}
}

func (r platformRule) exceptionFor(pod builtPod) string {
	for prefix := range r.except {
		if strings.HasPrefix(pod.name, prefix) {
			return prefix
		}
	}
	return ""
}

// podSecurityViolation also covers the bans of OpenShift and Autopilot on privileges, and on the paths, ports and namespaces of the host.
func podSecurityViolation(pod builtPod) string {
	checks, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		return err.Error()
	}
	level := podsecurity.LevelVersion{Level: podsecurity.LevelRestricted, Version: podsecurity.LatestVersion()}
	result := policy.AggregateCheckResults(checks.EvaluatePod(level, &pod.ObjectMeta, &pod.Spec))
	return result.ForbiddenDetail()
}

// seLinuxViolation compares a Pod with a member in its namespace. Pods with different levels take a shared volume from each other.
func seLinuxViolation(pod builtPod) string {
	if pod.platformIDs || len(memberpod.PVCsOf(pod.Pod)) == 0 {
		return ""
	}
	m := member(plainCluster())
	if pod.Namespace != "" {
		m.Namespace = pod.Namespace
	}
	want := resource.Pod(m, resource.PodIntent{}).Spec.SecurityContext.SELinuxOptions
	switch s := pod.Spec.SecurityContext; {
	case s.SELinuxOptions == nil || s.SELinuxOptions.String() != want.String():
		return fmt.Sprintf("it has %v, and a member has %v", s.SELinuxOptions, want)
	case s.SELinuxChangePolicy == nil || *s.SELinuxChangePolicy != corev1.SELinuxChangePolicyRecursive:
		return "with SELinuxMount, it cannot start beside a Pod without a level"
	}
	return ""
}

// openShiftViolation checks where restricted-v2 is stricter than Pod Security. The namespace decides the IDs and the SELinux level.
func openShiftViolation(pod builtPod) string {
	s := pod.Spec.SecurityContext
	overrides := func(c corev1.Container) bool {
		own := c.SecurityContext
		return own.RunAsUser != nil || own.SELinuxOptions != nil || own.SeccompProfile != nil
	}
	switch {
	case !pod.platformIDs:
	case s.RunAsUser != nil, s.FSGroup != nil, s.SELinuxOptions != nil, s.SeccompProfile.Type != corev1.SeccompProfileTypeRuntimeDefault:
		return "it has " + s.String()
	case slices.ContainsFunc(slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers), overrides):
		return "a container has its own user, SELinux options or seccomp profile"
	}
	return ""
}

// requiredNodeNames follows Provisioner.Validate of Karpenter, which adds no node for such a Pod.
func requiredNodeNames(pod builtPod) string {
	if node := pod.Spec.NodeSelector[corev1.LabelHostname]; node != "" {
		return "it selects " + node
	}
	if required := pod.nodeAffinity().RequiredDuringSchedulingIgnoredDuringExecution; required != nil {
		return nodeNamesIn(required.NodeSelectorTerms)
	}
	return ""
}

func preferredNodeNames(pod builtPod) string {
	var terms []corev1.NodeSelectorTerm
	for _, term := range pod.nodeAffinity().PreferredDuringSchedulingIgnoredDuringExecution {
		terms = append(terms, term.Preference)
	}
	return nodeNamesIn(terms)
}

func nodeNamesIn(terms []corev1.NodeSelectorTerm) string {
	isHostname := func(r corev1.NodeSelectorRequirement) bool { return r.Key == corev1.LabelHostname }
	for _, term := range terms {
		if len(term.MatchFields) > 0 || slices.ContainsFunc(term.MatchExpressions, isHostname) {
			return "it has " + term.String()
		}
	}
	return ""
}

// mightKeepNode is false for a Pod that finishes, or that the cluster autoscaler may evict in any case.
func mightKeepNode(pod builtPod) bool {
	return pod.Spec.RestartPolicy != corev1.RestartPolicyNever && pod.Annotations["cluster-autoscaler.kubernetes.io/safe-to-evict"] != "true"
}

// unnamedLocalVolume follows HasBlockingLocalStorage of the cluster autoscaler.
func unnamedLocalVolume(pod builtPod) string {
	named := strings.Split(pod.Annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"], ",")
	for _, v := range pod.Spec.Volumes {
		isLocal := v.EmptyDir != nil && v.EmptyDir.Medium != corev1.StorageMediumMemory
		if mightKeepNode(pod) && isLocal && !slices.Contains(named, v.Name) {
			return fmt.Sprintf("%s is not among %q", v.Name, named)
		}
	}
	return ""
}

// customController follows the rule "replicated" of the cluster autoscaler, with its default flags.
func customController(pod builtPod) string {
	owner := metav1.GetControllerOf(pod.Pod)
	isBuiltIn := owner != nil && slices.Contains([]string{"Job", "ReplicaSet", "ReplicationController", "StatefulSet"}, owner.Kind)
	if mightKeepNode(pod) && !isBuiltIn {
		return fmt.Sprintf("its controller is %v", owner)
	}
	return ""
}

// admitOnAutopilot gives a container 1 GiB of ephemeral storage by default, and its request as the limit. It refuses more than 10 GiB.
func admitOnAutopilot(pod *corev1.Pod) *corev1.Pod {
	pod = pod.DeepCopy()
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			size, isSet := containers[i].Resources.Requests[corev1.ResourceEphemeralStorage]
			if !isSet {
				size = apiresource.MustParse("1Gi")
			}
			containers[i].Resources.Limits = corev1.ResourceList{corev1.ResourceEphemeralStorage: size}
		}
	}
	if ephemeralLimit(pod) > 10<<30 {
		return nil
	}
	return pod
}

func ephemeralLimit(pod *corev1.Pod) int64 {
	limits := podresource.PodLimits(pod, podresource.PodResourcesOptions{})
	return limits.StorageEphemeral().Value()
}

func autopilotStorageViolation(pod builtPod) string {
	sent := pod.Pod
	if pod.member != nil {
		sent = resource.FitSnapshot(pod.member, sent, admitOnAutopilot)
	}
	switch admitted := admitOnAutopilot(sent); {
	case admitted == nil:
		return "it is refused"
	case ephemeralLimit(admitted) <= pod.scratchBytes:
		return fmt.Sprintf("it is evicted at %d of %d bytes", ephemeralLimit(admitted), pod.scratchBytes)
	}
	return ""
}

func autopilotAffinityViolation(pod builtPod) string {
	a := pod.Spec.Affinity
	isApart := a != nil && a.PodAntiAffinity != nil && len(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
	if requests := podresource.PodRequests(pod.Pod, podresource.PodResourcesOptions{}); isApart && requests.Cpu().MilliValue() < 500 {
		return "it requests " + requests.Cpu().String()
	}
	return ""
}
