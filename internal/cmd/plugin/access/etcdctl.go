package access

import (
	"strings"

	"github.com/spf13/pflag"
)

// etcdctlCommand is a parsed command line of etcdctl. The commands "exec" and "shell" parse it to find out whether etcdctl will read its
// standard input.
type etcdctlCommand struct{ *pflag.FlagSet }

// Flags of etcdctl that take a value, and those that do not. The lists have only the global flags, and the flags of the commands that may
// read their standard input. boolFlags also has those of get and del.
const (
	valueFlags = "cacert cert command-timeout dial-timeout discovery-srv-name endpoints keepalive-time keepalive-timeout key lease " +
		"max-recv-bytes max-request-bytes new-user-password password rev user"
	boolFlags = "debug hex ignore-lease ignore-value insecure-discovery insecure-skip-tls-verify insecure-transport no-password " +
		"prefix prev-kv progress-notify count-only from-key keys-only print-value-only range"
)

func parseEtcdctl(args []string) (etcdctlCommand, error) {
	flags := pflag.NewFlagSet("etcdctl", pflag.ContinueOnError)
	flags.Usage = func() {}
	flags.ParseErrorsAllowlist.UnknownFlags = true // some versions of etcdctl have more flags
	for name := range strings.FieldsSeq(valueFlags) {
		flags.String(name, "", "")
	}
	for name := range strings.FieldsSeq(boolFlags) {
		flags.Bool(name, false, "")
	}
	flags.StringP("write-out", "w", "", "")
	flags.StringP("discovery-srv", "d", "", "")
	flags.BoolP("interactive", "i", false, "")
	return etcdctlCommand{flags}, flags.Parse(args)
}

// is reports whether the argument at this position names the command. etcdctl also accepts a prefix, such as "tx" for "txn".
func (c etcdctlCommand) is(position int, command string) bool {
	return c.Arg(position) != "" && strings.HasPrefix(command, c.Arg(position))
}

func (c etcdctlCommand) has(flag string) bool {
	value := c.Lookup(flag).Value.String()
	return value != "" && value != "false"
}

// lacksPassword reports whether etcdctl has to ask for the password of the user in --user.
func (c etcdctlCommand) lacksPassword() bool {
	return c.has("user") && !c.has("password") && !strings.Contains(c.Lookup("user").Value.String(), ":")
}

// readsInput reports whether etcdctl reads a transaction, a value, a password or the keys to watch from its standard input with these
// arguments.
func readsInput(args []string) bool {
	c, err := parseEtcdctl(args)
	switch {
	case err != nil: // etcdctl shows its help, or refuses the arguments
		return false
	case c.lacksPassword(), c.is(0, "txn"):
		return true
	case c.is(0, "put"):
		return c.NArg() == 2 && !c.has("ignore-value")
	case c.is(0, "watch"):
		return c.has("interactive")
	case c.is(0, "user") && c.is(1, "add"):
		return !c.has("no-password") && !c.has("new-user-password") && !strings.Contains(c.Arg(2), ":")
	}
	return c.is(0, "user") && c.is(1, "passwd")
}

// lacksKeyOrValue reports whether etcdctl would take one more argument for the key, or for the value.
func lacksKeyOrValue(args []string) bool {
	c, _ := parseEtcdctl(args) // etcdctl reports invalid flags
	if c.is(0, "put") && !c.has("ignore-value") {
		return c.NArg() < 3
	}
	return c.NArg() == 1 && (c.is(0, "get") || c.is(0, "del") || c.is(0, "watch"))
}
