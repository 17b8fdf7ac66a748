package provision

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// NewNodeTimeout is how long a Pod waits for a node that an autoscaler has announced (cluster autoscaler: --max-node-provision-time).
const NewNodeTimeout = 15 * time.Minute

// PendingPod describes a Pod that Kubernetes has yet to start. Events are given as ": REASON: MESSAGE", or are empty.
type PendingPod struct {
	Age           time.Duration
	Node          string
	Unschedulable bool   // the scheduler has found no node
	Unbound       string // the scheduler's message, if it waits until a volume is provisioned
	ScaleUp       string // the Event with which an autoscaler has announced a node
	LastStep      string // the newest Event about volumes, sandbox or images
	SandboxFailed bool   // LastStep is about the sandbox
}

// Wait is the reason and the message of the condition PodPending. The zero value means that the member does not have it.
type Wait struct{ Reason, Message string }

// ExplainWait says what a pending Pod waits for. It returns the zero value for an unschedulable Pod, unless a node or a volume is
// being provisioned.
func ExplainWait(p PendingPod) Wait {
	switch {
	case p.Unschedulable && p.ScaleUp != "" && p.Age < NewNodeTimeout:
		return Wait{reasons.AwaitingNode, "the Pod waits for a new node" + p.ScaleUp}
	case p.Unbound != "":
		return Wait{reasons.AwaitingBinding, p.Unbound}
	case p.Unschedulable:
		return Wait{}
	case p.Node == "":
		return Wait{reasons.AwaitingBinding, "the Pod waits for the scheduler, or until its volume is provisioned"}
	case p.SandboxFailed:
		return Wait{reasons.SandboxFailed, "the node cannot create the sandbox of the Pod" + p.LastStep}
	}
	return Wait{reasons.AwaitingKubelet, "the Pod waits for its volumes or images on " + p.Node + p.LastStep}
}
