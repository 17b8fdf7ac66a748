// Package prompt asks for confirmations, for the plugin and etcd-migrate. A script confirms only with --yes.
package prompt

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// Confirm asks the user on a terminal. Without a terminal, it returns an error that asks for --yes.
func Confirm(ctx context.Context, in io.Reader, out io.Writer, question string) error {
	if !IsTerminal(in) {
		return errors.New("nothing was changed: add --yes to confirm")
	}
	_, _ = fmt.Fprintf(out, "\n%s [y/N] ", question)
	answer, err := readLine(ctx, in)
	if err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer != "y" && answer != "yes" {
		return errors.New("nothing was changed")
	}
	return nil
}

// IsTerminal reports whether in is a terminal.
func IsTerminal(in io.Reader) bool {
	file, isFile := in.(*os.File)
	return isFile && term.IsTerminal(int(file.Fd()))
}

// readLine reads the reply to a prompt. If ctx is done first, the read stays pending, so the command must exit.
func readLine(ctx context.Context, in io.Reader) (string, error) {
	var line string
	done := make(chan error, 1)
	go func() {
		var err error
		line, err = bufio.NewReader(in).ReadString('\n')
		done <- err
	}()
	select {
	case err := <-done:
		return line, err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
