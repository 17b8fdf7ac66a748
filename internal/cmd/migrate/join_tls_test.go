package migrate

import (
	"strings"
	"testing"
)

func TestJoinAcceptsPlaintextIfTheOldMembersOfferItToOtherPods(t *testing.T) {
	for host, want := range map[string]bool{
		"0.0.0.0": true, "[::]": true, "10.0.0.1": true, "[2001:db8::1]": true,
		"127.0.0.1": false, "[::1]": false, "localhost": false,
	} {
		w := newJoinWorld(t, func(s *scene) {
			s.useCertificates(0)
			s.addArgs("--listen-client-urls=https://[::]:2379,http://" + host + ":2379")
		})
		w.must(w.run("plan"))
		if got := strings.Contains(w.out.String(), "acceptPlaintext: true"); got != want {
			t.Errorf("with plaintext on %s, acceptPlaintext is %t, want %t", host, got, want)
		}
	}
}
