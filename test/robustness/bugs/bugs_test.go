//go:build bugs

package bugs

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestEverySeededBugIsCaught(t *testing.T) {
	for _, b := range bugs {
		t.Run(b.name, func(t *testing.T) {
			overlay := b.plant(t)
			if b.deployed {
				deploy(t, "GOFLAGS=-overlay="+overlay)
				defer deploy(t)
			}
			out, err := b.run(overlay)
			if err == nil {
				t.Fatalf("%s\n%s does not catch this:\n%s", b.breaks, strings.Join(b.suite, " "), tail(out))
			}
			output := regexp.MustCompile(b.message).FindString(out)
			if output == "" {
				t.Fatalf("%s: the tests fail, but their output does not match %q:\n%s", b.breaks, b.message, tail(out))
			}
			t.Logf("caught by %s: %s", b.caughtBy, output)
		})
	}
}

// deploy installs the operator of this source tree into the testbed, which must be running.
func deploy(t *testing.T, env ...string) {
	t.Helper()
	cmd := exec.Command("make", "deploy")
	cmd.Dir, cmd.Env = repository, append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("deploy: %v:\n%s", err, tail(string(out)))
	}
}

// TestSeededRunsPassWithoutABug takes the bugs that a run with a chosen seed has to catch, and makes the same runs on the unchanged
// source. They must pass, or their failure with a bug would prove nothing. CI runs the tests that catch the other bugs anyway.
func TestSeededRunsPassWithoutABug(t *testing.T) {
	seen := map[string]bool{}
	for _, b := range bugs {
		suite := strings.Join(b.suite, " ")
		if seen[suite] || b.deployed || !strings.Contains(strings.ToLower(suite), "seed=") {
			continue
		}
		seen[suite] = true
		if out, err := b.run(""); err != nil {
			t.Errorf("go test %s fails without a bug:\n%s", suite, tail(out))
		}
	}
}

func (b bug) run(overlay string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	defer cancel()
	args := []string{"test", "-count=1"}
	if overlay != "" {
		args = append(args, "-overlay="+overlay)
	}
	cmd := exec.CommandContext(ctx, "go", append(args, b.suite...)...)
	cmd.Dir = repository
	cmd.Env = append(os.Environ(), "ROBUSTNESS_OVERLAY="+overlay)
	out, err := cmd.CombinedOutput()
	if err != nil && strings.Contains(string(out), "[build failed]") {
		return string(out), nil // a bug that does not compile counts as not caught
	}
	return string(out), err
}

func tail(out string) string {
	const most = 4000
	return out[max(0, len(out)-most):]
}
