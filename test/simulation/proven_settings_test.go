package simulation

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func (x *mixed) expectWithin(limit time.Duration, what string, done func() bool) {
	x.t.Helper()
	if _, ok := x.within(limit, done); !ok {
		x.t.Fatalf("%s: not within %s: %s", what, limit, x.summary())
	}
}

// runOutOfMemory kills the first members at their limit of 512Mi.
func (x *mixed) runOutOfMemory(members int) {
	x.needMemory("700Mi", x.stayingVoters()[:members]...)
	x.runTurns(20)
}

func TestMemoryThatIsStillTooLittleIsNotRolledBack(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.startThree(autoscaled)
	x.runOutOfMemory(3)
	x.sizes.recommend("InPlaceOrRecreate", "615Mi")
	x.within(4*time.Minute, never)
	if x.sizes.countWith("615Mi") != 3 {
		t.Fatal(x.summary())
	}
	x.sizes.recommend("InPlaceOrRecreate", "768Mi")
	x.expectWithin(3*time.Minute, "the cluster is ready", x.ready)
}

func TestMembersGetMemoryWhateverElseIsOpen(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(*mixed){
		"a rollout without a turn": func(x *mixed) { x.fleetBusy = true; x.setPullSecret("new") },
		"an upgrade without its snapshot": func(x *mixed) {
			x.canSave = never
			changeVersionWithSchedule("3.7.3")(x.world)
		},
		"a rollback": func(x *mixed) {
			x.kubelet.crashingVersion = "3.6.17"
			x.setVersion("3.6.17")
			x.expectWithin(10*time.Minute, "the version is rolled back", func() bool { return x.reason() == "RolloutFailed" })
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSequence(t, networkDisks)
			x.startThree(autoscaled)
			open(x)
			x.runTurns(60)
			hadFailed := intent.FailedRollout(x.cluster()) != nil
			x.runOutOfMemory(3)
			x.sizes.recommend("InPlaceOrRecreate", "1Gi")
			x.expectWithin(3*time.Minute, "all members serve", x.threeServe)
			if hasFailed := intent.FailedRollout(x.cluster()) != nil; hasFailed != hadFailed {
				t.Errorf("the other change counts as failed: %t: %s", hasFailed, x.summary())
			}
		})
	}
}

// Without that record, no later change could be rolled back: etcd cannot return to the version before.
func TestNewVersionIsRecordedWhileOneMemberKeepsMoreMemory(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalImmediate)
	x.startThree(autoscaled)
	x.change(func(s *clusterSpec) { s.Storage.StorageClassName = new("mistyped") })
	x.runTurns(60)
	x.runOutOfMemory(1)
	x.sizes.recommend("InPlaceOrRecreate", "1Gi")
	x.expectWithin(time.Hour, "the recommendation is withdrawn", func() bool { return x.cluster().Status.Autoscaling.Failure != "" })
	x.change(func(s *clusterSpec) { s.Storage.StorageClassName, s.Version = nil, "3.7.3" })
	x.expectWithin(10*time.Minute, "the version is recorded", func() bool { return x.cluster().Status.Template.Version == "3.7.3" })
	if n := x.sizes.countWith("1Gi"); n != 1 {
		t.Errorf("%d members have more memory: %s", n, x.summary())
	}
}

func TestChangeOfTheCAGoesOnAfterALackOfMemory(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.allowTLS()
	x.startThree(autoscaled, autoTLS)
	x.user.deleteSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
	x.runTurns(15)
	x.runOutOfMemory(1)
	x.sizes.recommend("InPlaceOrRecreate", "1Gi")
	x.expectWithin(5*time.Minute, "all members serve", x.threeServe)
}

func TestRollbackOfAVersionLeavesTheMemoryThatCameWithIt(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.startThree(autoscaled, func(s *clusterSpec) { s.VerticalAutoscaling = false })
	x.runOutOfMemory(1)
	x.kubelet.crashingVersion = "3.6.17"
	x.sizes.setMemory("1Gi", "1Gi")
	x.setVersion("3.6.17")
	x.expectWithin(10*time.Minute, "the version is rolled back", func() bool { return x.reason() == "RolloutFailed" && x.threeServe() })
}

func TestMembersGetTheMostMemoryThatALimitRangeAllows(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	most := corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("1Gi")}
	x.must(x.store.Create(t.Context(), &corev1.LimitRange{
		Namespace: namespace, Name: "most",
		Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{Type: corev1.LimitTypeContainer, Max: most}}},
	}))
	x.validate = limitMemory("1Gi")
	x.startThree(autoscaled)
	x.runOutOfMemory(3)
	x.sizes.recommend("InPlaceOrRecreate", "4Gi")
	x.expectWithin(3*time.Minute, "all members serve", x.threeServe)
}

func TestMemberReturnsToLessMemoryIfAQuotaRefusesMore(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.validate = limitMemory("1Gi")
	x.startThree(autoscaled)
	x.runOutOfMemory(1)
	x.sizes.recommend("InPlaceOrRecreate", "4Gi")
	x.expectWithin(3*time.Minute, "it gets more", func() bool { return x.countAsking("4Gi") > 0 })
	x.needMemory("1Mi")
	x.expectWithin(3*time.Minute, "the cluster is ready", x.ready)
}

func (x *mixed) countAsking(memory string) (n int) {
	for _, m := range x.members() {
		if m.Spec.Resources.Requests.Memory().String() == memory {
			n++
		}
	}
	return n
}

func TestMembersInMemoryGetMoreInTheirPods(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.startThree(autoscaled, func(s *clusterSpec) {
		s.Storage = v1alpha2.StorageSpec{Medium: v1alpha2.StorageMediumMemory, Size: apiresource.MustParse("256Mi")}
	})
	x.runOutOfMemory(3)
	x.sizes.recommend("InPlaceOrRecreate", "1Gi")
	x.expectWithin(5*time.Minute, "the cluster is ready", func() bool { return x.threeServe() && x.ready() })
	x.verify()
}

func TestSuccessorGetsTheSettingsThatLetItStart(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*mixed){
		"a quota refuses an untried recommendation": func(x *mixed) {
			x.validate = limitMemory("2Gi")
			x.sizes.recommend("Initial", "4Gi")
			x.expectWithin(3*time.Minute, "it is taken", func() bool { return x.countAsking("4Gi") == 3 })
		},
		"a quota refuses the former settings": func(x *mixed) {
			x.validate = limitMemory("256Mi")
			x.sizes.setMemory("256Mi", "256Mi")
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSequence(t, networkDisks)
			x.startThree(autoscaled)
			x.fleetBusy = true
			prepare(x)
			for _, m := range x.stayingVoters()[:2] {
				x.loseVolumeOf(m)
			}
			x.waitFor("a recovery is offered", x.acceptLoss)
			x.expectWithin(6*time.Minute, "all members serve", x.threeServe)
		})
	}
}

func TestRepairBeginsNoRollout(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.limitRollouts(true)
	x.setPullSecret("new")
	x.runTurns(60)
	x.loseVolumeOf(x.follower())
	x.runTurns(20)
	x.expectWithin(5*time.Minute, "the rollout waits again", func() bool { return x.threeServe() && x.reason() == "AwaitingTurn" })
}

func TestRepairEndsDespiteAMistypedStorageClass(t *testing.T) {
	t.Parallel()
	for name, waits := range map[string]bool{"before the rollout": true, "during the rollout": false} {
		t.Run(name, func(t *testing.T) {
			x := newSequence(t, zonalFirstConsumer)
			x.startThree()
			x.limitRollouts(waits)
			x.change(func(s *clusterSpec) { s.Storage.StorageClassName = new("mistyped") })
			x.runTurns(60)
			x.loseVolumeOf(x.follower())
			x.runTurns(20)
			x.expectWithin(5*time.Minute, "all members serve", x.threeServe)
		})
	}
}

func TestRepairUsesNewSettingsIfTheFormerOnesFail(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.limitRollouts(true)
	x.validate = func(o client.Object) error {
		if _, isPVC := o.(*corev1.PersistentVolumeClaim); isPVC {
			return kubetest.Forbidden("persistentvolumeclaims", "no more disks")
		}
		return nil
	}
	x.change(func(s *clusterSpec) { s.Storage.Medium = v1alpha2.StorageMediumMemory })
	x.loseVolumeOf(x.follower())
	x.runTurns(20)
	x.expectWithin(5*time.Minute, "all members serve", x.threeServe)
}

func TestUsedSpareIsRenewedWhileAnUpgradeWaits(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.addSpare()
	x.canSave = never
	changeVersionWithSchedule("3.7.3")(x.world)
	x.runTurns(100)
	x.loseVolumeOf(x.follower())
	x.waitFor("the spare is used", func() bool { return !x.hasSpareCondition() })
	x.expectWithin(10*time.Minute, "there is a new spare", x.hasSpareCondition)
}

// Voters that are cut off look as if they hang at their limit.
func TestNetworkOutageLeavesAMajorityWithoutMemoryThatNoNodeHas(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		replicas     int32
		isRolledBack bool
	}{
		"one member after a rollback":    {1, true},
		"two members after a rollback":   {2, true},
		"three members after a rollback": {3, true},
		"three members before a trial":   {3, false},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSequence(t, networkDisks)
			x.kubelet.resize = nil
			x.startThree(autoscaled, func(s *clusterSpec) { s.VerticalAutoscaling = false })
			x.change(func(s *clusterSpec) { s.Replicas = &test.replicas })
			allServe := func() bool { return x.countServing() == int(test.replicas) }
			x.expectWithin(10*time.Minute, "the cluster has its size", func() bool { return allServe() && x.reason() == "AsDesired" })
			x.sizes.setMemory("2Ti", "2Ti")
			if test.isRolledBack {
				x.expectWithin(10*time.Minute, "the memory is rolled back", func() bool { return x.reason() == "RolloutFailed" && allServe() })
			}
			x.cutOffAllFor(150 * time.Second)
			x.expectWithin(20*time.Second, "a majority serves", func() bool { return x.countServing() > int(test.replicas)/2 })
		})
	}
}

func (x *mixed) cutOffAllFor(outage time.Duration) {
	members := x.members()
	for i := range members {
		x.isolate(&members[i])
		x.etcd.Hide(observe.ClientURL(&members[i]), true)
	}
	x.within(outage, never)
	x.healNetwork(nil)
	for i := range members {
		x.etcd.Hide(observe.ClientURL(&members[i]), false)
	}
}

func TestRefusedStorageClassHoldsUpNoRepair(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.validate = func(o client.Object) error {
		if claim, is := o.(*corev1.PersistentVolumeClaim); is && ptr.Deref(claim.Spec.StorageClassName, "") == "costly" {
			return kubetest.Forbidden("persistentvolumeclaims", "no disks of this class")
		}
		return nil
	}
	x.change(func(s *clusterSpec) { s.Storage.StorageClassName = new("costly") })
	x.expectWithin(3*time.Minute, "the class is rolled back", func() bool { return x.reason() == "RolloutFailed" && len(x.members()) == 3 })
	x.loseVolumeOf(x.follower())
	x.runTurns(20)
	x.expectWithin(3*time.Minute, "all members serve", x.threeServe)
}

// A voter can restart with the new version, but it keeps its volume. So it has neither the former settings nor all of the new ones.
func TestVersionIsRolledBackBesideANewStorageClass(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.startThree(func(s *clusterSpec) { s.UpdateStrategy.Type = v1alpha2.UpdateOnDelete })
	x.kubelet.crashingVersion = crashingVersion
	x.change(func(s *clusterSpec) { s.Version, s.Storage.StorageClassName = crashingVersion, new("other") })
	x.waitFor("all members wait for their deletion", func() bool { return x.countAtVersion(crashingVersion) == 3 })
	x.deletePod(x.follower())
	x.expectWithin(repairBound, "the version is rolled back", func() bool { return x.reason() == "RolloutFailed" && x.threeServe() })
}

func TestMembersGetCorrectedMemoryWithoutADetour(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.startThree(autoscaled, func(s *clusterSpec) { s.VerticalAutoscaling = false })
	x.change(func(s *clusterSpec) { s.Options = &v1alpha2.EtcdOptions{AutoCompactionRetention: invalidRetention} })
	x.fleetBusy = true
	x.runOutOfMemory(3)
	x.sizes.setMemory("2Ti", "2Ti")
	x.expectWithin(time.Minute, "members have too much", func() bool { return strings.Count(x.message(), "Insufficient memory") == 3 })
	x.sizes.setMemory("768Mi", "768Mi")
	x.expectWithin(20*time.Second, "all members serve", x.threeServe)
}

func TestSettingsWithoutANodeAreRolledBackSoonerWithoutAQuorum(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.kubelet.resize = nil
	x.startThree()
	x.sizes.setMemory("2Ti", "2Ti")
	x.waitFor("a member finds no node", func() bool { return x.countServing() == 2 })
	x.loseVolumeOf(x.cluster().Status.Leader)
	x.expectWithin(time.Minute, "a majority serves", func() bool { return x.countServing() >= 2 })
}
