package observe

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestASilentStandbyLagsAndLosesItsEndRecord(t *testing.T) {
	at, point := time.Unix(1_800_000_000, 0), &v1alpha2.ArchivePoint{Timeline: "a", Revision: 7}
	answer := task.FetchState{Standby: &task.StandbyState{Reached: point, Ended: true, Lag: 2 * time.Second}}
	following := v1alpha2.StandbyStatus{Reached: point, Ended: true}

	st := standbyStatus(standbyStatus(&following, task.FetchState{}, at), task.FetchState{}, at.Add(130*time.Second))
	if st.Ended || st.Reached != point || st.LagSeconds != 120 {
		t.Errorf("without an answer: %+v", st)
	}
	if st = standbyStatus(st, answer, at.Add(time.Hour)); *st != following {
		t.Errorf("with an answer: %+v", st)
	}
	answer.Standby.Lag = time.Minute
	if st = standbyStatus(st, answer, at.Add(time.Hour)); st.Ended {
		t.Errorf("with an old answer: %+v", st)
	}
}
