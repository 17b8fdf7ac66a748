package kube

import (
	"context"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Mix returns a reader that reads the types of the examples from one reader, and everything else from another. A kind and its list are two
// types. It saves requests where a step does not depend on all that an observation reads.
func Mix(others, these client.Reader, examples ...runtime.Object) client.Reader {
	return mixedReader{others, these, examples}
}

type mixedReader struct {
	others, these client.Reader
	examples      []runtime.Object
}

func (r mixedReader) readerOf(o runtime.Object) client.Reader {
	if slices.ContainsFunc(r.examples, func(example runtime.Object) bool { return reflect.TypeOf(example) == reflect.TypeOf(o) }) {
		return r.these
	}
	return r.others
}

func (r mixedReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return r.readerOf(o).Get(ctx, key, o, opts...)
}

func (r mixedReader) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return r.readerOf(list).List(ctx, list, opts...)
}
