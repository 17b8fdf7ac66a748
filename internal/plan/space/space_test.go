package space

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// TestWarningForAQuotaNearTheVolumeSize expects a warning if the quota of the database is more than 80 % of the volume.
func TestWarningForAQuotaNearTheVolumeSize(t *testing.T) {
	const gi = 1 << 30
	for _, tc := range []struct {
		name   string
		space  model.Space
		warned bool
	}{
		{"no quota", model.Space{Quota: 0, Volume: gi}, false},
		{"no volume yet", model.Space{Quota: gi, Volume: 0}, false},
		{"a quota of 75 % of the volume", model.Space{Quota: gi * 3 / 4, Volume: gi}, false},
		{"a quota of 95 % of the volume", model.Space{Quota: gi / 100 * 95, Volume: gi}, true},
		{"a quota larger than the volume", model.Space{Quota: 2 * gi, Volume: gi}, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := QuotaNearVolumeSize(tc.space); got.Holds != tc.warned {
				t.Errorf("got %+v", got)
			}
		})
	}
}

// TestTheSuggestedQuotaIsSufficient sets the quota to the size of the database, which is too small unless the database is empty. The quota
// that the message then suggests has to be accepted.
func TestTheSuggestedQuotaIsSufficient(t *testing.T) {
	for _, database := range []int64{0, 1, 89, 90, 4 << 20, 5<<30 + 7} {
		tooSmall := QuotaBelowDatabase(database, database)
		var suggested int64
		if _, text, found := strings.Cut(tooSmall.Message, "at least "); found {
			if _, err := fmt.Sscanf(text, "%d", &suggested); err != nil {
				t.Fatal(err)
			}
		}
		if tooSmall.Holds != (database > 0) || tooSmall.Holds && QuotaBelowDatabase(suggested, database).Holds {
			t.Errorf("%d bytes: %+v", database, tooSmall)
		}
	}
}
