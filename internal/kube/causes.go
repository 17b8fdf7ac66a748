package kube

import (
	"slices"
	"strings"
)

// Cause is a cause of a refusal that Kubernetes states only in words. A status quotes these words, so the text around them does not matter.
type Cause []string

// The causes that the API server names.
var (
	QuotaExceeded = Cause{"exceeded quota"}
	// PVCsCounted is part of QuotaExceeded if the quota limits the number of PersistentVolumeClaims.
	PVCsCounted = Cause{"persistentvolumeclaims"}
	// ClassCannotExpand means that a StorageClass does not allow expansion.
	ClassCannotExpand = Cause{"must support resize"}
	// PVCCannotShrink is the answer before Kubernetes 1.32 to a lower size in a PVC. Such a PVC never gets the wanted size.
	PVCCannotShrink = Cause{"can not be less than previous value"}
)

// The causes that the scheduler names.
var (
	NoVolume   = Cause{"didn't find available persistent volumes", "did not have enough free storage"}
	NoNodeRoom = Cause{"Insufficient ", "Too many pods"}
	NoMemory   = Cause{"Insufficient memory"}
)

// IsIn reports whether a message of Kubernetes names the cause.
func (c Cause) IsIn(message string) bool {
	return slices.ContainsFunc(c, func(words string) bool { return strings.Contains(message, words) })
}
