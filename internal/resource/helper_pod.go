package resource

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// This file has what all helper Pods share. A helper Pod runs one task next to the members, such as a snapshot or a startup check.

// nodeLossTolerationSeconds is how long a helper Pod tolerates an unreachable node.
const nodeLossTolerationSeconds = 30

const largestWeight = 100 // of a preferred affinity term

// helperIntent is what all helper Pods are built from.
type helperIntent struct {
	members         *v1alpha2.EtcdClusterSpec // nil if the cluster is unknown
	platformUserIDs bool
	mountsPVC       bool
}

// helperSpec returns the spec of a Pod that runs a container once, where the members may run, with their priority and pull Secrets.
func helperSpec(in helperIntent, container corev1.Container) corev1.PodSpec {
	members := cmp.Or(in.members, &v1alpha2.EtcdClusterSpec{})
	nodeLoss := []corev1.Toleration{tolerateFor(corev1.TaintNodeNotReady), tolerateFor(corev1.TaintNodeUnreachable)}
	spec := corev1.PodSpec{
		RestartPolicy:                corev1.RestartPolicyNever,
		AutomountServiceAccountToken: new(false),
		EnableServiceLinks:           new(false),
		SecurityContext:              podSecurity(in.platformUserIDs),
		Containers:                   []corev1.Container{container},
	}
	intent.CopyFields(&spec, members, intent.ForHelperPods)
	spec.Affinity = helperAffinity(members.Affinity, in.mountsPVC)
	spec.Tolerations = slices.Concat(nodeLoss, members.Tolerations)
	if in.mountsPVC && len(spec.NodeSelector) > 0 {
		preferSelectedNodes(&spec)
	}
	return spec
}

// preferSelectedNodes turns the nodeSelector into a preference, for the same reason as in helperAffinity.
func preferSelectedNodes(spec *corev1.PodSpec) {
	var term corev1.NodeSelectorTerm
	for _, label := range slices.Sorted(maps.Keys(spec.NodeSelector)) {
		term.MatchExpressions = append(term.MatchExpressions, corev1.NodeSelectorRequirement{
			Key: label, Operator: corev1.NodeSelectorOpIn, Values: []string{spec.NodeSelector[label]},
		})
	}
	spec.NodeSelector = nil
	spec.Affinity = cmp.Or(spec.Affinity, &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{}})
	preferred := &spec.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
	*preferred = append(*preferred, corev1.PreferredSchedulingTerm{Weight: largestWeight, Preference: term})
}

// helperPod returns a helper Pod without a Job. meta comes from clusterHelperMeta.
func helperPod(meta metav1.ObjectMeta, in helperIntent, container corev1.Container) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: meta, Spec: helperSpec(in, container)}
	pod.Spec.Hostname = meta.Labels[identity.LabelComponent] // the name of the Pod may be too long for a host name
	pod.Spec.TerminationGracePeriodSeconds = new(int64(1))
	return pod
}

// clusterHelperMeta returns the metadata of a helper Pod, or of another object of the cluster that belongs to no member.
func clusterHelperMeta(c *v1alpha2.EtcdCluster, name, component string) metav1.ObjectMeta {
	meta := helperMeta(c.Namespace, name, map[string]string{
		identity.LabelName: "etcd-" + component, identity.LabelComponent: component, identity.LabelManagedBy: "etcd-operator",
		v1alpha2.LabelCluster:    "", // the cache needs the label, but with the cluster's name the object would be selected as a member's
		v1alpha2.LabelClusterUID: string(c.UID),
	}, &c.Spec)
	meta.OwnerReferences = identity.ClusterOwner(c)
	return meta
}

// helperAffinity returns the node affinity of the members. For a Pod that mounts a PVC, required terms become preferred ones, because
// the volume may be tied to another node.
func helperAffinity(members *corev1.Affinity, mountsPVC bool) *corev1.Affinity {
	nodes := intent.NodeAffinity(members).DeepCopy()
	if nodes == nil {
		return nil
	}
	if required := nodes.RequiredDuringSchedulingIgnoredDuringExecution; required != nil && mountsPVC {
		nodes.RequiredDuringSchedulingIgnoredDuringExecution = nil
		for _, term := range required.NodeSelectorTerms {
			nodes.PreferredDuringSchedulingIgnoredDuringExecution = append(nodes.PreferredDuringSchedulingIgnoredDuringExecution,
				corev1.PreferredSchedulingTerm{Weight: largestWeight, Preference: term})
		}
	}
	return &corev1.Affinity{NodeAffinity: nodes}
}

// tolerateFor returns a toleration of a taint that expires after nodeLossTolerationSeconds.
func tolerateFor(taint string) corev1.Toleration {
	return corev1.Toleration{
		Key: taint, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute,
		TolerationSeconds: new(int64(nodeLossTolerationSeconds)),
	}
}

// smallRequests returns small requests together with the limits of members. It keeps these limits, because a quota may require limits.
func smallRequests(members corev1.ResourceRequirements) corev1.ResourceRequirements {
	small := corev1.ResourceRequirements{
		Limits: members.Limits.DeepCopy(),
		Requests: corev1.ResourceList{
			corev1.ResourceCPU:    resource.MustParse("10m"),
			corev1.ResourceMemory: resource.MustParse("64Mi"),
		},
	}
	for name, request := range small.Requests {
		if limit, limited := members.Limits[name]; limited && limit.Cmp(request) < 0 {
			small.Requests[name] = limit
		}
	}
	return small
}

// helperMeta returns the metadata of a helper Pod. own are the operator's labels. members is the cluster's spec, or nil if it is unknown.
//
// Users select, count and spread members by labels. A Pod with the same labels would count as a member, and a required anti-affinity
// would keep it off the nodes of members. So it gets only those labels of spec.additionalMetadata that no such selector uses.
func helperMeta(namespace, name string, own map[string]string, members *v1alpha2.EtcdClusterSpec) metav1.ObjectMeta {
	if members == nil {
		return identity.UntrackedMeta(namespace, name, own, nil)
	}
	meta := identity.UntrackedMeta(namespace, name, own, members.AdditionalMetadata)
	for _, key := range append(placementLabels(members), identity.LabelInstance, v1alpha2.LabelCluster, v1alpha2.LabelClusterUID,
		v1alpha2.LabelMember, v1alpha2.LabelOrdinal, v1alpha2.LabelRole) {
		if _, needed := own[key]; !needed {
			delete(meta.Labels, key)
		}
	}
	return meta
}

// placementLabels returns the labels by which members avoid other Pods or spread.
func placementLabels(members *v1alpha2.EtcdClusterSpec) (keys []string) {
	add := func(selector *metav1.LabelSelector, more []string) {
		keys = append(keys, more...)
		if selector == nil {
			return
		}
		keys = slices.AppendSeq(keys, maps.Keys(selector.MatchLabels))
		for _, e := range selector.MatchExpressions {
			keys = append(keys, e.Key)
		}
	}
	for _, spread := range members.TopologySpreadConstraints {
		add(spread.LabelSelector, spread.MatchLabelKeys)
	}
	if members.Affinity == nil || members.Affinity.PodAntiAffinity == nil {
		return keys
	}
	apart := members.Affinity.PodAntiAffinity
	for _, term := range apart.RequiredDuringSchedulingIgnoredDuringExecution {
		add(term.LabelSelector, term.MatchLabelKeys)
	}
	for _, term := range apart.PreferredDuringSchedulingIgnoredDuringExecution {
		add(term.PodAffinityTerm.LabelSelector, term.PodAffinityTerm.MatchLabelKeys)
	}
	return keys
}

// allowEviction lets an autoscaler remove the node of a long-running helper Pod.
func allowEviction(pod *corev1.Pod) {
	if key := "cluster-autoscaler.kubernetes.io/safe-to-evict"; !metav1.HasAnnotation(pod.ObjectMeta, key) {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, key, "true")
	}
}
