//go:build bench

package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"
	"time"

	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/migrate"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// timedLines prints the output of a command with the time, and with the longest gap so far.
type timedLines struct {
	began  time.Time
	writer *writer
}

func (l timedLines) Write(text []byte) (int, error) {
	_, err := fmt.Printf("%4.0f s, gap %.2f s %s", time.Since(l.began).Seconds(), time.Duration(l.writer.longest.Load()).Seconds(), text)
	return len(text), err
}

// TestJoin moves a StatefulSet of three members under the operator, and then restarts the new members. Both times, a client writes
// through the old Service. BENCH_DATA_MB is the size of the data.
func TestJoin(t *testing.T) {
	megabytes := intFromEnv(t, "BENCH_DATA_MB", 1000)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	ns := b.Namespace(t)
	p := &benchCluster{t: t, Bed: b, cluster: &v1alpha2.EtcdCluster{Namespace: ns, Name: "main"}}
	set, clients := statefulSet(ns), headless(ns)
	clients.Name, clients.Spec.ClusterIP, clients.Spec.PublishNotReadyAddresses = "clients", "", false
	p.must(errors.Join(p.Create(t.Context(), headless(ns)), p.Create(t.Context(), clients), p.Create(t.Context(), set)))
	p.await("the old members", func() bool {
		p.must(p.Get(t.Context(), client.ObjectKeyFromObject(set), set))
		return set.Status.ReadyReplicas == 3
	})
	p.service = net.JoinHostPort(clients.Spec.ClusterIP, "2379")
	p.writeData(megabytes)

	w, began := p.startWriter(), time.Now()
	for _, arg := range []string{ns + "/statefulset/bench", "--finish"} {
		ctx, end := context.WithTimeout(t.Context(), 10*time.Minute)
		cmd := migrate.Command(genericiooptions.IOStreams{Out: timedLines{began, w}, ErrOut: os.Stdout}, time.Now)
		cmd.SetArgs([]string{
			"join", arg, "--to=" + ns + "/main", "--apply", "--dns-wait=0s", "--backup-dir=" + t.TempDir(), "--kubeconfig=" + b.Kubeconfig(),
		})
		err := cmd.ExecuteContext(ctx)
		end()
		p.must(err)
	}
	took := time.Since(began)
	p.await("writes", w.moreAcks(100))
	longest, err := w.stop()
	p.must(err)
	fmt.Printf("\n3 members with %d MB, --dns-wait=0s; goals: 180 s, and no gap above 1 s\n", megabytes)
	fmt.Printf("  %-20s %6.1f s, longest gap %.2f s\n", "join, with snapshot", took.Seconds(), longest.Seconds())
}
