// Package ownership decides which installation of the operator, called a shard, acts on a cluster.
//
// Only the owner in the cluster's status acts, and each change of the owner fails if the cluster has changed since it was read. An owner
// releases a cluster after its last reconcile has finished.
//
// If the owner has stopped, it may restart while another shard takes its cluster. Both write before they read, so at least one of them
// notices the other:
//   - The other shard records a claim in the cluster, and then reads the owner's Lease again.
//   - The restarting owner acquires its Lease, and then reads the cluster.
package ownership

// Owner says which shard the cluster's status names.
type Owner int

// The owners.
const (
	Nobody Owner = iota
	ThisShard
	RunningShard // another shard that may still act
	StoppedShard // another shard whose Lease had expired after the cluster was read
)

// Facts are what one shard knows about a cluster.
type Facts struct {
	Owner    Owner
	Claimed  bool // a shard has announced that it takes the cluster over
	Selected bool // the selector of this shard matches

	Open     bool // this shard admits reconciles of the cluster
	Replaced bool // the cluster was created or deleted since this shard began to admit them
	Busy     bool // reconciles of this shard are running
}

// Step is what a shard does next.
type Step int

// The steps.
const (
	Nothing    Step = iota
	Open            // admit reconciles
	Close           // stop admitting reconciles
	Drain           // wait until the running reconciles have finished
	Release         // record that the cluster has no owner
	AwaitOwner      // wait until another shard releases the cluster, or stops
	Claim           // record the intent to take over from a stopped shard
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
