// Package etcdfake simulates etcd in memory, for tests: members, their volumes and the network between them.
//
// A World holds any number of clusters. Members start with etcd's flags, on volumes that outlive them, and refuse what etcd refuses.
// Package etcdtest runs the same tests on a World and on real processes. Comments name the function of etcd that the code imitates (in
// server/etcdserver unless stated otherwise).
//
// Every member has its own log. A log is a chain of immutable entries, so members that agree share it. After every event the World settles
// immediately: a member that can reach a majority becomes the leader, followers copy its log, and members exit where a real etcd would.
// Entries that no majority holds any more are lost, as with the real etcd. For example, if a voter restarts without its log, acknowledged
// writes are lost if a majority forms without the members that have them.
//
// Some things differ from etcd on purpose:
//   - Nothing takes time. A call that would block until its deadline fails immediately, as if the deadline had passed.
//   - A proposal without a majority leaves no trace; in etcd it may be committed later. Use Inject to simulate that.
//   - Tokens do not expire. Signed tokens are plain ones that only members with the same key accept.
//   - CertificateReader returns the certificates that were set with PresentCertificate. It does not check whether they are trusted.
//   - TLS is not simulated, nor users that are named by certificates, nor the rules for mixed versions.
package etcdfake
