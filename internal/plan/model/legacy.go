package model

import "time"

// LegacyAdoption is the state of a cluster that version 0.5 of the operator created, until this operator manages it like any other. Such a
// cluster keeps its Pods, volumes, names and settings. Only its records and labels change.
//
// The operator first records the state of the members, and changes labels last. It takes each step for all members before the next one
// begins. Every step can be repeated, and none affects version 0.5, which can manage the cluster again until the first new member joins.
type LegacyAdoption struct {
	InProgress      bool                // a member is not converted yet, or the status does not say that the legacy adoption is complete
	Unstarted       bool                // no member has ever had a Pod
	Phase           LegacyAdoptionPhase // as recorded in status; empty before the first step
	PhaseFor        time.Duration       // how long ago that phase began
	HasCertificates bool                // the certificates and CAs that the next Pods of the members mount exist
	Conflict        string              // why the cluster cannot be adopted until a user has repaired it; empty if it can
}

// AwaitsCertificates reports whether the operator cannot query the members yet.
func (a LegacyAdoption) AwaitsCertificates() bool { return a.InProgress && !a.HasCertificates }

// LegacyAdoptionPhase is the progress of a legacy adoption.
type LegacyAdoptionPhase string

// Phases of a legacy adoption.
const (
	LegacyAdoptionPreparing LegacyAdoptionPhase = "Preparing" // members get records and labels
	LegacyAdoptionSettling  LegacyAdoptionPhase = "Settling"  // all Pods have their labels; see settlingTime
	LegacyAdoptionComplete  LegacyAdoptionPhase = "Complete"
)
