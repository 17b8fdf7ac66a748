package lifecycle

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A rolling replacement applies settings that an existing member cannot change, such as the StorageClass.

// isReplacingForSettings reports whether a member joins that will replace a voter because of its settings.
func isReplacingForSettings(c model.Cluster) bool {
	joining := c.Count(func(m model.Member) bool {
		return model.IsNewMember(m) && !model.NeedsReplacement(m) && !model.IsReplacementPending(m)
	})
	return joining > 0 && c.Count(func(m model.Member) bool {
		return model.IsVoter(m) && model.NeedsReplacement(m) && !model.IsReplacementPending(m)
	}) > 0
}

// ReplaceForSettings adds one surge member. Then the rule "shrink" removes one with old settings. This rule is reached only while
// every member is healthy and ready, so if a new member fails to start, no other one is created.
func ReplaceForSettings(c model.Cluster) (model.Decision, bool) {
	old := c.MembersThat(c.MayReplaceForSettings)
	if len(old) == 0 {
		return model.NoDecision()
	}
	done := fmt.Sprintf("%d of %d members are up to date", len(c.Members)-len(old)-c.Count(awaitsResize), len(c.Members))
	if d, wait := AwaitSettled(c, done); wait {
		return d, wait
	}
	if refusal := safety.MayAdd(c, model.Member{}); !refusal.Allowed() {
		return model.WaitForInvariant(reasons.RenewalRefused, fmt.Sprintf("%s; cannot add a new member yet: %s", done, refusal), refusal,
			progress.RetryDelay)
	}
	if d, ok := awaitComparison(c, done); ok {
		return d, ok
	}
	return model.TakeStep(model.CreateMember{}, reasons.RenewingMembers,
		fmt.Sprintf("%s; creating a member with the new %s to replace an old one", done, old[0].ReplacementChanges))
}
