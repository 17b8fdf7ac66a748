package cluster

import (
	"errors"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
	"github.com/cozystack/etcd-operator/test/testbed/internal/profile"
)

func TestTheNetworkStaysUntilTheWipe(t *testing.T) {
	c := stopped(t)
	want := network.Config{IPv6: true, Domain: "kube.example"}
	for _, given := range []network.Config{want, {}, {IPv6: true}, want} {
		if err := errors.Join(c.useNetwork(given), c.saveSettings(1, nil, profile.Fast)); err != nil || c.network() != want {
			t.Fatalf("with %s, the cluster has %s: %v", given, c.network(), err)
		}
	}
	if err := c.StartAddOn(t.Context(), "gcs"); err == nil || !strings.Contains(err.Error(), "needs IPv4") {
		t.Errorf("got %v, want a refusal of the add-on", err)
	}
	if err := c.wipe(); err != nil || c.network() != (network.Config{}) {
		t.Errorf("after the wipe, the cluster has %s: %v", c.network(), err)
	}
}

func TestAnUnusableNetworkIsRefused(t *testing.T) {
	c := stopped(t)
	if err := c.useNetwork(network.Config{Domain: "two words"}); err == nil || !strings.Contains(err.Error(), "invalid cluster domain") {
		t.Errorf("got %v, want a refusal of the domain", err)
	}
	if err := c.saveSettings(1, nil, profile.Fast); err != nil {
		t.Fatal(err)
	}
	for _, other := range []network.Config{{IPv6: true}, {Domain: "kube.example"}} {
		if err := c.useNetwork(other); err == nil || !strings.Contains(err.Error(), "down --wipe") {
			t.Errorf("with %s: got %v, want advice", other, err)
		}
	}
}
