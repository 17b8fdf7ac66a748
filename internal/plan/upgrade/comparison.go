package upgrade

import (
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// RecentComparison is the result of a data comparison in the last 10 minutes. The zero value means that there was none.
type RecentComparison struct {
	Exists   bool
	AllAgree bool // it covered exactly the current voters, and their data is identical
	Diverged bool
	Unclear  bool
	Message  string
}

const comparedDiverged = "Diverged"

// CheckComparison returns the result of the preflight check DataAgree. A large database is not compared just for an upgrade.
func CheckComparison(last RecentComparison, dbSize int64) model.Condition {
	switch {
	case last.AllAgree:
		return model.Condition{Holds: true, Message: last.Message}
	case last.Diverged:
		return model.Condition{Reason: comparedDiverged, Message: last.Message}
	case !safety.IsReadQuickly(dbSize):
		return model.Condition{Holds: true, Message: "skipped, because comparing a large database takes too long; etcd has raised no alarm"}
	case last.Unclear:
		return model.Condition{
			Reason: ComparedUnclear, Message: "the members' data is compared again, because the last result was unclear: " + last.Message,
		}
	case last.Exists:
		return model.Condition{
			Reason:  NotCompared,
			Message: "the data is compared again first, because the last comparison does not cover all current members: " + last.Message,
		}
	}
	return model.Condition{
		Reason: NotCompared, Message: "the members' data has not been compared in the last 10 minutes, so it is compared first",
	}
}
