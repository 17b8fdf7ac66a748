package consent

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

type records map[string]string

func (r records) LookupNetIP(_ context.Context, _, host string) (found []netip.Addr, err error) {
	for _, address := range strings.Fields(r[host]) {
		found = append(found, netip.MustParseAddr(address))
	}
	if found == nil {
		return nil, &net.DNSError{IsNotFound: true}
	}
	return found, nil
}

func podAt(namespace, name string, addresses ...string) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	p.Status.Phase, p.Status.PodIP = corev1.PodRunning, addresses[0]
	for _, address := range addresses {
		p.Status.PodIPs = append(p.Status.PodIPs, corev1.PodIP{IP: address})
	}
	return p
}

func TestOnlyOwnPodsNeedNoConsent(t *testing.T) {
	onNode, ended := podAt("shop", "on-node", "192.0.2.3"), podAt("shop", "ended", "192.0.2.2")
	onNode.Spec.HostNetwork, ended.Status.Phase = true, corev1.PodSucceeded
	gate := &Gate{
		Pods: fake.NewClientBuilder().
			WithObjects(podAt("shop", "etcd-0", "192.0.2.1", "2001:db8::1"), podAt("bank", "etcd-0", "192.0.2.2"), onNode, ended).
			WithIndex(&corev1.Pod{}, "status.podIP", func(o client.Object) []string { return []string{o.(*corev1.Pod).Status.PodIP} }).Build(),
		Resolver: records{
			"etcd-0.etcd.shop.svc": "2001:db8::1 ::ffff:192.0.2.1", "etcd-0.etcd.bank.svc": "192.0.2.2", "alias.shop.svc": "192.0.2.2",
			"both.shop.svc": "192.0.2.1 192.0.2.2", "machine.example": "198.51.100.7",
		},
	}
	for _, tc := range []struct {
		url, rules, address string
		err                 error
	}{
		{"http://etcd-0.etcd.shop.svc:2379", "", "192.0.2.1:2379", nil},
		{"https://etcd-0.etcd:2380", "", "192.0.2.1:2380", nil},
		{"http://192.0.2.1:2379", "", "192.0.2.1:2379", nil},
		{"http://etcd-1.etcd.shop.svc:2379", "", "", ErrNoAddress},
		{"http://etcd-0.etcd.bank.svc:2379", "", "", ErrNotAllowed},
		{"http://etcd-0.etcd.bank.svc:2379", "bank=shop other=bank", "", ErrNotAllowed},
		{"http://etcd-0.etcd.bank.svc:2379", "shop=bank", "192.0.2.2:2379", nil},
		{"http://alias.shop.svc:2379", "", "", ErrNotAllowed},
		{"http://both.shop.svc:2379", "", "", ErrNotAllowed},
		{"http://192.0.2.3:2379", "", "", ErrNotAllowed},
		{"http://machine.example:2379", "shop=192.0.2.0/24 other=198.51.100.0/24", "", ErrNotAllowed},
		{"http://machine.example:2379", "*=198.51.100.0/24", "198.51.100.7:2379", nil},
		{"http://[2001:db8::7]:2379", "shop=2001:db8::/64", "[2001:db8::7]:2379", nil},
		{"http://192.0.2.1:2380,x=http://192.0.2.2:2380", "", "", ErrNotAllowed},
		{"unix://192.0.2.1:2380", "", "", ErrNotAllowed},
	} {
		var err error
		if gate.Rules, err = Parse(strings.Fields(tc.rules)); err != nil {
			t.Fatal(err)
		}
		if address, err := gate.Locate(t.Context(), "shop", tc.url); address != tc.address || !errors.Is(err, tc.err) {
			t.Errorf("%s with the rules %q: %q, %v; want %q, %v", tc.url, tc.rules, address, err, tc.address, tc.err)
		}
	}
}

func TestUnclearRulesAreRefused(t *testing.T) {
	for _, text := range []string{"", "shop", "=bank", "shop=", "shop=*", "shop=192.0.2.1", "192.0.2.0/24", "Shop=bank"} {
		if _, err := Parse([]string{text}); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
