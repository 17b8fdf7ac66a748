package kube

import (
	"slices"
	"strings"
)

// Cause is a failure that Kubernetes reports only as text, without an error code. It lists the substrings that identify the failure.
type Cause []string

// The causes that the API server names.
var (
	QuotaExceeded = Cause{"exceeded quota"}
	// PVCsCounted appears together with QuotaExceeded if the quota limits the number of PersistentVolumeClaims.
	PVCsCounted = Cause{"persistentvolumeclaims"}
	// ClassCannotExpand means that a StorageClass does not allow expansion.
	ClassCannotExpand = Cause{"must support resize"}
	// PVCCannotShrink is how Kubernetes before 1.32 rejects a lower storage request. Such a PVC never gets the desired size.
	PVCCannotShrink = Cause{"can not be less than previous value"}
)

// The causes that the scheduler names.
var (
	NoVolume       = Cause{"didn't find available persistent volumes", "did not have enough free storage"}
	NoNodeCapacity = Cause{"Insufficient ", "Too many pods"}
	NoMemory       = Cause{"Insufficient memory"}
)

// IsIn reports whether a message of Kubernetes names the cause.
func (c Cause) IsIn(message string) bool {
	return slices.ContainsFunc(c, func(words string) bool { return strings.Contains(message, words) })
}
