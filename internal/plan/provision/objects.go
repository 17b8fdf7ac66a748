package provision

// Objects is everything that the next step for one member depends on: its EtcdMember, its volume and its Pod. "It" is the member.
type Objects struct {
	Wanted           bool // the EtcdMember and its EtcdCluster exist, and neither is being deleted
	Disabled         bool // an annotation stops the operator for the cluster
	Memory           bool // the data is in the memory of the Pod, and is lost with it
	InitialMember    bool // it is one of the members that form the cluster: from its first start on, the others count on its vote
	Recorded         bool // its status records its member ID and its volume: it may vote
	Adopted          bool // its EtcdMember was created again for an existing volume, so it must not start without data
	Admitted         bool // its EtcdMember contains the list of members to join, so its Pod may start
	ShouldPause      bool // it has to be paused
	RemovalConfirmed bool // etcd has removed it
	StopsForRecovery bool // a recovery stops all members, and clients wait until that is done
	QuorumLost       bool // no quorum serves the data, so the volume of any member may have the newest copy
	KeepVolume       bool // after its removal, its volume is set aside (kept for a while) instead of deleted

	GrantOpen       bool   // its status records an unused grant: the permission to start on an empty volume; see Next
	GrantUsed       bool   // a Pod may have used this permission
	MissingMounts   string // certificates that its Pod has to mount and that do not exist; empty if none are missing
	PodOutdated     bool   // its Pod was created with other settings than the EtcdMember has now
	AwaitsDeletion  bool   // like PodOutdated, but the user chooses when the member gets the settings (OnDelete)
	NextPodRefused  bool   // a dry run has just shown that Kubernetes would reject its next Pod
	NeedsAnotherRun bool   // etcd has crashed, and one more start would prove that the member is lost, or show the cause
	NeverStarted    bool   // the Pod that used the grant terminated before etcd started in it
	Restoring       bool   // it starts from a snapshot, and the cluster has not formed yet
	MissingSource   string // object that is needed to fetch the snapshot and does not exist; empty if none is missing, or nothing is fetched
	ShouldRefetch   bool   // fetching the snapshot failed, and the objects that it needs have changed since the Pod was created

	Volume  Volume
	Pod     Pod
	BackOff BackOff
}

// Volume is the PersistentVolumeClaim of a member. The zero value means that it does not exist.
type Volume struct {
	Name          string
	Exists        bool
	Ours          bool // it belongs to this cluster and this member
	Deleting      bool // it is being deleted
	MadeForMember bool // it was created for this EtcdMember, not for an earlier one with the same name
	Known         bool // it is the volume that the permission to start empty was used for, or the recorded one
	Lost          bool // its PersistentVolume is gone
	SetAside      bool // it was taken out of use
	Reusable      bool // it was set aside by an earlier member, and this one has to reuse it

	Labelled       bool // its labels and its annotation with the voter's member ID are right, or Kubernetes refuses to correct them
	NeedsExpansion bool // it is smaller than the desired size and does not request that size yet

	Modification Modification
}

// Pod is the Pod of a member. The zero value means that it does not exist.
type Pod struct {
	Name                string
	Exists              bool
	Ours                bool // the EtcdMember owns it
	OfPreviousMember    bool // an earlier EtcdMember with the same name owned it
	Orphaned            bool // an earlier EtcdMember or a recovery has left it, and it matches the Pod that this EtcdMember would get
	Deleting            bool // it is being deleted
	Terminated          bool // it has failed or succeeded: none of its containers will run again
	Gated               bool // it has a scheduling gate, and was never scheduled
	HasGrant            bool // it may start on an empty volume
	UsedGrant           bool // the status records that this Pod used the permission
	OnVolume            bool // it was created for the current volume
	HasOldList          bool // it has no node yet, and the list of members to join has changed since it was created
	Labelled            bool // its labels are right and it names the current certificates, or Kubernetes refuses to correct that
	StaleNodePreference bool // it is unschedulable, and prefers a node that the next Pod will not prefer
	NeedsImage          bool // etcd fails to start in it, and the list of images has another reference for its version now
	NodeDead            bool // its node is gone or known to be shut down: nothing can be running there
	NodeDown            bool // its node does not respond, and the Pod may still be running
}
