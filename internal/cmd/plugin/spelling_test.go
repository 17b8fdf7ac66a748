package plugin

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

func TestFlagsTakeUsualSpellings(t *testing.T) {
	t.Setenv("HOME", "/home/me")
	for _, tc := range []struct{ command, flag, typed, want string }{
		{"schedule set", "keep-for", "7d", "168h0m0s"},
		{"schedule set", "credentials", "secret/s3", "s3"},
		{"restore", "version", "v3.6.16", "3.6.16"},
		{"restore", "from", "~/a.db", "/home/me/a.db"},
		{"restore", "from", "etcdsnapshot.etcd-operator.cozystack.io/nightly", "nightly"},
		{"restore", "from", "etcd/nightly", "etcd/nightly"}, // a namespace
		{"recover", "node-off", "node/a", "[a]"},
		{"defrag", "pod", "pods/demo-a", "demo-a"},
	} {
		cmd, _, err := Command(cli.NewSession(cli.Environment{})).Find(strings.Fields(tc.command))
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Flags().Set(tc.flag, tc.typed); err != nil || cmd.Flag(tc.flag).Value.String() != tc.want {
			t.Errorf("%+v: got %v, %v", tc, cmd.Flag(tc.flag).Value, err)
		}
	}
}

func TestStatusFindsAClusterByEachName(t *testing.T) {
	s := demoState(3)
	want, _ := testEnv{state: s}.run(t, "status", "demo")
	for _, line := range []string{"status -p " + s.Members[1].Object.Name, "status etcdcluster.etcd-operator.cozystack.io/demo"} {
		if got, err := (testEnv{state: s}).run(t, strings.Fields(line)...); err != nil || got != want {
			t.Errorf("%s: %v\n%s", line, err, got)
		}
	}
}

func TestNegativeTimeoutsAreRefusedBeforeAnythingHappens(t *testing.T) {
	for _, command := range []string{"restart demo --watch --yes --timeout=-5m", "recover demo --yes --timeout=-1s"} {
		contains(t, testEnv{state: roomyState(3)}.transcript(t, command), "cannot be negative")
	}
}
