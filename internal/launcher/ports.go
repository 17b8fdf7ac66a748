package launcher

import (
	"fmt"
	"net"
	"time"
)

// ReserveURLs returns different URLs on loopback that nothing listens on. For a minute, Linux gives their ports only to a program that
// names them.
func ReserveURLs(count int) (urls []string, err error) {
	for range count {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("find a free port: %w", err)
		}
		defer func() { _ = l.Close() }()
		reservePort(l)
		urls = append(urls, "http://"+l.Addr().String())
	}
	return urls, nil
}

// reservePort closes a connection from the side of l, which leaves its port in TIME_WAIT. After an error, the port is merely free.
func reservePort(l net.Listener) {
	client, err := net.DialTimeout("tcp", l.Addr().String(), time.Second)
	if err != nil {
		return
	}
	defer func() { _ = client.Close() }()
	if server, err := l.Accept(); err == nil {
		_ = server.Close()
	}
}
