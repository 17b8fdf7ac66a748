// Package intent says what the spec, the status and the annotations of a cluster mean, and what each EtcdMember should therefore have.
// member_fields.go has the table of how a running member gets each setting, and template.go says which settings it gets now.
//
// It is pure, and builds no Pod, volume or Service. Of the packages around resource, it imports only identity.
package intent
