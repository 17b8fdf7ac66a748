package plugin

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// syncFromGit marks o as Argo CD does after it has applied a manifest with this field in its spec.
func syncFromGit(o client.Object, field string) {
	o.SetAnnotations(map[string]string{
		"argocd.argoproj.io/tracking-id": "shop", corev1.LastAppliedConfigAnnotation: `{"spec":{"` + field + `":{}}}`,
	})
}

func TestUpgradeFailsIfGitUndoesIt(t *testing.T) {
	for _, flags := range []string{"", " --watch"} {
		s := demoState(3)
		publishStatus(s, 0)
		syncFromGit(s.Cluster, "version")
		out, _ := testEnv{state: s}.play(t, "upgrade demo --to 3.7.4 --yes"+flags, func(c *v1alpha2.EtcdCluster) { c.Spec.Version = "3.7.3" })
		contains(t, out, "Argo CD manages demo", "the change to demo was reverted")
	}
}

func TestScheduleSetUnderGitOps(t *testing.T) {
	for name, c := range map[string]struct {
		flags, want  string
		heals, fails bool
	}{
		"the edit stays":        {flags: "--every 7h", want: "Warning: Argo CD manages"},
		"the edit is undone":    {flags: "--every 7h", want: "was reverted", heals: true, fails: true},
		"another kind of store": {flags: "--to gs://other/demo --credentials gcs", want: "change spec.destination in Git", fails: true},
	} {
		inGit := snapshotObjects()[4].(*v1alpha2.EtcdSnapshotSchedule)
		syncFromGit(inGit, "destination")
		out, err := testEnv{state: demoState(1), objects: []client.Object{inGit.DeepCopy()}, operator: func(kube client.Client) {
			now := &v1alpha2.EtcdSnapshotSchedule{}
			if c.heals && kube.Get(t.Context(), client.ObjectKeyFromObject(inGit), now) == nil {
				now.Spec = inGit.Spec
				_ = kube.Update(t.Context(), now) // the next poll tries again
			}
		}}.run(t, strings.Fields("schedule set demo "+c.flags)...)
		if err != nil {
			out = err.Error()
		}
		if (err != nil) != c.fails || !strings.Contains(out, c.want) {
			t.Errorf("%s: %s", name, out)
		}
	}
}

func TestRestoreKeepsTheVersionInGit(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Namespace: "default", Name: "back", UID: "u2"}
	c.Spec.Version = "3.5.36"
	c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: "ClusterFromBackup"}}
	syncFromGit(c, "version")
	env := restoreEnv(nil)
	env.objects = append(env.objects, c)
	contains(t, env.transcript(t, "restore back --from now --version 3.7.4 --apply"), "change the version in Git")
}

func TestRestoreDoesNotReplaceARequestInGit(t *testing.T) {
	env := servingEnv(v1alpha2.StorageMediumMemory).after(asks(earlierToken))
	syncFromGit(env.state.Cluster, "recovery")
	out, c := env.play(t, "restore demo --in-place --from last-week --force --apply")
	contains(t, out, "remove that from Git first")
	if c.Spec.Recovery.Token != earlierToken {
		t.Errorf("the request is %+v", c.Spec.Recovery)
	}
}
