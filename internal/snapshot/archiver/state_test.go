package archiver

import (
	"errors"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestALastingFailureIsLagAlthoughAllRevisionsAreStored(t *testing.T) {
	for _, of := range []topic{ofStore, ofSegment, ofLeases, ofUsers} {
		now := time.Unix(1000, 0)
		a := &Archiver{Clock: func() time.Time { return now }, Explain: func(error) (task.Reason, string) { return "", "" }}
		for range 3 {
			a.report(of, errors.New("refused"))
			now = now.Add(time.Minute)
		}
		a.board.facts.safeUntil = now
		during := a.State().Lag
		if a.report(of, nil); during != 3*time.Minute || a.State().Lag != 0 {
			t.Errorf("topic %d: the lag is %s during the failure, and %s after it", of, during, a.State().Lag)
		}
	}
}
