package leftover

import (
	"slices"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// objectsOf returns objects of a cluster without their owners, by short names.
func objectsOf(t *testing.T, c *v1alpha2.EtcdCluster) map[string]client.Object {
	t.Helper()
	at := v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "etcd"}}
	schedule, snapshot := &v1alpha2.EtcdSnapshotSchedule{ObjectMeta: c.ObjectMeta}, &v1alpha2.EtcdSnapshot{ObjectMeta: c.ObjectMeta}
	schedule.Spec.ClusterRef.Name, schedule.Spec.Destination = c.Name, at
	snapshot.Spec.ClusterRef.Name, snapshot.Spec.Destination = c.Name, at
	job, err := resource.AgentJob(snapshot, resource.AgentIntent{Kind: task.Save})
	kubetest.Must(t, err)
	member := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	all := map[string]client.Object{
		"member": member, "pod": resource.Pod(member, resource.PodIntent{}), "ca": resource.CertificateSecret(c, "demo-ca", ""),
		"connection": resource.Connection(c, nil, ""), "root": resource.RootSecret(c, resource.Root{}),
		"token": resource.TokenKeySecret(c, "demo-token", "key"), "leaf": resource.CertificateSecret(c, "demo-leaf", member.Name),
		"job": job, "pruner": resource.Pruner(schedule, c, task.ArchiveSettings{}, resource.AgentIntent{}),
		"lookout": resource.SplitBrainDetector(c, at, resource.AgentIntent{}),
	}
	for _, o := range all {
		o.SetOwnerReferences(nil)
		identity.RecordUID(o, "original")
	}
	return all
}

func TestOnlyWhatLeadsToTheOriginalIsDeleted(t *testing.T) {
	type objects = map[string]client.Object
	keysAndAgents := []string{"root", "token", "leaf", "job", "pruner", "lookout"}
	for name, test := range map[string]struct {
		change func(*v1alpha2.EtcdCluster, objects)
		want   []string
	}{
		"waiting copy":     {func(*v1alpha2.EtcdCluster, objects) {}, slices.Concat(keysAndAgents, []string{"connection"})},
		"running copy":     {func(c *v1alpha2.EtcdCluster, _ objects) { c.Status.ClusterID = "1" }, keysAndAgents},
		"cluster from Git": {func(c *v1alpha2.EtcdCluster, _ objects) { c.Annotations = nil }, []string{"connection"}},
		"the original":     {func(c *v1alpha2.EtcdCluster, _ objects) { c.UID = "original" }, nil},
		"orphaned Pod":     {func(_ *v1alpha2.EtcdCluster, o objects) { o["pod"].SetUID("original") }, nil},
		"orphaned member":  {func(_ *v1alpha2.EtcdCluster, o objects) { o["member"].(*v1alpha2.EtcdMember).Status.MemberID = "a" }, nil},
		"objects with owners": {func(_ *v1alpha2.EtcdCluster, all objects) {
			for _, o := range all {
				o.SetOwnerReferences([]metav1.OwnerReference{{UID: "other"}})
			}
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "original"}
			all := objectsOf(t, c)
			identity.RecordUID(c, c.UID)
			c.UID = "copy"
			test.change(c, all)
			builder := kubetest.NewClientBuilder().WithObjects(c)
			for _, o := range all {
				builder = builder.WithObjects(o)
			}
			store := builder.Build()
			_, err := (&Reconciler{Client: store, APIReader: store}).Reconcile(t.Context(), reconcile.Request{
				NamespacedName: client.ObjectKeyFromObject(c),
			})
			kubetest.Must(t, err)
			var deleted []string
			for name, o := range all {
				if store.Get(t.Context(), client.ObjectKeyFromObject(o), o) != nil {
					deleted = append(deleted, name)
				}
			}
			NewWithT(t).Expect(deleted).To(ConsistOf(test.want))
		})
	}
}
