package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// This file has the writes that the simulation makes most often. The fake client would convert the whole object to and from JSON up to nine
// times for each, which took half of the simulation's time.

// patchStatus applies a merge patch to a status, as the API server does.
func (h *objectStore) patchStatus(ctx context.Context, o client.Object, p client.Patch) error {
	patch, err := decodePatch(o, p)
	if err != nil {
		return err
	}
	return h.change(ctx, o, patch.version(), func(stored client.Object) error {
		return mergeField(stored, "Status", patch["status"])
	})
}

// patchObject applies a merge patch to the metadata and the spec of an object that is not being deleted.
func (h *objectStore) patchObject(ctx context.Context, o client.Object, p client.Patch) error {
	patch, err := decodePatch(o, p)
	if err != nil {
		return err
	}
	return h.change(ctx, o, patch.version(), func(stored client.Object) error {
		return errors.Join(mergeField(stored, "ObjectMeta", patch["metadata"]), mergeField(stored, "Spec", patch["spec"]))
	})
}

// updateStatus replaces the status of an object.
func (h *objectStore) updateStatus(ctx context.Context, o client.Object) error {
	return h.change(ctx, o, o.GetResourceVersion(), func(stored client.Object) error {
		return setField(stored, "Status", fieldOf(o, "Status").Interface())
	})
}

// change changes the stored object, and copies the result into o. With a version, the stored object must still have it.
func (h *objectStore) change(ctx context.Context, o client.Object, version string, change func(stored client.Object) error) error {
	stored, err := h.copyOf(ctx, o)
	if err != nil {
		return err
	}
	if version != "" && version != stored.GetResourceVersion() {
		return apierrors.NewConflict(schema.GroupResource{}, o.GetName(), fmt.Errorf("version %s is not the latest", version))
	}
	number, err := strconv.Atoi(stored.GetResourceVersion())
	if err := errors.Join(err, change(stored)); err != nil {
		return err
	}
	stored.SetResourceVersion(strconv.Itoa(number + 1))
	if err := h.put(stored); err != nil {
		return err
	}
	reflect.ValueOf(o).Elem().Set(reflect.ValueOf(stored).Elem())
	return nil
}

// copyOf returns the stored object with the type and name of o.
func (h *objectStore) copyOf(ctx context.Context, o client.Object) (client.Object, error) {
	now, err := h.current()
	if err != nil {
		return nil, err
	}
	stored := reflect.New(reflect.TypeOf(o).Elem()).Interface().(client.Object)
	return stored, now.Get(ctx, client.ObjectKeyFromObject(o), stored)
}

// put stores an object exactly as it is, bypassing the fake client.
func (h *objectStore) put(o client.Object) error {
	kind, err := apiutil.GVKForObject(o, h.scheme)
	if err != nil {
		return err
	}
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	return h.tracker.Update(resource, o, o.GetNamespace())
}

// stampDeletion sets the deletion time of an object with finalizers to the simulated time. The fake client uses the real clock.
func (h *objectStore) stampDeletion(ctx context.Context, o client.Object, at time.Time) error {
	stored, err := h.copyOf(ctx, o)
	if err != nil || stored.GetDeletionTimestamp() == nil {
		return client.IgnoreNotFound(err)
	}
	if time.Since(stored.GetDeletionTimestamp().Time).Abs() > time.Minute {
		return nil // this is not the real time, so an earlier deletion has already set the simulated one
	}
	stored.SetDeletionTimestamp(&metav1.Time{Time: at})
	h.invalidate(o)
	return h.put(stored)
}

// mergePatch has the changes of each part of an object, such as "spec".
type mergePatch map[string]map[string]any

func decodePatch(o client.Object, p client.Patch) (patch mergePatch, err error) {
	data, err := p.Data(o)
	if err != nil || p.Type() != types.MergePatchType {
		return nil, fmt.Errorf("apply a %s: %w", p.Type(), err)
	}
	err = decode(data, &patch)
	return patch, err
}

// decode keeps all digits of revisions, which a float would not.
func decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(into)
}

// version returns the resource version that a patch demands, or "".
func (p mergePatch) version() string {
	version, _ := p["metadata"]["resourceVersion"].(string)
	return version
}

func fieldOf(o client.Object, name string) reflect.Value {
	return reflect.ValueOf(o).Elem().FieldByName(name)
}

// setField goes through JSON, which drops the fractions of seconds.
func setField(o client.Object, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	field := fieldOf(o, name)
	field.SetZero()
	return json.Unmarshal(text, field.Addr().Interface())
}

// mergeField merges a patch into a field of an object.
func mergeField(o client.Object, name string, patch map[string]any) error {
	if len(patch) == 0 {
		return nil
	}
	before, err := json.Marshal(fieldOf(o, name).Interface())
	if err != nil {
		return err
	}
	fields := map[string]any{}
	if err := decode(before, &fields); err != nil {
		return err
	}
	merge(fields, patch)
	return setField(o, name, fields)
}

// merge implements RFC 7386: null deletes a field, objects are merged, and other values are replaced.
func merge(into, patch map[string]any) {
	for key, value := range patch {
		inner, both := value.(map[string]any)
		if value == nil {
			delete(into, key)
			continue
		}
		if !both {
			into[key] = value
			continue
		}
		old, isMap := into[key].(map[string]any)
		if !isMap {
			old = map[string]any{}
		}
		merge(old, inner)
		into[key] = old
	}
}
