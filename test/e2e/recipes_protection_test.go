//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
)

func TestRecipesOfProtectionKeepTheData(t *testing.T) {
	parallel(t, 4)
	r := newReader(t, 3).start()
	member := follower(r.cluster)
	r.words["demo-x7k2p"] = member
	denied := gomega.ContainSubstring("denied request")
	r.Expect(r.runRecipe("protection.md", "delete etcdmember")).To(denied)
	r.Expect(r.runRecipe("protection.md#protect-a-cluster", "")).To(denied)
	r.Expect(r.runRecipe("protection.md#backups-and-credentials", "")).To(denied)
	r.Expect(r.runRecipe("protection.md#the-customresourcedefinitions", "")).To(denied)
	r.runRecipe("protection.md#ways-to-clean-up", "delete all")
	r.expectData("first")

	r.runRecipe("protection.md", "scale")
	r.runRecipe("protection.md", "annotate pvc")
	r.enter("kubectl delete --dry-run=server pvc data-" + member)
	r.runRecipe("protection.md", "replace=true")
	r.await(member+" is replaced", func() { r.Expect(r.memberNames()).NotTo(gomega.ContainElement(member)) })
	r.awaitReady(3)
	r.runRecipe("protection.md", "delete pvc -l")
	r.await("only the volumes of members are left", func() { r.Expect(r.claims()).To(gomega.HaveLen(3)) })
	r.expectData("first")
}
