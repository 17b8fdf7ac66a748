package model

import "time"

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

	Speculative bool       // it copies the data before the members stop: see recovery/preparation.go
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

// PreparationState is the progress of a preparation, with the same values as in package v1alpha2.
type PreparationState string

// The states of a preparation.
const (
	PreparationWaiting  PreparationState = "Waiting"
	PreparationRunning  PreparationState = "Running"
	PreparationComplete PreparationState = "Complete"
	PreparationFailed   PreparationState = "Failed" // final, because each attempt provisions a volume
)

// Preparation is the work on a recovery that nobody has requested yet. The zero value means that there is none.
type Preparation struct {
	State          PreparationState
	Message        string
	KeepsSuccessor bool // otherwise the status forgets the successor, whose Pod and volume are then leftovers
}
