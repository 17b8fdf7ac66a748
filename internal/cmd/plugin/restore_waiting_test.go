package plugin

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

func TestRestoreGivesAWaitingClusterItsSnapshot(t *testing.T) {
	for flags, decides := range map[string]bool{"": false, "--apply": true, "--version 3.7.3 --apply": true, "--in-place --apply": true} {
		c := &v1alpha2.EtcdCluster{Namespace: "default", Name: "back", UID: "u2"}
		c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Upload: &v1alpha2.SnapshotUpload{File: "old.db"}}}
		c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: "ClusterFromBackup"}}
		c.Status.WantedVersion = "3.7.4"
		env := restoreEnv(nil)
		env.objects = append(env.objects, c)
		env.inspect = func(kube client.Client) {
			if err := kube.Get(t.Context(), client.ObjectKeyFromObject(c), c); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := env.run(t, strings.Fields("restore back --from now "+flags)...); err != nil {
			t.Fatal(err)
		}
		if from := intent.RestoreOf(c); (from.SnapshotRef != nil && from.Upload == nil) != decides {
			t.Errorf("%q: the cluster starts from %+v", flags, from)
		}
		if c.Spec.Bootstrap.Restore.Upload == nil || c.Spec.Version != "" {
			t.Errorf("%q: the spec has changed: %+v", flags, c.Spec)
		}
		if got := intent.WantedVersion(c); (got == "3.7.3") != strings.Contains(flags, "--version") {
			t.Errorf("%q: the cluster starts with etcd %s", flags, got)
		}
	}
}

func TestRestoreOfABackupNamesTheVolumesThatAClusterWaitsBeside(t *testing.T) {
	for _, args := range []string{"restore old --from now", "restore old --from now --apply"} {
		c := &v1alpha2.EtcdCluster{Namespace: "default", Name: "old", UID: "2"}
		c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: "VolumesRetained"}}
		c.Status.WantedVersion = "3.7.4"
		env := restoreEnv(nil)
		env.objects = append(env.objects, c, retainedPVC("a", "old", "1"), retainedPVC("own", "old", "2"))
		out, err := env.run(t, strings.Fields(args)...)
		if err != nil || !strings.Contains(out, "newer data on a,") || strings.Contains(out, "a, own") {
			t.Errorf("%s: %v\n%s", args, err, out)
		}
	}
}
