// Package certificate gives every member of a cluster its certificates, and publishes which CAs members and clients have to trust. It
// replaces certificates and CAs without interrupting a connection.
//
// etcd reads its certificate at each handshake, but its trusted CAs only when it starts. So a new certificate needs no restart, and a new
// CA needs two. This is how CA 2 replaces CA 1:
//
//	Phase      Members start with   Members present         Work in this phase
//	Settled    CA 1                 certificates of CA 1    none
//	Bundle     CA 1 and CA 2        certificates of CA 1    restart every member, one at a time
//	Leaves     CA 1 and CA 2        CA 1, later CA 2        give every member a certificate of CA 2, one at a time
//	Dropping   CA 2                 certificates of CA 2    restart every member, one at a time
//	Settled    CA 2                 certificates of CA 2    none
//
// In every phase, each member trusts each certificate that another member may present. In the phase Bundle, for example, demo-a may already
// trust both CAs while demo-b still trusts only CA 1: both accept the certificates signed by CA 1 that all members present. Clients get the
// same CAs in the Secrets and the ConfigMap that they read. The phase Leaves begins after they had time to load them (Reconciler.Grace).
//
// There are two exceptions. A CA that the operator did not create stays trusted for clients until it expires, because the operator does
// not know all its clients (keepFormerClientCAs). And if so many certificates or CAs have expired that no quorum of peers trusts each
// other, the peers restart together (decideUrgentRestarts in package trust).
//
// A plane is one kind of connection: from clients to members, or between peers. Each plane has its own CAs and its own phase. A holder is
// the owner of a certificate: a member, the operator or an application. One reconcile works as follows:
//
//   - state.go reads the objects of the cluster, and handshake.go reads which certificates the members present.
//   - The source of the spec (source*.go) offers CAs and certificates: from a CA of the operator, from Secrets of the user, or from
//     cert-manager.
//   - decide.go passes both to trust.Next, which chooses the CA bundle and the next member that gets a certificate.
//   - step.go writes at most one object.
//
// Clusters that version 0.5 of the operator created need special handling until all members have restarted: see inherited.go.
//
// The package never changes EtcdMembers or Pods. The cluster controller reads status.tls and restarts the members.
//
// No decision depends on in-memory state, so a restarted operator continues where the previous one stopped:
//
//   - The certificate that a member presents is recorded in the Secret of its certificate.
//   - The CAs that a process trusts follow from its Pod, which mounts an immutable ConfigMap named after the hash of the CA bundle. On a
//     Pod of version 0.5, an annotation has the hash.
//   - The time since when a CA has been published is in status.tls.
package certificate
