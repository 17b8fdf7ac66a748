package migrate

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// withBank adds a namespace that has nothing to do with the join.
func withBank(s *scene) {
	text, _ := encodeRelease(map[string]any{"manifest": "kind: Service\nmetadata: {name: etcd}\n"})
	release := &corev1.Secret{ObjectMeta: named("bank", "release"), Data: map[string][]byte{releaseKey: text}}
	release.Labels = map[string]string{"owner": "helm", "name": "db"}
	s.more = append(s.more, release,
		parsed[appsv1.StatefulSet](s.t, `{metadata: {name: db, namespace: bank, uid: db}, spec: {replicas: 3}}`),
		parsed[corev1.Service](s.t, `{metadata: {name: db, namespace: bank}, spec: {type: ExternalName, externalName: db.example}}`))
}

func toStore(s *scene) { s.to = "store/main" }

// editRecord changes the record, as each user of the new cluster's namespace can. In the stage Vote, no command writes it again.
func (w *joinWorld) editRecord(edit func(*joinRecord)) {
	c, record := stored(w, w.key.Namespace, w.key.Name, &v1alpha2.EtcdCluster{}), joinRecord{}
	w.must(json.Unmarshal([]byte(c.Annotations[annotationJoin]), &record))
	edit(&record)
	text, err := json.Marshal(record)
	w.must(err)
	c.Annotations[annotationJoin], c.Spec.Join.Stage = string(text), v1alpha2.JoinVote
	w.must(w.api.Update(w.scene.t.Context(), c))
}

func (w *joinWorld) bankVersions() []string {
	return []string{
		stored(w, "bank", "db", &corev1.Service{}).ResourceVersion, stored(w, "bank", "db", &appsv1.StatefulSet{}).ResourceVersion,
		stored(w, "bank", "release", &corev1.Secret{}).ResourceVersion,
	}
}

func TestAnEditedRecordChangesNoOtherNamespace(t *testing.T) {
	services := []oldService{{Name: "db", ClusterIPs: []string{"10.96.0.50"}}}
	for name, edit := range map[string]func(*joinRecord){
		"source":   func(r *joinRecord) { r.Source, r.Services = joinSource{kindStatefulSet, "bank", "db"}, services },
		"machines": func(r *joinRecord) { r.Source, r.Services = joinSource{kindMachines, "bank", "db"}, services },
		"release":  func(r *joinRecord) { r.Release = client.ObjectKey{Namespace: "bank", Name: "db"} },
	} {
		for _, mode := range []string{"finish", "undo"} {
			inBubble(t, name+" "+mode, func(t *testing.T) {
				w := newJoinWorld(t, withoutDNSWait, withBank, func(s *scene) { s.set.Annotations = nil })
				w.must(w.run("begin"))
				w.editRecord(edit)
				before := w.bankVersions()
				w.source = ""
				err := w.run(mode)
				expectEqual(t, fmt.Sprint("versions in bank after ", err, &w.out), w.bankVersions(), before)
			})
		}
	}
}

func TestAStatefulSetCannotClaimTheReleaseOfAnotherNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, withoutDNSWait, withBank, func(s *scene) {
			s.force, s.set.Annotations = true, map[string]string{helmReleaseNamespace: "bank", helmReleaseName: "db"}
		})
		before := w.bankVersions()
		w.must(w.run("begin"))
		w.must(w.run("finish"))
		expectEqual(t, "versions in bank", w.bankVersions(), before)
	})
}

func TestARepeatedBeginningReadsNoSourceThatOnlyTheRecordNames(t *testing.T) {
	for name, source := range map[string]func(*scene){"another namespace": toStore, "machines": useMachines} {
		inBubble(t, name, func(t *testing.T) {
			w := newJoinWorld(t, source)
			w.writesLeft = 1
			expectText(t, w.run("begin"), errKilled.Error())
			w.source, w.writesLeft = "", 0
			expectText(t, w.run("begin"), "specify the source")
		})
	}
}

func TestASourceInAnotherNamespaceConfirmsItsJoin(t *testing.T) {
	for _, source := range []string{"chart", "bare Pods", "own cluster"} {
		for _, mode := range []string{"finish", "undo"} {
			inBubble(t, source+" "+mode, func(t *testing.T) {
				w := newJoinWorld(t, withoutDNSWait, joinSources[source], toStore)
				w.must(w.run("begin"))
				w.source = ""
				w.must(w.run(mode))
				expectEqual(t, "annotations", stored(w, "shop", "etcd", &appsv1.StatefulSet{}).Annotations, map[string]string{helmReleaseName: "old"})
			})
		}
	}
}

func TestAJoinOfAnEarlierReleaseEndsWithThePrintedCommand(t *testing.T) {
	for _, mode := range []string{"finish", "undo"} {
		inBubble(t, mode, func(t *testing.T) {
			w := newJoinWorld(t, withoutDNSWait, toStore)
			w.must(w.run("begin"))
			w.must(patchObject(t.Context(), w.api, w.set, func(o *appsv1.StatefulSet) { o.Annotations = map[string]string{helmReleaseName: "old"} }))
			w.source = ""
			expectText(t, w.run(mode), `"etcd-migrate join shop/statefulset/etcd --to store/main --`+mode+` --apply"`)
			w.source = "shop/statefulset/etcd"
			w.runKilled(mode)
			expectEqual(t, "Service has moved", stored(w, "shop", "etcd", &corev1.Service{}).Spec.ExternalName != "", mode == "finish")
		})
	}
}

func TestANamedSourceGivesAwayOnlyItsOwnServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		web := parsed[corev1.Service](t, `{metadata: {name: web, namespace: shop}, spec: {selector: {app: web}}}`)
		w := newJoinWorld(t, withoutDNSWait, toStore, func(s *scene) { s.more = append(s.more, web) })
		w.must(w.run("begin"))
		w.editRecord(func(r *joinRecord) {
			r.Services = append(r.Services, oldService{Name: "web"}, oldService{Name: "web", ClusterIPs: []string{corev1.ClusterIPNone}})
		})
		before := stored(w, "shop", "web", &corev1.Service{})
		w.must(w.run("finish"))
		expectEqual(t, "Service web", stored(w, "shop", "web", &corev1.Service{}), before)
		expectText(t, &w.out, "Service web does not route to")
		if strings.Contains(fmt.Sprint(w.objects()), "web-moved") {
			t.Error("Service web has got endpoints")
		}
	})
}

func TestANamedSourceGivesAwayOnlyItsOwnPods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		web := &corev1.Pod{ObjectMeta: named("shop", "web")}
		w := newJoinWorld(t, withoutDNSWait, useOwnCluster, func(s *scene) { s.more = append(s.more, web) })
		w.must(w.run("begin"))
		w.editRecord(func(r *joinRecord) { r.Members[0].Pod = "web" })
		expectText(t, w.run("finish"), "Pod web")
		stored(w, "shop", "web", &corev1.Pod{})
	})
}

func TestAPodOfAnotherNamespaceDoesNotPassForTheOperator(t *testing.T) {
	w := newJoinWorld(t, func(s *scene) {
		s.addOperator("--cluster-domain=other.example")
		s.more[len(s.more)-1].SetNamespace("bank")
		s.addOperator()
	})
	if found := (&joiner{command: w.newCommand()}).findOperator(t.Context()); found != nil {
		t.Errorf("the operator is in namespace %s", found.Namespace)
	}
}
