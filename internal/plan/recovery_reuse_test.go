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

func TestPreparedCopyNeedsALostOriginalAndItsOwnConsent(t *testing.T) {
	for prepared, want := range map[PreparedCopy]bool{
		{Original: Read, HasMemberFailed: true}:                   false,
		{Original: Reading}:                                       false,
		{Original: Reading, HasMemberFailed: true}:                true,
		{Original: Unreadable}:                                    true,
		{Original: Unreadable, IsRequested: true}:                 false,
		{Original: Reading, IsRequested: true, IsConfirmed: true}: true,
	} {
		if got := prepared.IsSource(); got != want {
			t.Errorf("%+v: IsSource = %t", prepared, got)
		}
	}
}
