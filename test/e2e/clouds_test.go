//go:build e2e

package e2e

import (
	"context"
	"strconv"
	"testing"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// newDestination creates a bucket in an add-on of the testbed, and the Secret for it.
func (d *bucketCluster) newDestination(addOn string) (at v1alpha2.SnapshotLocation) {
	d.t.Helper()
	const azure, google = "http://172.30.0.1:10000/" + storetest.AzureAccount, "http://172.30.0.1:4443"
	ref, login := &corev1.LocalObjectReference{Name: addOn}, map[string]string{}
	switch addOn {
	case "azure":
		storetest.CreateContainer(d.t, azure, d.bucket.Name)
		login[task.AzureKey] = storetest.AzureKey
		at.Azure = &v1alpha2.AzureLocation{Endpoint: azure, Container: d.bucket.Name, Key: "main", CredentialsSecretRef: ref}
	case "gcs":
		storetest.CreateGoogleBucket(d.t, google, d.bucket.Name)
		login[task.GoogleKey], _ = storetest.GoogleKey(d.t)
		at.GCS = &v1alpha2.GCSLocation{Endpoint: google, Bucket: d.bucket.Name, Key: "main", CredentialsSecretRef: ref}
	default:
		return d.bucket.Location("main", false)
	}
	secret := &corev1.Secret{Namespace: d.namespace, Name: addOn, StringData: login}
	d.Expect(testbed.Create(d.ctx, secret)).To(gomega.Succeed())
	return at
}

func (c *cluster) objectsIn(at v1alpha2.SnapshotLocation, prefix string) (names []string) {
	c.t.Helper()
	login := c.dataOfSecret(task.CredentialsOf(at).Name)
	folder, err := store.OpenFolder(at, store.Access{Secret: func(key string) string { return string(login[key]) }})
	c.Expect(err).NotTo(gomega.HaveOccurred())
	for o, err := range folder.List(c.ctx, store.Listing{Prefix: prefix}) {
		c.Expect(err).NotTo(gomega.HaveOccurred())
		names = append(names, o.Name)
	}
	return names
}

func TestEachStoreSavesVerifiesExpiresAndRestoresAPoint(t *testing.T) {
	t.Parallel()
	for _, addOn := range []string{"s3", "azure", "gcs"} {
		gomega.NewWithT(t).Expect(testbed.StartComponent(t.Context(), addOn)).To(gomega.Succeed())
		t.Run(addOn, func(t *testing.T) {
			parallel(t, 2)
			d := newBucketCluster(t, replicas(1))
			timeline := d.awaitReady(1).Status.ClusterID
			at := d.newDestination(addOn)
			d.archiveTo(at)
			d.awaitTimeline()
			snapshot, segment := d.objectsIn(at, "often")[0], d.objectsIn(at, "archive/"+timeline+"/log/")[0]
			d.writeKeys(account{})
			d.proveArchive()

			d.changeSchedule(`{"spec":{"retention":{"keepLast":1}}}`)
			d.awaitFor(archiveLimit, "the first snapshot and segment expire", func() {
				d.Expect(d.objectsIn(at, "")).NotTo(gomega.ContainElement(gomega.BeElementOf(snapshot, segment)))
			})

			beforeDeletion := strconv.FormatInt(d.writeKeys(account{})-1, 10)
			d.awaitArchived("--until-revision", beforeDeletion)
			restored := &cluster{Gomega: d.Gomega, t: t, ctx: d.ctx, namespace: d.namespace, name: "restored"}
			restored.restoreFromBucket(at, "--until-revision", beforeDeletion)
			if at.S3 == nil {
				d.expectIdentityRefused(*at.DeepCopy())
			}
			d.runPlugin("restore", d.name, "--in-place", "--until-revision", beforeDeletion, "--apply")
			for _, c := range []*cluster{restored, d.cluster} {
				c.awaitReady(1)
				c.Expect(c.doAs(account{}, func(ctx context.Context, etcd *clientv3.Client) error {
					keys, err := etcd.Get(ctx, "key-", clientv3.WithPrefix())
					if err == nil {
						c.Expect(keys.Kvs).To(gomega.HaveLen(20), "no snapshot has the key that writeKeys deletes")
					}
					return err
				})).To(gomega.Succeed())
			}
		})
	}
}

// expectIdentityRefused shows that a Pod starts with the token of a workload identity, and does not use it at an emulator.
func (c *cluster) expectIdentityRefused(at v1alpha2.SnapshotLocation) {
	c.t.Helper()
	const id, provider = "11111111-1111-1111-1111-111111111111", "projects/1/locations/global/workloadIdentityPools/p/providers/k"
	if azure := at.Azure; azure != nil {
		azure.CredentialsSecretRef = nil
		azure.WorkloadIdentity = &v1alpha2.AzureIdentity{ServiceAccountName: "default", TenantID: id, ClientID: id}
	} else {
		at.GCS.CredentialsSecretRef = nil
		at.GCS.WorkloadIdentity = &v1alpha2.GoogleIdentity{ServiceAccountName: "default", Provider: provider}
	}
	c.change(func(o *v1alpha2.EtcdCluster) {
		token := intent.RecoveryToken(intent.RestoreToken, o.UID, 1)
		o.Spec.Recovery = &v1alpha2.RecoverySpec{Token: token, Source: &at, Until: &v1alpha2.ArchiveTarget{}}
	})
	c.awaitFor(archiveLimit, "the restore fails", func() {
		c.Expect(c.get().Status.Recovery).To(gomega.And(gomega.Not(gomega.BeNil()), gomega.HaveField("Phase", v1alpha2.RecoveryFailed)))
	})
	c.Expect(c.get().Status.Recovery.Message).To(gomega.ContainSubstring("endpoint of its own cloud"))
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Recovery = nil })
}
