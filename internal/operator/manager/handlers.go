package manager

import (
	"time"

	"github.com/sourcegraph/conc/panics"
	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
)

// newInformer returns an informer that recovers from panics in event handlers. Handlers run outside of any reconcile, so client-go
// would let the process crash, and the same object would crash it again after every restart.
func newInformer(
	from toolscache.ListerWatcher, kind runtime.Object, resync time.Duration, indexers toolscache.Indexers,
) toolscache.SharedIndexInformer {
	return recoveringInformer{toolscache.NewSharedIndexInformer(from, kind, resync, indexers)}
}

type recoveringInformer struct{ toolscache.SharedIndexInformer }

// AddEventHandlerWithOptions is the method that controllers use.
func (i recoveringInformer) AddEventHandlerWithOptions(
	h toolscache.ResourceEventHandler, options toolscache.HandlerOptions,
) (toolscache.ResourceEventHandlerRegistration, error) {
	return i.SharedIndexInformer.AddEventHandlerWithOptions(toolscache.ResourceEventHandlerDetailedFuncs{
		AddFunc:    func(o any, initial bool) { handle(o, func() { h.OnAdd(o, initial) }) },
		UpdateFunc: func(before, o any) { handle(o, func() { h.OnUpdate(before, o) }) },
		DeleteFunc: func(o any) { handle(o, func() { h.OnDelete(o) }) },
	}, options)
}

func handle(object any, handler func()) {
	if caught := panics.Try(handler); caught != nil {
		name, _ := toolscache.DeletionHandlingMetaNamespaceKeyFunc(object)
		ctrl.Log.Error(caught.AsError(), "recovered from a panic in an event handler", "object", name)
	}
}
