package integration_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	storeLogin = "credentialsSecretRef: {name: store}"
	inS3       = `s3: {endpoint: "https://s3.example.org", bucket: etcd, ` + storeLogin + "}"
	inAzure    = `azure: {endpoint: "https://account.example.org", container: etcd, ` + storeLogin + "}"
	inGCS      = `gcs: {endpoint: "https://gcs.example.org", bucket: etcd, ` + storeLogin + "}"
)

// expectVerdicts tries each spec, and requires its refusal, or none for an empty one.
func expectVerdicts(t *testing.T, kind string, refusals map[string]string) {
	t.Helper()
	ns := newNamespace(t)
	for spec, want := range refusals {
		err := kube.Create(t.Context(), object(t, kind, ns, "demo", spec), client.DryRunAll, client.FieldValidation("Strict"))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", spec, err, want)
		}
	}
}

func continuousSpec(settings, destination string) string {
	return `{clusterRef: {name: demo}, schedule: "@yearly", continuous: {` + settings + "}, destination: {" + destination + "}}"
}

func TestContinuousBackupNeedsABucketAndAShortPeriod(t *testing.T) {
	expectVerdicts(t, "EtcdSnapshotSchedule", map[string]string{
		continuousSpec("", inS3+", encryptionSecretRef: {name: keys}"):   "",
		continuousSpec("period: 1s", inAzure):                            "",
		continuousSpec("period: 5m", inGCS):                              "",
		continuousSpec("period: 999ms", inS3):                            "continuous.period must be between 1s and 5m",
		continuousSpec("period: 301s", inS3):                             "continuous.period must be between 1s and 5m",
		continuousSpec("period: soon", inS3):                             "continuous.period must be between 1s and 5m",
		continuousSpec("", "pvc: {claimName: backup}"):                   "continuous needs a bucket",
		`{clusterRef: {name: demo}, schedule: "@daily", continuous: {}}`: "continuous needs a bucket",
	})
}

func TestLocationsInEachCloudAreChecked(t *testing.T) {
	with := func(location, old, changed string) string {
		return continuousSpec("", strings.Replace(location, old, changed, 1))
	}
	const (
		id       = "0f8fad5b-d9cb-469f-a165-70867728950e"
		identity = "workloadIdentity: {serviceAccountName: backup, "
		entra    = identity + "tenantID: " + id + ", clientID: " + id + "}"
		pool     = identity + "provider: projects/1/locations/global/workloadIdentityPools/a/providers/b}"
	)
	expectVerdicts(t, "EtcdSnapshotSchedule", map[string]string{
		continuousSpec("", inAzure+", "+inGCS):               "name exactly one of s3, azure, gcs and pvc",
		continuousSpec("", inS3+", encryptionSecretRef: {}"): "encryptionSecretRef.name must name a Secret",
		continuousSpec("", inS3+", requireEncryption: true"): "requireEncryption needs encryptionSecretRef",
		with(inAzure, storeLogin, entra):                     "",
		with(inAzure, storeLogin, "key: a"):                  "azure needs exactly one of credentialsSecretRef and workloadIdentity",
		with(inAzure, "etcd", "etcd, "+entra):                "azure needs exactly one of credentialsSecretRef and workloadIdentity",
		with(inAzure, ".org", ".org/?sig=secret"):            "a SAS token belongs in the Secret",
		with(inAzure, "etcd", "etcd/prod"):                   "container must be a name",
		with(inAzure, "etcd", "etcd, key: /prod"):            "key must not start with /",
		with(inGCS, storeLogin, pool):                        "",
		with(inGCS, storeLogin, identity+"provider: b}"):     "provider must be projects/NUMBER",
		with(inGCS, storeLogin, "key: a"):                    "gcs needs exactly one of credentialsSecretRef and workloadIdentity",
		with(inGCS, ".org", ".org/etcd"):                     "endpoint must be a URL of scheme http or https without a path",
		with(inGCS, "etcd", `"gs://etcd"`):                   "bucket must be a name",
		with(inGCS, "etcd", "etcd, key: /prod"):              "key must not start with /",
	})
}

func TestUntilNamesOnePointInABucket(t *testing.T) {
	specs := map[string]string{
		"{bootstrap: {restore: {source: {" + inAzure + "}}}}": "source.azure.key must be the exact key",
		"{bootstrap: {restore: {source: {" + inGCS + "}}}}":   "source.gcs.key must be the exact key",
	}
	const from = "source: {" + inS3 + "}, until: "
	for fields, want := range map[string]string{
		from + "{}": "",
		from + `{time: "2026-12-27T09:41:07+01:00"}`:           "",
		from + "{revision: 7, timeline: 5e73a2b78ca5c273}":     "",
		from + `{time: "2026-12-27T09:41:07Z", revision: 7}`:   "until needs at most one of time and revision",
		from + "{time: yesterday}":                             "date-time",
		from + "{revision: -1}":                                "greater than or equal to 1",
		from + "{timeline: demo}":                              "timeline must be a cluster ID",
		"snapshotRef: {name: now}, until: {}":                  "until needs the bucket with the archive",
		"source: {pvc: {claimName: a, subPath: b}}, until: {}": "until needs the bucket with the archive",
	} {
		specs["{bootstrap: {restore: {"+fields+"}}}"], specs["{recovery: {token: restore-a-1, "+fields+"}}"] = want, want
	}
	expectVerdicts(t, "EtcdCluster", specs)
}

// Templates easily drop {}, which is all that continuous and until need.
func TestClusterChartPassesArchivesOn(t *testing.T) {
	g := NewWithT(t)
	render := func(destination string) ([]byte, error) {
		values := filepath.Join(t.TempDir(), "values.yaml")
		g.Expect(os.WriteFile(values, []byte("spec: {bootstrap: {restore: {until: {}, source: {"+inGCS+"}}}}\n"+
			"schedules: {all: {schedule: '@daily', continuous: {}, destination: {"+destination+"}}}"), 0o600)).To(Succeed())
		return exec.Command(filepath.Join(repository, "hack/render-chart.sh"), "--values", values, clusterChart).CombinedOutput()
	}
	out, err := render(inAzure + ", encryptionSecretRef: {name: keys}")
	g.Expect(err).NotTo(HaveOccurred(), "%s", out)
	for _, want := range []string{"until: {}", "continuous: {}", "gcs:", "azure:", "encryptionSecretRef:"} {
		g.Expect(string(out)).To(ContainSubstring(want))
	}
	out, _ = render("pvc: {claimName: backup}")
	g.Expect(string(out)).To(ContainSubstring("schedules.all: continuous needs a bucket"))
}

func TestPodsOfAnArchiveAreAccepted(t *testing.T) {
	named := metav1.ObjectMeta{Namespace: newNamespace(t), Name: strings.Repeat("n", 47), UID: "1"}
	s, c := &v1alpha2.EtcdSnapshotSchedule{ObjectMeta: named}, &v1alpha2.EtcdCluster{ObjectMeta: named}
	s.Spec.Destination.S3 = &v1alpha2.S3Location{CredentialsSecretRef: &corev1.LocalObjectReference{Name: "store"}}
	in := resource.AgentIntent{OperatorImage: "operator", Source: resource.AgentSource{Trust: "trust", Client: "client", Root: "root"}}
	for _, pod := range []*corev1.Pod{
		resource.Archiver(s, c, in), resource.Pruner(s, nil, task.ArchiveSettings{}, in),
		resource.FinalRevisionPod(s, c, &v1alpha2.EtcdMember{ObjectMeta: named}, in),
	} {
		if err := kube.Create(t.Context(), pod, client.DryRunAll); err != nil {
			t.Error(err)
		}
	}
}

// checkArchiver requires that the operator runs the controller of archives, and that it begins to erase one with its schedule.
func checkArchiver(t *testing.T, g *WithT) {
	t.Helper()
	ns := newNamespace(t)
	created, o := object(t, "EtcdSnapshotSchedule", ns, "all", continuousSpec("", inS3)), &v1alpha2.EtcdSnapshotSchedule{}
	create(t, created)
	g.Expect(change(t, created, "deletionPolicy: Delete")).To(Succeed())
	g.Eventually(func(g Gomega) {
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(created), o)).To(Succeed())
		g.Expect(o.Finalizers).NotTo(BeEmpty())
		g.Expect(meta.IsStatusConditionFalse(o.Status.Conditions, v1alpha2.ConditionArchiving)).To(BeTrue())
	}).Should(Succeed())
	g.Expect(kube.Delete(t.Context(), o)).To(Succeed())
	g.Eventually(func() error {
		return kube.Get(t.Context(), client.ObjectKey{Namespace: ns, Name: "all-archive-pruner"}, &corev1.Pod{})
	}).Should(Succeed())
	g.Expect(change(t, created, "deletionPolicy: Retain")).To(Succeed())
	g.Eventually(func() error { return kube.Get(t.Context(), client.ObjectKeyFromObject(o), o) }).ShouldNot(Succeed())
}
