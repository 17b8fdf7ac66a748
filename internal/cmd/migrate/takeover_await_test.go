package migrate

import (
	"net/url"
	"syscall"
	"testing"
	"testing/synctest"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// restarting returns a client whose API server does not answer the first two reads.
func restarting(c client.Client) client.Client {
	failures := []error{
		&url.Error{Op: "Get", URL: "https://10.96.0.1", Err: syscall.ECONNREFUSED}, apierrors.NewServiceUnavailable("starting"),
	}
	return kubetest.RefuseIf(c, func(r kubetest.Request) (err error) {
		if r.Verb == kubetest.Get && len(failures) > 0 {
			err, failures = failures[0], failures[1:]
		}
		return err
	})
}

func TestWaitsContinueAfterAnOutageOfTheAPIServer(t *testing.T) {
	for claim, wait := range map[string]func(*testing.T) error{
		"for a deletion": func(t *testing.T) error {
			m := newWorld(t, nil).plan()
			m.Client = restarting(m.Client)
			return m.awaitGone(t.Context(), &corev1.Pod{Namespace: "shop", Name: "gone"}, "u")
		},
		"for the take-over by the operator": func(t *testing.T) error {
			w := newWorld(t, nil)
			m := w.plan()
			kubetest.Must(t, m.run(t.Context()))
			m.Client = restarting(m.Client)
			return m.awaitAdoption(t.Context())
		},
		"for the Job that saves a snapshot": func(t *testing.T) error {
			job := &batchv1.Job{Namespace: "shop", Name: "save", Status: batchv1.JobStatus{Succeeded: 1}}
			pod := &corev1.Pod{Namespace: "shop", Name: "save-x"}
			pod.Labels = map[string]string{batchv1.JobNameLabel: "save"}
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
				Name: resource.AgentContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}},
			}}
			kube := kubetest.NewClient(job, pod)
			_, err := (&command{api: apiClient{Client: restarting(kube)}}).awaitReport(t.Context(), job)
			return err
		},
	} {
		t.Run(claim, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if err := wait(t); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestTimeoutOfAWaitIncludesTheLastErrorOfTheAPIServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newWorld(t, nil).plan()
		m.Client = kubetest.Refuse[any](m.Client, kubetest.Get, apierrors.NewServiceUnavailable("starting"))
		if err := m.awaitAdoption(t.Context()); !apierrors.IsServiceUnavailable(err) {
			t.Errorf("got %v", err)
		}
	})
}
