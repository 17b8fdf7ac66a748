package simulation

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	entries "github.com/cozystack/etcd-operator/internal/history"
)

// requireHistory matches the history against one pattern for each entry. All entries must have ended.
func (w *world) requireHistory(patterns ...string) {
	w.t.Helper()
	var lines []string
	for _, e := range w.status().History {
		if e.EndedAt == nil {
			w.t.Errorf("%+v has not ended", e)
		}
		lines = append(lines, string(e.Kind)+": "+entries.Describe(e))
	}
	if text := strings.Join(lines, "\n"); !regexp.MustCompile("^" + strings.Join(patterns, "\n") + "$").MatchString(text) {
		w.t.Errorf("the history is:\n%s\nwant:\n%s", text, strings.Join(patterns, "\n"))
	}
}

func TestHistoryExplainsALostQuorumHoursLater(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(3, "")
	lost := w.members()[:2]
	for _, m := range lost {
		w.loseVolumeOf(m.Name)
	}
	w.waitFor("the loss is permanent", func() bool { return w.status().QuorumLoss != nil && w.status().QuorumLoss.Data != nil })
	w.request(v1alpha2.RecoverySpec{})
	w.waitFor("the cluster has recovered", func() bool { return isRecovered(w) })
	w.clock.Step(3 * time.Hour)
	w.runFor(time.Minute)
	w.requireHistory(`Outage: the quorum is lost \(.*`+lost[0].Name+` [A-Z]\w+.*\); the cluster serves again`,
		"QuorumGone: .*cannot recover.*", "Restore: from .* at revision .*; complete")
}

func TestHistoryHasReplacementsAndRolloutsButNoPause(t *testing.T) {
	w := newWorld(t, 1)
	runningVersion("3.6.16")(w)
	w.requireHistory()
	lost := w.randomMember().Name
	w.loseVolumeOf(lost)
	w.waitFor("the member is replaced", func() bool { return len(w.status().Replacements) == 1 && w.ready() })
	w.setVersion("3.6.18")
	w.waitFor("the upgrade is finished", func() bool { return isSettledAt("3.6.18")(w) })
	w.scale(0)
	w.runFor(2 * time.Minute)
	w.scale(3)
	w.runFor(2 * time.Minute)
	w.requireHistory("Replacement: "+lost+" on .*: [A-Z].*; the member is removed", "Rollout: etcd 3.6.16 to 3.6.18; all members are updated")
	w.verifyNoWrites()
}
