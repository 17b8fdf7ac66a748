package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Successor is the first new member of a recovery. Until the phase Forming it is only a Pod and a volume: it has no EtcdMember, no Service
// leads to it, and etcd in it listens on loopback at most. So giving it up costs nothing, and another one gets a new name.
type Successor struct {
	State    SuccessorState
	Name     string
	Age      time.Duration // since it was named
	Beside   string        // volume that it shares with the previous data; empty if it has its own
	Hosts    []string      // volumes that it could share and has not tried, the best first
	Source   string        // the copy that it gets; empty while any member's volume would do
	Outdated bool          // it would get other settings, certificates or passwords now
	Lacks    Shortage
	Problem  string // why it has failed, or what it waits for

	GetsProven     bool // it gets the recorded settings, and not those of the spec
	HasAlternative bool // the two differ
}

// SuccessorState is how far a successor is.
type SuccessorState int

// The states of a successor. Up to SuccessorProven, it passes them in this order.
const (
	NoSuccessor        SuccessorState = iota
	SuccessorNamed                    // the status names it
	SuccessorHasVolume                // its PVC exists, or its directory is recorded on the shared one
	SuccessorHasPod                   // its Pod exists, and the status does not record that yet
	SuccessorStarting                 // it waits for its node, its volume or its images, or checks them
	SuccessorFetching                 // etcd accepts its settings, its volume has room, and it reaches the data
	SuccessorRestoring                // it has a copy of the data
	SuccessorProven                   // etcd has opened the restored data
	SuccessorFailed                   // it cannot use the data or the settings
	SuccessorLost                     // its Pod, its volume or its node is gone
)

// Shortage is what keeps a successor from its place.
type Shortage int

// The shortages.
const (
	LacksNothing  Shortage = iota
	LacksNode              // it is not scheduled, for a reason that may pass
	LacksNodeRoom          // the nodes are full
	LacksVolume            // no free disk exists
	LacksSpace             // its volume is too full, or cannot be written
)

const (
	// volumeTimeout is how long a successor waits for a volume that Kubernetes says it cannot have: another one may just be freed.
	volumeTimeout = 15 * time.Second
	// placeTimeout is how long a new member waits for a node and a volume, if a volume of the previous members could take it instead.
	placeTimeout = 2 * time.Minute
)

// Setback is the failure of a container that prepares a successor. Reason is that of the launcher or of an agent.
type Setback struct {
	Reason, Message string
	Restarts        int
}

// passingSetbacks may not happen again, so the kubelet may restart the container maxRestarts times.
var passingSetbacks = []string{reasons.Interrupted, reasons.StoreUnreachable, reasons.StoreFailed, reasons.StreamBroken, reasons.NoHealthyMember}

const maxRestarts = 3

// After returns what a setback makes of the successor.
func (n Successor) After(s Setback) Successor {
	switch {
	case n.Beside != "" && (s.Reason == reasons.NoRoom || s.Reason == reasons.DataUnreadable):
		n.Lacks = LacksSpace
		n.Problem = n.Beside + ": " + s.Message
	case slices.Contains(passingSetbacks, s.Reason) && s.Restarts <= maxRestarts:
		n.Problem = s.Message
	default:
		n.State = SuccessorFailed
		n.Problem = "the new member cannot start with the data: " + s.Reason + ": " + s.Message
	}
	return n
}

// prepareSuccessor chooses the source, and brings the successor as far as it can get with it. Then it has no decision: the successor is
// proven, or it lacks only the data of a volume that is still in use.
func prepareSuccessor(c Cluster) (DataSource, Decision, bool) {
	source, d, ok := chooseSource(c)
	for _, next := range []func(Cluster, DataSource) (Decision, bool){orOtherSettings(renewSuccessor), createSuccessor, feedSuccessor} {
		if !ok {
			d, ok = next(c, source)
		}
	}
	return source, d, ok
}

// renewSuccessor names a successor if there is none, or if the present one is of no use.
func renewSuccessor(c Cluster, source DataSource) (Decision, bool) {
	n := c.Recovery.Successor
	hasOtherSource := n.State >= SuccessorHasPod && n.Source != source.Name && (n.Source != "" || source.Kind != OnVolume)
	switch {
	case n.State == NoSuccessor:
		return takeStep(NameSuccessor{}, reasons.Recovering, "naming the new member that gets the data")
	case n.State == SuccessorLost:
		return takeStep(NameSuccessor{}, reasons.Recovering, "naming another new member: "+n.Problem)
	case n.Outdated || hasOtherSource:
		return takeStep(NameSuccessor{}, reasons.Recovering, "naming another new member: the data or the settings for "+n.Name+" have changed")
	case n.State != SuccessorFailed:
		return moveSuccessor(c)
	case !c.hasWayBack() && c.SinceLastStep >= placeTimeout:
		return takeStep(NameSuccessor{}, reasons.Recovering, "trying again: "+n.Problem)
	}
	return c.failRecovery(n.Problem)
}

// moveSuccessor puts the data beside that of a previous member if the successor gets no volume. It tries one volume after the other.
func moveSuccessor(c Cluster) (Decision, bool) {
	n := c.Recovery.Successor
	if why := c.refusalOf(CreateSuccessorVolume{}); why != "" {
		n.Lacks = LacksVolume
		n.Problem = why
	}
	patience, isShort := map[Shortage]time.Duration{LacksNode: placeTimeout, LacksVolume: volumeTimeout, LacksSpace: 0}[n.Lacks]
	switch {
	case !isShort || n.Age < patience:
		return noDecision()
	case len(n.Hosts) > 0:
		return takeStep(NameSuccessor{n.Hosts[0]}, reasons.Recovering, "restoring beside the data on "+n.Hosts[0]+": "+n.Problem)
	case n.Beside == "":
		return noDecision()
	case !c.hasWayBack() && c.SinceLastStep >= placeTimeout:
		return takeStep(NameSuccessor{}, reasons.Recovering, "trying again: "+n.Problem)
	}
	return c.failRecovery("no new volume is available, and no existing one can take a second copy of the data (" + n.Problem +
		"): add a disk, raise the quota for volumes, or increase storage.size")
}

func createSuccessor(c Cluster, source DataSource) (Decision, bool) {
	switch n := c.Recovery.Successor; {
	case n.State < SuccessorRestoring && source.Sender == NoSender:
		return readSource(source)
	case n.State == SuccessorNamed:
		return takeStep(CreateSuccessorVolume{}, reasons.Recovering, "preparing a volume for "+n.Name)
	case n.State == SuccessorHasVolume && n.Problem != "":
		return c.awaitInRecovery(n.Problem)
	case n.State == SuccessorHasVolume:
		return takeStep(CreateSuccessorPod{source.Name}, reasons.Recovering, "creating the Pod "+n.Name+", which takes no clients yet")
	case n.State == SuccessorHasPod:
		return takeStep(RecordSuccessor{}, reasons.Recovering, "recording the Pod and the volume of "+n.Name)
	}
	return noDecision()
}

// feedSuccessor connects the successor to its source, and waits for it.
func feedSuccessor(c Cluster, source DataSource) (Decision, bool) {
	n := c.Recovery.Successor
	switch needsData := n.State < SuccessorRestoring; {
	case needsData && source.Sender == SenderStarting:
		return c.awaitInRecovery("reading " + source.Name + source.Why)
	case needsData && source.Sender == SenderReady:
		return takeStep(ConnectSuccessor{source.Name}, reasons.Recovering, "connecting "+n.Name+" to "+source.Name)
	case n.State == SuccessorProven, n.State == SuccessorFetching && source.InUse:
		return noDecision()
	case n.Lacks == LacksNodeRoom && c.Recovery.Phase == RecoveryChecking && !c.InMemory:
		n.Problem += "; make room for one more member, or let the members pause first with kubectl etcd recover --yes --force"
	}
	doing := map[SuccessorState]string{SuccessorStarting: "is starting for", SuccessorFetching: "fetches", SuccessorRestoring: "restores"}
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
