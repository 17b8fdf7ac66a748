package pki

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
	"sort"
	"time"
)

// UsableUntil returns when a chain stops being usable: when a certificate on its path to a CA in trust expires. Of several paths, as after
// a renewal of the CA or with cross-signing, the one that lasts longest counts.
func UsableUntil(chain []*x509.Certificate, trust Bundle) time.Time {
	end, _ := lastingPath(chain, trust, nil)
	return end
}

// NeededCA returns the CA in trust that verifies a chain for the longest time. It may have expired. It is nil if there is none.
func NeededCA(chain []*x509.Certificate, trust Bundle, usages []x509.ExtKeyUsage) *x509.Certificate {
	_, ca := lastingPath(chain, trust, usages)
	return ca
}

// maxAttempts is how many end dates lastingPath tries one by one. It bisects more, because each can cost 100 checks of a signature.
const maxAttempts = 10

// lastingPath returns the last time at which a chain verifies, and with which CA.
func lastingPath(chain []*x509.Certificate, trust Bundle, usages []x509.ExtKeyUsage) (time.Time, *x509.Certificate) {
	leaf := chain[0]
	issuers := slices.DeleteFunc(trust.Certificates(), func(ca *x509.Certificate) bool {
		namesIt := func(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, ca.RawSubject) }
		return !ca.Equal(leaf) && !slices.ContainsFunc(chain, namesIt)
	})
	var ends []time.Time
	for _, c := range slices.Concat(chain, issuers) {
		ends = append(ends, earlierOf(c.NotAfter, leaf.NotAfter))
	}
	slices.SortFunc(ends, time.Time.Compare)
	ends = slices.CompactFunc(ends, time.Time.Equal)
	if len(ends) > maxAttempts {
		tooLate := sort.Search(len(ends), func(i int) bool {
			at := ends[i]
			return at.After(leaf.NotBefore) && !verifiesForAll(unexpired(chain, at), NewBundle(unexpired(issuers, at)...), usages, at)
		})
		ends = ends[max(tooLate-1, 0):tooLate]
	}
	for _, end := range slices.Backward(ends) {
		// Without the expired certificates, most failures cost no check of a signature. Only successes are cached.
		path, cas := unexpired(chain, end), NewBundle(unexpired(issuers, end)...)
		if !verifiesForAll(path, cas, usages, end) {
			continue
		}
		return end, lastToExpire(cas.Only(TrustedBy(path, cas, usages, end)).Certificates())
	}
	// The chain never verifies. cert-manager, for one, goes on issuing with a CA that has expired.
	end := slices.MinFunc(chain, byExpiry).NotAfter
	ca := lastToExpire(slices.DeleteFunc(issuers, func(ca *x509.Certificate) bool {
		isSigned := func(c *x509.Certificate) bool { return c.CheckSignatureFrom(ca) == nil }
		return !ca.NotAfter.Before(leaf.NotBefore) || !slices.ContainsFunc(chain, isSigned)
	}))
	if ca != nil {
		end = earlierOf(end, ca.NotAfter)
	}
	return end, ca
}

// verifiesForAll reports whether a chain verifies for each of the usages. Without usages, any is enough.
func verifiesForAll(chain []*x509.Certificate, trust Bundle, usages []x509.ExtKeyUsage, at time.Time) bool {
	if len(usages) == 0 {
		usages = []x509.ExtKeyUsage{x509.ExtKeyUsageAny}
	}
	return !slices.ContainsFunc(usages, func(usage x509.ExtKeyUsage) bool { return verify(chain, trust, usage, at) != nil })
}

func unexpired(all []*x509.Certificate, at time.Time) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(all), func(c *x509.Certificate) bool { return at.After(c.NotAfter) })
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }

func lastToExpire(all []*x509.Certificate) *x509.Certificate {
	if len(all) == 0 {
		return nil
	}
	return slices.MaxFunc(all, byExpiry)
}

// HasRenewalOf reports whether a CA in the bundle already verifies every certificate that old does, and for longer.
func (b Bundle) HasRenewalOf(old *x509.Certificate, now time.Time) bool {
	return slices.ContainsFunc(b.certificates, func(ca *x509.Certificate) bool {
		outlasts := ca.NotAfter.After(old.NotAfter) && !now.Before(ca.NotBefore)
		hasSameNames := bytes.Equal(ca.RawSubject, old.RawSubject) && bytes.Equal(ca.RawIssuer, old.RawIssuer)
		hasSameKey := bytes.Equal(ca.RawSubjectPublicKeyInfo, old.RawSubjectPublicKeyInfo)
		maySign := ca.IsCA && (ca.KeyUsage == 0 || ca.KeyUsage&x509.KeyUsageCertSign != 0)
		return outlasts && hasSameNames && hasSameKey && maySign && !addsConstraint(ca, old)
	})
}

// constraints are the extensions that limit what a CA verifies (RFC 5280): basic constraints, name constraints and extended key usage.
var constraints = []asn1.ObjectIdentifier{{2, 5, 29, 19}, {2, 5, 29, 30}, {2, 5, 29, 37}}

func addsConstraint(ca, old *x509.Certificate) bool {
	return len(ca.UnhandledCriticalExtensions) > 0 || slices.ContainsFunc(ca.Extensions, func(e pkix.Extension) bool {
		isSame := func(o pkix.Extension) bool { return o.Id.Equal(e.Id) && bytes.Equal(o.Value, e.Value) }
		return slices.ContainsFunc(constraints, e.Id.Equal) && !slices.ContainsFunc(old.Extensions, isSame)
	})
}
