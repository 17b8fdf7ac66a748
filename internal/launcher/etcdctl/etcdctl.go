// Package etcdctl makes etcdctl work without flags in the container of a member. The launcher is installed as etcdctl in the first
// directory of the container's PATH. It calls the real etcdctl with the flags that are needed to reach the member: its endpoint and the
// certificates.
//
// It uses flags and not environment variables, because etcdctl fails if a setting is given in both ways. So users can still set the
// variables themselves.
package etcdctl

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/cozystack/etcd-operator/internal/etcdflags"
)

// Name is the program name under which the launcher acts as etcdctl.
const Name = "etcdctl"

// Exec replaces the process with the next etcdctl on the PATH, and passes it the given arguments and the missing flags. It derives those
// from the command line of PID 1, which has etcd's flags. It returns only if it fails.
func Exec(given []string) error {
	command, err := os.ReadFile("/proc/1/cmdline")
	if err != nil {
		return fmt.Errorf("read etcd's flags: %w", err)
	}
	ofContainer, _ := os.ReadFile("/proc/1/environ") // only its own user may read it
	for _, name := range injected(os.Environ(), strings.Split(string(ofContainer), "\x00")) {
		_ = os.Unsetenv(name) // fails only for an invalid name
	}
	program, err := nextOnPath(os.Getenv("PATH"))
	if err != nil {
		return err
	}
	var etcd []string
	for arg := range bytes.SplitSeq(command, []byte{0}) {
		etcd = append(etcd, string(arg))
	}
	login, given, err := readLogin(given, os.Getenv, os.Stdin)
	if err != nil {
		return err
	}
	environment := os.Environ()
	if login != "" {
		environment = slices.DeleteFunc(environment, func(v string) bool { return strings.HasPrefix(v, userVariable+"=") })
		environment = append(environment, userVariable+"="+login)
	}
	args := slices.Concat([]string{program}, missingFlags(given, os.Getenv, etcd), given)
	if err := syscall.Exec(program, args, environment); err != nil {
		return fmt.Errorf("start %s: %w", program, err)
	}
	return nil
}

// injected returns the names of the variables that admission has added to the container. Those that the caller has set differ from the
// container's.
func injected(own, ofContainer []string) (names []string) {
	for _, variable := range own {
		if name, _, _ := strings.Cut(variable, "="); etcdflags.IsInjected(name) && slices.Contains(ofContainer, variable) {
			names = append(names, name)
		}
	}
	return names
}

// nextOnPath returns the first etcdctl on the path that is not this program.
func nextOnPath(path string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find the launcher's own executable: %w", err)
	}
	for _, dir := range filepath.SplitList(path) {
		file, err := filepath.EvalSymlinks(filepath.Join(dir, Name))
		if err == nil && file != self {
			return file, nil
		}
	}
	return "", errors.New("etcd's image has no etcdctl on its path")
}

// missingFlags returns the flags that are needed to reach the member, without those that the caller has given. Their values come from the
// parameter etcd, which is the member's command line. Without TLS no flags are needed, because etcd listens on etcdctl's default endpoint.
func missingFlags(given []string, env func(string) string, etcd []string) (add []string) {
	certificate, url := flagValue("--cert-file", etcd), flagValue("--advertise-client-urls", etcd)
	if certificate == "" {
		return nil
	}
	if end := slices.Index(given, "--"); end >= 0 {
		given = given[:end]
	}
	lacks := func(flags ...string) bool {
		return !slices.ContainsFunc(flags, func(flag string) bool {
			variable := "ETCDCTL_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
			return env(variable) != "" || slices.ContainsFunc(given, func(arg string) bool {
				return arg == "--"+flag || strings.HasPrefix(arg, "--"+flag+"=")
			})
		})
	}
	if lacks("endpoints", "discovery-srv") {
		add = append(add, "--endpoints="+url)
	}
	trusted := flagValue("--trusted-ca-file", etcd)
	if lacks("cacert") {
		if trusted == "" { // etcd has no CA file, so trust the server's own certificate
			trusted = certificate
		}
		add = append(add, "--cacert="+trusted)
	}
	if slices.Contains(etcd, "--client-cert-auth") && lacks("cert", "key") {
		add = append(add, "--cert="+certificate, "--key="+flagValue("--key-file", etcd))
	}
	return add
}

func flagValue(flag string, args []string) string {
	for _, arg := range args {
		if value, found := strings.CutPrefix(arg, flag+"="); found {
			return value
		}
	}
	return ""
}
