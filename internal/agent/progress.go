package agent

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The steps of an agent, reported in SnapshotProgress.
const (
	stepConnecting = "Connecting"
	stepStreaming  = "Streaming"
	stepVerifying  = "Verifying"
)

// Progress is the progress of an agent. The zero value is ready to use.
type Progress struct {
	mu         sync.Mutex
	now        v1alpha2.SnapshotProgress
	standby    func() *task.StandbyState // nil unless the agent is a standby
	splitBrain *task.SplitBrainDetectorState
}

func (p *Progress) begin(step, member string, total int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.now = v1alpha2.SnapshotProgress{Step: step, Member: member, TotalBytes: total}
}

func (p *Progress) add(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.now.Bytes += int64(n)
}

// merge reports the progress of a merge. Each of its three steps counts as one third.
func (p *Progress) merge(step archive.Step, done, total int64) {
	steps := []archive.Step{archive.StepSegments, archive.StepBase, archive.StepWrite}
	total = max(total, done, 1)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.now = v1alpha2.SnapshotProgress{
		Step: task.StepMerging, Bytes: int64(slices.Index(steps, step))*total + done, TotalBytes: int64(len(steps)) * total,
	}
}

func (p *Progress) setStandby(state func() *task.StandbyState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.now = v1alpha2.SnapshotProgress{}
	p.standby = state
}

func (p *Progress) setSplitBrainDetector(state *task.SplitBrainDetectorState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.splitBrain = state
}

// State returns the response to GET /progress.
func (p *Progress) State() task.FetchState {
	p.mu.Lock()
	defer p.mu.Unlock()
	state := task.FetchState{SnapshotProgress: p.now, SplitBrainDetector: p.splitBrain}
	if p.standby != nil {
		state.Standby = p.standby()
	}
	return state
}

// countReads returns a reader that adds the bytes that are read from it to the progress.
func (p *Progress) countReads(from io.Reader) io.Reader { return counter{from, p} }

type counter struct {
	io.Reader
	progress *Progress
}

func (c counter) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.progress.add(n)
	return n, err
}

const headerTimeout = 5 * time.Second

// Serve runs the agent's HTTP server until the context ends. It serves GET /progress, and lets uploads handle a snapshot that a user
// sends.
func (p *Progress) Serve(ctx context.Context, listener net.Listener, uploads *Uploads) error {
	mux := http.NewServeMux()
	mux.Handle("PUT "+task.UploadPath, uploads)
	mux.HandleFunc("GET /progress", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(p.State())
	})
	return serve(ctx, listener, mux)
}

func serve(ctx context.Context, listener net.Listener, handler http.Handler) error {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: headerTimeout}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
