package plugin

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/utils/exec"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// etcdctl is a fake of etcdctl in a Pod. It records each call as "COMMAND < INPUT".
type etcdctl struct {
	calls  []string
	result error
	during func(context.Context) // called during each call; may be nil
}

func (e *etcdctl) attach(_ *corev1.Pod, command *corev1.PodExecOptions) (remotecommand.Executor, error) {
	return etcdctlCall{e, strings.Join(command.Command, " ")}, nil
}

type etcdctlCall struct {
	*etcdctl
	command string
}

func (c etcdctlCall) Stream(remotecommand.StreamOptions) error { return nil }

func (c etcdctlCall) StreamWithContext(ctx context.Context, streams remotecommand.StreamOptions) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	input := "nothing"
	if streams.Stdin != nil {
		text, err := io.ReadAll(streams.Stdin)
		if err != nil {
			return err
		}
		input = string(text)
	}
	c.calls = append(c.calls, c.command+" < "+input)
	if c.during != nil {
		c.during(ctx)
	}
	return cmp.Or(ctx.Err(), c.result)
}

// In "while read k; do kubectl etcd exec demo -- del $k; done < keys", the input belongs to the loop. If exec read it, the loop would end
// after the first key.
func TestExecPassesItsInputOnlyIfEtcdctlReadsIt(t *testing.T) {
	for args, reads := range map[string]bool{
		"get a": false, "del a": false, "put a b": false, "put --prev-kv a b": false, "put a --ignore-value": false, "put --help": false,
		"put a": true, "--hex -w json put --lease 12ab a": true, "--endpoints put get a": false, "txn": true, "txn -i": true, "tx": true,
		"watch a": false, "watch -i": true, "user list": false, "user passwd jane": true, "user add jane": true,
		"user add jane --no-password": false, "user add jane:secret": false, "--user jane get a": true, "--user=jane:secret get a": false,
	} {
		e, want := &etcdctl{}, "nothing"
		if reads {
			want = "text"
		}
		st := testEnv{state: demoState(3), in: strings.NewReader("text"), attach: e.attach}
		_, err := st.run(t, append([]string{"exec", "demo", "--"}, strings.Fields(args)...)...)
		if err != nil || !slices.Equal(e.calls, []string{"etcdctl " + args + " < " + want}) {
			t.Errorf("%q, %v", e.calls, err)
		}
	}
}

// TestShellRunsEachLineOfAFile expects that the shell skips three lines and goes on: "txn" and "put b" would read the input, and one line
// has an unquoted &. The other lines run as root, with the password on the input of etcdctl.
func TestShellRunsEachLineOfAFile(t *testing.T) {
	s, _, objects := securedState(t, false)
	s.Cluster.Spec.Auth, s.Cluster.Status.AuthEnabled = &v1alpha2.AuthSpec{Enabled: true}, true
	objects = append(objects, resource.RootSecret(s.Cluster, resource.Root{Managed: true, Password: "swordfish"}))
	e := &etcdctl{}
	out, err := testEnv{
		state: s, objects: objects, dialer: loginDialer{stateDialer{State: s}, "swordfish"}, attach: e.attach,
		in: strings.NewReader("put a 1\ntxn\nput b\nput /url http://x/?a=1&b=2\nput c 'x&y'\ndel a\n"),
	}.run(t, "shell", "demo")
	if code, _ := cli.CodeOf(err); code != cli.ExitError {
		t.Errorf("exit code %d, %v", code, err)
	}
	contains(t, out, "kubectl etcd exec demo -- txn", "kubectl etcd exec demo -- put", "put the whole word in quotes")
	want := []string{"put a 1", "put c x&y", "del a"}
	for i := range want {
		want[i] = "etcdctl --user=root " + want[i] + " < swordfish\n"
	}
	if !slices.Equal(e.calls, want) {
		t.Errorf("the calls are %q", e.calls)
	}
}

// The parser stops at an unquoted shell operator. Running the part before it is dangerous: "del --prefix /cache/a&b/" would delete
// everything below /cache/a.
func TestShellRejectsLinesWithUnquotedShellOperators(t *testing.T) {
	for _, line := range []string{"put a x/?a=1&b=2", "del --prefix /cache/a&b/", "get a; del b", "get a | x", "put a 2>b", "put a <b"} {
		if out, calls := runShell(t, line); len(calls) > 0 || !strings.Contains(out, "put the whole word in quotes") {
			t.Errorf("%q: the calls are %q: %s", line, calls, out)
		}
	}
}

func TestShellEndsWithExitAndReportsOpenQuotes(t *testing.T) {
	for line, want := range map[string]int{"exit": 0, "quit": 0, "": 1, "etcdctl": 1} {
		if out, calls := runShell(t, line+"\nget a"); len(calls) != want || strings.Contains(out, "error") {
			t.Errorf("%q: the calls are %q: %s", line, calls, out)
		}
	}
	out, _ := runShell(t, `put "a`)
	contains(t, out, "parse the command")
}

// runShell gives the shell this input. It returns what the user sees, and the calls of etcdctl.
func runShell(t *testing.T, input string) (out string, calls []string) {
	t.Helper()
	e := &etcdctl{}
	out = testEnv{state: demoState(1), in: strings.NewReader(input), attach: e.attach}.transcript(t, "shell demo")
	return out, e.calls
}

// A line of 70 KiB exceeds the default limit of bufio.Scanner, although etcd accepts values of up to 1.5 MiB. The shell must not mistake
// such a line for the end of its input, and silently skip the remaining commands.
func TestShellDoesNotMistakeALongLineForTheEndOfItsInput(t *testing.T) {
	if out, calls := runShell(t, "put big "+strings.Repeat("x", 70<<10)+"\nput small y\n"); len(calls) != 2 {
		t.Errorf("%d of 2 commands have run: %s", len(calls), out)
	}
}

func TestExecSaysHowARootWithoutAPasswordLogsIn(t *testing.T) {
	for _, on := range []bool{true, false} {
		s := demoState(3)
		s.Cluster.Status.AuthEnabled = on
		e := &etcdctl{result: exec.CodeExitError{Err: io.EOF, Code: 1}}
		out := testEnv{state: s, attach: e.attach}.transcript(t, "exec demo -- get a")
		if strings.Contains(out, "kubectl get secret -n default demo-operator-tls") != on {
			t.Errorf("authentication on: %t, output: %s", on, out)
		}
	}
}
