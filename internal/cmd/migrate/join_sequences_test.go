package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func (w *joinWorld) editCluster(edit func(*v1alpha2.EtcdCluster)) {
	w.must(patchObject(w.scene.t.Context(), w.api, stored(w, w.key.Namespace, w.key.Name, &v1alpha2.EtcdCluster{}), edit))
}

// passRecordOffAsConcluded edits the record, and stores it under the name that it has after a join.
func (w *joinWorld) passRecordOffAsConcluded(edit func(*joinRecord)) {
	w.editCluster(func(o *v1alpha2.EtcdCluster) {
		var record joinRecord
		w.must(json.Unmarshal([]byte(o.Annotations[annotationJoin]), &record))
		edit(&record)
		text, err := json.Marshal(record)
		w.must(err)
		o.Annotations[annotationJoined] = string(text)
		delete(o.Annotations, annotationJoin)
	})
}

func TestRecordOfAnOpenJoinThatPassesForConcludedStopsNothingInAnotherNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, withoutDNSWait, withBank)
		w.must(w.run("begin"))
		w.passRecordOffAsConcluded(func(r *joinRecord) { r.Source, r.Services = joinSource{kindStatefulSet, "bank", "db"}, nil })
		w.source = ""
		err := w.run("finish")
		set := stored(w, "bank", "db", &appsv1.StatefulSet{})
		expectEqual(t, fmt.Sprint("replicas and labels in bank after ", err), []int{int(*set.Spec.Replicas), len(set.Labels)}, []int{3, 0})
	})
}

func TestRecordOfAnOpenJoinThatPassesForConcludedCopiesNoPasswordOfAnotherNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, toStore)
		w.writesLeft = 1 // only the held EtcdCluster exists, which each user of its namespace can write
		expectText(t, w.run("begin"), errKilled.Error())
		w.passRecordOffAsConcluded(func(*joinRecord) {})
		w.source, w.writesLeft = "", -1
		err := w.run("begin")
		var secrets corev1.SecretList
		w.must(w.api.List(t.Context(), &secrets, client.InNamespace("store")))
		expectEqual(t, fmt.Sprint("Secrets in store after ", err), len(secrets.Items), 0)
	})
}

func TestFinishThatStillRunsDoesNotMoveTheServiceAfterAnUndo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.lacksEndpoints = true
		w.beforeRequest = func() {
			if w.oldService().Spec.Selector["app"] == "" { // --finish waits for endpoints, and a person goes back in another terminal
				w.beforeRequest = nil
				w.must(w.run("undo"))
			}
		}
		err := w.run("finish")
		expectText(t, &w.out, "The old etcd is on its own again")
		expectEqual(t, fmt.Sprint("selector after ", err), w.oldService().Spec.Selector, map[string]string{"app": "etcd"})
	})
}

func TestUndoOfAnAbandonedJoinLeavesTheAddressesOfAFinishedOneAlone(t *testing.T) {
	for _, to := range []string{"shop/main", "store/main"} {
		inBubble(t, to, func(t *testing.T) {
			w := newJoinWorld(t, withoutDNSWait, func(s *scene) { s.to = "shop/first" })
			use := func(to string) { w.to = to; w.key, _ = parseTarget(to) }
			w.obstacle = "the first attempt gets no learner"
			expectText(t, w.run("begin"), w.obstacle)
			w.editCluster(func(o *v1alpha2.EtcdCluster) {
				o.UID, o.Status.Join.Members = "first", []v1alpha2.OutsideMember{{Name: "etcd-0"}}
			})
			use(to)
			w.obstacle = ""
			expectText(t, w.run("begin"), errObstacles.Error())
			expectText(t, &w.out, "--to shop/first --undo --apply")
			for _, name := range []string{"etcd", "etcd-headless"} { // as if an earlier version had begun the first one, without a lock
				w.must(patchObject(t.Context(), w.api, stored(w, "shop", name, &corev1.Service{}), dropLockAnnotations))
			}
			w.must(errors.Join(w.run("begin"), w.run("finish")))
			before := w.oldService().Spec
			use("shop/first")
			w.must(w.run("undo"))
			names := &discoveryv1.EndpointSlice{ObjectMeta: named("shop", "etcd-headless-moved")}
			if err := w.api.Get(t.Context(), client.ObjectKeyFromObject(names), names); err != nil {
				t.Error("the names of the old Pods lead nowhere: ", err)
			}
			expectEqual(t, "Service", w.oldService().Spec, before)
		})
	}
}

func TestUndoUnlocksAServiceWhoseLabelWasRemovedAsThePolicyAdvises(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.must(patchObject(t.Context(), w.api, w.oldService(), func(o *corev1.Service) { delete(o.Labels, v1alpha2.LabelJoinedInto) }))
		w.must(w.run("undo"))
		expectEqual(t, "release of the Service", w.oldService().Annotations[helmReleaseName], "old")
	})
}

func TestUndoWithoutTheClusterDoesNotReportSuccessWhileTheServiceLeadsToIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.finishUntil(func() bool { return w.oldService().Spec.Selector["app"] == "" })
		w.must(w.api.Delete(t.Context(), stored(w, "shop", "main", &v1alpha2.EtcdCluster{})))
		w.out.Reset()
		if w.run("undo") == nil && !strings.Contains(w.out.String(), "selector") {
			expectEqual(t, "selector after "+w.out.String(), w.oldService().Spec.Selector, map[string]string{"app": "etcd"})
		}
	})
}

func TestUndoWithoutTheClusterDoesNotDenyALockInAnotherNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, toStore)
		w.must(w.run("begin"))
		w.must(w.api.Delete(t.Context(), stored(w, "store", "main", &v1alpha2.EtcdCluster{})))
		w.source = ""
		w.out.Reset()
		if w.run("undo") == nil && w.isLocked() && !strings.Contains(strings.ToLower(w.out.String()), "source") {
			t.Errorf("the release is still locked after: %s", &w.out)
		}
	})
}

func TestUndoOfALaterJoinKeepsTheLabelOfAnEarlierOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, useOwnCluster, func(s *scene) { // as a join into the EtcdCluster shop/etcd has left it
			s.clients.Annotations, s.clients.Labels = nil, map[string]string{v1alpha2.LabelJoinedInto: "own"}
		})
		w.must(errors.Join(w.run("begin"), w.run("undo")))
		expectEqual(t, "label", w.oldService().Labels[v1alpha2.LabelJoinedInto], "own")
	})
}

func TestJoinThatWasGivenUpInTheStageVoteIsNotOpenedInTheStageOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.editCluster(func(o *v1alpha2.EtcdCluster) { // the operator compares the data in the stage Vote
			o.Spec.Join, o.Status.Join.Reached, o.Status.Join.ComparedAt = nil, "", new(metav1.Now())
		})
		expectText(t, w.run("undo"), "run the command again when")
		if stage := stored(w, "shop", "main", &v1alpha2.EtcdCluster{}).Spec.Join.Stage; stage == v1alpha2.JoinOwn {
			t.Error("--undo has set the stage Own, in which the operator removes each old member that is down")
		}
	})
}

func TestUndoIsRefusedWhileTheLearnerHasTheOnlyCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.editCluster(func(o *v1alpha2.EtcdCluster) {
			for i := range o.Status.Join.Members {
				o.Status.Join.Members[i].Healthy = false
			}
			o.Status.QuorumLoss = &v1alpha2.QuorumLossStatus{Token: "token"}
		})
		w.scaleOld(0)
		if expectText(t, w.run("finish"), "If the quorum is lost"); strings.Contains(w.out.String(), `roll back with "etcd-migrate join`) {
			t.Error("--finish advises --undo, although no old member is left")
		}
		err := w.run("undo")
		c := &v1alpha2.EtcdCluster{}
		if w.api.Get(t.Context(), w.key, c) != nil || c.Spec.Join.Stage == v1alpha2.JoinLeave {
			t.Error("--undo has told the learner to leave, and returned ", err)
		}
	})
}

func TestInterruptedUpgradeIsNoDeadEndAfterTheLastStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, withoutDNSWait)
		w.must(w.run("begin"))
		w.finishUntil(func() bool { return w.oldReplicas() == 0 })
		w.must(patchObject(t.Context(), w.api, stored(w, "shop", "release.v10", &corev1.Secret{}), func(o *corev1.Secret) {
			o.Labels["status"] = "pending-upgrade" // Helm was killed, so this stays
		}))
		w.force = true
		w.out.Reset()
		if finish, undo := w.run("finish"), w.run("undo"); finish != nil && undo != nil {
			t.Errorf("--finish --force: %v\n--undo: %v\n%s", finish, undo, &w.out)
		}
	})
}

func TestAdviceTurnsOffNoSubchartThatAlsoRunsTheApplication(t *testing.T) {
	w := newJoinWorld(t, func(s *scene) {
		const source = "---\n# Source: platform/charts/gateway/templates/"
		s.manifest = source + "a.yaml\nkind: Service\nmetadata: {name: etcd}\n" +
			source + "b.yaml\nkind: StatefulSet\nmetadata: {name: etcd}\n" +
			source + "c.yaml\nkind: Deployment\nmetadata: {name: gateway}\n"
		s.chart = []byte(`{"metadata": {"version": "2.0.0", "dependencies": [{"name": "gateway", "condition": "gateway.enabled"}]}}`)
	})
	if w.must(w.run("plan")); strings.Contains(w.out.String(), "gateway:\n      enabled: false") {
		_, advice, _ := strings.Cut(w.out.String(), "After the migration")
		t.Error(advice)
	}
}

func TestReleaseWithAnApplicationOfAnotherKindIsNeverUninstalled(t *testing.T) {
	for _, kind := range []string{"Rollout", "DeploymentConfig", "Cluster"} {
		w := newJoinWorld(t, func(s *scene) { s.manifest = storedManifest + "---\nkind: " + kind + "\nmetadata: {name: shop}\n" })
		if w.must(w.run("plan")); strings.Contains(w.out.String(), "helm uninstall") {
			t.Errorf("the plan uninstalls a release with a %s", kind)
		}
	}
}

func TestRepairDoesNotReportSuccessForAServiceThatItHasSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, withoutDNSWait)
		w.must(errors.Join(w.run("begin"), w.run("finish")))
		w.must(patchObject(t.Context(), w.api, w.oldService(), func(o *corev1.Service) { // "helm upgrade --force" replaces the object
			o.Labels, o.Spec.Selector = nil, map[string]string{"app": "etcd"}
		}))
		w.out.Reset()
		if w.run("finish") == nil && w.isAstray() && !strings.Contains(w.out.String(), "Service etcd ") {
			t.Error(&w.out)
		}
	})
}
