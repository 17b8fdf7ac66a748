package etcdfake

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Peers returns a PeerReader for the metrics ports of the members. The port number is ignored; the host is that of the client URL.
func (w *World) Peers() etcd.PeerReader { return peerReader{w} }

type peerReader struct{ world *World }

// ConnectedPeers implements etcd.PeerReader. It returns the members that are connected to the one at a metrics port. A leader leaves out
// those that World.Stall has stopped.
func (r peerReader) ConnectedPeers(ctx context.Context, port etcd.Target) ([]uint64, error) {
	r.world.mu.Lock()
	defer r.world.mu.Unlock()
	p, err := r.processAt(ctx, port)
	if err != nil {
		return nil, err
	}
	var heard []uint64
	for id, q := range p.peers {
		if !p.leads() || !q.process.isStalled() {
			heard = append(heard, id)
		}
	}
	slices.Sort(heard)
	return heard, nil
}

// Progress implements etcd.PeerReader.
func (r peerReader) Progress(ctx context.Context, port etcd.Target) (etcd.Progress, error) {
	r.world.mu.Lock()
	defer r.world.mu.Unlock()
	p, err := r.processAt(ctx, port)
	if err != nil {
		return etcd.Progress{}, err
	}
	s := p.status()
	return etcd.Progress{MemberID: s.MemberID, HasLeader: s.Leader != 0, RaftAppliedIndex: s.RaftAppliedIndex}, nil
}

// processAt returns the process that answers at a metrics port. The caller holds the world's lock.
func (r peerReader) processAt(ctx context.Context, port etcd.Target) (*Process, error) {
	p, err := r.listenerAt(ctx, port)
	if err != nil {
		return nil, err
	}
	if err := r.world.checkAnswers(p); err != nil {
		return nil, fmt.Errorf("%w: %w", etcd.ErrUnreachable, err)
	}
	return p, nil
}

// listenerAt returns the process that listens at a metrics port, or nil.
func (r peerReader) listenerAt(ctx context.Context, port etcd.Target) (*Process, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", etcd.ErrUnreachable, err)
	}
	host, err := hostOf(port.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("parse metrics URL: %w", err)
	}
	return r.world.find(func(p *Process) bool {
		own, err := hostOf(p.args.ClientURL)
		return err == nil && own == host
	}), nil
}

func hostOf(address string) (string, error) {
	if err := checkURL(address); err != nil {
		return "", err
	}
	u, err := url.Parse(address)
	if err != nil {
		return "", err
	}
	return u.Hostname(), nil
}
