package launcher

import (
	"context"
	"net"
	"time"
)

// recordDelay is how long after the start of a Pod its DNS record may appear: usually well within a second.
const recordDelay = time.Second

// Resolver looks up SRV records; *net.Resolver is one.
type Resolver interface {
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
}

// AwaitHost returns at once if host has a DNS record, otherwise after recordDelay. The other members look for a new member by this name as
// soon as it contacts them. If they asked too early, most DNS servers would answer for 30 s that the name does not exist. AwaitHost must
// not cause such a cached answer itself. So it asks only once, and for the SRV record, which DNS servers cache separately from the address.
func AwaitHost(ctx context.Context, r Resolver, host string) {
	deadline := time.After(recordDelay)
	ask, cancel := context.WithTimeout(ctx, recordDelay)
	defer cancel()
	if _, found, err := r.LookupSRV(ask, "", "", host); err == nil && len(found) > 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-deadline:
	}
}
