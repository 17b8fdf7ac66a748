package fitness

import "time"

// Settings are the parts of a member's configuration that are needed to interpret its metrics.
type Settings struct {
	CPULimit  float64 // in cores; 0 if it has none
	Heartbeat time.Duration
	PeerTLS   bool
}

// Recommended returns the thresholds. The disk thresholds are from etcd's FAQ. A round trip should take less than half the heartbeat
// interval.
func (s Settings) Recommended() Delays {
	return Delays{LogSync: 10 * time.Millisecond, Commit: 25 * time.Millisecond, RoundTrip: s.Heartbeat / 2, Elections: 5}
}

// RoundTrip converts the mean of etcd's metric to the real round-trip time. One of etcd's two probes reconnects each time, which takes one
// more round trip, or two with TLS (rafthttp: AddPeer, NewTimeoutTransport).
func (s Settings) RoundTrip(reported time.Duration) time.Duration {
	if s.PeerTLS {
		return reported / 2
	}
	return reported * 2 / 3
}

// slowTrip is the threshold for SlowNetwork. A member may be far away on purpose, so it is above both an intercontinental round trip
// and what the heartbeat interval allows for.
func (s Settings) slowTrip() time.Duration { return max(250*time.Millisecond, s.Heartbeat*5/2) }
