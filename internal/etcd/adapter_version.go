package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

// notDecided is the version that etcd reports for a cluster whose members have not agreed on one yet.
const notDecided = "not_decided"

// ClusterVersion implements Reader. gRPC does not offer the cluster version, so it is read over HTTP on the client port, without
// credentials.
func (c *client) ClusterVersion(ctx context.Context) (string, error) {
	defer hang.Watch(ctx)()
	response, err := c.session.adapter.get(ctx, c.session.target, "/version")
	if err != nil {
		return "", fmt.Errorf("read the cluster version: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("read the cluster version: %w: status %d", ErrNoVersion, response.StatusCode)
	}
	return parseClusterVersion(io.LimitReader(response.Body, 4096))
}

func parseClusterVersion(body io.Reader) (string, error) {
	var response struct {
		Cluster *string `json:"etcdcluster"`
	}
	if err := json.NewDecoder(body).Decode(&response); err != nil {
		return "", fmt.Errorf("parse the cluster version: %w: %w", ErrNoVersion, err)
	}
	switch {
	case response.Cluster == nil:
		return "", fmt.Errorf("parse the cluster version: %w: etcdcluster is missing", ErrNoVersion)
	case *response.Cluster == notDecided:
		return "", nil
	}
	return *response.Cluster, checkNames(*response.Cluster)
}

// downgradeTarget returns the target of the current downgrade. After a downgrade etcd still reports its target, but not as enabled.
func downgradeTarget(info *etcdserverpb.DowngradeInfo) string {
	if !info.GetEnabled() {
		return ""
	}
	return info.GetTargetVersion()
}

// ValidateDowngrade implements Downgrader.
func (c *client) ValidateDowngrade(ctx context.Context, version string) error {
	return c.read(ctx, downgradeCall(clientv3.DowngradeValidate, version))
}

// EnableDowngrade implements Downgrader.
func (c *client) EnableDowngrade(ctx context.Context, version string) error {
	return c.change(ctx, downgradeCall(clientv3.DowngradeEnable, version))
}

// CancelDowngrade implements Downgrader.
func (c *client) CancelDowngrade(ctx context.Context) error {
	err := c.change(ctx, downgradeCall(clientv3.DowngradeCancel, ""))
	if errors.Is(err, ErrNotDowngrading) { // only 3.5 answers with this error
		return nil
	}
	return err
}

func downgradeCall(action clientv3.DowngradeAction, version string) func(context.Context, *services) error {
	return func(ctx context.Context, etcd *services) error {
		_, err := etcd.Downgrade(ctx, action, version)
		return err
	}
}
