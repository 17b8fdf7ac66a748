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

func TestASecondPrefixIsRefused(t *testing.T) {
	for _, line := range []string{
		restoreApp + " --apply --prefix /other", "archive demo --changes /a --changes /b", "copy-keys demo --prefix /a --prefix /b",
	} {
		env, member := accidentEnv(t)
		if out := env.transcript(t, line); !strings.Contains(out, "once for each prefix") {
			t.Error(out)
		}
		member.has(t, 0, afterAccident)
	}
}
