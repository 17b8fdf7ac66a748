package launcher

import (
	"net"
	"slices"
	"strings"
	"testing"
)

func TestReservedPortsGoOnlyToThoseWhoNameThem(t *testing.T) {
	listen := func(address string) string {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = l.Close() }()
		return "http://" + l.Addr().String()
	}
	reserved, err := ReserveURLs(200)
	if err != nil {
		t.Fatal(err)
	}
	for range 300 {
		if url := listen("127.0.0.1:0"); slices.Contains(reserved, url) {
			t.Fatalf("another listener got %s", url)
		}
	}
	listen(strings.TrimPrefix(reserved[0], "http://"))
}
