// Package etcdtest contains the tests that every implementation of internal/etcd must pass.
//
// Run runs them with a given Harness. The tests of this package run them on etcdfake, and on real processes of every minor version that the
// operator supports. So etcdfake never accepts what etcd refuses. versions.go lists the differences between the versions.
package etcdtest

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

// Harness runs etcd members for one test. Its methods end the test if they fail.
type Harness interface {
	// Version returns the version of etcd that the members run.
	Version() string
	// Before returns an etcd version of the minor before Version, or "" if the operator does not support that minor.
	Before() string
	// Dialer returns a Dialer for the members.
	Dialer() etcd.Dialer
	// Peers returns a PeerReader for the URLs that MetricsAddress returns.
	Peers() etcd.PeerReader
	MetricsAddress(name string) string
	// Address returns the URLs that a member of this name can use. They are the same in each call.
	Address(name string) (peerURL, clientURL string)
	// Start starts a member and does not wait until it serves.
	Start(t testing.TB, args etcdfake.Args)
	// Exited returns how the last process of a member ended; nil while it runs.
	Exited(t testing.TB, name string) *etcdfake.Exit
	// Kill ends a member's process immediately.
	Kill(t testing.TB, name string)
	// End stops a member's process as a kubelet does, and waits for its end. The member has then written all its data to disk.
	End(t testing.TB, name string)
	// Freeze makes a member hang with open connections.
	Freeze(t testing.TB, name string)
	// Put writes the given number of keys through a member. It returns an error if etcd refuses a write.
	Put(t testing.TB, name string, keys int) error
	// AddUserWithoutPassword adds a user through a member, while authentication is off.
	AddUserWithoutPassword(t testing.TB, name, user string)
	// Compact compacts the key space up to a revision, through a member.
	Compact(t testing.TB, name string, revision int64)
	// Corrupt changes values in the database of a stopped member.
	Corrupt(t testing.TB, name string)
	// RaiseAlarm makes a member raise an alarm.
	RaiseAlarm(t testing.TB, name string, kind etcd.AlarmType)
	// Mute starts or stops dropping a member's answers. Afterwards its clients must connect again.
	Mute(t testing.TB, name string, on bool)
	// Pass waits, or moves the fake clock.
	Pass(d time.Duration)
}

// Run runs all scenarios in parallel. It calls start once for each, so that each scenario has its own Harness and members.
func Run(t *testing.T, start func(t *testing.T) Harness) {
	for _, scenario := range []struct {
		name string
		run  func(*testing.T, *cluster)
	}{
		{"initial members form the cluster that their URLs and token define", newCluster},
		{"a learner joins, catches up and becomes a voter", addingLearner},
		{"one dead voter of three is removed before its replacement is added", replacingDeadVoter},
		{"a learner cannot be added while two of five voters are dead", addingWithDeadVoters},
		{"without a quorum only local reads are answered", losingQuorum},
		{"an initial member can start later", lateInitialMember},
		{"hashes show whether members have the same data", comparingHashes},
		{"pages show whether members have the same data", comparingPages},
		{"members can be replaced while the alarm CORRUPT is raised", replacingCorruptMember},
		{"the leader reports which members it is connected to", connectedPeers},
		{"samples show how a member does", sampling},
		{"a member without the hash of a compaction rehashes its database", repeatedHashing},
		{"alarms are raised and disarmed separately", separateAlarms},
		{"a member whose data differs from its peers' does not start", checkingDataAtStart},
		{"the cluster version follows the members up, and down after a downgrade was enabled", upgradeAndDowngrade},
		{"users and roles can be changed while authentication is off", usersAndRoles},
		{"with authentication on, each call requires the documented right", rightsOfUsers},
		{"with authentication on, members restart, join and fail", loginsOfACluster},
		{"a single member accepts a learner immediately, and the member list shows the result of a call without an answer", singleMember},
	} {
		t.Run(scenario.name, func(t *testing.T) {
			t.Parallel()
			scenario.run(t, &cluster{h: start(t), token: "contract", args: map[string]etcdfake.Args{}})
		})
	}
}

// step runs a part of a scenario. If it fails, the scenario ends, because the following parts would fail too.
func step(t *testing.T, claim string, run func(t *testing.T)) {
	t.Helper()
	if !t.Run(claim, run) {
		t.FailNow()
	}
}
