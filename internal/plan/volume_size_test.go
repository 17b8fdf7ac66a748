package plan

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// storageDriver says how the storage reacts to a request for a larger volume.
type storageDriver int

const (
	prompt   storageDriver = iota // it expands the volume after some seconds
	silent                        // it never reacts
	refusing                      // the API server refuses the request
	numDrivers
)

// TestAllVolumesAreExpandedOneByOne checks all combinations of storage reactions and healthy members for three members.
func TestAllVolumesAreExpandedOneByOne(t *testing.T) {
	seed := rand.Uint64()
	random := rand.New(rand.NewPCG(seed, 0))
	// The lowest three bits of mix say which members are unhealthy. The rest, read in base numDrivers, gives each member its driver.
	for mix := range int(numDrivers * numDrivers * numDrivers * 8) {
		c := model.Cluster{Want: 3, ClusterID: 1, HasMemberList: true, OrdinalsRecorded: true}
		var drivers [3]storageDriver
		for i, name := range []string{"a", "b", "c"} {
			drivers[i] = storageDriver(mix / 8 / []int{1, int(numDrivers), int(numDrivers * numDrivers)}[i] % int(numDrivers))
			m := model.Member{Name: name, ID: uint64(i + 1), Role: model.Voter, Admitted: true, Recorded: true, RecordedVoter: true}
			if mix>>i&1 == 0 {
				m.Health, m.Ready = model.Serves, true
			}
			m.Disk = model.Disk{TooSmall: true, NotRequested: true}
			c.Members = append(c.Members, m)
		}
		end := playGrowth(t, c, drivers, random)
		if end == nil {
			t.Fatalf("seed %d, mix %d: the expansion does not end", seed, mix)
		}
		for i, m := range end {
			if m.Disk.NotRequested || drivers[i] == prompt && m.Disk.TooSmall {
				t.Errorf("seed %d, mix %d: %s was left as %+v", seed, mix, m.Name, m.Disk)
			}
		}
	}
}

// playGrowth runs the planner until every volume is expanded or its expansion has timed out. It returns the members then, or nil if that
// never happens.
func playGrowth(t *testing.T, c model.Cluster, drivers [3]storageDriver, random *rand.Rand) []model.Member {
	t.Helper()
	for range 1000 {
		d := Next(c)
		if s, expands := d.Step.(model.ExpandVolumeOf); expands {
			for i := range c.Members {
				m := &c.Members[i]
				if m.Disk.TooSmall && !m.Disk.NotRequested && m.Healthy() && !m.Disk.Refused && m.Disk.RequestedFor < space.ExpansionTimeout {
					t.Fatalf("the expansion for %s begins while that for %s is still running: %+v", s.Name, m.Name, c)
				}
				if m.Name == s.Name {
					m.Disk.NotRequested, m.Disk.RequestedFor, m.Disk.Refused = false, 0, drivers[i] == refusing
				}
			}
			continue
		}
		if d.Step != model.Step(model.Nothing{}) {
			t.Fatalf("%s takes %v", d.Rule, d.Step)
		}
		elapsed := time.Second + time.Duration(random.IntN(20))*time.Second
		done := true
		for i := range c.Members {
			m := &c.Members[i]
			m.Disk.RequestedFor += elapsed
			if drivers[i] == prompt && m.Disk.RequestedFor > 5*time.Second && !m.Disk.NotRequested {
				m.Disk.TooSmall = false
			}
			done = done && !m.Disk.NotRequested && (!m.Disk.TooSmall || m.Disk.RequestedFor > space.ExpansionTimeout)
		}
		if done {
			return c.Members
		}
	}
	return nil
}
