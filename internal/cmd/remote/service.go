package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/kube"
)

// Backend is a port of a Pod behind a Service.
type Backend struct {
	Pod  types.NamespacedName
	Port int32
}

// FindBackend resolves host as a Pod in namespace would. If host is a Service, it returns a ready Pod behind it, otherwise nil.
func FindBackend(ctx context.Context, from client.Reader, namespace, host, port string) (*Backend, error) {
	key, isCertain := serviceOfHost(namespace, host)
	if key.Name == "" {
		return nil, nil
	}
	service := &corev1.Service{}
	switch err := from.Get(ctx, key, service); {
	case err == nil:
		return backendOf(ctx, from, service, port)
	case isCertain:
		return nil, fmt.Errorf("read Service %s: %w", key, err)
	}
	return nil, nil
}

// serviceOfHost returns the Service that a DNS name may refer to. isCertain is false if the name could also be external:
// example.com may or may not be Service "example" in namespace "com".
func serviceOfHost(namespace, host string) (key types.NamespacedName, isCertain bool) {
	parts := strings.Split(strings.ToLower(host), ".")
	switch at := slices.Index(parts, "svc"); {
	case at >= 2:
		domain := strings.TrimSuffix(strings.Join(parts[at+1:], "."), ".")
		return types.NamespacedName{Namespace: parts[at-1], Name: parts[at-2]}, domain == "" || strings.HasSuffix(domain, ".local")
	case len(parts) == 2:
		return types.NamespacedName{Namespace: parts[1], Name: parts[0]}, false
	case len(parts) == 1 && net.ParseIP(host) == nil:
		return types.NamespacedName{Namespace: namespace, Name: parts[0]}, false
	}
	return key, false
}

func backendOf(ctx context.Context, from client.Reader, service *corev1.Service, port string) (*Backend, error) {
	key := client.ObjectKeyFromObject(service)
	i := slices.IndexFunc(service.Spec.Ports, func(p corev1.ServicePort) bool { return strconv.Itoa(int(p.Port)) == port })
	if i < 0 || len(service.Spec.Selector) == 0 {
		return nil, fmt.Errorf("forward to Service %s: it selects no Pods for port %s", key, port)
	}
	var pods corev1.PodList
	if err := from.List(ctx, &pods, client.InNamespace(key.Namespace), client.MatchingLabels(service.Spec.Selector)); err != nil {
		return nil, fmt.Errorf("list the Pods of Service %s: %w", key, err)
	}
	for _, pod := range pods.Items {
		if target := targetPort(service.Spec.Ports[i], &pod); kube.IsReady(&pod) && target != 0 {
			return &Backend{client.ObjectKeyFromObject(&pod), target}, nil
		}
	}
	return nil, fmt.Errorf("forward to Service %s: none of its %d Pods is ready", key, len(pods.Items))
}

func targetPort(port corev1.ServicePort, pod *corev1.Pod) int32 {
	if port.TargetPort.Type == intstr.Int {
		return cmp.Or(port.TargetPort.IntVal, port.Port)
	}
	for _, container := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		for _, p := range container.Ports {
			if p.Name == port.TargetPort.StrVal {
				return p.ContainerPort
			}
		}
	}
	return 0
}

// ConnectBackend connects to a backend. Unlike Connect, it supports concurrent connection attempts to one port.
func (f *Forwarder) ConnectBackend(b Backend) (net.Conn, error) {
	forwarding, err := f.dial(b.Pod.Namespace, b.Pod.Name)
	if err != nil {
		return nil, fmt.Errorf("forward to Pod %s: %w", b.Pod, err)
	}
	conn, err := openStreams(forwarding, strconv.Itoa(int(b.Port)))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("forward port %d of Pod %s: %w", b.Port, b.Pod, err), forwarding.Close())
	}
	return conn, nil
}
