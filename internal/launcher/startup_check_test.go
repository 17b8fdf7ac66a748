package launcher

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// serveVersion returns the URL of a server that answers as a running etcd does.
func serveVersion(t *testing.T, version string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/version" {
			fmt.Fprintf(w, `{"etcdserver":%q,"etcdcluster":"3.6.0"}`, version)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// A startup check starts etcd once, and expects it to serve with the minor version of 3.6.16. Each script plays etcd, and url is where
// the check asks for the version. want is a part of the failure message, or empty if the check passes.
func TestAStartupCheckReportsWhyEtcdDoesNotStart(t *testing.T) {
	const nowhere = "http://127.0.0.1:1"
	for _, tc := range []struct{ claim, script, url, want string }{
		{"it serves", "sleep 60", serveVersion(t, "3.6.16"), ""},
		{"a later patch serves", "sleep 60", serveVersion(t, "3.6.99"), ""},
		{"another minor serves", "sleep 60", serveVersion(t, "3.60.1"), "the image for version 3.6.16 contains etcd 3.60.1"},
		{"it ends without output", "exit 3", nowhere, "etcd does not start (exit status 3), and its output is empty"},
		{"it ends with 0 before it serves", "exit 0", nowhere, "etcd does not start (exit status 0), and its output is empty"},
		{"a flag is unknown", `printf 'flag provided but not defined: -x\nUsage:\n\n  etcd [flags]\n'; exit 2`, nowhere,
			"(exit status 2): flag provided but not defined: -x"},
		{"a value is invalid", `printf 'invalid value "a" for flag -b: parse error\nUsage:\n'; exit 2`, nowhere,
			`: invalid value "a" for flag -b: parse error`},
		{"it logs an error", `
echo '{"level":"warn","msg":"failed to verify flags","error":"too short"}'
echo '{"level":"info","msg":"bye"}'
exit 1`, nowhere, ": failed to verify flags: too short"},
		{"it panics", `echo '{"level":"info","msg":"starting"}'; printf 'panic: no\n\ngoroutine 1 [running]:\n'; exit 2`, nowhere,
			": panic: no"},
		{"it prints other text", `echo 'exec format'; exit 1`, nowhere, ": exec format"},
		{"its last line is incomplete", `printf 'half a line'; exit 1`, nowhere, ": half a line"},
		{"its two outputs share a pipe, so they stay in order", `[ /proc/$$/fd/1 -ef /proc/$$/fd/2 ] && printf 'one ' && echo pipe >&2`,
			nowhere, ": one pipe"},
		{"it is killed", "kill -9 $$", nowhere, "etcd does not start (signal: killed)"},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			t.Parallel()
			r := StartupCheck{Command: []string{"/bin/sh", "-c", tc.script}, URL: tc.url, Version: "3.6.16", Timeout: time.Minute}
			err := r.Run(t.Context())
			refusal := (*Refusal)(nil)
			switch {
			case tc.want == "" && err != nil:
				t.Errorf("got %v", err)
			case tc.want != "" && (!errors.As(err, &refusal) || refusal.Reason != StartupCheckFailed || !strings.Contains(refusal.Message, tc.want)):
				t.Errorf("got %v, want %q", err, tc.want)
			}
		})
	}
}

// A recovery runs etcd with StopWithin, and then uses its database. If etcd fails while it stops, for example on a full disk, the last
// writes may be missing.
func TestARunWithStopWithinFailsUnlessEtcdStopsCleanly(t *testing.T) {
	for script, want := range map[string]string{
		`: >"$0"; exec sleep 60`:                                    "",
		`trap "exit 0" TERM; : >"$0"; while :; do sleep 0.02; done`: "",
		`trap "exit 1" TERM; : >"$0"; while :; do sleep 0.02; done`: "may not have written all data before it exited (exit status 1)",
	} {
		t.Run(script, func(t *testing.T) {
			t.Parallel()
			answers := t.TempDir() // the script becomes healthy once it has set its trap
			if err := os.WriteFile(filepath.Join(answers, "version"), []byte(`{"etcdserver":"3.6.16"}`), 0o600); err != nil {
				t.Fatal(err)
			}
			server := httptest.NewServer(http.FileServer(http.Dir(answers)))
			t.Cleanup(server.Close)
			command := []string{"/bin/sh", "-c", script, filepath.Join(answers, "health")}
			err := StartupCheck{Command: command, URL: server.URL, Timeout: time.Minute, StopWithin: time.Minute}.Run(t.Context())
			if refusal := (*Refusal)(nil); (err != nil) != (want != "") || errors.As(err, &refusal) && !strings.Contains(refusal.Message, want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestAStartupCheckTimesOut(t *testing.T) {
	r := StartupCheck{
		Command: []string{"/bin/sh", "-c", "echo I am slow; exec sleep 60"}, URL: "http://127.0.0.1:1", Version: "3.6.16",
		Timeout: 300 * time.Millisecond,
	}
	refusal := (*Refusal)(nil)
	if err := r.Run(t.Context()); !errors.As(err, &refusal) || refusal.Message != "etcd did not become ready within 300ms: I am slow" ||
		refusal.Reason != StartupCheckTimedOut {
		t.Errorf("got %v", err)
	}
}

func TestAStartupCheckWithoutEtcdFails(t *testing.T) {
	r := StartupCheck{Command: []string{"/nowhere/etcd"}, URL: "http://127.0.0.1:1", Version: "3.6.16", Timeout: time.Minute}
	refusal := (*Refusal)(nil)
	if err := r.Run(t.Context()); !errors.As(err, &refusal) || !strings.Contains(refusal.Message, "no such file or directory") {
		t.Errorf("got %v", err)
	}
}

// A Refusal would report that etcd does not start with these settings. An interrupted check has not shown that.
func TestAnInterruptedStartupCheckIsNoRefusal(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	r := StartupCheck{Command: []string{"/bin/sleep", "60"}, URL: "http://127.0.0.1:1", Version: "3.6.16", Timeout: time.Minute}
	refusal := (*Refusal)(nil)
	if err := r.Run(ctx); err == nil || errors.As(err, &refusal) {
		t.Errorf("got %v", err)
	}
}
