package main

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

func TestOnlyANewerReleaseOfASupportedMinorNeedsAnEdit(t *testing.T) {
	minors := []etcdversion.Minor{{Of: etcdversion.New(3, 6, 0), NewestPatch: 9}}
	for published, want := range map[string]string{
		"go.etcd.io/etcd/server/v3 v3.6.8 v3.6.9 v3.6.10-rc.0 v3.8.0": "",
		"v3.6.10 v3.6.9": "set NewestPatch of 3.6 to 10",
		"v3.5.1":         "nothing was checked",
	} {
		if got := strings.Join(editsFor(minors, strings.Fields(published)), ""); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q", published, got)
		}
	}
}
