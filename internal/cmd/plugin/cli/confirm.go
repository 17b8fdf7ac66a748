package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/cozystack/etcd-operator/internal/cmd/deadline"
)

// Confirm asks the user on a terminal. Without a terminal, it returns an error that asks for --yes.
func (s *Session) Confirm(ctx context.Context, question string) error {
	if !s.IsInteractive() {
		return errors.New("nothing was changed: add --yes to confirm")
	}
	_, _ = fmt.Fprintf(s.ErrOut, "\n%s [y/N] ", question)
	answer, err := deadline.ReadLine(ctx, s.In)
	if err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer != "y" && answer != "yes" {
		return errors.New("nothing was changed")
	}
	return nil
}

// IsInteractive reports whether stdin is a terminal.
func (s *Session) IsInteractive() bool {
	file, isFile := s.In.(*os.File)
	return isFile && term.IsTerminal(int(file.Fd()))
}
