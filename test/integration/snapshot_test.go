package integration_test

import (
	"testing"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestOnlyValidSnapshotsAreAccepted(t *testing.T) {
	ns := newNamespace(t)
	of := func(destination, more string) string {
		return "{clusterRef: {name: demo}, destination: " + destination + more + "}"
	}
	claim := func(more string) string { return "{pvc: {claimName: backup" + more + "}}" }
	bucket := func(endpoint, more string) string {
		return `{s3: {bucket: backup, endpoint: "` + endpoint + `"` + more + "}}"
	}
	const endpoint = "https://s3.example.org:9000"
	for _, tc := range []struct{ name, spec, want string }{
		{"onto-a-volume", of(claim(", subPath: a/b"), ""), ""},
		{"into-a-bucket", of(bucket(endpoint, ""), ", compression: Zstd, deletionPolicy: Delete, activeDeadlineSeconds: 30"), ""},
		{"no-destination", of("{}", ""), "name exactly one of s3, azure, gcs and pvc"},
		{"into-both", of(`{pvc: {claimName: a}, s3: {endpoint: "`+endpoint+`", bucket: backup}}`, ""),
			"name exactly one of s3, azure, gcs and pvc"},
		{"no-cluster", "{clusterRef: {}, destination: {pvc: {claimName: backup}}}", "clusterRef.name must name an EtcdCluster"},
		{"endpoint-with-a-path", of(bucket(endpoint+"/backup", ""), ""), "endpoint must be a URL of scheme http or https without a path"},
		{"endpoint-with-credentials", of(bucket("https://me:secret@s3.example.org", ""), ""), "endpoint must be a URL"},
		{"endpoint-without-a-scheme", of(bucket("s3.example.org", ""), ""), "endpoint must be a URL"},
		{"key-with-a-leading-slash", of(bucket(endpoint, ", key: /a"), ""), "key must not start with /"},
		{"out-of-the-volume", of(claim(", subPath: a/../../b"), ""), "subPath must be relative"},
		{"absolute-sub-path", of(claim(", subPath: /etc"), ""), "subPath must be relative"},
		{"unknown-compression", of(claim(""), ", compression: Gzip"), "supported values"},
		{"short-deadline", of(claim(""), ", activeDeadlineSeconds: 5"), "greater than or equal to 30"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			err := kube.Create(t.Context(), object(t, "EtcdSnapshot", ns, tc.name, tc.spec))
			if tc.want != "" {
				expectRefusal(t, err, tc.want)
			} else if err != nil {
				t.Errorf("refused: %v", err)
			}
		})
	}
}

func TestOnlyTheDeletionPolicyOfASnapshotCanChange(t *testing.T) {
	o := object(t, "EtcdSnapshot", newNamespace(t), "now", `{clusterRef: {name: demo}, destination: {pvc: {claimName: backup}}}`)
	create(t, o)
	for _, spec := range []string{
		`clusterRef: {name: other}`, `destination: {pvc: {claimName: other}}`, `destination: {pvc: {claimName: backup, subPath: a}}`,
		`compression: Zstd`, `activeDeadlineSeconds: 60`,
	} {
		expectRefusal(t, change(t, o.DeepCopy(), spec), "a snapshot is taken once")
	}
	for _, policy := range []string{"Delete", "Retain"} {
		if err := change(t, o, "deletionPolicy: "+policy); err != nil {
			t.Errorf("refused: %v", err)
		}
	}
}

func TestASnapshotKeepsItsPlaceButNotItsSecrets(t *testing.T) {
	o := object(t, "EtcdSnapshot", newNamespace(t), "now",
		`{clusterRef: {name: demo}, destination: {s3: {endpoint: "https://s3.example.com", bucket: etcd}}}`)
	create(t, o)
	for _, moved := range []string{`s3: {endpoint: "http://a"}`, `s3: {bucket: other}`, `s3: {key: a}`, `encryptionSecretRef: {name: k}`} {
		expectRefusal(t, change(t, o.DeepCopy(), "destination: {"+moved+"}"), "a snapshot is taken once")
	}
	if err := change(t, o, `destination: {s3: {credentialsSecretRef: {name: renamed}, region: here}}`); err != nil {
		t.Errorf("refused: %v", err)
	}
}

// checkSnapshots creates an EtcdSnapshot, and requires that the operator has all permissions to serve it. Jobs do not run here.
func checkSnapshots(t *testing.T, g *WithT) {
	t.Helper()
	ns := newNamespace(t)
	demo := &v1alpha2.EtcdCluster{
		Namespace: ns, Name: "demo", Annotations: map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled},
		Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"},
	}
	s := &v1alpha2.EtcdSnapshot{
		Namespace: ns, Name: "now",
		Spec: v1alpha2.EtcdSnapshotSpec{
			ClusterRef: corev1.LocalObjectReference{Name: "demo"}, DeletionPolicy: v1alpha2.SnapshotDelete,
			Destination: v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
				Endpoint: "https://s3.example.org", Bucket: "backup", CredentialsSecretRef: &corev1.LocalObjectReference{Name: "store"},
			}},
		},
	}
	create(t, s)
	waitsFor := func(reason string) {
		t.Helper()
		g.Eventually(func(g Gomega) {
			g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(s), s)).To(Succeed())
			ready := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionReady)
			g.Expect(ready).NotTo(BeNil())
			g.Expect(ready.Reason).To(Equal(reason))
		}).Should(Succeed())
	}
	waitsFor(v1alpha2.ReasonClusterMissing)
	g.Expect(s.Finalizers).To(ContainElement(v1alpha2.FinalizerSnapshot))
	create(t, demo)
	waitsFor(v1alpha2.ReasonClusterNotReady)
	create(t, &corev1.Secret{
		Namespace: ns, Name: "store",
		Data: map[string][]byte{resource.S3AccessKey: []byte("id"), resource.S3SecretKey: []byte("key")},
	})
	// Pretend that an attempt has failed, because there is no etcd here to take a snapshot of.
	tried := []byte(`{"status":{"phase":"Failed","attempts":1}}`)
	g.Expect(kube.Status().Patch(t.Context(), s, client.RawPatch(types.MergePatchType, tried))).To(Succeed())
	g.Expect(kube.Delete(t.Context(), s)).To(Succeed())
	job := &batchv1.Job{}
	g.Eventually(func() error {
		return kube.Get(t.Context(), client.ObjectKey{Namespace: ns, Name: "now-delete-1"}, job)
	}).Should(Succeed())
	waitsFor("Deleting")
	g.Expect(change(t, object(t, "EtcdSnapshot", ns, "now", ""), "deletionPolicy: Retain")).To(Succeed())
	g.Eventually(func(g Gomega) { // the running Job is deleted first; there is no garbage collector here
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(job), job)).To(Succeed())
		g.Expect(job.DeletionTimestamp).NotTo(BeNil())
		job.Finalizers = nil
		g.Expect(kube.Update(t.Context(), job)).To(Succeed())
	}).Should(Succeed())
	g.Eventually(func() error {
		return kube.Get(t.Context(), client.ObjectKeyFromObject(s), s)
	}).Should(MatchError(apierrors.IsNotFound, "IsNotFound"))
}

func TestMisspeltValuesAreRefusedWithTheRightForm(t *testing.T) {
	ns := newNamespace(t)
	for field, want := range map[string]string{
		`destination: {s3: {endpoint: "https://s3.example", bucket: "https://s3.example/etcd"}}`: "belongs in endpoint",

		`retention: {keepFor: 7d}`: "168h for 7 days",
		`verify: {period: 1d}`:     "for example 24h",
	} {
		o := object(t, "EtcdSnapshotSchedule", ns, "nightly", `{clusterRef: {name: demo}, schedule: "@daily", `+field+`}`)
		expectRefusal(t, kube.Create(t.Context(), o), want)
	}
}
