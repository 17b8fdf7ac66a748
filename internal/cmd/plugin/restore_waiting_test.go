package plugin

import (
	"errors"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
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
		if from := resource.RestoreOf(c); (from.SnapshotRef != nil && from.Upload == nil) != decides {
			t.Errorf("%q: the cluster starts from %+v", flags, from)
		}
		if c.Spec.Bootstrap.Restore.Upload == nil || c.Spec.Version != "" {
			t.Errorf("%q: the spec has changed: %+v", flags, c.Spec)
		}
		if got := resource.WantedVersion(c); (got == "3.7.3") != strings.Contains(flags, "--version") {
			t.Errorf("%q: the cluster starts with etcd %s", flags, got)
		}
	}
}

// An operator whose CRD has no restore.volumes knows only spec.bootstrap, and would wait forever beside a choice in JSON.
func TestRestoreStartsAWaitingClusterOfAnOlderOperator(t *testing.T) {
	for _, application := range []string{"", "shop"} {
		c := &v1alpha2.EtcdCluster{Namespace: "default", Name: "back", UID: "u2"}
		c.Annotations = map[string]string{"argocd.argoproj.io/tracking-id": application}
		c.Status.WantedVersion = "3.7.4"
		c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: "ClusterFromBackup"}}
		env := restoreEnv(nil)
		env.objects = append(env.objects, c)
		env.validate = func(r kubetest.Request) error {
			if c, ok := r.Object.(*v1alpha2.EtcdCluster); ok && c.Spec.Bootstrap != nil && c.Spec.Bootstrap.Restore.Volumes != nil {
				return errors.New("restore needs exactly one of source, snapshotRef and upload")
			}
			return nil
		}
		env.inspect = func(kube client.Client) { kubetest.Must(t, kube.Get(t.Context(), client.ObjectKeyFromObject(c), c)) }
		_, err := env.run(t, "restore", "back", "--from", "now", "--apply")
		starts := c.Annotations[v1alpha2.AnnotationStartWith] == "snapshot-u2" && c.Spec.Bootstrap != nil
		if starts != (application == "") || starts != (err == nil) {
			t.Errorf("application %q: the cluster starts: %t; the command returns %v", application, starts, err)
		}
	}
}
