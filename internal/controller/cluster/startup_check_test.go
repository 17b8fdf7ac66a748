package cluster

import (
	"context"
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

var errQuotaExceeded = errors.New("exceeded quota")

// A startup check starts etcd once in a separate Pod, to try new settings before a member gets them. The status and the name of the Pod
// call it a rehearsal.
func TestAStartupCheckRecordsItsResultAndDeletesItsPod(t *testing.T) {
	c := etcdCluster(unchanged)
	b := newTestReconciler(t, []client.Object{c}, []client.Object{c})
	b.Client, b.OperatorImage, b.EtcdRepository = b.live, "operator:dev", "etcd"
	key := client.ObjectKey{Namespace: demo.Namespace, Name: demo.Name + "-rehearsal"}
	readState := func() *observe.State {
		s := &observe.State{Cluster: &v1alpha2.EtcdCluster{}}
		pod := &corev1.Pod{}
		if err := b.live.Get(t.Context(), demo, s.Cluster); err != nil {
			t.Fatal(err)
		}
		if err := b.live.Get(t.Context(), key, pod); err == nil {
			s.StartupCheck = pod
		}
		return s
	}
	for _, step := range []model.Step{
		model.StartStartupCheck{}, model.RecordStartupCheck{Result: model.StartupRefused, Message: "no"}, model.EndStartupCheck{},
	} {
		s := readState()
		if err := b.applyStep(t.Context(), s, model.Cluster{}, step); err != nil {
			t.Fatalf("%T: %v", step, err)
		}
		if _, made := step.(model.StartStartupCheck); made {
			if pod := readState().StartupCheck; pod == nil || pod.Spec.Containers[0].Image != "etcd:v3.6.16" {
				t.Fatalf("the startup check has no Pod with the version of the spec: %v", pod)
			}
		}
	}
	s := readState()
	if s.StartupCheck != nil {
		t.Error("the Pod still exists")
	}
	if got := s.Cluster.Status.Rollout.Rehearsal; got.Result != v1alpha2.RehearsalFailed || got.Message != "no" || got.Template == "" {
		t.Errorf("status has %+v", got)
	}
}

// An internal error of the API server is no rejection: the step returns the error and records no result, so it is tried again.
func TestARejectedStartupCheckPodIsRecordedAsPrevented(t *testing.T) {
	pods := schema.GroupResource{Resource: "pods"}
	for name, err := range map[string]error{
		"a quota forbids the Pod":           apierrors.NewForbidden(pods, "demo-rehearsal", errQuotaExceeded),
		"a webhook denies the Pod":          apierrors.NewBadRequest(`admission webhook "a.b" denied the request: demo-rehearsal has no team`),
		"the Pod's name is in use":          apierrors.NewAlreadyExists(pods, "demo-rehearsal"),
		"an internal error is not recorded": apierrors.NewInternalError(errQuotaExceeded),
	} {
		t.Run(name, func(t *testing.T) {
			c := etcdCluster(unchanged)
			b := newTestReconciler(t, []client.Object{c}, []client.Object{c})
			b.Client = kubetest.Refuse[any](b.live, kubetest.Create, err)
			s := &observe.State{Cluster: &v1alpha2.EtcdCluster{}}
			if err := b.live.Get(t.Context(), demo, s.Cluster); err != nil {
				t.Fatal(err)
			}
			stepErr := b.applyStep(t.Context(), s, model.Cluster{}, model.StartStartupCheck{})
			r := s.Cluster.Status.Rollout
			if apierrors.IsInternalError(err) {
				if stepErr == nil || r != nil {
					t.Errorf("an error of the API server is recorded as a result: %+v", r)
				}
				return
			}
			if stepErr != nil || r.Rehearsal.Result != v1alpha2.RehearsalPrevented || !strings.Contains(r.Rehearsal.Message, "demo-rehearsal") {
				t.Errorf("error %v, status has %+v", stepErr, r)
			}
		})
	}
}

// deleteRecorder keeps the options of the last deletion.
type deleteRecorder struct {
	client.Client
	options client.DeleteOptions
}

func (l *deleteRecorder) Delete(_ context.Context, _ client.Object, opts ...client.DeleteOption) error {
	l.options = *new(client.DeleteOptions).ApplyOptions(opts)
	return nil
}

// A forced deletion has a grace period of 0, so it does not wait for the Pod's node, which may be dead. Both kinds need preconditions.
func TestAStartupCheckPodIsForceDeletedOnlyIfTheStepIsForced(t *testing.T) {
	for _, forced := range []bool{false, true} {
		api := &deleteRecorder{}
		s := &observe.State{StartupCheck: &corev1.Pod{}}
		if err := (&Reconciler{Client: api}).applyStep(t.Context(), s, model.Cluster{}, model.EndStartupCheck{Forced: forced}); err != nil {
			t.Fatal(err)
		}
		if grace := api.options.GracePeriodSeconds; forced != (grace != nil && *grace == 0) || api.options.Preconditions == nil {
			t.Errorf("forced is %t, but the Pod is deleted with %+v", forced, api.options)
		}
	}
}
