package trust

import (
	"fmt"
	"strings"
	"time"
)

// A trustWorld models the TLS connections among members, or between clients and members, while their CA changes. At any time, members may
// restart with the bundle that is on record, present the certificate that they were given, crash, or stop answering.
// A bundle is the set of CAs that a member trusts, a leaf is a certificate, and "given" or "on record" is what the operator chose for it.
type trustWorld struct {
	n         int
	members   [3]worldMember
	want      uint8 // the wanted CA
	gen       uint8 // number of the wanted certificate
	issued    bool  // the operator issues certificates; otherwise all members get the same one, and their last one stays available
	caChanges int   // changes of the CA that are still to come
	renewals  int   // renewals that are still to come

	clients                 bool      // the model covers connections from clients, instead of those among members
	published, clientsTrust caSet     // CAs that the operator has published for clients, and those that clients have loaded
	client                  worldLeaf // certificate on record for the client
	clientMayShow           caSet     // CAs of the certificates that it may still use
	clientSettled           bool      // the client uses only certificates of the CA of the one on record
}

type caSet uint8 // a set of CAs

type worldLeaf struct{ ca, number uint8 } // a certificate; without a CA there is none

type worldMember struct {
	running, unreachable   bool
	bundle, givenBundle    caSet     // the CAs that its process trusts, and those on record
	shown, givenLeaf, seen worldLeaf // the certificate that it presents, the one on record, and the one that the operator last saw
}

const caCount = 3

func setOf(ca uint8) caSet              { return 1 << ca }
func (c caSet) trusts(p worldLeaf) bool { return c&setOf(p.ca) != 0 }
func (c caSet) bundle() (as TrustedCAs) { return bundles[c] }

var bundles = func() (all [1 << (caCount + 1)]TrustedCAs) {
	for c := range all {
		for ca := uint8(1); ca <= caCount; ca++ {
			if caSet(c).trusts(worldLeaf{ca: ca}) {
				all[c] = append(all[c], fmt.Sprintf("ca%d", ca))
			}
		}
	}
	return all
}()

func parseCASet(as TrustedCAs) (c caSet) {
	for _, a := range as {
		c |= setOf(a[2] - '0')
	}
	return c
}

var trustNow = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

const grace = 10 * time.Minute

// leafOf converts the certificate p to a Leaf. If the operator issues certificates, p is due for renewal once a later one is wanted.
func (w *trustWorld) leafOf(p worldLeaf) Leaf {
	if p.ca == 0 {
		return Leaf{}
	}
	l := Leaf{Serial: serials[p.ca][p.number], TrustedBy: setOf(p.ca).bundle(), Renew: trustNow.Add(time.Hour),
		Expires: trustNow.Add(3 * time.Hour)}
	if w.issued && p.number < w.gen {
		l.Renew = trustNow
	}
	return l
}

var serials = func() (all [caCount + 1][8]string) {
	for ca := range all {
		for gen := range all[ca] {
			all[ca][gen] = fmt.Sprintf("%d.%d", ca, gen)
		}
	}
	return all
}()

// offers returns the certificates that are available to the owner of p.
func (w *trustWorld) offers(p worldLeaf) []worldLeaf {
	if !w.issued {
		return []worldLeaf{{w.want, w.gen}, p}
	}
	all := []worldLeaf{{w.want, w.gen}}
	for ca := uint8(1); ca <= caCount; ca++ {
		if ca != w.want {
			all = append(all, worldLeaf{ca, w.gen})
		}
	}
	return all
}

func (w *trustWorld) offered(p worldLeaf) (leaves []Leaf) {
	for _, o := range w.offers(p) {
		l := w.leafOf(o)
		if w.issued {
			l.Serial = ""
		}
		if len(l.TrustedBy) > 0 {
			leaves = append(leaves, l)
		}
	}
	return leaves
}

// observe returns what the operator sees. Members that answer present their certificate.
func (w *trustWorld) observe() Plane {
	t := Plane{Now: trustNow, Peers: !w.clients, Mutual: true, Want: setOf(w.want).bundle(), Grace: grace}
	for i := range w.n {
		m := &w.members[i]
		if m.running && !m.unreachable {
			m.seen = m.shown
		}
		t.Members = append(t.Members, Member{
			Name: string(rune('a' + i)), InUse: m.running, Responds: m.running && !m.unreachable, Offers: w.offered(m.givenLeaf),
			Has: Credentials{m.bundle.bundle(), w.leafOf(m.seen)}, Given: Credentials{m.givenBundle.bundle(), w.leafOf(m.givenLeaf)},
		})
	}
	if w.clients {
		for _, a := range w.published.bundle() {
			p := PublishedCA{Fingerprint: a}
			if parseCASet(TrustedCAs{a})&w.clientsTrust != 0 {
				p.For = grace
			}
			t.Published = append(t.Published, p)
		}
		c := Client{Name: "root", Given: w.leafOf(w.client), Offers: w.offered(w.client)}
		if w.clientSettled {
			c.For = grace
		}
		t.Clients = []Client{c}
	}
	return t
}

// move is one named change of a trustWorld.
type move struct {
	name string
	to   func(*trustWorld)
}

// events returns everything that may happen without the operator.
func (w *trustWorld) events() (moves []move) {
	for i := range w.n {
		m := w.members[i]
		if m.givenBundle != 0 && m.givenLeaf.ca != 0 && (!m.running || m.bundle != m.givenBundle || m.shown != m.givenLeaf) {
			moves = append(moves, move{fmt.Sprintf("new Pod of %d", i), func(w *trustWorld) { w.recreate(i) }})
		}
		if m.running {
			moves = append(moves, move{fmt.Sprintf("no Pod of %d", i), func(w *trustWorld) { w.members[i].running = false }},
				move{fmt.Sprintf("%d stops or resumes answering", i), func(w *trustWorld) { w.members[i].unreachable = !w.members[i].unreachable }})
		}
		if m.running && m.shown != m.givenLeaf {
			moves = append(moves, move{fmt.Sprintf("%d presents its new certificate", i),
				func(w *trustWorld) { w.members[i].shown = w.members[i].givenLeaf }})
		}
	}
	if w.caChanges > 0 {
		for ca := uint8(1); ca <= caCount; ca++ {
			if ca != w.want {
				moves = append(moves, move{fmt.Sprintf("CA changes to %d", ca), func(w *trustWorld) {
					w.caChanges, w.want, w.gen = w.caChanges-1, ca, w.gen+1
				}})
			}
		}
	}
	if w.renewals > 0 {
		moves = append(moves, move{"certificates are due for renewal", func(w *trustWorld) { w.renewals, w.gen = w.renewals-1, w.gen+1 }})
	}
	if w.published != w.clientsTrust {
		moves = append(moves, move{"clients trust the published CAs", func(w *trustWorld) { w.clientsTrust = w.published }})
	}
	if w.clients && !w.clientSettled {
		moves = append(moves, move{"the client uses its new certificate",
			func(w *trustWorld) { w.clientSettled, w.clientMayShow = true, setOf(w.client.ca) }})
	}
	return moves
}

// recreate gives member i a new Pod with the bundle and the certificate on record, if it has both.
func (w *trustWorld) recreate(i int) {
	m := &w.members[i]
	if m.givenBundle != 0 && m.givenLeaf.ca != 0 {
		m.running, m.bundle, m.shown = true, m.givenBundle, m.givenLeaf
	}
}

// writes returns the writes that a decision allows. Something else may happen after each of them.
func (w *trustWorld) writes(d Decision) (moves []move) {
	bundle := parseCASet(d.Bundle)
	for _, name := range d.Publish {
		i := int(name[0] - 'a')
		moves = append(moves, move{"publish to " + name, func(w *trustWorld) { w.members[i].givenBundle = bundle }})
	}
	if w.clients && w.published != bundle {
		moves = append(moves, move{"publish to clients", func(w *trustWorld) { w.published, w.clientsTrust = bundle, w.clientsTrust&bundle }})
	}
	for _, h := range d.Give {
		if h.To == "root" {
			p := w.offers(w.client)[h.Offer]
			moves = append(moves, move{"certificate for the client", func(w *trustWorld) {
				w.clientSettled = w.clientSettled && w.client.ca == p.ca
				w.client, w.clientMayShow = p, w.clientMayShow|setOf(w.client.ca)
			}})
			continue
		}
		i := int(h.To[0] - 'a')
		p := w.offers(w.members[i].givenLeaf)[h.Offer]
		moves = append(moves, move{"certificate for " + h.To, func(w *trustWorld) { w.members[i].givenLeaf = p }})
	}
	for _, name := range d.Restart {
		i := int(name[0] - 'a')
		moves = append(moves, move{"restart " + name, func(w *trustWorld) { w.recreate(i) }})
	}
	return moves
}

// violation returns which member or client does not accept which certificate, empty if all accept each other.
func (w *trustWorld) violation() string {
	for i := range w.n {
		m := w.members[i]
		if !m.running {
			continue
		}
		for j := range w.n {
			if o := w.members[j]; o.running && (!w.clients || i == j) && !m.bundle.trusts(o.shown) {
				return fmt.Sprintf("%d trusts %s, but gets %s from %d", i, m.bundle.bundle().Short(), serials[o.shown.ca][o.shown.number], j)
			}
		}
		if w.clients && !w.clientsTrust.trusts(m.shown) {
			return fmt.Sprintf("clients trust %s, but get %s from %d", w.clientsTrust.bundle().Short(), serials[m.shown.ca][m.shown.number], i)
		}
		if w.clients && (!m.bundle.trusts(w.client) || m.bundle&w.clientMayShow != w.clientMayShow) {
			return fmt.Sprintf("%d trusts %s, but may get %v or one of %s from a client", i, m.bundle.bundle().Short(), w.client,
				w.clientMayShow.bundle().Short())
		}
	}
	return ""
}

func (w *trustWorld) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "want %d.%d", w.want, w.gen)
	for i := range w.n {
		m := w.members[i]
		fmt.Fprintf(&b, "\n%d running=%v unreachable=%v bundle=%s given=%s shown=%v leaf=%v seen=%v", i, m.running, m.unreachable,
			m.bundle.bundle().Short(),
			m.givenBundle.bundle().Short(), m.shown, m.givenLeaf, m.seen)
	}
	if w.clients {
		fmt.Fprintf(&b, "\nclients: published %s trusted %s client=%v may show=%s", w.published.bundle().Short(), w.clientsTrust.bundle().Short(),
			w.client, w.clientMayShow.bundle().Short())
	}
	return b.String()
}

// steadyTrust returns a cluster of n members whose certificates need no change. unstarted is how many of them have not started yet.
func steadyTrust(n, unstarted int) trustWorld {
	w := trustWorld{n: n, want: 1}
	for i := range n - unstarted {
		w.members[i] = worldMember{running: true, bundle: setOf(1), givenBundle: setOf(1), shown: worldLeaf{ca: 1}, givenLeaf: worldLeaf{ca: 1},
			seen: worldLeaf{ca: 1}}
	}
	return w
}

func (w trustWorld) forClients() trustWorld {
	w.clients, w.published, w.clientsTrust, w.clientSettled = true, setOf(1), setOf(1), true
	w.client, w.clientMayShow = worldLeaf{ca: 1}, setOf(1)
	return w
}

func (w trustWorld) with(change func(*trustWorld)) trustWorld {
	change(&w)
	return w
}
