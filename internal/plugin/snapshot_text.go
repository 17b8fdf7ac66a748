package plugin

import (
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apiduration "k8s.io/apimachinery/pkg/util/duration"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// snapshotListText renders a table of snapshots, and a table of their schedules.
func snapshotListText(list SnapshotList, p page, now time.Time, all bool) string {
	t := &table{columns: []column{
		{head: "NAMESPACE"}, {head: "NAME"}, {head: "CLUSTER", priority: 1}, {head: "SCHEDULE", priority: 4}, {head: "PHASE"},
		{head: "AGE", right: true}, {head: "SIZE", right: true}, {head: "REVISION", right: true, priority: 3},
		{head: "VERIFIED", priority: 2}, {head: "STORED AT"},
	}}
	for _, s := range list.Items {
		phase, painted := phaseOf(s)
		size, revision := "-", "-"
		if s.Artifact != nil {
			size, revision = binarySize(s.Artifact.SizeBytes), groupThousands(s.Artifact.Revision)
		}
		verified, verifiedPaint := verificationCell(s, now)
		stored := s.URI
		if s.Phase == string(v1alpha2.SnapshotFailed) {
			stored = s.sentence()
		}
		t.add(cell{text: s.Namespace}, cell{text: s.Name}, cell{text: s.Cluster}, cell{text: orDash(s.Schedule)}, cell{phase, painted},
			cell{text: sinceText(s.CreatedAt.Time, now)}, cell{text: size}, cell{text: revision}, cell{verified, verifiedPaint},
			cell{text: stored})
	}
	if !all {
		t.removeColumn(0)
	}
	text := ""
	if len(list.Items) > 0 {
		text = t.render(p)
	}
	if len(list.Schedules) > 0 {
		if text != "" {
			text += "\n"
		}
		text += schedulesText(list.Schedules, p, now, all)
	}
	return text
}

func schedulesText(schedules []Schedule, p page, now time.Time, all bool) string {
	t := &table{fold: true, columns: []column{
		{head: "NAMESPACE"}, {head: "SCHEDULE"}, {head: "CLUSTER", priority: 1}, {head: "WHEN"}, {head: "NEXT", right: true},
		{head: "LAST SUCCESS", right: true}, {head: "LAST VERIFIED", right: true, priority: 2}, {head: "KEEPS", priority: 3}, {head: "STATUS"},
	}}
	for _, s := range schedules {
		status, painted := "ok", green
		switch {
		case s.Reason == "":
			status, painted = "not seen yet", yellow
		case !s.Ready && s.ConsecutiveFailures > 0:
			status, painted = fmt.Sprintf("%d failed in a row", s.ConsecutiveFailures), red
		case !s.Ready:
			status, painted = s.Reason+": "+s.Message, red
		case s.Suspended:
			status, painted = "suspended", yellow
		case s.Reason != "SnapshotComplete":
			status, painted = s.Message, plain
		}
		next := "-"
		if s.NextAt != nil {
			next = "in " + sinceText(now, s.NextAt.Time)
		}
		t.add(cell{text: s.Namespace}, cell{text: s.Name}, cell{text: s.Cluster}, cell{text: strings.TrimSpace(s.Schedule + " " + s.TimeZone)},
			cell{text: next}, cell{text: agoText(s.LastSuccessAt, now)}, cell{text: agoText(s.LastVerifiedAt, now)}, cell{text: s.Keeps},
			cell{status, painted})
	}
	if !all {
		t.removeColumn(0)
	}
	return t.render(p)
}

// removeColumn removes the column with this index, and its cell in each row.
func (t *table) removeColumn(at int) {
	t.columns = append(t.columns[:at:at], t.columns[at+1:]...)
	for i, row := range t.rows {
		t.rows[i] = append(row[:at:at], row[at+1:]...)
	}
}

func retentionText(r *v1alpha2.SnapshotRetention) string {
	if r == nil {
		return "all"
	}
	var rules []string
	if r.KeepLast != nil {
		rules = append(rules, fmt.Sprintf("last %d", *r.KeepLast))
	}
	if r.KeepFor != nil {
		rules = append(rules, apiduration.ShortHumanDuration(r.KeepFor.Duration))
	}
	return strings.Join(rules, ", ")
}

// phaseOf returns the phase of a snapshot, and its colour. For a running snapshot of known size, it returns the step: "Streaming 42%".
func phaseOf(s Snapshot) (string, paint) {
	switch v1alpha2.SnapshotPhase(s.Phase) {
	case v1alpha2.SnapshotComplete:
		return s.Phase, green
	case v1alpha2.SnapshotFailed:
		return s.Phase, red
	default:
	}
	if s.Progress != nil && s.Progress.TotalBytes > 0 {
		return fmt.Sprintf("%s %s", s.Progress.Step, percent(s.Progress.Bytes, s.Progress.TotalBytes)), yellow
	}
	return s.Phase, yellow
}

// verificationCell returns the result of the verifications, and when the last one ended.
func verificationCell(s Snapshot, now time.Time) (string, paint) {
	if s.VerificationPending {
		return "running", yellow
	}
	when := ""
	if v := s.Verification; v != nil && v.Outcome != v1alpha2.VerificationInconclusive {
		when = " " + agoText(v.CompletedAt, now)
	}
	switch metav1.ConditionStatus(s.Verified) {
	case metav1.ConditionTrue:
		return "ok" + when, green
	case metav1.ConditionFalse:
		return "FAILED" + when, red
	case metav1.ConditionUnknown:
		return "unclear", yellow
	}
	return "-", plain
}

func sinceText(then, now time.Time) string { return apiduration.HumanDuration(max(now.Sub(then), 0)) }

func agoText(then *metav1.Time, now time.Time) string {
	if then == nil {
		return "-"
	}
	return sinceText(then.Time, now) + " ago"
}

func (s Snapshot) sentence() string {
	if s.Message == "" {
		return s.Reason
	}
	return s.Reason + ": " + s.Message
}

// snapshotText renders one snapshot.
func snapshotText(s Snapshot, p page, now time.Time) string {
	var out strings.Builder
	phase, painted := phaseOf(s)
	head := p.paint(strings.ToUpper(phase), painted)
	if verification, with := verificationCell(s, now); verification != "-" {
		head += "   " + p.paint("verification "+verification, with)
	}
	fmt.Fprintf(&out, "%s (%s)   %s\n", p.paint(s.Name, bold), s.Namespace, head)
	out.WriteString(p.field("Cluster", s.Cluster, plain))
	if s.Schedule != "" {
		due := ""
		if s.DueAt != nil {
			due = ", due " + formatTime(s.DueAt.Time)
		}
		out.WriteString(p.field("Schedule", s.Schedule+due, plain))
	}
	out.WriteString(p.field("Stored", storedText(s), plain))
	if s.Artifact != nil {
		artifactText(&out, *s.Artifact, p)
	}
	out.WriteString(p.field("Taken", takenText(s, now), plain))
	if s.Progress != nil {
		out.WriteString(p.field("Progress", progressText(*s.Progress), yellow))
	}
	if s.Phase != string(v1alpha2.SnapshotComplete) && s.sentence() != "" {
		out.WriteString(p.field("Operator", s.sentence(), painted))
	}
	if s.LastProblem != "" {
		out.WriteString(p.field("Problem", s.LastProblem, yellow))
	}
	if s.Artifact != nil {
		out.WriteString(p.field("Verified", verificationText(s, now), verificationPaint(s, now)))
	}
	out.WriteString(p.field("Deletion", deletionText(s), plain))
	return out.String()
}

func storedText(s Snapshot) string {
	at := s.URI
	if s.Endpoint != "" {
		at += " at " + s.Endpoint
	}
	switch {
	case s.Artifact != nil:
		return at
	case s.Phase == string(v1alpha2.SnapshotFailed):
		return "nothing; the planned location was " + at
	}
	return "not yet; the planned location is " + at
}

func artifactText(out *strings.Builder, a v1alpha2.SnapshotArtifact, p page) {
	size := binarySize(a.SizeBytes)
	if a.StoredBytes > 0 && a.StoredBytes != a.SizeBytes {
		size = fmt.Sprintf("%s stored, %s before compression", binarySize(a.StoredBytes), size)
	}
	out.WriteString(p.field("Size", size, plain))
	out.WriteString(p.field("Checksum", a.Checksum, plain))
	contains := "revision " + groupThousands(a.Revision)
	if a.TotalKeys != nil {
		contains += ", " + groupThousands(*a.TotalKeys) + " keys"
	}
	for _, fact := range []struct{ name, value string }{
		{"etcd ", a.EtcdVersion}, {"cluster ID ", a.ClusterID}, {"HashKV ", a.HashKV},
	} {
		if fact.value != "" {
			contains += ", " + fact.name + fact.value
		}
	}
	out.WriteString(p.field("Contains", contains, plain))
}

// takenText says when and from which member the snapshot was taken, and how long it took.
func takenText(s Snapshot, now time.Time) string {
	text := fmt.Sprintf("requested %s, %s ago", formatTime(s.CreatedAt.Time), sinceText(s.CreatedAt.Time, now))
	if s.Artifact != nil {
		if s.EndedAt != nil {
			text = fmt.Sprintf("%s, %s ago", formatTime(s.EndedAt.Time), sinceText(s.EndedAt.Time, now))
		}
		if s.Artifact.Member != "" {
			text += ", from " + s.Artifact.Member
		}
		if s.Artifact.Duration != nil {
			text += " in " + formatDuration(s.Artifact.Duration.Duration)
		}
	}
	if s.Attempts > 1 {
		text += fmt.Sprintf(", %d attempts", s.Attempts)
	}
	return text
}

// formatDuration rounds a duration to milliseconds below one second, and to tenths of a second above: 412ms, 3.1s.
func formatDuration(d time.Duration) string {
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }

func progressText(p v1alpha2.SnapshotProgress) string {
	text := strings.ToLower(p.Step)
	if p.Member != "" && p.Step != "Verifying" {
		text += " from " + p.Member
	}
	switch {
	case p.TotalBytes > 0:
		text += fmt.Sprintf(", %s of %s (%s)", binarySize(p.Bytes), binarySize(p.TotalBytes), percent(p.Bytes, p.TotalBytes))
	case p.Bytes > 0:
		text += ", " + binarySize(p.Bytes)
	}
	return text
}

func verificationText(s Snapshot, now time.Time) string {
	if s.VerificationPending {
		return strings.TrimSuffix("requested or running: "+s.VerificationActivity, ": ")
	}
	v := s.Verification
	if v == nil || v.Outcome == "" {
		return "not yet: verify it with kubectl etcd snapshot verify " + s.Name
	}
	text := strings.ToLower(string(v.Outcome)) // failed or inconclusive
	if v.Outcome == v1alpha2.VerificationVerified {
		text = "yes"
	}
	if v.CompletedAt != nil {
		text += fmt.Sprintf(" %s, %s", formatTime(v.CompletedAt.Time), agoText(v.CompletedAt, now))
	}
	if v.Message != "" {
		text += ": " + v.Message
	}
	return text
}

func verificationPaint(s Snapshot, now time.Time) paint {
	_, with := verificationCell(s, now)
	return with
}

func deletionText(s Snapshot) string {
	if s.DeletionPolicy == string(v1alpha2.SnapshotDelete) {
		return "Delete: the stored data is deleted together with the EtcdSnapshot"
	}
	return "Retain: the stored data stays when the EtcdSnapshot is deleted"
}
