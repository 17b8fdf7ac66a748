package plugin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
)

func TestTheSuggestedUndeleteCoversTheWholeAccident(t *testing.T) {
	type source = archivetest.Source
	lock := func(s *source) {
		s.Put("/lock", "held")
		s.Delete("/lock")
	}
	for name, c := range map[string]struct {
		search     string
		before     func(*source)
		beforeEach func(s *source, key string)
	}{
		"one by one":           {search: "--changes /app/ --deleted"},
		"with a limit of one":  {search: "--changes /app/ --limit 1"},
		"in all keys":          {search: "--changes="},
		"between other writes": {search: "--changes=", beforeEach: func(s *source, _ string) { s.Put("/other", "new") }},
		"between locks":        {search: "--changes=", beforeEach: func(s *source, _ string) { lock(s) }},
		"after a last write":   {search: "--changes /app/ --deleted", beforeEach: func(s *source, key string) { s.Put(key, "terminating") }},
		"slowly":               {search: "--changes /app/", beforeEach: func(s *source, _ string) { s.Now = s.Now.Add(30 * time.Second) }},
		"after an intended deletion": {search: "--changes /app/", before: func(s *source) {
			s.Put("/app/users/retired", "")
			s.Delete("/app/users/retired")
			s.Now = s.Now.Add(15 * time.Minute)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			env, member := withHistory(t, func(s *source) {
				s.Put("/other", "old")
				lock(s)
				for i := range 50 {
					s.Put(fmt.Sprintf("/app/users/%02d", i), "")
				}
				if c.before != nil {
					c.before(s)
				}
				for i := range 50 {
					key := fmt.Sprintf("/app/users/%02d", i)
					if c.beforeEach != nil {
						c.beforeEach(s, key)
					}
					s.Delete(key)
				}
				s.Put("/other", "new")
				s.Put("/app/users/later", "")
			})
			out := env.transcript(t, "archive demo "+c.search)
			contains(t, out, "50 keys in revisions", "--prefix /app/users/ ")
			contains(t, env.transcript(t, lastSuggestion(out)+" --apply"), "changed 50 keys")
			member.has(t, 51, "/other=new")
		})
	}
}

func TestTheSuggestionForAWriteRevertsOnlyItsKeys(t *testing.T) {
	env, _ := withHistory(t, func(s *archivetest.Source) { s.Put("/app/config", "new") })
	contains(t, env.transcript(t, "archive demo --changes="), "--prefix /app/config --exact")
}

func TestCopyKeysRefusesASecondPrefix(t *testing.T) {
	env, _ := accidentEnv(t)
	contains(t, env.transcript(t, "copy-keys demo --prefix /a --prefix /b"), "once for each prefix")
}

// deletedNamespace has a control plane that has lost the namespace team, long after the last write to it.
func deletedNamespace(s *archivetest.Source) {
	var keys []string
	for i := range 30 {
		keys = append(keys, fmt.Sprintf("/registry/kind%d/team/a", i), fmt.Sprintf("/registry/kind%d/team/b", i))
	}
	keys = append(keys, "/registry/namespaces/team")
	for _, key := range keys {
		s.Put(key, "")
	}
	s.Put("/registry/kind0/other/a", "")
	s.Now = s.Now.Add(5 * time.Minute)
	for _, key := range keys {
		s.Delete(key)
	}
	s.Now = s.Now.Add(15 * time.Minute)
	s.Delete("/registry/kind0/other/a")
}

func TestTheUndeleteOfANamespaceBringsNothingElseBack(t *testing.T) {
	env, _ := withHistory(t, deletedNamespace)
	out := env.transcript(t, "archive demo --changes= --deleted --since 6h")
	contains(t, out, "61  /registry/...", "--prefix '/registry/*/team/' --prefix /registry/namespaces/team ")
	if rows := strings.Count(out, " deleted "); rows != 2 {
		t.Errorf("two runs of deletions have %d rows:\n%s", rows, out)
	}
	contains(t, env.transcript(t, strings.ReplaceAll(lastSuggestion(out), "'", "")+" --apply"), "changed 61 keys")
}

func TestOverlappingPrefixesRestoreEachKeyOnce(t *testing.T) {
	env, _ := withHistory(t, deletedNamespace)
	const prefixes = "--prefix /registry/kind2/ --prefix /registry/kind1/team/a --prefix /registry/kind1/*/ --prefix /registry/kind2/team/"
	contains(t, env.transcript(t, "restore-keys demo --until-revision 63 --apply "+prefixes), "changed 4 keys")
	contains(t, env.transcript(t, "restore-keys demo --until-revision 63 "+prefixes), "Unchanged  4 keys", "nothing to change")
}
