package simulation

import (
	"strings"
	"testing"
	"time"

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
	if r.status().Promotion != nil || !strings.Contains(r.message(), "to trust the new CA") {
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
