package lean

import (
	"cmp"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// limitRetransmission ends a connection whose data stays unacknowledged. Otherwise the kernel could deliver a change minutes after its
// caller has given up, when a partition heals.
func limitRetransmission(socket net.Conn, limit time.Duration) (err error) {
	tcp, is := socket.(*net.TCPConn)
	if !is {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
	})
	return cmp.Or(closed, err)
}
