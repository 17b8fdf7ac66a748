package controlplane

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

// Client sends the few requests to the API server that the testbed command needs.
type Client struct {
	http   *http.Client
	server string
}

// NodeState is the state of a node according to its Node object.
type NodeState struct {
	Name      string
	Ready     bool
	Heartbeat time.Time
	Version   string
	Images    []string
}

// NewClient returns a client with the administrator's certificate.
func NewClient(l layout.Layout) (*Client, error) {
	cert, err := tls.LoadX509KeyPair(l.PKI("admin.crt"), l.PKI("admin.key"))
	if err != nil {
		return nil, fmt.Errorf("load the administrator's certificate: %w", err)
	}
	ca, err := os.ReadFile(l.PKI("ca.crt"))
	if err != nil {
		return nil, fmt.Errorf("load the CA: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(ca) {
		return nil, errors.New("load the CA: it has no certificate")
	}
	config := &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: pool, MinVersion: tls.VersionTLS12}
	transport := &http.Transport{TLSClientConfig: config}
	return &Client{http: &http.Client{Transport: transport, Timeout: 5 * time.Second}, server: network.Of(l).APIServer()}, nil
}

func (c *Client) request(ctx context.Context, method, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.server+path, nil)
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, fmt.Errorf("call the API server: %w", err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, fmt.Errorf("read the API server's answer: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s %s on the API server: %s", method, path, resp.Status)
	}
	return body, nil
}

// Delete deletes the object at a path.
func (c *Client) Delete(ctx context.Context, path string) error {
	_, err := c.request(ctx, http.MethodDelete, path)
	return err
}

// Ready returns nil once the API server is ready.
func (c *Client) Ready(ctx context.Context) error {
	_, err := c.request(ctx, http.MethodGet, "/readyz")
	return err
}

// Version returns the version of the API server.
func (c *Client) Version(ctx context.Context) (string, error) {
	raw, err := c.request(ctx, http.MethodGet, "/version")
	if err != nil {
		return "", err
	}
	var info struct{ GitVersion string }
	if err := json.Unmarshal(raw, &info); err != nil {
		return "", fmt.Errorf("decode version: %w", err)
	}
	return info.GitVersion, nil
}

// Exists reports whether there is an object at a path.
func (c *Client) Exists(ctx context.Context, path string) bool {
	_, err := c.request(ctx, http.MethodGet, path)
	return err == nil
}

// Nodes returns the state of all registered nodes.
func (c *Client) Nodes(ctx context.Context) (map[string]NodeState, error) {
	raw, err := c.request(ctx, http.MethodGet, "/api/v1/nodes")
	if err != nil {
		return nil, err
	}
	return parseNodes(raw)
}

func parseNodes(raw []byte) (map[string]NodeState, error) {
	var list struct {
		Items []struct {
			Metadata struct{ Name string }
			Status   struct {
				NodeInfo   struct{ KubeletVersion string }
				Conditions []struct {
					Type, Status      string
					LastHeartbeatTime time.Time
				}
				Images []struct{ Names []string }
			}
		}
	}
	if err := json.Unmarshal(raw, &list); err != nil {
		return nil, fmt.Errorf("decode nodes: %w", err)
	}
	nodes := map[string]NodeState{}
	for _, item := range list.Items {
		n := NodeState{Name: item.Metadata.Name, Version: item.Status.NodeInfo.KubeletVersion}
		for _, c := range item.Status.Conditions {
			if c.Type == "Ready" {
				n.Ready, n.Heartbeat = c.Status == "True", c.LastHeartbeatTime
			}
		}
		for _, i := range item.Status.Images {
			n.Images = append(n.Images, i.Names...)
		}
		nodes[n.Name] = n
	}
	return nodes, nil
}
