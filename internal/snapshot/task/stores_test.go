package task_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/snapshot/task/tasktest"
)

func rowOf(t *testing.T, s tasktest.Sample) task.Store {
	t.Helper()
	row := task.StoreOf(s.At)
	if row.Field != s.Field {
		t.Fatalf("task.Stores has no row for %s", s.Field)
	}
	return row
}

func TestEveryStoreHasACompleteRow(t *testing.T) {
	check := func(t *testing.T, s tasktest.Sample) {
		row := rowOf(t, s)
		needsKeys := task.CredentialsOf(s.At) != nil
		sharesScheme := func(other task.Store) bool { return other.Scheme == row.Scheme && other.Field != row.Field }
		for column, isRight := range map[string]bool{
			"Scheme":                row.Scheme != "" && !slices.ContainsFunc(task.Stores, sharesScheme),
			"IsBucket":              row.IsBucket == (s.At.PVC == nil),
			"Keys":                  !needsKeys || len(row.Keys) > 0,
			"RequiredKeys":          !needsKeys || len(row.RequiredKeys) > 0,
			"Hints.Unreachable":     row.Hints.Unreachable != "",
			"Hints.Missing":         row.Hints.Missing != "",
			"Hints.Failed":          row.Hints.Failed != "",
			"Hints.Denied":          row.Hints.Denied != "",
			"Hints.RestoreDenied":   row.Hints.RestoreDenied != "",
			"fields.key":            task.KeyOf(task.WithKey(s.At, "other")) == "other",
			"fields.bucket":         strings.Contains(task.URI(s.At), "://my-"),
			"fields.endpoint":       s.Endpoint == "" || task.EndpointOf(s.At) == s.Endpoint,
			"fields.serviceAccount": task.ServiceAccountOf(s.At) == s.ServiceAccount,
		} {
			if !isRight {
				t.Errorf("task.Stores: %s is missing or wrong", column)
			}
		}
		for _, key := range slices.Concat(row.RequiredKeys...) {
			if !slices.Contains(row.Keys, key) {
				t.Errorf("task.Stores: Keys lacks the required key %s", key)
			}
		}
		for _, secret := range s.Secrets {
			if !slices.Contains(task.SecretsOf(s.At), secret) {
				t.Errorf("task.NeedsOf omits the Secret %s, so the operator would not check it", secret)
			}
		}
	}
	tasktest.ForEveryStore(t, check)
	tasktest.ForEveryIdentity(t, check)
}

var repository = os.DirFS("../../..")

// CEL rules and help texts cannot be derived from the table. A file that lists Azure beside another store must list all stores.
func TestEveryStoreIsInValidationsAndHelp(t *testing.T) {
	sources := productSources(t)
	validates := func(text, field string) bool {
		return strings.Contains(text, "XValidation") && regexp.MustCompile(`has\(self[.\w]*\.`+field+`\)`).MatchString(text)
	}
	tasktest.ForEveryStore(t, func(t *testing.T, s tasktest.Sample) {
		scheme := task.StoreOf(s.At).Scheme
		for file, text := range sources {
			if validates(text, "azure") && validates(text, "gcs") && !validates(text, s.Field) {
				t.Errorf("%s has CEL rules for the other stores, but none for %s", file, s.Field)
			}
			listsSchemes := strings.Contains(text, "az://") && strings.Contains(text, "pvc://")
			hasScheme := scheme != "" && strings.Contains(text, scheme+"://")
			if listsSchemes && !hasScheme {
				t.Errorf("%s lists the URI schemes, but omits that of %s", file, s.Field)
			}
		}
	})
}

func productSources(t *testing.T) map[string]string {
	t.Helper()
	sources := map[string]string{}
	for _, root := range []string{"api", "internal"} {
		err := fs.WalkDir(repository, root, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(repository, file)
			sources[file] = string(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return sources
}

func TestEveryStoreIsDocumented(t *testing.T) {
	var text []byte
	pages := []string{"docs/operations/stores.md", "docs/reference/api.md"}
	for _, page := range pages {
		content, err := fs.ReadFile(repository, page)
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, content...)
	}
	tasktest.ForEveryStore(t, func(t *testing.T, s tasktest.Sample) {
		for _, key := range rowOf(t, s).Keys {
			if !strings.Contains(string(text), key) {
				t.Errorf("none of %s mentions the Secret key %s", pages, key)
			}
		}
	})
}
