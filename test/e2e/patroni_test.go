//go:build e2e

package e2e

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestPatroniKeepsItsPrimary runs Patroni with its default timers, and without failsafe_mode, which would hide an outage of etcd.
func TestPatroniKeepsItsPrimary(t *testing.T) {
	parallel(t, 3)
	c, password := newExample(t), rand.Text()
	c.writePassword("patroni", password)
	c.applyExample("patroni", "\nspec:", "\nspec:\n  version: 3.5.35", "signedTokens: {}", "signedTokens: {lifetime: 1m}")
	p := c.startPatroni(password)
	p.awaitLine(patroniLeads)
	term := p.term()
	check := func(after string) {
		p.awaitLine(patroniLeads)
		c.Expect(p.term()).To(gomega.Equal(term), "after "+after)
		t.Logf("the primary is the same after %s", after)
	}
	c.maintain([]string{etcdVersion, "3.7.5"}, p.mountSecret, check)
	p.awaitLine("Invalid auth token")
	check("an expired token")
}

// patroniLeads is what Patroni logs after it has renewed its lease.
const patroniLeads = "the leader with the lock"

// patroniNode completes the example's configuration. The arguments are the folder, and the ports of Patroni and PostgreSQL.
const patroniNode = `
scope: shop
name: first
restapi: {listen: "127.0.0.1:%[2]s", connect_address: "127.0.0.1:%[2]s"}
watchdog: {mode: "off"}
bootstrap: {dcs: {failsafe_mode: false}, initdb: [no-sync]}
postgresql:
  listen: 127.0.0.1:%[3]s
  connect_address: 127.0.0.1:%[3]s
  bin_dir: %[1]s/usr/lib/postgresql/15/bin
  data_dir: %[1]s/data
  pgpass: %[1]s/pgpass
  use_unix_socket: true
  use_unix_socket_repl: true
  pg_hba: [local all all trust, local replication all trust]
  parameters: {unix_socket_directories: %[1]s, jit: "off"}
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
`

type patroni struct {
	*cluster
	program   *bed.Program
	dir, port string
}

func (c *cluster) startPatroni(password string) *patroni {
	c.t.Helper()
	const nobody = 65534                    // PostgreSQL does not run as root
	dir, err := os.MkdirTemp("", "patroni") // only root can enter the test's folders
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.t.Cleanup(func() { _ = os.RemoveAll(dir) })
	out, err := exec.CommandContext(c.ctx, "../../hack/unpack-patroni.sh", dir).CombinedOutput()
	c.t.Logf("%s", out)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(os.Chown(dir, nobody, nobody)).To(gomega.Succeed())
	c.Expect(os.Chmod(dir, 0o700)).To(gomega.Succeed())

	p := &patroni{cluster: c, dir: dir, port: bed.FreePort(c.t)}
	c.issuedSecret("demo-client-patroni")
	p.mountSecret()
	config := c.readExample("patroni/patroni.yaml", "/etc/etcd-client", dir+"/secret")
	config = fmt.Appendf(config, patroniNode, dir, bed.FreePort(c.t), p.port)
	c.Expect(writeFiles(dir, map[string][]byte{"patroni.yaml": config})).To(gomega.Succeed())
	p.program, err = testbed.StartProgram(c.t, c.namespace, "patroni", "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups",
		"env", "PYTHONPATH="+dir+"/usr/lib/python3/dist-packages", "PATRONI_ETCD3_PASSWORD="+password,
		"PATRONI_ETCD3_HOSTS=demo-client:2379", dir+"/usr/bin/patroni", dir+"/patroni.yaml")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return p
}

// mountSecret replaces all files of the client certificate at once, as a kubelet does.
func (p *patroni) mountSecret() {
	p.t.Helper()
	var s corev1.Secret
	p.Expect(testbed.Get(p.ctx, client.ObjectKey{Namespace: p.namespace, Name: "demo-client-patroni"}, &s)).To(gomega.Succeed())
	link := filepath.Join(p.dir, "secret")
	files := link + "-" + s.ResourceVersion
	if mounted, _ := os.Readlink(link); mounted == files {
		return
	}
	p.Expect(writeFiles(files, s.Data)).To(gomega.Succeed())
	p.Expect(os.Symlink(files, link+".next")).To(gomega.Succeed())
	p.Expect(os.Rename(link+".next", link)).To(gomega.Succeed())
}

// awaitLine waits until Patroni logs a text once more. It ends the test if Patroni has ever demoted PostgreSQL.
func (p *patroni) awaitLine(text string) {
	p.t.Helper()
	before := strings.Count(p.program.Output(p.t), text)
	p.await("Patroni logs "+text, func() {
		log := p.program.Output(p.t)
		if at := strings.Index(log, "Demoting self"); at >= 0 {
			p.t.Fatalf("Patroni has demoted its primary after:\n%s", log[max(0, at-3000):at])
		}
		p.Expect(strings.Count(log, text)).To(gomega.BeNumerically(">", before))
	})
}

// term writes to PostgreSQL. Its result changes when PostgreSQL restarts, or when Patroni loses its lock in etcd.
func (p *patroni) term() string {
	p.t.Helper()
	started, err := exec.CommandContext(p.ctx, p.dir+"/usr/lib/postgresql/15/bin/psql", "-XAtq", "-h", p.dir, "-p", p.port, "-U", "postgres",
		"-c", "create table written (); drop table written; select pg_postmaster_start_time()").CombinedOutput()
	p.Expect(err).NotTo(gomega.HaveOccurred(), "%s", started)
	var lock *clientv3.GetResponse
	p.Expect(p.doAs(account{}, func(ctx context.Context, etcd *clientv3.Client) error {
		lock, err = etcd.Get(ctx, "/service/shop/leader")
		return err
	})).To(gomega.Succeed())
	p.Expect(lock.Kvs).To(gomega.HaveLen(1))
	return fmt.Sprintf("locked at revision %d, started %s", lock.Kvs[0].CreateRevision, started)
}
