package settings_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/resource/settings"
)

var update = flag.Bool("update", false, "update the page")

// The table settings.All says what a change of each field does to a running cluster. A page of the manual is generated from it.
func TestEveryFieldOfTheSpecHasARow(t *testing.T) {
	used := map[string]bool{}
	for _, path := range settings.Fields() {
		s, ok := settings.For(path)
		if !ok {
			t.Errorf("%s has no row: add one to resource.MemberFields if members get it, and otherwise to clusterSettings", path)
		}
		used[s.Path] = true
	}
	for _, s := range settings.All {
		if !used[s.Path] {
			t.Errorf("the table has a row for %s, which is no field of the spec", s.Path)
		}
	}
}

func TestPageIsUpToDate(t *testing.T) {
	const path = "../../../docs/reference/changing-settings.md"
	if *update {
		if err := os.WriteFile(path, []byte(page()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != page() {
		t.Errorf("%s differs from the code: go test ./internal/resource/settings -update", path)
	}
}

var effects = []struct {
	effect settings.Effect
	title  string
}{
	{settings.Live, "Takes effect at once; nothing is restarted."},
	{settings.Resize, "Members join or leave, one at a time; nothing is restarted."},
	{settings.Restart, "Members are restarted one after the other, the leader last. They keep their identity and their volume. " +
		"A member in memory is replaced instead."},
	{settings.Grow, "Volumes grow in place if they can; otherwise members are replaced."},
	{settings.Replace, "Members are replaced one after the other: a new one joins with all data before an old one leaves. " +
		"The cluster, its ID and its addresses stay the same."},
	{settings.Never, "The API server rejects the change."},
}

func page() string {
	var b strings.Builder
	b.WriteString(`<!-- Generated from internal/resource/settings: go test ./internal/resource/settings -update -->

# Changing settings

This page says what happens to a running EtcdCluster when you change a field of ` + "`spec`" + `. You can change all fields at any time,
except those in the last section. Several changes at once lead to a single rollout. [Upgrading](../operations/upgrading.md) describes how
a rollout proceeds, and what happens if it fails.
`)
	for _, e := range effects {
		fmt.Fprintf(&b, "\n## %s%s\n\n%s\n\n| Field | |\n|---|---|\n", strings.ToUpper(string(e.effect[:1])), e.effect[1:], e.title)
		for _, s := range settings.All {
			if s.Effect == e.effect {
				fmt.Fprintf(&b, "| %s | %s |\n", fieldNames(s.Path), s.Note)
			}
		}
	}
	return b.String()
}

// fieldNames returns the field of a row, followed by the names of the fields below it.
func fieldNames(row string) string {
	var below []string
	for _, path := range settings.Fields() {
		if s, _ := settings.For(path); s.Path == row && path != row {
			name := strings.TrimLeft(strings.TrimPrefix(path, row), "[].")
			if first, _, deep := strings.Cut(name, "."); deep {
				name = first
			}
			if name = "`" + strings.TrimSuffix(name, "[]") + "`"; !slices.Contains(below, name) {
				below = append(below, name)
			}
		}
	}
	if len(below) == 0 {
		return "`" + row + "`"
	}
	return "`" + row + "`: " + strings.Join(below, ", ")
}
