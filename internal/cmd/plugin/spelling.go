package plugin

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/timetable"
)

// flagKinds lists, by flag name, the kinds that a value may be prefixed with, as in --credentials secret/s3.
var flagKinds = map[string][]string{
	"pod": {"pod", "etcdmember", "etcdm"}, "member": {"pod", "etcdmember", "etcdm"}, "node-off": {"node"},
	"credentials": {"secret"}, "ca": {"secret"}, "secret": {"secret"}, "service-account": {"serviceaccount", "sa"},
	"like": {"etcd", "etcdcluster", "etcdsnapshotschedule", "etcdss"}, "from": {"etcdsnapshot", "persistentvolumeclaim"},
}

// acceptSpellings wraps the flags of cmd and all its subcommands in lenientValue or singleValue.
func acceptSpellings(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "string" && f.Name == "prefix" {
			f.Value = singleValue{f.Value, f}
		}
		if f.Value.Type() == "duration" || flagKinds[f.Name] != nil || f.Name == "version" || f.Name == "file" {
			f.Value = lenientValue{f.Value, f.Name}
			if f.DefValue == "0s" || f.DefValue == "[]" {
				f.DefValue = "" // pflag recognizes these as empty only in its own types
			}
		}
	})
	for _, sub := range cmd.Commands() {
		acceptSpellings(sub)
	}
}

// singleValue refuses a second value for a flag that selects keys. pflag would drop the first one silently.
type singleValue struct {
	pflag.Value
	flag *pflag.Flag
}

// Set implements pflag.Value.
func (v singleValue) Set(text string) error {
	if v.flag.Changed && text != v.String() {
		return errors.New("it takes one value: run the command once for each prefix")
	}
	return v.Value.Set(text)
}

// lenientValue normalizes common spellings before a flag parses them: 7d, v3.6.1, ~/file and KIND/NAME.
type lenientValue struct {
	pflag.Value
	flag string
}

// Set implements pflag.Value.
func (v lenientValue) Set(text string) error {
	switch {
	case v.Type() == "duration":
		d, err := timetable.ParseDuration(text)
		if err != nil {
			return err
		}
		if d < 0 && v.flag == "timeout" {
			return errors.New("a timeout cannot be negative")
		}
		text = d.String()
	case v.flag == "version":
		text = strings.TrimPrefix(text, "v")
	case strings.HasPrefix(text, "~/"): // shells do not expand it in --from=~/file
		home, err := os.UserHomeDir()
		if err != nil {
			return err
		}
		text = filepath.Join(home, text[1:])
	}
	return v.Value.Set(cli.TrimKind(text, flagKinds[v.flag]...))
}
