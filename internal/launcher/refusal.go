package launcher

import (
	"encoding/json"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/permission"
)

// Reason says why a member must not start, or why a startup check has failed.
type Reason string

// The reasons. The operator reads these strings from the container's termination message.
const (
	ForeignData    Reason = "ForeignData"    // the data belongs to another member, cluster or volume
	DataLost       Reason = "DataLost"       // the member's own data is missing or incomplete
	DataUnreadable Reason = "DataUnreadable" // the volume cannot be read or written, so the state of the data is unknown
	CorruptLog     Reason = "CorruptLog"     // the WAL is damaged in a part that etcd had flushed
	RestoreFailed  Reason = "RestoreFailed"  // the snapshot could not be restored; the volume is unchanged
	NoRoom         Reason = "NoRoom"         // the volume is too full for the data of a recovery

	StartupCheckFailed   Reason = "RehearsalFailed" // in a startup check, etcd did not start with the new configuration; no member is affected
	StartupCheckTimedOut Reason = "RehearsalLate"   // in a startup check, etcd did not serve in time; a later attempt may succeed
)

// ExitCode returns the exit code of the container.
func (r Reason) ExitCode() int {
	switch r {
	case ForeignData:
		return 41
	case DataLost:
		return 42
	case DataUnreadable:
		return 43
	case RestoreFailed:
		return 44
	case StartupCheckFailed:
		return 45
	case StartupCheckTimedOut:
		return 46
	case CorruptLog:
		return 47
	case NoRoom:
		return 48
	}
	return 1
}

// Refusal is the error for a member that must not start on its volume.
type Refusal struct {
	Reason  Reason `json:"reason"`
	Message string `json:"message"`
	Volume  string `json:"volume"`          // UID of the member's volume
	Empty   bool   `json:"empty,omitempty"` // there is no data on the volume at all
	Output  string `json:"-"`               // end of the output of etcd or etcdutl, if that program has failed
}

func (r *Refusal) Error() string { return fmt.Sprintf("%s: %s", r.Reason, r.Message) }

// Line returns r as one line of JSON, for the termination message.
func (r *Refusal) Line() []byte {
	line, err := json.Marshal(r)
	if err != nil { // these fields always encode
		panic(err)
	}
	return append(line, '\n')
}

func refuseStart(reason Reason, format string, args ...any) error {
	return &Refusal{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// refuseUnreadable turns a file system error into a Refusal.
func refuseUnreadable(err error) error {
	return refuseStart(DataUnreadable, "%v", permission.Explain(err))
}
