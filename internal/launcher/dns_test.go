package launcher

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// dnsServer answers with records, if it has any, and counts the questions.
type dnsServer struct {
	records []*net.SRV
	asked   int
}

func (s *dnsServer) LookupSRV(context.Context, string, string, string) (string, []*net.SRV, error) {
	s.asked++
	if len(s.records) == 0 {
		return "", nil, errors.New("no such host")
	}
	return "", s.records, nil
}

// recordDelay is the time that the DNS record of a new Pod may take to appear.
func TestAwaitHostAsksDNSOnceAndWaitsOnlyIfTheNameIsMissing(t *testing.T) {
	for name, c := range map[string]struct {
		server dnsServer
		endsIn time.Duration // until the context ends
		waited time.Duration
	}{
		"the name exists":        {server: dnsServer{records: []*net.SRV{{Target: "10.0.0.1."}}}, endsIn: time.Hour},
		"the name is missing":    {endsIn: time.Hour, waited: recordDelay},
		"the context ends early": {endsIn: recordDelay / 2, waited: recordDelay / 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), c.endsIn)
				defer cancel()
				AwaitHost(ctx, &c.server, "demo-a.demo.team.svc")
				if waited := time.Since(start); waited != c.waited {
					t.Errorf("waited %s, want %s", waited, c.waited)
				}
				if c.server.asked != 1 {
					t.Errorf("asked %d times, want once: a DNS server caches its first answer", c.server.asked)
				}
			})
		})
	}
}
