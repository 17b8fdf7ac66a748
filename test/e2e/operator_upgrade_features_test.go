//go:build e2e

package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestOperatorUpgradeKeepsArchiveStandbyJoinAndSpare lets a released operator set each of them up. They must live on without a restart
// of a member, and then serve their purpose under the operator of this tree.
func TestOperatorUpgradeKeepsArchiveStandbyJoinAndSpare(t *testing.T) {
	testbed.UseFourNodes(t)
	deployRelease(t, releasedWithArchives, "IMG=localhost/etcd-operator:released") // the upgrade changes the image, as a real one does
	primary := newBucketCluster(t, replicas(1))
	primary.awaitReady(1)
	primary.archiveTo(primary.bucket.Location("first", true))
	standby := primary.newStandby()
	spared := newBusyCluster(t, 3, func(c *v1alpha2.EtcdCluster) { c.Spec.MemberReplacement.Spare = true })
	spare := spared.awaitSpare()
	joining := newMove(t, testbed.Namespace(t))
	pause := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"paused":true}}`))
	joining.Expect(testbed.Patch(joining.ctx, joining.createBarePods(), pause)).To(gomega.Succeed())
	joining.run()

	upgradeWithoutRestarts(t, primary.cluster, standby.cluster, spared.cluster, joining.cluster)

	t.Log("the spare takes the place of a voter")
	spared.Expect(spared.awaitSpare()).To(gomega.Equal(spare))
	victim := spared.memberNames()[0]
	spared.harmVolume(victim, bed.Wipe)
	spared.awaitReplaced(victim, v1alpha2.FailureDataLost)
	spared.await("the spare votes", func() { spared.Expect(spared.member(spare).Status.IsVoter).To(gomega.BeTrue()) })
	spared.change(func(c *v1alpha2.EtcdCluster) { c.Spec.MemberReplacement.Spare = false })
	spared.await("only the voters are left", func() { spared.Expect(spared.pods()).To(gomega.HaveLen(3)) })
	spared.awaitReady(3)
	spared.stopAndVerify(spared.load)

	t.Log("the join ends")
	joining.run("--finish", noDNSWait)
	joining.awaitReady(3)
	joining.expectMembers(3)
	joining.expectClientsUnharmed()

	t.Log("a new archiver continues the archive without a gap, and the old standby takes over from it")
	standby.awaitFollowing(primary)
	for _, pod := range primary.podsOfSchedule() {
		primary.Expect(client.IgnoreNotFound(testbed.Delete(primary.ctx, &pod))).To(gomega.Succeed())
	}
	primary.writeKeys(account{})
	primary.proveArchive()
	load := primary.startLoad()
	standby.takeOverAsPlanned(primary, load)
}

// upgradeWithoutRestarts installs the operator of this tree, and watches the Pods of the members for a minute after it leads.
func upgradeWithoutRestarts(t *testing.T, clusters ...*cluster) {
	t.Helper()
	starts := func() map[string]int32 {
		all := map[string]int32{}
		for _, c := range clusters {
			pods := c.pods()
			c.Expect(pods).NotTo(gomega.BeEmpty())
			for _, p := range pods {
				for _, s := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) { // a standby is an init container
					all[p.Namespace+"/"+p.Name+" "+string(p.UID)+" "+s.Name] = s.RestartCount
				}
			}
		}
		return all
	}
	before := starts()
	deploy(t)
	first := clusters[0]
	first.await("the new operator leads", func() { first.Expect(testbed.Leader(t.Context())).Error().NotTo(gomega.HaveOccurred()) })
	for range 6 {
		time.Sleep(10 * time.Second)
		first.Expect(starts()).To(gomega.Equal(before), "a member was restarted")
	}
}
