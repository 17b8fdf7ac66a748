package remote

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ShareLists returns a reader that caches lists. If scope is empty, one cluster-wide request serves the List calls for all namespaces.
// Callers must not change the items, nor use the reader concurrently.
func ShareLists(from client.Reader, scope string) client.Reader {
	return sharedLists{from, scope, map[string]sharedList{}}
}

type sharedLists struct {
	client.Reader
	scope string
	lists map[string]sharedList
}

type sharedList struct {
	byNamespace map[string][]runtime.Object // the key "" holds all items
	err         error
}

// List implements client.Reader.
func (r sharedLists) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	options := new(client.ListOptions).ApplyOptions(opts)
	namespace := options.Namespace
	if namespace != "" && r.scope == "" {
		options.Namespace = ""
	}
	key := fmt.Sprintf("%T %v %q %v %v", into, into.GetObjectKind().GroupVersionKind(), options.Namespace, options.LabelSelector,
		options.FieldSelector)
	list, known := r.lists[key]
	if !known {
		list.byNamespace, list.err = r.read(ctx, into.DeepCopyObject().(client.ObjectList), options)
		r.lists[key] = list
	}
	if list.err != nil {
		return list.err
	}
	return meta.SetList(into, list.byNamespace[namespace])
}

func (r sharedLists) read(ctx context.Context, into client.ObjectList, options *client.ListOptions) (map[string][]runtime.Object, error) {
	if err := r.Reader.List(ctx, into, options); err != nil {
		return nil, err
	}
	all, err := meta.ExtractList(into)
	byNamespace := map[string][]runtime.Object{}
	for _, o := range all {
		namespace := o.(client.Object).GetNamespace()
		byNamespace[namespace] = append(byNamespace[namespace], o)
	}
	byNamespace[""] = all
	return byNamespace, err
}
