package deadline

import (
	"context"
	"strings"
)

// Interrupted is the word for a command that a signal has stopped.
const Interrupted = "interrupted"

// Describe returns the text of a command's error. After a signal has canceled ctx, it has Interrupted in place of "context canceled"
// or "interrupt signal received". The rest stays, because it may have advice.
func Describe(ctx context.Context, err error) string {
	if ctx.Err() == nil {
		return err.Error()
	}
	return strings.NewReplacer(ctx.Err().Error(), Interrupted, context.Cause(ctx).Error(), Interrupted).Replace(err.Error())
}
