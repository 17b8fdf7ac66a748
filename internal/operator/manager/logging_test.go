package manager

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest/fake"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

var errNoNamespace = apierrors.NewNotFound(corev1.Resource("namespaces"), "shop")

type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

// expectLevel checks the first line that act logs through a derived logger.
func expectLevel(t *testing.T, level string, act func(context.Context)) {
	t.Helper()
	lines := make(logLines, 10)
	act(logr.NewContext(t.Context(), demoteExpectedErrors(zap.New(zap.WriteTo(lines))).WithName("a").WithValues("b", 1)))
	if line := <-lines; !strings.HasPrefix(line, `{"level":"`+level) || !strings.Contains(line, `"error":`) {
		t.Errorf("got %s, want the error at level %s", line, level)
	}
}

func TestOnlyExpectedErrorsAreDemoted(t *testing.T) {
	const atShutdown = "error received after stop sequence was engaged"
	for _, c := range []struct {
		level, message string
		err            error
	}{
		{"info", "failed to get informer from cache", context.Canceled},
		{"info", atShutdown, errors.New("leader election lost")},
		{"error", atShutdown, io.EOF},
		{"error", "Reconciler error", errors.Join(context.Canceled, io.EOF)},
		{"error", "Error initially creating lease lock", errNoNamespace},
	} {
		expectLevel(t, c.level, func(ctx context.Context) { logr.FromContextOrDiscard(ctx).Error(c.err, c.message, "list", []int{1}) })
	}
}

func TestCanceledBodyReadIsNoError(t *testing.T) {
	for err, level := range map[error]string{context.Canceled: "info", context.DeadlineExceeded: "error"} {
		api := &fake.RESTClient{Resp: &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(iotest.ErrReader(err))}}
		expectLevel(t, level, func(ctx context.Context) { api.Get().Do(ctx) })
	}
}

type rejectingSink struct {
	events.EventSink
	err error
}

func (s rejectingSink) Create(context.Context, *eventsv1.Event) (*eventsv1.Event, error) {
	return nil, s.err
}

func TestEventInADeletedNamespaceIsNoError(t *testing.T) {
	terminating := kubetest.Forbidden("events", "the namespace is being terminated")
	terminating.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	for err, level := range map[error]string{errNoNamespace: "info", terminating: "info", kubetest.Forbidden("events", "RBAC"): "error"} {
		broadcaster := events.NewBroadcaster(rejectingSink{err: err})
		t.Cleanup(broadcaster.Shutdown)
		expectLevel(t, level, func(ctx context.Context) {
			kubetest.Must(t, broadcaster.StartRecordingToSinkWithContext(ctx))
			broadcaster.NewRecorder(kubetest.NewScheme(), "test").Eventf(&corev1.Pod{}, nil, corev1.EventTypeNormal, "Tested", "Test", "note")
		})
	}
}
