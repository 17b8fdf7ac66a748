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

// visitor is an object in the queue of one controller.
type visitor struct {
	queue   queue
	request reconcile.Request
}

// gate admits the reconciles for one cluster and its objects.
type gate struct {
	open     bool
	uid      types.UID // of the cluster that it was opened for; empty if none existed
	visitors map[visitor]bool
	passes   map[visitor]context.CancelFunc
}

// gates are safe for concurrent use.
type gates struct {
	mu        sync.Mutex
	byCluster map[types.NamespacedName]*gate
	keeper    queue // of the controller that opens and closes the gates
}

func (gs *gates) with(cluster types.NamespacedName, do func(*gate)) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if gs.byCluster == nil {
		gs.byCluster = map[types.NamespacedName]*gate{}
	}
	if gs.byCluster[cluster] == nil {
		gs.byCluster[cluster] = &gate{visitors: map[visitor]bool{}, passes: map[visitor]context.CancelFunc{}}
	}
	do(gs.byCluster[cluster])
}

// connect receives the queue of the keeper. Other controllers may have started before it.
func (gs *gates) connect(_ context.Context, keeper queue) error {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	gs.keeper = keeper
	for cluster := range gs.byCluster {
		gs.callKeeper(cluster)
	}
	return nil
}

func (gs *gates) callKeeper(cluster types.NamespacedName) {
	if gs.keeper != nil {
		gs.keeper.Add(reconcile.Request{NamespacedName: cluster})
	}
}

// enter begins a reconcile if the gate is open. In any case, the visitor is enqueued whenever the gate opens or closes.
func (gs *gates) enter(cluster types.NamespacedName, v visitor, cancel context.CancelFunc) (uid types.UID, open bool) {
	gs.with(cluster, func(g *gate) {
		g.visitors[v] = true
		if uid, open = g.uid, g.open; open {
			g.passes[v] = cancel
		} else {
			gs.callKeeper(cluster)
		}
	})
	return uid, open
}

func (gs *gates) leave(cluster types.NamespacedName, v visitor) {
	gs.with(cluster, func(g *gate) {
		if delete(g.passes, v); !g.open {
			gs.callKeeper(cluster)
		}
	})
}

func (gs *gates) forgetVisitor(cluster types.NamespacedName, v visitor) {
	gs.with(cluster, func(g *gate) {
		if delete(g.visitors, v); len(g.visitors) == 0 {
			gs.callKeeper(cluster)
		}
	})
}

// dropUnused removes a gate that has no visitors, and reports whether it is gone.
func (gs *gates) dropUnused(cluster types.NamespacedName) (gone bool) {
	gs.with(cluster, func(g *gate) {
		if gone = len(g.visitors) == 0; gone {
			delete(gs.byCluster, cluster)
		}
	})
	return gone
}

func (g *gate) wakeVisitors(priority int) {
	for v := range g.visitors {
		if ordered, ok := v.queue.(priorityqueue.PriorityQueue[reconcile.Request]); ok {
			ordered.AddWithOpts(priorityqueue.AddOpts{Priority: &priority}, v.request)
		} else {
			v.queue.Add(v.request)
		}
	}
}

func (g *gate) cancelPasses() {
	for _, cancel := range g.passes {
		cancel()
	}
}
