package etcdctl

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

const userVariable = "ETCDCTL_USER"

// userWithoutPassword returns the name in --user if there is no password for it, and the other arguments. etcdctl would ask
// for the password itself, but needs the program stty for that, which etcd's image lacks.
func userWithoutPassword(given []string, env func(string) string) (name string, rest []string) {
	end := slices.Index(given, "--")
	if end < 0 {
		end = len(given)
	}
	for i, arg := range given[:end] {
		switch value, found := strings.CutPrefix(arg, "--user="); {
		case arg == "--password" || strings.HasPrefix(arg, "--password="):
			return "", given
		case found:
			name = value
			rest = slices.Delete(slices.Clone(given), i, i+1)
		case arg == "--user" && i+1 < end:
			name = given[i+1] //nolint:gosec // i+1 < end
			rest = slices.Delete(slices.Clone(given), i, i+2)
		}
	}
	if name == "" || strings.Contains(name, ":") || env("ETCDCTL_PASSWORD") != "" {
		return "", given
	}
	return name, rest
}

// readPassword reads one line, and hides it on a terminal. It reads no further, because the rest is for etcdctl.
func readPassword(from *os.File) (string, error) {
	if show := hideInput(from); show != nil {
		fmt.Fprint(os.Stderr, "Password: ")
		defer fmt.Fprintln(os.Stderr)
		defer show()
	}
	var line []byte
	for next := make([]byte, 1); ; {
		n, err := from.Read(next)
		switch {
		case n == 1 && next[0] == '\n', errors.Is(err, io.EOF) && len(line) > 0:
			return strings.TrimSuffix(string(line), "\r"), nil
		case err != nil:
			return "", err
		}
		line = append(line, next[:n]...)
	}
}
