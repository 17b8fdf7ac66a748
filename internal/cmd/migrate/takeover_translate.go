package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// Annotations of an EtcdMember that name its data directory on the volume, and the headless Service that gives it its DNS name.
const (
	annotationDataDirectory = "etcd-operator.cozystack.io/data-dir-subpath"
	annotationServiceName   = "etcd-operator.cozystack.io/headless-service-name"
)

// Target has the objects that replace those of the source operator.
type Target struct {
	Cluster *v1alpha2.EtcdCluster
	Members []*v1alpha2.EtcdMember
	// Snapshots are the complete backups, and Schedules take new ones.
	Snapshots []*v1alpha2.EtcdSnapshot
	Schedules []*v1alpha2.EtcdSnapshotSchedule
	Notes     []string // differences that the user should know
}

// translate derives the new objects from the Pods, because they show the settings that are really in use. The source
// EtcdCluster lacks some of them.
func translate(s *Source) *Target {
	pod, template := &s.Pods[0], &s.StatefulSet.Spec.Template // the template lacks the settings that Kubernetes adds to Pods
	t := &Target{Cluster: &v1alpha2.EtcdCluster{
		APIVersion: v1alpha2.GroupVersion.String(), Kind: "EtcdCluster",
		Namespace: s.namespace(), Name: s.name(),
		Spec: v1alpha2.EtcdClusterSpec{
			Replicas: new(int32(len(s.Pods))), Version: s.runningVersion(), Storage: storageOf(s), Resources: pod.Spec.Containers[0].Resources,
			TLS: translateTLS(s), AdditionalMetadata: addedMetadata(template), Affinity: affinity(&template.Spec),
			Tolerations:               template.Spec.Tolerations,
			TopologySpreadConstraints: template.Spec.TopologySpreadConstraints, PriorityClassName: template.Spec.PriorityClassName,
			ImagePullSecrets: template.Spec.ImagePullSecrets, ServiceAccountName: template.Spec.ServiceAccountName,
		},
	}}
	c := t.Cluster
	if service := s.StatefulSet.Spec.ServiceName; service != c.Name {
		c.Spec.HeadlessService = service
	}
	if name := template.Spec.SchedulerName; name != corev1.DefaultSchedulerName {
		c.Spec.SchedulerName = name
	}
	options, other := memberpod.ParseOptions(pod)
	c.Spec.Options = options
	if len(other) > 0 {
		t.Notes = append(t.Notes, "members lose these flags when they restart: "+strings.Join(other, " ")+extraArgsAdvice(other))
	}
	if memberpod.IsSelfSigned(pod) {
		t.Notes = append(t.Notes, "members encrypt their connections, but do not verify each other; to change that, set spec.tls.peer later")
	}
	if desired, found, _ := unstructured.NestedInt64(s.Cluster.Object, "spec", "replicas"); found && int(desired) != len(s.Pods) {
		t.Notes = append(t.Notes, fmt.Sprintf("the earlier EtcdCluster specifies %d members, but %d are running: "+
			"the new EtcdCluster specifies %[2]d",
			desired, len(s.Pods)))
	}
	if lost := lostSettings(s); len(lost) > 0 {
		t.Notes = append(t.Notes, "members lose these settings of the Pod template when they restart: "+strings.Join(lost, ", "))
	}
	if hasOwnImage(s) {
		t.Notes = append(t.Notes, "members lose the image "+pod.Spec.Containers[0].Image+" when they restart, and get the operator's etcd; "+
			"with the chart value allowCustomization, you can set imageRepository and imageTagSuffix")
	}
	if n := len(s.Pods); n%2 == 0 {
		t.Notes = append(t.Notes, fmt.Sprintf("a cluster of %d members tolerates no more failures than one of %d: use an odd number", n, n-1))
	}
	for i := range s.Pods {
		t.Members = append(t.Members, translateMember(s, c, &s.Pods[i]))
	}
	if s.Authentication {
		c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: s.rootSecret()}}
	}
	c.Spec.Version = cmp.Or(s.Version, c.Spec.Version) // members get it after the migration, like any other change
	t.Notes = slices.Concat(t.Notes, s.warnings, changedLabels(template.Labels, c.Name), spaceWarnings(memberpod.QuotaOfPod(pod), &c.Spec))
	t.translateBackups(s)
	return t
}

// extraArgsAdvice names the flags that spec.extraArgs accepts. The migration does not set that field itself: unless the operator's
// chart has allowCustomization, a cluster with extraArgs does not become ready.
func extraArgsAdvice(flags []string) string {
	accepted := map[string]string{}
	for _, flag := range flags {
		name, value, hasValue := strings.Cut(strings.TrimLeft(flag, "-"), "=")
		if !hasValue {
			value = "true"
		}
		if etcdflags.FlagRefusal(name, value) == "" {
			accepted[name] = fmt.Sprintf("%s: %q", name, value)
		}
	}
	if len(accepted) == 0 {
		return ""
	}
	return "; with the chart value allowCustomization, you can then set extraArgs: {" +
		strings.Join(slices.Sorted(maps.Values(accepted)), ", ") + "}"
}

func translateMember(s *Source, c *v1alpha2.EtcdCluster, pod *corev1.Pod) *v1alpha2.EtcdMember {
	data, _ := s.dataOf(pod)
	m := &v1alpha2.EtcdMember{
		Namespace: c.Namespace, Name: pod.Name, Labels: memberLabels(c.Name, pod.Name),
		Annotations: map[string]string{annotationDataDirectory: data.directory, annotationServiceName: s.StatefulSet.Spec.ServiceName},
		Spec: v1alpha2.EtcdMemberSpec{
			ClusterName: c.Name, Version: c.Spec.Version, Storage: c.Spec.Storage, Resources: c.Spec.Resources, Options: c.Spec.Options,
			AdditionalMetadata: c.Spec.AdditionalMetadata, Affinity: c.Spec.Affinity, Tolerations: c.Spec.Tolerations,
			TopologySpreadConstraints: c.Spec.TopologySpreadConstraints, SchedulerName: c.Spec.SchedulerName,
			PriorityClassName: c.Spec.PriorityClassName, ImagePullSecrets: c.Spec.ImagePullSecrets, InitialCluster: initialCluster(s),
			ClusterToken: s.clusterToken(), PeerURL: s.member(pod.Name).PeerURLs[0], Replicas: new(int32(1)),
			ServiceAccountName: c.Spec.ServiceAccountName,
		},
		Status: v1alpha2.EtcdMemberStatus{
			MemberID: observe.FormatID(s.member(pod.Name).ID), IsVoter: true, PodName: pod.Name, PodUID: string(pod.UID),
			PVCName: data.pvc, Version: c.Spec.Version, Replicas: 1,
		},
	}
	if data.pvc != identity.PVCName(pod.Name) {
		m.Spec.ClaimName = data.pvc
	}
	tls := v1alpha2.EtcdMemberTLS{PeerAutoTLS: memberpod.IsSelfSigned(pod)}
	if c.Spec.TLS != nil && c.Spec.TLS.Client != nil {
		tls.ClientServerSecretRef = c.Spec.TLS.Client.ServerSecretRef
		tls.ClientMTLS = c.Spec.TLS.Client.OperatorClientSecretRef != nil
	}
	if c.Spec.TLS != nil && c.Spec.TLS.Peer != nil {
		tls.PeerSecretRef = c.Spec.TLS.Peer.SecretRef
	}
	if tls != (v1alpha2.EtcdMemberTLS{}) {
		m.Spec.TLS = &tls
	}
	return m
}

// affinity returns the affinity of a Pod, with its nodeSelector added as required node affinity.
func affinity(pod *corev1.PodSpec) *corev1.Affinity {
	if len(pod.NodeSelector) == 0 {
		return pod.Affinity
	}
	all := pod.Affinity.DeepCopy()
	if all == nil {
		all = &corev1.Affinity{}
	}
	if all.NodeAffinity == nil {
		all.NodeAffinity = &corev1.NodeAffinity{}
	}
	required := &all.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	if *required == nil {
		*required = &corev1.NodeSelector{NodeSelectorTerms: make([]corev1.NodeSelectorTerm, 1)}
	}
	terms := (*required).NodeSelectorTerms
	for i := range terms { // the terms are alternatives, so each one needs the whole selector
		for _, label := range slices.Sorted(maps.Keys(pod.NodeSelector)) {
			terms[i].MatchExpressions = append(terms[i].MatchExpressions, corev1.NodeSelectorRequirement{
				Key: label, Operator: corev1.NodeSelectorOpIn, Values: []string{pod.NodeSelector[label]},
			})
		}
	}
	return all
}

// memberLabels returns the labels of a member's objects, as version 0.5 of this operator set them. The operator can
// adopt clusters with these labels.
func memberLabels(cluster, member string) map[string]string {
	return map[string]string{
		"app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": cluster, "app.kubernetes.io/managed-by": "etcd-operator",
		"app.kubernetes.io/component": member, v1alpha2.LabelCluster: cluster,
	}
}

func initialCluster(s *Source) string {
	var peers []identity.Peer
	for _, m := range s.Etcd.Members {
		peers = append(peers, identity.Peer{Name: m.Name, URL: m.PeerURLs[0]})
	}
	return identity.InitialCluster(peers...)
}

// storageOf returns the size and class of the first volume. The source operator kept volumes when a cluster was deleted,
// so the new EtcdCluster retains them too.
func storageOf(s *Source) v1alpha2.StorageSpec {
	pvc := s.PVCs[0]
	return v1alpha2.StorageSpec{
		Size: pvc.Spec.Resources.Requests[corev1.ResourceStorage], StorageClassName: pvc.Spec.StorageClassName,
		VolumeAttributesClassName: storage.AttributesClassOf(&pvc),
		PersistentVolumeClaimRetentionPolicy: &v1alpha2.PersistentVolumeClaimRetentionPolicy{
			WhenDeleted: v1alpha2.VolumeRetain, WhenScaled: v1alpha2.VolumeRetain,
		},
	}
}

// translateTLS returns spec.tls, which names the same Secrets as the source EtcdCluster. It returns nil if there are none.
func translateTLS(s *Source) *v1alpha2.EtcdClusterTLS {
	secret := func(field string) *corev1.LocalObjectReference {
		if name := s.secretName(field); name != "" {
			return &corev1.LocalObjectReference{Name: name}
		}
		return nil
	}
	var tls v1alpha2.EtcdClusterTLS
	if server := secret("serverSecret"); server != nil {
		tls.Client = &v1alpha2.ClientTLS{ServerSecretRef: server}
		if s.secretName("clientTrustedCASecret") != "" {
			tls.Client.OperatorClientSecretRef = secret("clientSecret")
		}
		if s.ClientCA != "" && tls.Client.OperatorClientSecretRef != nil {
			tls.Client.AdditionalCASecretRef = &v1alpha2.CASecretReference{Name: s.ClientCA}
		}
	}
	if peer := secret("peerSecret"); peer != nil {
		tls.Peer = &v1alpha2.PeerTLS{SecretRef: peer}
	}
	if tls.Client == nil && tls.Peer == nil {
		return nil
	}
	return &tls
}

// knownSettings are the fields of a Pod template that an EtcdCluster has, too, or that the operator sets itself.
var knownSettings = []string{
	"affinity", "tolerations", "topologySpreadConstraints", "priorityClassName", "nodeSelector", "imagePullSecrets", "containers",
	"terminationGracePeriodSeconds", "securityContext", "name", "image", "imagePullPolicy", "ports", "resources", "command", "args",
	"livenessProbe", "readinessProbe", "startupProbe", "schedulerName", "serviceAccountName",
}

// lostSettings returns the settings that users have added to the Pods, and that the new EtcdCluster does not get.
func lostSettings(s *Source) (lost []string) {
	pod, _, _ := unstructured.NestedMap(s.Cluster.Object, "spec", "podTemplate", "spec")
	containers, _, _ := unstructured.NestedSlice(pod, "containers")
	for _, part := range append([]any{pod}, containers...) {
		fields, _ := part.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if !slices.Contains(knownSettings, name) {
				lost = append(lost, name)
			}
		}
	}
	return lost
}

// hasOwnImage reports whether users have chosen the image of etcd.
func hasOwnImage(s *Source) bool {
	containers, _, _ := unstructured.NestedSlice(s.Cluster.Object, "spec", "podTemplate", "spec", "containers")
	return slices.ContainsFunc(containers, func(container any) bool {
		fields, _ := container.(map[string]any)
		return fields["name"] == memberpod.EtcdContainer && fields["image"] != nil
	})
}

// addedMetadata returns the labels and annotations that users have added to the Pods.
func addedMetadata(template *corev1.PodTemplateSpec) *v1alpha2.AdditionalMetadata {
	added := v1alpha2.AdditionalMetadata{Annotations: template.Annotations}
	for key, value := range template.Labels {
		if _, isOwn := memberLabels("", "")[key]; !isOwn {
			if added.Labels == nil {
				added.Labels = map[string]string{}
			}
			added.Labels[key] = value
		}
	}
	if len(added.Labels)+len(added.Annotations) == 0 {
		return nil
	}
	return &added
}

// changedLabels returns a note for each label of the Pods to which the operator gives another value.
func changedLabels(before map[string]string, cluster string) (notes []string) {
	after := merged(memberLabels(cluster, ""), identity.MemberPodLabels(""))
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if value, isOwn := after[key]; isOwn && value != before[key] {
			notes = append(notes, fmt.Sprintf("the label %s of the Pods changes from %q to %q: update the selectors that use it",
				key, before[key], value))
		}
	}
	return notes
}
