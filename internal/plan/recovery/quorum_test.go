package recovery

import "testing"

// Restored data has the passwords and the authentication setting of its time. RestoredAccess says how to change them: "Root" gives root the
// password that the operator knows, "Everyone" turns authentication off, and "" changes nothing.
func TestRestoredDataDoesNotLockTheOperatorOut(t *testing.T) {
	for _, c := range []struct {
		claim                      string
		wanted, enabled, knowsRoot bool // the spec enables authentication; it is on now; the operator has root's password
		want                       string
	}{
		{"the data may have an earlier password", true, true, true, "Root"},
		{"authentication is just being enabled", true, false, true, "Root"},
		{"the operator knows no password", true, true, false, ""},
		{"authentication is off, but may be on in the data", false, false, false, "Everyone"},
		{"somebody else has enabled authentication", false, true, true, ""},
	} {
		if got := RestoredAccess(c.wanted, c.enabled, c.knowsRoot); got != c.want {
			t.Errorf("%s: got %q", c.claim, got)
		}
	}
}
