package archiver

import (
	"errors"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestALastingFailureIsLagAlthoughAllRevisionsAreStored(t *testing.T) {
	for _, c := range []component{componentStore, componentSegment, componentLeases, componentUsers} {
		now := time.Unix(1000, 0)
		a := &Archiver{Clock: func() time.Time { return now }, Explain: func(error) (task.Reason, string) { return "", "" }}
		for range 3 {
			a.report(c, errors.New("refused"))
			now = now.Add(time.Minute)
		}
		a.status.status.safeUntil = now
		during := a.State().Lag
		if a.report(c, nil); during != 3*time.Minute || a.State().Lag != 0 {
			t.Errorf("topic %d: the lag is %s during the failure, and %s after it", c, during, a.State().Lag)
		}
	}
}
