package manager

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// bypassProxy keeps the requests for the Service of the API server from a proxy in the environment. Some platforms give Pods a public
// name instead of that address. Then NO_PROXY decides.
func bypassProxy(cfg *rest.Config, getenv func(string) string) {
	host := getenv("KUBERNETES_SERVICE_HOST")
	if net.ParseIP(host) != nil && cfg.Host == "https://"+net.JoinHostPort(host, getenv("KUBERNETES_SERVICE_PORT")) {
		cfg.Proxy = http.ProxyURL(nil)
	}
}

// ownImage returns the image that members and helpers get. Unless it is set, it is that of the operator's container, so that it follows
// Kustomize and "kubectl set image".
func (o *Options) ownImage(ctx context.Context, from client.Reader) (string, error) {
	if o.OperatorImage != "" {
		return o.OperatorImage, nil
	}
	pod := &corev1.Pod{}
	if err := from.Get(ctx, client.ObjectKey{Namespace: o.PodNamespace, Name: o.PodName}, pod); err != nil {
		return "", fmt.Errorf("read the image of the operator's Pod (set OPERATOR_IMAGE to skip that): %w", err)
	}
	i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == "manager" })
	if i < 0 {
		return "", errors.New("the operator's Pod has no container named manager: set OPERATOR_IMAGE to the operator's image")
	}
	return pod.Spec.Containers[i].Image, nil
}
