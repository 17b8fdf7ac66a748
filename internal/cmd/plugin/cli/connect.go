package cli

import (
	"context"
	"fmt"
	"io"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// idleTimeout is how long an unused connection to a member is kept.
const idleTimeout = 10 * RefreshInterval

// RESTConfig returns the API server's address and the user's identity, from the kubeconfig and the flags.
func (s *Session) RESTConfig() (*rest.Config, error) {
	config, err := s.flags.ToRESTConfig()
	if err != nil {
		return nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	return config, nil
}

// Kubernetes returns a client of the Kubernetes API. With --dry-run, its writes change nothing.
func (s *Session) Kubernetes() (client.Client, error) {
	kube, _, _, err := s.Connect()
	return s.DryRunMode.Wrap(kube), err
}

// NewObserver returns an Observer that uses the user's RBAC permissions, and the etcd user in --credentials-secret.
func (s *Session) NewObserver() (*remote.Observer, error) {
	reader, dialer, failure, err := s.Connect()
	if err != nil {
		return nil, err
	}
	return &remote.Observer{Reader: reader, Dialer: dialer, Credentials: s.credentials, Failure: failure, Now: s.Clock.Now}, nil
}

// connectLive connects to the Kubernetes cluster of the kubeconfig.
func (s *Session) connectLive() (client.Client, etcd.Dialer, func(pod string) error, error) {
	config, err := s.RESTConfig()
	if err != nil {
		return nil, nil, nil, err
	}
	config.QPS = -1 // commands limit their requests in flight, and the API server has its own flow control
	reader, forwarder, err := remote.Connect(config, s.ErrOut)
	if err != nil {
		return nil, nil, nil, err
	}
	metrics := etcd.NewMetrics(forwarder.Adapter())
	s.Measure = metrics.Measure
	s.ReadMVCC = metrics.MVCC
	s.ReadCounters = metrics.ReadCounters
	s.ReadMetrics = metrics.ReadText
	return reader, etcd.NewPool(forwarder.Adapter(), s.Clock, idleTimeout), forwarder.Failure, nil
}

func (s *Session) attachLive(pod *corev1.Pod, command *corev1.PodExecOptions) (remotecommand.Executor, error) {
	config, err := s.RESTConfig()
	if err != nil {
		return nil, err
	}
	return remote.NewExecutor(config, pod, command)
}

func (s *Session) readPodLog(ctx context.Context, pod *corev1.Pod, options *corev1.PodLogOptions) ([]byte, error) {
	config, err := s.RESTConfig()
	if err != nil {
		return nil, err
	}
	return remote.ReadLog(ctx, config, pod, options)
}

// Streamer opens a snapshot stream from a member. The size includes the trailing checksum.
type Streamer func(ctx context.Context, from etcd.Client) (stream io.Reader, size int64, err error)
