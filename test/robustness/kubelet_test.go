//go:build robustness

package robustness

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// kubelet does the work of the scheduler, the volume controller, the garbage collector and all kubelets for one world, that is, for one
// etcd cluster under test.
type kubelet struct {
	w *world

	mu      sync.Mutex
	pods    map[types.UID]*podRunner
	claims  map[string]*corev1.PersistentVolumeClaim // by name
	volumes map[types.UID]*volume                    // by UID of the PVC
	nodes   []*node
	faults  nodeFaults
}

// nodeFaults are the current faults of nodes.
type nodeFaults struct {
	imageGone     bool            // no image can be pulled
	unschedulable bool            // no node accepts Pods
	heldPods      map[string]bool // Pods whose containers do not start

	ailments map[string]ailment // by node
}

// node is a machine. If it is off, its processes end immediately, and their status is not reported.
type node struct {
	name string
	off  bool
}

// volume is the data behind a PVC.
type volume struct {
	claim types.UID
	name  string // of the PersistentVolume
	node  string // that has the data
	dir   string
}

const nobodyUser = 65532

func newKubelet(w *world, nodes int) *kubelet {
	k := &kubelet{
		w: w, pods: map[types.UID]*podRunner{}, claims: map[string]*corev1.PersistentVolumeClaim{}, volumes: map[types.UID]*volume{},
		faults: nodeFaults{heldPods: map[string]bool{}, ailments: map[string]ailment{}},
	}
	for i := range nodes {
		k.nodes = append(k.nodes, &node{name: fmt.Sprintf("%s-n%d", w.ns, i+1)})
	}
	return k
}

// start creates the nodes, and starts the loop that lets deleted PVCs go once no Pod uses them.
func (k *kubelet) start(ctx context.Context) error {
	for _, n := range k.nodes {
		if err := k.addNode(ctx, n.name); err != nil {
			return err
		}
	}
	go k.releasePVCs(ctx)
	return nil
}

// addNode creates the object of a node.
func (k *kubelet) addNode(ctx context.Context, name string) error {
	o := nodeObject(name)
	if err := k.w.h.kube.Create(ctx, o); err != nil {
		return fmt.Errorf("create Node: %w", err)
	}
	// The API server adds a taint to new nodes. The controller that removes it does not run here.
	if err := patch(ctx, k.w.h.kube, o, map[string]any{"spec": map[string]any{"taints": nil}}); err != nil {
		return fmt.Errorf("remove taints: %w", err)
	}
	return k.setNodeReady(ctx, name, corev1.ConditionTrue)
}

func (k *kubelet) setNodeReady(ctx context.Context, name string, status corev1.ConditionStatus) error {
	now := metav1.Now()
	condition := corev1.NodeCondition{
		Type: corev1.NodeReady, Status: status, Reason: "KubeletReady", LastTransitionTime: now, LastHeartbeatTime: now,
	}
	o := &corev1.Node{Name: name}
	return patchStatus(ctx, k.w.h.kube, o, map[string]any{"conditions": []corev1.NodeCondition{condition}})
}

// podSeen starts a runner for a new Pod, and passes changes to it.
func (k *kubelet) podSeen(pod *corev1.Pod, gone bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if resource.IsStartupCheck(pod) {
		if !gone && pod.Status.Phase != corev1.PodSucceeded {
			go k.completeStartupCheck(pod)
		}
		return
	}
	if resource.IsRecoveryPod(pod) {
		return // No fault consents to a recovery, so the Pods that would read volumes for its preview stay pending.
	}
	r := k.pods[pod.UID]
	if r == nil && !gone {
		r = newRunner(k, pod)
		k.pods[pod.UID] = r
		go r.runPod(k.w.ctx)
	}
	if r != nil {
		r.update(pod, gone)
	}
}

// completeStartupCheck lets every startup check succeed. The faults are only for members.
func (k *kubelet) completeStartupCheck(pod *corev1.Pod) {
	end := corev1.ContainerStatus{
		Name: memberpod.StartupCheckContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "Completed"}},
	}
	status := map[string]any{"phase": corev1.PodSucceeded, "containerStatuses": []corev1.ContainerStatus{end}}
	o := &corev1.Pod{Namespace: pod.Namespace, Name: pod.Name}
	if err := patchStatus(k.w.ctx, k.w.h.kube, o, status); err != nil {
		k.w.logf("complete the startup check in Pod %s: %v", pod.Name, err)
	}
}

func (k *kubelet) forget(r *podRunner) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.pods, r.uid)
}

// all returns the runners of all Pods, sorted by name.
func (k *kubelet) all() []*podRunner {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.SortedFunc(maps.Values(k.pods), func(a, b *podRunner) int {
		switch {
		case a.name < b.name:
			return -1
		case a.name > b.name:
			return 1
		}
		return a.createdAt.Compare(b.createdAt)
	})
}

// resolve returns the address of the newest Pod with this name.
func (k *kubelet) resolve(host, subdomain string) (net.IP, bool) {
	var newest *podRunner
	for _, r := range k.all() {
		pod, address := r.currentPod(), r.address()
		if pod.Spec.Hostname == host && pod.Spec.Subdomain == subdomain && address != "" && !r.isGone() {
			if newest == nil || r.createdAt.After(newest.createdAt) {
				newest = r
			}
		}
	}
	if newest == nil {
		return nil, false
	}
	return net.ParseIP(newest.address()), true
}

// setFault changes the current faults of nodes.
func (k *kubelet) setFault(f func(*nodeFaults)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	f(&k.faults)
}

func (k *kubelet) isImageGone() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.faults.imageGone
}

func (k *kubelet) isHeld(pod string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.faults.heldPods[pod]
}

func (k *kubelet) isOff(name string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.ContainsFunc(k.nodes, func(n *node) bool { return n.name == name && n.off })
}

func (k *kubelet) switchNode(name string, off bool) {
	k.mu.Lock()
	for _, n := range k.nodes {
		if n.name == name {
			n.off = off
		}
	}
	k.mu.Unlock()
	for _, r := range k.all() {
		if off && r.node() == name {
			r.signal(syscall.SIGKILL)
		}
	}
}

// provision returns the volume of a PVC. If there is none, it creates one on the node, and binds the claim to it.
func (k *kubelet) provision(ctx context.Context, claimName, nodeName string) (*volume, error) {
	k.mu.Lock()
	claim := k.claims[claimName]
	if claim == nil {
		k.mu.Unlock()
		return nil, fmt.Errorf("the claim %s does not exist", claimName)
	}
	if v := k.volumes[claim.UID]; v != nil {
		k.mu.Unlock()
		return v, nil
	}
	v := &volume{claim: claim.UID, name: "pv-" + string(claim.UID), node: nodeName, dir: workDir + "/volumes/" + string(claim.UID)}
	k.mu.Unlock()
	if err := makeVolume(v.dir); err != nil {
		return nil, err
	}
	if err := k.w.h.kube.Create(ctx, persistentVolume(v, claim)); client.IgnoreAlreadyExists(err) != nil {
		return nil, fmt.Errorf("create PersistentVolume: %w", err)
	}
	bound := &corev1.PersistentVolumeClaim{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID}
	binding := map[string]any{"metadata": map[string]any{"uid": claim.UID}, "spec": map[string]any{"volumeName": v.name}}
	if err := patch(ctx, k.w.h.kube, bound, binding); err != nil {
		return nil, fmt.Errorf("bind claim: %w", err)
	}
	if err := patchStatus(ctx, k.w.h.kube, bound, map[string]any{
		"phase": corev1.ClaimBound, "capacity": claim.Spec.Resources.Requests,
	}); err != nil {
		return nil, fmt.Errorf("bind claim: %w", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.volumes[claim.UID] = v
	return v, nil
}

func makeVolume(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := os.Chown(dir, nobodyUser, nobodyUser); err != nil {
		return err
	}
	return os.Chmod(dir, 0o2775)
}

func persistentVolume(v *volume, claim *corev1.PersistentVolumeClaim) *corev1.PersistentVolume {
	return &corev1.PersistentVolume{
		Name: v.name,
		Spec: corev1.PersistentVolumeSpec{
			Capacity:               claim.Spec.Resources.Requests,
			AccessModes:            claim.Spec.AccessModes,
			PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: v.dir}},
			ClaimRef: &corev1.ObjectReference{
				APIVersion: "v1", Kind: "PersistentVolumeClaim", Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID,
			},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
				MatchExpressions: []corev1.NodeSelectorRequirement{{
					Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{v.node},
				}},
			}}}},
		},
	}
}

func (k *kubelet) claimSeen(claim *corev1.PersistentVolumeClaim, gone bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !gone {
		k.claims[claim.Name] = claim
		return
	}
	if last := k.claims[claim.Name]; last != nil && last.UID == claim.UID {
		delete(k.claims, claim.Name)
	}
	if v := k.volumes[claim.UID]; v != nil {
		delete(k.volumes, claim.UID)
		go k.deleteVolume(v)
	}
}

// deleteVolume deletes the volume of a deleted PVC.
func (k *kubelet) deleteVolume(v *volume) {
	o := &corev1.PersistentVolume{Name: v.name}
	ctx := k.w.ctx
	_ = k.w.h.kube.Delete(ctx, o)
	_ = patch(ctx, k.w.h.kube, o, map[string]any{"metadata": map[string]any{"finalizers": nil}})
	_ = os.RemoveAll(v.dir)
}

// releasePVCs removes the finalizers of deleted PVCs that no Pod uses.
func (k *kubelet) releasePVCs(ctx context.Context) {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		k.mu.Lock()
		var going []*corev1.PersistentVolumeClaim
		for _, c := range k.claims {
			if c.DeletionTimestamp != nil && len(c.Finalizers) > 0 && !k.inUse(c.Name) {
				going = append(going, c)
			}
		}
		k.mu.Unlock()
		for _, c := range going {
			o := &corev1.PersistentVolumeClaim{Namespace: c.Namespace, Name: c.Name}
			_ = patch(ctx, k.w.h.kube, o, map[string]any{"metadata": map[string]any{"uid": c.UID, "finalizers": nil}})
		}
	}
}

func (k *kubelet) inUse(claim string) bool {
	for _, r := range k.pods {
		pod := r.currentPod()
		for _, v := range pod.Spec.Volumes {
			if v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim && !r.isGone() && pod.Spec.NodeName != "" {
				return true
			}
		}
	}
	return false
}

// deleteOwnedPods deletes the Pods of a deleted owner, as the garbage collector does.
func (k *kubelet) deleteOwnedPods(owner types.UID) {
	for _, r := range k.all() {
		if pod := r.currentPod(); identity.ControlledBy(pod, owner) && pod.DeletionTimestamp == nil {
			_ = k.w.h.kube.Delete(k.w.ctx, pod, client.Preconditions{UID: &pod.UID})
		}
	}
}
