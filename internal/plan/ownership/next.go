// Package ownership decides which installation of the operator, called a shard, acts on a cluster.
//
// Only the owner in the cluster's status acts, and each change of the owner fails if the cluster has changed since it was read. An owner
// releases a cluster after its last reconcile has ended. If the owner has stopped, another shard first records a PVC, and then reads the
// owner's Lease again. An owner that starts first takes its Lease, and then reads the cluster. So at least one of them notices the other.
package ownership

// Owner says whom the status of a cluster names.
type Owner int

// The owners.
const (
	Nobody Owner = iota
	ThisShard
	RunningShard // another shard that may still act
	StoppedShard // another shard whose Lease had run out after the cluster was read
)

// Facts are what one shard knows about a cluster.
type Facts struct {
	Owner    Owner
	Claimed  bool // a shard has announced that it takes the cluster over
	Selected bool // the selector of this shard matches

	Open     bool // this shard lets passes begin
	Replaced bool // since it did, the cluster was created or deleted
	Busy     bool // passes of this shard are running
}

// Step is what a shard does next.
type Step int

// The steps.
const (
	Nothing    Step = iota
	Open            // let passes begin
	Close           // let no more passes begin
	Drain           // wait until the running passes have ended
	Release         // record that the cluster has no owner
	AwaitOwner      // wait until another shard releases the cluster, or stops
	Claim           // record the wish to take over from a stopped shard
	Take            // record this shard as the owner, and remove any claim
)

// Next returns the next step.
func Next(f Facts) Step {
	switch {
	case f.Open && (f.Owner != ThisShard || !f.Selected || f.Replaced):
		return Close
	case !f.Open && f.Busy:
		return Drain
	case f.Owner == ThisShard:
		return nextOfOwner(f)
	case f.Selected:
		return nextOfCandidate(f)
	}
	return Nothing
}

func nextOfOwner(f Facts) Step {
	switch {
	case !f.Selected:
		return Release
	case f.Claimed:
		return Take
	case !f.Open:
		return Open
	}
	return Nothing
}

func nextOfCandidate(f Facts) Step {
	switch {
	case f.Owner == RunningShard:
		return AwaitOwner
	case f.Owner == StoppedShard && !f.Claimed:
		return Claim
	}
	return Take
}
