package plan

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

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
			c := model.Cluster{
				Want: 2, ClusterID: 1, HasMemberList: true, Alarms: []model.Alarm{{ID: 2}}, Members: []model.Member{{Name: "a"}, {Name: "b"}},
			}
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
	for name, change := range map[string]func(*model.Cluster){
		"the operator frees the space once at most 616 MiB are in use": func(c *model.Cluster) {
			c.Members[0].DBInUse, c.Space.Volume = 1000*mib, 9000*mib
		},
		"removing data is not enough": func(c *model.Cluster) { c.Space.Volume = 8200 * mib },
	} {
		m := model.Member{Name: "a", DBSize: 8000 * mib, DBInUse: 3000 * mib, Quota: 8192 * mib}
		c := model.Cluster{Want: 1, ClusterID: 1, HasMemberList: true, Alarms: []model.Alarm{{ID: 1}}, Members: []model.Member{m}}
		words["well"](&c.Members[0])
		change(&c)
		if d := Next(c); d.Step == (model.Defragment{Member: c.Members[0].Ref()}) {
			t.Errorf("%s: got %+v", name, d)
		}
		if got := Available(c).Message; !strings.Contains(got, name) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// TestOldEtcdIsDefragmentedIfAnyMemberReportsFreeSpace has full databases after a compaction. Only the member that got the request to
// compact reports the freed space. Before 3.5.20, the others cannot be made to report it (see UsedSpace), so its number counts for all.
func TestOldEtcdIsDefragmentedIfAnyMemberReportsFreeSpace(t *testing.T) {
	for version, begins := range map[string]bool{"3.5.11": true, "3.5.19": true, "3.5.20": false, "3.6.17": false} {
		c := model.Cluster{Want: 3, ClusterID: 1, HasMemberList: true, Alarms: []model.Alarm{{ID: 1}},
			Members: []model.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
		c.History = model.KeyHistory{Revision: 9, PlannedRevision: 9, Compacted: true, Since: lifecycle.CountingTimeout}
		for i := range c.Members {
			words["well"](&c.Members[i])
			words["database-full"](&c.Members[i])
			c.Versions.Members = append(c.Versions.Members, model.MemberVersion{Name: c.Members[i].Name, Given: version, Runs: version})
		}
		words["database-fragmented"](&c.Members[0])
		if d := Next(c); (d.Rule == "defragment") != begins {
			t.Errorf("etcd %s: got %s: %s", version, d.Rule, d.Message)
		}
	}
}

// The default volume has 1 GiB, and the quota is half of it. A user has deleted two thirds of a full database.
func TestAFullDatabaseOfTheDefaultSizeIsDefragmented(t *testing.T) {
	c := model.Cluster{Want: 1, ClusterID: 1, HasMemberList: true, Alarms: []model.Alarm{{ID: 1}},
		Space:   model.Space{Quota: 512 << 20, Volume: 1 << 30},
		Members: []model.Member{{Name: "a", DBSize: 512 << 20, DBInUse: 170 << 20, Quota: 512 << 20, CanShortenWAL: true}}}
	m := &c.Members[0]
	words["well"](m)
	if d := Next(c); d.Rule == "defragment" || !model.NeedsRestart(Assess(Facts(c)).Members[0]) {
		t.Errorf("beside a long log, the copy has no room: %+v", d)
	}
	m.ShortWAL = true
	if d := Next(c); d.Rule != "defragment" || model.NeedsRestart(Assess(Facts(c)).Members[0]) {
		t.Errorf("with a short log: %+v", d)
	}
	m.RestartChanges, c.Space.Quota = "options", 600<<20
	if d := Next(c); d.Rule != "roll" {
		t.Errorf("with a larger quota in the spec: %+v", d)
	}
}
