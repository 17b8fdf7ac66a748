package integration_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// apply installs or upgrades the release "shop" of the chart etcd-cluster with a values file.
func (h helm) apply(refusal, values string) {
	h.t.Helper()
	file := filepath.Join(h.t.TempDir(), "values.yaml")
	NewWithT(h.t).Expect(os.WriteFile(file, []byte(values), 0o600)).To(Succeed())
	h.run(refusal, "upgrade", "--install", "shop", clusterChart, "--values", file)
}

func TestASourceOfCertificatesReplacesTheDefaultOfTheChart(t *testing.T) {
	type auto struct{ client, peer bool }
	for tls, want := range map[string]auto{
		"client: {certManager: {serverIssuerRef: {name: ca}}}": {peer: true},
		"client: {serverSecretRef: {name: own}}":               {peer: true},
		"client: {serverSecretRef: {name: own}, auto: null}":   {peer: true},
		"peer: {certManager: {issuerRef: {name: ca}}}":         {client: true},
		"peer: {secretRef: {name: own}}":                       {client: true},
		"client: {additionalCASecretRef: {name: old}}":         {client: true, peer: true},
	} {
		h := newHelm(t)
		h.apply("", "{rootPassword: secret, spec: {tls: {"+tls+"}}}")
		spec := h.cluster("shop").Spec.TLS
		if got := (auto{spec.Client.Auto != nil, spec.Peer.Auto != nil}); got != want {
			t.Errorf("%s: auto is %+v, want %+v", tls, got, want)
		}
	}
	newHelm(t).apply("set it to null to turn TLS off", "spec: {tls: false}")
	newHelm(t).apply("exactly one source", "spec: {tls: {client: {serverSecretRef: {name: own}, auto: {clientAuthentication: Required}}}}")
}

func TestValuesOfTheChartDropClientCertificatesOnlyOnRequest(t *testing.T) {
	const refusal = "clients need neither a certificate nor a password"
	for server, operator := range map[string]string{
		"serverSecretRef: {name: own}":               "serverSecretRef: {name: own}, operatorClientSecretRef: {name: own}",
		"certManager: {serverIssuerRef: {name: ca}}": "certManager: {serverIssuerRef: {name: ca}, operatorClientIssuerRef: {name: ca}}",
	} {
		h, open := newHelm(t), "tls: {client: {"+server+"}}"
		h.apply(refusal, "spec: {"+open+"}")
		h.apply("", "spec: {replicas: 1}")
		h.apply(refusal, "spec: {"+open+"}")
		h.apply("", "spec: {tls: {client: {"+operator+"}}}")
		h.apply(refusal, "spec: {"+open+"}")
		h.apply("", "spec: {exposeWithoutAuthentication: false, "+open+"}")
		h.apply("", "spec: {"+open+"}") // a stored cluster that the chart would refuse to create
	}
}

func TestPlaintextPeersReplaceTheDefaultOfTheChart(t *testing.T) {
	h := newHelm(t)
	h.apply("", "spec: {tls: {plaintextPeers: true}}")
	NewWithT(t).Expect(h.cluster("shop").Spec.TLS.Peer).To(BeNil())
}

func TestTheExampleOfTheChartRequestsACertificateAndDefragments(t *testing.T) {
	g, h := NewWithT(t), newHelm(t)
	example := excerpt(t, "charts/etcd-cluster/README.md", "```yaml([^`]*)```")
	h.apply("", example)
	var policy v1alpha2.EtcdDefragPolicy
	g.Expect(kube.Get(t.Context(), client.ObjectKey{Namespace: h.namespace, Name: "shop"}, &policy)).To(Succeed())
	g.Expect(policy.Spec).To(And(HaveField("ClusterRef.Name", "shop"), HaveField("Schedule", "0 3 * * *")))

	var request, kept corev1.Secret
	key := client.ObjectKey{Namespace: h.namespace, Name: "shop-client-app"}
	g.Expect(kube.Get(t.Context(), key, &request)).To(Succeed())
	g.Expect(request.Labels).To(HaveKeyWithValue(v1alpha2.LabelClientCertificateOf, "shop"))
	g.Expect(request.Annotations).To(HaveKeyWithValue(v1alpha2.AnnotationCommonName, h.cluster("shop").Spec.Auth.Users[0].Name))

	t.Log("an upgrade keeps the issued certificate, and so does the uninstallation of a protected cluster")
	request.Data = map[string][]byte{corev1.TLSCertKey: []byte("issued")}
	g.Expect(kube.Update(t.Context(), &request)).To(Succeed())
	h.run("", "upgrade", "shop", clusterChart, "--reuse-values", "--set", "spec.deletionProtection=true,clientCertificates.app.commonName=")
	h.run("", "uninstall", "shop")
	g.Expect(kube.Get(t.Context(), key, &kept)).To(Succeed())
	g.Expect(kept.Data).To(Equal(request.Data))
	g.Expect(kept.Annotations).To(HaveKeyWithValue(v1alpha2.AnnotationCommonName, ""))
}

func TestAGeneratedPasswordOutlastsAnUpgradeOfTheRelease(t *testing.T) {
	g, h := NewWithT(t), newHelm(t)
	h.apply("generatePassword excludes password", "users: {app: {generatePassword: true, password: secret}}")
	h.apply("", "users: {app: {generatePassword: true}}")
	var request, kept corev1.Secret
	key := client.ObjectKey{Namespace: h.namespace, Name: h.cluster("shop").Spec.Auth.Users[0].PasswordSecretRef.Name}
	g.Expect(kube.Get(t.Context(), key, &request)).To(Succeed())
	g.Expect(request.Annotations).To(HaveKeyWithValue(v1alpha2.AnnotationGeneratePassword, "true"))
	g.Expect(request.Data).NotTo(HaveKey("password"))

	request.Data["password"] = []byte("generated")
	g.Expect(kube.Update(t.Context(), &request)).To(Succeed())
	h.apply("", "{users: {app: {generatePassword: true}}, spec: {replicas: 5}}")
	g.Expect(kube.Get(t.Context(), key, &kept)).To(Succeed())
	g.Expect(kept.Data).To(Equal(request.Data))
}

// The default tag of the chart in a checkout is in no registry.
func TestTheShardOfTheManualNamesItsImage(t *testing.T) {
	g := NewWithT(t)
	command := excerpt(t, "docs/operations/fleets.md", `(?s)helm install (.*?)\nkubectl`)
	var args []string
	for _, flag := range regexp.MustCompile(`(--set\S*) (\S+)`).FindAllStringSubmatch(command, -1) {
		args = append(args, flag[1:]...)
	}
	objects, err := renderChart(args...)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(deploymentOf(t, objects).Spec.Template.Spec.Containers[0].Image).To(HaveSuffix("/team/etcd-operator:TAG"))
}
