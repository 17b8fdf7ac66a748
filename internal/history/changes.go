package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// followReplacements keeps one entry for each member, so that a move that is tried every few minutes does not displace the others.
func (l *log) followReplacements(st *v1alpha2.EtcdClusterStatus) {
	latest := map[string]v1alpha2.ReplacementRecord{}
	for _, r := range st.Replacements {
		latest[r.Member] = r
	}
	for _, r := range st.Replacements {
		if r != latest[r.Member] {
			continue
		}
		message := fmt.Sprintf("%s on %s: %s", r.Member, cmp.Or(r.Node, "no node"), r.Reason)
		switch e := l.find(v1alpha2.HistoryReplacement, withID(r.Member)); {
		case e == nil:
			l.begin(v1alpha2.HistoryReplacement, r.Member, r.Time, message)
		case !isOpen(e) && r.GivenUp == "" && hasMember(st, r.Member):
			*e = entry{Kind: e.Kind, ID: e.ID, StartedAt: r.Time, Message: message}
		}
	}
	for i := range l.entries {
		e := &l.entries[i]
		switch r, isRecorded := latest[e.ID]; {
		case e.Kind != v1alpha2.HistoryReplacement:
		case r.GivenUp != "":
			l.end(e, "given up: "+r.GivenUp)
		case !hasMember(st, e.ID):
			l.end(e, "the member is removed")
		case !isRecorded:
			l.end(e, "the member stays")
		}
	}
}

func hasMember(st *v1alpha2.EtcdClusterStatus, name string) bool {
	return slices.ContainsFunc(st.Members, func(m v1alpha2.MemberSummary) bool { return m.Name == name })
}

// followRollout follows the settings that the spec asks for, from when a member gets them until all members have them.
func (l *log) followRollout(c *v1alpha2.EtcdCluster) {
	st := &c.Status
	rollout := l.find(v1alpha2.HistoryRollout, isOpen)
	isMixed := st.UpdatedMembers > 0 && int(st.UpdatedMembers) < len(st.Members)
	isRolling := isMixed || meta.IsStatusConditionTrue(st.Conditions, v1alpha2.ConditionRollingOut)
	if st.Template == nil || (rollout == nil && !isRolling) {
		return
	}
	wanted := intent.Template(c)
	hash := intent.TemplateHash(wanted)
	switch failed := intent.FailedRollout(c); {
	case failed != nil:
		l.end(rollout, fmt.Sprintf("failed on %s, and is rolled back: %s", failed.Member, failed.Reason))
	case rollout == nil:
		if changes := describeChanges(*st.Template, wanted); changes != "" {
			l.begin(v1alpha2.HistoryRollout, hash, l.now, changes)
		}
	case rollout.ID != hash && intent.HasFailedPatch(c):
		l.end(rollout, "failed, and is rolled back: "+st.Patches.Message)
	case rollout.ID != hash:
		l.end(rollout, "the spec has changed again")
	case hash == intent.TemplateHash(*st.Template):
		l.end(rollout, "all members are updated")
	}
}

func describeChanges(from, to v1alpha2.MemberTemplate) string {
	names := intent.ChangedFields(from, to)
	if i := slices.Index(names, "version"); i >= 0 {
		names[i] = "etcd " + from.Version + " to " + to.Version
	}
	return strings.Join(names, ", ")
}
