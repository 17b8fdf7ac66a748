package plugin

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
	stderr string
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
	_, _ = io.WriteString(streams.Stderr, c.stderr)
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

func TestShellNamesTheLimitOfALine(t *testing.T) {
	out, calls := runShell(t, "put big "+strings.Repeat("x", 17<<20)+"\nput small y\n")
	if len(calls) > 0 || !strings.Contains(out, "more than 16 MiB") {
		t.Errorf("%d commands have run: %s", len(calls), out)
	}
}

func TestShellObservesOnceForManyLines(t *testing.T) {
	requests := map[int]int{}
	for _, lines := range []int{1, 20} {
		env := testEnv{state: demoState(3), in: strings.NewReader(strings.Repeat("get a\n", lines)), attach: new(etcdctl).attach}
		env.readError = func() error { requests[lines]++; return nil }
		env.transcript(t, "shell demo")
	}
	if requests[1] == 0 || requests[20] != requests[1] {
		t.Errorf("requests by the number of lines: %v", requests)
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

func TestExecSendsAPasswordAsItWasSet(t *testing.T) {
	for password, want := range map[string]string{
		"a b\n":   `etcdctl --quoted-password --user=root put k < "a b\n"`,
		"a\nb":    `etcdctl --quoted-password --user=root put k < "a\nb"`,
		"a\r":     `etcdctl --quoted-password --user=root put k < "a\r"`,
		" a b ":   "etcdctl --user=root put k <  a b ",
		"\ufeffa": "etcdctl --user=root put k < \ufeffa",
	} {
		s, _, objects := securedState(t, false)
		s.Cluster.Spec.Auth, s.Cluster.Status.AuthEnabled = &v1alpha2.AuthSpec{Enabled: true}, true
		objects = append(objects, resource.RootSecret(s.Cluster, resource.Root{Managed: true, Password: password}))
		e := &etcdctl{}
		_, err := testEnv{
			state: s, objects: objects, dialer: loginDialer{stateDialer{State: s}, password}, attach: e.attach, in: strings.NewReader("value"),
		}.run(t, "exec", "demo", "--", "put", "k")
		if err != nil || !slices.Equal(e.calls, []string{want + "\nvalue"}) {
			t.Errorf("%q: the calls are %q, %v", password, e.calls, err)
		}
	}
}

func TestExecNamesALineBreakOnlyIfTheLoginFails(t *testing.T) {
	for stderr, want := range map[string]bool{
		"Error: unknown flag: --quoted-password":                                true,
		"Error: etcdserver: authentication failed, invalid user ID or password": true,
		"Error: etcdserver: permission denied":                                  false,
	} {
		s := demoState(3)
		s.Cluster.Status.Conditions = append(s.Cluster.Status.Conditions, metav1.Condition{
			Type: v1alpha2.ConditionAuthReady, Message: "the password in Secret app ends with a line break, which clients have to send too",
		})
		e := &etcdctl{result: exec.CodeExitError{Err: io.EOF, Code: 1}, stderr: stderr}
		out := testEnv{state: s, attach: e.attach}.transcript(t, "exec demo -- --user=app:x get a")
		if strings.Contains(out, "line break") != want {
			t.Error(out)
		}
	}
}

func TestShellReadsFilesAsEditorsSaveThem(t *testing.T) {
	const file = "put a 1 # it's new\n\n  # don't (yet); later\nget a\n"
	windows := strings.ReplaceAll(file, "\n", "\r\n")
	powerShell, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(windows)
	for _, text := range []string{
		file, windows, powerShell, strings.ReplaceAll(file, "\n", "\r\r\n"), "\ufeffput a 1\n\ufeffget a",
	} {
		out, calls := runShell(t, text)
		if !slices.Equal(calls, []string{"etcdctl put a 1 < nothing", "etcdctl get a < nothing"}) || strings.Contains(out, "error") {
			t.Errorf("%q: the calls are %q: %s", text, calls, out)
		}
	}
	out, _ := runShell(t, powerShell[2:])
	contains(t, out, "UTF-16 without a byte order mark")
}

func TestShellRefusesLinesThatEndWithACarriageReturnAlone(t *testing.T) {
	for _, text := range []string{"del a\rexit\r", "# note\rput a 1\r", "put a 1 # note\rget a\n", "put a 'b\rc'\rget a"} {
		if out, calls := runShell(t, text); len(calls) > 0 || !strings.Contains(out, "carriage return") {
			t.Errorf("%q: the calls are %q: %s", text, calls, out)
		}
	}
}

func TestShellRefusesACommentInPlaceOfAValue(t *testing.T) {
	if out, calls := runShell(t, "put a # note"); len(calls) > 0 || !strings.Contains(out, "no value") {
		t.Errorf("the calls are %q: %s", calls, out)
	}
}

func TestShellKeepsDataThatLooksLikeACommentOrALineEnd(t *testing.T) {
	for _, line := range []string{
		"put a #fff", "put a b#c", "put a #", "put # 1", "put a 'b # c'", `put a b\ # c`, "put a # --lease=1", "put a 'b\rc'",
		"del # z", "del ! # --prev-kv", "get --keys-only a",
	} {
		want := "etcdctl " + strings.NewReplacer("'", "", `\`, "").Replace(line) + " < nothing"
		if out, calls := runShell(t, line+"\netcdctl "+line+" # a comment"); !slices.Equal(calls, []string{want, want}) {
			t.Errorf("%q: the calls are %q: %s", line, calls, out)
		}
	}
}
