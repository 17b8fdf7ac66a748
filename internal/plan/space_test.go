package plan

import (
	"fmt"
	"strings"
	"testing"
)

func TestWarningForAQuotaNearTheVolumeSize(t *testing.T) {
	const gi = 1 << 30
	for _, tc := range []struct {
		claim  string
		space  Space
		warned bool
	}{
		{"no quota", Space{0, gi}, false},
		{"no volume yet", Space{gi, 0}, false},
		{"three quarters", Space{gi * 3 / 4, gi}, false},
		{"95 %", Space{gi / 100 * 95, gi}, true},
		{"more than the volume", Space{2 * gi, gi}, true},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			if got := QuotaNearVolumeSize(tc.space); got.Holds != tc.warned {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestTheSuggestedQuotaIsSufficient(t *testing.T) {
	for _, database := range []int64{0, 1, 89, 90, 4 << 20, 5<<30 + 7} {
		held := QuotaBelowDatabase(database, database)
		var enough int64
		if _, text, found := strings.Cut(held.Message, "at least "); found {
			if _, err := fmt.Sscanf(text, "%d", &enough); err != nil {
				t.Fatal(err)
			}
		}
		if held.Holds != (database > 0) || held.Holds && QuotaBelowDatabase(enough, database).Holds {
			t.Errorf("%d bytes: %+v", database, held)
		}
	}
}

func TestClusterWithNoSpaceAlarmIsNotAvailable(t *testing.T) {
	for claim, tc := range map[string]struct {
		member string
		says   string
	}{
		"the message names the full member": {"database-full",
			"the database of b uses 2000 MiB of its quota of 2048 MiB; raise options.quotaBackendBytes"},
		"the message announces a defragmentation": {"database-fragmented", "of which 1900 MiB are free; the operator defragments it"},
		"the message says when the alarm ends":    {"database-fits", "disarms the alarm when every member answers and has room"},
	} {
		t.Run(claim, func(t *testing.T) {
			c := Cluster{Want: 2, ClusterID: 1, Listed: true, Alarms: []Alarm{{ID: 2}}, Members: []Member{{Name: "a"}, {Name: "b"}}}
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

func TestNoAutomaticDefragmentationWithTooMuchDataOrTooLittleRoom(t *testing.T) {
	const mib = 1 << 20
	for claim, change := range map[string]func(*Cluster){
		"too much data":         func(*Cluster) {},
		"no space for the copy": func(c *Cluster) { c.Members[0].DBInUse, c.Space.Volume = 1000*mib, 9000*mib },
	} {
		m := Member{Name: "a", DBSize: 8000 * mib, DBInUse: 3000 * mib, Quota: 8192 * mib}
		c := Cluster{Want: 1, ClusterID: 1, Listed: true, Alarms: []Alarm{{ID: 1}}, Members: []Member{m}}
		words["well"](&c.Members[0])
		change(&c)
		if d := Next(c); d.Step == (Defragment{c.Members[0].Ref()}) {
			t.Errorf("%s: got %+v", claim, d)
		}
		if got := Available(c).Message; !strings.Contains(got, "run kubectl exec a -- etcdctl defrag") {
			t.Errorf("%s: got %q", claim, got)
		}
	}
}

// TestOldEtcdIsDefragmentedIfAnyMemberReportsFreeSpace has full databases after a compaction. Only the member that got the request to
// compact reports the freed space. Before 3.5.20, the others cannot be made to report it (see usedSpace), so its number counts for all.
func TestOldEtcdIsDefragmentedIfAnyMemberReportsFreeSpace(t *testing.T) {
	for version, begins := range map[string]bool{"3.5.11": true, "3.5.19": true, "3.5.20": false, "3.6.17": false} {
		c := Cluster{Want: 3, ClusterID: 1, Listed: true, Alarms: []Alarm{{ID: 1}}, Members: []Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
		c.History = History{Revision: 9, Planned: 9, Dropped: true, Since: countingTimeout}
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
