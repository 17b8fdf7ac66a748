package manager

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

type plainList struct{ toolscache.ListWatch }

func (plainList) IsWatchListSemanticsUnSupported() bool { return true }

func TestAHandlerThatPanicsGetsTheNextObject(t *testing.T) {
	pods := &corev1.PodList{Items: []corev1.Pod{{Name: "a"}, {Name: "b"}}}
	informer := newInformer(&plainList{toolscache.ListWatch{
		ListWithContextFunc:  func(context.Context, metav1.ListOptions) (runtime.Object, error) { return pods, nil },
		WatchFuncWithContext: func(context.Context, metav1.ListOptions) (watch.Interface, error) { return watch.NewFake(), nil },
	}}, &corev1.Pod{}, 0, nil)
	handled := make(chan any)
	_, err := informer.AddEventHandlerWithOptions(toolscache.ResourceEventHandlerFuncs{AddFunc: func(o any) {
		handled <- o
		panic("a bug")
	}}, toolscache.HandlerOptions{})
	kubetest.Must(t, err)
	go informer.RunWithContext(t.Context())
	if first, second := <-handled, <-handled; first == second {
		t.Errorf("got %v twice", first)
	}
}
