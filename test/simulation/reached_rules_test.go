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
	"namesake":         needsForeignObjects,
	"first-data":       needsForeignObjects,
	"ignored-settings": needsForeignObjects,

	"corrupt":             needsDamage,
	"compact":             needsDamage,
	"await-larger-volume": needsDamage,

	"await-trial":     needsImpossibleSpec,
	"refused-version": needsImpossibleSpec,
	"await-pause":     needsImpossibleSpec,

	"restore": needsSnapshotObject,

	"await-recovery":          needsLuck,
	"downgrade":               needsLuck,
	"grant-late":              needsLuck,
	"reconnect":               needsLuck,
	"barred":                  needsLuck,
	"readmit":                 needsLuck,
	"readdress":               needsLuck,
	"lost-place":              needsLuck,
	"expelled":                needsLuck,
	"cancel-downgrade":        needsLuck,
	"give-back":               needsLuck,
	"withdraw":                needsLuck,
	"make-room":               needsLuck,
	"follow":                  needsLuck,
	"await-removal":           needsLuck,
	"await-node":              needsLuck,
	"await-volumes":           needsLuck,
	"await-end":               needsLuck,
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
	needsDamage         = "No event damages a database, or fills it or its volume with keys that stay."
	needsImpossibleSpec = "Events ask for nothing that the API refuses or that only a person can end."
	needsSnapshotObject = "Restores name a claim, which the planner need not wait for."
	needsLuck           = "It takes events that coincide, so few seeds reach it by luck."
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
