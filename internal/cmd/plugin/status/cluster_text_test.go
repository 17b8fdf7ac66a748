package status

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// During a replacement, the new member votes before the old one is removed.
func TestTheHeadlineCountsASurplusVoter(t *testing.T) {
	got := headlineText(Cluster{MembersDesired: 3, MembersReady: 3, Quorum: quorumOf(4, 3)}, ui.Page{})
	if want := "3/4 members ready, 3 desired   quorum 3 of 4"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
