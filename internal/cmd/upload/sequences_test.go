package upload_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The file can shrink after it was checked, for example because a cron job saves a new snapshot under the same name.
func TestUploadEndsIfTheFileHasShrunk(t *testing.T) {
	path := saveSnapshot(t)
	file, err := upload.Describe(path)
	if err != nil {
		t.Fatal(err)
	}
	r := startReceiver(t, file, "3.6.17")
	if err := os.Truncate(path, file.SizeBytes/2); err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithTimeout(t.Context(), 6*time.Second)
	defer end()
	if err := senderTo(t, r, 0).Send(ctx, shop, file); err == nil || errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
		t.Errorf("want an error at once, but the file is accepted or sent again and again: %v", err)
	}
}

// An earlier upload hangs, for example because the user closed the laptop. The API server keeps such a connection for up to half an hour.
func TestUploadDoesNotWaitForOneThatHangs(t *testing.T) {
	file, err := upload.Describe(saveSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	r := startReceiver(t, file, "3.6.17")
	hanging, err := net.Dial("tcp", r.address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = hanging.Close() }()
	fmt.Fprintf(hanging, "PUT /snapshot HTTP/1.1\r\nHost: etcd\r\nExpect: 100-continue\r\nContent-Length: %d\r\n\r\n", file.SizeBytes)
	if answer, err := bufio.NewReader(hanging).ReadString('\n'); !strings.Contains(answer, "100 Continue") { // the member reads the body now
		t.Fatal(answer, err)
	}
	ctx, end := context.WithTimeout(t.Context(), 20*time.Second)
	defer end()
	if err := senderTo(t, r, 0).Send(ctx, shop, file); err != nil {
		t.Errorf("the second upload never begins: %v", err)
	}
}

// The first Pod is evicted before etcdutl has restored the snapshot, and its copy is gone. The cluster has no ID yet.
func TestUploadIsRepeatedForTheNextPodUntilTheClusterHasStarted(t *testing.T) {
	file, err := upload.Describe(saveSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	first, second := startReceiver(t, file, "3.6.17"), startReceiver(t, file, "3.6.17")
	neverStarts := first
	neverStarts.report = make(chan task.Report) // senderTo sees no report, so the cluster gets no ID
	s := senderTo(t, neverStarts, 0)
	var address atomic.Value
	address.Store(first.address)
	s.Connect = func(ctx context.Context, _ string) (net.Conn, error) {
		at, _ := address.Swap(second.address).(string)
		pod := &corev1.Pod{}
		if err := s.Kube.Get(ctx, types.NamespacedName{Namespace: "shop", Name: "etcd-x"}, pod); err == nil { // a restart counts as another Pod
			pod.Status.InitContainerStatuses[0].RestartCount++
			_ = s.Kube.(client.Client).Status().Update(ctx, pod)
		}
		return (&net.Dialer{}).DialContext(ctx, "tcp", at)
	}
	ctx, end := context.WithTimeout(t.Context(), 10*time.Second)
	defer end()
	go func() { _ = s.Send(ctx, shop, file) }()
	<-first.report
	select {
	case <-second.report:
	case <-time.After(5 * time.Second):
		t.Error("the command has ended, and the second Pod waits for ever")
	}
}

// Somebody has deleted the cluster meanwhile, and created an empty one with this name. That one has an ID, but no snapshot to restore.
func TestAnotherClusterWithTheSameNameIsNoSuccess(t *testing.T) {
	file, err := upload.Describe(saveSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	c := &v1alpha2.EtcdCluster{}
	c.Namespace, c.Name, c.UID, c.Status.ClusterID = shop.Namespace, shop.Name, "another", "c1"
	s := upload.Sender{Kube: kubetest.NewClient(c), Report: func(string, int64, int64) {}}
	if err := s.Send(t.Context(), shop, file); err == nil {
		t.Error("the command reports that the cluster has started from the snapshot")
	}
}

func TestAMissingPermissionEndsTheUpload(t *testing.T) {
	file, err := upload.Describe(saveSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	s := senderTo(t, receiver{}, 0)
	s.Connect = func(context.Context, string) (net.Conn, error) {
		forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "pods/portforward"}, "etcd-x", nil)
		return nil, fmt.Errorf("forward to Pod etcd-x: %w", forbidden)
	}
	ctx, end := context.WithTimeout(t.Context(), 4*time.Second)
	defer end()
	if err := s.Send(ctx, shop, file); !apierrors.IsForbidden(err) {
		t.Errorf("want the error Forbidden, got %v", err)
	}
}

// restartingServer is an API server that fails the first Get and the first List.
type restartingServer struct {
	client.Client
	gets, lists int
}

func (s *restartingServer) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if s.gets++; s.gets == 1 {
		return apierrors.NewServiceUnavailable("starting")
	}
	return s.Client.Get(ctx, key, o, opts...)
}

// List fails the first time. Later it finds no Pod, and marks the cluster as started.
func (s *restartingServer) List(ctx context.Context, _ client.ObjectList, _ ...client.ListOption) error {
	if s.lists++; s.lists == 1 {
		return &url.Error{Op: "Get", URL: "https://10.96.0.1/api/v1/pods", Err: syscall.ECONNREFUSED}
	}
	c := &v1alpha2.EtcdCluster{}
	if err := s.Client.Get(ctx, shop, c); err != nil {
		return err
	}
	c.Status.ClusterID = "c1"
	return s.Update(ctx, c)
}

func TestUploadGoesOnAfterTheAPIServerWasAway(t *testing.T) {
	file, err := upload.Describe(saveSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		reports := ""
		s := upload.Sender{
			Kube:   &restartingServer{Client: newCluster(t, file)},
			Report: func(activity string, _, _ int64) { reports += activity + "\n" },
		}
		if err := s.Send(t.Context(), shop, file); err != nil {
			t.Errorf("the upload has ended: %v", err)
		}
		for _, want := range []string{"starting", "connection refused"} {
			if !strings.Contains(reports, want) {
				t.Errorf("the reports for the user lack %q: %s", want, reports)
			}
		}
	})
}
