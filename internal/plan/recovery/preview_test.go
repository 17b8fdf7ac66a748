package recovery

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestPreviewCountsUnlessItsResultMayChange(t *testing.T) {
	for preview, want := range map[Preview]bool{
		{State: model.Reading, AgeAtRequest: time.Second}:                  true,
		{State: model.Reading, AgeAtRequest: time.Hour}:                    false,
		{State: model.Read, AgeAtRequest: time.Hour, MemberResponds: true}: true,
		{State: model.Read}:                                                false,
		{State: model.Unreadable, MemberResponds: true}:                    false,
		{State: model.Unreadable, IsOtherConfirmed: true}:                  true,
		{State: model.Unreadable, IsOtherConfirmed: true, IsOfSpare: true}: false,
	} {
		if got := preview.IsCurrent(); got != want {
			t.Errorf("%+v: IsCurrent = %t", preview, got)
		}
	}
}
