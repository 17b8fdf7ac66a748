//go:build !linux

package lean

import (
	"net"
	"time"
)

// limitRetransmission needs Linux, where the operator runs.
func limitRetransmission(net.Conn, time.Duration) error { return nil }
