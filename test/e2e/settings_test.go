//go:build e2e

package e2e

import (
	"crypto/tls"
	"encoding/json"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource/settings"
)

// fieldTest is a new value for a field of the spec, and a check of each member's Pod.
type fieldTest struct {
	value string // as JSON
	check func(*busyCluster, *corev1.Pod)
}

// TestSettingsAreChangedOnARunningCluster first changes the fieldTests that take effect without a restart. Then it changes the
// others in one rollout, and changes one of them again meanwhile. Finally it verifies that immutable fields cannot be changed.
func TestSettingsAreChangedOnARunningCluster(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before, starts := w.identity(), w.restartCounts()
	w.changeFields(settings.Live, func() {})
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")

	stopped := w.watchStopped()
	w.changeFields(settings.Restart, func() { // progressDeadlineSeconds is 1 now, and a member takes longer to become ready
		w.awaitCondition(v1alpha2.ConditionProgressing, "False DeadlineExceeded")
		w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Options.SnapshotCount = new(int64(7000)) })
	})
	w.Expect(stopped()).To(gomega.BeNumerically("<=", 1), "highest number of members that were stopped at once")
	w.Expect(w.get().Status.Rollout).To(gomega.HaveField("Rehearsal.Result", v1alpha2.RehearsalPassed))
	for _, p := range w.pods() {
		w.expectOptionsInEffect(&p)
	}
	w.expectNoStartupCheck()
	w.expectQuotaWarning()
	w.expectSurvivors(before)
	for container := range w.restartCounts() {
		w.Expect(starts).NotTo(gomega.HaveKey(container), "a Pod was not recreated")
	}
	for _, path := range settings.Fields() {
		if row, _ := settings.For(path); row.Effect == settings.Never {
			w.expectImmutable(path)
		}
	}
	w.stopAndVerify(w.load)
}

// changeFields changes the fieldTests with this effect, such as a restart of the members, in one patch. It then calls meanwhile, and waits
// until every member's Pod has the new values.
func (w *busyCluster) changeFields(effect settings.Effect, meanwhile func()) {
	w.t.Helper()
	patch, mine := map[string]any{}, map[string]fieldTest{}
	for path, one := range fieldTests {
		row, _ := settings.For(path)
		w.Expect(row.Effect).To(gomega.BeElementOf(settings.Live, settings.Restart), "this test would never change %s", path)
		if row.Effect == effect {
			mine[path] = one
			setPath(patch, path, one.value)
		}
	}
	w.Expect(w.patchSpec(patch)).To(gomega.Succeed())
	w.t.Logf("%s: %v", effect, slices.Sorted(maps.Keys(mine)))
	meanwhile()
	w.await("all members have the new values", func() {
		o := w.get()
		w.Expect(o.Status.ObservedGeneration).To(gomega.Equal(o.Generation))
		w.Expect(o.Status.UpdatedMembers).To(gomega.BeEquivalentTo(3))
		pods := w.pods()
		w.Expect(pods).To(gomega.HaveLen(3))
		for i := range pods {
			for _, one := range mine {
				one.check(w, &pods[i])
			}
		}
	})
	w.awaitReady(3)
}

func (w *busyCluster) patchSpec(spec map[string]any) error {
	text, err := json.Marshal(map[string]any{"spec": spec})
	if err != nil {
		return err
	}
	return testbed.Patch(w.ctx, w.get(), client.RawPatch(types.MergePatchType, text))
}

// setPath sets a value in nested maps. Path separates the keys by dots.
func setPath(into map[string]any, path, value string) {
	name, rest, deeper := strings.Cut(path, ".")
	if !deeper {
		into[name] = json.RawMessage(value)
		return
	}
	if into[name] == nil {
		into[name] = map[string]any{}
	}
	setPath(into[name].(map[string]any), rest, value)
}

// expectImmutable verifies that the API server rejects a change of a field.
func (w *busyCluster) expectImmutable(path string) {
	w.t.Helper()
	patch := map[string]any{}
	value := map[string]string{
		"bootstrap.restore.source.s3.forcePathStyle": "true", "bootstrap.restore.revisionBump": "1",
	}[path]
	if value == "" {
		value = `"x"`
	}
	if strings.HasSuffix(path, "Ref") {
		value = `{"name":"x"}`
	}
	setPath(patch, path, value)
	w.Expect(w.patchSpec(patch)).NotTo(gomega.Succeed(), path)
}

// etcdFlag returns a test that sets an option to value, and expects this flag in the arguments of etcd.
func etcdFlag(value, flag string) fieldTest {
	return fieldTest{value: value, check: func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.Containers[0].Args).To(gomega.ContainElement(flag))
	}}
}

// podSetting returns a test that sets a field to value, and calls check for each member's Pod.
func podSetting(value string, check func(*busyCluster, *corev1.Pod)) fieldTest {
	return fieldTest{value: value, check: check}
}

// TestCertificateSettingsAreApplied enables TLS on a running cluster, with short-lived certificates and without client
// certificates.
func TestCertificateSettingsAreApplied(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, noTLS) // a CA that exists keeps its lifetime
	before := w.identity()
	lives := map[string]any{"certificateDuration": "1h", "caDuration": "10h"}
	clientTLS := maps.Clone(lives)
	clientTLS["clientAuthentication"] = v1alpha2.ClientAuthenticationNone
	w.Expect(w.patchSpec(map[string]any{"tls": map[string]any{
		"client": map[string]any{"auto": clientTLS, "acceptPlaintext": true}, "peer": map[string]any{"auto": lives},
		"plaintextPeers": nil,
	}})).To(gomega.Succeed())
	w.awaitTLSStages(v1alpha2.TLSSecured, v1alpha2.TLSSecured)
	w.awaitReady(3)
	for _, plane := range []*v1alpha2.PlaneTLSStatus{w.get().Status.TLS.Client, w.get().Status.TLS.Peer} {
		w.Expect(time.Until(plane.RootsNotAfter.Time)).To(gomega.BeNumerically("~", 10*time.Hour, 10*time.Minute))
	}
	for _, p := range w.pods() {
		for _, port := range []string{"2379", "2380"} {
			w.Expect(remainingValidity(t, net.JoinHostPort(p.Status.PodIP, port))).To(gomega.BeNumerically("~", time.Hour, 10*time.Minute), port)
		}
	}
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// remainingValidity returns the time until a server's certificate expires.
func remainingValidity(t *testing.T, address string) time.Duration {
	t.Helper()
	connection, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13})
	if err != nil {
		t.Fatal(err)
	}
	defer connection.Close()
	return time.Until(connection.ConnectionState().PeerCertificates[0].NotAfter)
}
