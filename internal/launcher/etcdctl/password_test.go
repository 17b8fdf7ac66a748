package etcdctl

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
)

// If --user comes without a password, the launcher takes the flag out and asks for the password itself. Each case maps the arguments
// of etcdctl to "USER: REMAINING ARGUMENTS". USER is empty if the arguments stay as they are.
func TestTheUserFlagIsTakenOutOnlyIfNoPasswordIsGiven(t *testing.T) {
	for given, want := range map[string]string{
		"--user=root get a":                 "root: get a",
		"get --user root a":                 "root: get a",
		"--user=root:secret get a":          ": --user=root:secret get a",
		"--user=root --password=x get a":    ": --user=root --password=x get a",
		"get a":                             ": get a",
		"put -- --user=root":                ": put -- --user=root",
		"--user=root put -- --password=x y": "root: put -- --password=x y",
	} {
		name, rest := userWithoutPassword(strings.Fields(given), func(string) string { return "" })
		if got := name + ": " + strings.Join(rest, " "); got != want {
			t.Errorf("%s: got %q, want %q", given, got, want)
		}
	}
	variable := func(name string) string { return map[string]string{"ETCDCTL_PASSWORD": "x"}[name] }
	if name, rest := userWithoutPassword([]string{"--user=root"}, variable); name != "" || !slices.Equal(rest, []string{"--user=root"}) {
		t.Errorf("with the password in ETCDCTL_PASSWORD: got %q and %q", name, rest)
	}
}

func TestPasswordIsTheFirstLine(t *testing.T) {
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := write.WriteString("correct horse\r\nfor etcdctl"); err != nil {
		t.Fatal(err)
	}
	write.Close()
	if got, err := readPassword(read); err != nil || got != "correct horse" {
		t.Errorf("got %q, %v", got, err)
	}
	if rest, err := io.ReadAll(read); err != nil || string(rest) != "for etcdctl" {
		t.Errorf("etcdctl gets %q, %v", rest, err)
	}
	if _, err := readPassword(read); err == nil {
		t.Error("an empty input counts as a password")
	}
}

func TestQuotedPasswordKeepsItsLineBreaks(t *testing.T) {
	for _, c := range []struct{ flag, line, login, problem string }{
		{"--quoted-password", `"\ufeff a:b \xe4\r\n"`, "root:\ufeff a:b \xe4\r\n", ""},
		{"", `"a\n"`, `root:"a\n"`, ""},
		{"--quoted-password", "a", "", "invalid syntax"},
		{"", "\xff\xfea\x00", "", "UTF-16"},
	} {
		read, write, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(write, c.line)
		write.Close()
		login, rest, err := readLogin(strings.Fields(c.flag+" --user=root txn"), func(string) string { return "" }, read)
		read.Close()
		if login != c.login || !strings.Contains(fmt.Sprint(err), c.problem) || (err == nil && !slices.Equal(rest, []string{"txn"})) {
			t.Errorf("%s %q: got %q, %q, %v", c.flag, c.line, login, rest, err)
		}
	}
}
