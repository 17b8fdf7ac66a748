package lifecycle

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// UpdatePeerURLs corrects a wrong peer URL in etcd's member list. It comes before all rules that wait for a member, because the other
// members may be unable to reach that member until then.
func UpdatePeerURLs(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return hasUnexpectedPeerURL(m) || isHiddenFromNewMember(c, m) })
	if !ok {
		return model.NoDecision()
	}
	return model.AskEtcd(model.UpdatePeerURL{Member: m.Ref(), URL: m.ConfiguredPeerURL}, reasons.ChangingPeerURL,
		fmt.Sprintf("correcting the peer URL of %s in etcd from %s to %s", m.Name, m.ListedPeerURL, m.ConfiguredPeerURL))
}

// hasUnexpectedPeerURL reports whether etcd lists m under a peer URL that is neither its configured nor its desired one. This happens if a
// user changed the list, or if the spec was changed back.
func hasUnexpectedPeerURL(m model.Member) bool {
	return model.HasListedPeerURL(m) && m.ListedPeerURL != m.ConfiguredPeerURL && m.ListedPeerURL != m.WantedPeerURL
}

// isPeerURLChanging reports whether etcd already lists m under its desired peer URL, but m has not restarted with it.
func isPeerURLChanging(m model.Member) bool {
	return model.HasListedPeerURL(m) && m.ListedPeerURL == m.WantedPeerURL && m.ConfiguredPeerURL != m.WantedPeerURL
}

// isHiddenFromNewMember reports whether a new member cannot reach the only voter m, because etcd lists m under a URL where it does not
// listen yet. The restart for that URL would wait for the new member, so the change of the URL has to begin again later.
func isHiddenFromNewMember(c model.Cluster, m model.Member) bool {
	return c.Voters() == 1 && model.IsVoter(m) && m.ListedPeerURL != "" && m.ListedPeerURL != m.ConfiguredPeerURL &&
		c.Count(model.IsNewMember) > 0
}
