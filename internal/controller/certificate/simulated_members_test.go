package certificate

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// startMembers creates and starts the EtcdMembers, as the cluster controller does once status.tls has the CAs to trust.
func (w *world) startMembers() {
	w.t.Helper()
	c := w.cluster()
	if !intent.HasReachedTLSStage(c) {
		w.t.Fatalf("the certificates are not ready: %+v", c.Status.TLS)
	}
	for n := range c.Status.LastOrdinal {
		kubetest.Must(w.t, w.store.Create(w.t.Context(), resource.Member(c, resource.MemberIntent{Ordinal: n + 1, InitialMember: true})))
	}
	for _, name := range w.memberNames() {
		w.startPod(name)
	}
	w.change(func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "c1" })
	w.restarts = 0
}

// addMember creates one more EtcdMember.
func (w *world) addMember() {
	w.t.Helper()
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Status.LastOrdinal++
		c.Status.InitialMembers = append(c.Status.InitialMembers, identity.MemberName(c.Name, c.UID, c.Status.LastOrdinal))
	})
	c := w.cluster()
	kubetest.Must(w.t, w.store.Create(w.t.Context(), resource.Member(c, resource.MemberIntent{Ordinal: c.Status.LastOrdinal})))
}

func (w *world) memberNamed(name string) *v1alpha2.EtcdMember {
	w.t.Helper()
	m := &v1alpha2.EtcdMember{}
	kubetest.Must(w.t, w.store.Get(w.t.Context(), types.NamespacedName{Namespace: demo.Namespace, Name: name}, m))
	return m
}

// startPod creates or replaces the Pod of a member. The member runs with the certificates and CAs that exist now.
func (w *world) startPod(name string) {
	w.t.Helper()
	w.stopPod(name)
	m := w.memberNamed(name)
	pod := resource.Pod(m, resource.PodIntent{VolumeUID: "v"})
	pod.UID = types.UID(fmt.Sprintf("%s-%d", name, w.restarts))
	pod.Status.Phase = corev1.PodRunning
	kubetest.Must(w.t, w.store.Create(w.t.Context(), pod))
	p := &process{trusts: map[identity.Plane]pki.Bundle{}, shows: map[identity.Plane]pki.Material{}, mounts: map[identity.Plane]string{}}
	for _, kind := range bothPlanes {
		hash, secured := memberpod.PodTrust(pod, demo.Name, kind)
		if !secured {
			continue
		}
		p.mounts[kind] = identity.LeafName(name, kind)
		p.shows[kind] = w.certificateIn(p.mounts[kind]).material
		if hash != "" {
			trust := &corev1.ConfigMap{}
			key := types.NamespacedName{Namespace: demo.Namespace, Name: identity.TrustName(demo.Name, kind, hash)}
			kubetest.Must(w.t, w.store.Get(w.t.Context(), key, trust))
			bundle, err := pki.ParseBundle([]byte(trust.Data["ca.crt"]))
			kubetest.Must(w.t, err)
			p.trusts[kind] = bundle
		}
	}
	w.running[name] = p
	w.restarts++
	w.mustAccept()
}

func (w *world) stopPod(name string) {
	w.t.Helper()
	pod := &corev1.Pod{Namespace: demo.Namespace, Name: name}
	kubetest.Must(w.t, client.IgnoreNotFound(w.store.Delete(w.t.Context(), pod)))
	delete(w.running, name)
}

// updatePods simulates kubelets: from now on, members and applications show in TLS handshakes the certificates that their Secrets contain.
func (w *world) updatePods() (updated bool) {
	w.t.Helper()
	for _, p := range w.running {
		for kind := range p.shows {
			now := readCertificateSecret(w.secret(p.mounts[kind]))
			if now.usable && !now.holds(p.shows[kind].Leaf()) {
				p.shows[kind], updated = now.material, true
			}
		}
	}
	w.mustAccept()
	return w.updateApplications() || updated
}

// restartOutdated simulates the cluster controller: it restarts the first member whose settings differ from those in the EtcdCluster. It
// restarts all such members if status.tls.peer.atOnce says that they have to restart together.
func (w *world) restartOutdated() (restarted bool) {
	w.t.Helper()
	c := w.cluster()
	together := c.Status.TLS != nil && c.Status.TLS.Peer != nil && c.Status.TLS.Peer.AtOnce
	for _, name := range slices.Sorted(maps.Keys(w.running)) {
		m := w.memberNamed(name)
		wanted := intent.DesiredPeerURL(c, name)
		if d := intent.Differences(c, m, false); len(d.Restart) == 0 && wanted == m.Spec.PeerURL {
			continue
		}
		intent.UpdateForRestart(c, m, wanted, false)
		kubetest.Must(w.t, w.store.Update(w.t.Context(), m))
		w.startPod(name)
		if restarted = true; !together {
			break
		}
	}
	return restarted
}

// tlsState returns all certificates of members and of the operator, those that members show, and the published CA bundles.
func (w *world) tlsState() map[string]string {
	w.t.Helper()
	all := map[string]string{"operator": w.certificateIn("demo-operator-tls").material.String()}
	for _, kind := range bothPlanes {
		all[string(kind)+" presented"] = fmt.Sprint(w.serials(kind))
		for _, name := range w.memberNames() {
			all[identity.LeafName(name, kind)] = w.certificateIn(identity.LeafName(name, kind)).material.String()
		}
	}
	all["client"], all["peer"] = w.cluster().Status.TLS.Client.Bundle, w.cluster().Status.TLS.Peer.Bundle
	return all
}
