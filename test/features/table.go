// Package features has the one table of what a cluster can be and use. The simulation and the robustness suite draw their clusters from
// it, so a new row meets all others.
package features

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Name identifies a row.
type Name string

// The origins. Each cluster has exactly one.
const (
	New       Name = "new"
	Restored  Name = "restored"
	TakenOver Name = "taken-over"
	Joined    Name = "joined"
	Standby   Name = "standby"
)

// The features that a cluster may have in addition.
const (
	Spare        Name = "spare"
	Autoscaler   Name = "autoscaler"
	Growth       Name = "growth"
	Turns        Name = "turns"
	Recovery     Name = "recovery"
	TLS          Name = "tls"
	Auth         Name = "auth"
	SignedTokens Name = "signed-tokens"
	Network      Name = "network"
	Tuning       Name = "tuning"
	Retention    Name = "retention"
	InMemory     Name = "in-memory"
	Placement    Name = "placement"
	ByHand       Name = "by-hand"
)

// RootSecret names the Secret with root's password. A suite creates it for a cluster with Auth.
const RootSecret = "root"

// Feature is a row of the table.
type Feature struct {
	Name     Name
	IsOrigin bool
	// Fields are the paths in the spec that belong to the row, with all fields below them.
	Fields []string
	// TurnOn changes the spec. It is nil if only a suite can do that, because it takes data, other clusters or an event.
	TurnOn func(*v1alpha2.EtcdCluster)
	// Needs is the feature without which this one is refused or has no effect. Excludes is the one that the API refuses with it.
	Needs, Excludes Name
	// Price is what users knowingly give up for the feature. One without a price must never make a cluster worse.
	Price string
}

type cluster = v1alpha2.EtcdCluster

// Table lists all features, each after the one that it needs.
var Table = []Feature{
	{Name: New, IsOrigin: true, Fields: []string{
		"replicas", "version", "resources", "storage.size", "storage.storageClassName", "imagePullSecrets", "progressDeadlineSeconds",
		"serviceAccountName", "storage.volumeAttributesClassName",
		"memberReplacement.nodeLossGracePeriodSeconds", "memberReplacement.maxPerHour", "memberReplacement.moveOnDrain",
	}},
	{Name: Restored, IsOrigin: true, Fields: []string{"bootstrap"}},
	{Name: TakenOver, IsOrigin: true, Fields: []string{"headlessService"}},
	{Name: Joined, IsOrigin: true, Fields: []string{"join"}},
	{Name: Standby, IsOrigin: true, Fields: []string{"standby"}},

	{Name: Spare, Fields: []string{"memberReplacement.spare", "memberReplacement.spareGracePeriodSeconds"}, TurnOn: keepSpare},
	{Name: Autoscaler, Fields: []string{"verticalAutoscaling"}, TurnOn: followAutoscaler},
	{Name: Growth, Fields: []string{"storage.maxSize"}, TurnOn: allowGrowth, Excludes: InMemory},
	{Name: Turns},
	{Name: Recovery, Fields: []string{"recovery"}},
	{Name: TLS, Fields: []string{"tls"}, TurnOn: encrypt},
	{Name: Auth, Fields: []string{"auth.enabled", "auth.rootCredentialsSecretRef", "auth.users", "auth.roles"}, TurnOn: logIn, Needs: TLS},
	{Name: SignedTokens, Fields: []string{"auth.signedTokens"}, TurnOn: signTokens, Needs: Auth},
	{Name: Network, Fields: []string{"networkPolicy", "clientService", "exposeWithoutAuthentication"}, TurnOn: limitTraffic},
	{Name: Tuning, Fields: []string{"options", "additionalMetadata", "imageRepository", "imageTagSuffix", "extraArgs", "env"}, TurnOn: tune},
	{
		Name: Retention, TurnOn: deleteVolumes,
		Fields: []string{"deletionProtection", "storage.replacedVolumeTTLSeconds", "storage.persistentVolumeClaimRetentionPolicy"},
	},

	{Name: InMemory, Fields: []string{"storage.medium"}, TurnOn: useMemory, Price: "a member loses its data with its Pod"},
	{
		Name: Placement, TurnOn: keepApart, Price: "a member rather waits than shares a node",
		Fields: []string{"affinity", "topologySpreadConstraints", "tolerations", "nodeSelector", "priorityClassName", "schedulerName"},
	},
	{Name: ByHand, Fields: []string{"memberReplacement.mode", "updateStrategy"}, TurnOn: leaveToPeople, Price: "repairs wait for a person"},
}

func keepSpare(c *cluster)        { c.Spec.MemberReplacement.Spare = true }
func followAutoscaler(c *cluster) { c.Spec.VerticalAutoscaling = true }
func allowGrowth(c *cluster)      { c.Spec.Storage.MaxSize = new(resource.MustParse("8Gi")) }
func signTokens(c *cluster)       { c.Spec.Auth.SignedTokens = &v1alpha2.SignedTokens{} }
func useMemory(c *cluster)        { c.Spec.Storage.Medium = v1alpha2.StorageMediumMemory }

func encrypt(c *cluster) {
	c.Spec.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}},
		Peer:   &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
	}
}

func logIn(c *cluster) {
	c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: RootSecret}}
}

func limitTraffic(c *cluster) {
	c.Spec.NetworkPolicy = &v1alpha2.NetworkPolicySpec{Clients: []v1alpha2.NetworkPeer{{Namespace: c.Namespace}}}
	c.Spec.ClientService = &v1alpha2.ClientServiceSpec{Annotations: map[string]string{"example.com/team": "shop"}}
}

func tune(c *cluster) {
	if c.Spec.Options == nil {
		c.Spec.Options = &v1alpha2.EtcdOptions{}
	}
	c.Spec.Options.MaxTxnOps = new(int32(256))
	c.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{Labels: map[string]string{"team": "shop"}}
}

func deleteVolumes(c *cluster) {
	c.Spec.Storage.PersistentVolumeClaimRetentionPolicy = &v1alpha2.PersistentVolumeClaimRetentionPolicy{WhenDeleted: v1alpha2.VolumeDelete}
}

func keepApart(c *cluster) {
	members := &metav1.LabelSelector{MatchLabels: map[string]string{v1alpha2.LabelCluster: c.Name}}
	c.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{TopologyKey: corev1.LabelHostname, LabelSelector: members}},
	}}
}

func leaveToPeople(c *cluster) {
	c.Spec.MemberReplacement.Mode = v1alpha2.ReplacementManual
	c.Spec.UpdateStrategy.Type = v1alpha2.UpdateOnDelete
}
