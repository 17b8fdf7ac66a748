package migrate

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/cozystack/etcd-operator/internal/kubetest"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// The printed plan says what happens next: before the migration, after an interruption, after its end, and with --undo.
func TestPrintedPlanMatchesTheStateOfTheMigration(t *testing.T) {
	w := newWorld(t, nil)
	printed := func(key types.NamespacedName, change func(*command)) string {
		t.Helper()
		var out bytes.Buffer
		c := &command{Out: &out, api: apiClient{w.Client, w.etcd}, now: time.Now}
		change(c)
		if _, err := c.plan(t.Context(), key); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	expect := func(want string, text string) {
		t.Helper()
		if !strings.Contains(text, want) {
			t.Errorf("the plan lacks %q:\n%s", want, text)
		}
	}
	migrate, undo := func(*command) {}, func(c *command) { c.undo = true }
	expect("3 members, etcd 3.5.35", printed(shop, func(c *command) { c.version = "3.6.17" }))
	expect("set version to 3.6", printed(shop, func(c *command) { c.version = "3.7.3" })) // 3.5 to 3.7 would skip a minor version
	m := w.plan()
	kubetest.Must(t, m.store(t.Context()))
	expect("was interrupted, and continues", printed(shop, migrate))
	kubetest.Must(t, m.run(t.Context()))
	expect("has been migrated", printed(shop, migrate))
	undoPlan := printed(shop, undo)
	expect("create the StatefulSet again", undoPlan)
	if strings.Contains(undoPlan, "delete the earlier EtcdCluster") {
		t.Errorf("the plan of --undo lists a step of the migration:\n%s", undoPlan)
	}
	kubetest.Must(t, m.undo(t.Context()))
	expect("an object is missing", printed(types.NamespacedName{Namespace: "shop", Name: "nope"}, migrate))
}

func TestPlanNamesOneMemberInTheSingular(t *testing.T) {
	if got := headline(1, "3.6.16", 0xc1); got != "1 member, etcd 3.6.16, cluster ID c1" {
		t.Errorf("the plan begins with %q", got)
	}
}

func TestOutsideTextNeitherSteersTheTerminalNorBeginsALine(t *testing.T) {
	const odd = "odd\x1b[2J\nforged"
	var out strings.Builder
	root := Command(genericiooptions.IOStreams{Out: &out, ErrOut: &out}, time.Now)
	root.PrintErr("odd\x1b[2J")
	w := newJoinWorld(t, func(s *scene) {
		s.extraMembers = []etcd.Member{{Name: odd, Learner: true, PeerURLs: []string{"http://a:1"}}}
	})
	expectText(t, w.run("plan"), errObstacles.Error())
	printNotes(&w.out, odd)
	if all := out.String() + w.out.String(); strings.Count(all, `odd\x1b[2J`) != 3 || strings.Contains(all, "\nforged") {
		t.Errorf("printed %q", all)
	}
}
