package operator

import (
	"reflect"
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

func TestEveryReconcilerOfTheOperatorIsRegistered(t *testing.T) {
	o := operatorSeeing("", "")
	for field, value := range reflect.ValueOf(o).Elem().Fields() {
		if !field.IsExported() {
			continue
		}
		r, isReconciler := reflect.TypeAssert[reconcile.Reconciler](value)
		if isReconciler && !slices.ContainsFunc(o.controllerSpecs(), func(c controllerSpec) bool { return c.reconciler == r }) {
			t.Errorf("controllerSpecs lacks %s, so it would never run", field.Name)
		}
	}
}
