package operator

import (
	"net"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// TestOperatorFindsMembersWithoutDNS takes addresses only from the status of Pods, and from package consent.
func TestOperatorFindsMembersWithoutDNS(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())

	up := &corev1.Pod{Namespace: "team", Name: "demo-up", Status: corev1.PodStatus{PodIP: "127.0.0.1"}}
	pending := &corev1.Pod{Namespace: "team", Name: "demo-pending"}
	ended := up.DeepCopy()
	ended.Name, ended.Status.Phase = "demo-ended", corev1.PodSucceeded
	dialer := podDialer{pods: kubetest.NewClient(up, pending, ended), tcp: net.Dialer{Timeout: 10 * time.Second}}
	expect := func(what string, reachable bool, conn net.Conn, err error) {
		if (err == nil) != reachable {
			t.Errorf("%s: %v", what, err)
		}
		if err == nil {
			_ = conn.Close()
		}
	}
	for member, reachable := range map[string]bool{"demo-up": true, "demo-pending": false, "demo-ended": false, "demo-missing": false} {
		conn, err := dialer.connectPod(t.Context(), etcd.Pod{Namespace: "team", Name: member}, port)
		expect(member, reachable, conn, err)
	}
	for host, reachable := range map[string]bool{"127.0.0.1": true, "localhost": false, "demo-up.demo.team.svc": false} {
		conn, err := dialer.connectAddress(t.Context(), net.JoinHostPort(host, port))
		expect(host, reachable, conn, err)
	}
}
