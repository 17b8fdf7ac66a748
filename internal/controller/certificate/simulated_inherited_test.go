package certificate

import (
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// inherit makes w a running cluster that version 0.5 of the operator created: its Pods mount the Secrets of the user or of cert-manager,
// and no object has the labels of this operator. The take-over by this operator is in the phase Preparing.
func (w *world) inherit() {
	w.t.Helper()
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Status.ClusterID = "c1"
		c.Status.TakeOver = &v1alpha2.TakeOverStatus{Phase: v1alpha2.TakeOverPreparing}
	})
	for _, name := range w.memberNames() {
		w.startInherited(name)
	}
	w.clientTrust = w.running[w.memberNames()[0]].trusts[identity.ClientPlane]
}

// startInherited starts a Pod as version 0.5 does.
func (w *world) startInherited(name string) {
	w.t.Helper()
	pod := &corev1.Pod{
		Namespace: demo.Namespace, Name: name, UID: types.UID("inherited " + name),
		Spec:   corev1.PodSpec{Containers: []corev1.Container{{Name: memberpod.EtcdContainer, Command: []string{"etcd"}}}},
		Status: corev1.PodStatus{Phase: corev1.PodRunning},
	}
	p := &process{trusts: map[identity.Plane]pki.Bundle{}, shows: map[identity.Plane]pki.Material{}, mounts: map[identity.Plane]string{}}
	etcd := &pod.Spec.Containers[0]
	for _, kind := range bothPlanes {
		secured, mutual := intent.WantsTLS(w.cluster(), kind)
		if !secured {
			continue
		}
		source := w.sourceSecret(kind)
		p.mounts[kind] = source
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{
			Name:   "tls-" + string(kind),
			Secret: &corev1.SecretVolumeSource{SecretName: source},
		})
		m, err := pki.ParsePair(source, w.secret(source).Data)
		kubetest.Must(w.t, err)
		if p.shows[kind] = m; mutual {
			p.trusts[kind] = m.Bundle
		}
		if kind == identity.PeerPlane {
			etcd.Command = append(etcd.Command, "--listen-peer-urls=https://0.0.0.0:2380", "--peer-cert-file=tls.crt")
		} else {
			etcd.Command = append(etcd.Command, "--cert-file=tls.crt")
		}
	}
	kubetest.Must(w.t, w.store.Create(w.t.Context(), pod))
	w.running[name] = p
}

// convert completes the take-over, as the controllers of clusters and members do once the certificates are ready.
func (w *world) convert() {
	w.t.Helper()
	c := w.cluster()
	if !intent.HasReachedTLSStage(c) {
		w.t.Fatalf("the certificates are not ready: %+v", c.Status)
	}
	for n := range c.Status.LastOrdinal {
		kubetest.Must(w.t, w.store.Create(w.t.Context(), resource.Member(c, resource.MemberIntent{Ordinal: n + 1, InitialMember: true})))
	}
	for _, name := range w.memberNames() {
		m, pod := w.memberNamed(name), &corev1.Pod{}
		kubetest.Must(w.t, w.store.Get(w.t.Context(), types.NamespacedName{Namespace: demo.Namespace, Name: name}, pod))
		pod.Labels = resource.Pod(m, resource.PodIntent{VolumeUID: "v"}).Labels
		memberpod.RecordTrust(m, pod)
		kubetest.Must(w.t, w.store.Update(w.t.Context(), pod))
	}
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Status.TakeOver.Phase = v1alpha2.TakeOverComplete
		c.Status.Conditions = append(c.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionTrue})
	})
}

// takeOver runs the whole take-over, and checks that it changes nothing for the members.
func (w *world) takeOver() {
	w.t.Helper()
	w.settle()
	w.convert()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	w.mustHaveCopies()
	if w.restarts > 0 {
		w.t.Errorf("%d restarts", w.restarts)
	}
}

// mustHaveCopies checks that all members have copies of the certificates in the Secrets of the user or cert-manager.
func (w *world) mustHaveCopies() {
	w.t.Helper()
	for _, kind := range bothPlanes {
		source := w.sourceSecret(kind)
		for _, name := range w.memberNames() {
			if source != "" && !w.certificateIn(identity.LeafName(name, kind)).holds(w.certificateIn(source).material.Leaf()) {
				w.t.Errorf("%s has another certificate than Secret %s", identity.LeafName(name, kind), source)
			}
		}
	}
}

// sourceSecret returns the Secret with the certificate that all members share on a plane (client or peer connections). It is empty
// if they do not use TLS there.
func (w *world) sourceSecret(kind identity.Plane) string {
	w.t.Helper()
	source, _ := referencesOn(w.cluster(), kind)
	for _, o := range desiredCertificates(w.cluster(), kind) {
		if !o.operator {
			source = append(source, o.secretReference)
		}
	}
	if len(source) == 0 {
		return ""
	}
	return source[0].name
}

// mustConnectRestarted checks that each member that this operator has restarted and every other member accept each other's certificates.
func (w *world) mustConnectRestarted() {
	w.t.Helper()
	accepts := func(p, other *process) bool {
		chain := other.shows[identity.PeerPlane].Chain
		return len(pki.TrustedBy(chain, p.trusts[identity.PeerPlane], pki.PeerUsages(), w.clock.Now())) > 0
	}
	for name, p := range w.running {
		for other, q := range w.running {
			if p.mounts[identity.PeerPlane] == identity.LeafName(name, identity.PeerPlane) && (!accepts(p, q) || !accepts(q, p)) {
				w.t.Errorf("the restarted member %s and member %s do not both accept the certificate of the other", name, other)
			}
		}
	}
}

func (w *world) readyCondition() metav1.Condition {
	w.t.Helper()
	return *meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionTLSReady)
}

// restartAll restarts all members one at a time, for a reason that has nothing to do with certificates.
func (w *world) restartAll() {
	w.t.Helper()
	for _, name := range slices.Sorted(maps.Keys(w.running)) {
		w.startPod(name)
		w.runAll()
	}
}

// mustTrustInSecrets checks that a Pod of version 0.5 would work with the Secrets of the members. Such a Pod reads its CAs from ca.crt
// of the Secret, so ca.crt must hold the CAs that status.tls publishes.
func mustTrustInSecrets(t *testing.T, w *world) {
	t.Helper()
	for name, p := range w.running {
		for kind := range p.shows {
			stored := w.certificateIn(identity.LeafName(name, kind))
			if published := w.cluster().Status.TLS; stored.material.Bundle.Hash() != intent.BundleOf(w.cluster(), kind) {
				t.Errorf("ca.crt of Secret %s has %v, but members trust %+v", stored.secret.Name, stored.material.Bundle.Fingerprints(), published)
			}
		}
	}
}
