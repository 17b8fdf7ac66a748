package plugin

import (
	"strings"
	"testing"
	"time"

	"github.com/mattn/go-shellwords"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// restoreEnv has the cluster "demo", and a complete EtcdSnapshot of it with the name "now". change, if not nil, alters that snapshot.
func restoreEnv(change func(*v1alpha2.EtcdSnapshot)) testEnv {
	s := demoState(3)
	s.Cluster.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "demo-root"}}
	s.Cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	s.Cluster.Spec.Storage.Size = apiresource.MustParse("4Gi")
	o := snapshotObject("now", 2*time.Hour, v1alpha2.SnapshotComplete)
	if change != nil {
		change(o)
	}
	st := testEnv{state: s}
	st.objects = append(st.objects, o)
	return st
}

// Without --apply, "restore NAME" prints the manifest of a new cluster. The keys name golden files. The cluster "gone" does not exist,
// and "prod/now" is the snapshot "now" in the namespace prod.
func TestManifestsOfRestores(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*v1alpha2.EtcdSnapshot)
		args   []string
	}{
		"restore-like-the-cluster": {nil, []string{"copy", "--from", "now"}},
		"restore-cluster-gone": {func(o *v1alpha2.EtcdSnapshot) { o.Spec.ClusterRef.Name = "gone"; o.Status.Artifact.SizeBytes = 3 << 30 },
			[]string{"gone", "--from", "now"}},
		"restore-elsewhere": {func(o *v1alpha2.EtcdSnapshot) { o.Namespace, o.Spec.ClusterRef.Name = "prod", "gone" },
			[]string{"demo", "--from", "prod/now", "--version", "3.7.4"}},
		"restore-place": {nil, []string{"copy", "--from", "s3://backup/demo/now.db", "--endpoint", "https://s3.example.com",
			"--credentials", "s3", "--version", "3.6.16"}},
		"restore-volume": {nil, []string{"copy", "--from", "pvc://backup/demo/now.db", "--like", "demo"}},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := restoreEnv(c.change).run(t, append([]string{"restore"}, c.args...)...)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, name, out)
		})
	}
}

func TestRestoreRejectsUnsuitableSnapshots(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*v1alpha2.EtcdSnapshot)
		args   string
		want   string
	}{
		"an unfinished snapshot": {func(o *v1alpha2.EtcdSnapshot) { o.Status.Phase = v1alpha2.SnapshotStarted }, "copy --from now",
			"now is not complete: it is Started"},
		"a failed verification": {func(o *v1alpha2.EtcdSnapshot) {
			o.Status.Verification = &v1alpha2.SnapshotVerification{Message: "other keys"}
			setVerified(o, metav1.ConditionFalse)
		}, "copy --from now --apply", "the verification of now failed, its data differs from what was saved: other keys; " +
			"to restore it anyway, use its location: kubectl etcd -n default restore copy --from s3://backup/demo/now.db "},
		"a missing snapshot": {nil, "copy --from then", `no EtcdSnapshot "then"`},
		"an older etcd": {nil, "copy --from now --version 3.6.16",
			"etcd 3.6.16 cannot read a snapshot of etcd 3.7.3: use --version 3.7.3 or newer"},
		"a location without a version": {nil, "copy --from pvc://c/f.db", "add --version VERSION, or --like CLUSTER"},
		"a location without a file":    {nil, "copy --from pvc://c --version 3.6.16", "is not the exact location"},
		"a volume in another namespace": {onVolumeOfProd, "copy --from prod/now",
			"which Pods in other namespaces cannot mount"},
		"a missing cluster in --like": {nil, "copy --from now --like demi", `no EtcdCluster "demi"`},
		"an existing cluster": {nil, "demo --from now --like demo --apply",
			"already exists: to replace its data, use: kubectl etcd -n default restore demo --in-place --from now; "},
		"an existing cluster, from a store": {nil, "demo --from s3://b/k --region x --credentials s3 --like demo --apply",
			"restore demo --in-place --from s3://b/k --endpoint https://s3.x.amazonaws.com --region x --credentials s3; "},
		"no --from": {nil, "copy", `required flag(s) "from" not set`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := restoreEnv(c.change).run(t, append([]string{"restore"}, strings.Fields(c.args)...)...)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
	// For comparison: the unchanged snapshot is accepted.
	out, err := restoreEnv(nil).run(t, "restore", "copy", "--from", "now", "--apply")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "EtcdCluster copy is created, and starts from now.\n",
		"Note: users and passwords come from the snapshot: Secret demo-root must have")
}

// "restore" refuses an EtcdSnapshot whose verification failed, and suggests a command that restores from its location anyway. The test
// runs that command. It must print a manifest for the same location, with the settings that the refused command would have used.
func TestTheCommandSuggestedAfterAFailedVerificationWorks(t *testing.T) {
	amazon := &v1alpha2.S3Location{Endpoint: "https://s3.eu-central-1.amazonaws.com", Region: "eu-central-1", Bucket: "backup", Key: "my team"}
	private := &v1alpha2.S3Location{
		Endpoint: "https://s3.example.com:9000", Bucket: "backup", CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"},
		CASecretRef: &corev1.LocalObjectReference{Name: "ca"}, ServiceAccountName: "backup", ForcePathStyle: true,
	}
	volume := &v1alpha2.PVCLocation{ClaimName: "backup"}
	hosted := &v1alpha2.S3Location{Endpoint: "https://s3.example.com", Bucket: "backup"}
	for name, c := range map[string]struct {
		at                 v1alpha2.SnapshotLocation
		namespace, cluster string // of the snapshot; the only cluster that exists is demo in default
		args, says         string // of the refused command, and in the output of the suggested one
	}{
		"its cluster exists":   {v1alpha2.SnapshotLocation{S3: private}, "default", "demo", "--from now", "is copied from demo"},
		"its cluster is gone":  {v1alpha2.SnapshotLocation{S3: amazon}, "default", "gone", "--from now", "version: 3.7.5"},
		"in another namespace": {v1alpha2.SnapshotLocation{S3: private}, "prod", "demo", "--from prod/now", "version: 3.7.5"},
		"with --version":       {v1alpha2.SnapshotLocation{S3: hosted}, "default", "gone", "--from now --version 3.7.3", "version: 3.7.3"},
		"with --like":          {v1alpha2.SnapshotLocation{PVC: volume}, "default", "gone", "--from now --like demo", "copied from demo"},
	} {
		t.Run(name, func(t *testing.T) {
			var from *v1alpha2.EtcdSnapshot
			env := restoreEnv(func(o *v1alpha2.EtcdSnapshot) {
				o.Namespace, o.Spec.ClusterRef.Name, o.Spec.Destination = c.namespace, c.cluster, c.at
				o.Status.Verification = &v1alpha2.SnapshotVerification{Message: "other keys"}
				setVerified(o, metav1.ConditionFalse)
				from = o
			})
			_, err := env.run(t, append([]string{"restore", "copy"}, strings.Fields(c.args)...)...)
			if err == nil {
				t.Fatal("the snapshot is restored")
			}
			_, command, _ := strings.Cut(err.Error(), "kubectl etcd -n default restore ")
			words, _ := shellwords.Parse(command)
			args := append([]string{"restore"}, words...)
			out, err := env.run(t, args...)
			if err != nil {
				t.Fatalf("%q: %v", args, err)
			}
			contains(t, out, c.says)
			manifest := &v1alpha2.EtcdCluster{}
			if err := yaml.Unmarshal([]byte(out), manifest); err != nil {
				t.Fatal(err)
			}
			if got, want := manifest.Spec.Bootstrap.Restore.Source, task.LocationOf(from); !equality.Semantic.DeepEqual(*got, want) {
				t.Errorf("it restores %+v, want %+v", got, want)
			}
		})
	}
}

func onVolumeOfProd(o *v1alpha2.EtcdSnapshot) {
	o.Namespace = "prod"
	o.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backup"}}
}
