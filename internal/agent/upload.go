package agent

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Uploads receives a snapshot that a user sends from their machine (see package upload). Such requests come through the port
// forwarding of the API server, and so from the Pod's loopback address. Requests from other addresses are rejected.
type Uploads struct {
	// IdleTimeout is how long an upload may stall. After that, another one can begin.
	IdleTimeout time.Duration

	now     func() time.Time
	arrived chan *upload
}

const idleTimeout = 30 * time.Second

// NewUploads returns Uploads that wait for a request.
func NewUploads(now func() time.Time) *Uploads {
	return &Uploads{IdleTimeout: idleTimeout, now: now, arrived: make(chan *upload)}
}

// upload is one PUT request with a snapshot. It implements source.
type upload struct {
	name        string
	body        io.Reader
	setDeadline func(on bool) error // sets a deadline for the next read of body, or removes it
	broken      bool                // the connection ended early
	result      chan error          // receives the result of the verification
	responded   chan struct{}       // is closed when the sender knows the result
}

// ServeHTTP implements http.Handler. It responds when the snapshot is verified.
func (u *Uploads) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if host, _, err := net.SplitHostPort(r.RemoteAddr); err != nil || !net.ParseIP(host).IsLoopback() {
		http.Error(w, "snapshots are only accepted through the port forwarding of the API server", http.StatusForbidden)
		return
	}
	one := &upload{body: r.Body, result: make(chan error, 1), responded: make(chan struct{}), setDeadline: func(on bool) error {
		deadline := time.Time{}
		if on {
			deadline = u.now().Add(u.IdleTimeout)
		}
		return http.NewResponseController(w).SetReadDeadline(deadline)
	}}
	defer close(one.responded)
	select {
	case u.arrived <- one:
	case <-r.Context().Done():
		return
	}
	if err := <-one.result; err != nil {
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
	} else {
		w.Header().Set("Content-Length", "0")
		w.WriteHeader(http.StatusOK)
	}
	_ = http.NewResponseController(w).Flush() // the process exits soon
}

// URI implements source.
func (u *upload) URI() string { return u.name }

// Read implements source.
func (u *upload) Read(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(uploadReader{u}), nil
}

type uploadReader struct{ *upload }

func (r uploadReader) Read(p []byte) (int, error) {
	_ = r.setDeadline(true)
	n, err := r.body.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		r.broken = true
	}
	if !r.broken {
		_ = r.setDeadline(false) // the verification may take longer
	}
	return n, err
}

// receive waits until a user uploads a snapshot, and verifies it like a stored one. If the connection breaks, it waits for another upload.
func (a *Agent) receive(ctx context.Context, t task.Task) error {
	if hasData(t.DataDir) {
		return nil
	}
	for {
		a.Log.Info("waiting for an upload", "file", t.Upload)
		a.Progress.begin(task.StepWaiting, "", 0)
		var one *upload
		select {
		case one = <-a.Uploads.arrived:
		case <-ctx.Done():
			return ctx.Err()
		}
		one.name = t.Upload
		_, err := a.fetch(ctx, t, one)
		one.result <- err
		<-one.responded
		if !one.broken || ctx.Err() != nil {
			return err
		}
		a.Log.Info("the upload was interrupted", "error", err.Error())
	}
}
