package launcher

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	// negativeCacheTTL is a little longer than most DNS servers cache NXDOMAIN.
	negativeCacheTTL = 45 * time.Second
	// followInterval is how often Follow reads the file with the addresses of the other members.
	followInterval = 500 * time.Millisecond
	// startInterval replaces followInterval while etcd may still wait for these addresses.
	startInterval = 25 * time.Millisecond
	// peersDelay is how much later the Pods of the other initial members may get their addresses: usually a second.
	peersDelay = 3 * time.Second
)

// Hosts is the file that is mounted as a member's /etc/hosts. It takes precedence over DNS.
type Hosts struct {
	Path string
	Own  string // the line with the member's own address and name: a joining member resolves its own name before it starts
}

// Follow copies the addresses of other members from the file peers to the hosts file whenever peers changes, until ctx is canceled. known
// is an earlier content of peers: nothing is copied until the file differs from it.
//
// While a Pod starts, its peers keep resolving its name, and DNS servers cache NXDOMAIN for 30 s.
// So the operator publishes the new address to every member in peers. Follow removes the addresses again after negativeCacheTTL: DNS
// has them by then, and an old line would hide the Pod's next address if no operator is running to update it.
func (h Hosts) Follow(ctx context.Context, peers, known string) {
	poll := time.NewTicker(startInterval)
	started := time.After(peersDelay)
	defer poll.Stop()
	var expired <-chan time.Time
	for {
		if current := ReadPeers(peers); current != known {
			known = current
			expired = time.After(negativeCacheTTL)
			h.logError(h.Write(current))
		}
		select {
		case <-ctx.Done():
			return
		case <-started:
			poll.Reset(followInterval)
		case <-expired:
			h.logError(h.Write(""))
		case <-poll.C:
		}
	}
}

// AwaitPeers waits until the hosts file has the addresses of all members in etcd's --initial-cluster, at most for peersDelay. The initial
// members of a cluster start at the same time. If etcd resolves a peer too early, it loses 5 s, because it caches the hosts file
// for that long. It loses even more time if it falls back to DNS.
func (h Hosts) AwaitPeers(ctx context.Context, command []string) {
	ctx, cancel := context.WithTimeout(ctx, peersDelay)
	defer cancel()
	poll := time.NewTicker(startInterval)
	defer poll.Stop()
	for !h.hasAll(initialHosts(command)) {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
		}
	}
}

func (h Hosts) hasAll(names []string) bool {
	known := strings.Fields(ReadPeers(h.Path))
	return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(known, name) })
}

// initialHosts returns the DNS names in --initial-cluster.
func initialHosts(command []string) (names []string) {
	for _, arg := range command {
		list, is := strings.CutPrefix(arg, "--initial-cluster=")
		if !is {
			continue
		}
		for entry := range strings.SplitSeq(list, ",") {
			_, address, _ := strings.Cut(entry, "=")
			if peer, err := url.Parse(address); err == nil {
				names = append(names, peer.Hostname())
			}
		}
	}
	return names
}

// ReadPeers returns the addresses in a file: lines for /etc/hosts. A file that cannot be read contains none.
func ReadPeers(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	return string(text)
}

// Write writes localhost, the member itself and these lines. It changes the file in place, because the file is a mount point.
func (h Hosts) Write(lines string) error {
	if err := os.WriteFile(h.Path, []byte("127.0.0.1 localhost\n::1 localhost\n"+h.Own+"\n"+lines+"\n"), 0o644); err != nil {
		return fmt.Errorf("write the addresses of other members: %w", err)
	}
	return nil
}

func (h Hosts) logError(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "etcd-launcher:", err) // DNS still has the names
	}
}
