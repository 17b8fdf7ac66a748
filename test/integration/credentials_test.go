package integration_test

import (
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestSettingsForClientCertificatesNeedMembersThatAskForThem(t *testing.T) {
	ns := newNamespace(t)
	for source, mutual := range map[string]bool{
		`auto: {}`:                           true,
		`auto: {clientAuthentication: None}`: false,
		`serverSecretRef: {name: s}`:         false,
		`serverSecretRef: {name: s}, operatorClientSecretRef: {name: o}`:                true,
		`certManager: {serverIssuerRef: {name: i}}`:                                     false,
		`certManager: {serverIssuerRef: {name: i}, operatorClientIssuerRef: {name: i}}`: true,
	} {
		for spec, want := range map[string]string{
			`{tls: {client: {%s}}, auth: {enabled: true}}`:            "auth.enabled needs auth.rootCredentialsSecretRef",
			`{tls: {client: {%s}}, auth: {users: [{name: u}]}}`:       "each of auth.users needs passwordSecretRef",
			`{tls: {client: {%s, additionalCASecretRef: {name: c}}}}`: "additionalCASecretRef has no effect",
		} {
			err := kube.Create(t.Context(), object(t, "EtcdCluster", ns, "demo", fmt.Sprintf(spec, source)), client.DryRunAll)
			if !mutual {
				expectRefusal(t, err, want)
			} else if err != nil {
				t.Errorf("%s: %v", source, err)
			}
		}
	}
}

func TestKeysOfSecretsAreCheckedAndSurviveAnUpdateFromGo(t *testing.T) {
	const spec = `
tls: {client: {auto: {}, additionalCASecretRef: {name: s, key: %s}}}
auth: {rootCredentialsSecretRef: {name: s, key: %s}, users: [{name: u, passwordSecretRef: {name: s, key: %s}}, {name: v}]}
bootstrap: {restore: {source: {s3: {endpoint: "https://s3", bucket: bbb, key: k, caSecretRef: {name: s, key: %s}}}}}`
	ns := newNamespace(t)
	for i := range 4 {
		keys := []any{"a", "b", "c", "d"}
		keys[i] = "a/b"
		expectRefusal(t, kube.Create(t.Context(), object(t, "EtcdCluster", ns, "demo", fmt.Sprintf(spec, keys...))), "should match")
	}
	create(t, object(t, "EtcdCluster", ns, "demo", fmt.Sprintf(spec, "a", "b", "c", "d")))
	c := &v1alpha2.EtcdCluster{}
	if err := kube.Get(t.Context(), client.ObjectKey{Namespace: ns, Name: "demo"}, c); err != nil {
		t.Fatal(err)
	}
	if err := kube.Update(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	s := c.Spec
	got := s.TLS.Client.AdditionalCASecretRef.Key + s.Auth.RootPasswordKey + s.Auth.Users[0].PasswordKey + s.Bootstrap.Restore.Source.S3.CAKey
	if got != "abcd" {
		t.Errorf("the keys are %q", got)
	}
}
