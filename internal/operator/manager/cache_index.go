package manager

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// indexedLabels are the labels by which controllers find the few objects of one owner.
var indexedLabels = []string{
	v1alpha2.LabelCluster, v1alpha2.LabelClusterUID, v1alpha2.LabelSchedule, v1alpha2.LabelSnapshot, v1alpha2.LabelDefragPolicy,
	v1alpha2.LabelClientCertificateOf, v1alpha2.LabelClusterNamespace,
}

// indexedCache serves a List from an index if it selects by one of indexedLabels or has a kube.Lookup. Indexes are built on first use.
// A plain cache scans the whole namespace, so the cost of each cluster would grow with the number of its neighbors.
type indexedCache struct {
	cache.Cache
	scheme  *runtime.Scheme
	indexes sync.Map // from indexName to the func() error that builds the index once
}

type indexName struct {
	kind  schema.GroupVersionKind
	index string
}

func newIndexedCache(cfg *rest.Config, o cache.Options) (cache.Cache, error) {
	o.NewInformer = newInformer
	plain, err := cache.New(cfg, o)
	return &indexedCache{Cache: plain, scheme: o.Scheme}, err
}

// List implements client.Reader. A selector such as "label in (a, b)" needs one lookup for each value. If any lookup but the last
// finds objects, or an index is unavailable, List falls back to a scan.
func (c *indexedCache) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	lookups := lookupsOf(opts)
	for i, l := range lookups {
		if c.ensureIndex(ctx, list, l) != nil {
			break
		}
		err := c.Cache.List(ctx, list, append(slices.Clip(opts), client.MatchingFields{l.Index: l.Key})...)
		if err != nil || i == len(lookups)-1 {
			return err
		}
		if meta.LenList(list) > 0 { // two results cannot be joined: an object whose label changes could be in both
			if err := meta.SetList(list, nil); err != nil {
				return err
			}
			break
		}
	}
	return c.Cache.List(ctx, list, opts...)
}

// lookupsOf returns index lookups that together cover a List with these options, or nil if no index applies.
func lookupsOf(opts []client.ListOption) (lookups []kube.Lookup) {
	all := new(client.ListOptions).ApplyOptions(opts)
	for _, o := range opts {
		if l, is := o.(kube.Lookup); is && all.FieldSelector == nil {
			return []kube.Lookup{l}
		}
	}
	if all.LabelSelector == nil || all.FieldSelector != nil {
		return nil
	}
	requirements, _ := all.LabelSelector.Requirements()
	for _, r := range requirements {
		if slices.Contains(indexedLabels, r.Key()) && (r.Operator() == selection.Equals || r.Operator() == selection.In) {
			for _, value := range r.Values().List() {
				lookups = append(lookups, labelLookup(r.Key(), value))
			}
			break
		}
	}
	return lookups
}

func labelLookup(label, value string) kube.Lookup {
	return kube.Lookup{Index: label, Key: value, Keys: func(o client.Object) []string {
		if has, found := o.GetLabels()[label]; found {
			return []string{has}
		}
		return nil
	}}
}

func (c *indexedCache) ensureIndex(ctx context.Context, list client.ObjectList, l kube.Lookup) error {
	kind, err := apiutil.GVKForObject(list, c.scheme)
	if err != nil {
		return err
	}
	kind.Kind = strings.TrimSuffix(kind.Kind, "List")
	name := indexName{kind, l.Index}
	build, known := c.indexes.Load(name)
	if !known {
		item, err := c.newItem(list, kind)
		if err != nil {
			return err
		}
		if _, err := c.GetInformer(ctx, item); err != nil { // may fail temporarily, so it must stay outside of OnceValue
			return err
		}
		build, _ = c.indexes.LoadOrStore(name, sync.OnceValue(func() error { return c.IndexField(ctx, item, l.Index, l.Keys) }))
	}
	return build.(func() error)()
}

func (c *indexedCache) newItem(list client.ObjectList, kind schema.GroupVersionKind) (client.Object, error) {
	if _, is := list.(*metav1.PartialObjectMetadataList); is {
		return &metav1.PartialObjectMetadata{APIVersion: kind.GroupVersion().String(), Kind: kind.Kind}, nil
	}
	item, err := c.scheme.New(kind)
	if err != nil {
		return nil, fmt.Errorf("index %s: %w", kind.Kind, err)
	}
	return item.(client.Object), nil
}
