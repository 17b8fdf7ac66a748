package plan

import (
	"testing"
	"time"
)

func TestPreviewCountsUnlessItsResultMayChange(t *testing.T) {
	for preview, want := range map[Preview]bool{
		{State: Reading, AgeAtRequest: time.Second}:                  true,
		{State: Reading, AgeAtRequest: time.Hour}:                    false,
		{State: Read, AgeAtRequest: time.Hour, MemberResponds: true}: true,
		{State: Read}: false,
		{State: Unreadable, MemberResponds: true}:                    false,
		{State: Unreadable, IsOtherConfirmed: true}:                  true,
		{State: Unreadable, IsOtherConfirmed: true, IsOfSpare: true}: false,
	} {
		if got := preview.IsCurrent(); got != want {
			t.Errorf("%+v: IsCurrent = %t", preview, got)
		}
	}
}
