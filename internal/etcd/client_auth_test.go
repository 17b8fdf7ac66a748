package etcd_test

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Each case maps a prefix to the first key and the end of its range. The end is the prefix with its last byte increased, after trailing
// bytes 0xff are dropped. For etcd, the end "\x00" means that the range has no end.
func TestAPrefixIsTheRangeOfKeysThatBeginWithIt(t *testing.T) {
	for prefix, want := range map[string][2]string{
		"a":        {"a", "b"},
		"app/":     {"app/", "app0"},
		"a\xff":    {"a\xff", "b"},
		"a\xfe":    {"a\xfe", "a\xff"},
		"\xff\xff": {"\xff\xff", "\x00"},
		"":         {"\x00", "\x00"},
	} {
		got := etcd.Prefix(prefix, etcd.Read)
		if got != (etcd.Permission{Key: want[0], RangeEnd: want[1], Access: etcd.Read}) || got.Check() != nil {
			t.Errorf("prefix %q: got %+v, want %q", prefix, got, want)
		}
	}
}
