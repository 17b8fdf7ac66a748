package upload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Sender sends snapshots to new clusters.
type Sender struct {
	Kube client.Reader
	// Connect opens a connection to a port of a Pod, through the port forwarding of the API server.
	Connect func(ctx context.Context, address string) (net.Conn, error)
	// Report shows the user the current activity, and how many bytes of total are sent. total is 0 while nothing is sent.
	Report func(activity string, sent, total int64)
}

// pollInterval is how often the sender reads the cluster.
const pollInterval = time.Second

// errRefused: the member refuses the snapshot, or the file cannot be read. Sending it again does not help.
var errRefused = errors.New("the snapshot cannot be sent")

// Send sends the snapshot to the first member of the cluster, and waits until the cluster has started from it. If the connection breaks, or
// if the Pod is replaced before that, it starts again.
func (s Sender) Send(ctx context.Context, cluster types.NamespacedName, f File) error {
	// accepted is the run of the container that has received the snapshot. That run does not need it again.
	accepted := ""
	return wait.PollUntilContextCancel(ctx, pollInterval, true, func(ctx context.Context) (bool, error) {
		c := &v1alpha2.EtcdCluster{}
		if err := s.Kube.Get(ctx, cluster, c); err != nil {
			return false, s.reportOutage(fmt.Errorf("get EtcdCluster %s: %w", cluster.Name, err))
		}
		if c.Status.ClusterID != "" {
			return true, checkRestoredFrom(c, f)
		}
		pod, container, err := s.receiver(ctx, c)
		if err != nil {
			return false, s.reportOutage(err)
		}
		if pod == nil || container == accepted {
			s.Report(waitingText(c), 0, 0)
			return false, nil
		}
		err = s.send(ctx, pod, f)
		switch {
		case err == nil:
			accepted = container
		case !errors.Is(err, errRefused) && !apierrors.IsForbidden(err):
			s.Report("the connection broke, sending the snapshot again: "+err.Error(), 0, 0)
			err = nil
		}
		return false, err
	})
}

// reportOutage reports a temporary error of the API server and returns nil, so that the caller tries again. It returns other errors.
func (s Sender) reportOutage(err error) error {
	if !kube.IsOutage(err) {
		return err
	}
	s.Report("waiting for the API server: "+err.Error(), 0, 0)
	return nil
}

// checkRestoredFrom returns an error if the cluster did not start from the snapshot.
func checkRestoredFrom(c *v1alpha2.EtcdCluster, f File) error {
	if from := intent.RestoreOf(c); from == nil || from.Upload == nil || from.Upload.Checksum != f.Checksum {
		return fmt.Errorf("EtcdCluster %s did not start from %s: another cluster has taken its name meanwhile", c.Name, f.Path)
	}
	return nil
}

func waitingText(c *v1alpha2.EtcdCluster) string {
	text := "waiting for the first member"
	if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); ready != nil {
		text += ": " + ready.Message
	}
	return text
}

// receiver returns the Pod that waits for the snapshot, or nil if there is none. The string identifies the current run
// of the receiving container: it changes when the container restarts or the Pod is replaced.
func (s Sender) receiver(ctx context.Context, c *v1alpha2.EtcdCluster) (*corev1.Pod, string, error) {
	var pods corev1.PodList
	if err := s.Kube.List(ctx, &pods, client.InNamespace(c.Namespace), client.MatchingLabels(identity.MemberPodLabels(c.UID))); err != nil {
		return nil, "", fmt.Errorf("list Pods: %w", err)
	}
	for i := range pods.Items {
		for _, status := range pods.Items[i].Status.InitContainerStatuses {
			if status.Name == memberpod.FetchContainer && status.State.Running != nil {
				return &pods.Items[i], fmt.Sprint(pods.Items[i].UID, status.RestartCount), nil
			}
		}
	}
	return nil, "", nil
}

func (s Sender) send(ctx context.Context, pod *corev1.Pod, f File) error {
	file, err := os.Open(f.Path)
	if err != nil {
		return fmt.Errorf("%w: open the file: %w", errRefused, err)
	}
	defer func() { _ = file.Close() }()
	host := memberpod.HostOfPod(pod, pod.Labels[v1alpha2.LabelCluster])
	url := "http://" + net.JoinHostPort(host, strconv.Itoa(task.ProgressPort)) + task.UploadPath
	body := &countingReader{Reader: file, total: f.SizeBytes, report: s.Report}
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, url, body)
	if err != nil {
		return fmt.Errorf("create the request: %w", err)
	}
	request.ContentLength = f.SizeBytes
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
		return s.Connect(ctx, address)
	}}
	response, err := transport.RoundTrip(request)
	if failure := body.failure.Load(); err != nil && failure != nil {
		return fmt.Errorf("%w: read %s: %w; the file may have changed during the upload", errRefused, f.Path, *failure)
	}
	if err != nil {
		return fmt.Errorf("send the snapshot: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusOK {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<16))
	return errors.Join(fmt.Errorf("%w: %s", errRefused, strings.TrimSpace(string(text))), err)
}

// countingReader reports how much was read.
type countingReader struct {
	io.Reader
	sent, total int64
	report      func(activity string, sent, total int64)
	failure     atomic.Pointer[error] // of the file; sending it again does not help
}

func (r *countingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.sent += int64(n)
	if err != nil && r.sent < r.total {
		r.failure.Store(&err)
	}
	r.report("sending the snapshot", r.sent, r.total)
	return n, err
}
