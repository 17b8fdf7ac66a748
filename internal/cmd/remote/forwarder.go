package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// Forwarder connects to the Pods of members through the port forwarding of the API server. It opens no local port: each
// stream is its own net.Conn. So the endpoint keeps its real DNS name, which TLS needs.
type Forwarder struct {
	config *rest.Config
	pods   rest.Interface // core/v1

	mu       sync.Mutex
	attempts map[string]chan attempt // running attempts, by address
	failures map[string]error        // why the last attempt did not reach the Pod, by Pod
}

type attempt struct {
	conn net.Conn
	err  error
}

// NewForwarder returns a Forwarder to the Pods of a Kubernetes cluster, with the identity of config.
func NewForwarder(config *rest.Config) (*Forwarder, error) {
	pods, err := podClient(config)
	if err != nil {
		return nil, err
	}
	return &Forwarder{config: config, pods: pods, attempts: map[string]chan attempt{}, failures: map[string]error{}}, nil
}

// Adapter returns an adapter that reaches all members through f.
func (f *Forwarder) Adapter() etcd.Adapter {
	return etcd.Adapter{ConnectPod: f.ConnectPod, Connect: f.Connect}
}

// Connect connects to a member by its DNS name; address is <pod>.<service>.<namespace>.svc:<port>.
func (f *Forwarder) Connect(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("parse address: %w", err)
	}
	pod, ok := identity.PodOfHost(host)
	if !ok {
		return nil, fmt.Errorf("parse address: %q is not <pod>.<cluster>.<namespace>.svc", host)
	}
	return f.ConnectPod(ctx, etcd.Pod(pod), port)
}

// ConnectPod connects to a port of a Pod.
//
// The first connection to a distant API server takes many round trips. If an attempt takes longer than ctx allows, it
// continues, and the next call gets its connection.
func (f *Forwarder) ConnectPod(ctx context.Context, pod etcd.Pod, port string) (net.Conn, error) {
	address := pod.Namespace + "/" + pod.Name + ":" + port
	f.mu.Lock()
	running, ok := f.attempts[address]
	if !ok {
		running = make(chan attempt, 1)
		f.attempts[address] = running
		go func() {
			conn, err := f.connect(pod.Namespace, pod.Name, port)
			running <- attempt{conn, err}
		}()
	}
	f.mu.Unlock()
	select {
	case done := <-running:
		f.mu.Lock()
		delete(f.attempts, address)
		f.mu.Unlock()
		return done.conn, done.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Failure returns why the last attempt did not reach the Pod. It returns nil if the Pod was reached, regardless of etcd's response.
func (f *Forwarder) Failure(pod string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failures[pod]
}

func (f *Forwarder) connect(namespace, pod, port string) (net.Conn, error) {
	forwarding, err := f.dial(namespace, pod)
	f.mu.Lock()
	f.failures[pod] = err
	if err == nil {
		delete(f.failures, pod)
	}
	f.mu.Unlock()
	if err != nil {
		return nil, fmt.Errorf("forward to Pod %s: %w", pod, err)
	}
	conn, err := openStreams(forwarding, port)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("forward port %s of Pod %s: %w", port, pod, err), forwarding.Close())
	}
	return conn, nil
}

// dial opens the port forwarding of a Pod over a WebSocket, or over plain SPDY if the server or a proxy does not
// support that.
func (f *Forwarder) dial(namespace, pod string) (httpstream.Connection, error) {
	where := f.pods.Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("portforward").URL()
	overWebsocket, err := portforward.NewSPDYOverWebsocketDialerForStreaming(where, f.config)
	if err != nil {
		return nil, fmt.Errorf("set up WebSocket: %w", err)
	}
	plain, err := f.plainDialer(where)
	if err != nil {
		return nil, fmt.Errorf("set up SPDY: %w", err)
	}
	dialer := portforward.NewFallbackDialerForStreaming(overWebsocket, plain, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	})
	conn, _, err := dialer.Dial(portforward.PortForwardProtocolV1Name)
	return conn, err
}

func (f *Forwarder) plainDialer(where *url.URL) (httpstream.Dialer, error) {
	transport, upgrader, err := spdy.RoundTripperFor(f.config)
	if err != nil {
		return nil, err
	}
	return spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, where), nil
}

// openStreams opens the two streams that port forwarding needs for one connection: errors and data.
func openStreams(forwarding httpstream.Connection, port string) (net.Conn, error) {
	headers := http.Header{}
	headers.Set(corev1.PortHeader, port)
	headers.Set(corev1.PortForwardRequestIDHeader, strconv.Itoa(0))
	headers.Set(corev1.StreamType, corev1.StreamTypeError)
	errorStream, err := forwarding.CreateStream(headers)
	if err != nil {
		return nil, fmt.Errorf("open error stream: %w", err)
	}
	headers.Set(corev1.StreamType, corev1.StreamTypeData)
	data, err := forwarding.CreateStream(headers)
	if err != nil {
		return nil, fmt.Errorf("open data stream: %w", err)
	}
	return pipe(forwarding, errorStream, data), errorStream.Close() // nothing is written to the error stream
}

// pipe turns a forwarded stream into a net.Conn with deadlines. When either side closes, it closes the port forwarding too.
func pipe(forwarding io.Closer, errorStream io.Reader, data io.ReadWriter) net.Conn {
	ours, theirs := net.Pipe()
	end := sync.OnceFunc(func() {
		_ = theirs.Close()
		_ = forwarding.Close()
	})
	go func() {
		defer end()
		_, _ = io.Copy(theirs, data)
	}()
	go func() {
		defer end()
		_, _ = io.Copy(data, theirs)
	}()
	go func() {
		if fault, _ := io.ReadAll(errorStream); len(fault) > 0 { // no process listens on the port, or it has stopped
			end()
		}
	}()
	return ours
}
