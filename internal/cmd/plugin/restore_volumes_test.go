package plugin

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func retainedPVC(name, cluster, uid string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{
		Namespace: "default", Name: name,
		Annotations: map[string]string{v1alpha2.AnnotationMemberID: "1", v1alpha2.AnnotationClaimName: name},
		Labels:      map[string]string{v1alpha2.LabelCluster: cluster, v1alpha2.LabelClusterUID: uid, v1alpha2.LabelMember: name}}
}

func TestRestoreChoosesRetainedVolumes(t *testing.T) {
	for args, want := range map[string]string{
		"old --from volumes --like demo":     "the newest data on a, b, without",
		"old --from volumes --version 3.7.4": "its clients need certificates",
		"old --from volumes":                 "apply the manifest of the cluster first",
		"new --from volume/a --like demo":    "newer writes may be on PVCs that you omitted: b",
		"new --from volume/d --like demo":    "newer writes may be on PVCs that you omitted: c",
		"new --from volumes":                 "there is no retained PVC of a cluster named new",
		"new --from volume/":                 `there is no PVC named ""`,
		"new --from volume/a,c":              "a and c are from different clusters",
		"new --from volume/x":                "kubectl -n default get pvc",
		"new --from volume/bare --like demo": "the newest data on bare, without",
		"old --from volume":                  "use --from volumes",
		"old --from pvc/a":                   "use --from volumes",
		"old --from data-old-1":              "use --from volumes",
		"twice --from volumes":               "--from volume/d",
		"lost --from volumes":                "--from volume/left",
		"demo --in-place --from volume/a":    `demo has no PVC named "a"`,
	} {
		env, aside := restoreEnv(nil), retainedPVC("aside", "old", "1")
		aside.Labels[v1alpha2.LabelSetAside] = v1alpha2.SetAsideRecovered
		left := retainedPVC("left", "lost", "4")
		left.Labels[v1alpha2.LabelSetAside] = v1alpha2.SetAsideRecovered
		env.objects = append(env.objects, aside, left, retainedPVC("a", "old", "1"), retainedPVC("b", "old", "1"),
			retainedPVC("c", "twice", "2"), retainedPVC("d", "twice", "3"),
			&corev1.PersistentVolumeClaim{Namespace: "default", Name: "bare"})
		if got := fmt.Sprint(env.run(t, strings.Fields("restore "+args)...)); !strings.Contains(got, want) {
			t.Errorf("%s: %q is missing in:\n%s", args, want, got)
		}
	}
}

func TestRestoreUsesWrongVolumesOnlyByName(t *testing.T) {
	for _, tc := range []struct{ from, a, b, want string }{
		{"volumes", `{"trust":"Outvoted"}`, "", "a is not used: its data differs from that of a majority"},
		{"volumes", `{"trust":"Disputed","group":"x"}`, `{"trust":"Disputed","group":"y"}`, "--from volume/b: it has the data of y"},
		{"volume/a,b", `{"trust":"Disputed","group":"x"}`, `{"trust":"Disputed","group":"y"}`, "nothing was changed"},
		{"volume/a", `{"trust":"Outvoted"}`, "", "all members will serve the values of a, which may be wrong"},
	} {
		env := restoreEnv(nil)
		for name, record := range map[string]string{"a": tc.a, "b": tc.b} {
			pvc := retainedPVC(name, "old", "1")
			pvc.Annotations[v1alpha2.AnnotationData] = record
			env.objects = append(env.objects, pvc)
		}
		got := fmt.Sprint(env.run(t, "restore", "old", "--from", tc.from, "--like", "demo"))
		if !strings.Contains(strings.Join(strings.Fields(got), " "), tc.want) {
			t.Errorf("%+v:\n%s", tc, got)
		}
	}
}

func TestRestoreOfABackupBesideRetainedVolumesNeedsConsent(t *testing.T) {
	for flag, want := range map[string]string{"--dry-run": "newer data on a", "--apply": "add --yes to confirm", "--yes": "is created"} {
		env := restoreEnv(nil)
		env.objects = append(env.objects, retainedPVC("a", "old", "1"))
		if got := fmt.Sprint(env.run(t, "restore", "old", "--from", "now", flag)); !strings.Contains(got, want) {
			t.Errorf("%s: %q is missing in:\n%s", flag, want, got)
		}
	}
}

func TestDoctorListsTheVolumesOfDeletedClusters(t *testing.T) {
	s := demoState(3)
	env := testEnv{state: s}
	orphan := &v1alpha2.EtcdMember{ObjectMeta: retainedPVC("serving", "orphaned", "3").ObjectMeta}
	env.objects = append(env.objects, retainedPVC("a", "old", "1"), retainedPVC("b", "old", "1"), retainedPVC("c", "demo", "2"),
		retainedPVC("own", "demo", string(s.Cluster.UID)), retainedPVC("serving", "orphaned", "3"), orphan)
	for args, want := range map[string][]string{"doctor": {"a b", "c"}, "doctor demo": {"c"}} {
		out, _ := env.run(t, strings.Fields(args)...)
		for _, pvcs := range want {
			if !strings.Contains(out, "kubectl -n default delete pvc "+pvcs) {
				t.Errorf("%s: no command deletes %s:\n%s", args, pvcs, out)
			}
		}
		if strings.Count(out, "To get the cluster back") != len(want)-1 {
			t.Errorf("%s: only the cluster that is missing can be brought back:\n%s", args, out)
		}
		if strings.Count(out, "delete pvc") != len(want) {
			t.Errorf("%s: more than %q would be deleted:\n%s", args, want, out)
		}
	}
}

func TestDoctorSeesThatTheSnapshotsAreDeletedBeforeTheirScheduleDoes(t *testing.T) {
	env := testEnv{state: demoState(3)}
	schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: "default", Name: "daily"}
	schedule.Spec.ClusterRef.Name, schedule.Status.LastSuccessfulTime = "demo", new(metav1.Now())
	env.objects = append(env.objects, schedule)
	contains(t, env.transcript(t, "doctor demo"), "may be lost", "daily-snapshots")
	env.objects = append(env.objects, &corev1.PersistentVolumeClaim{Namespace: "default", Name: "daily-snapshots"})
	if out := env.transcript(t, "doctor demo"); strings.Contains(out, "BackupFailing") {
		t.Errorf("the PVC exists:\n%s", out)
	}
}

func TestCommandsForADeletedClusterSayHowToGetItBack(t *testing.T) {
	env := testEnv{state: demoState(3)}
	env.objects = append(env.objects, retainedPVC("data-a", "old", "1"))
	for _, command := range []string{"doctor", "status", "recover", "restart"} {
		_, err := env.run(t, command, "old")
		if text := fmt.Sprint(err); !strings.Contains(text, "data-a") || !strings.Contains(text, "apply its manifest again") {
			t.Errorf("%s: got %s", command, text)
		}
	}
}

func TestDoctorDeletesNothingThatIsStillNeeded(t *testing.T) {
	env := testEnv{state: demoState(3)}
	restoring := &v1alpha2.EtcdCluster{Namespace: "default", Name: "restoring", UID: "9"}
	restoring.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Volumes: &[]string{"source"}}}
	pod := &corev1.Pod{Namespace: "default", Name: "etcd-0"}
	pod.Spec.Volumes = []corev1.Volume{{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "mounted"}}}
	waiting := &v1alpha2.EtcdCluster{Namespace: "default", Name: "waiting", UID: "8"}
	env.objects = append(env.objects, waiting, retainedPVC("awaited", "waiting", "7"))
	env.objects = append(env.objects, restoring, pod, retainedPVC("source", "old", "1"), retainedPVC("mounted", "serving", "2"),
		retainedPVC("first", "twice", "3"), retainedPVC("second", "twice", "4"), retainedPVC("previous", "demo", "5"),
		retainedPVC("last", "gone", "6"))
	out, _ := env.run(t, "doctor")
	for command, isWanted := range map[string]bool{
		"delete pvc source": false, "delete pvc mounted": false, "delete pvc second": true, "delete pvc previous": true,
		"cluster-uid=3": false, "cluster-uid=4": false, "cluster-uid=5": false, "cluster-uid=6": true, "delete pvc awaited": false,
	} {
		if strings.Contains(out, command) != isWanted {
			t.Errorf("%q is printed: %t", command, !isWanted)
		}
	}
}

func TestRestoreSaysWhatAnotherSpecLeavesOpen(t *testing.T) {
	for args, want := range map[string]string{
		"copy --from now": "",
		"copy --from pvc://backup/now.db --like demo":             "a NetworkPolicy",
		"copy --from pvc://backup/now.db --version 3.7.4 --apply": "authentication, a NetworkPolicy",
	} {
		out, err := restoreEnv(nil).run(t, strings.Fields("restore "+args)...)
		_, got, _ := strings.Cut(out, "Its spec does not require: ")
		if got, _, _ = strings.Cut(got, "."); err != nil || got != want {
			t.Errorf("%s: got %q and %v, want %q", args, got, err, want)
		}
	}
}
