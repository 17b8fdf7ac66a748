package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/kube"
)

const (
	// RefreshInterval is the time between two updates of the output.
	RefreshInterval = 2 * time.Second
	// resizeInterval is how soon the output follows a change of the terminal's size.
	resizeInterval = 200 * time.Millisecond
)

// Watch updates the output until ctx is done. On a terminal, it redraws the screen, and leaves the last output behind.
func (s *Session) Watch(ctx context.Context, view View, output string) error {
	current, err := view(ctx)
	if err != nil {
		return err
	}
	if _, _, tty := ui.TerminalSize(s.Out); !tty || IsMachineReadable(output) {
		return s.append(ctx, view, current, output)
	}
	_, _ = fmt.Fprint(s.Out, ui.EnterScreen)
	last, err := s.redraw(ctx, view, current, output)
	_, _ = fmt.Fprint(s.Out, ui.LeaveScreen)
	if err != nil {
		return err
	}
	if err := s.Print(last, output); err != nil {
		return err
	}
	return exitWith(last.Code)
}

// append prints each new output after the previous one.
func (s *Session) append(ctx context.Context, view View, current Result, output string) error {
	ticks := s.Clock.NewTicker(RefreshInterval)
	defer ticks.Stop()
	if err := s.Print(current, output); err != nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			return exitWith(current.Code)
		case <-ticks.C():
		}
		next, err := view(ctx)
		switch {
		case ctx.Err() != nil:
			return exitWith(current.Code)
		case kube.IsOutage(err):
			_, _ = fmt.Fprintln(s.ErrOut, "cannot update:", remote.ShortError(err))
			continue
		case err != nil:
			return err
		}
		current = next
		if _, err := fmt.Fprint(s.Out, separator(output)); err != nil {
			return err
		}
		if err := s.Print(current, output); err != nil {
			return err
		}
	}
}

func separator(output string) string {
	switch output {
	case "json":
		return ""
	case "yaml":
		return "---\n"
	}
	return "\n"
}

// redraw updates the screen regularly, and immediately when the terminal's size changes. If reading the state fails, it
// shows the error below the last output, and tries again.
func (s *Session) redraw(ctx context.Context, view View, current Result, output string) (Result, error) {
	refresh, resize := s.Clock.NewTicker(RefreshInterval), s.Clock.NewTicker(resizeInterval)
	defer refresh.Stop()
	defer resize.Stop()
	var lastErr error
	for {
		text, err := s.render(current, output)
		if err != nil {
			return current, err
		}
		if lastErr != nil {
			text += fmt.Sprintf("\ncannot update: %v\n", lastErr)
		}
		width, height, _ := ui.TerminalSize(s.Out)
		if _, err := fmt.Fprint(s.Out, ui.FitToScreen(text, height)); err != nil {
			return current, err
		}
		if !s.waitForChange(ctx, refresh.C(), resize.C(), width, height) {
			return current, nil
		}
		next, err := view(ctx)
		if ctx.Err() != nil {
			return current, nil
		}
		lastErr = err
		if err == nil {
			current = next
		}
	}
}

// waitForChange waits for the next refresh or a terminal resize. It returns false when ctx is done.
func (s *Session) waitForChange(ctx context.Context, refresh, resize <-chan time.Time, width, height int) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-refresh:
			return true
		case <-resize:
			if w, h, _ := ui.TerminalSize(s.Out); w != width || h != height {
				return true
			}
		}
	}
}
