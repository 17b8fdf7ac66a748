// Package member gives each EtcdMember its volume and its Pod, and reports their state in the status of the EtcdMember.
//
// It does not decide about membership and never queries etcd itself. The cluster controller writes into the EtcdMember what
// should happen to the member, and whether it votes.
//
// provision.Next decides on the next step. A reconcile makes at most one write besides status. The write is planned from what the API
// server returns, not from the cache, and a precondition rejects it if the object has changed since.
package member
