package member

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/permission"
)

const (
	// crashLoopRestarts is how often a container must have restarted before an exit with an unknown cause counts as a failure.
	crashLoopRestarts = 2
	// earlyExit limits what counts as an exit right after the start. etcd exits that early with code 0 only if its member was removed.
	earlyExit = 30 * time.Second
	// maxQuoteLength limits the part of a message that quotes etcd, in bytes.
	maxQuoteLength = 250
)

// exitFailure returns the failure that the last exit of a container shows. It is nil if the container is up, has not exited yet, or has
// exited at the operator's request.
func exitFailure(c corev1.ContainerStatus) *finding {
	last, previous, restarts := lastExits(c)
	if last == nil || memberpod.IsRequestedExit(last) {
		return nil
	}
	reason, message := classifyExit(c.Name, last)
	if reason == "" {
		return nil
	}
	f := &finding{
		Reason: reason, Message: message, ExitCode: &last.ExitCode, Times: 1, Proven: isConclusive(last.Message, reason), RestartCount: restarts,
		EmptyVolumeUID: emptyVolume(last)}
	if previous != nil {
		previousReason, _ := classifyExit(c.Name, previous)
		f.previousDiffers = previousReason != reason || memberpod.IsRequestedExit(previous)
		if !f.previousDiffers {
			f.Times++
		}
	}
	return f
}

// lastExits returns the last exit of a container and, if it is known, the one before. Both are nil if the container
// is up or has finished its work. restarts is the number of restarts before the last exit.
func lastExits(c corev1.ContainerStatus) (last, previous *corev1.ContainerStateTerminated, restarts int32) {
	if c.Ready || (c.Started != nil && *c.Started) {
		return nil, nil, 0
	}
	last = c.State.Terminated // State holds the newest exit until the container restarts
	previous = c.LastTerminationState.Terminated
	restarts = c.RestartCount
	if last == nil {
		last = previous
		previous = nil
	}
	if c.State.Running != nil {
		restarts--
	}
	if last != nil && last.ExitCode == 0 && c.Name != memberpod.EtcdContainer {
		return nil, nil, 0
	}
	return last, previous, restarts
}

// classifyExit returns the reason of an exit, and a message for users. The exit code is not enough: etcd exits with 1
// for almost every error, and with 0 when it was removed from the cluster.
func classifyExit(container string, end *corev1.ContainerStateTerminated) (reason, message string) {
	if reason, message := launcherFailure(end); reason != "" {
		return reason, message
	}
	if end.Reason == "StartError" || end.Reason == "ContainerCannotRun" { // the reasons of containerd and Docker
		return v1alpha2.FailureContainerNotCreated,
			fmt.Sprintf("the node cannot start the container %s: %s", container, shortenMessage(end.Message))
	}
	reason, logged := readLog(end.Message)
	switch {
	case end.Reason == "OOMKilled":
		return v1alpha2.FailureOutOfMemory, container + " was OOM-killed because it reached its memory limit"
	case reason != "" && end.ExitCode != 0:
		message = failureMessages[reason]
	case end.ExitCode == 0 && end.FinishedAt.Sub(end.StartedAt.Time) < earlyExit:
		return v1alpha2.FailureRemovedFromEtcd, "etcd exits without an error right after its start, " +
			"as it does when the member was removed from the cluster"
	default:
		reason = v1alpha2.FailureCrashing
		message = fmt.Sprintf("%s keeps exiting with code %d", container, end.ExitCode)
	}
	if logged != "" {
		message += ": " + logged
	}
	return reason, message
}

// readLog returns the failure reason and etcd's error from the tail of a container log. The launcher's diagnosis of file permissions is
// appended only if etcd also reports an access error.
func readLog(tail string) (reason, logged string) {
	tail, diagnosis, found := strings.Cut(tail, permission.LogPrefix)
	reason = reasonInLog(tail)
	logged = lastError(tail)
	if found && reason == v1alpha2.FailureDataUnreadable {
		logged = strings.TrimPrefix(logged+"; "+strings.TrimSpace(diagnosis), "; ")
	}
	return reason, logged
}

// launcherExitCodes are the exit codes of the launcher, with the failures that they stand for. The launcher runs first in the
// container, and starts etcd only if the volume belongs to the member.
var launcherExitCodes = map[int32]string{
	41: v1alpha2.FailureForeignData,
	42: v1alpha2.FailureDataLost,
	43: v1alpha2.FailureDataUnreadable,
	44: v1alpha2.FailureRestore,
	47: v1alpha2.FailureCorruptLog,
}

// launcherFailure returns the failure that the launcher reported, or "" if the exit came from etcd itself.
func launcherFailure(end *corev1.ContainerStateTerminated) (reason, message string) {
	report := launcherReport(end)
	return report.Reason, report.Message
}

// launcherRefusal is the launcher's report that a member must not start.
type launcherRefusal struct {
	Reason, Message, Volume string
	Empty                   bool
}

// launcherReport returns the report of the launcher. It is empty if the exit came from etcd itself.
func launcherReport(end *corev1.ContainerStateTerminated) launcherRefusal {
	reason, known := launcherExitCodes[end.ExitCode]
	if !known {
		return launcherRefusal{}
	}
	lines := strings.Split(strings.TrimSpace(end.Message), "\n")
	var report launcherRefusal
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &report); err != nil || report.Reason != reason {
		return launcherRefusal{}
	}
	return report
}

// emptyVolume returns the UID of the volume if the launcher found no data on it at all. Only the launcher's report counts: an error in
// etcd's log does not prove that the volume is empty.
func emptyVolume(end *corev1.ContainerStateTerminated) string {
	if report := launcherReport(end); report.Reason == v1alpha2.FailureDataLost && report.Empty {
		return report.Volume
	}
	return ""
}

// failureMessages introduce the error that etcd logged.
var failureMessages = map[string]string{
	v1alpha2.FailureDiskFull:             "the volume is full",
	v1alpha2.FailureDataUnreadable:       "etcd cannot read or write its files",
	v1alpha2.FailureDataInconsistent:     "the member's data differs from that of the other members",
	v1alpha2.FailureMembershipMoved:      "members were added or removed after this member's --initial-cluster was set",
	v1alpha2.FailurePeerURLMismatch:      "etcd lists the member under another peer URL",
	v1alpha2.FailureDataLost:             "the volume is empty, but the member has run before",
	v1alpha2.FailureVersionRefused:       "this version of etcd cannot use the data of another version",
	v1alpha2.FailureAddressInUse:         "another process uses one of etcd's ports",
	v1alpha2.FailureConfigurationRefused: "etcd rejects its flags",
	v1alpha2.FailureCorruptDatabase:      "etcd cannot read its database",
	v1alpha2.FailureCorruptLog:           "etcd cannot read its WAL",
	v1alpha2.FailureRemovedFromEtcd:      "etcd reports that the member was removed from the cluster",
}

// logPatterns are texts that etcd 3.5, 3.6 and 3.7 log when they exit; testdata/exits contains complete examples. The
// first row that matches counts. For example, a file that cannot be written because the volume is full is not
// corrupt.
var logPatterns = []struct {
	reason string
	texts  []string
}{
	{v1alpha2.FailureDiskFull, []string{"no space left on device", "disk quota exceeded"}},
	{v1alpha2.FailureDataUnreadable, []string{"permission denied", "read-only file system"}},
	{v1alpha2.FailureDataInconsistent, []string{"found data inconsistency with peers"}},
	{v1alpha2.FailureMembershipMoved, []string{"member count is unequal"}},
	{v1alpha2.FailurePeerURLMismatch, []string{"no match found for existing member"}},
	{v1alpha2.FailureDataLost, []string{"has already been bootstrapped"}},
	{v1alpha2.FailureVersionRefused, []string{
		"invalid downgrade", `\" is not supported`, "unmarshal should never fail",
		"detected disallowed custom content in v2store", "etcdserver.v2ToV3Request", // 3.6 finds data of the v2 API
	}},
	{v1alpha2.FailureAddressInUse, []string{"address already in use"}},
	{v1alpha2.FailureConfigurationRefused, []string{
		"flag provided but not defined", " for flag -", "failed to verify flags", "couldn't find local name",
	}},
	{v1alpha2.FailureCorruptDatabase, []string{
		"invalid database", "Page expected to be", "has unexpected type/flags", "freepages: ", "invalid freelist page", "already freed",
		"failed to recover v3 backend from snapshot", "failed to unmarshal mvccpb",
		// A damaged page points outside the database. These numbers are the bounds of bbolt's arrays.
		"with length 2147483647", "with length 281474976710655",
		// After a memory fault the log has only stack traces. These functions read the database at the start.
		"bbolt.(*DB).freepages", "mvcc.restoreIntoIndex",
	}},
	// Before etcd drops an incomplete last write, it copies the whole file. It logs the lack of space for that only as a warning.
	{v1alpha2.FailureDiskFull, []string{"failed to repair WAL"}},
	{v1alpha2.FailureCorruptLog, []string{
		"walpb: ", "wal: ", `"error":"proto:`, "failed to open WAL", "failed to read WAL",
		"Was the raft log corrupted", "cannot use none as id",
	}},
	{v1alpha2.FailureDiskFull, []string{"failed to create WAL"}}, // the launcher has checked that the volume is writable
	// The apply loop logs a panic a second time, without its error. That pushes the first line out of the 2 KiB that the kubelet keeps.
	{v1alpha2.FailureDiskFull, []string{`"panic":"failed to save snapshot"`}},
	{v1alpha2.FailureCorruptDatabase, []string{"failed to open database"}},
	{v1alpha2.FailureRemovedFromEtcd, []string{"server is stopping", "the member has been permanently removed"}},
}

// reasonInLog returns the failure that the end of a log shows, or "" if it is not a known one. Fatal errors and
// panics count first, then other errors. Warnings and information are ignored, except in the last line.
func reasonInLog(tail string) string {
	var final, other []string
	lines := strings.Split(strings.TrimSpace(tail), "\n")
	for i, line := range lines {
		switch {
		case isFinalLine(line):
			final = append(final, line)
		case i == len(lines)-1, !hasLevel(line, "info", "warn", "debug"):
			other = append(other, line)
		}
	}
	for _, text := range []string{strings.Join(final, "\n"), strings.Join(other, "\n")} {
		for _, row := range logPatterns {
			if slices.ContainsFunc(row.texts, func(pattern string) bool { return strings.Contains(text, pattern) }) {
				return row.reason
			}
		}
	}
	return ""
}

// conclusivePatterns show damage that another start cannot change: a wrong checksum, missing entries that other
// members rely on, or damage that the launcher has found.
var conclusivePatterns = map[string][]string{
	v1alpha2.FailureCorruptDatabase: {"invalid database"},
	v1alpha2.FailureCorruptLog:      {"crc mismatch", "Was the raft log corrupted", `"reason":"CorruptLog"`},
}

// isConclusive reports whether a single exit with this log proves the failure.
func isConclusive(tail, reason string) bool {
	return slices.ContainsFunc(conclusivePatterns[reason], func(text string) bool { return strings.Contains(tail, text) })
}

const panicPrefix = "panic: "

// isFinalLine reports whether a line of the log is a fatal error or a panic.
func isFinalLine(line string) bool {
	return strings.HasPrefix(line, panicPrefix) || hasLevel(line, "fatal", "panic")
}

// hasLevel compares only the beginning of a line, because its end may be cut off.
func hasLevel(line string, levels ...string) bool {
	return slices.ContainsFunc(levels, func(level string) bool { return strings.HasPrefix(line, `{"level":"`+level+`"`) })
}

// lastError returns the error that made etcd exit, from the end of its log. It leaves out details that differ from
// one exit to the next, so that the message stays the same.
func lastError(tail string) string {
	lines := strings.Split(strings.TrimSpace(tail), "\n")
	panicked := ""
	for _, line := range slices.Backward(lines) {
		if text, found := strings.CutPrefix(line, panicPrefix); found {
			panicked = text
			continue
		}
		if !isFinalLine(line) {
			continue
		}
		logged := logField(line, "msg")
		if panicked != "" && logged != panicked {
			break
		}
		if cause := logField(line, "error"); cause != "" {
			logged += ": " + cause
		}
		return shortenMessage(logged)
	}
	return shortenMessage(panicked)
}

var logFields = map[string]*regexp.Regexp{
	"msg":   regexp.MustCompile(`"msg":("(?:[^"\\]|\\.)*")`),
	"error": regexp.MustCompile(`"error":("(?:[^"\\]|\\.)*")`),
}

// logField returns a field of a line of the log. The end of the line may be cut off.
func logField(line, name string) string {
	found := logFields[name].FindStringSubmatch(line)
	if found == nil {
		return ""
	}
	text, err := strconv.Unquote(found[1])
	if err != nil {
		return found[1]
	}
	return text
}

// shortenMessage removes the member list that etcd prints within some messages, and cuts a message that is still too
// long.
func shortenMessage(text string) string {
	text = strings.ReplaceAll(text, "\u00a0", " ") // some builds of protobuf print non-breaking spaces
	if begin, end := strings.Index(text, " {"), strings.LastIndex(text, "}: "); begin >= 0 && begin < end {
		text = text[:begin] + text[end+1:]
	}
	if len(text) > maxQuoteLength {
		return strings.ToValidUTF8(text[:maxQuoteLength], "") + " ..."
	}
	return text
}
