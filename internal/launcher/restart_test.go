package launcher

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyANewRequestThatHasNotExpiredEndsTheContainer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "request")
		write := func(text string) {
			if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			synctest.Wait()
		}
		in := func(d time.Duration) string { return time.Now().Add(d).Format(time.RFC3339) }
		earlier := in(time.Hour)
		write(earlier)
		ctx := UntilRestart(t.Context(), file, 0)
		for _, text := range []string{earlier, "", "soon", in(-time.Second), "withdrawn: " + in(time.Minute), earlier} {
			if write(text); ctx.Err() != nil {
				t.Fatalf("%q ends the container", text)
			}
		}
		if write(in(time.Minute)); !errors.Is(context.Cause(ctx), ErrRestart) {
			t.Errorf("after a request: %v", context.Cause(ctx))
		}
	})
}

func TestARequestMustOutlastTheExtraDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "request")
		ctx := UntilRestart(t.Context(), file, 10*time.Second)
		for _, step := range []struct {
			name, prefix string
			valid, wait  time.Duration
			restarts     bool
		}{
			{"a recent request", "", time.Minute, 9 * time.Second, false},
			{"its withdrawal", "withdrawn: ", time.Minute, time.Minute, false},
			{"a request that expires", "", 9 * time.Second, time.Minute, false},
			{"a request that lasts", "", time.Minute, 11 * time.Second, true},
		} {
			if err := os.WriteFile(file, []byte(step.prefix+time.Now().Add(step.valid).Format(time.RFC3339)), 0o644); err != nil {
				t.Fatal(err)
			}
			time.Sleep(step.wait)
			synctest.Wait()
			if errors.Is(context.Cause(ctx), ErrRestart) != step.restarts {
				t.Fatalf("after %s: %v", step.name, context.Cause(ctx))
			}
		}
		if got := delayAfter(ctx, 10*time.Second); got != shutdownDelay {
			t.Errorf("etcd stops %s later, when the operator no longer expects it", got)
		}
	})
}
