package plugin

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func recordedSpec(t *testing.T, fields string) *v1alpha2.EtcdClusterSpec {
	t.Helper()
	spec := &v1alpha2.EtcdClusterSpec{Version: "3.6.16"}
	kubetest.Must(t, yaml.Unmarshal([]byte(fields), spec))
	return spec
}

// restoreRecord restores the cluster "other" from the bucket alone.
func restoreRecord(t *testing.T, st testEnv, flags string) (out string, isCreated bool, err error) {
	t.Helper()
	st.inspect = func(kube client.Client) {
		isCreated = kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "other"}, &v1alpha2.EtcdCluster{}) == nil
	}
	out, err = st.run(t, strings.Fields("restore other "+flags+fromBucket)...)
	return out, isCreated, err
}

func TestRisksOfARecordedSpecAreNamedInEachOutput(t *testing.T) {
	for fields, want := range map[string]string{
		"clientService: {type: LoadBalancer}":                     "clientService.type is LoadBalancer",
		"clientService: {type: NodePort}":                         "clientService.type is NodePort",
		"tls: {peer: {auto: {}}}":                                 "clients connect without TLS",
		"tls: {client: {auto: {}, acceptPlaintext: true}}":        "clients need neither a password nor a certificate",
		"tls: {plaintextPeers: true}":                             "members connect to each other without TLS",
		"tls: {client: {additionalCASecretRef: {name: s3}}}":      "the CAs in Secret s3",
		"tls: {peer: {secretRef: {name: s3}}}":                    "certificates come from: tls.peer.secretRef",
		"auth: {enabled: false}":                                  "authentication is off",
		"auth: {enabled: true, users: [{name: eve}]}":             "these users get access: eve",
		"{exposeWithoutAuthentication: true}":                     "no networkPolicy",
		"{}":                                                      "admits only those in namespace default",
		"networkPolicy: {clients: [{cidr: 0.0.0.0/0}]}":           "networkPolicy.clients admits",
		"networkPolicy: {metrics: [{namespace: '*'}]}":            "networkPolicy.metrics admits",
		"additionalMetadata: {annotations: {inject: sidecar}}":    "other controllers may act on: additionalMetadata",
		"{imageRepository: registry.example/e, env: [{name: A}]}": "other code: env, imageRepository",
		"{imageTagSuffix: -x, extraArgs: {a: b}}":                 "other code: extraArgs, imageTagSuffix",
		"{serviceAccountName: admin}":                             "serviceAccountName",
		"{tolerations: [{operator: Exists}], schedulerName: x}":   "schedulerName, tolerations",
		"options: {logLevel: debug}":                              "logLevel is debug",
	} {
		for _, flags := range []string{"", "-o json", "--apply", "--yes", "--standby --apply", "--standby --yes"} {
			out, isCreated, err := restoreRecord(t, withRecord(t, "demo", recordedSpec(t, fields)), flags)
			needsYes := err != nil && strings.Contains(err.Error(), "add --yes")
			if needsYes != strings.Contains(flags, "--apply") || isCreated != strings.Contains(flags, "--yes") || !strings.Contains(out, want) {
				t.Errorf("%s with %q: created %t, %v; want %q in:\n%s", fields, flags, isCreated, err, want, out)
			}
		}
	}
}

func TestAnArchiveWithoutASpecGetsWarningsToo(t *testing.T) {
	out, _, err := restoreRecord(t, withRecord(t, "demo", nil), "--yes --version 3.7.3")
	kubetest.Must(t, err)
	contains(t, out, "its clients need certificates", "Warning: authentication is off")
}

func TestAClosedSpecAndACopiedOneGetNoWarning(t *testing.T) {
	closed := recordedSpec(t, "{tls: {client: {auto: {}}}, auth: {enabled: true}, networkPolicy: {}}")
	for flags, spec := range map[string]*v1alpha2.EtcdClusterSpec{"--yes": closed, "--apply --like demo --timeline a1": nil} {
		if out, _, err := restoreRecord(t, withRecord(t, "demo", spec), flags); err != nil || strings.Contains(out, "Warning") {
			t.Errorf("%s: %v\n%s", flags, err, out)
		}
	}
}

func TestTheLogOfAScriptGetsTheRecordedSpecWithoutItsPasswords(t *testing.T) {
	st := withRecord(t, "demo", recordedSpec(t, "{replicas: 5, env: [{name: TOKEN, value: sword}], extraArgs: {token: sword}}"))
	var created v1alpha2.EtcdCluster
	st.inspect = func(kube client.Client) {
		kubetest.Must(t, kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "other"}, &created))
	}
	out, err := st.run(t, strings.Fields("restore other --yes"+fromBucket)...)
	kubetest.Must(t, err)
	contains(t, out, "replicas: 5", "name: TOKEN")
	if strings.Contains(out, " sword") || created.Spec.Env[0].Value+created.Spec.ExtraArgs["token"] != "swordsword" {
		t.Errorf("created %+v after:\n%s", created.Spec.Customization, out)
	}
}
