package signing

import (
	"slices"
	"testing"
)

func TestAKeyIsReplacedOnlyIfBothSecretsAreLostAndAllPodsAreMarked(t *testing.T) {
	key := func(mounted, second string, pods ...string) Key {
		return Key{Secret{"key", mounted, true}, Secret{"second", second, true}, pods}
	}
	unlabelled := key("1", "1")
	unlabelled.Mounted.Labelled = false
	for name, tc := range map[string]struct {
		key  Key
		want []Step
	}{
		"at rest":                   {key("1", "1", "a"), nil},
		"new, or all Pods marked":   {key("", ""), []Step{{Generate, "key", ""}}},
		"without a copy":            {key("1", "", "a"), []Step{{Copy, "second", "key"}}},
		"with only the copy":        {key("", "1", "a"), []Step{{Copy, "key", "second"}}},
		"overwritten by other keys": {key("2", "1", "a"), []Step{{Copy, "key", "second"}}},
		"without labels":            {unlabelled, []Step{{Copy, "key", "second"}}},
		"lost while in use":         {key("", "", "a", "b"), []Step{{MarkPod, "a", ""}}},
	} {
		want := slices.Concat(tc.want, []Step{{Delete, "old", ""}})
		if got := Next([]Key{tc.key}, []string{"old"}); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
