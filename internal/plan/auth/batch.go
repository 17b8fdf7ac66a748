package auth

import (
	"maps"
	"slices"
	"time"
)

const (
	// maxBatchSteps lets a reconcile see changes of the spec soon, and free its worker.
	maxBatchSteps = 256
	// etcd repeats a login until no user or role has changed during its check of the password. So each burst of steps is followed by a
	// pause, which is long enough for two checks.
	longestBurst = time.Second
	loginPause   = 250 * time.Millisecond
)

// Batch is the steps that follow one observation. Reading all users and roles before each step would take quadratic work.
type Batch struct {
	before      Record
	steps       int
	burstBegan  time.Time
	isOver      bool
	isRecordDue bool
}

// NewBatch begins a batch for a state that was just observed.
func NewBatch(a State, now time.Time) *Batch { return &Batch{before: a.Record, burstBegan: now} }

// Pause returns how long to wait before the next step, so that clients can log in.
func (b *Batch) Pause(a State, now time.Time) time.Duration {
	if !a.Observed.Enabled || now.Sub(b.burstBegan) < longestBurst {
		return 0
	}
	b.burstBegan = now.Add(loginPause)
	return loginPause
}

// Add adds the step that is about to be taken. It reports whether the record must be stored first: it says what the operator intends to
// do in etcd.
func (b *Batch) Add(step Step) (storeRecord bool) {
	b.steps++
	b.isOver = b.steps == maxBatchSteps || !isRoutine(step)
	if ChangesOnlyRecord(step) {
		b.isRecordDue = b.isRecordDue || !isAfterTheFact(step)
		return false
	}
	storeRecord = b.isRecordDue
	b.isRecordDue = false
	return storeRecord
}

// Next returns the next decision of the batch, for a state that includes its steps. It returns false if that needs a new observation.
func (b *Batch) Next(a State) (Decision, bool) {
	if b.isOver {
		return Decision{}, false
	}
	d := Next(a)
	return d, isRoutine(d.Step)
}

// End returns the record to store. It gives up the names that the batch has recorded but not created, because somebody else may create
// them, or has just done so. uncertain is the step that etcd may have taken without saying so, or Nothing.
func (b *Batch) End(a State, uncertain Step) Record {
	record := a.Record
	if a.managesExisting() {
		return record
	}
	atMost := a.Observed.After(uncertain)
	record.Roles = slices.DeleteFunc(slices.Clone(record.Roles), func(name string) bool {
		return !slices.Contains(b.before.Roles, name) && !atMost.hasRole(name)
	})
	record.Users = maps.Clone(record.Users)
	maps.DeleteFunc(record.Users, func(name, _ string) bool {
		_, wasRecorded := b.before.Users[name]
		return !wasRecorded && name != rootName && !atMost.hasUser(name)
	})
	return record
}

// isRoutine reports whether a step concerns only one user or role other than root, and its effect can be predicted.
func isRoutine(step Step) bool {
	switch s := step.(type) {
	case RecordRole, ForgetRole, AddRole, DeleteRole, GrantPermission, RevokePermission, Hold:
		return true
	case Release:
		return !isPassword(s.Item) // that password has not been tried
	default:
		user := userOf(step)
		return user != "" && user != rootName
	}
}

// isAfterTheFact reports whether a step only records what etcd shows. Losing it does no harm: the next observation leads to it again.
func isAfterTheFact(step Step) bool {
	switch step.(type) {
	case ForgetUser, ForgetRole, RecordPassword:
		return true
	default:
		return false
	}
}

// userOf returns the user that a step concerns, or "".
func userOf(step Step) string {
	switch s := step.(type) {
	case RecordUser:
		return s.User
	case ForgetUser:
		return s.User
	case RecordPassword:
		return s.User
	case AddUser:
		return s.User
	case SetPassword:
		return s.User
	case DeleteUser:
		return s.User
	case GrantRole:
		return s.User
	case RevokeRole:
		return s.User
	default:
		return ""
	}
}
