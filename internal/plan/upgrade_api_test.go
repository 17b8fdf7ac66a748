package plan

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// TestRulesOfTheAPIFollowTheVersionTable compares the validation rules of EtcdCluster with the table Minors. The rules are CEL
// expressions in markers, so they have to repeat the versions of that table: messages suggest the newest patch, and the patterns match
// exactly the patches below MinimumPatch.
func TestRulesOfTheAPIFollowTheVersionTable(t *testing.T) {
	source, err := os.ReadFile("../../api/v1alpha2/etcdcluster_types.go")
	if err != nil {
		t.Fatal(err)
	}
	newest := map[string]bool{}
	for _, m := range etcdversion.Minors {
		newest[m.Newest().String()] = true
	}
	suggestions := regexp.MustCompile(`set version to ([0-9.]+[0-9])`).FindAllStringSubmatch(string(source), -1)
	if len(suggestions) < len(etcdversion.Minors) {
		t.Errorf("only %d messages suggest a version", len(suggestions))
	}
	for _, s := range suggestions {
		if !newest[s[1]] {
			t.Errorf("a message suggests %s, which is not the newest patch", s[1])
		}
	}
	for _, m := range etcdversion.Minors {
		message := fmt.Sprintf("cannot change to a patch of etcd %s before %s.%d: set version to %s",
			m.Of.MinorString(), m.Of.MinorString(), m.MinimumPatch, m.Newest())
		rule, _, found := strings.Cut(string(source), message)
		if !found {
			t.Errorf("no rule says: %s", message)
			continue
		}
		rule = rule[strings.LastIndex(rule, "\n"):]
		for _, pattern := range regexp.MustCompile(`matches\('([^']+)'\)`).FindAllStringSubmatch(rule, -1) {
			for patch := range 100 {
				v := etcdversion.New(m.Of.Major, m.Of.Minor, patch)
				if matched, err := regexp.MatchString(pattern[1], v.String()); err != nil || matched != (patch < m.MinimumPatch) {
					t.Errorf("%s: %s matches: %t, %v", pattern[1], v, matched, err)
				}
			}
		}
	}
}
