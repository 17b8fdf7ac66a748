package cli

import (
	"context"

	"github.com/cozystack/etcd-operator/internal/cmd/prompt"
)

// Confirm asks the user on a terminal. Without a terminal, it returns an error that asks for --yes.
func (s *Session) Confirm(ctx context.Context, question string) error {
	return prompt.Confirm(ctx, s.In, s.ErrOut, question)
}

// IsInteractive reports whether stdin is a terminal.
func (s *Session) IsInteractive() bool { return prompt.IsTerminal(s.In) }
