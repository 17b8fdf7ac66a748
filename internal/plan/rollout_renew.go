package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A rolling replacement applies settings that an existing member cannot change, such as the StorageClass.

// needsReplacement reports whether m lacks settings that only a new member can have.
func needsReplacement(m Member) bool { return m.ReplacementChanges != "" && !m.Leaving() }

// mayReplaceForSettings reports whether the operator may replace m by a new member to apply settings. With the update
// strategy OnDelete, a user decides that, except for settings that override OnDelete and that a restart cannot apply.
func (c Cluster) mayReplaceForSettings(m Member) bool {
	return needsReplacement(m) && (!c.Rollout.OnDelete || (m.OverridesOnDelete && m.RestartChanges == ""))
}

// isReplacingForSettings reports whether a member joins that will replace a voter because of its settings.
func isReplacingForSettings(c Cluster) bool {
	joining := c.count(func(m Member) bool { return isJoiner(m) && !needsReplacement(m) && !isReplacementPending(m) })
	return joining > 0 && c.count(func(m Member) bool { return isVoter(m) && needsReplacement(m) && !isReplacementPending(m) }) > 0
}

// replaceForSettings adds one surge member. Then the rule "shrink" removes one with old settings. This rule is reached only while
// every member is healthy and ready, so if a new member fails to start, no other one is created.
func replaceForSettings(c Cluster) (Decision, bool) {
	old := c.membersThat(c.mayReplaceForSettings)
	if len(old) == 0 {
		return noDecision()
	}
	done := fmt.Sprintf("%d of %d members are up to date", len(c.Members)-len(old)-c.count(awaitsResize), len(c.Members))
	if d, wait := awaitSettled(c, done); wait {
		return d, wait
	}
	if refusal := MayAdd(c, Member{}); !refusal.Allowed() {
		return waitForInvariant(reasons.RenewalRefused, fmt.Sprintf("%s; cannot add a new member yet: %s", done, refusal), refusal,
			progress.RetryDelay)
	}
	if d, ok := awaitComparison(c, done); ok {
		return d, ok
	}
	return takeStep(CreateMember{}, reasons.RenewingMembers,
		fmt.Sprintf("%s; creating a member with the new %s to replace an old one", done, old[0].ReplacementChanges))
}
