package migrate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// requestTimeout limits the requests of one call together.
const requestTimeout = 10 * time.Second

// splitURL returns the host and the port of a URL, or empty values.
func splitURL(text string) (host string, port int32) {
	u, err := url.Parse(text)
	if err != nil {
		return "", 0
	}
	number, _ := strconv.ParseInt(u.Port(), 10, 32)
	return u.Hostname(), int32(number)
}

// podOfHost returns the Pod for a host name POD.SERVICE.NAMESPACE.svc, with or without the cluster domain.
func podOfHost(host string) (types.NamespacedName, bool) {
	parts := strings.Split(host, ".")
	return identity.PodOfHost(strings.Join(parts[:min(len(parts), 4)], "."))
}

// dial connects to Pods through the API server, and to everything else directly.
func (c *command) dial(ctx context.Context, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address) // the dialer reports a bad address
	if pod, isPod := podOfHost(host); isPod {
		return c.dialPod(ctx, pod, port)
	}
	return (&net.Dialer{}).DialContext(ctx, "tcp", address)
}

func (c *command) dialPod(ctx context.Context, pod types.NamespacedName, port string) (net.Conn, error) {
	return c.forwarder.ConnectPod(ctx, etcd.Pod(pod), port)
}

// call makes requests to one member, within requestTimeout.
func (api apiClient) call(ctx context.Context, target etcd.Target, requests func(context.Context, etcd.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	member, err := api.dialer.Dial(target)
	if err != nil {
		return err
	}
	defer func() { _ = member.Close() }()
	return requests(ctx, member)
}

var quotaMetric = regexp.MustCompile(`(?m)^etcd_server_quota_backend_bytes (\S+)$`)

// quotaOf returns the quota of a member, or 0 if it is unknown. Before 3.6, etcd reports it only in the metrics on its client port.
func (api apiClient) quotaOf(ctx context.Context, target etcd.Target, status etcd.Status) int64 {
	adapter, canReadMetrics := api.dialer.(etcd.Adapter)
	if status.DBSizeQuota != 0 || !canReadMetrics {
		return max(status.DBSizeQuota, 0)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	text, _ := etcd.NewMetrics(adapter).ReadText(ctx, target)
	found := quotaMetric.FindSubmatch(text)
	if found == nil {
		return 0
	}
	quota, _ := strconv.ParseFloat(string(found[1]), 64)
	return max(int64(quota), 0)
}

// checkAccess reports whether authentication is on. If so, it fails unless the client has the role root, which a snapshot needs.
func checkAccess(ctx context.Context, member etcd.Client) (authentication bool, err error) {
	if authentication, err = isAuthEnabled(ctx, member); authentication {
		_, err = member.Users(ctx)
	}
	return authentication, err
}

// isAuthEnabled reports whether authentication is enabled. etcd before 3.5 lacks AuthStatus, so the fallback is to authenticate:
// etcd checks the password only if authentication is enabled.
func isAuthEnabled(ctx context.Context, member etcd.Client) (bool, error) {
	auth, err := member.AuthStatus(ctx)
	switch {
	case err == nil:
		return auth.Enabled, nil
	case errors.Is(err, etcd.ErrAuthRequired) || errors.Is(err, etcd.ErrPermission):
		return true, nil
	}
	switch err := member.LogIn(ctx); {
	case errors.Is(err, etcd.ErrAuthOff):
		return false, nil
	case err == nil || errors.Is(err, etcd.ErrAuthFailed):
		return true, nil
	default:
		return false, fmt.Errorf("find out whether authentication is on: %w", err)
	}
}
