package resource

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// volumes returns the volumes of a member's Pod. The launcher keeps its state on the node's disk even if the data is in
// memory. The state survives a restart of the node and the data does not, so the launcher notices the loss.
func volumes(m *v1alpha2.EtcdMember) []corev1.Volume {
	data := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: identity.PVCNameOf(m)}}
	if intent.InMemory(m) {
		data = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{
			Medium:    corev1.StorageMediumMemory,
			SizeLimit: &m.Spec.Storage.Size,
		}}
	}
	certificates, _ := tlsVolumes(m.Spec.TLS)
	return append([]corev1.Volume{
		{Name: memberpod.VolumeData, VolumeSource: data},
		{Name: memberpod.VolumeLauncher, EmptyDir: &corev1.EmptyDirVolumeSource{}},
		{Name: memberpod.VolumeState, EmptyDir: &corev1.EmptyDirVolumeSource{}},
		addressesVolume(),
	}, certificates...)
}

// annotationLocalVolumes lists the emptyDir volumes that the cluster autoscaler may delete together with a node. If a Pod has a local
// volume that is not listed, the autoscaler keeps the node.
const annotationLocalVolumes = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"

// annotateLocalVolumes lets the autoscaler evict a member's Pod, unless the data is in memory or users have set the annotation.
func annotateLocalVolumes(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	_, isCustom := identity.AllowedMetadata(m.Spec.AdditionalMetadata).Annotations[annotationLocalVolumes]
	if isCustom || intent.InMemory(m) {
		return
	}
	var names []string
	for _, v := range pod.Spec.Volumes {
		if v.EmptyDir != nil {
			names = append(names, v.Name)
		}
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, annotationLocalVolumes, strings.Join(names, ","))
}

// annotationDefaultContainer names the container that kubectl uses if a command names none. Without it, "kubectl exec" prints a notice
// that lists all containers.
const annotationDefaultContainer = "kubectl.kubernetes.io/default-container"

func annotateDefaultContainer(pod *corev1.Pod) {
	if _, set := pod.Annotations[annotationDefaultContainer]; !set {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, annotationDefaultContainer, memberpod.EtcdContainer)
	}
}

// spreadsByDefault reports whether the default anti-affinity applies, because users have not configured how members spread.
func spreadsByDefault(m *v1alpha2.EtcdMember) bool {
	if len(m.Spec.TopologySpreadConstraints) > 0 {
		return false
	}
	custom := m.Spec.Affinity
	if custom == nil {
		return true
	}
	return m.Spec.SpreadWithNodeAffinity && custom.PodAffinity == nil && custom.PodAntiAffinity == nil
}

// affinity returns the affinity that users set. By default, members also prefer different nodes and zones.
func affinity(m *v1alpha2.EtcdMember) *corev1.Affinity {
	if !spreadsByDefault(m) {
		return m.Spec.Affinity
	}
	apart := func(weight int32, topologyKey string) corev1.WeightedPodAffinityTerm {
		return corev1.WeightedPodAffinityTerm{Weight: weight, PodAffinityTerm: corev1.PodAffinityTerm{
			LabelSelector: &metav1.LabelSelector{MatchLabels: identity.MemberPodLabels(identity.ClusterUID(m))},
			TopologyKey:   topologyKey,
		}}
	}
	return &corev1.Affinity{NodeAffinity: intent.NodeAffinity(m.Spec.Affinity), PodAntiAffinity: &corev1.PodAntiAffinity{
		PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{
			apart(100, corev1.LabelHostname),
			apart(50, corev1.LabelTopologyZone),
		},
	}}
}

// podSecurity returns the security context of a Pod. With platformIDs, the platform chooses its user and group IDs, as
// OpenShift does from the range of the namespace.
func podSecurity(platformIDs bool) *corev1.PodSecurityContext {
	security := &corev1.PodSecurityContext{
		RunAsNonRoot:        new(true),
		FSGroupChangePolicy: new(corev1.FSGroupChangeOnRootMismatch),
		SeccompProfile:      &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
	if !platformIDs {
		security.RunAsUser = new(int64(memberpod.NonRootID))
		security.RunAsGroup = new(int64(memberpod.NonRootID))
		security.FSGroup = new(int64(memberpod.NonRootID))
	}
	return security
}

func containerSecurity() *corev1.SecurityContext {
	return &corev1.SecurityContext{
		AllowPrivilegeEscalation: new(false),
		ReadOnlyRootFilesystem:   new(true),
		Capabilities:             &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
}

// startupProbe gives etcd 30 minutes to open a large database. etcd does not listen until the database is open.
func startupProbe(m *v1alpha2.EtcdMember) *corev1.Probe { return aliveProbe(m, 1, 5, 1800) }

// The bytes that etcd processes within one probe timeout of 15 seconds, even on a slow disk.
const (
	defragmentedPerProbe = 300_000_000
	indexedPerProbe      = 100_000_000 // read page by page, while the previous database fills the page cache
)

// livenessProbe uses kubeadm's numbers for etcd. /livez needs neither a quorum nor credentials, but it is blocked while etcd defragments,
// or indexes a database that the leader has sent. So a large quota allows more failed probes, for at most half an hour.
func livenessProbe(m *v1alpha2.EtcdMember) *corev1.Probe {
	indexing := intent.Quota(m.Spec.Options, m.Spec.Storage.Size) / indexedPerProbe
	return aliveProbe(m, 10, 15, int32(min(max(8, indexing), 120)))
}

// firstPatchWithLivez is the first patch of etcd 3.5 that has /livez and /readyz. Only members that were taken over run older patches.
// Their liveness probe only opens a TCP connection, as in version 0.5 of the operator, because /health fails without a quorum.
const firstPatchWithLivez = 11

// aliveProbe returns a probe that checks only whether etcd is alive. period and timeout are in seconds.
func aliveProbe(m *v1alpha2.EtcdMember, period, timeout, failures int32) *corev1.Probe {
	p := probe("/livez", period, timeout, failures)
	if etcdversion.IsOlder35(m.Spec.Version, firstPatchWithLivez) {
		p.ProbeHandler = corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: p.HTTPGet.Port}}
	}
	return p
}

// NeedsLongerProbe reports whether the liveness probe of a running Pod gives too little time to defragment inUse bytes, and a new Pod
// of m would get more. A running Pod may allow only two minutes, whatever its quota.
func NeedsLongerProbe(m *v1alpha2.EtcdMember, pod *corev1.Pod, inUse int64) bool {
	if m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory { // a restart would lose its data
		return false
	}
	i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == memberpod.EtcdContainer })
	if i < 0 {
		return false
	}
	probe := pod.Spec.Containers[i].LivenessProbe
	if probe == nil || probe.TCPSocket != nil { // etcd accepts connections while it defragments
		return false
	}
	given := probe.FailureThreshold
	return given < livenessProbe(m).FailureThreshold && int64(given)*defragmentedPerProbe < inUse
}

// readinessProbe returns a probe that fails for learners (since etcd 3.5.19), for corrupt members and, through its timeout, without a
// quorum. It does not fail if the database is full, unless etcd has only /health.
func readinessProbe(m *v1alpha2.EtcdMember) *corev1.Probe {
	if etcdversion.IsOlder35(m.Spec.Version, firstPatchWithLivez) {
		return probe("/health", 1, 3, 3)
	}
	return probe("/readyz", 1, 3, 3)
}

func probe(path string, period, timeout, failures int32) *corev1.Probe {
	return &corev1.Probe{
		HTTPGet: &corev1.HTTPGetAction{
			Path: path, Port: intstr.FromString("metrics"), Scheme: corev1.URISchemeHTTP,
		},
		PeriodSeconds:    period,
		TimeoutSeconds:   timeout,
		FailureThreshold: failures,
	}
}
