package etcdimage

import "testing"

func TestAListedImageIsKnownGoodOnceItHasRunOrNoOtherIsLeft(t *testing.T) {
	const old, listed, unlisted = "old:v3.6.16", "listed:v3.6.16", "etcd:v3.6.16"
	for name, tc := range map[string]struct {
		Cluster
		want string
	}{
		"new cluster":              {Cluster{}, listed},
		"first list":               {Cluster{Unlisted: unlisted}, unlisted},
		"new version":              {Cluster{Recorded: "old:v3.6.14"}, listed},
		"unchecked":                {Cluster{Recorded: old, Unlisted: unlisted}, old},
		"passed":                   {Cluster{Recorded: old, Check: Passed}, listed},
		"skipped":                  {Cluster{Recorded: old, Check: Skipped}, old},
		"skipped, but serving":     {Cluster{Recorded: old, Check: Skipped, ServesWithListed: true}, listed},
		"stuck recovery":           {Cluster{Recorded: old, SuccessorCannotPull: true}, listed},
		"stuck recovery, no image": {Cluster{Recorded: old, Check: Failed, SuccessorCannotPull: true}, old},
	} {
		tc.Listed = listed
		if got := KnownGood(tc.Cluster); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}
