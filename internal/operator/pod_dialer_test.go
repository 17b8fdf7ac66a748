package operator

import (
	"net"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// TestOperatorFindsMembersWithoutDNS connects to names that no DNS server knows, so the address must come from the Pod's status.
func TestOperatorFindsMembersWithoutDNS(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())

	up := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "demo-up"}, Status: corev1.PodStatus{PodIP: "127.0.0.1"}}
	pending := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "demo-pending"}}
	dialer := podDialer{pods: kubetest.NewClient(up, pending), tcp: net.Dialer{Timeout: 10 * time.Second}}
	for member, reachable := range map[string]bool{"demo-up": true, "demo-pending": false, "demo-missing": false} {
		conn, err := dialer.connect(t.Context(), net.JoinHostPort(resource.Host(member, "demo", "team"), port))
		if (err == nil) != reachable {
			t.Errorf("%s: %v", member, err)
		}
		if err == nil {
			_ = conn.Close()
		}
	}
	if conn, err := dialer.connect(t.Context(), listener.Addr().String()); err != nil {
		t.Errorf("an address that names no member: %v", err)
	} else {
		_ = conn.Close()
	}
}
