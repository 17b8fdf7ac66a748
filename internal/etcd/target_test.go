package etcd_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestAdapterConnectsToTheAddressOfATarget(t *testing.T) {
	address := strings.TrimPrefix(serverWith(nil).serve(t, "127.0.0.1:0"), "http://")
	if err := connect(t, etcd.Target{Endpoint: "http://member.invalid:2379", Address: address}).Read(within(t, time.Minute)); err != nil {
		t.Error(err)
	}
}
