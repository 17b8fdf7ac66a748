package doctor

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/observe"
)

// requestIs returns a check that finds the request for a recovery or a restore in place, if it is in this state.
func requestIs(state observe.RequestState) func(*Subject) string {
	return func(s *Subject) string {
		switch r := observe.SummarizeRequest(s.Cluster); {
		case r == nil || r.State != state:
			return ""
		case r.ExpiresAt != nil:
			return r.Message + "; the request is valid until " + r.ExpiresAt.UTC().Format(time.DateTime) + " UTC"
		default:
			return r.Message
		}
	}
}
