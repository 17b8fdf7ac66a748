package fitness

import "time"

// Settings are what the figures of a member depend on.
type Settings struct {
	CPULimit  float64 // in cores; 0 if it has none
	Heartbeat time.Duration
	PeerTLS   bool
}

// Recommended returns the limits. etcd's FAQ names those for the disk. A round trip should take less than half the heartbeat interval.
func (s Settings) Recommended() Delays {
	return Delays{LogSync: 10 * time.Millisecond, Commit: 25 * time.Millisecond, RoundTrip: s.Heartbeat / 2, Elections: 5}
}

// RoundTrip returns the real time for the mean of etcd's metric. One of etcd's two probes reconnects each time, which takes one more
// round trip, or two with TLS (rafthttp: AddPeer, NewTimeoutTransport).
func (s Settings) RoundTrip(reported time.Duration) time.Duration {
	if s.PeerTLS {
		return reported / 2
	}
	return reported * 2 / 3
}

// slowTrip is more than a round trip across an ocean takes, and more than the timers allow for: a member may be far away on purpose.
func (s Settings) slowTrip() time.Duration { return max(250*time.Millisecond, s.Heartbeat*5/2) }
