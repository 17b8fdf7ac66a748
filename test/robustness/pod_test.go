//go:build robustness

package robustness

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// podRunner runs one Pod as a kubelet would. If the Pod is deleted by force, its process continues for a while, because a kubelet would
// notice the deletion late.
type podRunner struct {
	k         *kubelet
	uid       types.UID
	name      string
	createdAt time.Time

	mu      sync.Mutex
	pod     *corev1.Pod
	gone    bool // the object is deleted
	changed chan struct{}

	network *podNetwork
	root    string // root file system of its containers
	dataDir string // directory of its data volume
	mounted bool

	etcd      *clientv3.Client // client for only this member
	current   *process
	reportOOM bool // report the next end by a signal as OOMKilled
	status    corev1.ContainerStatus
	podReady  bool
}

func newRunner(k *kubelet, pod *corev1.Pod) *podRunner {
	return &podRunner{
		k: k, uid: pod.UID, name: pod.Name, createdAt: time.Now(), pod: pod, changed: make(chan struct{}, 1),
		root:   workDir + "/pods/" + string(pod.UID),
		status: corev1.ContainerStatus{Name: "etcd"},
	}
}

func (r *podRunner) update(pod *corev1.Pod, gone bool) {
	r.mu.Lock()
	r.pod, r.gone = pod, r.gone || gone
	r.mu.Unlock()
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

func (r *podRunner) currentPod() *corev1.Pod {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.pod
}

func (r *podRunner) isGone() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.gone
}

func (r *podRunner) isEnding() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.gone || r.pod.DeletionTimestamp != nil
}

func (r *podRunner) node() string { return r.currentPod().Spec.NodeName }

func (r *podRunner) address() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.network == nil {
		return ""
	}
	return r.network.ip
}

func (r *podRunner) process() *process {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current
}

// isRunning reports whether a process of the Pod runs.
func (r *podRunner) isRunning() bool {
	p := r.process()
	return p != nil && !p.hasEnded()
}

// ranRecently reports whether a member runs, or ran in the last 10 s. An operator that acts now may have seen it running.
func (k *kubelet) ranRecently(member string) bool {
	return slices.ContainsFunc(k.all(), func(r *podRunner) bool {
		p := r.process()
		return r.name == member && p != nil && (!p.hasEnded() || time.Since(p.end) < 10*time.Second)
	})
}

func (r *podRunner) isReady() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.podReady
}

// signal sends a signal to the process, if there is one. SIGTERM goes only to the main process. Other signals also reach etcd if it runs
// next to the launcher, because the kernel sends them to all processes of a container.
func (r *podRunner) signal(s syscall.Signal) {
	p := r.process()
	switch {
	case p == nil || p.hasEnded():
	case s == syscall.SIGTERM:
		_ = p.cmd.Process.Signal(s)
	default:
		_ = syscall.Kill(-p.cmd.Process.Pid, s)
		if tracer := p.tracer.Load(); tracer != nil && s == syscall.SIGKILL {
			_ = tracer.Kill() // strace would delay the end too
		}
	}
}

// runPod runs the Pod from scheduling to deletion.
func (r *podRunner) runPod(ctx context.Context) {
	defer r.k.forget(r)
	if !r.schedule(ctx) {
		return
	}
	err := r.prepare(ctx)
	if err != nil {
		r.k.w.logf("kubelet: prepare %s: %v", r.name, err)
	}
	if err == nil && !r.isEnding() {
		r.runContainer(ctx)
	}
	r.finish(ctx)
}

// wait waits for d or for a change of the Pod. It returns false if ctx has ended.
func (r *podRunner) wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-r.changed:
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// schedule waits until the Pod has no gates and a node accepts it. It returns false if the Pod is deleted before that.
func (r *podRunner) schedule(ctx context.Context) bool {
	reported := false
	for r.node() == "" {
		if r.isGone() {
			return false
		}
		pod := r.currentPod()
		name, fits := r.k.chooseNode(pod)
		switch {
		case len(pod.Spec.SchedulingGates) > 0:
		case fits:
			r.bind(ctx, pod, name)
		case !reported:
			reported = true
			r.writeStatus(ctx, corev1.PodPending, []corev1.PodCondition{{
				Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable,
				Message: "no node accepts the Pod", LastTransitionTime: metav1.Now(),
			}})
		}
		if r.node() == "" && !r.wait(ctx, 300*time.Millisecond) {
			return false
		}
	}
	return true
}

// bind assigns the Pod to a node, and waits until the watch reports that.
func (r *podRunner) bind(ctx context.Context, pod *corev1.Pod, name string) {
	binding := &corev1.Binding{
		Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID,
		Target: corev1.ObjectReference{Kind: "Node", Name: name},
	}
	if err := r.k.w.h.kube.SubResource("binding").Create(ctx, pod.DeepCopy(), binding); err != nil {
		return
	}
	for r.node() == "" && !r.isGone() && r.wait(ctx, 50*time.Millisecond) {
		continue
	}
}

// prepare creates the volumes, the network and the file system, and runs the init containers.
func (r *podRunner) prepare(ctx context.Context) error {
	for {
		err := errors.Join(r.attachVolume(ctx), r.projectVolumes(ctx))
		if err == nil {
			break
		}
		if !r.wait(ctx, 200*time.Millisecond) || r.isEnding() {
			return err
		}
	}
	for r.k.isImageGone() {
		r.status.State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "not found"}}
		r.reportStatus(ctx)
		if !r.wait(ctx, 300*time.Millisecond) || r.isEnding() {
			return errors.New("the Pod ended while its image was missing")
		}
	}
	if err := r.createFileSystem(); err != nil {
		return err
	}
	net, err := newPodNetwork()
	if err != nil {
		return err
	}
	r.mu.Lock()
	r.network = net
	r.mu.Unlock()
	return r.runInitContainers()
}

// attachVolume sets the directory of the data volume.
func (r *podRunner) attachVolume(ctx context.Context) error {
	pod := r.currentPod()
	for _, v := range pod.Spec.Volumes {
		if v.Name != "data" {
			continue
		}
		if v.PersistentVolumeClaim == nil {
			r.dataDir = r.root + "-memory"
			return makeVolume(r.dataDir)
		}
		volume, err := r.k.provision(ctx, v.PersistentVolumeClaim.ClaimName, pod.Spec.NodeName)
		if err != nil {
			return err
		}
		r.dataDir = volume.dir
	}
	return nil
}

// finish ends the process and deletes the Pod object.
func (r *podRunner) finish(ctx context.Context) {
	for !r.isEnding() {
		if !r.wait(ctx, time.Second) {
			return
		}
	}
	if r.isGone() {
		// The object was deleted by force, so the process continues to run for a while.
		time.Sleep(time.Duration(rand.IntN(1500)) * time.Millisecond)
	} else {
		r.mu.Lock()
		r.podReady = false
		r.mu.Unlock()
		r.stop(ctx)
	}
	if p := r.process(); p != nil {
		r.signal(syscall.SIGKILL)
		<-p.ended
	}
	if !r.isGone() && !r.k.isOff(r.node()) {
		_ = r.k.w.h.kube.Delete(ctx, r.currentPod(), client.GracePeriodSeconds(0), client.Preconditions{UID: &r.uid})
	}
	for r.k.isOff(r.node()) && !r.isGone() { // its status is not reported
		if !r.wait(ctx, time.Second) {
			return
		}
	}
	r.cleanUp()
}

// stop sends SIGTERM, and waits for the grace period at most.
func (r *podRunner) stop(ctx context.Context) {
	p := r.process()
	if p == nil || p.hasEnded() {
		return
	}
	r.signal(syscall.SIGTERM)
	deadline := time.After(time.Duration(ptr.Deref(r.currentPod().DeletionGracePeriodSeconds, 30)) * time.Second)
	for {
		select {
		case <-p.ended:
			return
		case <-deadline:
			return
		case <-ctx.Done():
			return
		case <-r.changed:
			if r.isGone() {
				return
			}
		}
	}
}

func (r *podRunner) cleanUp() {
	if r.mounted {
		_ = syscall.Unmount(r.root+"/var/lib/etcd", syscall.MNT_DETACH)
		_ = syscall.Unmount(r.root+"/proc", syscall.MNT_DETACH)
	}
	_ = os.RemoveAll(r.root)
	_ = os.RemoveAll(r.root + "-memory")
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.network != nil {
		_ = r.network.close()
	}
	if r.etcd != nil {
		_ = r.etcd.Close()
		r.etcd = nil
	}
}
