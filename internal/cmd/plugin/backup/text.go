package backup

import (
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apiduration "k8s.io/apimachinery/pkg/util/duration"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Text renders a table of snapshots, and a table of their schedules.
func (list SnapshotList) Text(p ui.Page, now time.Time, all bool) string {
	t := &ui.Table{Columns: []ui.Column{
		{Head: "NAMESPACE"}, {Head: "NAME"}, {Head: "CLUSTER", Priority: 1}, {Head: "SCHEDULE", Priority: 4}, {Head: "PHASE"},
		{Head: "AGE", Right: true}, {Head: "SIZE", Right: true}, {Head: "REVISION", Right: true, Priority: 3},
		{Head: "VERIFIED", Priority: 2}, {Head: "STORED AT"},
	}}
	for _, s := range list.Items {
		phase, painted := phaseOf(s)
		size, revision := "-", "-"
		if s.Artifact != nil {
			size = bytesize.Format(s.Artifact.SizeBytes)
			revision = ui.Number(s.Artifact.Revision)
		}
		verified, verifiedPaint := verificationCell(s, now)
		stored := s.URI
		if s.Phase == string(v1alpha2.SnapshotFailed) {
			stored = s.Sentence()
		}
		t.Add(ui.Cell{Text: s.Namespace}, ui.Cell{Text: s.Name}, ui.Cell{Text: s.Cluster}, ui.Cell{Text: ui.OrDash(s.Schedule)},
			ui.Cell{Text: phase, Paint: painted}, ui.Cell{Text: ui.Between(s.CreatedAt.Time, now)}, ui.Cell{Text: size}, ui.Cell{Text: revision},
			ui.Cell{Text: verified, Paint: verifiedPaint}, ui.Cell{Text: stored})
	}
	if !all {
		t.RemoveColumn(0)
	}
	text := ""
	if len(list.Items) > 0 {
		text = t.Render(p)
	}
	if len(list.Schedules) > 0 {
		if text != "" {
			text += "\n"
		}
		text += schedulesText(list.Schedules, p, now, all)
	}
	return text
}

func schedulesText(schedules []Schedule, p ui.Page, now time.Time, all bool) string {
	t := &ui.Table{Fold: true, Columns: []ui.Column{
		{Head: "NAMESPACE"}, {Head: "SCHEDULE"}, {Head: "CLUSTER", Priority: 1}, {Head: "WHEN"}, {Head: "NEXT", Right: true},
		{Head: "LAST SUCCESS", Right: true}, {Head: "LAST VERIFIED", Right: true, Priority: 2}, {Head: "KEEPS", Priority: 3}, {Head: "STATUS"},
	}}
	for _, s := range schedules {
		status, painted := "ok", ui.Green
		switch {
		case s.Reason == "":
			status = "not seen yet"
			painted = ui.Yellow
		case !s.Ready && s.ConsecutiveFailures > 0:
			status = fmt.Sprintf("%d failed in a row", s.ConsecutiveFailures)
			painted = ui.Red
		case !s.Ready:
			status = s.Reason + ": " + s.Message
			painted = ui.Red
		case s.Suspended:
			status = "suspended"
			painted = ui.Yellow
		case s.Archive != nil:
			status, painted = s.Archive.Sentence()
		case s.Reason != reasons.SnapshotComplete:
			status = s.Message
			painted = ui.Plain
		}
		next := "-"
		if s.NextAt != nil {
			next = "in " + ui.Between(now, s.NextAt.Time)
		}
		t.Add(ui.Cell{Text: s.Namespace}, ui.Cell{Text: s.Name}, ui.Cell{Text: s.Cluster},
			ui.Cell{Text: strings.TrimSpace(s.Schedule + " " + s.TimeZone)},
			ui.Cell{Text: next}, ui.Cell{Text: agoText(s.LastSuccessAt, now)}, ui.Cell{Text: agoText(s.LastVerifiedAt, now)}, ui.Cell{Text: s.Keeps},
			ui.Cell{Text: status, Paint: painted})
	}
	if !all {
		t.RemoveColumn(0)
	}
	return t.Render(p)
}

func retentionText(s *v1alpha2.EtcdSnapshotSchedule) string {
	r := s.Spec.Retention
	switch {
	case r == nil && s.Status.DefaultKeepLast > 0:
		return fmt.Sprintf("last %d", s.Status.DefaultKeepLast)
	case r == nil:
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
func phaseOf(s Snapshot) (string, ui.Paint) {
	switch v1alpha2.SnapshotPhase(s.Phase) {
	case v1alpha2.SnapshotComplete:
		return s.Phase, ui.Green
	case v1alpha2.SnapshotFailed:
		return s.Phase, ui.Red
	default:
	}
	if unavailablePhases[s.Reason] == s.Phase {
		return s.Phase, ui.Red
	}
	if s.Progress != nil && s.Progress.TotalBytes > 0 {
		return fmt.Sprintf("%s %s", s.Progress.Step, ui.Percent(s.Progress.Bytes, s.Progress.TotalBytes)), ui.Yellow
	}
	return s.Phase, ui.Yellow
}

// verificationCell returns the result of the verifications, and when the last one ended.
func verificationCell(s Snapshot, now time.Time) (string, ui.Paint) {
	if s.VerificationPending {
		return "running", ui.Yellow
	}
	if s.Doubt != "" {
		return "MAY BE WRONG", ui.Red
	}
	when := ""
	if v := s.Verification; v != nil && v.Outcome != v1alpha2.VerificationInconclusive {
		when = " " + agoText(v.CompletedAt, now)
	}
	switch metav1.ConditionStatus(s.Verified) {
	case metav1.ConditionTrue:
		return "ok" + when, ui.Green
	case metav1.ConditionFalse:
		return "FAILED" + when, ui.Red
	case metav1.ConditionUnknown:
		return "unclear", ui.Yellow
	}
	return "-", ui.Plain
}

func agoText(then *metav1.Time, now time.Time) string {
	if then == nil {
		return "-"
	}
	return ui.Between(then.Time, now) + " ago"
}

// Sentence returns the reason and the message of the condition Ready.
func (s Snapshot) Sentence() string {
	if s.Message == "" {
		return s.Reason
	}
	return s.Reason + ": " + s.Message
}

// Text renders one snapshot.
func (s Snapshot) Text(p ui.Page, now time.Time) string {
	var out strings.Builder
	phase, painted := phaseOf(s)
	head := p.Paint(strings.ToUpper(phase), painted)
	if verification, with := verificationCell(s, now); verification != "-" {
		head += "   " + p.Paint("verification "+verification, with)
	}
	fmt.Fprintf(&out, "%s (%s)   %s\n", p.Paint(s.Name, ui.Bold), s.Namespace, head)
	out.WriteString(p.Field("Cluster", s.Cluster, ui.Plain))
	if s.Schedule != "" {
		due := ""
		if s.DueAt != nil {
			due = ", due " + ui.Time(s.DueAt.Time)
		}
		out.WriteString(p.Field("Schedule", s.Schedule+due, ui.Plain))
	}
	out.WriteString(p.Field("Stored", storedText(s), ui.Plain))
	if s.Artifact != nil {
		artifactText(&out, *s.Artifact, p)
	}
	out.WriteString(p.Field("Taken", takenText(s, now), ui.Plain))
	if s.Progress != nil {
		out.WriteString(p.Field("Progress", progressText(*s.Progress), ui.Yellow))
	}
	if s.Phase != string(v1alpha2.SnapshotComplete) && s.Sentence() != "" {
		out.WriteString(p.Field("Operator", s.Sentence(), painted))
	}
	if s.LastProblem != "" {
		out.WriteString(p.Field("Problem", s.LastProblem, ui.Yellow))
	}
	if s.Doubt != "" {
		out.WriteString(p.Field("Warning", "its values may be wrong: "+s.Doubt, ui.Red))
	}
	if s.Artifact != nil {
		out.WriteString(p.Field("Verified", verificationText(s, now), verificationPaint(s, now)))
	}
	out.WriteString(p.Field("Deletion", deletionText(s), ui.Plain))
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

func artifactText(out *strings.Builder, a v1alpha2.SnapshotArtifact, p ui.Page) {
	size := bytesize.Format(a.SizeBytes)
	if a.StoredBytes > 0 && a.StoredBytes != a.SizeBytes {
		size = fmt.Sprintf("%s stored, %s before compression", bytesize.Format(a.StoredBytes), size)
	}
	out.WriteString(p.Field("Size", size, ui.Plain))
	out.WriteString(p.Field("Checksum", a.Checksum, ui.Plain))
	contains := "revision " + ui.Number(a.Revision)
	if a.TotalKeys != nil {
		contains += ", " + ui.Number(*a.TotalKeys) + " keys"
	}
	for _, fact := range []struct{ name, value string }{
		{"etcd ", a.EtcdVersion}, {"cluster ID ", a.ClusterID}, {"HashKV ", a.HashKV},
	} {
		if fact.value != "" {
			contains += ", " + fact.name + fact.value
		}
	}
	out.WriteString(p.Field("Contains", contains, ui.Plain))
}

// takenText says when and from which member the snapshot was taken, and how long it took.
func takenText(s Snapshot, now time.Time) string {
	text := fmt.Sprintf("requested %s, %s ago", ui.Time(s.CreatedAt.Time), ui.Between(s.CreatedAt.Time, now))
	if s.Artifact != nil {
		if s.EndedAt != nil {
			text = fmt.Sprintf("%s, %s ago", ui.Time(s.EndedAt.Time), ui.Between(s.EndedAt.Time, now))
		}
		if s.Artifact.Member != "" {
			text += ", from " + s.Artifact.Member
		}
		if s.Artifact.Duration != nil {
			text += " in " + ui.Duration(s.Artifact.Duration.Duration)
		}
	}
	if s.Attempts > 1 {
		text += fmt.Sprintf(", %d attempts", s.Attempts)
	}
	return text
}

func progressText(p v1alpha2.SnapshotProgress) string {
	text := strings.ToLower(p.Step)
	if p.Member != "" && p.Step != "Verifying" {
		text += " from " + p.Member
	}
	switch {
	case p.TotalBytes > 0:
		text += fmt.Sprintf(", %s of %s (%s)", bytesize.Format(p.Bytes), bytesize.Format(p.TotalBytes), ui.Percent(p.Bytes, p.TotalBytes))
	case p.Bytes > 0:
		text += ", " + bytesize.Format(p.Bytes)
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
		text += fmt.Sprintf(" %s, %s", ui.Time(v.CompletedAt.Time), agoText(v.CompletedAt, now))
	}
	if v.Message != "" {
		text += ": " + v.Message
	}
	return text
}

func verificationPaint(s Snapshot, now time.Time) ui.Paint {
	_, with := verificationCell(s, now)
	return with
}

func deletionText(s Snapshot) string {
	if s.DeletionPolicy == string(v1alpha2.SnapshotDelete) {
		return "Delete: the stored data is deleted together with the EtcdSnapshot"
	}
	return "Retain: the stored data stays when the EtcdSnapshot is deleted"
}
