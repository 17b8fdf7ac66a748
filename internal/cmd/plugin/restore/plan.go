package restore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// recoveryPreview describes what "recover" or "restore --in-place" is about to do: the request, its data source and the possible
// data loss. The commands print it both with and without --yes or --apply.
type recoveryPreview struct {
	cluster            *v1alpha2.EtcdCluster
	request            v1alpha2.RecoverySpec
	data               *v1alpha2.RecoveryData  // the source; nil if there is none
	copies             []v1alpha2.RecoveryData // all known copies of the data (volumes, snapshots, archives); may include the source
	loss               string                  // if set, replaces the text that lossText derives from the source
	safetySnapshotNote string                  // a sentence on whether the plugin takes a safety snapshot
	alreadyRequested   bool                    // the request already exists, and this command waits for it
	notes              []string
	nextCommand        string // the command that submits the request
}

// newPreview returns the default preview, with the data source that status.quorumLoss proposes.
func newPreview(c *v1alpha2.EtcdCluster, request v1alpha2.RecoverySpec) *recoveryPreview {
	preview := &recoveryPreview{cluster: c, request: request}
	if loss := c.Status.QuorumLoss; loss != nil {
		preview.data = loss.Data
		if loss.Data != nil {
			preview.copies = append(preview.copies, *loss.Data)
		}
		preview.copies = append(preview.copies, loss.Others...)
	}
	return preview
}

func (preview *recoveryPreview) findCopy(name string) *v1alpha2.RecoveryData {
	if i := slices.IndexFunc(preview.copies, func(d v1alpha2.RecoveryData) bool { return d.Name == name }); i >= 0 {
		return &preview.copies[i]
	}
	return nil
}

func (preview *recoveryPreview) others() []v1alpha2.RecoveryData {
	return slices.DeleteFunc(slices.Clone(preview.copies), func(d v1alpha2.RecoveryData) bool { return preview.uses(d.Name) })
}

func (preview *recoveryPreview) uses(name string) bool {
	isSource := preview.data != nil && preview.data.Name == name
	return isSource || slices.Contains(preview.request.Volumes, name)
}

// membersIn returns the members in status.quorumLoss that have one of these states.
func (preview *recoveryPreview) membersIn(states ...v1alpha2.RemainingState) (names []string) {
	for _, m := range cmp.Or(preview.cluster.Status.QuorumLoss, &v1alpha2.QuorumLossStatus{}).Members {
		if slices.Contains(states, m.State) {
			names = append(names, m.Name)
		}
	}
	return names
}

func (preview *recoveryPreview) survivors() []string {
	return preview.membersIn(v1alpha2.MemberRunning, v1alpha2.MemberStartable)
}

// newerDataWarning returns a warning if the source is a snapshot although members still have data, or "".
func (preview *recoveryPreview) newerDataWarning() string {
	data, survivors := preview.data, preview.survivors()
	if data == nil || len(survivors) == 0 {
		return ""
	}
	if data.Kind == v1alpha2.DataInArchive && !preview.isNewerThan(survivors) {
		return fmt.Sprintf("%s may have newer data than the archive %s", strings.Join(survivors, " and "), data.Name)
	}
	// The kind is empty if the status does not list the source of a request. A stored record may lack it too.
	isOfMember := slices.ContainsFunc(survivors, func(name string) bool { return strings.HasSuffix(data.Name, name) })
	looksLikeSnapshot := data.Kind == "" && !isOfMember && len(preview.request.Volumes) == 0
	if data.Kind == v1alpha2.DataInSnapshot || looksLikeSnapshot {
		return fmt.Sprintf("%s may have newer data than the snapshot %s", strings.Join(survivors, " and "), data.Name)
	}
	return ""
}

// isNewerThan reports whether the source is known to be newer than the data of each of these members.
func (preview *recoveryPreview) isNewerThan(members []string) bool {
	for _, member := range members {
		isOlderCopy := func(d v1alpha2.RecoveryData) bool {
			return strings.HasSuffix(d.Name, member) && d.Problem == "" && d.Revision > 0 && d.Revision < preview.data.Revision
		}
		if !slices.ContainsFunc(preview.copies, isOlderCopy) {
			return false
		}
	}
	return true
}

// check returns an error if the source cannot be used, or is not the expected one.
func (preview *recoveryPreview) check(expect string) error {
	switch data := preview.data; {
	case expect != "" && data == nil:
		return fmt.Errorf("the source is no longer %s, and there is no other one: nothing was changed", expect)
	case expect != "" && !preview.uses(expect):
		return fmt.Errorf("the source is %s now, not %s: nothing was changed. To confirm this plan, use: %s",
			data.Name, expect, preview.nextCommand)
	case data != nil && data.Problem != "":
		return fmt.Errorf("%s cannot be used: %s", data.Name, data.Problem)
	}
	return nil
}

const clientsText = "all members get new names, and the Service stays. Afterwards, restart kube-apiservers and clients that list members"

func (preview *recoveryPreview) text(p ui.Page) string {
	out := quorumLossText(preview.cluster, p)
	if isRestore(preview.request.Token) {
		out += "The restore replaces all data of " + p.Paint(preview.cluster.Name, ui.Bold) + " with that of the source.\n\n"
	}
	if preview.alreadyRequested {
		out += status.RecoveryText(observe.SummarizeRequest(preview.cluster), preview.cluster.Name, p)
	}
	switch data := preview.data; {
	case data == nil:
		out += p.Field("Source", preview.noSourceText(), ui.Red) + preview.preparationText(p)
	case data.Problem != "":
		out += p.Field("Source", copyText(data), ui.Red)
	default:
		out += p.Field("Source", dataText(data), ui.Plain) + p.Field("Loss", cmp.Or(preview.loss, lossText(data, nil)), ui.Plain)
		if !markOf(data).IsSound() {
			out += p.Field("Warning", wrongDataWarning(data.Name, markOf(data)), ui.Red)
		}
		if warning := preview.newerDataWarning(); warning != "" {
			out += p.Field("Warning", warning, ui.Yellow)
		}
		out += preview.preparationText(p) + preview.oldDataText(p) + p.Field("Clients", clientsText, ui.Plain) + preview.confirmationText(p)
	}
	head := "Others"
	for _, other := range preview.others() {
		out += p.Field(head, copyText(&other), ui.Plain)
		head = ""
	}
	for _, note := range preview.notes {
		out += p.Field("Note", note, ui.Plain)
	}
	return out
}

var preparationWords = map[v1alpha2.PreparationState]string{
	v1alpha2.PreparationWaiting: "no", v1alpha2.PreparationRunning: "in progress", v1alpha2.PreparationComplete: "yes",
	v1alpha2.PreparationFailed: "no, it is retried after --yes",
}

// preparationText says how far the operator has restored the source in advance.
func (preview *recoveryPreview) preparationText(p ui.Page) string {
	loss := preview.cluster.Status.QuorumLoss
	if loss == nil || loss.Preparation == nil || (loss.Data != nil && !preview.uses(loss.Data.Name)) {
		return ""
	}
	return p.Field("Prepared", preparationWords[loss.Preparation.State]+": "+loss.Preparation.Message, ui.Plain)
}

// wrongCopy returns a copy that a recovery uses only if a user names it, or "".
func (preview *recoveryPreview) wrongCopy() string {
	for _, data := range preview.copies {
		if data.Problem == "" && data.Kind != v1alpha2.DataInMember && !markOf(&data).IsSound() {
			return data.Name
		}
	}
	return ""
}

func (preview *recoveryPreview) noSourceText() string {
	switch {
	case preview.cluster.Status.QuorumLoss == nil:
		return "the operator has not chosen one yet"
	case preview.wrongCopy() != "":
		return "none: no copy is known to have the right data"
	case len(preview.copies) > 0:
		return "none: no copy of the data can be used now"
	case len(preview.survivors()) > 0:
		return "none: the operator has not been able to read the data of " + strings.Join(preview.survivors(), " and ") + " so far"
	}
	return "none: no member has data, and the operator knows no snapshot"
}

// oldDataText says what happens to the current data, and how to get it back.
func (preview *recoveryPreview) oldDataText(p ui.Page) string {
	c := preview.cluster
	switch loss := c.Status.QuorumLoss; {
	case loss != nil && len(loss.Members) > 0 && len(preview.survivors()) == 0:
		return p.Field("Old data", "no member has any left, so this cannot be undone", ui.Plain)
	case isInMemory(c):
		return preview.memoryText(p)
	case retentionSeconds(c) == 0:
		return p.Field("Old data", "all members stop, and new ones replace them. The current data is then deleted, because "+
			"storage.replacedVolumeTTLSeconds is 0"+preview.safetySnapshotNote, ui.Yellow) + p.Field("Undo", "only from a snapshot", ui.Yellow)
	}
	return p.Field("Old data", "all members stop, and new ones replace them. The current data stays on the old volumes for "+
		ui.Seconds(retentionSeconds(c))+preview.safetySnapshotNote, ui.Plain) +
		p.CommandField("Undo", restoreCommandLine(c.Name, previousData), ui.Plain)
}

func (preview *recoveryPreview) memoryText(p ui.Page) string {
	const dataLost = "all members stop, and their in-memory data is lost"
	c := preview.cluster
	if isAvailable(c) && c.Status.QuorumLoss == nil {
		failure := "If that fails, no member is stopped"
		if preview.request.Force {
			failure = "If that fails, the restore continues, and cannot be undone"
		}
		return p.Field("Old data", dataLost+". The operator first takes a snapshot, which lacks later writes. "+failure, ui.Yellow) +
			p.CommandField("Undo", restoreCommandLine(c.Name, c.Name+beforeRestore+"NUMBER"), ui.Plain)
	}
	out := p.Field("Old data", dataLost, ui.Yellow)
	if running := preview.membersIn(v1alpha2.MemberRunning); len(running) > 0 {
		return out + p.Field("Undo", "not possible. To keep a copy, save it first:", ui.Yellow) +
			p.CommandField("", fmt.Sprintf("kubectl etcd snapshot save %[1]s %[1]s.db --member %[2]s", c.Name, ui.ShellWord(running[0])), ui.Plain)
	}
	return out + p.Field("Undo", "not possible", ui.Yellow)
}

// confirmationText explains the risks that --force and --node-off accept.
func (preview *recoveryPreview) confirmationText(p ui.Page) (out string) {
	if preview.request.Force {
		out += p.Field("Force", "members that could come back are abandoned, with any data that only they have. If no node has capacity for "+
			"one more member, all stop before the new one is ready", ui.Yellow)
	}
	if nodes := preview.request.NodesOff; len(nodes) > 0 {
		out += p.Field("Nodes off", strings.Join(nodes, ", ")+": the operator neither reads nor stops the members there. One that is still "+
			"running would serve old data", ui.Yellow)
	}
	return out
}

// nextText ends a preview with the next step.
func (preview *recoveryPreview) nextText(p ui.Page) string {
	var advice string
	c, command := preview.cluster, preview.nextCommand
	switch {
	case remote.DesiredMembers(c) == 0:
		advice = c.Name + " is paused: set spec.replicas above 0, and then use:"
	case preview.needsForce() && len(preview.request.NodesOff) == 0:
		if preview.hasDeletedVolume() {
			advice = "if the Pods with a deleted PVC are stopping, repeat this command once they are gone. Otherwise, "
		}
		return p.Field("Next", advice+
			"repair the members: the cluster serves again as soon as a majority runs, so the operator refuses this plan. "+
			"If their nodes will not come back, delete these nodes, or name them with --node-off. To abandon the members, add --force", ui.Bold)
	case preview.data == nil && !preview.alreadyRequested && preview.wrongCopy() != "":
		advice = "find out which copy has the right data, and name it, as in:"
		command = "kubectl etcd recover " + c.Name + " --from " + ui.ShellWord(preview.wrongCopy())
	case preview.data == nil && !preview.alreadyRequested:
		advice = "name the location of any snapshot:"
		command = restoreCommandLine(c.Name, "LOCATION")
		if len(preview.survivors()) > 0 {
			advice = "members still have data: see what the operator waits for, with kubectl etcd status " + c.Name +
				". To discard their data, " + advice
		}
	case preview.needsForce():
		advice = "the operator accepts this only if no majority can come back without these nodes:"
	default:
		return p.CommandField("Next", command, ui.Bold)
	}
	return p.Field("Next", advice, ui.Bold) + p.CommandField("", command, ui.Bold)
}

// needsForce reports whether the request abandons a quorum that could come back, without --force to confirm that.
func (preview *recoveryPreview) needsForce() bool {
	loss := preview.cluster.Status.QuorumLoss
	return loss != nil && !loss.Permanent && !preview.request.Force && !isRestore(preview.request.Token)
}

// hasDeletedVolume reports whether a member that is down has its data only until its Pod has stopped.
func (preview *recoveryPreview) hasDeletedVolume() bool {
	return slices.ContainsFunc(preview.cluster.Status.QuorumLoss.Members, func(m v1alpha2.RemainingMember) bool {
		return m.State == v1alpha2.MemberStartable && strings.HasPrefix(m.Message, v1alpha2.FailureVolumeTerminating)
	})
}
