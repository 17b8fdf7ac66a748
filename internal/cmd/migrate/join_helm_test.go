package migrate

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

const subchartSet = "---\n# Source: shop/charts/etcd/templates/set.yaml\nkind: StatefulSet\nmetadata: {name: etcd}\n"

// asSubchart puts etcd below a chart with these defaults for externalEtcd.
func asSubchart(external string) func(*scene) {
	return func(s *scene) {
		s.manifest = "---\nkind: Service\nmetadata: {name: etcd}\n" + subchartSet
		s.chart = []byte(`{"metadata": {"version": "2.0.0", "dependencies": [{"name": "etcd", "condition": "etcd.enabled,global.etcd"}]},
			"values": {"externalEtcd": ` + external + `}}`)
	}
}

func withPreUpgradeJob(s *scene) {
	s.hooks = []map[string]string{{"manifest": "- /scripts/etcd/preupgrade.sh"}}
}

func withStopHook(s *scene) {
	hook := &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{"/scripts/etcd/prestop.sh"}}}
	s.pod.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: hook}
}

func withVolume(size string) func(*scene) {
	return func(s *scene) {
		s.addArgs("--data-dir=/volume/data")
		pod := &s.pod.Spec
		pod.Volumes = append(pod.Volumes, *parsed[corev1.Volume](s.t, `{name: data, persistentVolumeClaim: {claimName: data}}`))
		pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "data", MountPath: "/volume"})
		s.more = append(s.more, parsed[corev1.PersistentVolumeClaim](s.t,
			`{metadata: {name: data, namespace: shop}, spec: {resources: {requests: {storage: `+size+`}}}}`))
	}
}

func useSelfSignedMembers(s *scene) {
	data := s.useCertificates(0).Data
	pair, err := tls.X509KeyPair(data["tls.crt"], data["tls.key"])
	kubetest.Must(s.t, err)
	der, err := x509.CreateCertificate(rand.Reader, pair.Leaf, pair.Leaf, pair.Leaf.PublicKey, pair.PrivateKey)
	kubetest.Must(s.t, err)
	data["tls.crt"] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	data["ca.crt"] = data["tls.crt"]
}

func kindsIn(release *helmRelease) (kinds []string) {
	for _, d := range release.documents() {
		kinds = append(kinds, d.Kind)
	}
	return kinds
}

func (w *joinWorld) oldService() *corev1.Service { return stored(w, "shop", "etcd", &corev1.Service{}) }

// isLocked reports whether Helm would find a Service that is neither in the release nor marked as its own.
func (w *joinWorld) isLocked() bool {
	release, err := apiClient{Client: w.api}.readRelease(w.scene.t.Context(), client.ObjectKey{Namespace: "shop", Name: "old"})
	w.must(err)
	return w.oldService().Annotations[helmReleaseName] == "" && kindsIn(release)[0] != "Service"
}

// takeServiceBack does what an upgrade by Helm 3 does: it merges its labels into the selector.
func (w *joinWorld) takeServiceBack() {
	w.must(patchObject(w.scene.t.Context(), w.api, w.oldService(), func(o *corev1.Service) { o.Spec.Selector["app"] = "etcd" }))
}

func (w *joinWorld) isAstray() bool {
	return resource.IsMisrouted(stored(w, "shop", "main", &v1alpha2.EtcdCluster{}), w.oldService())
}

func (w *joinWorld) scaleOld(replicas int32) {
	w.must(patchObject(w.scene.t.Context(), w.api, w.set, func(o *appsv1.StatefulSet) { o.Spec.Replicas = &replicas }))
}

// finishUntil runs --finish, one write at a time, until isFarEnough.
func (w *joinWorld) finishUntil(isFarEnough func() bool) {
	for !isFarEnough() {
		w.writesLeft = 1
		expectText(w.scene.t, w.run("finish"), errKilled.Error())
	}
	w.writesLeft = -1
}

func TestHelmIsLockedOutUntilTheJoinIsUndone(t *testing.T) {
	for name, isDeleted := range map[string]bool{"undone": false, "deleted by a person": true} {
		inBubble(t, name, func(t *testing.T) {
			w := newJoinWorld(t, withPreUpgradeJob)
			before := w.objects()
			w.must(w.run("begin"))
			expectEqual(t, "locked", w.isLocked(), true)
			if isDeleted {
				w.must(w.api.Delete(t.Context(), stored(w, "shop", "main", &v1alpha2.EtcdCluster{})))
			}
			w.runKilled("undo")
			expectEqual(t, "objects", w.objects(), before)
		})
	}
}

func TestServiceThatHelmTakesBackIsMovedAgainBeforeTheNextStop(t *testing.T) {
	for _, at := range []string{"stop and remove the old", "stopping etcd-2", "stopping etcd-0", "detach the old Services from their Helm"} {
		inBubble(t, at, func(t *testing.T) {
			w := newJoinWorld(t, withoutDNSWait)
			w.must(w.run("begin"))
			stops := -1
			w.beforeRequest = func() {
				now := strings.Count(w.out.String(), "stopping")
				if stops < 0 && strings.Contains(w.out.String(), at) {
					stops = now
					w.takeServiceBack()
				} else if stops >= 0 && now > stops && w.isAstray() {
					t.Fatal("a member stops while the Service leads nowhere")
				}
			}
			w.must(w.run("finish"))
			expectEqual(t, "taken back, and astray", []bool{stops >= 0, w.isAstray()}, []bool{true, false})
		})
	}
}

func TestNoOldMemberStopsWhileTheOldServiceHasNoEndpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.lacksEndpoints = true
		expectText(t, w.run("finish"), "Service etcd routes to no ready new member")
		expectEqual(t, "replicas", w.oldReplicas(), 3)
		w.takeServiceBack()
		w.must(w.run("undo"))
		expectEqual(t, "selector", w.oldService().Spec.Selector, map[string]string{"app": "etcd"})
	})
}

func TestMembersThatAnUpgradeHasStartedAgainDoNotStopTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.beforeRequest = func() {
			if len(w.removed) == 2 && time.Since(w.removed[1]) > 20*time.Second { // the last member waits for DNS
				w.scaleOld(3)
			}
		}
		expectText(t, w.run("finish"), errScaledUp.Error())
		expectEqual(t, "replicas", w.oldReplicas(), 3)
	})
}

func TestFinishRepairsTheOldServicesAfterTheMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, withoutDNSWait)
		w.must(errors.Join(w.run("begin"), w.run("finish")))
		w.takeServiceBack()
		w.scaleOld(3)
		expectText(t, w.run("finish"), "kubectl scale statefulset etcd -n shop --replicas=2")
		expectEqual(t, "astray, and replicas", []any{w.isAstray(), w.oldReplicas()}, []any{false, int32(3)})
		w.scaleOld(0)
		w.must(w.run("finish"))

		w.must(patchObject(t.Context(), w.api, w.oldService(), func(o *corev1.Service) { delete(o.Labels, v1alpha2.LabelJoinedInto) }))
		w.takeServiceBack()
		w.must(w.run("finish"))
		expectEqual(t, "a Service without the label is left alone", w.isAstray(), true)
	})
}

func TestReleaseThatHoldsMoreIsNeverUninstalled(t *testing.T) {
	const address = "etcd.shop.svc.cluster.local:2379"
	for want, change := range map[string]func(*scene){
		"--set etcd.enabled=false --set externalEtcd.enabled=true --set 'externalEtcd.endpoints={" + address + "}'": asSubchart(
			`{"enabled": false, "endpoints": ["localhost:2379"]}`),
		"existingSecret: main-root-credentials\n      host:\n      - http://" + address: asSubchart(`{"host": ["http://etcd.host:2379"]}`),
		"Also add values that point the application to " + address:                      asSubchart(`{"servers": []}`),
		"Remove etcd from its chart": func(s *scene) {
			s.manifest = storedManifest + "---\nkind: Deployment\nmetadata: {name: shop}\n"
		},
	} {
		inBubble(t, want, func(t *testing.T) {
			w := newJoinWorld(t, change, withoutDNSWait)
			for _, mode := range []string{"plan", "begin", "finish"} {
				w.out.Reset()
				w.must(w.run(mode))
				if expectText(t, &w.out, want); strings.Contains(w.out.String(), "uninstall") {
					t.Error(&w.out)
				}
			}
		})
	}
}

func TestPlanIsCompleteBesideAnObstacle(t *testing.T) {
	w := newJoinWorld(t, withStopHook, func(s *scene) { s.addArgs("--auth-token=jwt,priv-key=/key,sign-method=RS256,ttl=10m") })
	expectText(t, w.run("plan"), errObstacles.Error())
	expectText(t, &w.out, "signedTokens:\n", "lifetime: 10m0s", "sign tokens with another key", "pauses for up to 75 s", "helm uninstall old")
	if strings.Contains(w.out.String(), "--auth-token") {
		t.Error(&w.out)
	}
}

func TestPlanSpeaksOfPasswordsOnlyWhereThereAreSome(t *testing.T) {
	w := newJoinWorld(t, func(s *scene) { s.useCertificates(0) })
	if w.must(w.run("plan")); strings.Contains(w.out.String(), "password") {
		t.Error(&w.out)
	}
}

func TestPlanNamesLargerVolumes(t *testing.T) {
	for size, isLarger := range map[string]bool{"2Gi": true, "8Gi": false} {
		w := newJoinWorld(t, withVolume(size))
		w.must(w.run("plan"))
		expectEqual(t, "note for "+size, strings.Contains(w.out.String(), "the volumes grow from "+size+" to 4Gi"), isLarger)
	}
}

func TestOldMemberThatIsOnlyDownKeepsItsData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.editCluster(func(o *v1alpha2.EtcdCluster) { o.Status.Join.Members[1].Healthy = false })
		expectText(t, w.run("finish"), errObstacles.Error())
		w.must(w.run("undo"))
		if expectText(t, &w.out, "Start them with their data: etcd-1."); strings.Contains(w.out.String(), "without their old data") {
			t.Error(&w.out)
		}
	})
}

func TestUndoNamesTheMembersThatWereRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.finishUntil(func() bool { return w.oldReplicas() == 2 })
		w.must(w.run("undo"))
		expectText(t, &w.out, "without their old data: etcd-2.")
	})
}

func TestJoinIsOpenedAgainAfterItsSpecWasRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, withoutDNSWait)
		w.must(w.run("begin"))
		w.editCluster(func(o *v1alpha2.EtcdCluster) { o.Spec.Join = nil })
		expectText(t, w.run("finish"), "run the command again when")
		w.must(w.run("finish"))
		expectEqual(t, "removed members", len(w.removed), 3)
	})
}

func TestJoinIsNotOpenedAgainWithoutOldMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.must(w.api.DeleteAllOf(t.Context(), &corev1.Pod{}, client.InNamespace("shop"), client.MatchingLabels{"app": "etcd"}))
		w.editCluster(func(o *v1alpha2.EtcdCluster) { o.Spec.Join = nil })
		w.writesLeft = 0
		expectText(t, w.run("finish"), "kubectl etcd recover main -n shop --force")
	})
}

func TestMembersOfAnotherJoinAreNotToBeRemoved(t *testing.T) {
	w := newJoinWorld(t, func(s *scene) {
		s.clients.Annotations[annotationLockedFor] = "shop/first"
		s.extraMembers = []etcd.Member{{ID: 255, PeerURLs: []string{"http://first-a:2380"}}}
	})
	expectText(t, w.run("plan"), errObstacles.Error())
	if expectText(t, &w.out, "is part of another join"); strings.Contains(w.out.String(), "member remove") {
		t.Error(&w.out)
	}
}
