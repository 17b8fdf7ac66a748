package etcdtest

import (
	"slices"
	"strings"
	"testing"
)

func TestParseVersions(t *testing.T) {
	for list, want := range map[string][]string{
		"": {defaultVersion}, ",": {defaultVersion}, "3.7.5": {"3.7.5"}, "3.5.35,3.6.16, 3.7.5": Known,
	} {
		if got, err := parseVersions(list); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %v, %v, want %v", list, got, err, want)
		}
	}
	_, err := parseVersions("3.6.16,3.6")
	if err == nil || !strings.Contains(err.Error(), `"3.6"`) || !strings.Contains(err.Error(), strings.Join(Known, ",")) {
		t.Errorf("an unknown version: got %v, want an error with this version and the known ones", err)
	}
}
