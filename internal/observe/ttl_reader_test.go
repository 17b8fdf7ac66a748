package observe

import (
	"testing"
	"time"

	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	testingclock "k8s.io/utils/clock/testing"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestAnAnswerIsUsedAgainUntilItIsOldOrALiveObservationReplacesIt(t *testing.T) {
	api, clock := kubetest.NewClient(), testingclock.NewFakeClock(time.Time{})
	o := &Observer{APIReader: api, Recent: cache.NewExpiringWithClock(clock)}
	expect := func(apiReader bool, want class) {
		t.Helper()
		if got := readClass(t.Context(), o.unwatchedReader(apiReader), "fast"); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	fast := &storagev1.StorageClass{Name: "fast", AllowVolumeExpansion: new(true)}
	expect(false, classGone)
	kubetest.Must(t, api.Create(t.Context(), fast))
	expect(false, classGone)
	expect(true, classExpands)
	kubetest.Must(t, api.Delete(t.Context(), fast))
	expect(false, classExpands)
	clock.Step(recentLifetime)
	expect(false, classGone)
}
