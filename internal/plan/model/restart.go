package model

import "time"

const (
	// RestartWindow is how long after BeginRestart the launcher may still act. A later restart would be based on a stale view of the cluster.
	RestartWindow = 30 * time.Second
	// RestartExpiry adds the time until the Pod shows that etcd stops.
	RestartExpiry = RestartWindow + 15*time.Second
)

// Container is the container of a member's etcd.
type Container struct {
	Obstacle     string // why its Pod allows no optional restart; empty if it does
	HasRestarted bool   // in this Pod, for any cause
	WasOOMKilled bool   // its last termination was an OOM kill

	Phase RestartPhase
	Since time.Duration // since BeginRestart
}

// RestartPhase says how far an optional restart is.
type RestartPhase uint8

// The phases.
const (
	NoRestart RestartPhase = iota
	RestartPlanned
	RestartRequested
	RestartWithdrawn // the launcher may have read the request already
	ContainerEnded   // the next container may be running already
)

// EndsSoon reports whether the container may exit for an optional restart at any moment.
func (c Container) EndsSoon() bool {
	return c.Phase != NoRestart && c.Phase != ContainerEnded && c.Since < RestartExpiry
}
