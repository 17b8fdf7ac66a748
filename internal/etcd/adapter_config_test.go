package etcd

import (
	"testing"
	"time"
)

// etcd disconnects clients that ping more often than spec.options.grpcKeepAliveMinTime allows. The client pings every keepaliveTime,
// or, if the member's limit is longer, a second later than that limit.
func TestPingsAreNoMoreFrequentThanTheMemberAllows(t *testing.T) {
	for limit, want := range map[time.Duration]time.Duration{0: keepaliveTime, 5 * time.Second: keepaliveTime, time.Minute: 61 * time.Second} {
		if got := clientConfig(Target{MinPingInterval: limit}, nil).DialKeepAliveTime; got != want {
			t.Errorf("with a limit of %s, pings are sent every %s, want %s", limit, got, want)
		}
	}
}
