package simulation

import (
	"context"
	"encoding/json"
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

// patchStatus applies a merge patch to a status, as the API server does. The fake client would convert the object to and from JSON nine
// times, which took a third of the simulation's time.
func (h *objectStore) patchStatus(ctx context.Context, o client.Object, p client.Patch) error {
	now, err := h.current()
	if err != nil {
		return err
	}
	stored := reflect.New(reflect.TypeOf(o).Elem()).Interface().(client.Object)
	if err := now.Get(ctx, client.ObjectKeyFromObject(o), stored); err != nil {
		return err
	}
	data, err := p.Data(o)
	if err != nil || p.Type() != types.MergePatchType {
		return fmt.Errorf("apply a %s to a status: %w", p.Type(), err)
	}
	var patch struct {
		Metadata struct{ ResourceVersion string }
		Status   map[string]any
	}
	if err := json.Unmarshal(data, &patch); err != nil {
		return err
	}
	if v := patch.Metadata.ResourceVersion; v != "" && v != stored.GetResourceVersion() {
		return apierrors.NewConflict(schema.GroupResource{}, o.GetName(), fmt.Errorf("version %s is not the latest", v))
	}
	if err := mergeStatus(stored, patch.Status); err != nil {
		return err
	}
	version, err := strconv.Atoi(stored.GetResourceVersion())
	if err != nil {
		return err
	}
	stored.SetResourceVersion(strconv.Itoa(version + 1))
	if err := h.put(stored); err != nil {
		return err
	}
	reflect.ValueOf(o).Elem().Set(reflect.ValueOf(stored).Elem())
	return nil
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
	now, err := h.current()
	if err != nil {
		return err
	}
	stored := reflect.New(reflect.TypeOf(o).Elem()).Interface().(client.Object)
	if err := now.Get(ctx, client.ObjectKeyFromObject(o), stored); err != nil || stored.GetDeletionTimestamp() == nil {
		return client.IgnoreNotFound(err)
	}
	if time.Since(stored.GetDeletionTimestamp().Time).Abs() > time.Minute {
		return nil // this is not the real time, so an earlier deletion has already set the simulated one
	}
	stored.SetDeletionTimestamp(&metav1.Time{Time: at})
	h.invalidate(o)
	return h.put(stored)
}

// mergeStatus merges a patch into the status of an object.
func mergeStatus(o client.Object, patch map[string]any) error {
	status := reflect.ValueOf(o).Elem().FieldByName("Status")
	before, err := json.Marshal(status.Interface())
	if err != nil {
		return err
	}
	fields := map[string]any{}
	if err := json.Unmarshal(before, &fields); err != nil {
		return err
	}
	merge(fields, patch)
	after, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	status.SetZero()
	return json.Unmarshal(after, status.Addr().Interface())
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
