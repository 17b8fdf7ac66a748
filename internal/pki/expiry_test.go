package pki

import (
	"crypto/x509"
	"testing"
	"time"
)

func inDays(n int) time.Time { return noon.AddDate(0, 0, n) }

func TestThePathThatLastsLongestCounts(t *testing.T) {
	ca := func(name string, days int, keyOf issued, by *issued) issued {
		return certificateForm{name: name, ca: true, before: inDays(-900), after: inDays(days), key: keyOf.key}.make(t, by)
	}
	root, other := ca("root", 50, issued{}, nil), ca("other", 900, issued{}, nil)
	renewed, lapsed, namesake := ca("root", 500, root, nil), ca("root", -5, root, nil), ca("root", 700, issued{}, nil)
	middle := ca("middle", 80, issued{}, &root)
	stale, cross, shortCross := ca("middle", -9, middle, &root), ca("middle", 300, middle, &other), ca("middle", 10, middle, &other)
	leaf := certificateForm{name: "leaf", after: inDays(100)}.make(t, &middle)
	list := func(all ...issued) (out []*x509.Certificate) {
		for _, c := range all {
			out = append(out, c.Certificate)
		}
		return out
	}
	for name, tc := range map[string]struct {
		chain, trust []*x509.Certificate
		days         int
		needs        issued
	}{
		"the root ends first":           {list(leaf, middle), list(root, other), 50, root},
		"a renewed root":                {list(leaf, middle), list(root, renewed), 80, renewed},
		"the same name, another key":    {list(leaf, middle), list(root, namesake), 50, root},
		"an expired extra intermediate": {list(leaf, stale, middle), list(root), 50, root},
		"an expired root in the chain":  {list(leaf, middle, lapsed), list(renewed), 80, renewed},
		"cross-signed":                  {list(leaf, middle, cross), list(root, other), 100, other},
		"cross-signed for a short time": {list(leaf, middle, shortCross), list(root, other), 50, root},
		"a trusted intermediate":        {list(leaf), list(middle, root), 80, middle},
		"the leaf itself is trusted":    {list(leaf), list(leaf), 100, leaf},
		"issued after the root expired": {list(leaf, middle), list(lapsed, other), -5, lapsed},
		"not trusted":                   {list(leaf, middle), list(namesake), 80, issued{}},
	} {
		if got := UsableUntil(tc.chain, NewBundle(tc.trust...)); !got.Equal(inDays(tc.days)) {
			t.Errorf("%s: usable until %s, want %s", name, got, inDays(tc.days))
		}
		if !NeededCA(tc.chain, NewBundle(tc.trust...), peerUsages).Equal(tc.needs.Certificate) {
			t.Errorf("%s: it needs the wrong CA", name)
		}
	}
}

func TestARenewalVerifiesAllThatTheOldCADoes(t *testing.T) {
	old := certificateForm{name: "root", ca: true}.make(t, nil)
	for name, change := range map[string]func(*certificateForm){
		"a renewal":     func(*certificateForm) {},
		"another key":   func(f *certificateForm) { f.key = nil },
		"another name":  func(f *certificateForm) { f.name = "next" },
		"the same end":  func(f *certificateForm) { f.after = old.NotAfter },
		"not valid yet": func(f *certificateForm) { f.before = inDays(2) },
		"no CA":         func(f *certificateForm) { f.ca = false },
		"servers only":  func(f *certificateForm) { f.usages = ServerUsages(false) },
	} {
		form := certificateForm{name: "root", ca: true, key: old.key, after: inDays(9)}
		change(&form)
		if got := NewBundle(form.make(t, nil).Certificate).HasRenewalOf(old.Certificate, noon); got != (name == "a renewal") {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestManyCAsOfOneNameCostLinearWork(t *testing.T) {
	root := certificateForm{name: "root", ca: true, after: inDays(5)}.make(t, nil)
	leaf := certificateForm{name: "leaf", after: inDays(900)}.make(t, &root)
	cas := []*x509.Certificate{root.Certificate}
	for i := range 200 {
		cas = append(cas, certificateForm{name: "root", ca: true, after: inDays(i - 20)}.make(t, nil).Certificate)
	}
	chain, trust := []*x509.Certificate{leaf.Certificate}, NewBundle(cas...)
	var end time.Time
	linear := testing.AllocsPerRun(1, func() { TrustedBy(chain, trust, nil, noon) })
	got := testing.AllocsPerRun(1, func() { end = UsableUntil(chain, trust) })
	if got > 15*linear || !end.Equal(root.NotAfter) {
		t.Errorf("usable until %s, for %.0f times the work of trying each CA", end, got/linear)
	}
}
