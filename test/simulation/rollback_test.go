package simulation

import (
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// replace does what a rollback of Helm and "kubectl replace" do: the manifest's version and annotations are all that remains.
func (w *world) replace(version string, annotations map[string]string) {
	w.edit(func(c *v1alpha2.EtcdCluster) { c.Spec.Version, c.Annotations = version, annotations })
}

// expectWithheldDowngrade returns the annotation that the status advises.
func (w *world) expectWithheldDowngrade(running string) map[string]string {
	w.t.Helper()
	w.runFor(5 * time.Minute)
	c := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionUpgradeReady)
	if !isSettledAt(running)(w) || c == nil || !slices.Contains(w.cluster().Status.Risks, "DowngradeNotAllowed") {
		w.t.Fatalf("the cluster should be ready with %s, and name the consent: %s", running, w.describe())
	}
	advice := regexp.MustCompile(`annotation (\S+)=(\S+),`).FindStringSubmatch(c.Message)
	return map[string]string{advice[1]: advice[2]}
}

func TestRollbackOfAFinishedUpgradeDowngradesOnlyWithANewConsent(t *testing.T) {
	const older, newer = "3.6.16", "3.7.5"
	w := newWorld(t, 1)
	runningVersion(older)(w)
	var inGit map[string]string
	for range 2 {
		w.replace(newer, nil)
		w.waitFor("the upgrade is finished", func() bool { return isSettledAt(newer)(w) })
		w.replace(older, inGit)
		inGit = w.expectWithheldDowngrade(newer)
		w.replace(older, inGit)
		w.waitFor("the downgrade has begun", func() bool { return w.countAtVersion(older) > 0 })
		w.replace(older, nil)
		w.waitFor("the downgrade is finished", func() bool { return isSettledAt(older)(w) })
	}
	w.verifySameMembers()
}

func TestRollbackNeedsConsentOnceAllMembersAreUpgraded(t *testing.T) {
	for upgraded, want := range map[int]string{1: "3.6.16", 3: "3.7.5"} {
		w := newWorld(t, 1)
		runningVersion("3.6.16")(w)
		w.replace("3.7.5", nil)
		w.waitFor("members are upgraded", func() bool { return w.countAtVersion("3.7.5") == upgraded })
		w.replace("3.6.16", nil)
		if w.runFor(10 * time.Minute); !isSettledAt(want)(w) {
			t.Errorf("with %d upgraded members, the cluster should end at %s: %s", upgraded, want, w.describe())
		}
	}
}

func TestRestartOutlivesItsAnnotation(t *testing.T) {
	w := newWorld(t, 1)
	runningVersion("3.6.16")(w)
	w.replace("3.6.16", map[string]string{v1alpha2.AnnotationRestartedAt: "now"})
	isRestarted := func(m *v1alpha2.EtcdMember) bool { return m.Spec.RestartedAt == "now" }
	w.waitFor("a member restarts", func() bool { return slices.ContainsFunc(stored[*v1alpha2.EtcdMember](w), isRestarted) })
	w.replace("3.6.16", nil)
	w.waitFor("the restart is finished", func() bool { return w.ready() && w.cluster().Status.Template.RestartedAt == "now" })
}

func TestSkippedPatchStaysSkippedWithoutItsAnnotation(t *testing.T) {
	w := newWorld(t, 1)
	runningVersion("3.6.16")(w)
	const skip = v1alpha2.AnnotationSkipPatches
	w.replace("3.6.16", map[string]string{skip: "3.6.18"})
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.UpdateStrategy.Patches = &v1alpha2.PatchSchedule{Schedule: "* * * * *"}
	})
	w.runFor(time.Minute)
	w.replace("3.6.16", nil)
	if w.runFor(5 * time.Minute); !isSettledAt("3.6.16")(w) {
		t.Fatal("the skipped patch came back:", w.describe())
	}
	w.replace("3.6.16", map[string]string{skip: ""})
	if w.runFor(10 * time.Minute); !isSettledAt("3.6.18")(w) {
		t.Fatal("an empty list should allow the patch:", w.describe())
	}
}

// refuseAndDelete deletes an object, and lets admission refuse its kind.
func (w *world) refuseAndDelete(object client.Object, name string) {
	object.SetNamespace(demo.Namespace)
	object.SetName(name)
	w.must(w.store.Delete(w.t.Context(), object))
	w.validate = func(o client.Object) error {
		if reflect.TypeOf(o) == reflect.TypeOf(object) {
			return apierrors.NewForbidden(schema.GroupResource{}, o.GetName(), errors.New("a policy says no"))
		}
		return nil
	}
}

func TestEachWriteThatKeepsBeingRefusedIsReported(t *testing.T) {
	for kind, object := range map[string]client.Object{"Service": &corev1.Service{}, "PodDisruptionBudget": &policyv1.PodDisruptionBudget{}} {
		t.Run(kind, func(t *testing.T) {
			w := newWorld(t, 1)
			running(3, "")(w)
			w.refuseAndDelete(object, demo.Name+map[string]string{"Service": "-client"}[kind])
			w.runFor(2 * time.Minute)
			st := w.cluster().Status
			c := meta.FindStatusCondition(st.Conditions, "WriteRefused")
			if c == nil || !strings.Contains(c.Message, "create "+kind+" "+object.GetName()) || !slices.Contains(st.Risks, "WriteRefused") {
				t.Fatalf("got %+v and the risks %v", c, st.Risks)
			}
			w.validate = nil
			w.runFor(time.Minute)
			if c := meta.FindStatusCondition(w.cluster().Status.Conditions, "WriteRefused"); c != nil {
				t.Errorf("the condition has stayed: %+v", c)
			}
		})
	}
}
