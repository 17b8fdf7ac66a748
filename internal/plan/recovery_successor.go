package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Successor is the first new member of a recovery. Until the phase Forming it is only a Pod and a volume: it has no EtcdMember, no Service
// selects it, and its etcd listens only on loopback. So it can be discarded at any time. The next one gets a new name.
type Successor struct {
	State            SuccessorState
	Name             string
	Volume           string        // the name of its own PVC
	Age              time.Duration // since it was named
	SharedVolume     string        // PVC of a previous member, on which it gets a second data directory; empty if it has its own PVC
	ShareableVolumes []string      // PVCs that it could share in this way and has not tried yet, the best first
	Source           string        // name of its data source; empty while any member's volume would do
	Outdated         bool          // it would get other settings, certificates or passwords now
	Lacks            Shortage
	Problem          string // why it has failed, or what it waits for

	Speculative bool       // it copies the data before the members stop: see recovery_preparation.go
	Copy        DataSource // the volume's data that it has fetched; zero if that is unknown

	UsesLastGoodSettings bool // it gets the last known good settings instead of those in the spec
	HasAlternative       bool // the last known good settings differ from the spec
}

// SuccessorState is the progress of a successor.
type SuccessorState int

// The states of a successor. Up to SuccessorVerified, it goes through them in this order.
const (
	NoSuccessor        SuccessorState = iota
	SuccessorNamed                    // the status names it
	SuccessorHasVolume                // its PVC exists, or its directory is recorded on the shared one
	SuccessorHasPod                   // its Pod exists, and the status does not record that yet
	SuccessorStarting                 // it waits for its node, its volume or its images, or checks them
	SuccessorFetching                 // etcd accepts its settings, its volume is large enough, and it can reach the source
	SuccessorRestoring                // it has a copy of the data
	SuccessorVerified                 // etcd has opened the restored data
	SuccessorFailed                   // it cannot use the data or the settings
	SuccessorLost                     // its Pod, its volume or its node is gone
)

// Shortage is the resource that a successor lacks.
type Shortage int

// The shortages.
const (
	LacksNothing      Shortage = iota
	LacksNode                  // it is unschedulable, possibly only for now
	LacksNodeCapacity          // the nodes are full
	LacksVolume                // no free disk exists
	LacksSpace                 // its volume is too full, or cannot be written
)

const (
	// volumeTimeout is how long a successor waits for its own volume after it was denied one. Another disk may be released soon.
	volumeTimeout = 15 * time.Second
	// placementTimeout is how long a new member waits for a node and a volume before it falls back to a previous member's volume.
	placementTimeout = 2 * time.Minute
)

// ContainerFailure is the failure of a container that prepares a successor. Reason is reported by the launcher or an agent.
type ContainerFailure struct {
	Reason, Message string
	Restarts        int
}

// transientFailures may not recur, so the kubelet may restart the container maxRestarts times.
var transientFailures = []string{reasons.Interrupted, reasons.StoreUnreachable, reasons.StoreFailed, reasons.StreamBroken,
	reasons.NoHealthyMember}

const maxRestarts = 3

// After returns the state of the successor after a container failure.
func (n Successor) After(s ContainerFailure) Successor {
	switch {
	case n.SharedVolume != "" && (s.Reason == reasons.NoRoom || s.Reason == reasons.DataUnreadable):
		n.Lacks = LacksSpace
		n.Problem = n.SharedVolume + ": " + s.Message
	case slices.Contains(transientFailures, s.Reason) && s.Restarts <= maxRestarts:
		n.Problem = s.Message
	default:
		n.State = SuccessorFailed
		n.Problem = "the new member cannot start with the data: " + s.Reason + ": " + s.Message
	}
	return n
}

// prepareSuccessor chooses the source, and returns the next step or wait for the successor. It returns false once the successor is
// verified, or lacks only the data of a volume that is still in use.
func prepareSuccessor(c Cluster) (DataSource, Decision, bool) {
	source, d, ok := chooseSource(c)
	if i := slices.IndexFunc(c.Recovery.Sources, c.lacksRoomForSpeculation); i >= 0 {
		d, ok = takeStep(NameSuccessor{}, reasons.Recovering,
			"retrying with another new member: the node of "+c.Recovery.Sources[i].Name+" has no room for another Pod")
	}
	stages := []func(Cluster, DataSource) (Decision, bool){orOtherSettings(ensureUsableSuccessor), createSuccessor, awaitSuccessorData}
	for _, next := range stages {
		if !ok {
			d, ok = next(c, source)
		}
	}
	return source, d, ok
}

// ensureUsableSuccessor names a new successor if there is none, or if the current one is unusable.
func ensureUsableSuccessor(c Cluster, source DataSource) (Decision, bool) {
	n := c.Recovery.Successor
	switch {
	case n.State == NoSuccessor:
		return nameSuccessor(source.InUse && c.IsQuorumGone() && c.Recovery.Phase == RecoveryChecking)
	case whySpeculationFailed(c) != "":
		return takeStep(NameSuccessor{}, reasons.Recovering, "retrying with another new member: "+whySpeculationFailed(c))
	case n.State == SuccessorLost:
		return takeStep(NameSuccessor{}, reasons.Recovering, "retrying with another new member: "+n.Problem)
	case n.isOutdatedFor(source):
		return takeStep(NameSuccessor{}, reasons.Recovering,
			"retrying with another new member: the data or the settings for "+n.Name+" have changed")
	case n.State != SuccessorFailed:
		return moveSuccessor(c)
	case !c.canAbortRecovery() && c.SinceLastStep >= placementTimeout:
		return takeStep(NameSuccessor{}, reasons.Recovering, "retrying: "+n.Problem)
	}
	return c.failRecovery(n.Problem)
}

func nameSuccessor(speculative bool) (Decision, bool) {
	return takeStep(NameSuccessor{Speculative: speculative}, reasons.Recovering, "choosing the name of the new member that restores the data")
}

func (n Successor) isOutdatedFor(source DataSource) bool {
	hasOtherSource := n.State >= SuccessorHasPod && n.Source != source.Name && (n.Source != "" || source.Kind != OnVolume)
	return n.Outdated || hasOtherSource || n.hasStaleCopy(source)
}

// startSender creates the Pod that sends s. An ordinary successor gets the data from the inspection Pod, so that it is exactly the data
// that was inspected.
func startSender(c Cluster, s DataSource) (Decision, bool) {
	if c.Recovery.Successor.Speculative {
		return takeStep(SendData{s.Name}, reasons.Recovering, "mounting "+s.Name+" (read-only) for the new member")
	}
	return readSource(s)
}

// moveSuccessor falls back to a second directory on a previous member's volume if the successor gets no volume. It tries each volume once.
func moveSuccessor(c Cluster) (Decision, bool) {
	n := c.Recovery.Successor
	if why := c.refusalOf(CreateSuccessorVolume{}); why != "" {
		n.Lacks = LacksVolume
		n.Problem = why
	}
	timeout, isShort := map[Shortage]time.Duration{LacksNode: placementTimeout, LacksVolume: volumeTimeout, LacksSpace: 0}[n.Lacks]
	switch {
	case !isShort || n.Age < timeout:
		return noDecision()
	case len(n.ShareableVolumes) > 0:
		return takeStep(NameSuccessor{Beside: n.ShareableVolumes[0]}, reasons.Recovering,
			"restoring into a separate directory on the existing PVC "+n.ShareableVolumes[0]+": "+n.Problem)
	case n.SharedVolume == "":
		return noDecision()
	case !c.canAbortRecovery() && c.SinceLastStep >= placementTimeout:
		return takeStep(NameSuccessor{}, reasons.Recovering, "retrying: "+n.Problem)
	}
	return c.failRecovery("no new volume is available, and no existing one has space for a second copy of the data (" + n.Problem +
		"): add a disk, raise the storage quota, or increase storage.size")
}

func createSuccessor(c Cluster, source DataSource) (Decision, bool) {
	switch n := c.Recovery.Successor; {
	case n.State < SuccessorRestoring && source.Sender == NoSender:
		return startSender(c, source)
	case n.State == SuccessorNamed:
		return takeStep(CreateSuccessorVolume{}, reasons.Recovering, "preparing a volume for "+n.Name)
	case n.State == SuccessorHasVolume && n.Problem != "":
		return c.awaitInRecovery(n.Problem)
	case n.State == SuccessorHasVolume:
		return takeStep(CreateSuccessorPod{source.Name}, reasons.Recovering,
			"creating Pod "+n.Name+" to restore the data; it serves no clients yet")
	case n.State == SuccessorHasPod:
		return takeStep(RecordSuccessor{}, reasons.Recovering, "recording the Pod and the volume of "+n.Name)
	}
	return noDecision()
}

// awaitSuccessorData connects the successor to its source, and waits for it.
func awaitSuccessorData(c Cluster, source DataSource) (Decision, bool) {
	n := c.Recovery.Successor
	switch needsData := n.State < SuccessorRestoring; {
	case needsData && source.Sender == SenderStarting:
		return c.awaitInRecovery("reading " + source.Name + source.Why)
	case needsData && source.Sender == SenderReady:
		return takeStep(ConnectSuccessor{source.Name}, reasons.Recovering, "connecting "+n.Name+" to "+source.Name)
	case n.State == SuccessorVerified, n.State == SuccessorFetching && source.InUse && !n.Speculative:
		return noDecision()
	case n.Lacks == LacksNodeCapacity && c.Recovery.IsInitial:
		n.Problem += "; free capacity for one more Pod"
	case n.Lacks == LacksNodeCapacity && c.Recovery.Phase == RecoveryChecking && !c.InMemory:
		n.Problem += "; free capacity for one more Pod, or pause the members first with " + c.command("recover", "--yes --force")
	}
	doing := map[SuccessorState]string{
		SuccessorStarting:  "is starting, and will restore",
		SuccessorFetching:  "is fetching",
		SuccessorRestoring: "is restoring",
	}
	message := fmt.Sprintf("the new member %s %s %s", n.Name, doing[n.State], source.describe())
	if n.Problem != "" {
		message += ": " + n.Problem
	}
	return c.awaitInRecovery(message)
}

// refusalOf returns why Kubernetes has refused a step in this reconcile, or an empty string.
func (c Cluster) refusalOf(s Step) string {
	if i := slices.IndexFunc(c.RefusedSteps, func(r RefusedStep) bool { return r.Step == s }); i >= 0 {
		return c.RefusedSteps[i].Why
	}
	return ""
}
