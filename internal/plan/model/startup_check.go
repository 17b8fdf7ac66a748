package model

import "time"

// StartupResult is the result of a startup check: etcd starts once with the settings in the spec, alone and without data.
type StartupResult int

// The results.
const (
	// StartupUnknown: there is no result yet.
	StartupUnknown StartupResult = iota
	// StartupPassed: etcd started and served.
	StartupPassed
	// StartupRefused: etcd does not start with these settings. Another check would have the same result.
	StartupRefused
	// StartupPrevented: the check could not run, for a reason that may be transient.
	StartupPrevented
)

// StartupCheck is the state of the startup check for the template of the spec: the settings that the spec gives members.
type StartupCheck struct {
	Required bool   // members get the template only after a check, and there is no other obstacle
	Version  string // version of etcd in the template

	OnlyForImage bool // the members have the template, but the list of images has a new reference for it

	Result  StartupResult // recorded result for this template
	Message string        // details of the result
	Ago     time.Duration // time since the result was recorded

	Pod StartupCheckPod

	Obstacle Condition // why no member gets the template, whatever the result of a check
	Ignored  Condition // why the template lacks the custom image, flags or variables of the spec
}

// StartupCheckPod is the startup check Pod.
type StartupCheckPod struct {
	Exists           bool
	Deleting         bool          // it is being deleted
	EndOverdueFor    time.Duration // time since it should have stopped; 0 once it has been force-deleted
	Current          bool          // it was created for the current template
	EndedByNode      bool          // it was stopped from outside, for example by an eviction
	Result           StartupResult
	Message          string
	Obstacle         string // why it does not start, as the kubelet reports it
	SchedulerMessage string // why it is unschedulable, as the scheduler reports it
	Repelled         bool   // the required anti-affinity of the members may keep it off their nodes
	Age              time.Duration
}
