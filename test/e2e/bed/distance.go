package bed

import (
	"net"
	"net/url"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
)

// KubeconfigAt returns a kubeconfig for a namespace, whose API server is a round trip away. That also delays port forwarding and exec.
func (b *Bed) KubeconfigAt(t testing.TB, namespace string, roundTrip time.Duration) (string, error) {
	config, err := clientcmd.LoadFromFile(b.kubeconfig)
	if err != nil {
		return "", err
	}
	current := config.Contexts[config.CurrentContext]
	current.Namespace = namespace
	if cluster := config.Clusters[current.Cluster]; roundTrip > 0 {
		server, err := url.Parse(cluster.Server)
		if err != nil {
			return "", err
		}
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return "", err
		}
		t.Cleanup(func() { _ = l.Close() })
		go serveDelayed(l, server.Host, roundTrip/2)
		cluster.Server, cluster.TLSServerName = "https://"+l.Addr().String(), server.Hostname()
	}
	file := filepath.Join(t.TempDir(), "kubeconfig")
	return file, clientcmd.WriteToFile(*config, file)
}

func serveDelayed(l net.Listener, target string, delay time.Duration) {
	for {
		in, err := l.Accept()
		if err != nil {
			return
		}
		out, err := net.Dial("tcp", target)
		if err != nil {
			_ = in.Close()
			continue
		}
		go copyDelayed(out, in, delay)
		go copyDelayed(in, out, delay)
	}
}

// copyDelayed forwards one direction. It goes on reading meanwhile, so the delay costs no bandwidth.
func copyDelayed(to, from net.Conn, delay time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	underway := make(chan packet, 4096)
	go func() {
		defer close(underway)
		buffer := make([]byte, 256<<10)
		for {
			n, err := from.Read(buffer)
			underway <- packet{append([]byte(nil), buffer[:n]...), time.Now().Add(delay)}
			if err != nil {
				return
			}
		}
	}()
	defer to.Close()
	for p := range underway {
		time.Sleep(time.Until(p.due))
		_, _ = to.Write(p.data) // if this fails, the other direction closes from
	}
}
