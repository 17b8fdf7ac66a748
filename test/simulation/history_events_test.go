package simulation

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func (h *history) resize(*v1alpha2.EtcdMember) {
	n := int32(1 + h.rng.IntN(5))
	h.logf("replicas: %d", n)
	h.scale(n)
}

func (h *history) pause(*v1alpha2.EtcdMember) {
	if h.inMemory {
		return // the API rejects it
	}
	h.logf("replicas: 0")
	h.scale(0)
}

func (h *history) changeSettings(*v1alpha2.EtcdMember) {
	secret := fmt.Sprintf("registry-%d", h.rng.IntN(3))
	h.logf("new settings: %s", secret)
	h.setPullSecret(secret)
}

func (h *history) changeVersion(*v1alpha2.EtcdMember) {
	if h.inMemory {
		return
	}
	version := []string{"3.6.16", "3.7.3"}[h.rng.IntN(2)]
	h.logf("version: %s", version)
	h.setVersion(version)
}

func (h *history) requestReplacement(m *v1alpha2.EtcdMember) {
	h.logf("a replacement of %s is requested", m.Name)
	metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationReplace, "true")
	h.must(client.IgnoreNotFound(h.store.Update(h.t.Context(), m)))
}

func (h *history) toggleReconcile(*v1alpha2.EtcdMember) {
	off := h.rng.IntN(2) == 0
	h.logf("reconciliation is disabled: %t", off)
	if off {
		h.annotate(map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled})
		return
	}
	h.annotate(nil)
}

func (h *history) deletePodOf(m *v1alpha2.EtcdMember) {
	if pod := h.findPod(m.Name); pod != nil && h.keepsData(m.Name) && (!h.inMemory || h.canLoseData(m.Name)) {
		h.logf("the Pod of %s is deleted", m.Name)
		h.stopPod(m.Name)
	}
}

func (h *history) killProcess(m *v1alpha2.EtcdMember) {
	if pod := h.findPod(m.Name); pod != nil && h.kubelet.find(pod.UID) != nil {
		h.logf("the process of %s is killed", m.Name)
		h.kubelet.find(pod.UID).Stop()
	}
}

// deleteVolumeAndPod deletes the PVC and the Pod of a member.
func (h *history) deleteVolumeAndPod(m *v1alpha2.EtcdMember) {
	if h.inMemory || !h.keepsData(m.Name) || !h.canLoseData(m.Name) {
		return
	}
	h.logf("the Pod and the volume of %s are deleted", m.Name)
	h.stopPod(m.Name)
	h.deleteUnusedPVCOf(m.Name)
}

// deletePVCUnderPod deletes a PVC while the Pod continues to use it. It skips a deleted EtcdMember or node: those
// end that Pod too, so the watchdog would blame the operator for the loss of the volume.
func (h *history) deletePVCUnderPod(m *v1alpha2.EtcdMember) {
	if h.inMemory || h.isBeingDeleted(m.Name) || !h.keepsData(m.Name) || !h.canLoseData(m.Name) {
		return
	}
	if pod := h.findPod(m.Name); pod == nil || h.nodeNamed(pod.Spec.NodeName) == nil {
		return
	}
	h.logf("the claim of %s is deleted while its Pod runs", m.Name)
	disabled := h.watchdog.disabled
	h.deleteUsedPVCOf(m.Name)
	h.watchdog.disabled = disabled
}

func (h *history) wipeVolumeOf(m *v1alpha2.EtcdMember) {
	if h.inMemory || !h.keepsData(m.Name) || !h.canLoseData(m.Name) {
		return
	}
	h.logf("the volume of %s is emptied", m.Name)
	h.stopPod(m.Name)
	h.emptyVolume(m.Name)
}

func (h *history) reinstallNodeOf(m *v1alpha2.EtcdMember) {
	pod := h.findPod(m.Name)
	if h.inMemory || pod == nil || h.kubelet.find(pod.UID) == nil || !h.keepsData(m.Name) || !h.canLoseData(m.Name) {
		return
	}
	if pod.Annotations[v1alpha2.AnnotationMemberID] == "" {
		return // until the Pod has this annotation, the launcher cannot tell an emptied volume from a new one
	}
	h.logf("the node of %s is reinstalled", m.Name)
	h.kubelet.find(pod.UID).Stop()
	h.emptyVolume(m.Name)
}

func (h *history) stopPod(m string) {
	if pod := h.findPod(m); pod != nil {
		h.must(h.store.Delete(h.t.Context(), pod))
		h.kubelet.sync(h.t.Context())
	}
}

func (h *history) emptyVolume(m string) {
	claim := h.findPVC(m)
	maps.DeleteFunc(h.kubelet.markers, func(dir types.UID, _ marker) bool { return strings.HasPrefix(string(dir), string(claim.UID)) })
	h.etcd.Wipe(string(claim.UID))
}

func (h *history) deleteEtcdMember(m *v1alpha2.EtcdMember) {
	if !h.keepsData(m.Name) || h.inMemory && !h.canLoseData(m.Name) {
		return
	}
	h.logf("EtcdMember %s is deleted", m.Name)
	h.watchdog.membersDeleted = true
	h.must(h.store.Delete(h.t.Context(), m))
	h.collectGarbage(h.t.Context())
	h.kubelet.sync(h.t.Context()) // ends the process together with its Pod
}

func (h *history) recreateNodeObject(*v1alpha2.EtcdMember) {
	node := &h.nodes()[0]
	h.logf("the Node object is deleted and created again")
	h.must(h.store.Delete(h.t.Context(), node))
	for range 5 {
		h.turn()
	}
	node.ResourceVersion = ""
	h.must(h.store.Create(h.t.Context(), node))
}

func (h *history) cordonNodeOf(m *v1alpha2.EtcdMember) {
	if pod := h.findPod(m.Name); pod != nil && pod.Spec.NodeName != "" {
		h.logf("the node of %s, %s, is cordoned", m.Name, pod.Spec.NodeName)
		h.cordon(pod.Spec.NodeName, true)
	}
}

func (h *history) uncordonNodes(*v1alpha2.EtcdMember) {
	h.logf("all nodes are uncordoned")
	h.uncordonAll()
}

func (h *history) fillNodes(*v1alpha2.EtcdMember) {
	h.kubelet.room = h.rng.IntN(3)
	h.logf("Pods that fit on a node: %d; 0 means any number", h.kubelet.room)
}

func (h *history) failWrite(*v1alpha2.EtcdMember) {
	kind := []faultKind{crashBefore, crashAfter, conflict, lostAnswer}[h.rng.IntN(4)]
	h.faults.planned, h.faults.armed, h.faults.happened = fault{kind, h.faults.writes + 1 + h.rng.IntN(4)}, true, false
	h.logf("soon: %s", h.faults.planned)
}

func (h *history) restartOperator(*v1alpha2.EtcdMember) {
	h.logf("the operator restarts")
	h.startOperator()
}

func (h *history) addSecondOperator(*v1alpha2.EtcdMember) {
	h.logf("the operator hangs, and another one takes over")
	h.startSecondOperator()
}

func (h *history) hideFromOperator(m *v1alpha2.EtcdMember) {
	url, hidden := observe.ClientURL(m), h.rng.IntN(2) == 0
	h.logf("the operator can reach %s: %t", m.Name, !hidden)
	h.etcd.Hide(url, hidden)
	h.hiddenURLs = append(h.hiddenURLs, url)
}

func (h *history) isolate(m *v1alpha2.EtcdMember) {
	h.logf("%s is disconnected from all other members", m.Name)
	for _, o := range h.members() {
		if o.Name != m.Name {
			h.etcd.Cut(m.Spec.PeerURL, o.Spec.PeerURL)
		}
	}
}

func (h *history) healNetwork(*v1alpha2.EtcdMember) {
	h.logf("the network works again")
	h.etcd.Heal()
	if h.tls != nil {
		h.tls.cutPairs = nil
		h.tls.cutConnections()
	}
}

func (h *history) rejectKind(*v1alpha2.EtcdMember) {
	kind := []string{"nothing", "Pod", "PersistentVolumeClaim", "EtcdMember", "PodDisruptionBudget"}[h.rng.IntN(5)]
	h.logf("objects of this kind are rejected from now on: %s", kind)
	h.validate = func(o client.Object) error {
		if strings.HasSuffix(fmt.Sprintf("%T", o), "."+kind) {
			return apierrors.NewForbidden(schema.GroupResource{Resource: kind}, o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
}

func (h *history) advanceOneHour(*v1alpha2.EtcdMember) {
	h.logf("an hour passes")
	h.jump(time.Hour)
}
