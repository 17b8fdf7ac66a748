package observe

import (
	"context"
	"fmt"
	"reflect"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// recentLifetime is how long a cached result is used. Autoscalers recommend once a minute.
const recentLifetime = time.Minute

// ttlReader caches reads of the kinds that the operator does not watch, such as StorageClasses. It ignores selectors.
type ttlReader struct {
	apiReader client.Reader
	results   *cache.Expiring
	// refreshes makes every read go to the API server. The result is still cached, so that the next cached observation agrees with this one.
	refreshes bool
}

type cachedResult struct {
	object runtime.Object
	err    error
}

func (o *Observer) unwatchedReader(refreshes bool) client.Reader {
	if o.Recent == nil {
		return o.APIReader
	}
	return ttlReader{o.APIReader, o.Recent, refreshes}
}

func (r ttlReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return r.read(key.String(), o, func() error { return r.apiReader.Get(ctx, key, o, opts...) })
}

func (r ttlReader) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return r.read(new(client.ListOptions).ApplyOptions(opts).Namespace, list, func() error { return r.apiReader.List(ctx, list, opts...) })
}

func (r ttlReader) read(name string, into runtime.Object, ask func() error) error {
	key := fmt.Sprintf("%T %s %s", into, into.GetObjectKind().GroupVersionKind().Kind, name)
	if kept, found := r.results.Get(key); found && !r.refreshes {
		answer := kept.(cachedResult)
		reflect.ValueOf(into).Elem().Set(reflect.ValueOf(answer.object.DeepCopyObject()).Elem())
		return answer.err
	}
	err := ask()
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || meta.IsNoMatchError(err) {
		r.results.Set(key, cachedResult{into.DeepCopyObject(), err}, recentLifetime)
	} else {
		r.results.Delete(key)
	}
	return err
}
