package simulation

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// cutPower stops the node of m for up to a minute. Meanwhile, the node of the spare may stop too.
func (h *history) cutPower(m *v1alpha2.EtcdMember) {
	if h.inMemory {
		return
	}
	names, off := []string{m.Name}, []string{}
	if spare := h.cluster().Status.Spare; spare != nil && h.rng.IntN(2) == 0 {
		names = append(names, spare.Name)
	}
	for _, name := range names {
		if pod := h.findPod(name); pod != nil && h.nodeNamed(pod.Spec.NodeName) != nil {
			h.logf("the node of %s loses power", name)
			h.powerOff(pod.Spec.NodeName)
			off = append(off, pod.Spec.NodeName)
			h.runFor(time.Duration(h.rng.IntN(30)) * time.Second)
		}
	}
	h.powerOn(off...)
}

func (h *history) toggleSpare(*v1alpha2.EtcdMember) {
	wanted := h.rng.IntN(3) > 0 && !hasOwnCertificate(h.cluster().Spec.TLS)
	h.logf("spare: %t", wanted)
	h.change(func(s *v1alpha2.EtcdClusterSpec) { s.MemberReplacement.Spare = wanted })
}

func (r *randomHistory) recommend(*v1alpha2.EtcdMember) {
	mode := oneOf(r.rng, "InPlaceOrRecreate", "InPlace", "Initial")
	memory := oneOf(r.rng, "2Gi", "3Gi", "4Gi")
	r.logf("the autoscaler recommends %s in the mode %s, and a minute passes", memory, mode)
	r.sizes.recommend(mode, memory)
	r.jump(time.Minute)
}

func (r *randomHistory) changeMemory(*v1alpha2.EtcdMember) {
	request := oneOf(r.rng, "1Gi", "2Gi")
	limit := oneOf(r.rng, "", "4Gi")
	r.logf("the spec requests %s, with the limit %q", request, limit)
	r.sizes.setMemory(request, limit)
}

func (r *randomHistory) obstructResize(m *v1alpha2.EtcdMember) {
	r.sizes.pending = oneOf(r.rng, "", corev1.PodReasonDeferred, corev1.PodReasonInfeasible)
	r.logf("nodes answer a resize with %q", r.sizes.pending)
	r.recommend(m)
}

// growDatabase stays within the quotas, which the fake does not enforce.
func (r *randomHistory) growDatabase(*v1alpha2.EtcdMember) {
	most := int64(1500 << 20)
	for _, m := range r.members() {
		pod := r.findPod(m.Name)
		if pod == nil || memberpod.IsInheritedPod(pod) {
			return
		}
		most = min(most, memberpod.QuotaOfPod(pod))
	}
	r.database = max(r.database, most/100*oneOf[int64](r.rng, 60, 85, 95))
	r.logf("the database has %d MiB", r.database>>20)
}

func (r *randomHistory) enlargeVolumes(*v1alpha2.EtcdMember) {
	if !r.inMemory {
		r.logf("volumes of 8Gi")
		r.change(func(s *clusterSpec) { s.Storage.Size = apiresource.MustParse("8Gi") })
	}
}

// fillDatabase raises NOSPACE. Clients have deleted most keys since.
func (r *randomHistory) fillDatabase(*v1alpha2.EtcdMember) {
	if r.database > 0 || !r.isWhole() {
		return
	}
	r.logf("the databases are full")
	for _, p := range r.kubelet.processes {
		p.SetDBSize(memberpod.QuotaOfPod(r.podByUID(p.pod)), 1<<20)
	}
	_ = r.kubelet.processes[0].RaiseAlarm(etcd.AlarmNoSpace) // without a leader, there is no alarm
}

func (r *randomHistory) requestDefrag(*v1alpha2.EtcdMember) {
	if r.database > 0 {
		return
	}
	r.logf("a defragmentation is requested")
	r.etcd.SetDefragmentationTime(8 * time.Second)
	for _, p := range r.kubelet.processes {
		p.SetDBSize(300<<20, 1<<20)
	}
	request := &v1alpha2.EtcdDefrag{Namespace: namespace, Name: defragKey.Name}
	request.Spec.ClusterRef.Name = demo.Name
	r.must(client.IgnoreAlreadyExists(r.store.Create(r.t.Context(), request)))
}

func (r *randomHistory) toggleFleet(*v1alpha2.EtcdMember) {
	r.fleetBusy = !r.fleetBusy
	r.logf("other clusters have all turns: %t", r.fleetBusy)
}

func (r *randomHistory) limitPVCs(*v1alpha2.EtcdMember) {
	r.storage.claimQuota = len(r.claims()) + r.rng.IntN(2)
	r.logf("quota for claims: %d", r.storage.claimQuota)
}

func (r *randomHistory) relabel(*v1alpha2.EtcdMember) {
	labels := map[string]string{"team": oneOf(r.rng, "red", "blue")}
	r.logf("labels: %v", labels)
	r.change(func(s *clusterSpec) { s.AdditionalMetadata = &v1alpha2.AdditionalMetadata{Labels: labels} })
}

func (r *randomHistory) changeRetention(*v1alpha2.EtcdMember) {
	r.logf("volumes are deleted with the cluster, and a minute after a replacement")
	r.change(func(s *clusterSpec) {
		s.Storage.PersistentVolumeClaimRetentionPolicy = nil
		s.Storage.ReplacedVolumeTTLSeconds = new(int64(60))
	})
}

func (r *randomHistory) drain(m *v1alpha2.EtcdMember) {
	r.cordonNodeOf(m)
	if r.isWhole() {
		r.deletePodOf(m)
	}
}

// loseNode destroys a node that has only m, and adds another one to its zone.
func (r *randomHistory) loseNode(m *v1alpha2.EtcdMember) {
	pod := r.findPod(m.Name)
	if pod == nil || !r.keepsData(m.Name) || !r.canLoseData(m.Name) || intent.ActiveRecovery(r.cluster()) != nil {
		return
	}
	node := r.nodeNamed(pod.Spec.NodeName)
	if node == nil || r.countNear(node, corev1.LabelHostname, r.livePods()) > 1 {
		return
	}
	r.logf("the node of %s, %s, is destroyed", m.Name, node.Name)
	r.destroyNodes(node.Name)
	r.addNode(node.Name+"x", node.Labels[corev1.LabelTopologyZone])
}

// loseQuorum destroys the data of so many voters that no quorum is left. It hits m last, which may lag behind.
func (r *randomHistory) loseQuorum(m *v1alpha2.EtcdMember) {
	if !r.isWhole() || !r.hasSnapshot() || intent.ActiveRecovery(r.cluster()) != nil || r.cluster().Spec.Recovery != nil {
		return
	}
	if r.rng.IntN(3) > 0 {
		r.isolate(m)
		r.runTurns(25)
		for range 10 {
			r.writer.write(r.world)
		}
	}
	voters := slices.Sorted(maps.Keys(r.servingVoters()))
	lost := (len(voters) + 1) / 2
	voters = append(slices.DeleteFunc(voters, func(name string) bool { return name == m.Name }), m.Name)
	r.lostClusterID = r.cluster().Status.ClusterID
	for _, name := range voters[:lost] {
		r.logf("%s loses its data", name)
		r.stopPod(name)
		if r.findPVC(name) != nil {
			r.deleteUnusedPVCOf(name)
		}
	}
	r.healNetwork(nil)
}

func (r *randomHistory) hasSnapshot() bool {
	return slices.ContainsFunc(stored[*v1alpha2.EtcdSnapshot](r.world), func(s *v1alpha2.EtcdSnapshot) bool {
		return s.Status.Artifact != nil && s.Status.Artifact.ClusterID == r.cluster().Status.ClusterID
	})
}

// downgrade upgrades first, if that can end soon.
func (r *randomHistory) downgrade(*v1alpha2.EtcdMember) {
	if r.inMemory || !r.ready() {
		return
	}
	r.logf("version: 3.7.3, and then 3.6.16")
	r.setVersion("3.7.3")
	r.within(5*time.Minute, r.ready)
	r.setVersion("3.6.16")
}
