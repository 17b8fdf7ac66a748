package database

import (
	"errors"
	"testing"
)

func TestAStubWithOtherRowsChangesNothing(t *testing.T) {
	first, last, bump := entry{revision: 2, key: "a"}, entry{revision: 3, key: "b"}, entry{revision: 1003}
	for name, rows := range map[string][]entry{
		"no rows":       nil,
		"only the bump": {bump},
		"older data":    {first, bump},
		"a changed row": {{revision: 3, key: "c"}, bump},
		"a new key":     {last, {revision: 4, key: "c"}},
		"two bumps":     {last, bump, {revision: 2003}},
	} {
		path := writeDatabase(t, 0, 0, first, last)
		err := ApplyStub(path, writeDatabase(t, 0, 0, rows...))
		if facts, _ := Inspect(path); !errors.Is(err, errOtherRows) || facts.HashKV != hashOf(first, last) {
			t.Errorf("%s: got %v and %+v", name, err, facts)
		}
	}
}
