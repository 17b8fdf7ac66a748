//go:build robustness

package robustness

import (
	"context"
	"crypto/x509"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/paging"
)

// dialer connects the operator to members. Its connections inject the operator's faults: crashes, errors and unreachable members.
type dialer struct {
	*interference
	etcd.Dialer
	observer *observer
}

// Dial implements etcd.Dialer.
func (d dialer) Dial(t etcd.Target) (etcd.Client, error) {
	c, err := d.Dialer.Dial(t)
	if err != nil {
		return nil, err
	}
	return &memberClient{interference: d.interference, Client: c, host: hostOf(t.Endpoint), observer: d.observer}, nil
}

// handshakes lets the operator read the certificates of members.
type handshakes struct {
	*interference
	etcd.CertificateReader
}

// Certificate implements etcd.CertificateReader.
func (h handshakes) Certificate(ctx context.Context, port etcd.Target) (*x509.Certificate, error) {
	if err := h.checkReachable(ctx, hostOf(port.Endpoint)); err != nil {
		return nil, err
	}
	return h.CertificateReader.Certificate(ctx, port)
}

// peers connects the operator to the metrics ports of members.
type peers struct {
	*interference
	etcd.PeerReader
}

// ConnectedPeers implements etcd.PeerReader.
func (p peers) ConnectedPeers(ctx context.Context, port etcd.Target) ([]uint64, error) {
	if err := p.checkReachable(ctx, hostOf(port.Endpoint)); err != nil {
		return nil, err
	}
	return p.PeerReader.ConnectedPeers(ctx, port)
}

// Sample implements etcd.PeerReader.
func (p peers) Sample(ctx context.Context, port etcd.Target) (etcd.Sample, error) {
	if err := p.checkReachable(ctx, hostOf(port.Endpoint)); err != nil {
		return etcd.Sample{}, err
	}
	return p.PeerReader.Sample(ctx, port)
}

// MVCC implements etcd.PeerReader.
func (p peers) MVCC(ctx context.Context, port etcd.Target) (etcd.MVCC, error) {
	if err := p.checkReachable(ctx, hostOf(port.Endpoint)); err != nil {
		return etcd.MVCC{}, err
	}
	return p.PeerReader.MVCC(ctx, port)
}

// hostOf returns the name of the member in a URL.
func hostOf(url string) string {
	_, host, _ := strings.Cut(url, "://")
	host, _, _ = strings.Cut(host, ".")
	return host
}

// checkReachable returns an error if the operator cannot reach the member.
func (m *interference) checkReachable(ctx context.Context, host string) error {
	if err := m.checkAlive(ctx); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cutOff || m.cutOffFrom != "" && m.cutOffFrom == host {
		return fmt.Errorf("disconnected: %w", etcd.ErrUnreachable)
	}
	return nil
}

// memberClient is the operator's connection to one member.
type memberClient struct {
	*interference
	etcd.Client
	host     string
	observer *observer
}

func (m *memberClient) checkRead(ctx context.Context) error { return m.checkReachable(ctx, m.host) }

// write makes a call that changes etcd. An injected error either prevents the call, or hides that it has succeeded.
func (m *memberClient) write(ctx context.Context, name string, do func() error) error {
	if err := m.checkRead(ctx); err != nil {
		return err
	}
	kind := m.drawError()
	if kind == "error" || kind == "conflict" {
		return fmt.Errorf("simulated error: %w", etcd.ErrNoLeader)
	}
	err := m.runEffect("etcd "+name, do)
	if err == nil && kind == "lost" {
		return fmt.Errorf("simulated error: %w", etcd.ErrAmbiguous)
	}
	return err
}

func (m *memberClient) Status(ctx context.Context) (etcd.Status, error) {
	if err := m.checkRead(ctx); err != nil {
		return etcd.Status{}, err
	}
	return m.Client.Status(ctx)
}

func (m *memberClient) Read(ctx context.Context) error {
	if err := m.checkRead(ctx); err != nil {
		return err
	}
	return m.Client.Read(ctx)
}

func (m *memberClient) ReadLocal(ctx context.Context) error {
	if err := m.checkRead(ctx); err != nil {
		return err
	}
	return m.Client.ReadLocal(ctx)
}

func (m *memberClient) Members(ctx context.Context) (etcd.MemberList, error) {
	if err := m.checkRead(ctx); err != nil {
		return etcd.MemberList{}, err
	}
	return m.Client.Members(ctx)
}

func (m *memberClient) Alarms(ctx context.Context) ([]etcd.Alarm, error) {
	if err := m.checkRead(ctx); err != nil {
		return nil, err
	}
	return m.Client.Alarms(ctx)
}

func (m *memberClient) HashKV(ctx context.Context, revision int64) (etcd.HashKV, error) {
	if err := m.checkRead(ctx); err != nil {
		return etcd.HashKV{}, err
	}
	return m.Client.HashKV(ctx, revision)
}

func (m *memberClient) HashPage(ctx context.Context, page paging.Page) (etcd.PageHash, error) {
	if err := m.checkRead(ctx); err != nil {
		return etcd.PageHash{}, err
	}
	return m.Client.HashPage(ctx, page)
}

func (m *memberClient) AuthStatus(ctx context.Context) (etcd.AuthStatus, error) {
	if err := m.checkRead(ctx); err != nil {
		return etcd.AuthStatus{}, err
	}
	return m.Client.AuthStatus(ctx)
}

func (m *memberClient) AddLearner(ctx context.Context, peerURL string) (added etcd.Member, err error) {
	err = m.write(ctx, "AddLearner", func() (err error) {
		added, err = m.Client.AddLearner(ctx, peerURL)
		return err
	})
	return added, err
}

func (m *memberClient) Promote(ctx context.Context, id uint64) error {
	return m.write(ctx, "Promote", func() error { return m.Client.Promote(ctx, id) })
}

func (m *memberClient) Remove(ctx context.Context, id uint64) error {
	return m.write(ctx, "Remove", func() error {
		m.observer.checkRemoval(id)
		return m.Client.Remove(ctx, id)
	})
}

func (m *memberClient) MoveLeader(ctx context.Context, to uint64) error {
	return m.write(ctx, "MoveLeader", func() error { return m.Client.MoveLeader(ctx, to) })
}

func (m *memberClient) Disarm(ctx context.Context, alarm etcd.Alarm) error {
	return m.write(ctx, "Disarm", func() error { return m.Client.Disarm(ctx, alarm) })
}
