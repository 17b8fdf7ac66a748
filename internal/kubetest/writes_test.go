package kubetest

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The tests of crashes would also pass if no write failed.
func TestOnlyTheChosenWriteFails(t *testing.T) {
	for _, takesEffect := range []bool{false, true} {
		writes := Writes{FailAt: 2, TakesEffect: takesEffect}
		c := writes.Client(NewClient())
		for _, name := range []string{"a", "b", "c"} {
			pod := &corev1.Pod{Name: name}
			Must(t, c.Create(t.Context(), pod, client.DryRunAll))
			failed := errors.Is(c.Create(t.Context(), pod), ErrCut)
			exists := c.Get(t.Context(), client.ObjectKeyFromObject(pod), pod) == nil
			if failed != (name == "b") || exists != (!failed || takesEffect) {
				t.Errorf("after %+v: failed is %t, exists is %t", writes, failed, exists)
			}
		}
	}
}
