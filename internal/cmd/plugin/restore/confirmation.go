package restore

import (
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
)

// confirmationFlags confirm the risks of a request, limit its validity, or cancel it. "recover" and "restore --in-place" share them.
type confirmationFlags struct {
	force, cancel bool
	nodesOff      []string
	expect        string
	validFor      optionalDuration
}

// defaultValidity is the API's default for spec.recovery.timeoutSeconds.
var defaultValidity = optionalDuration{Duration: recovery.ConfirmationTimeout}

func (f *confirmationFlags) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.nodesOff, "node-off", nil, "Node that you know is powered off, while Kubernetes only sees it as unreachable")
	flags.BoolVar(&f.force, "force", false,
		"Abandon members that could come back and in-memory data that cannot be saved, and stop members early if no node has capacity")
	flags.StringVar(&f.expect, "expect", "", "Abort unless the plan's data source has this name")
	f.validFor = defaultValidity
	flags.Var(&f.validFor, "valid-for", "Time after which the request expires, unless members have begun to stop"+growsWithQuota)
	flags.BoolVar(&f.cancel, "cancel", false, "Cancel the pending or running recovery or restore")
}

// repeatedFlags returns the flags that a suggested command has to repeat.
func (f *confirmationFlags) repeatedFlags() (out string) {
	if f.force {
		out += " --force"
	}
	for _, node := range f.nodesOff {
		out += " --node-off " + ui.ShellWord(node)
	}
	if f.validFor.isSet {
		out += " --valid-for " + f.validFor.String()
	}
	return out
}

func (f *confirmationFlags) isSet() bool { return f.cancel || f.hasRequestFlags() }

// hasRequestFlags reports whether a flag for a new request differs from its default. Scripts may pass the default to any command.
func (f *confirmationFlags) hasRequestFlags() bool {
	return f.force || len(f.nodesOff) > 0 || f.expect != "" || f.validFor.Duration != recovery.ConfirmationTimeout
}

func (f *confirmationFlags) checkFlags(from string) error {
	switch {
	case f.cancel && (from != "" || f.hasRequestFlags()):
		return errors.New("--cancel applies to whichever request is active: remove --from, --expect, --force, --node-off and --valid-for")
	case f.validFor.Duration < time.Second || f.validFor.Duration > 24*time.Hour:
		return errors.New("--valid-for must be between 1s and 24h")
	}
	return nil
}

// addTo returns the request with --force and --node-off merged in.
func (f *confirmationFlags) addTo(request v1alpha2.RecoverySpec) v1alpha2.RecoverySpec {
	request.Force = request.Force || f.force
	request.NodesOff = slices.Compact(slices.Sorted(slices.Values(slices.Concat(request.NodesOff, f.nodesOff))))
	return request
}
