package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

// standbyWithoutBucket returns a standby in memory, with TLS, that has its copy and can get no other.
func standbyWithoutBucket(t *testing.T) *randomHistory {
	t.Helper()
	r := newRandomHistory(t, 1, features.Set{features.Standby, features.InMemory, features.TLS})
	r.createStandby(3)
	r.bucketAway = true
	return r
}

func TestStandbyThatWouldRejectTheOperatorWaitsForItsBucket(t *testing.T) {
	t.Parallel()
	r := standbyWithoutBucket(t)
	r.outliveCA()
	r.promote()
	r.within(10*time.Minute, never)
	if r.status().Promotion != nil || !strings.Contains(r.message(), "does not trust the certificates of the operator") {
		t.Fatalf("the promotion does not wait: %s: %s", r.reason(), r.message())
	}
	r.bucketAway = false
	r.awaitSpec()
}

func TestStandbyIsPromotedWithoutItsBucketWhileThePreviousCAIsValid(t *testing.T) {
	t.Parallel()
	r := standbyWithoutBucket(t)
	for len(r.status().TLS.Client.CAs) < 2 {
		r.jump(days(5).Duration)
		r.runTurns(20)
	}
	r.promote()
	r.awaitSpec()
}

// The controllers come back in any order, so the promotion may be the first thing that the operator sees.
func TestStandbyIsPromotedAfterItsCAsExpiredWithoutTheOperator(t *testing.T) {
	onDisk := features.Set{features.Standby, features.TLS}
	for _, set := range []features.Set{onDisk, append(onDisk, features.InMemory)} {
		for seed := 1; seed <= 2; seed++ {
			t.Run(fmt.Sprint(set, seed), func(t *testing.T) {
				t.Parallel()
				r := newRandomHistory(t, seed, set)
				r.createStandby(3)
				if seed%2 == 0 {
					r.change(func(s *clusterSpec) { s.TLS.Client = nil })
				}
				r.within(time.Minute, never)
				r.jump(days(100).Duration)
				r.eachTurn = r.tls.acceptExpiry
				r.promote()
				r.syncCache()
				r.runIfDue("cluster", demo)
				r.awaitSpec()
			})
		}
	}
}

func TestStandbyIsPatchedOnlyAfterItsPromotion(t *testing.T) {
	t.Parallel()
	r := newRandomHistory(t, 1, features.Set{features.Standby})
	r.version = oldPatch
	r.createStandby(3)
	r.change(func(s *clusterSpec) { s.UpdateStrategy.Patches = &v1alpha2.PatchSchedule{Schedule: "@every 48h"} })
	r.within(time.Minute, never)
	r.jump(days(3).Duration)
	r.within(time.Minute, never)
	r.promote()
	r.awaitPatch(isSettledAt(oldPatch))
	schedulePatches(r.world)
	reachPatchRun(r.world)
	r.awaitPatch(isPatched)
}
