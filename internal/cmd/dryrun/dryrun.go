// Package dryrun implements --dry-run for the plugin and etcd-migrate, with the values that kubectl takes.
package dryrun

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Mode is the value of --dry-run.
type Mode string

// The modes. Only None changes anything.
const (
	None   Mode = ""
	Bare   Mode = "true"   // no value: each command decides which writes the API server checks
	Client Mode = "client" // no write is sent
	Server Mode = "server" // the API server checks the writes
)

var values = []string{"none", "client", "server"}

func parse(text string) (Mode, error) {
	switch isOn, err := strconv.ParseBool(text); {
	case Mode(text) == Client, Mode(text) == Server:
		return Mode(text), nil
	case isOn:
		return Bare, nil
	case text == "none", err == nil:
		return None, nil
	}
	return None, errors.New("use none, client or server")
}

// AddFlag adds --dry-run, which calls set. cmd must have its Args and RunE already.
func AddFlag(cmd *cobra.Command, usage string, set func(Mode)) {
	f := &flag{set: set}
	cmd.Flags().VarPF(f, "dry-run", "", usage).NoOptDefVal = string(Bare)
	_ = cmd.RegisterFlagCompletionFunc("dry-run", cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	cmd.RunE = f.withHint(cmd.RunE)
	if cmd.Args != nil {
		cmd.Args = f.withHint(cmd.Args)
	}
}

// flag implements pflag.Value.
type flag struct {
	mode Mode
	set  func(Mode)
}

func (f *flag) Type() string   { return "string" }
func (f *flag) String() string { return string(f.mode) }

func (f *flag) Set(text string) (err error) {
	if f.mode, err = parse(text); err == nil {
		f.set(f.mode)
	}
	return err
}

// withHint explains the errors of "--dry-run client", which is a dry run with the argument "client".
// That is no error in itself, because a cluster or a user can have this name.
func (f *flag) withHint(run func(*cobra.Command, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		i := slices.IndexFunc(args, func(arg string) bool { return slices.Contains(values, arg) })
		if err == nil || f.mode != Bare || i < 0 {
			return err
		}
		return fmt.Errorf("%w; if %q is the value of --dry-run, write --dry-run=%[2]s", err, args[i])
	}
}

// Wrap returns a client whose writes follow the mode.
func (m Mode) Wrap(c client.Client) client.Client {
	switch m {
	case None:
		return c
	case Client:
		return discarding{client.NewDryRunClient(c)}
	default:
		return client.NewDryRunClient(c)
	}
}

// discarding is a client that reports success for a write without sending it.
type discarding struct{ client.Client }

func (discarding) Create(context.Context, client.Object, ...client.CreateOption) error { return nil }
func (discarding) Update(context.Context, client.Object, ...client.UpdateOption) error { return nil }
func (discarding) Delete(context.Context, client.Object, ...client.DeleteOption) error { return nil }
func (discarding) Patch(context.Context, client.Object, client.Patch, ...client.PatchOption) error {
	return nil
}
