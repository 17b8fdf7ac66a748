package plan

import (
	"fmt"
	"strings"
	"testing"
)

// TestWarningForAQuotaNearTheVolumeSize expects a warning if the quota of the database is more than 80 % of the volume.
func TestWarningForAQuotaNearTheVolumeSize(t *testing.T) {
	const gi = 1 << 30
	for _, tc := range []struct {
		name   string
		space  Space
		warned bool
	}{
		{"no quota", Space{0, gi}, false},
		{"no volume yet", Space{gi, 0}, false},
		{"a quota of 75 % of the volume", Space{gi * 3 / 4, gi}, false},
		{"a quota of 95 % of the volume", Space{gi / 100 * 95, gi}, true},
		{"a quota larger than the volume", Space{2 * gi, gi}, true},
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

func TestClusterWithNoSpaceAlarmIsNotAvailable(t *testing.T) {
	for name, tc := range map[string]struct {
		member string // state of the database of b: a key of words in scenario_test.go
		says   string
	}{
		"the message names the full member": {"database-full",
			"the database of b uses 2000 MiB of its quota of 2048 MiB; raise options.quotaBackendBytes"},
		"the message announces a defragmentation": {"database-fragmented", "of which 1900 MiB are free; the operator defragments it"},
		"the message says when the alarm ends":    {"database-fits", "disarms the alarm when every member responds and is below its quota"},
	} {
		t.Run(name, func(t *testing.T) {
			c := Cluster{Want: 2, ClusterID: 1, HasMemberList: true, Alarms: []Alarm{{ID: 2}}, Members: []Member{{Name: "a"}, {Name: "b"}}}
			for i := range c.Members {
				words["well"](&c.Members[i])
				words["database-fits"](&c.Members[i])
			}
			words[tc.member](&c.Members[1])
			if got := Available(c); got.Holds || got.Reason != "NoSpaceAlarm" || !strings.Contains(got.Message, tc.says) {
				t.Errorf("got %+v", got)
			}
		})
	}
}

// TestNoAutomaticDefragmentationWithTooLittleRoom has a full database of 8000 MiB. The operator defragments it only if the volume has room
// for a copy of the data beside the database and the log. Otherwise it names the remedy.
func TestNoAutomaticDefragmentationWithTooLittleRoom(t *testing.T) {
	const mib = 1 << 20
	for name, change := range map[string]func(*Cluster){
		"the operator frees the space once at most 616 MiB are in use": func(c *Cluster) {
			c.Members[0].DBInUse, c.Space.Volume = 1000*mib, 9000*mib
		},
		"removing data is not enough": func(c *Cluster) { c.Space.Volume = 8200 * mib },
	} {
		m := Member{Name: "a", DBSize: 8000 * mib, DBInUse: 3000 * mib, Quota: 8192 * mib}
		c := Cluster{Want: 1, ClusterID: 1, HasMemberList: true, Alarms: []Alarm{{ID: 1}}, Members: []Member{m}}
		words["well"](&c.Members[0])
		change(&c)
		if d := Next(c); d.Step == (Defragment{c.Members[0].Ref()}) {
			t.Errorf("%s: got %+v", name, d)
		}
		if got := Available(c).Message; !strings.Contains(got, name) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// TestOldEtcdIsDefragmentedIfAnyMemberReportsFreeSpace has full databases after a compaction. Only the member that got the request to
// compact reports the freed space. Before 3.5.20, the others cannot be made to report it (see usedSpace), so its number counts for all.
func TestOldEtcdIsDefragmentedIfAnyMemberReportsFreeSpace(t *testing.T) {
	for version, begins := range map[string]bool{"3.5.11": true, "3.5.19": true, "3.5.20": false, "3.6.17": false} {
		c := Cluster{Want: 3, ClusterID: 1, HasMemberList: true, Alarms: []Alarm{{ID: 1}},
			Members: []Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
		c.History = History{Revision: 9, PlannedRevision: 9, Compacted: true, Since: countingTimeout}
		for i := range c.Members {
			words["well"](&c.Members[i])
			words["database-full"](&c.Members[i])
			c.Versions.Members = append(c.Versions.Members, MemberVersion{Name: c.Members[i].Name, Given: version, Runs: version})
		}
		words["database-fragmented"](&c.Members[0])
		if d := Next(c); (d.Rule == "defragment") != begins {
			t.Errorf("etcd %s: got %s: %s", version, d.Rule, d.Message)
		}
	}
}

// The default volume has 1 GiB, and the quota is half of it. A user has deleted two thirds of a full database.
func TestAFullDatabaseOfTheDefaultSizeIsDefragmented(t *testing.T) {
	c := Cluster{Want: 1, ClusterID: 1, HasMemberList: true, Alarms: []Alarm{{ID: 1}}, Space: Space{Quota: 512 << 20, Volume: 1 << 30},
		Members: []Member{{Name: "a", DBSize: 512 << 20, DBInUse: 170 << 20, Quota: 512 << 20, CanShortenWAL: true}}}
	m := &c.Members[0]
	words["well"](m)
	if d := Next(c); d.Rule == "defragment" || !needsRestart(Assess(Facts(c)).Members[0]) {
		t.Errorf("beside a long log, the copy has no room: %+v", d)
	}
	m.ShortWAL = true
	if d := Next(c); d.Rule != "defragment" || needsRestart(Assess(Facts(c)).Members[0]) {
		t.Errorf("with a short log: %+v", d)
	}
	m.RestartChanges, c.Space.Quota = "options", 600<<20
	if d := Next(c); d.Rule != "roll" {
		t.Errorf("with a larger quota in the spec: %+v", d)
	}
}
