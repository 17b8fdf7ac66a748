package manager

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/internal/operator"
)

// addLimitFlags takes the defaults from l.
func addLimitFlags(fs *pflag.FlagSet, l *operator.Limits) {
	fs.IntVar(&l.StartRate, "start-rate", l.StartRate,
		"number of healthy clusters per second that get their first reconcile after startup; 0 means no limit")
	fs.IntVar(&l.Replacements, "max-concurrent-replacements", l.Replacements,
		"number of clusters that replace a member at once; 0 means no limit")
	fs.IntVar(&l.Rollouts, "max-concurrent-rollouts", l.Rollouts,
		"number of clusters that run a rollout at once; 0 means no limit")
	fs.IntVar(&l.Snapshots, "max-concurrent-snapshots", l.Snapshots,
		"number of snapshots to save or verify at once; 0 means no limit")
	fs.DurationVar(&l.MaxTurn, "max-turn", l.MaxTurn,
		"how long a replacement, rollout or snapshot may occupy a concurrency slot")
}

func validateLimits(l operator.Limits) error {
	switch {
	case min(l.StartRate, l.Replacements, l.Rollouts, l.Snapshots) < 0:
		return errors.New("--start-rate, --max-concurrent-replacements, --max-concurrent-rollouts and --max-concurrent-snapshots " +
			"must not be negative: 0 means no limit")
	case l.MaxTurn <= 0 && l.Replacements+l.Rollouts+l.Snapshots > 0:
		return fmt.Errorf("--max-turn must be above 0, not %s", l.MaxTurn)
	}
	return nil
}
