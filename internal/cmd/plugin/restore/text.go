package restore

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func noLossText(c *v1alpha2.EtcdCluster) string {
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	if ready != nil && ready.Reason == v1alpha2.ReasonQuorumLost {
		return c.Name + " has lost its quorum just now. The operator is checking which data is left: try again in a few seconds.\n"
	}
	if remote.DesiredMembers(c) == 0 {
		return fmt.Sprintf("%[1]s is paused, so it is unknown whether it has a quorum. Resume it first:\n"+
			"  kubectl scale --namespace %[2]s etcdcluster/%[1]s --replicas=%[3]d\n", c.Name, c.Namespace, max(c.Status.LastReplicas, 1))
	}
	if ready != nil && !isAvailable(c) {
		return fmt.Sprintf("%[1]s is not available, but the operator has not found that its quorum is lost: %[2]s.\n"+
			"Follow it with: kubectl etcd status %[1]s -w\n", c.Name, ready.Message)
	}
	return fmt.Sprintf("%[1]s has not lost its quorum, so there is nothing to recover.\n"+
		"To go back to earlier data, use: kubectl etcd restore %[1]s --in-place --from SNAPSHOT\n", c.Name)
}

// remainingPaint is the colour of each member state after quorum loss.
var remainingPaint = map[v1alpha2.RemainingState]ui.Paint{
	v1alpha2.MemberRunning: ui.Green, v1alpha2.MemberStartable: ui.Yellow, v1alpha2.MemberLost: ui.Red,
}

func quorumLossText(c *v1alpha2.EtcdCluster, p ui.Page) string {
	loss := c.Status.QuorumLoss
	if loss == nil {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "%s has had no quorum since %s.\n\n", p.Paint(c.Name, ui.Bold), ui.Time(loss.Since.Time))
	t := &ui.Table{Fold: true, Columns: []ui.Column{{Head: "MEMBER"}, {Head: "STATE"}, {Head: "PROBLEM"}}}
	for _, m := range loss.Members {
		t.Add(ui.Cell{Text: m.Name}, ui.Cell{Text: strings.ToLower(string(m.State)), Paint: remainingPaint[m.State]},
			ui.Cell{Text: ui.OrDash(m.Message)})
	}
	if len(loss.Members) > 0 {
		out.WriteString(t.Render(p) + "\n")
	}
	return out.String()
}

func restoreCommandLine(cluster, from string) string {
	return fmt.Sprintf("kubectl etcd restore %s --in-place --from %s", cluster, from)
}

func cancelCommand(cluster, token string) string {
	if isRestore(token) {
		return "kubectl etcd restore " + cluster + " --in-place --cancel"
	}
	return "kubectl etcd recover " + cluster + " --cancel"
}

func dataText(data *v1alpha2.RecoveryData) string {
	text := strings.TrimSpace(strings.ToLower(string(data.Kind)) + " " + data.Name)
	if data.Revision > 0 {
		text += ", revision " + ui.Number(data.Revision)
	}
	return text
}

// copyText describes a copy of the data with its age, or with the reason why it cannot be used.
func copyText(data *v1alpha2.RecoveryData) string {
	switch {
	case data.Problem != "":
		return dataText(data) + " (unusable: " + data.Problem + ")"
	case !markOf(data).IsSound():
		return dataText(data) + " (only if you name it: " + markOf(data).Explain() + ")"
	case data.WrittenAt != nil:
		return dataText(data) + ", all writes until " + ui.Time(data.WrittenAt.Time)
	}
	return dataText(data)
}

func markOf(data *v1alpha2.RecoveryData) copies.Mark {
	return copies.Mark{Trust: copies.Trust(data.Trust), Group: data.Group}
}

const (
	previousLoss  = "all writes since this data was replaced, and any that it lacked then"
	wrongDataLoss = "unknown: values of any age may be wrong or missing"
)

// lossText says which acknowledged writes may be missing in the data. until is nil while the previous members may still take writes.
func lossText(data *v1alpha2.RecoveryData, until *metav1.Time) string {
	switch {
	case !markOf(data).IsSound():
		return wrongDataLoss
	case data.Complete:
		return "none: this data has every acknowledged write"
	case data.WrittenAt == nil || until.Before(data.WrittenAt):
		return "unknown: writes of any age may be missing"
	case until == nil:
		return "writes since " + ui.Time(data.WrittenAt.Time) + " may be missing"
	}
	return fmt.Sprintf("writes between %s and %s may be missing", ui.Time(data.WrittenAt.Time), ui.Time(until.Time))
}

func recoveredText(c *v1alpha2.EtcdCluster, took time.Duration, undoCommand string) string {
	r := c.Status.Recovery
	loss := lossText(r.Data, cmp.Or(r.StoppedAt, r.ServingSince))
	wasSetAside := r.Data.Kind == v1alpha2.DataOnVolume && r.PreviousClusterID != "" && r.Data.ClusterID != r.PreviousClusterID
	if wasSetAside && r.Data.WrittenAt == nil {
		loss = previousLoss
	}
	text := fmt.Sprintf("%s serves again, %s after the request, with the data of %s.\nLost writes: %s.\n",
		c.Name, ui.Duration(took), dataText(r.Data), loss)
	if undoCommand != "" {
		text += "To get the replaced data back: " + undoCommand + "\n"
	}
	if remote.DesiredMembers(c) > 1 {
		text += "The other members are joining. Follow them with: kubectl etcd status " + c.Name + " -w\n"
	}
	return text
}

// namedSource returns the data that a request names, or "" if it leaves the choice to the operator.
func namedSource(request *v1alpha2.RecoverySpec) string {
	switch {
	case request.SnapshotRef != nil:
		return request.SnapshotRef.Name
	case request.Source != nil:
		return task.URI(*request.Source)
	}
	return strings.Join(request.Volumes, ", ")
}

// requestName returns a name such as "restore from nightly".
func requestName(request *v1alpha2.RecoverySpec) string {
	name := "recovery"
	if isRestore(request.Token) {
		name = "restore"
	}
	if source := namedSource(request); source != "" {
		name += " from " + source
	}
	return name
}

// stillActiveText explains what happens to a request after the command has stopped waiting for it.
func (r *recoverOptions) stillActiveText(c *v1alpha2.EtcdCluster, token string) string {
	follow := "Follow it with: kubectl etcd status " + c.Name + " -w"
	validity := r.validFor.forCluster(c)
	if isInSpec(c, token) {
		validity = observe.RecoveryTimeout(c, *c.Spec.Recovery)
	}
	until := ui.Seconds(int64(validity/time.Second)) + " after the operator has accepted it"
	switch recovery := recoveryStatusFor(c, token); {
	case recovery == nil:
	case !observe.CanCancel(recovery):
		return "The operator continues, and the request can no longer be cancelled.\n" + follow
	case recovery.ExpiresAt != nil:
		until = ui.Time(recovery.ExpiresAt.Time)
	}
	return fmt.Sprintf("The request stays active, and the operator may still replace the data. It is valid until %s.\nCancel it with: %s\n%s",
		until, cancelCommand(c.Name, token), follow)
}

func canceledText(c *v1alpha2.EtcdCluster, request *v1alpha2.RecoverySpec) string {
	text := fmt.Sprintf("The %s was cancelled in time: it has not replaced the data of %s.\n", requestName(request), c.Name)
	if recoveryStatusFor(c, request.Token) == nil {
		return text + "If a manifest has the request, remove it there too: its token is still valid.\n"
	}
	if !isAvailable(c) {
		text += "The stopped members are restarting. Follow them with: kubectl etcd status " + c.Name + " -w\n"
	}
	return text
}

func tooLate(c *v1alpha2.EtcdCluster) error {
	r := c.Status.Recovery
	return fmt.Errorf("it is too late to cancel the %s that began at %s: its phase is %s, and the previous members never start again. "+
		"See kubectl etcd status %s", requestName(&r.Request), ui.Time(r.StartedAt.Time), r.Phase, c.Name)
}
