package pki

import (
	"crypto/sha256"
	"crypto/x509"
	"slices"
	"sync"
	"time"
)

// verify checks that chain leads to a CA in trust, for this usage and at this time.
//
// The operator verifies the same chains in every reconcile, and checking their signatures again would take most of its time.
// So verify caches each success, together with the period in which all certificates up to the CA are valid.
func verify(chain []*x509.Certificate, trust Bundle, usage x509.ExtKeyUsage, at time.Time) error {
	intermediates := NewBundle(chain[1:]...)
	in := sha256.Sum256(slices.Concat(digest(chain[0]), intermediates.digest(), trust.digest(), []byte{byte(usage)}))
	if successes.covers(in, at) {
		return nil
	}
	paths, err := chain[0].Verify(x509.VerifyOptions{
		Roots: trust.Pool(), Intermediates: intermediates.Pool(), CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{usage},
	})
	if err == nil {
		successes.add(in, paths[0])
	}
	return err
}

// verifyInput is a hash of all inputs of verify except the time.
type verifyInput = [sha256.Size]byte

type period struct{ from, until time.Time }

// maxSuccesses limits the memory of the cache. A full cache is emptied, which also drops the entries of replaced certificates.
const maxSuccesses = 50_000

var successes = successCache{periods: map[verifyInput]period{}}

type successCache struct {
	mu      sync.Mutex
	periods map[verifyInput]period
}

func (c *successCache) covers(in verifyInput, at time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	valid, known := c.periods[in]
	return known && !at.Before(valid.from) && !at.After(valid.until)
}

// add remembers a success. path has the certificates from the leaf to the CA.
func (c *successCache) add(in verifyInput, path []*x509.Certificate) {
	valid := period{path[0].NotBefore, path[0].NotAfter}
	for _, issuer := range path[1:] {
		if issuer.NotBefore.After(valid.from) {
			valid.from = issuer.NotBefore
		}
		valid.until = earlierOf(valid.until, issuer.NotAfter)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.periods) >= maxSuccesses {
		clear(c.periods)
	}
	c.periods[in] = valid
}
