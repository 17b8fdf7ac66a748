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

// AwaitHost returns at once if host has a DNS record, otherwise after recordDelay. Peers resolve a new member's name as soon as it
// contacts them. If they did so too early, most DNS servers would cache NXDOMAIN for 30 s. To avoid causing that itself, AwaitHost
// sends only one query, for the SRV record, which DNS servers cache separately from the address.
func AwaitHost(ctx context.Context, r Resolver, host string) {
	deadline := time.After(recordDelay)
	lookupCtx, cancel := context.WithTimeout(ctx, recordDelay)
	defer cancel()
	if _, found, err := r.LookupSRV(lookupCtx, "", "", host); err == nil && len(found) > 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-deadline:
	}
}
