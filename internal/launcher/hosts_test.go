package launcher

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// The operator publishes the addresses of the other members in the file peers. Follow copies them to the hosts file when they change,
// and removes them after negativeCacheTTL, when DNS servers no longer cache the answer that the name does not exist.
func TestChangedPeerAddressesStayInTheHostsFileUntilDNSHasThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		hosts, peers := Hosts{Path: filepath.Join(dir, "hosts"), Own: "10.0.0.1 demo-b.demo.team.svc"}, filepath.Join(dir, "peers")
		publish := func(lines string) {
			t.Helper()
			if err := os.WriteFile(peers, []byte(lines), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		expect := func(when string, after time.Duration, lines string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			if text, err := os.ReadFile(hosts.Path); err != nil ||
				string(text) != "127.0.0.1 localhost\n::1 localhost\n10.0.0.1 demo-b.demo.team.svc\n"+lines+"\n" {
				t.Errorf("%s, the file contains %q: %v", when, text, err)
			}
		}
		old, moved := "10.0.0.7 demo-a.demo.team.svc", "10.0.0.8 demo-a.demo.team.svc"
		if err := hosts.Write(""); err != nil {
			t.Fatal(err)
		}
		publish(old)
		go hosts.Follow(t.Context(), peers, old)
		expect("while nothing changes", time.Hour, "")
		publish(moved)
		expect("after a member has moved", time.Second, moved)
		expect("when DNS knows the address", negativeCacheTTL, "")
		publish(old)
		expect("after the member has moved again", time.Second, old)
	})
}

// Each case gives the time after which the address of demo-a appears in the hosts file. demo-b waits for it at most for peersDelay.
func TestInitialMemberWaitsForTheAddressesOfTheOthersUpToALimit(t *testing.T) {
	command := []string{"etcd", "--initial-cluster=demo-a=http://demo-a.demo.team.svc:2380,demo-b=https://demo-b.demo.team.svc:2380"}
	for name, published := range map[string]time.Duration{"the address comes late": time.Second, "the other Pod is not scheduled": time.Hour} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				hosts := Hosts{Path: filepath.Join(t.TempDir(), "hosts"), Own: "10.0.0.1 demo-b.demo.team.svc"}
				if err := hosts.Write(""); err != nil {
					t.Fatal(err)
				}
				time.AfterFunc(published, func() { hosts.logError(hosts.Write("10.0.0.7 demo-a.demo.team.svc")) })
				began := time.Now()
				hosts.AwaitPeers(t.Context(), command)
				if took := time.Since(began); took < min(published, peersDelay) || took > min(published, peersDelay)+followInterval {
					t.Errorf("it waited for %s", took)
				}
			})
		})
	}
}
