//go:build bench

package bench

import (
	"fmt"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// timeline records what changes in a namespace, to show where the seconds of an operation go. It watches, because Kubernetes' own
// times are whole seconds.
type timeline struct {
	mu      sync.Mutex
	last    map[string]string
	changes []stateChange
}

type stateChange struct {
	at   time.Time
	text string
}

func watchTimeline(t *testing.T, b *bed.Bed, namespace string) *timeline {
	line := &timeline{last: map[string]string{}}
	for _, list := range []client.ObjectList{&v1alpha2.EtcdClusterList{}, &corev1.PodList{}, &corev1.PersistentVolumeClaimList{}} {
		w, err := b.Client.(client.WithWatch).Watch(t.Context(), list, client.InNamespace(namespace))
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			defer w.Stop()
			for e := range w.ResultChan() {
				line.record(e)
			}
		}()
	}
	return line
}

func (l *timeline) record(e watch.Event) {
	var name, state string
	switch o := e.Object.(type) {
	case *v1alpha2.EtcdCluster:
		if ready := meta.FindStatusCondition(o.Status.Conditions, v1alpha2.ConditionReady); ready != nil {
			name, state = "operator", ready.Message
		}
	case *corev1.Pod:
		name, state = "Pod "+o.Name, podStage(o)
	case *corev1.PersistentVolumeClaim:
		name, state = "volume "+o.Name, string(o.Status.Phase)
	}
	if e.Type == watch.Deleted {
		state = "gone"
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last[name] != state {
		l.last[name], l.changes = state, append(l.changes, stateChange{time.Now(), name + ": " + state})
	}
}

func podStage(p *corev1.Pod) string {
	containers := p.Status.ContainerStatuses
	switch {
	case p.DeletionTimestamp != nil:
		return "deleted, " + string(p.Status.Phase)
	case len(p.Spec.SchedulingGates) > 0:
		return "gated"
	case p.Spec.NodeName == "":
		return "waits for a node"
	case p.Status.PodIP == "" || len(containers) == 0:
		return "scheduled"
	case containers[0].Ready:
		return "ready"
	case containers[0].State.Running != nil:
		return "running"
	}
	for _, c := range p.Status.InitContainerStatuses {
		if c.State.Running != nil {
			return "runs " + c.Name
		}
	}
	return "has an address, and etcd does not run"
}

// show prints each change since began, with the time since then and since the previous change.
func (l *timeline) show(began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	previous := began
	for _, c := range l.changes {
		if c.at.After(began) {
			fmt.Printf("    %6.2f %+6.2f  %s\n", c.at.Sub(began).Seconds(), c.at.Sub(previous).Seconds(), c.text)
			previous = c.at
		}
	}
}
