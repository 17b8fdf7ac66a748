// Package storage reads and writes what the operator records on a member's PVC: whose data it holds, and whether it is set aside, retained
// or being expanded.
//
// It is pure. Of the packages around resource, it imports identity and intent.
package storage
