package plan

import (
	"fmt"
	"slices"
	"time"
)

// RecoveryPhase is the progress of a recovery, with the same values as in package v1alpha2.
type RecoveryPhase string

// The phases, in their order.
const (
	RecoveryChecking  RecoveryPhase = "Checking"
	RecoveryStopping  RecoveryPhase = "Stopping"
	RecoveryReplacing RecoveryPhase = "Replacing"
	RecoveryForming   RecoveryPhase = "Forming"
	RecoveryGrowing   RecoveryPhase = "Growing"
	RecoveryComplete  RecoveryPhase = "Complete"
	RecoveryFailed    RecoveryPhase = "Failed"
)

// Recovery is everything that decides about a recovery: all members stop, and the cluster forms again from one copy of its data.
//
// For example, two of three members have lost their disks. A person agrees to a recovery from the third one. That member stops, a Pod reads
// the end of its log, its volume is set aside, and a new member starts with a copy of the data. Then the cluster grows to three members.
type Recovery struct {
	Phase     RecoveryPhase // of the last recovery, as recorded in status; empty if there was none
	Requested bool          // the spec permits a recovery that has not begun
	AfterLoss bool          // this permission counts only while the quorum is lost
	Force     bool          // the permission also counts if the quorum could come back, or if not all data can be read
	NamesData bool          // spec.recovery names the snapshot or the volumes to recover from
	NodesOff  []string      // nodes that a person knows to be switched off
	Sources   []DataSource  // copies of the data that can be used
	Readers   []string      // Pods that read or have read one of the Sources
	Agreed    string        // name of the copy that a person has agreed to recover from; empty if none was known then
}

// ReadingState is how far the operator has read a copy of the data.
type ReadingState int

// The states of reading.
const (
	NotRead    ReadingState = iota
	Reading                 // a Pod is reading it
	Read                    // it can be used
	Unreadable              // it cannot be used
	Outdated                // it was read before the recovery began, when a member could still write to it
)

// DataSource is a copy of the data: the volume of a member, or a snapshot.
type DataSource struct {
	Name        string // of the PersistentVolumeClaim or the snapshot
	Reader      string // Pod that reads or has read it; empty if there is none
	InUse       bool   // a member may still write to it
	State       ReadingState
	Why         string // why it cannot be used, or what reading it waits for
	Revision    int64  // its newest revision, or a little more
	ClusterID   string // of its log
	Term, Index uint64 // of the last entry in its log; 0 for a snapshot
}

// isNewerThan compares two copies. Logs of the same cluster are compared as in a Raft election: by the term and index of the last entry.
// Otherwise the revision decides, because a snapshot has no log, and terms begin again after a recovery. A snapshot can be newer than the
// log of a member that was down for long.
func (s DataSource) isNewerThan(other DataSource) bool {
	switch isLog, otherIsLog := s.Index > 0, other.Index > 0; {
	case isLog != otherIsLog:
		return s.Revision > other.Revision || s.Revision == other.Revision && isLog
	case s.ClusterID != other.ClusterID:
		return s.Revision > other.Revision
	case s.Term != other.Term:
		return s.Term > other.Term
	case s.Index != other.Index:
		return s.Index > other.Index
	}
	return s.Revision > other.Revision
}

// NewestData returns the newest of the copies that were read and can be used.
func (r Recovery) NewestData() (newest DataSource, ok bool) {
	for _, s := range r.Sources {
		if s.State == Read && (!ok || s.isNewerThan(newest)) {
			newest, ok = s, true
		}
	}
	return newest, ok
}

// HasStopped reports whether a recovery has begun to stop the members, and the cluster does not serve again yet.
func (r Recovery) HasStopped() bool {
	return r.Phase == RecoveryStopping || r.Phase == RecoveryReplacing || r.Phase == RecoveryForming
}

// readingTimeout is how long a forced recovery waits for a copy of the data that may be newer than the others.
const readingTimeout = time.Minute

const reasonRecovering = "Recovering"

// recoverCluster carries out a recovery until the cluster can form again. It comes before all rules for a working cluster, because from the
// moment when the members stop, nothing but the copies of the data counts.
func recoverCluster(c Cluster) (Decision, bool) {
	switch r := c.Recovery; {
	case r.Requested && RecoveryObstacle(c) == "":
		return beginRecovery(c)
	case r.Phase == RecoveryChecking:
		return checkRequestedData(c)
	case r.Phase == RecoveryStopping:
		return chooseData(c)
	case r.Phase == RecoveryReplacing:
		return replaceAllMembers(c)
	case r.Phase == RecoveryForming && !c.isFormed():
		return startOver(c)
	case len(r.Readers) > 0 && !c.IsQuorumGone():
		return takeStep(EndReading{r.Readers[0]}, reasonRecovering, "deleting a Pod that has read a copy of the data")
	}
	return noDecision()
}

// RecoveryObstacle returns why the requested recovery must not begin, or an empty string. While a majority of the voters still has its data
// (IsQuorumGone is false), the quorum can come back with the newest data. A recovery from a loss of quorum then needs force.
func RecoveryObstacle(c Cluster) string {
	switch r := c.Recovery; {
	case c.Want == 0:
		return "the cluster is paused: set replicas above 0 first"
	case !r.AfterLoss && !r.Force && c.mayMissNewestData():
		return "it names volumes of members, and not all of them can be read: repair the members first"
	case !r.AfterLoss:
		return ""
	case !c.HasLostQuorum() && !c.IsQuorumGone():
		return "the cluster has not lost its quorum"
	case !c.IsQuorumGone() && !r.Force:
		return "enough members have their data, and the cluster serves again once they start"
	case len(r.Sources) == 0:
		return "no volume with data is left, and the cluster has no snapshot"
	}
	return ""
}

// mayMissNewestData reports whether the request names volumes of members while the quorum is lost, but could come back. Members that are
// only down may then have newer data than the named volumes.
func (c Cluster) mayMissNewestData() bool {
	return c.HasLostQuorum() && !c.IsQuorumGone() && slices.ContainsFunc(c.Recovery.Sources, func(s DataSource) bool { return s.InUse })
}

func beginRecovery(c Cluster) (Decision, bool) {
	if c.Recovery.NamesData && !c.Recovery.HasStopped() {
		return takeStep(BeginRecovery{RecoveryChecking}, reasonRecovering, "checking the data that spec.recovery names, before any member stops")
	}
	return stopForRecovery(BeginRecovery{RecoveryStopping})
}

func stopForRecovery(s Step) (Decision, bool) {
	d, ok := takeStep(s, reasonRecovering, "stopping all members, to form the cluster again from one copy of its data")
	d.CausesOutage = true
	return d, ok
}

// checkRequestedData reads the requested data while the cluster goes on. Otherwise a damaged snapshot would be noticed only when nothing
// serves any more. A volume that a member uses is read once that member has stopped.
func checkRequestedData(c Cluster) (Decision, bool) {
	// A volume in use can be known to be unusable already: if it was deleted, it disappears as soon as its member stops.
	if i := slices.IndexFunc(c.Recovery.Sources, func(s DataSource) bool { return s.InUse && s.State == Unreadable }); i >= 0 {
		return failRecovery(c.Recovery.Sources[i].Name + ": " + c.Recovery.Sources[i].Why)
	}
	var unread *DataSource
	why := "it does not exist"
	for _, s := range c.Recovery.Sources {
		switch {
		case s.State == Read && s.InUse:
			return takeStep(EndReading{s.Reader}, reasonRecovering, "reading "+s.Name+" again, once its member has stopped")
		case s.State == Read, s.InUse:
			return stopForRecovery(RecordRecovery{Phase: RecoveryStopping})
		case s.State == Unreadable:
			why = s.Name + ": " + s.Why
		case unread == nil:
			unread = &s
		}
	}
	if unread == nil {
		return failRecovery(why)
	}
	return readSource(c, *unread)
}

func failRecovery(why string) (Decision, bool) {
	return takeStep(RecordRecovery{RecoveryFailed, why}, "RecoveryFailed",
		"not recovering the cluster, because the requested data cannot be used: "+why)
}

// readSource lets a Pod read a copy of the data. It has no decision while the Pod is working.
func readSource(c Cluster, s DataSource) (Decision, bool) {
	reason := reasonRecovering
	if c.Recovery.Phase != RecoveryChecking && !c.Recovery.HasStopped() {
		reason = "QuorumLost"
	}
	switch {
	case s.State == NotRead && !c.wasRefused(ReadData{s.Name}):
		return takeStep(ReadData{s.Name}, reason, "reading "+s.Name+" for a recovery, without changing it")
	case s.State == Outdated:
		return takeStep(EndReading{s.Reader}, reason, "reading "+s.Name+" again, now that its member has stopped")
	}
	return noDecision()
}

// readRemains reads the volumes that are left after a permanent loss of quorum, so that people see what a recovery can save.
func readRemains(c Cluster) (Decision, bool) {
	if !c.IsQuorumGone() {
		return noDecision()
	}
	for _, s := range c.Recovery.Sources {
		if d, ok := readSource(c, s); ok {
			return d, ok
		}
	}
	return noDecision()
}

// chooseData waits until no member runs any more, and then chooses the newest data.
func chooseData(c Cluster) (Decision, bool) {
	if d, ok := stopMembers(c); ok {
		d.Reason, d.Message = reasonRecovering, "recovering the cluster: "+d.Message+stopObstacle(c)
		return d, ok
	}
	problems := ""
	for _, s := range c.Recovery.Sources {
		if d, ok := readSource(c, s); ok {
			return d, ok
		}
		if s.State == Unreadable {
			problems += "; " + s.Name + ": " + s.Why
		}
	}
	newest, ok := c.Recovery.NewestData()
	if d, ok := awaitReading(c, newest); ok {
		return d, ok
	}
	if !ok {
		return stall("NoUsableData", "all members are stopped, and no copy of the data can be used"+problems+
			"; choose a snapshot with kubectl etcd restore --in-place")
	}
	isAgreedLost := func(s DataSource) bool { return s.Name == c.Recovery.Agreed && s.State == Unreadable }
	if !c.Recovery.Force && slices.ContainsFunc(c.Recovery.Sources, isAgreedLost) {
		return stall("NoUsableData", fmt.Sprintf("all members are stopped, and the data for this recovery cannot be used%s; to recover from %s "+
			"instead, which may be older, use kubectl etcd recover --yes --force", problems, newest.Name))
	}
	return takeStep(ChooseData{newest.Name}, reasonRecovering, "recovering the cluster from "+newest.Name+", which has the newest data")
}

// awaitReading waits for a copy that is being read, because it may have newer data than the newest of the others. With force, it waits only
// for a while.
func awaitReading(c Cluster, newest DataSource) (Decision, bool) {
	i := slices.IndexFunc(c.Recovery.Sources, func(s DataSource) bool { return s.State == Reading })
	isLate := newest.Name != "" && c.SinceLastStep >= readingTimeout
	if i < 0 || isLate && c.Recovery.Force {
		return noDecision()
	}
	message := "recovering the cluster: reading " + c.Recovery.Sources[i].Name + c.Recovery.Sources[i].Why
	if isLate {
		message += "; it may have newer data than " + newest.Name + "; to go on without it, use kubectl etcd recover --yes --force"
	}
	return waitFor(reasonRecovering, message, retryDelay)
}

// stopObstacle says why a member still runs, and what to do about it. It returns an empty string if nothing is known.
func stopObstacle(c Cluster) string {
	for _, m := range c.Members {
		switch {
		case m.Stopped:
		case m.LossReason == reasonNodeLost, m.LossReason == "NodeDown":
			return fmt.Sprintf("; %[1]s may still run on the node %[2]s, which does not respond: delete the node, taint it with "+
				"node.kubernetes.io/out-of-service, or, if you know that it is switched off, use kubectl etcd recover --yes --node-off %[2]s",
				m.Name, m.Place.Node)
		case m.LossReason == "VolumeTerminating":
			return fmt.Sprintf("; the volume of %[1]s was deleted, and its data is lost as soon as the Pod %[1]s stops: delete the Pod if you "+
				"do not need the data", m.Name)
		}
	}
	return ""
}

// startOver goes back to the phase Replacing if the first new member has lost its copy of the data before the cluster has formed. That
// loses no write, because no client has had access yet.
func startOver(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return c.RemainsOf(m) == Gone && !m.RemovalConfirmed })
	if !ok || c.ObservedID != 0 {
		return noDecision()
	}
	return takeStep(RecordRecovery{Phase: RecoveryReplacing}, reasonRecovering,
		fmt.Sprintf("copying the data again, because %s has lost its copy (%s)", m.Name, m.Problem))
}

// replaceAllMembers retires all previous members and sets their volumes aside, which keeps their data. Then it gives the cluster a new
// identity, so that it forms again.
func replaceAllMembers(c Cluster) (Decision, bool) {
	if len(c.Recovery.Readers) > 0 {
		return takeStep(EndReading{c.Recovery.Readers[0]}, reasonRecovering, "deleting a Pod that has read a copy of the data")
	}
	if m, ok := c.firstMember(func(m Member) bool { return !m.RemovalConfirmed }); ok {
		return takeStep(RetireMember{m.Name}, reasonRecovering, "setting the volume of "+m.Name+" aside")
	}
	if len(c.Orphans) > 0 {
		return takeStep(SetAside{c.Orphans[0].Volume}, reasonRecovering, "setting the volume "+c.Orphans[0].Volume+" aside")
	}
	if d, ok := forgetRemoved(c); ok {
		return d, ok
	}
	if c.countPresent() > 0 {
		return waitFor(reasonRecovering, "recovering the cluster: waiting until the previous members are gone: "+memberNames(c.Members),
			retryDelay)
	}
	return takeStep(FormAgain{}, reasonRecovering, "naming the new member that starts with the recovered data; the others join it later")
}
