package agent

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/cozystack/etcd-operator/internal/permission"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// This file moves data from a volume to the first new member of a recovery. The data goes over the network, because the two volumes may
// be bound to different nodes. The sender Pod and the member Pod share one certificate, and accept no other.

// send serves a snapshot or a member's data directory until ctx is canceled.
func (a *Agent) send(ctx context.Context, t task.Task) error {
	config, err := readTLS(a.Roots.TransferTLS, "")
	if err != nil || config.RootCAs == nil {
		return withReason(task.BadTask, errors.Join(fmt.Errorf("%w: the certificate for the transfer is missing", errTask), err))
	}
	config.ClientCAs = config.RootCAs
	config.ClientAuth = tls.RequireAndVerifyClientCert
	listener, err := tls.Listen("tcp", t.Sender.Address, config)
	if err != nil {
		return fmt.Errorf("listen for the new member: %w", err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("HEAD /"+t.Sender.Name, func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /"+t.Sender.Name, func(w http.ResponseWriter, r *http.Request) { a.sendData(r.Context(), t, w) })
	server := &http.Server{Handler: mux, ReadHeaderTimeout: headerTimeout}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	return server.Serve(listener)
}

func (a *Agent) sendData(ctx context.Context, t task.Task, w http.ResponseWriter) {
	data, err := a.openData(ctx, t)
	if err != nil {
		w.WriteHeader(http.StatusUnprocessableEntity)
		_ = json.NewEncoder(w).Encode(task.Report{Reason: reasonOf(ctx, err), Message: permission.Explain(err).Error()})
		return
	}
	defer data.Close()
	if _, err := io.Copy(w, data); err != nil {
		a.Log.Error(err, "the transfer was interrupted")
		panic(http.ErrAbortHandler) // otherwise the response would end as if it were complete
	}
}

func (a *Agent) openData(ctx context.Context, t task.Task) (io.ReadCloser, error) {
	if t.MemberData {
		dir, err := a.memberDir(t)
		if err != nil {
			return nil, err
		}
		return memberdata.Pack(dir), nil
	}
	object, err := a.object(task.Send, t)
	if err != nil {
		return nil, err
	}
	return object.Read(ctx)
}

const (
	senderInterval = 50 * time.Millisecond
	// senderTimeout is how long a sender may be unreachable. It may still be starting, or waiting for NetworkPolicies to apply.
	senderTimeout = networkPolicyDelay
)

// sender is the Pod that sends the data of a volume. It implements source.
type sender struct {
	agent *Agent
	uri   string
}

// URI implements source.
func (s sender) URI() string { return s.uri }

// Read implements source.
func (s sender) Read(ctx context.Context) (io.ReadCloser, error) {
	return s.request(ctx, http.MethodGet)
}

// awaitSender waits until the sender responds, so that a blocking NetworkPolicy is detected before any member is stopped.
func (a *Agent) awaitSender(ctx context.Context, t task.Task) error {
	if !t.FromSender || hasData(t.DataDir) {
		return nil
	}
	body, err := sender{agent: a}.request(ctx, http.MethodHead)
	if err != nil {
		return err
	}
	return body.Close()
}

// request waits until the operator publishes the sender's address, and sends the request. A GET also waits until no member uses the data.
func (s sender) request(ctx context.Context, method string) (io.ReadCloser, error) {
	config, err := readTLS(s.agent.Roots.TransferTLS, task.SenderHost)
	if err != nil {
		return nil, withReason(task.BadTask, err)
	}
	client := &http.Client{Transport: &http.Transport{
		TLSClientConfig: config, DialContext: (&net.Dialer{Timeout: headerTimeout}).DialContext, TLSHandshakeTimeout: senderTimeout,
	}}
	tick := time.NewTicker(senderInterval)
	defer tick.Stop()
	for since := s.agent.Now(); ctx.Err() == nil; <-tick.C {
		var at task.Sender
		text, _ := os.ReadFile(s.agent.Roots.Sender) // the kubelet may just be replacing it
		isPublished := json.Unmarshal(text, &at) == nil
		isBlocked := at.InUse && method == http.MethodGet
		if !isPublished || isBlocked {
			since = s.agent.Now()
			continue
		}
		body, err := requestFromSender(ctx, client, method, at)
		if err == nil || reasonOf(ctx, err) != task.StoreUnreachable || s.agent.Now().Sub(since) > senderTimeout {
			return body, err
		}
	}
	return nil, ctx.Err()
}

func requestFromSender(ctx context.Context, client *http.Client, method string, at task.Sender) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+at.Address+"/"+at.Name, http.NoBody)
	if err != nil {
		return nil, withReason(task.BadTask, err)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, withReason(task.StoreUnreachable, fmt.Errorf("the Pod %s is unreachable; a NetworkPolicy must allow port 2380 "+
			"between Pods with the label app.kubernetes.io/managed-by=etcd-operator: %w", at.Name, err))
	}
	if response.StatusCode == http.StatusOK {
		return struct {
			io.Reader
			io.Closer
		}{streamReader{response.Body}, response.Body}, nil
	}
	defer response.Body.Close()
	report := task.Report{Reason: task.StoreUnreachable, Message: "another Pod has the address of " + at.Name}
	_ = json.NewDecoder(response.Body).Decode(&report)
	return nil, withReason(report.Reason, errors.New(report.Message))
}
