package shard

import (
	"context"
	"sync"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// queuedRequest identifies an object in the work queue of one controller.
type queuedRequest struct {
	queue   queue
	request reconcile.Request
}

// gate admits the reconciles of one cluster and its objects while this shard owns the cluster.
type gate struct {
	open     bool
	uid      types.UID                            // of the cluster that it was opened for; empty if none existed
	requests map[queuedRequest]bool               // enqueued again whenever the gate opens or closes
	running  map[queuedRequest]context.CancelFunc // the reconciles in progress
}

// gates holds the gate of each cluster. It is safe for concurrent use.
type gates struct {
	mu         sync.Mutex
	byCluster  map[types.NamespacedName]*gate
	shardQueue queue // of the shard controller, which opens and closes the gates
}

// with calls do under the lock. It creates a closed gate if the cluster has none.
func (gs *gates) with(cluster types.NamespacedName, do func(*gate)) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if gs.byCluster == nil {
		gs.byCluster = map[types.NamespacedName]*gate{}
	}
	if gs.byCluster[cluster] == nil {
		gs.byCluster[cluster] = &gate{requests: map[queuedRequest]bool{}, running: map[queuedRequest]context.CancelFunc{}}
	}
	do(gs.byCluster[cluster])
}

// connect receives the work queue of the shard controller. Other controllers may have started earlier, and already wait at their gates.
func (gs *gates) connect(_ context.Context, q queue) error {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	gs.shardQueue = q
	for cluster := range gs.byCluster {
		gs.triggerShardController(cluster)
	}
	return nil
}

func (gs *gates) triggerShardController(cluster types.NamespacedName) {
	if gs.shardQueue != nil {
		gs.shardQueue.Add(reconcile.Request{NamespacedName: cluster})
	}
}

// enter registers a request at the gate. If the gate is open, the reconcile counts as running until leave. Otherwise the shard
// controller is triggered, to decide whether the gate can open.
func (gs *gates) enter(cluster types.NamespacedName, r queuedRequest, cancel context.CancelFunc) (uid types.UID, open bool) {
	gs.with(cluster, func(g *gate) {
		g.requests[r] = true
		uid = g.uid
		open = g.open
		if open {
			g.running[r] = cancel
		} else {
			gs.triggerShardController(cluster)
		}
	})
	return uid, open
}

// leave records that a reconcile has finished. At a closed gate, the shard controller may be waiting for that.
func (gs *gates) leave(cluster types.NamespacedName, r queuedRequest) {
	gs.with(cluster, func(g *gate) {
		delete(g.running, r)
		if !g.open {
			gs.triggerShardController(cluster)
		}
	})
}

// forget unregisters a request. After the last one, the shard controller may drop the gate.
func (gs *gates) forget(cluster types.NamespacedName, r queuedRequest) {
	gs.with(cluster, func(g *gate) {
		delete(g.requests, r)
		if len(g.requests) == 0 {
			gs.triggerShardController(cluster)
		}
	})
}

// dropUnused removes a gate that has no requests, and reports whether it is gone.
func (gs *gates) dropUnused(cluster types.NamespacedName) (gone bool) {
	gs.with(cluster, func(g *gate) {
		gone = len(g.requests) == 0
		if gone {
			delete(gs.byCluster, cluster)
		}
	})
	return gone
}

func (g *gate) enqueueAll(priority int) {
	for r := range g.requests {
		if ordered, ok := r.queue.(priorityqueue.PriorityQueue[reconcile.Request]); ok {
			ordered.AddWithOpts(priorityqueue.AddOpts{Priority: &priority}, r.request)
		} else {
			r.queue.Add(r.request)
		}
	}
}

func (g *gate) cancelRunning() {
	for _, cancel := range g.running {
		cancel()
	}
}
