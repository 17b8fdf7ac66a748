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

// recentLifetime is how long an answer is used again. Autoscalers recommend once a minute.
const recentLifetime = time.Minute

// recentReader stands in for a cache of the kinds that the operator does not watch, such as StorageClasses. It ignores selectors.
type recentReader struct {
	apiReader client.Reader
	answers   *cache.Expiring
	// refreshes makes it ask every time. It still keeps the answer, so that the next observation through the cache agrees with this one.
	refreshes bool
}

type recentAnswer struct {
	object runtime.Object
	err    error
}

func (o *Observer) unwatched(refreshes bool) client.Reader {
	if o.Recent == nil {
		return o.APIReader
	}
	return recentReader{o.APIReader, o.Recent, refreshes}
}

func (r recentReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return r.read(key.String(), o, func() error { return r.apiReader.Get(ctx, key, o, opts...) })
}

func (r recentReader) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return r.read(new(client.ListOptions).ApplyOptions(opts).Namespace, list, func() error { return r.apiReader.List(ctx, list, opts...) })
}

func (r recentReader) read(name string, into runtime.Object, ask func() error) error {
	key := fmt.Sprintf("%T %s %s", into, into.GetObjectKind().GroupVersionKind().Kind, name)
	if kept, found := r.answers.Get(key); found && !r.refreshes {
		answer := kept.(recentAnswer)
		reflect.ValueOf(into).Elem().Set(reflect.ValueOf(answer.object.DeepCopyObject()).Elem())
		return answer.err
	}
	err := ask()
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || meta.IsNoMatchError(err) {
		r.answers.Set(key, recentAnswer{into.DeepCopyObject(), err}, recentLifetime)
	} else {
		r.answers.Delete(key)
	}
	return err
}
