package recovery

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// volumeTimeout is how long a successor waits for its own volume after it was denied one. Another disk may be released soon.
	volumeTimeout = 15 * time.Second
	// placementTimeout is how long a new member waits for a node and a volume before it falls back to a previous member's volume.
	placementTimeout = 2 * time.Minute
)

// prepareSuccessor chooses the source, and returns the next step or wait for the successor. isPending is false once the successor is
// verified, or lacks only the data of a volume that is still in use. preparation.go explains speculative successors.
func prepareSuccessor(c model.Cluster) (source model.DataSource, d model.Decision, isPending bool) {
	source, d, isPending = chooseSource(c)
	// A lack of room for the Pod that sends the data overrides any wait for a source.
	if i := slices.IndexFunc(c.Recovery.Sources, func(s model.DataSource) bool { return lacksRoomForSpeculation(c, s) }); i >= 0 {
		d, isPending = model.TakeStep(model.NameSuccessor{}, reasons.Recovering,
			"retrying with another new member: the node of "+c.Recovery.Sources[i].Name+" has no room for another Pod")
	}
	stages := []func(model.Cluster, model.DataSource) (model.Decision, bool){
		orOtherSettings(ensureUsableSuccessor), createSuccessor, awaitSuccessorData,
	}
	for _, next := range stages {
		if !isPending {
			d, isPending = next(c, source)
		}
	}
	return source, d, isPending
}

// ensureUsableSuccessor names a new successor if there is none, or if the current one is unusable.
func ensureUsableSuccessor(c model.Cluster, source model.DataSource) (model.Decision, bool) {
	successor := c.Recovery.Successor
	switch {
	case successor.State == model.NoSuccessor:
		speculative := source.InUse && c.IsQuorumGone() && c.Recovery.Phase == model.RecoveryChecking
		return nameSuccessor(speculative)
	case whySpeculationFailed(c) != "":
		return model.TakeStep(model.NameSuccessor{}, reasons.Recovering, "retrying with another new member: "+whySpeculationFailed(c))
	case successor.State == model.SuccessorLost:
		return model.TakeStep(model.NameSuccessor{}, reasons.Recovering, "retrying with another new member: "+successor.Problem)
	case isOutdatedFor(successor, source):
		return model.TakeStep(model.NameSuccessor{}, reasons.Recovering,
			"retrying with another new member: the data or the settings for "+successor.Name+" have changed")
	case successor.State != model.SuccessorFailed:
		return fallBackToSharedVolume(c)
	case !canAbortRecovery(c) && c.SinceLastStep >= placementTimeout:
		return model.TakeStep(model.NameSuccessor{}, reasons.Recovering, "retrying: "+successor.Problem)
	}
	return failRecovery(c, successor.Problem)
}

func nameSuccessor(speculative bool) (model.Decision, bool) {
	return model.TakeStep(model.NameSuccessor{Speculative: speculative}, reasons.Recovering,
		"choosing the name of the new member that restores the data")
}

func isOutdatedFor(successor model.Successor, source model.DataSource) bool {
	hasOtherSource := successor.State >= model.SuccessorHasPod && successor.Source != source.Name &&
		(successor.Source != "" || source.Kind != model.OnVolume)
	return successor.Outdated || hasOtherSource || hasStaleCopy(successor, source)
}

// fallBackToSharedVolume falls back to a second directory on a previous member's volume if the successor gets no volume. It tries each
// volume once.
func fallBackToSharedVolume(c model.Cluster) (model.Decision, bool) {
	successor := c.Recovery.Successor
	if why := c.RefusalOf(model.CreateSuccessorVolume{}); why != "" {
		successor.Lacks = model.LacksVolume
		successor.Problem = why
	}
	timeouts := map[model.Shortage]time.Duration{model.LacksNode: placementTimeout, model.LacksVolume: volumeTimeout, model.LacksSpace: 0}
	timeout, needsFallback := timeouts[successor.Lacks]
	switch {
	case !needsFallback || successor.Age < timeout:
		return model.NoDecision()
	case len(successor.ShareableVolumes) > 0:
		return model.TakeStep(model.NameSuccessor{Beside: successor.ShareableVolumes[0]}, reasons.Recovering,
			"restoring into a separate directory on the existing PVC "+successor.ShareableVolumes[0]+": "+successor.Problem)
	case successor.SharedVolume == "":
		return model.NoDecision()
	case !canAbortRecovery(c) && c.SinceLastStep >= placementTimeout:
		return model.TakeStep(model.NameSuccessor{}, reasons.Recovering, "retrying: "+successor.Problem)
	}
	return failRecovery(c, "no new volume is available, and no existing one has space for a second copy of the data ("+successor.Problem+
		"): add a disk, raise the storage quota, or increase storage.size")
}

func createSuccessor(c model.Cluster, source model.DataSource) (model.Decision, bool) {
	switch successor := c.Recovery.Successor; {
	case successor.State < model.SuccessorRestoring && source.Sender == model.NoSender:
		return startSender(c, source)
	case successor.State == model.SuccessorNamed:
		return model.TakeStep(model.CreateSuccessorVolume{}, reasons.Recovering, "preparing a volume for "+successor.Name)
	case successor.State == model.SuccessorHasVolume && successor.Problem != "":
		return awaitInRecovery(c, successor.Problem)
	case successor.State == model.SuccessorHasVolume:
		return model.TakeStep(model.CreateSuccessorPod{Source: source.Name}, reasons.Recovering,
			"creating Pod "+successor.Name+" to restore the data; it serves no clients yet")
	case successor.State == model.SuccessorHasPod:
		return model.TakeStep(model.RecordSuccessor{}, reasons.Recovering, "recording the Pod and the volume of "+successor.Name)
	}
	return model.NoDecision()
}

// startSender creates the Pod that sends s. An ordinary successor gets the data from the inspection Pod, so that it is exactly the data
// that was inspected.
func startSender(c model.Cluster, s model.DataSource) (model.Decision, bool) {
	if c.Recovery.Successor.Speculative {
		return model.TakeStep(model.SendData{Source: s.Name}, reasons.Recovering, "mounting "+s.Name+" (read-only) for the new member")
	}
	return readSource(s)
}

// awaitSuccessorData connects the successor to its source, and waits for it.
func awaitSuccessorData(c model.Cluster, source model.DataSource) (model.Decision, bool) {
	successor := c.Recovery.Successor
	switch needsData := successor.State < model.SuccessorRestoring; {
	case needsData && source.Sender == model.SenderStarting:
		return awaitInRecovery(c, "reading "+source.Name+source.Why)
	case needsData && source.Sender == model.SenderReady:
		return model.TakeStep(model.ConnectSuccessor{Source: source.Name}, reasons.Recovering, "connecting "+successor.Name+" to "+source.Name)
	case successor.State == model.SuccessorVerified, successor.State == model.SuccessorFetching && source.InUse && !successor.Speculative:
		return model.NoDecision()
	case successor.Lacks == model.LacksNodeCapacity && c.Recovery.IsInitial:
		successor.Problem += "; free capacity for one more Pod"
	case successor.Lacks == model.LacksNodeCapacity && c.Recovery.Phase == model.RecoveryChecking && !c.InMemory:
		successor.Problem += "; free capacity for one more Pod, or pause the members first with " + c.Command("recover", "--yes --force")
	}
	doing := map[model.SuccessorState]string{
		model.SuccessorStarting:  "is starting, and will restore",
		model.SuccessorFetching:  "is fetching",
		model.SuccessorRestoring: "is restoring",
	}
	message := fmt.Sprintf("the new member %s %s %s", successor.Name, doing[successor.State], describeSource(source))
	if successor.Problem != "" {
		message += ": " + successor.Problem
	}
	return awaitInRecovery(c, message)
}

// ContainerFailure is the failure of a container that prepares a successor. Reason is reported by the launcher or an agent.
type ContainerFailure struct {
	Reason, Message string
	Restarts        int
}

// transientFailures may not recur, so the kubelet may restart the container maxRestarts times.
var transientFailures = []string{reasons.Interrupted, reasons.StoreUnreachable, reasons.StoreFailed, reasons.StreamBroken,
	reasons.NoHealthyMember}

const maxRestarts = 3

// SuccessorAfter returns the state of the successor after a container failure.
func SuccessorAfter(successor model.Successor, failure ContainerFailure) model.Successor {
	switch {
	case successor.SharedVolume != "" && (failure.Reason == reasons.NoRoom || failure.Reason == reasons.DataUnreadable):
		successor.Lacks = model.LacksSpace
		successor.Problem = successor.SharedVolume + ": " + failure.Message
	case slices.Contains(transientFailures, failure.Reason) && failure.Restarts <= maxRestarts:
		successor.Problem = failure.Message
	default:
		successor.State = model.SuccessorFailed
		successor.Problem = "the new member cannot start with the data: " + failure.Reason + ": " + failure.Message
	}
	return successor
}
