package cluster

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/controlplane"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
	"github.com/cozystack/etcd-operator/test/testbed/internal/process"
)

// awaitNodes waits until all nodes are ready, and imports missing images into them.
func (c *Cluster) awaitNodes(ctx context.Context, nodes int, ready *readyCount) error {
	client, err := controlplane.NewClient(c.Layout)
	if err != nil {
		return err
	}
	err = c.await(ctx, 3*time.Minute, programNames(nodes), func() error {
		states, err := client.Nodes(ctx)
		if err != nil {
			return err
		}
		var waiting []string
		for n := 1; n <= nodes; n++ {
			// After a restart, the API server may still report an old Ready condition. Only heartbeats after the start of the node count.
			s := states[node.Name(n)]
			if !s.Ready || s.Heartbeat.Before(c.table().StartedAt(node.Name(n))) || !c.node(n).RoutesServices(ctx) {
				waiting = append(waiting, node.Name(n))
			}
		}
		ready.set(nodes - len(waiting))
		if len(waiting) > 0 {
			return fmt.Errorf("the kubelet or kube-proxy is not ready on %v", waiting)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("wait for the nodes: %w", err)
	}
	files, err := filepath.Glob(c.Layout.Images("*.tar"))
	if err != nil {
		return fmt.Errorf("list images: %w", err)
	}
	return c.distribute(ctx, files)
}

// await repeats a check until it succeeds. It fails at once if one of the programs crashes.
func (c *Cluster) await(ctx context.Context, limit time.Duration, programs []string, check func() error) error {
	for end := time.Now().Add(limit); ; {
		err := check()
		if crash := c.crashOf(programs); crash != nil {
			return crash
		}
		if err == nil || time.Now().After(end) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// crashOf returns the error of the first program that has ended, or is a node with a crash loop.
func (c *Cluster) crashOf(programs []string) error {
	for _, name := range programs {
		if !c.table().Running(name) {
			return fmt.Errorf("%s has ended:\n%s", name, process.EndOfLog(c.Layout.Logs(name+".log"), 5))
		}
		if number, err := node.ParseName(name); err == nil {
			if err := c.node(number).CrashLoop(); err != nil {
				return err
			}
		}
	}
	return nil
}

// readyCount counts the nodes that are ready, for the progress output.
type readyCount struct {
	mu          sync.Mutex
	done, total int
}

func (c *readyCount) set(done int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done = done
}

func (c *readyCount) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return fmt.Sprintf("%d of %d ready", c.done, c.total)
}
