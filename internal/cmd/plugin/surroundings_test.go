package plugin

import (
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestDoctorNamesTheObjectsOfAMissingCluster(t *testing.T) {
	s := demoState(3)
	publishStatus(s, time.Minute)
	named := metav1.ObjectMeta{Namespace: s.Cluster.Namespace, Name: "app"}
	named.Labels = map[string]string{v1alpha2.LabelClientCertificateOf: "other"}
	other := corev1.LocalObjectReference{Name: "other"}
	out, _ := testEnv{state: s, objects: []client.Object{
		&corev1.Secret{ObjectMeta: named},
		&v1alpha2.EtcdSnapshotSchedule{ObjectMeta: named, Spec: v1alpha2.EtcdSnapshotScheduleSpec{ClusterRef: other}},
		&v1alpha2.EtcdDefragPolicy{ObjectMeta: named, Spec: v1alpha2.EtcdDefragPolicySpec{ClusterRef: other}},
	}}.run(t, "doctor", "-o", "json")
	NewWithT(t).Expect(out).To(ContainSubstring("name it: EtcdSnapshotSchedule app, EtcdDefragPolicy app, Secret app"))
}

func TestRestoreRefusesASnapshotThatTheStoreDoesNotGiveBack(t *testing.T) {
	for _, reason := range []string{"SnapshotMissing", "SnapshotCold"} {
		g, s := NewWithT(t), demoState(3)
		publishStatus(s, time.Minute)
		o := &v1alpha2.EtcdSnapshot{Namespace: s.Cluster.Namespace, Name: "old"}
		o.Spec.ClusterRef.Name, o.Spec.Destination.PVC = "demo", &v1alpha2.PVCLocation{ClaimName: "backups"}
		o.Status = v1alpha2.EtcdSnapshotStatus{
			Phase: v1alpha2.SnapshotComplete, Artifact: &v1alpha2.SnapshotArtifact{},
			Conditions: []metav1.Condition{{Type: "Unavailable", Status: metav1.ConditionTrue, Reason: reason, Message: "out of reach"}},
		}
		run := func(args ...string) string {
			return fmt.Sprint(testEnv{state: s, objects: []client.Object{o.DeepCopy()}}.run(t, args...))
		}
		g.Expect(run("snapshot", "list")).NotTo(ContainSubstring("Complete"))
		g.Expect(run("restore", "copy", "--from", "old")).To(HaveSuffix("out of reach"))
		g.Expect(run("restore", "demo", "--in-place", "--from", "old")).To(ContainSubstring("out of reach"))
	}
}

func TestCommandsSayWhatToDoInstead(t *testing.T) {
	paused := demoState(3)
	publishStatus(paused, time.Minute)
	paused.Cluster.Spec.Replicas, paused.Cluster.Status.LastReplicas = new(int32(0)), 3
	g := NewWithT(t)
	g.Expect(testEnv{state: paused}.run(t, "recover", "demo")).To(MatchRegexp(`(?s)Resume it first.*--replicas=3`))
	_, err := testEnv{state: demoState(3)}.run(t, "exec", "demo", "--", "snapshot", "save", "/var/lib/etcd/a.db")
	g.Expect(err).To(MatchError(ContainSubstring("snapshot save demo FILE")))
	for _, stream := range []string{"-", "/dev/null"} {
		_, err = testEnv{state: demoState(3)}.run(t, "restore", "copy", "--from", stream)
		g.Expect(err).To(MatchError(ContainSubstring("save it to a file first")))
	}
}
