package status

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// Text renders the status of one cluster.
func (s Cluster) Text(p ui.Page) string {
	var out strings.Builder
	out.WriteString(headlineText(s, p) + "\n")
	out.WriteString(p.Field("Version", versionsText(s), ui.Plain))
	out.WriteString(p.Field("Endpoint", s.Endpoint, ui.Plain))
	if s.Access != "" {
		out.WriteString(p.Field("Access", s.Access, ui.Plain))
	}
	out.WriteString(p.Field("Database", databaseText(s), ui.Plain))
	switch last := s.LastSnapshot; {
	case last != nil:
		out.WriteString(p.Field("Backup", last.sentence(), ui.Plain))
	case s.Join != nil:
		out.WriteString(p.Field("Backup", "none yet; snapshots begin after the join", ui.Plain))
	case s.firstSnapshot != "":
		out.WriteString(p.Field("Backup", "none yet; "+s.firstSnapshot, ui.Plain))
	case s.ClusterID != "" && !s.BackupMissing:
		out.WriteString(p.Field("Backup", "none yet", ui.Plain))
	case s.ClusterID != "":
		out.WriteString(p.Field("Backup", fmt.Sprintf("none; take snapshots with: "+backup.ScheduleHint, s.Name), ui.Yellow))
	}
	out.WriteString(s.archivesText(p) + s.Backup.text(p))
	alarms, with := "none", ui.Plain
	if len(s.Alarms) > 0 {
		alarms = strings.Join(s.Alarms, ", ")
		with = ui.Red
	}
	out.WriteString(p.Field("Alarms", alarms, with))
	if s.Slow != "" {
		out.WriteString(p.Field("Slow", s.Slow, ui.Yellow))
	}
	out.WriteString(s.Spare.text(p))
	out.WriteString(s.Join.text(p))
	out.WriteString(standbyText(s.Standby, p) + promotedText(&s, p))
	out.WriteString(rolloutText(s.Rollout, s.Operator, p))
	if s.Patches != "" {
		out.WriteString(p.Field("Patches", s.Patches, ui.Plain))
	}
	out.WriteString(RecoveryText(s.Recovery, s.Name, p))
	operatorText(&out, s.Operator, s.Expected, p)
	for _, note := range s.Notes {
		out.WriteString(p.Field("Note", note, ui.Dim))
	}
	if len(s.Members) > 0 {
		out.WriteString("\n" + memberTable(s, p))
	}
	out.WriteString(problemsText(s, p))
	return out.String()
}

func (l LastSnapshot) sentence() string {
	text := fmt.Sprintf("%s, %s ago, %s at revision %s", l.Name, ui.Seconds(l.AgeSeconds), bytesize.Format(l.SizeBytes), ui.Number(l.Revision))
	if l.Verified {
		text += ", verified"
	}
	return text
}

// headlineText renders the most important facts. On a narrow page, it breaks the line between them.
func headlineText(s Cluster, p ui.Page) string {
	parts := []ui.Cell{{Text: strings.ToUpper(string(s.Health)), Paint: paintOf(s.Health)}, {Text: membersReady(s)}}
	switch q := s.Quorum; {
	case s.Standby != nil:
		parts = parts[:1]
	case q.Voters == 0 || s.Health == Paused:
	case q.Healthy < q.MustAgree && s.Health == Unknown:
		parts[1].Text = fmt.Sprintf("%d of %d voters serve reads", q.Healthy, q.Voters)
	case q.Healthy < q.MustAgree:
		parts = append(parts, ui.Cell{Text: fmt.Sprintf("quorum %d of %d, only %d healthy", q.MustAgree, q.Voters, q.Healthy), Paint: ui.Red})
	default:
		parts = append(parts, ui.Cell{Text: fmt.Sprintf("quorum %d of %d, %d may fail", q.MustAgree, q.Voters, q.MayFail)})
	}
	if s.Source == FromStatus {
		parts = append(parts, ui.Cell{Text: statusAge(s.StatusAgeSeconds), Paint: ui.Yellow})
	}
	out := fmt.Sprintf("%s (%s)", p.Paint(s.Name, ui.Bold), s.Namespace)
	used := ui.Width(s.Name) + ui.Width(s.Namespace) + len(" ()")
	for _, part := range parts {
		between := "   "
		used += len(between) + ui.Width(part.Text)
		if p.Width > 0 && used > p.Width {
			between = "\n" + strings.Repeat(" ", ui.Margin)
			used = ui.Margin + ui.Width(part.Text)
		}
		out += between + p.Paint(part.Text, part.Paint)
	}
	return out
}

func membersReady(s Cluster) string {
	if s.Join.isLearning() {
		return learnerText(s.Members)
	}
	if s.MembersDesired == 0 {
		return ui.Plural(len(s.Members), "member")
	}
	if s.MembersReady > s.MembersDesired {
		return fmt.Sprintf("%s ready, %d desired", ui.Plural(s.MembersReady, "member"), s.MembersDesired)
	}
	if s.Join == nil && s.Quorum.Voters > s.MembersDesired { // in a join, the other voters are external
		return fmt.Sprintf("%d/%d members ready, %d desired", s.MembersReady, s.Quorum.Voters, s.MembersDesired)
	}
	return fmt.Sprintf("%d/%d members ready", s.MembersReady, s.MembersDesired)
}

func paintOf(h Health) ui.Paint {
	switch h {
	case Healthy:
		return ui.Green
	case Degraded, Stalled, Forming, Starting:
		return ui.Yellow
	case Unavailable, Unknown:
		return ui.Red
	default:
		return ui.Bold
	}
}

func versionsText(s Cluster) string {
	text := s.Version
	if s.StorageVersion != "" {
		text += fmt.Sprintf(" (storage %s)", s.StorageVersion)
	}
	if s.ClusterID != "" {
		text += "   cluster ID " + s.ClusterID
	}
	return text
}

func databaseText(s Cluster) string {
	d := s.Database
	if d == nil {
		return "-"
	}
	text := fmt.Sprintf("%s of %s (%s), %s in use",
		bytesize.Format(d.SizeBytes), bytesize.Format(d.QuotaBytes), ui.Percent(d.SizeBytes, d.QuotaBytes), bytesize.Format(d.InUseBytes))
	if s.Revision > 0 {
		text += "   revision " + ui.Number(s.Revision)
	}
	return text
}

func operatorText(out *strings.Builder, o Operator, expected *Summary, p ui.Page) {
	if o.Reason != "" {
		out.WriteString(o.Field("Operator", p))
	}
	if o.Behind != "" {
		out.WriteString(p.Field("Operator", o.Behind, ui.Red))
	}
	if expected != nil {
		out.WriteString(expected.Field("Expected", p))
	}
}

// Field renders the summary as a line with this name, in the colour of its outlook.
func (a Summary) Field(name string, p ui.Page) string {
	return p.Field(name, a.sentence(), statusPaint(a.Outlook))
}

// sentence returns the reason and the message, without repeating the reason.
func (a Summary) sentence() string {
	if strings.HasPrefix(strings.ToLower(a.Message), strings.ToLower(a.Reason)+":") {
		return a.Message
	}
	return a.Reason + ": " + a.Message
}

func statusPaint(status string) ui.Paint {
	switch status {
	case progress.Stalled.String():
		return ui.Red
	case progress.Progressing.String(), progress.Waiting.String():
		return ui.Yellow
	}
	return ui.Plain
}

func memberTable(s Cluster, p ui.Page) string {
	t := &ui.Table{Columns: []ui.Column{
		{Head: "MEMBER"}, {Head: "ID", Priority: 7}, {Head: "ROLE"}, {Head: "VERSION", Priority: 5},
		{Head: "RAFT INDEX", Right: true, Priority: 4}, {Head: "LAG", Right: true},
		{Head: "TERM", Right: true, Priority: 8}, {Head: "DB", Right: true, Priority: 1},
		{Head: "IN USE", Right: true, Priority: 6}, {Head: "NODE", Priority: 3}, {Head: "RESTARTS", Right: true, Priority: 2}, {Head: "STATUS"},
	}}
	if r := s.Rollout; r != nil && r.FromVersion != r.ToVersion {
		t.Columns[3].Priority = 0 // never drop the column VERSION during an upgrade
	}
	inRollout := slices.ContainsFunc(s.Members, func(m Member) bool { return m.Update != "" })
	if inRollout {
		t.Columns = append(t.Columns, ui.Column{Head: "UPDATE"})
	}
	if p.Wide {
		t.Columns = append(t.Columns, ui.Column{Head: "STORAGE"}, ui.Column{Head: "ENDPOINT"})
	}
	for _, m := range s.Members {
		row := memberRow(m, s.Source == Live, p.Wide)
		if inRollout {
			row = append(row, ui.Cell{Text: ui.OrDash(string(m.Update)), Paint: paintOfUpdate(m.Update)})
		}
		if p.Wide {
			row = append(row, ui.Cell{Text: ui.OrDash(m.StorageVersion)}, ui.Cell{Text: ui.OrDash(m.Endpoint)})
		}
		t.Add(row...)
	}
	return t.Render(p)
}

// memberRow renders one member. live is true if the plugin has reached the cluster. The values of an unreachable member then come from
// the recorded status, and are dimmed.
func memberRow(m Member, live, wide bool) []ui.Cell {
	figures := ui.Plain
	if live && m.Source != Live {
		figures = ui.Dim
	}
	size, inUse, index, term, lag, restarts := "-", "-", "-", "-", "-", "-"
	if d := m.Database; d != nil {
		size = bytesize.Format(d.SizeBytes)
		inUse = bytesize.Format(d.InUseBytes)
	}
	if m.Source == Live {
		index = ui.Number(m.RaftIndex)
		term = ui.Number(m.Term)
	}
	if m.Lag != nil {
		lag = ui.Number(*m.Lag)
	}
	with := ui.Plain
	if m.Restarts != nil {
		restarts = ui.Number(int64(*m.Restarts))
		if *m.Restarts > 0 {
			with = ui.Yellow
		}
	}
	id, node := m.ID, m.Node
	if !wide {
		id = shortID(m.ID)
		node = ui.Truncate(m.Node, 20)
	}
	state := cmp.Or(stateTexts[m.State], m.State)
	return []ui.Cell{
		{Text: m.Name}, {Text: ui.OrDash(id), Paint: figures}, {Text: ui.OrDash(m.Role)}, {Text: ui.OrDash(m.Version), Paint: figures},
		{Text: index, Paint: figures}, {Text: lag, Paint: figures}, {Text: term, Paint: figures},
		{Text: size, Paint: figures}, {Text: inUse, Paint: figures},
		{Text: ui.OrDash(node)}, {Text: restarts, Paint: with}, {Text: state + stateDetails(m), Paint: statePaint(state)},
	}
}

// stateDetails returns what follows the state of m in a table.
func stateDetails(m Member) (details string) {
	if m.State == notServing && m.NotServing != "" {
		details = " (" + m.NotServing + ")"
	}
	if m.WithoutClients {
		details += ", no clients"
	}
	return details
}

// shortID returns the beginning of an ID, which is enough to distinguish members.
func shortID(id string) string { return id[:min(len(id), 8)] }

// stateTexts are the words that tables show for some values of Member.State. JSON and YAML keep the original values, which scripts compare.
var stateTexts = map[string]string{
	"parked": "paused", "parking": "pausing", "not itself": "wrong identity", "not let in": "access denied",
}

func statePaint(state string) ui.Paint {
	switch state {
	case "ok":
		return ui.Green
	case "paused":
		return ui.Plain
	case "starting", "joining", "catching up", "caught up", "leaving", "pausing", "not ready", "new", "no Pod", "removed", "being replaced",
		"slow disk", "slow network", "at CPU limit", "overloaded":
		return ui.Yellow
	}
	return ui.Red
}

// problemsText renders the problems of members that do not appear above the table already.
func problemsText(s Cluster, p ui.Page) string {
	above := s.Operator.Message
	if s.Expected != nil {
		above += s.Expected.Message
	}
	out := ""
	for _, m := range s.Members {
		if m.Problem != "" && m.Problem != observe.ProblemNoResponse && !strings.Contains(above, m.Problem) {
			out += strings.Join(ui.Wrap(m.Name+": "+m.Problem, p.Width), "\n") + "\n"
		}
	}
	if out != "" {
		out = "\n" + out
	}
	return out
}

// Text renders one line for each cluster.
func (l ClusterList) Text(p ui.Page, namespaces bool) string {
	t := &ui.Table{Columns: []ui.Column{
		{Head: "NAME"}, {Head: "HEALTH"}, {Head: "MEMBERS"}, {Head: "RPO", Right: true}, {Head: "RISKS", Right: true},
		{Head: "VERSION", Priority: 3}, {Head: "DB", Right: true, Priority: 2}, {Head: "QUOTA", Right: true, Priority: 1},
		{Head: "LEADER"}, {Head: "CHANGED", Right: true}, {Head: "MESSAGE"},
	}}
	if namespaces {
		t.Columns = append([]ui.Column{{Head: "NAMESPACE"}}, t.Columns...)
	}
	for _, s := range l.Items {
		size, quota, quotaPaint := "-", "-", ui.Plain
		if d := s.Database; d != nil {
			size = bytesize.Format(d.SizeBytes)
			quota = ui.Percent(d.SizeBytes, d.QuotaBytes)
			if d.SizeBytes*100 >= d.QuotaBytes*80 {
				quotaPaint = ui.Red
			}
		}
		written := "-"
		if s.StatusAgeSeconds != nil {
			written = ui.Seconds(*s.StatusAgeSeconds)
		}
		row := []ui.Cell{
			{Text: s.Name}, {Text: string(s.Health), Paint: paintOf(s.Health)}, {Text: fmt.Sprintf("%d/%d", s.MembersReady, s.MembersDesired)},
			s.rpoCell(), {Text: strconv.Itoa(len(s.Risks))}, {Text: s.versionCell()}, {Text: size}, {Text: quota, Paint: quotaPaint},
			{Text: ui.OrDash(s.Leader)}, {Text: written}, {Text: messageCell(s)},
		}
		if namespaces {
			row = append([]ui.Cell{{Text: s.Namespace}}, row...)
		}
		t.Add(row...)
	}
	if leader := len(t.Columns) - 3; !p.Wide { // the message needs the room of LEADER and CHANGED
		t.RemoveColumn(leader)
		t.RemoveColumn(leader)
	}
	return t.Render(p)
}

// versionCell returns the version, and the new one during an upgrade.
func (s Cluster) versionCell() string {
	if r := s.Rollout; r != nil && r.ToVersion != s.Version {
		return s.Version + " -> " + r.ToVersion
	}
	return s.Version
}

// messageCell returns the most important message about a cluster, or "" if there is none.
func messageCell(s Cluster) string {
	switch {
	case len(s.Alarms) > 0:
		return "alarm " + strings.Join(s.Alarms, ", ")
	case s.Operator.Behind != "":
		return s.Operator.Behind
	case s.Recovery != nil && (s.Recovery.CanCancel || s.Health == Healthy):
		return "recovery " + requestStates[s.Recovery.State].Text + ": " + s.Recovery.Message
	case s.Slow != "" && s.Operator.Outlook == progress.Ready.String():
		return s.Slow
	case s.Health == Healthy && s.Operator.Outlook == progress.Ready.String():
		return strings.Join(s.Risks, ", ")
	}
	return s.Operator.Message
}
