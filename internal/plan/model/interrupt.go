package model

// Interruption is a voluntary disruption: work that makes a member unavailable for a while. The values are bits, so that an invariant can
// apply to several.
type Interruption uint8

// The interruptions.
const (
	Restart         Interruption = 1 << iota
	FullDefrag                   // the operator defragments a full database, so that etcd accepts writes again
	RequestedDefrag              // the operator defragments for an EtcdDefrag
	ManualDefrag                 // kubectl etcd defrag
	Comparison                   // all voters compute a hash of their data, one after the other
	Stop                         // the spec asks for a pause or a recovery, so no invariant applies
	HandOver                     // an orphaned member of a previous cluster stops, and cannot start again

	AnyDefrag = FullDefrag | RequestedDefrag | ManualDefrag
)
