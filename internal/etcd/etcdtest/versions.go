package etcdtest

import "strings"

// versionFeatures are the differences between 3.5, 3.6 and 3.7 that matter to the tests.
type versionFeatures struct {
	storageVersion bool // Status contains the storage version
	quota          bool // Status contains the quota
	namesCorrupt   bool // the alarm after a compaction names the member with other data
	separateAlarms bool // an alarm stops writes until it is disarmed, even if another one was disarmed
	statusOfAuth   bool // AuthStatus needs no credentials
}

func featuresOf(version string) versionFeatures {
	before36 := strings.HasPrefix(version, "3.5.")
	before37 := before36 || strings.HasPrefix(version, "3.6.")
	return versionFeatures{
		storageVersion: !before36, quota: !before36, namesCorrupt: !before36, separateAlarms: !before36, statusOfAuth: !before37,
	}
}
