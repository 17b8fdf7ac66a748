package simulation

import (
	"os"
	"regexp"
	"slices"
	"sync"
	"testing"
)

// unreachedRules says why a rule of the planner need not decide in the default histories.
var unreachedRules = map[string]string{
	"names-taken":      needsForeignObjects,
	"copies":           needsForeignObjects,
	"retained-volumes": needsForeignObjects,
	"namesake":         needsForeignObjects,
	"first-data":       needsForeignObjects,
	"ignored-settings": needsForeignObjects,

	"corrupt":             needsDamage,
	"compact":             needsDamage,
	"await-larger-volume": needsDamage,

	"await-trial":     needsImpossibleSpec,
	"refused-version": needsImpossibleSpec,
	"await-pause":     needsImpossibleSpec,

	"compact-for-hash": "It takes a large database that was compacted. rehash_test.go has that.",
	"lead-for-hash":    "It takes a large database that was compacted. rehash_test.go has that.",

	"restore":       "Restores name a claim, which the planner need not wait for.",
	"compact-early": "The fake's databases do not grow with writes. full_database_test.go has that.",
	"grant-late":    "No event keeps an initial member down while the others form the cluster.",
	"readdress":     "It takes a change of peer TLS that stops halfway, or a person who edits the member list.",
	"reconnect":     "It takes the loss of a CA and of certificates at once. lost_certificate_test.go has that.",
	"await-removal": "A second voter has to fail in the one pass between the mark and the removal of the first.",
	"await-node":    "Storms have a free node, to which a small cluster moves instead.",
	"await-volumes": "No event makes the expansion of a volume fail.",
	"await-end":     "No event keeps the Pod or the volume of a removed member from going.",

	"await-recovery":          needsLuck,
	"lead-with-kept-data":     needsLuck,
	"disputed":                needsLuck,
	"downgrade":               needsLuck,
	"barred":                  needsLuck,
	"readmit":                 needsLuck,
	"lost-place":              needsLuck,
	"expelled":                needsLuck,
	"cancel-downgrade":        needsLuck,
	"give-back":               needsLuck,
	"withdraw":                needsLuck,
	"make-room":               needsLuck,
	"follow":                  needsLuck,
	"await-certificates":      needsLuck,
	"stranger":                needsLuck,
	"change-learner":          needsLuck,
	"end-move":                needsLuck,
	"reuse-volumes":           needsLuck,
	"withdraw-recommendation": needsLuck,
	"disabled":                needsLuck,
	"expire-volumes":          needsLuck,
	"await-expansion":         needsLuck,
}

const (
	needsForeignObjects = "No event creates objects of others or from a backup, or forbids customization."
	needsDamage         = "No event raises CORRUPT, or fills a database or its volume with keys that stay."
	needsImpossibleSpec = "Events ask for nothing that the API refuses or that only a person can end."
	needsLuck           = "It takes events that coincide. A few hundred seeds reach it, but not always the default ones."
)

// ruleCount collects the rules that have decided in histories.
type ruleCount struct {
	mu      sync.Mutex
	lives   int
	decided map[string]int // in how many lives
}

func (c *ruleCount) add(decided map[string]bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.decided == nil {
		c.decided = map[string]int{}
	}
	c.lives++
	for rule := range decided {
		c.decided[rule]++
	}
}

// report logs how many rules have decided. If all default histories have run, each other rule needs a reason.
func (c *ruleCount) report(t *testing.T, isComplete bool) {
	all := ruleNames(t)
	missing := slices.DeleteFunc(slices.Clone(all), func(rule string) bool { return c.decided[rule] > 0 })
	t.Logf("%d of %d rules have decided: %v; these have not: %v", len(all)-len(missing), len(all), c.decided, missing)
	for _, rule := range missing {
		if isComplete && unreachedRules[rule] == "" {
			t.Errorf("the rule %s decides in no history: add an event that leads to it, or a reason to unreachedRules", rule)
		}
	}
	for rule := range unreachedRules {
		if !slices.Contains(all, rule) {
			t.Errorf("unreachedRules has %s, which is no rule", rule)
		}
	}
}

// ruleNames reads the reference, which a test of the planner keeps equal to its table.
func ruleNames(t *testing.T) (names []string) {
	page, err := os.ReadFile("../../docs/reference/rules.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range regexp.MustCompile("(?m)^[|] [0-9]+ [|] `(.*?)`").FindAllSubmatch(page, -1) {
		names = append(names, string(row[1]))
	}
	return names
}
