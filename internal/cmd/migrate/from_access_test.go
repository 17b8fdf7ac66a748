package migrate

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// withoutUsers turns authentication off. The old etcd is then reached without TLS, or with these files of a certificate.
func withoutUsers(files ...string) func(*scene) {
	return func(s *scene) {
		s.password, s.flags.access = "", etcdAccess{}
		data := newCertificate(s.t, time.Hour, "localhost")
		s.addSecret("own", data)
		flags := map[string]*string{
			"ca.crt": &s.flags.access.ca, corev1.TLSCertKey: &s.flags.access.certificate, corev1.TLSPrivateKeyKey: &s.flags.access.key,
		}
		for _, name := range files {
			*flags[name] = s.writeFile(string(data[name]))
		}
	}
}

func TestCopyKeepsTheTLSOfAnEtcdWithoutUsers(t *testing.T) {
	mutual := withoutUsers("ca.crt", "tls.crt", "tls.key")
	for _, spec := range []string{"{}", "{tls: {peer: {auto: {}}}}"} {
		out, err := planCopy(t, mutual, withSpec(spec))
		kubetest.Must(t, err)
		expectText(t, out, "clientAuthentication: Required", "additionalCASecretRef")
		if strings.Contains(out, "NetworkPolicy") || strings.Contains(out, "acceptPlaintext") {
			t.Errorf("with %s:\n%s", spec, out)
		}
	}
	out, err := planCopy(t, withoutUsers("ca.crt"))
	kubetest.Must(t, err)
	expectText(t, out, "clientAuthentication: None", "admits only those in namespace shop")
}

func TestCopyDropsClientCertificatesOnlyOnRequest(t *testing.T) {
	mutual := withoutUsers("ca.crt", "tls.crt", "tls.key")
	out, err := planCopy(t, mutual, withSpec("{tls: {client: {serverSecretRef: {name: own}}}}"))
	expectText(t, fmt.Sprint(out, err), errObstacles.Error(), "the new cluster would require none")
	_, err = planCopy(t, mutual, withSpec("{tls: {client: {serverSecretRef: {name: own}}}, exposeWithoutAuthentication: true}"))
	kubetest.Must(t, err)
}

func TestCopyOfAnOpenEtcdNamesTheDefaultPolicy(t *testing.T) {
	out, err := planCopy(t, withoutUsers())
	kubetest.Must(t, err)
	expectText(t, out, "admits only those in namespace shop", "exposeWithoutAuthentication in --file")
}
