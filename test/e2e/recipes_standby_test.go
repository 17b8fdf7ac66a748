//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// newSites starts a primary, and prepares the Secrets and the manifest of a second site, which has a prefix of its own.
func newSites(t *testing.T) (primary, standby *reader) {
	t.Helper()
	primary = newReader(t, 1).withArchive().start()
	standby = primary.elsewhere().withArchive()
	standby.edit("EtcdSnapshotSchedule", "spec: {destination: {s3: {key: site-b/demo}}}")
	standby.createSecrets()
	standby.useContexts(map[string]string{"old": primary.namespace, "new": standby.namespace})
	primary.useContexts(map[string]string{"old": standby.namespace, "new": primary.namespace})
	primary.awaitArchiving()
	return primary, standby
}

func TestRecipeSwitchesToAStandbyAndBack(t *testing.T) {
	parallel(t, 2)
	a, b := newSites(t)
	b.edit("EtcdCluster", b.manifestOf("standby.md#create-a-standby"))
	b.enter("kubectl apply -f etcd.yaml")
	b.awaitCondition(v1alpha2.ConditionReady, "True Standby")
	a.write("last at a")
	b.runRecipe("standby.md#switch-as-planned", "")
	b.expectData("last at a")

	b.awaitArchiving()
	b.runRecipe("standby.md#the-way-back", "")
	b.write("last at b")
	a.runRecipe("standby.md#switch-as-planned", "")
	a.expectData("last at b")
}

func TestRecipePromotesAStandbyInADrillAndAfterALoss(t *testing.T) {
	parallel(t, 3)
	a, b := newSites(t)
	b.runRecipe("standby.md#create-a-standby", "")
	b.await("the archive has the new user: only the CA differs", func() {
		b.Expect(b.get().Status.Standby).To(gomega.HaveField("Comparison.Differences", gomega.ConsistOf(gomega.ContainSubstring("the CA"))))
	})
	b.runRecipe("standby.md#a-drill", "restore|patch|wait|promote")
	b.copyNamed("drill").expectData("first")
	b.runRecipe("standby.md#a-drill", "kubectl delete")
	b.expectNoTraceOf("drill")

	last := a.write("last")
	b.await("the standby follows", func() { b.Expect(b.get().Status.Standby.Reached.Revision).To(gomega.BeNumerically(">=", last)) })
	a.replaceNamespace()
	b.runRecipe("standby.md#after-the-loss-of-the-primary", "")
	b.copyNamed("demo").expectData("last")
}
