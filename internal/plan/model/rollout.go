package model

import "time"

// Rollout is the state of applying new settings to the members. A template is a set of settings. The recorded template is the last known
// good one, which all members have run with. The target is the template that members get now: the spec's, or the recorded one if the spec's
// was refused or has failed.
type Rollout struct {
	HasRecord          bool   // status records a template
	IsUntested         bool   // the target is not the recorded template
	ChangesPlacement   bool   // the target changes on which nodes members can run
	MightExhaustMemory bool   // the target has less memory, or may need more
	Unrecorded         bool   // all members have the same template, and it is not recorded yet
	OnDelete           bool   // updateStrategy: members get new settings when a user deletes their Pods
	FailureMessage     string // the member that failed with the template of the spec, and how; empty if none has
	WillRetry          bool   // the operator retries that template by itself
	RetryDue           bool   // it is time to retry
	RetryAddsMember    bool   // only a new member can have that template
}

// StartTimeout is how long a new member may wait for its process to start, for example while its image is pulled.
const StartTimeout = 10 * time.Minute

// startRate is how fast a starting member reads its database at least, in bytes per second: a third of the usual 20 MB/s.
const startRate = 20_000_000 / 3

// UnreadyTimeout is how long a member may be unready, in addition to the time to read its database.
const UnreadyTimeout = 2 * time.Minute

// LastingFailureTimeout is how long a member may be unready with a new template if its failure is permanent. Otherwise
// UnreadyTimeout applies, plus the time to read the database at startRate.
const LastingFailureTimeout = 30 * time.Second

// IsTooLong reports whether a member that is unready for this time will not become ready by itself.
func (c Cluster) IsTooLong(unready time.Duration) bool {
	return unready >= UnreadyTimeout+c.ReadTime()
}

// ReadTime is how long a starting member may need to read its database.
func (c Cluster) ReadTime() time.Duration { return TimeToRead(c.DBSize) }

// TimeToRead is how long a starting member may need to read a database of this size.
func TimeToRead(bytes int64) time.Duration { return time.Duration(bytes/startRate) * time.Second }

// New settings reach a member in three stages:
//  1. NeedsRestart: its EtcdMember lacks them. The step UpdateMember writes them there.
//  2. NeedsPodRecreation: its EtcdMember has them, but its Pod does not. It stays here with OnDelete, or while a certificate is missing.
//  3. IsPodRecreationDue: the member controller is about to recreate the Pod.

// NeedsRestart reports whether m must restart to get its desired settings.
func NeedsRestart(m Member) bool { return m.RestartChanges != "" && !m.Leaving() }

// IsRestartImminent reports whether the operator is about to restart the Pod or the container of m.
func IsRestartImminent(m Member) bool { return IsPodRecreationDue(m) || m.Container.EndsSoon() }

// IsPodRecreationDue reports whether the operator is about to restart m with new settings. A running member whose certificate was deleted
// does not count, because it keeps its Pod until it has a new certificate. That may take until the other members have restarted to trust
// the CA of that certificate.
func IsPodRecreationDue(m Member) bool {
	return NeedsPodRecreation(m) && !m.OnDelete && (!m.LacksCertificate || m.Stopping())
}

// NeedsPodRecreation reports whether the Pod of m is older than the settings in its EtcdMember, and a new Pod would apply them.
func NeedsPodRecreation(m Member) bool {
	return m.PodOutdated && !m.CannotRestart && !m.Leaving() && !m.Stopped()
}

// AwaitsPodDeletion reports whether m gets its new settings when a user deletes its Pod.
func AwaitsPodDeletion(m Member) bool { return NeedsPodRecreation(m) && m.OnDelete }

// NeedsReplacement reports whether m lacks settings that only a new member can have.
func NeedsReplacement(m Member) bool { return m.ReplacementChanges != "" && !m.Leaving() }

// MayReplaceForSettings reports whether the operator may replace m by a new member to apply settings. With the update
// strategy OnDelete, a user decides that, except for settings that override OnDelete and that a restart cannot apply.
func (c Cluster) MayReplaceForSettings(m Member) bool {
	return NeedsReplacement(m) && (!c.Rollout.OnDelete || (m.OverridesOnDelete && m.RestartChanges == ""))
}

// NeedsRoll reports whether m needs a restart, or another peer URL, and will not be replaced anyway.
func (c Cluster) NeedsRoll(m Member) bool {
	return !c.MayReplaceForSettings(m) && (NeedsRestart(m) || (HasListedPeerURL(m) && m.ConfiguredPeerURL != m.WantedPeerURL))
}
