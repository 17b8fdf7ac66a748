package launcher

import (
	"fmt"
	"net"
	"time"
)

// ReserveURLs returns distinct loopback URLs with free ports. For a minute, Linux does not hand these ports out as ephemeral ports,
// but a program can still bind them explicitly.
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

// reservePort puts l's port into TIME_WAIT by closing a connection from the server side. On an error, the port is free but not reserved.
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
