package trust

import "slices"

// vouchesForMembers reports whether clients have to trust a CA of the members' bundle. They get a CA that is not wanted only if they could
// not verify a member otherwise. They keep it until it leaves the bundle or, if it stays for clients, until no member depends on it.
func (t Plane) vouchesForMembers(ca string) bool {
	var published TrustedCAs
	for _, p := range t.Published {
		published = append(published, p.Fingerprint)
	}
	has := slices.Contains(published, ca)
	if t.Peers || slices.Contains(t.Want, ca) || (has && !slices.Contains(t.ClientCAs, ca)) {
		return true
	}
	depends := func(l Leaf) bool {
		return slices.Contains(l.TrustedBy, ca) && !t.Want.accepts(l) && (has || !published.accepts(l))
	}
	return slices.ContainsFunc(t.Members, func(m Member) bool { return depends(m.Given.Leaf) || depends(m.Has.Leaf) })
}
