package reasons

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEachReasonIsExplainedOnceInATopic(t *testing.T) {
	for _, topic := range Topics {
		var names []string
		for _, r := range topic.Reasons {
			if slices.Contains(names, r.Name) {
				t.Errorf("%s: %s has two entries", topic.Title, r.Name)
			}
			if !strings.HasSuffix(r.Means, ".") || r.Do != "" && !strings.HasSuffix(r.Do, ".") {
				t.Errorf("%s: %s is not explained in sentences", topic.Title, r.Name)
			}
			names = append(names, r.Name)
		}
	}
}

// TestFieldsExist checks fields such as `spec.replicas` in the explanations against the API reference.
func TestFieldsExist(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/api.md")
	if err != nil {
		t.Fatal(err)
	}
	field := regexp.MustCompile("`((spec|status)\\.[A-Za-z.]+)`")
	for _, topic := range Topics {
		for _, r := range topic.Reasons {
			for _, found := range field.FindAllStringSubmatch(r.Means+r.Do, -1) {
				name := found[1][strings.LastIndex(found[1], ".")+1:]
				if !regexp.MustCompile("(?m)^\\| `" + name + "` ").Match(reference) {
					t.Errorf("%s: there is no field %s", r.Name, found[1])
				}
			}
		}
	}
}

// The API server refuses a change of spec.bootstrap, so advice that mentions this field must say to create the cluster again.
func TestAdviceNeverAsksToEditBootstrapInPlace(t *testing.T) {
	for _, topic := range Topics {
		for _, r := range topic.Reasons {
			if strings.Contains(r.Do, "`spec.bootstrap") && !strings.Contains(r.Do, "delete the EtcdCluster and create it again") {
				t.Errorf("%s: %s", r.Name, r.Do)
			}
		}
	}
}

func TestPlainTextNamesTheLinkedPage(t *testing.T) {
	const want = "Raise spec.storage.size: see docs/operations/storage.md."
	if got := Plain("Raise `spec.storage.size`: see [storage](../operations/storage.md)."); got != want {
		t.Errorf("got %q", got)
	}
}
