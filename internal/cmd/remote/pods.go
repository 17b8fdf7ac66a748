package remote

import (
	"context"
	"fmt"
	"net/http"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// NewExecutor prepares a command in the etcd container: over a WebSocket, or over SPDY where a proxy or an old API server needs it.
func NewExecutor(config *rest.Config, pod *corev1.Pod, command *corev1.PodExecOptions) (remotecommand.Executor, error) {
	pods, err := podClient(config)
	if err != nil {
		return nil, err
	}
	command.Container = memberpod.EtcdContainer
	where := pods.Post().Resource("pods").Namespace(pod.Namespace).Name(pod.Name).SubResource("exec").
		VersionedParams(command, scheme.ParameterCodec).URL()
	overWebsocket, err := remotecommand.NewWebSocketExecutor(config, http.MethodGet, where.String())
	if err != nil {
		return nil, fmt.Errorf("set up WebSocket: %w", err)
	}
	plain, err := remotecommand.NewSPDYExecutor(config, http.MethodPost, where)
	if err != nil {
		return nil, fmt.Errorf("set up SPDY: %w", err)
	}
	executor, err := remotecommand.NewFallbackExecutor(overWebsocket, plain, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	})
	if err != nil {
		return nil, fmt.Errorf("set up the connection: %w", err)
	}
	return executor, nil
}

// ReadLog reads the log of a container.
func ReadLog(ctx context.Context, config *rest.Config, pod *corev1.Pod, options *corev1.PodLogOptions) ([]byte, error) {
	pods, err := podClient(config)
	if err != nil {
		return nil, err
	}
	return pods.Get().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("log").
		VersionedParams(options, scheme.ParameterCodec).DoRaw(ctx)
}

// podClient returns a client of core/v1.
func podClient(config *rest.Config) (*rest.RESTClient, error) {
	core := rest.CopyConfig(config)
	core.APIPath = "/api"
	core.GroupVersion = &corev1.SchemeGroupVersion
	core.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	pods, err := rest.RESTClientFor(core)
	if err != nil {
		return nil, fmt.Errorf("create Pod client: %w", err)
	}
	return pods, nil
}
