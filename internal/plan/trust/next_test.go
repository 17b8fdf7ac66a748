package trust

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
)

// TestTrustScenarios runs testdata/trust.txt. A certificate is written as its CAs and its serial number: o.1 is certificate 1 of
// CA o. Without a number, as in "o.", it is an offer that o would issue. The marks mean: ~ due for renewal, ~~ urgently due, !
// expired.
func TestTrustScenarios(t *testing.T) {
	datadriven.RunTest(t, "testdata/trust.txt", func(t *testing.T, d *datadriven.TestData) string {
		t.Helper()
		if d.Cmd != "trust" {
			d.Fatalf(t, "unknown command %q", d.Cmd)
		}
		got := Next(parseTrust(t, d))
		var does []string
		add := func(what string, whom []string) {
			if len(whom) > 0 {
				does = append(does, what+" "+strings.Join(whom, ","))
			}
		}
		add("publish", got.Publish)
		for _, h := range got.Give {
			does = append(does, fmt.Sprintf("give %s offer %d", h.To, h.Offer))
		}
		if got.RestartTogether {
			does = append(does, "together:")
		}
		if got.Reconnect {
			does = append(does, "one after the other:")
		}
		add("restart", got.Restart)
		return fmt.Sprintf("%s %s after %s, bundle %s: %s\n%s: %s\n", got.Phase, got.Status, got.RequeueAfter, got.Bundle.Short(),
			strings.Join(does, "; "), got.Reason, got.Message)
	})
}

func parseTrust(t *testing.T, d *datadriven.TestData) Plane {
	t.Helper()
	tr := Plane{Now: trustNow, Peers: true, Mutual: true}
	var offers []Leaf
	for _, a := range d.CmdArgs {
		switch a.Key {
		case "want":
			tr.Want = a.Vals
		case "offers":
			for _, v := range a.Vals {
				offers = append(offers, parseLeaf(v))
			}
		case "clients":
			tr.Peers, tr.Grace = false, grace
		case "plain":
			tr.Mutual = false
		case "connected":
			tr.Connected = true
		case "public":
			for _, v := range a.Vals {
				anchor, since, _ := strings.Cut(v, ":")
				p := PublishedCA{Fingerprint: anchor, For: grace}
				if since != "" {
					p.For, _ = time.ParseDuration(since)
				}
				tr.Published = append(tr.Published, p)
			}
		default:
			d.Fatalf(t, "unknown argument %q", a.Key)
		}
	}
	for line := range strings.Lines(d.Input) {
		f := strings.Fields(line)
		if f[0] == "client" {
			c := Client{Name: f[1], Given: parseLeaf(f[2]), For: grace, Offers: offers}
			if len(f) > 3 && f[3] == "no-offer" { // there is no other certificate for it
				c.Offers = nil
			} else if len(f) > 3 {
				c.For, _ = time.ParseDuration(f[3])
			}
			tr.Clients = append(tr.Clients, c)
			continue
		}
		tr.Members = append(tr.Members, parseTrustMember(t, d, f, offers))
	}
	return tr
}

// parseTrustMember parses the line of a member. "has=n+o/o.1" means that it trusts the CAs n and o, and presents certificate o.1.
// "given=" is what the operator has recorded for it, in the same notation; by default, that is the same as "has=".
func parseTrustMember(t *testing.T, d *datadriven.TestData, f []string, offers []Leaf) Member {
	t.Helper()
	m := Member{Name: f[0], InUse: true, Responds: true, Offers: offers}
	given := false
	for _, w := range f[1:] {
		key, value, _ := strings.Cut(w, "=")
		bundle, leaf, _ := strings.Cut(value, "/")
		switch key {
		case "has":
			m.Has = parseHolding(bundle, leaf)
		case "given":
			m.Given, given = parseHolding(bundle, leaf), true
		case "silent":
			m.Responds = false
		case "follows":
			m.FollowsSource = true
		case "spare":
			m.Spare = true
		case "memory":
			m.Memory = true
		case "lost":
			m.SecretLost = true
		case "absent":
			m.InUse, m.Responds = false, false
		default:
			d.Fatalf(t, "unknown word %q", w)
		}
	}
	if !given {
		m.Given = m.Has
	}
	return m
}

func parseHolding(bundle, leaf string) Credentials {
	h := Credentials{Leaf: parseLeaf(leaf)}
	if bundle != "" {
		h.Bundle = strings.Split(bundle, "+")
	}
	return h
}

func parseLeaf(text string) Leaf {
	serial := strings.TrimRight(text, "~!")
	mark := text[len(serial):]
	if serial == "" {
		return Leaf{}
	}
	issuers, number, _ := strings.Cut(serial, ".")
	l := Leaf{Serial: serial, Renew: trustNow.Add(time.Hour), Expires: trustNow.Add(3 * time.Hour)}
	if number == "" {
		l.Serial = ""
	}
	if issuers != "" {
		l.TrustedBy = strings.Split(issuers, "+")
	}
	switch mark {
	case "~":
		l.Renew = trustNow
	case "~~":
		l.Renew, l.Expires = trustNow.Add(-2*time.Hour), trustNow.Add(time.Hour)
	case "!":
		l.Renew, l.Expires = trustNow.Add(-2*time.Hour), trustNow
	}
	return l
}

func TestARejectedOperatorIsNotPromisedRestartsOfMembersInMemory(t *testing.T) {
	for memory, want := range map[bool]string{false: "restarted one at a time", true: "restore the Secret of the previous CA"} {
		if got := (Plane{Members: []Member{{}, {Memory: memory}}}).explainRejectedOperator(); !strings.HasSuffix(got, want) {
			t.Errorf("in memory %t: got %q, want it to end with %q", memory, got, want)
		}
	}
}

func TestARejectedOperatorSaysWhenMembersWithoutSecretsRestart(t *testing.T) {
	p := Plane{Now: trustNow, Grace: time.Minute, Want: TrustedCAs{"new"}, Members: []Member{{SecretLost: true}}}
	if got := p.explainRejectedOperator(); !strings.Contains(got, "until "+p.formatTimeIn(time.Minute)) {
		t.Errorf("got %q, want the end of the clients' grace period", got)
	}
}
