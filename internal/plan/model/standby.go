package model

import "time"

// Standby is the state of a standby cluster. Its only member continuously restores an archive, and starts etcd only after the promotion.
type Standby struct {
	Wanted             bool // the cluster is a standby, and not promoted yet
	Promoted           bool
	Paused             bool // spec.replicas is 0, so it would stop right after its promotion
	PromotionRequested bool // a user has asked for the promotion
	Unstarted          bool // its member has never started etcd, so any setting can still change

	HasData      bool
	Loading      bool // its Pod responds, and has no data yet
	ReachesStore bool
	DBSize       int64
	Lag          time.Duration
	Problem      string

	PendingSettings string // pending changes of settings that can only be applied before the first start
	SourceChanged   bool   // PendingSettings includes spec.bootstrap, which says how to reach the archive
	TLSPending      bool   // the certificates of spec.tls are not ready
	OldPod          bool   // its Pod does not mount the declared users, and would overwrite the root password
	Distrusts       bool   // its Pod holds the data in memory, and its CAs would reject the operator or new members

	Compared bool   // its Pod has reported the primary's configuration for the PromotionCheck
	Obstacle string // see PromotionCheck
	AuthOff  bool   // the primary has authentication disabled

	NeedsChecks   bool   // spec.standby was removed, so no command has checked the promotion
	AcceptsLoss   bool   // the manifest forces the promotion
	Ended         bool   // the primary has recently recorded that it stopped at the standby's point
	NewerTimeline string // a timeline with later writes that the standby lacks
}
