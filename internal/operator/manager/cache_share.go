package manager

import (
	"reflect"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// sharer deduplicates memory in the cache. Objects of one kind are mostly alike, so each one reuses the equal strings, maps, slices and
// pointers of the previous one. That is safe because cached objects are never modified. Only the managed fields are dropped.
type sharer struct {
	last sync.Map // by type
}

func (s *sharer) transform(in any) (any, error) {
	o, ok := in.(client.Object)
	if !ok {
		return in, nil
	}
	// The copy has no spare capacity in its slices. Also, an object may be transformed twice, while other goroutines already read it.
	o = o.DeepCopyObject().(client.Object)
	o.SetManagedFields(nil)
	if model, found := s.last.Load(reflect.TypeOf(o)); found {
		share(reflect.ValueOf(o).Elem(), reflect.ValueOf(model).Elem())
	}
	s.last.Store(reflect.TypeOf(o), o)
	return o, nil
}

// share makes each part of v that equals the same part of model point to model's memory. It reports whether all of v is equal.
func share(v, model reflect.Value) (equal bool) {
	switch v.Kind() {
	case reflect.Struct:
		return shareFields(v, model)
	case reflect.Pointer:
		equal = v.IsNil() == model.IsNil() && (v.IsNil() || share(v.Elem(), model.Elem()))
	case reflect.Slice:
		equal = shareItems(v, model)
	case reflect.Map:
		equal = shareEntries(v, model)
	default:
		equal = v.Comparable() && v.Equal(model)
	}
	if equal {
		v.Set(model)
	}
	return equal
}

func shareFields(v, model reflect.Value) bool {
	equal := true
	for i := range v.NumField() {
		if !v.Field(i).CanSet() { // a time or a quantity
			return reflect.DeepEqual(v.Addr().Interface(), model.Addr().Interface())
		}
		equal = share(v.Field(i), model.Field(i)) && equal
	}
	return equal
}

func shareItems(v, model reflect.Value) bool {
	equal := v.Len() == model.Len() && v.IsNil() == model.IsNil()
	for i := range min(v.Len(), model.Len()) {
		equal = share(v.Index(i), model.Index(i)) && equal
	}
	return equal
}

// shareEntries shares the keys and values of labels and annotations. Other maps are shared only as a whole.
func shareEntries(v, model reflect.Value) bool {
	if texts, ok := v.Interface().(map[string]string); ok {
		for key, value := range model.Interface().(map[string]string) {
			if own, found := texts[key]; found && own == value {
				texts[key] = value
			} else if found {
				texts[key] = own // the assignment makes the map use model's copy of the key
			}
		}
	}
	return reflect.DeepEqual(v.Interface(), model.Interface())
}
