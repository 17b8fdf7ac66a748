package resource_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestOnlyALongerShutdownDelayChangesThePod(t *testing.T) {
	m := member(plainCluster())
	want := resource.Pod(m, resource.PodIntent{})
	if diff := cmp.Diff(want, resource.Pod(m, resource.PodIntent{ShutdownDelay: resource.DefaultShutdownDelay})); diff != "" {
		t.Error(diff)
	}
	want.Spec.Containers[0].Args = slices.Insert(want.Spec.Containers[0].Args, 0, "--extra-shutdown-delay=9.5s")
	want.Spec.TerminationGracePeriodSeconds = new(int64(70))
	if diff := cmp.Diff(want, resource.Pod(m, resource.PodIntent{ShutdownDelay: 12500 * time.Millisecond})); diff != "" {
		t.Error(diff) // a different hash or flag of etcd would restart members
	}
}
