package launcher

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"
)

// CreateWithAuth creates a snapshot without keys and with authentication enabled, by running a standalone etcd on loopback.
// Every initial member makes the same calls, so all get the same users and auth revision, and authorize later requests identically.
func (s Snapshot) CreateWithAuth(ctx context.Context, etcd, rootPassword string) error {
	if rootPassword == "" {
		return refuseStart(RestoreFailed, "cannot enable authentication: the operator's Secret has no password for root; "+
			"see the condition AuthReady; if the cluster has formed, delete this Pod")
	}
	scratch := Volume{DataDir: s.File + temporarySuffix}
	if err := os.RemoveAll(scratch.DataDir); err != nil {
		return fmt.Errorf("remove an unfinished attempt: %w", err)
	}
	defer func() { _ = os.RemoveAll(scratch.DataDir) }()
	run, err := OnLoopback(etcd, scratch.DataDir)
	if err != nil {
		return err
	}
	run.WhileServing = func(ctx context.Context) error { return enableAuth(ctx, run.URL, rootPassword) }
	if err := run.Run(ctx); err != nil {
		return refuseStart(RestoreFailed, "cannot enable authentication: %v", err)
	}
	database, err := os.ReadFile(scratch.db())
	if err != nil {
		return fmt.Errorf("read the initial data: %w", err)
	}
	sum := sha256.Sum256(database)                                                   // etcdutl refuses a file that was not written completely
	if err := os.WriteFile(s.File, append(database, sum[:]...), 0o600); err != nil { //nolint:gosec // the operator chooses the path
		return fmt.Errorf("write the initial data: %w", err)
	}
	return nil
}

func enableAuth(ctx context.Context, url, rootPassword string) error {
	if err := awaitClusterVersion(ctx, url); err != nil {
		return err
	}
	for _, call := range []struct {
		path string
		body map[string]string
	}{
		{"user/add", map[string]string{"name": "root", "password": rootPassword}},
		{"role/add", map[string]string{"name": "root"}},
		{"user/grant", map[string]string{"user": "root", "role": "root"}},
		{"enable", map[string]string{}},
	} {
		if err := postJSON(ctx, url+"/v3/auth/"+call.path, call.body); err != nil {
			return fmt.Errorf("call auth/%s: %w", call.path, err)
		}
	}
	return nil
}

// awaitClusterVersion waits until etcd has stored the cluster version. Every member's initial data needs it: a leader that already has
// a cluster version does not send it to a member that lacks it.
func awaitClusterVersion(ctx context.Context, url string) error {
	for {
		if text, err := readURL(ctx, url+"/version"); err == nil && !bytes.Contains(text, []byte("not_decided")) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for the cluster version: %w", ctx.Err())
		case <-time.After(startupCheckInterval):
		}
	}
}

func postJSON(ctx context.Context, url string, body map[string]string) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(text))
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if text, err = io.ReadAll(io.LimitReader(response.Body, maxQuoteLength)); response.StatusCode != http.StatusOK {
		return errors.Join(fmt.Errorf("%s: %s", response.Status, text), err)
	}
	return nil
}
