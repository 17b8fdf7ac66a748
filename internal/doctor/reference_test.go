package doctor

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/checks.md")

const pageHead = `<!-- Generated from internal/doctor: go test ./internal/doctor -rewrite -->

# Checks

%s reports these checks, each with what it has found. A problem is broken now, a warning may cause an outage or a
loss of data later, and advice is not urgent. Warnings also appear in the condition %s, if the operator can see them.

| Check | Severity | What to do |
|---|---|---|
`

func TestThePageListsAllChecks(t *testing.T) {
	const file = "../../docs/reference/checks.md"
	var page strings.Builder
	fmt.Fprintf(&page, pageHead, "`kubectl etcd doctor`", "`AtRisk`")
	for _, check := range Checks {
		fmt.Fprintf(&page, "| `%s` | %s | %s |\n", check.Name, check.Severity, check.Remediation)
	}
	if *rewrite {
		if err := os.WriteFile(file, []byte(page.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile(file); err != nil || string(have) != page.String() {
		t.Errorf("%s differs from the code (%v): go test ./internal/doctor -rewrite", file, err)
	}
}
