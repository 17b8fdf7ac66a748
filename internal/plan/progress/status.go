package progress

import (
	"fmt"
	"strings"
)

// Status says what has to happen before an object matches its spec.
type Status int

// The statuses, from the best to the worst.
const (
	// Ready: the object matches its spec.
	Ready Status = iota
	// Progressing: the operator takes steps.
	Progressing
	// Waiting: something outside the operator has to happen first, and probably will.
	Waiting
	// Stalled: manual action is needed.
	Stalled
)

// String returns the name of a status as "kubectl etcd explain" prints it.
func (s Status) String() string {
	return [...]string{"fulfilled", "working", "waiting", "stuck"}[s]
}

// Condition is a status with its reason and message, for the conditions of a snapshot schedule, an EtcdDefrag or an EtcdDefragPolicy.
type Condition struct {
	Status  Status
	Reason  string
	Message string
}

// Because returns s with a reason of one CamelCase word, and a message.
func (s Status) Because(reason, message string) Condition { return Condition{s, reason, message} }

// JoinNames lists the first names and counts the others, because messages are read in a terminal.
func JoinNames(s []string) string {
	const most = 5
	if len(s) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(s[:most], ", "), len(s)-most)
	}
	return strings.Join(s, ", ")
}
