package cli

import (
	"errors"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Selector is the flag --selector. It always selects EtcdClusters.
type Selector struct{ parsed labels.Selector }

// AddFlag adds the flag to a command that shows these things.
func (s *Selector) AddFlag(cmd *cobra.Command, things string) {
	help := "Label selector for the clusters, such as tier=prod"
	if things != "clusters" {
		help = "Label selector for the clusters of the " + things + ", such as tier=prod"
	}
	cmd.Flags().VarP(s, "selector", "l", help)
}

// IsSet reports whether the selector can exclude a cluster.
func (s *Selector) IsSet() bool { return s.parsed != nil && !s.parsed.Empty() }

// CheckWith refuses a selector beside the name of a cluster.
func (s *Selector) CheckWith(args []string) error {
	if s.IsSet() && len(args) > 0 {
		return errors.New("--selector chooses the clusters: remove it, or the name")
	}
	return nil
}

// ApplyToList implements client.ListOption.
func (s *Selector) ApplyToList(o *client.ListOptions) {
	if s.IsSet() {
		o.LabelSelector = s.parsed
	}
}

// NoMatch returns the text for an empty result.
func (s *Selector) NoMatch() string { return "No EtcdCluster matches " + s.String() + ".\n" }

// Set implements pflag.Value.
func (s *Selector) Set(text string) (err error) {
	if s.IsSet() {
		text = s.String() + "," + text
	}
	s.parsed, err = labels.Parse(text)
	return err
}

// String implements pflag.Value.
func (s *Selector) String() string {
	if s.parsed == nil {
		return ""
	}
	return s.parsed.String()
}

// Type implements pflag.Value.
func (*Selector) Type() string { return "string" }
