package kube

import (
	"context"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ReaderByType returns a reader that uses override for the Go types of the examples, and base for all others. For example,
// ReaderByType(apiReader, cache, &corev1.Service{}) gets Services from the cache, which saves requests. ServiceList is a separate type.
func ReaderByType(base, override client.Reader, examples ...runtime.Object) client.Reader {
	return mixedReader{base, override, examples}
}

type mixedReader struct {
	base, override client.Reader
	examples       []runtime.Object
}

func (r mixedReader) readerOf(o runtime.Object) client.Reader {
	if slices.ContainsFunc(r.examples, func(example runtime.Object) bool { return reflect.TypeOf(example) == reflect.TypeOf(o) }) {
		return r.override
	}
	return r.base
}

func (r mixedReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return r.readerOf(o).Get(ctx, key, o, opts...)
}

func (r mixedReader) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return r.readerOf(list).List(ctx, list, opts...)
}
