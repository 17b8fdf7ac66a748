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
		ctx := UntilRestart(t.Context(), file)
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
