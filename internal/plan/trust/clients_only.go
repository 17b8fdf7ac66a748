package trust

import "slices"

// vouchesForMembers reports whether a CA of the members' bundle must be published to clients, so that they can verify members.
//   - A desired CA (Want) is always published.
//   - Another CA is published only if clients could not verify a member without it. It then stays until it leaves the bundle.
//   - A CA in ClientCAs never leaves the bundle, so it is withdrawn once no member's certificate depends on it.
func (t Plane) vouchesForMembers(ca string) bool {
	var published TrustedCAs
	for _, p := range t.Published {
		published = append(published, p.Fingerprint)
	}
	isPublished := slices.Contains(published, ca)
	if t.Peers || slices.Contains(t.Want, ca) || (isPublished && !slices.Contains(t.ClientCAs, ca)) {
		return true
	}
	depends := func(l Leaf) bool {
		return slices.Contains(l.TrustedBy, ca) && !t.Want.accepts(l) && (isPublished || !published.accepts(l))
	}
	return slices.ContainsFunc(t.Members, func(m Member) bool { return depends(m.Given.Leaf) || depends(m.Has.Leaf) })
}
