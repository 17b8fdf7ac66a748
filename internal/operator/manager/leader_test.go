package manager

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// candidate is a manager that has not been elected yet.
type candidate struct {
	manager.Manager
	api     client.Client
	elected chan struct{}
	added   manager.Runnable
}

func (c *candidate) GetClient() client.Client     { return c.api }
func (c *candidate) Elected() <-chan struct{}     { return c.elected }
func (c *candidate) Add(r manager.Runnable) error { c.added = r; return nil }

// TestOnlyTheLeaderIsLabelled starts with a Pod that still has the label of the leader. That happens when a process
// loses the leadership: it exits, and its container starts again in the same Pod.
func TestOnlyTheLeaderIsLabelled(t *testing.T) {
	pod := &corev1.Pod{}
	pod.Namespace, pod.Name, pod.Labels = "system", "operator-a", map[string]string{leaderLabel: "true"}
	c := &candidate{api: kubetest.NewClient(pod), elected: make(chan struct{})}
	if err := labelLeader(c, Options{PodNamespace: pod.Namespace, PodName: pod.Name, LeaderElect: true}); err != nil {
		t.Fatal(err)
	}
	if r, ok := c.added.(manager.LeaderElectionRunnable); !ok || r.NeedLeaderElection() {
		t.Fatal("the function runs only on the leader, so the label of a former leader would stay")
	}
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- c.added.Start(ctx) }()
	await := func(want string) {
		t.Helper()
		for ctx.Err() == nil {
			if err := c.api.Get(ctx, client.ObjectKeyFromObject(pod), pod); err == nil && pod.Labels[leaderLabel] == want {
				return
			}
		}
		t.Errorf("the label is %q, want %q", pod.Labels[leaderLabel], want)
	}
	await("")
	close(c.elected)
	await("true")
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
