package plan

import (
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// afterFailureOf returns the cluster as the reconcile sees it after its next step, want, has failed.
func afterFailureOf(t *testing.T, c model.Cluster, want model.Step, why string) model.Cluster {
	t.Helper()
	d := Next(c)
	c, goesOn := WithoutStep(c, d, model.StepFailure{Why: why})
	if d.Step != want || !goesOn {
		t.Fatalf("the step is %s, want %s; the pass goes on without it: %t", describe(d.Step), describe(want), goesOn)
	}
	return c
}

func TestDefragmentationGoesOnIfAPolicyKeepsTheMemberInTheService(t *testing.T) {
	c := parseCluster(t, &datadriven.TestData{
		Input: "a well leader uses-50\nb well uses-50 running-1h defrag-requested cleared\nc well uses-50",
	})
	c.Members[1].WithheldFor = 30 * time.Minute
	c.Objects = []model.Object{{Kind: model.ClientService, Exists: true}}
	c = afterFailureOf(t, c, model.Apply{Object: model.ClientService}, "a policy forbids changes of the selector")
	if d := Next(c); !d.IsStep() {
		t.Errorf("after half an hour, %s still waits (%s); drains wait too: %t", d.Rule, d.Message, space.ExpectsDisruption(c))
	}
}

// etcd answers only when it has freed the pages, which takes longer than a call may in a large database.
func TestClusterStaysReadyDuringALongEarlyCompaction(t *testing.T) {
	c := parseCluster(t, &datadriven.TestData{Input: "a well leader uses-70\nb well uses-70\nc well uses-70"})
	c.History = model.KeyHistory{Revision: 6000, PlannedRevision: 4000, Since: time.Hour, UsedAtMark: testQuota / 2}
	c = afterFailureOf(t, c, model.CompactEarly{Revision: 4000}, "context deadline exceeded")
	if d := Next(c); d.Status != progress.Ready {
		t.Errorf("the cluster is %s, with the reason %s: %s", d.Status, d.Reason, d.Message)
	}
}
