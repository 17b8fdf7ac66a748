package patch

import (
	"strings"
	"testing"
	"time"
)

const (
	old   = "3.6.14"
	fixed = "3.6.17"
	day   = 24 * time.Hour
)

var midnight = time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC)

type change func(*Cluster)

// dueCluster returns a healthy cluster at the time of its daily run.
func dueCluster(changes ...change) Cluster {
	c := Cluster{
		NextRun: midnight, SpecVersion: old, Now: midnight, Enabled: true, Spec: old, Desired: old, Current: old, Newest: fixed,
		RunAfter: func(t time.Time) time.Time { return t.Truncate(day).Add(day) },
	}
	for _, apply := range changes {
		apply(&c)
	}
	return c
}

func after(d time.Duration) change { return func(c *Cluster) { c.Now = c.Now.Add(d) } }
func newest(version string) change { return func(c *Cluster) { c.Newest = version } }
func firstSet(c *Cluster)          { c.Record = Record{} }
func rescheduled(c *Cluster)       { c.NextRun = midnight.Add(-time.Minute) }
func invalid(c *Cluster)           { c.RunAfter = nil }
func removed(c *Cluster)           { c.Enabled = false }
func paused(c *Cluster)            { c.Obstacle = "it is paused" }
func begun(c *Cluster)             { c.HasBegun = true }
func reached(c *Cluster)           { c.Current = fixed }
func superseded(c *Cluster)        { c.Desired = "3.7.4" }
func lacksImage(c *Cluster)        { c.Failure = "no image" }
func triedElsewhere(c *Cluster)    { c.Fleet.TriedAt = c.Now }
func provenElsewhere(c *Cluster)   { c.Fleet.Proven = true }
func failedElsewhere(c *Cluster)   { c.Fleet.RolledBackAt = c.Now }

func chosen(c *Cluster) {
	c.Record = Next(*c).Record
	c.Desired = c.Target
}

func crashed(c *Cluster) {
	c.Failure = "a crashes"
	c.MemberFailed = true
	c.IsRollingBack = true
}

func rolledBack(c *Cluster) {
	c.Failed = fixed
	c.RolledBackAt = midnight.Add(-9 * day)
}

func TestNext(t *testing.T) {
	for name, tc := range map[string]struct {
		given           []change
		target, message string
	}{
		"on time":                    {nil, fixed, "from 3.6.14 to 3.6.17"},
		"early":                      {[]change{after(-time.Second)}, "", ""},
		"a little late":              {[]change{after(59 * time.Minute)}, fixed, "updating"},
		"after an outage":            {[]change{after(50 * time.Hour)}, "", "did not start within an hour"},
		"first set":                  {[]change{firstSet}, "", ""},
		"another schedule":           {[]change{rescheduled}, "", ""},
		"invalid schedule":           {[]change{invalid}, "", "no patches are applied"},
		"up to date":                 {[]change{newest(old)}, "", ""},
		"obstacle":                   {[]change{paused}, "", "is due, but it is paused"},
		"lasting obstacle":           {[]change{paused, after(time.Hour)}, "", "because it is paused"},
		"rolled back":                {[]change{rolledBack}, "", ""},
		"newer than the rollback":    {[]change{rolledBack, newest("3.6.18")}, "3.6.18", "updating"},
		"trial elsewhere":            {[]change{triedElsewhere}, "", "tries this patch first"},
		"stuck trial":                {[]change{triedElsewhere, after(15 * time.Minute)}, fixed, "updating"},
		"proven":                     {[]change{triedElsewhere, provenElsewhere}, fixed, "updating"},
		"rollback elsewhere":         {[]change{provenElsewhere, failedElsewhere}, "", "after 2027-01-06T00:00:00Z"},
		"old rollback elsewhere":     {[]change{after(-day), failedElsewhere, after(day)}, fixed, "updating"},
		"queued, rollback elsewhere": {[]change{chosen, failedElsewhere}, "", "deferred"},
		"queued for too long":        {[]change{chosen, after(6 * time.Hour)}, "", "did not begin"},
		"queued, unlisted":           {[]change{chosen, newest(old)}, "", "cancelled"},
		"queued, removed":            {[]change{chosen, removed}, "", "cancelled"},
		"queued, superseded":         {[]change{chosen, superseded, lacksImage}, "", "cancelled"},
		"begun":                      {[]change{chosen, begun, after(day), failedElsewhere, newest(old), removed}, fixed, "updating"},
		"reached":                    {[]change{chosen, begun, reached}, "", "were updated"},
		"missing image":              {[]change{chosen, lacksImage}, "", "retried at the next run: no image"},
		"check of a later change":    {[]change{chosen, begun, lacksImage}, fixed, "updating"},
		"crash":                      {[]change{chosen, begun, crashed}, fixed, "is not retried: a crashes"},
		"edit during the rollback":   {[]change{chosen, begun, rolledBack}, "", "updating"},
	} {
		t.Run(name, func(t *testing.T) {
			c := dueCluster(tc.given...)
			d := Next(c)
			if d.Target != tc.target || !strings.Contains(d.Message, tc.message) || (tc.message == "") != (d.Message == "") {
				t.Errorf("got %+v, want target %q and message %q", d, tc.target, tc.message)
			}
		})
	}
}

func TestIdleClusterChangesItsRecordOncePerRun(t *testing.T) {
	c := dueCluster(newest(old))
	changes := 0
	for ; c.Now.Before(midnight.Add(3 * day)); c.Now = c.Now.Add(time.Minute) {
		if c.NeedsFleet() {
			t.Fatal("an idle cluster reads the fleet")
		}
		if d := Next(c); d.Record != c.Record {
			c.Record = d.Record
			changes++
		}
	}
	if changes != 3 {
		t.Errorf("%d changes in three runs", changes)
	}
}

func TestEndlessTrialsAndRollbacksElsewhereCostTwoRuns(t *testing.T) {
	c := dueCluster()
	for ; c.Target == "" && c.Now.Before(midnight.Add(9*day)); c.Now = c.Now.Add(time.Minute) {
		triedElsewhere(&c)
		failedElsewhere(&c)
		c.Record = Next(c).Record
	}
	if want := midnight.Add(2*day + overdueTimeout); !c.StartedAt.Equal(want) {
		t.Errorf("started at %s, want %s", c.StartedAt, want)
	}
}
