package etcdctl

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
)

const userVariable = "ETCDCTL_USER"

// quotedPasswordFlag, as the first argument, says that the password on stdin is a Go string literal. So it can have line breaks.
// "kubectl etcd exec" uses it.
const quotedPasswordFlag = "--quoted-password"

// readLogin returns the value for userVariable, and the remaining arguments. The value is empty if no password has to be read.
func readLogin(given []string, env func(string) string, from *os.File) (login string, rest []string, err error) {
	name, rest := userWithoutPassword(given, env)
	if name == "" {
		return "", given, nil
	}
	password, err := readPassword(from)
	if err == nil && given[0] == quotedPasswordFlag {
		rest = rest[1:]
		password, err = strconv.Unquote(password)
	}
	if err != nil {
		return "", nil, fmt.Errorf("read the password of %s: %w", name, err)
	}
	if strings.ContainsRune(password, 0) {
		return "", nil, fmt.Errorf("the password of %s has NUL bytes, as in UTF-16, and etcdctl cannot take them: save it as UTF-8", name)
	}
	return name + ":" + password, rest, nil
}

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
