package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

type records map[string]string

func (r records) LookupNetIP(_ context.Context, _, host string) (found []netip.Addr, err error) {
	for address := range strings.FieldsSeq(r[host]) {
		found = append(found, netip.MustParseAddr(address))
	}
	if found == nil {
		return nil, &net.DNSError{IsNotFound: true}
	}
	return found, nil
}

func podAt(namespace, name string, addresses ...string) *corev1.Pod {
	p := &corev1.Pod{Namespace: namespace, Name: name}
	p.Status.Phase, p.Status.PodIP = corev1.PodRunning, addresses[0]
	for _, address := range addresses {
		p.Status.PodIPs = append(p.Status.PodIPs, corev1.PodIP{IP: address})
	}
	return p
}

func apiWith(objects ...client.Object) client.WithWatch {
	podIP := func(o client.Object) []string { return []string{o.(*corev1.Pod).Status.PodIP} }
	return fake.NewClientBuilder().WithObjects(objects...).WithIndex(&corev1.Pod{}, "status.podIP", podIP).Build()
}

func TestOnlyOwnPodsNeedNoConsent(t *testing.T) {
	onNode, ended := podAt("shop", "on-node", "192.0.2.3"), podAt("shop", "ended", "192.0.2.2")
	onNode.Spec.HostNetwork, ended.Status.Phase = true, corev1.PodSucceeded
	gate := &Allowlist{
		APIReader: apiWith(podAt("shop", "etcd-0", "192.0.2.1", "2001:db8::1"), podAt("bank", "etcd-0", "192.0.2.2"), onNode, ended),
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
		if place, err := gate.For("shop")(t.Context(), tc.url); place.Address != tc.address || !errors.Is(err, tc.err) {
			t.Errorf("%s with the rules %q: %q, %v; want %q, %v", tc.url, tc.rules, place.Address, err, tc.address, tc.err)
		}
	}
}

func TestAPlaceIsLocalIfItLeadsIntoTheOwnNamespace(t *testing.T) {
	service := &corev1.Service{Namespace: "shop", Name: "etcd-0"}
	service.Spec.ClusterIPs, service.Spec.Ports = []string{"192.0.2.10"}, []corev1.ServicePort{{NodePort: 32380}}
	service.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "192.0.2.11"}}
	rules, _ := Parse([]string{"shop=192.0.2.0/24", "shop=bank"})
	api := apiWith(podAt("shop", "a", "192.0.2.1"), podAt("bank", "b", "198.51.100.2"), service)
	locate := (&Allowlist{Rules: rules, APIReader: api}).For("shop")
	for address, local := range map[string]bool{
		"192.0.2.1:2380": true, "192.0.2.10:2380": true, "192.0.2.11:2380": true, "192.0.2.5:32380": true,
		"192.0.2.5:2380": false, "198.51.100.2:2380": false,
	} {
		if place, err := locate(t.Context(), "http://"+address); err != nil || place.Local != local {
			t.Errorf("%s: %+v, %v", address, place, err)
		}
	}
}

func TestOneLocatorAsksAboutFewAddresses(t *testing.T) {
	var many strings.Builder
	for i := range 200 {
		fmt.Fprintf(&many, "192.0.2.%d ", i)
	}
	requests := 0
	counting := kubetest.Intercept(apiWith(), func(_ kubetest.Request, send func() error) error { requests++; return send() })
	rules, _ := Parse([]string{"shop=192.0.2.0/24"})
	locate := (&Allowlist{Rules: rules, APIReader: counting, Resolver: records{"many.shop.svc": many.String()}}).For("shop")
	for range 3 {
		if _, err := locate(t.Context(), "http://many:2380"); !errors.Is(err, ErrNotAllowed) || requests > 0 {
			t.Fatalf("after %d requests: %v", requests, err)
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
