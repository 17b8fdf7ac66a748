package manager

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/controller/turn"
)

// Limits keep many clusters from doing the same work at once. A count of 0 means no limit.
type Limits struct {
	// StartRate is how many clusters at rest get their first pass in a second.
	StartRate int
	// Replacements is how many clusters replace a member at once, and Snapshots how many snapshots are saved or verified.
	Replacements, Snapshots int
	// Rollouts is how many clusters roll out settings at once.
	Rollouts int
	// MaxTurn is how long one replacement, rollout or snapshot counts towards its limit.
	MaxTurn time.Duration
}

func (l *Limits) addFlags(fs *pflag.FlagSet) {
	fs.IntVar(&l.StartRate, "start-rate", 50, "number of healthy clusters to take up per second after a start; 0 means no limit")
	fs.IntVar(&l.Replacements, "max-concurrent-replacements", 20, "number of clusters that replace a member at once; 0 means no limit")
	fs.IntVar(&l.Rollouts, "max-concurrent-rollouts", 20, "number of clusters that roll out settings at once; 0 means no limit")
	fs.IntVar(&l.Snapshots, "max-concurrent-snapshots", 20, "number of snapshots to save or verify at once; 0 means no limit")
	fs.DurationVar(&l.MaxTurn, "max-turn", 10*time.Minute, "how long a replacement, rollout or snapshot counts towards its limit")
}

func (l *Limits) validate() error {
	switch {
	case min(l.StartRate, l.Replacements, l.Rollouts, l.Snapshots) < 0:
		return errors.New("--start-rate, --max-concurrent-replacements, --max-concurrent-rollouts and --max-concurrent-snapshots " +
			"must not be negative: 0 means no limit")
	case l.MaxTurn <= 0 && l.Replacements+l.Rollouts+l.Snapshots > 0:
		return fmt.Errorf("--max-turn must be above 0, not %s", l.MaxTurn)
	}
	return nil
}

func newLine(mgr ctrl.Manager, o Options, places int, running func(context.Context, client.Reader, string) (turn.Work, error)) *turn.Line {
	return &turn.Line{
		Places: places, MaxTurn: o.Limits.MaxTurn, Now: clock.RealClock{}.Now,
		Running: func(ctx context.Context) (turn.Work, error) { return running(ctx, mgr.GetCache(), o.Shard.name()) },
	}
}
