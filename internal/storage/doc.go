// Package storage says whose data a member's PVC holds, and whether it is set aside, retained or being expanded. It also changes those
// three states. The labels and annotations that name the member are part of the built object: see resource.RecordMemberOnPVC.
//
// It is pure. Of the packages around resource, it imports identity and intent.
package storage
