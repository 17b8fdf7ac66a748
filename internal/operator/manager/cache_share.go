package manager

import (
	"reflect"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// sharer saves memory in the cache. Objects of one kind are mostly alike, so each one shares its equal strings, maps, slices and pointers
// with the one before it. That is safe because nothing changes a cached object. Only the managed fields are lost.
type sharer struct {
	last sync.Map // by type
}

func (s *sharer) transform(in any) (any, error) {
	o, ok := in.(client.Object)
	if !ok {
		return in, nil
	}
	// The copy has no spare capacity in its slices. Also, an object may come here twice, and then has parts that others are reading.
	o = o.DeepCopyObject().(client.Object)
	o.SetManagedFields(nil)
	if model, found := s.last.Load(reflect.TypeOf(o)); found {
		share(reflect.ValueOf(o).Elem(), reflect.ValueOf(model).Elem())
	}
	s.last.Store(reflect.TypeOf(o), o)
	return o, nil
}

// share replaces the parts of v that are equal to those of model with these. It reports whether all of v is equal.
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
				texts[key] = own // an assignment also replaces the key
			}
		}
	}
	return reflect.DeepEqual(v.Interface(), model.Interface())
}
