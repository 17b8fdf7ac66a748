package migrate

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// fromHelmReleaseIn labels the old objects as Flux does for a HelmRelease in this namespace. Flux needs --force.
func fromHelmReleaseIn(namespace string) func(*scene) {
	return func(s *scene) {
		s.force = true
		for _, o := range []client.Object{s.set, s.clients, s.headless} {
			o.SetLabels(merged(o.GetLabels(), map[string]string{"helm.toolkit.fluxcd.io/namespace": namespace}))
		}
	}
}

// storeReleaseIn moves the Secrets of the release. Its objects stay in shop.
func (w *joinWorld) storeReleaseIn(namespace string) {
	for _, name := range []string{"release.v9", "release.v10"} {
		secret := stored(w, "shop", name, &corev1.Secret{})
		w.must(w.api.Delete(w.scene.t.Context(), secret))
		secret.Namespace, secret.ResourceVersion = namespace, ""
		w.must(w.api.Create(w.scene.t.Context(), secret))
	}
}

func TestJoinLocksAReleaseInTheNamespaceOfItsHelmRelease(t *testing.T) {
	for _, end := range []string{"finish", "undo"} {
		inBubble(t, end, func(t *testing.T) {
			w := newJoinWorld(t, fromHelmReleaseIn("flux-system"), withPreUpgradeJob, withoutDNSWait)
			w.storeReleaseIn("flux-system")
			hasServices := func() bool {
				release, err := decodeRelease(*stored(w, "flux-system", "release.v10", &corev1.Secret{}))
				w.must(err)
				return slices.Contains(kindsIn(release), "Service")
			}
			w.must(w.run("begin"))
			expectEqual(t, "Services in the locked release", hasServices(), false)
			w.must(w.run(end))
			expectEqual(t, "Services in the release at the end", hasServices(), end == "undo")
			expectEqual(t, "advice to run Helm in the wrong namespace", strings.Contains(w.out.String(), "helm uninstall"), false)
		})
	}
}

func TestForcedJoinSaysThatItFoundNoRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, fromHelmReleaseIn("flux-system"), withoutDNSWait)
		w.storeReleaseIn("storage")
		for _, stage := range []string{"begin", "finish"} {
			w.out.Reset()
			w.must(w.run(stage))
			expectText(t, &w.out, "resource-policy=keep")
		}
		expectEqual(t, "claim to have changed the release", strings.Contains(w.out.String(), "from their Helm release"), false)
	})
}

func TestSubchartIsRecognizedWithoutSourceComments(t *testing.T) {
	for label, isSubchart := range map[string]bool{"etcd-6.3.3": true, "etcd-proxy-1.0.0": false, "shop-2.0.0": false} {
		inBubble(t, label, func(t *testing.T) {
			w := newJoinWorld(t, fromHelmReleaseIn("shop"), asSubchart(`{"enabled": false, "endpoints": ["localhost:2379"]}`), func(s *scene) {
				s.manifest = "kind: Service\nmetadata: {name: etcd}\n---\nkind: Deployment\nmetadata: {name: shop}\n---\n" +
					"kind: StatefulSet\nmetadata: {name: etcd, labels: {helm.sh/chart: " + label + "}}\n"
			})
			w.must(w.run("plan"))
			expectEqual(t, "values in the plan", strings.Contains(w.out.String(), "externalEtcd"), isSubchart)
		})
	}
}
