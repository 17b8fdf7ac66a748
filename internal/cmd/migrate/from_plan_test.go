package migrate

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// planCopy returns what "etcd-migrate from" prints for the etcd of a scene.
func planCopy(t *testing.T, changes ...func(*scene)) (string, error) {
	t.Helper()
	login := func(s *scene) {
		s.flags.access = etcdAccess{user: "root", passwordFile: s.writeFile(s.password + "\r\n")}
	}
	w := newJoinWorld(t, append([]func(*scene){login}, changes...)...)
	w.writesLeft = 0
	f := &copier{command: w.newCommand(), to: w.to, manifest: w.flags.manifest, access: w.flags.access}
	err := f.execute(t.Context(), w.key, []string{"etcd-0.etcd-headless.shop.svc.cluster.local:2379"})
	return w.out.String(), err
}

func TestCopyKeepsQuotaCompactionAndPasswords(t *testing.T) {
	out, err := planCopy(t)
	kubetest.Must(t, err)
	expectText(t, out, "900 MiB", "quota of 2 GiB", "compaction: 1 hour", "acceptPlaintext: true", "clientAuthentication: None",
		"New Secrets: main-root-credentials")
}

func TestManifestMayHaveSecretsAsEditorsSaveThem(t *testing.T) {
	out, err := planCopy(t, func(s *scene) {
		s.flags.manifest = s.writeFile("\ufeff# mine\r\n---\r\nkind: Secret\r\nmetadata: {name: mine}\r\nstringData: {password: pa$$ word}\r\n" +
			"---\r\nkind: EtcdCluster\r\nspec: {storage: {size: 3Gi}, auth: {enabled: true, rootCredentialsSecretRef: {name: mine}}}\r\n---\r\n")
	})
	kubetest.Must(t, err)
	expectText(t, out, "New Secrets: mine.", "the quota shrinks from 2048 MiB to 1536 MiB")
}

func TestManifestMayBeInUTF16WithAnyLineEnds(t *testing.T) {
	const manifest = "kind: Secret\rmetadata: {name: mine}\r---\rkind: EtcdCluster\r\nspec: {storage: {size: 3Gi}}\n"
	utf16 := "\xff\xfe" + strings.Join(strings.Split(manifest, ""), "\x00") + "\x00"
	out, err := planCopy(t, func(s *scene) { s.flags.manifest = s.writeFile(utf16) })
	kubetest.Must(t, err)
	expectText(t, out, "to 1536 MiB")
}

func TestEtcdDecidesWhichPartOfAFileIsThePassword(t *testing.T) {
	for _, c := range []struct{ file, password string }{
		{"p \n", "p "}, {"p\n", "p\n"}, {"\ufeffp\r\n", "p"}, {"\ufeffp\r\n", "\ufeffp"}, {"\xff\xfep\x00\r\x00\n\x00", "p"},
	} {
		login := func(s *scene) {
			s.password = c.password
			s.flags.access = etcdAccess{user: "root", passwordFile: s.writeFile(c.file)}
		}
		if _, err := planCopy(t, login); err != nil {
			t.Errorf("from with %q: %v", c, err)
		}
		if err := newJoinWorld(t, login).run("plan"); err != nil {
			t.Errorf("join with %q: %v", c, err)
		}
	}
}

func TestCopyThatCannotEndIsRefused(t *testing.T) {
	root := func(name string) func(*scene) {
		return withSpec("{auth: {enabled: true, rootCredentialsSecretRef: {name: " + name + "}}}")
	}
	for want, change := range map[string]func(*scene){
		"Service etcd already exists":   func(s *scene) { s.to = "shop/etcd" },
		`one of ["etcd-root-password"]`: root("etcd"),
		"needs Secret missing":          root("missing"),
		"root's current password":       func(s *scene) { s.addSecret("a", map[string][]byte{"password": []byte("b")}); root("a")(s) },
		"ends with a line break":        func(s *scene) { s.addSecret("a", map[string][]byte{"password": []byte("b\n")}); root("a")(s) },
		"does not fit the quota":        withSpec("{storage: {size: 1Gi}}"),
		"cannot read the data":          withSpec("{version: 3.5.35}"),
		`unknown field "replica"`:       withSpec("{replica: 3}"),
		"rejects the user or":           func(s *scene) { s.password = "changed" },
		"add --user root":               func(s *scene) { s.flags.access = etcdAccess{} },
	} {
		out, err := planCopy(t, change)
		if err == nil {
			t.Errorf("%s: the plan has no obstacle", want)
		}
		expectText(t, fmt.Sprint(out, err), want)
	}
}

func TestQuotaOfAnOlderEtcdComesFromItsMetrics(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "# TYPE etcd_server_quota_backend_bytes gauge\netcd_server_quota_backend_bytes 8.589934592e+09\n")
	}))
	defer server.Close()
	target := etcd.Target{Endpoint: server.URL, TLS: &tls.Config{RootCAs: pki.NewBundle(server.Certificate()).Pool()}}
	r := apiClient{dialer: etcd.Adapter{Connect: (&command{}).dial}}
	expectEqual(t, "quota", r.quotaOf(t.Context(), target, etcd.Status{}), 8<<30)
}

// Each run ends when it looks for the Pod that receives the snapshot.
func TestInterruptedCopyGoesOnWithItsSnapshot(t *testing.T) {
	data, w := emptyDatabase(t), newWorld(t, nil)
	api := kubetest.Refuse[*corev1.PodList](w.Client, kubetest.List, errKilled)
	f := &copier{
		command: &command{api: apiClient{api, etcd.Adapter{}}, now: time.Now}, apply: true, directory: t.TempDir(),
		source: (&follower{old: data, current: data}).serve(t), status: etcd.Status{ClusterID: 1}, draft: newDraft(shop),
	}
	f.Out, f.ErrOut = io.Discard, io.Discard
	expectText(t, f.copy(t.Context()), errKilled.Error())
	existing := &v1alpha2.EtcdCluster{}
	kubetest.Must(t, w.Get(t.Context(), shop, existing))
	expectText(t, f.resume(t.Context(), existing), errKilled.Error())
	f.directory = t.TempDir()
	expectText(t, f.resume(t.Context(), existing), "--backup-dir")
	f.status.ClusterID = 2
	expectText(t, f.resume(t.Context(), existing), "use another name")
}

func TestAnUnusablePasswordFileIsExplained(t *testing.T) {
	for file, want := range map[string]string{"\n": "is empty", "p  \n": "begins or ends with a space"} {
		_, err := planCopy(t, func(s *scene) {
			s.password = "p"
			s.flags.access = etcdAccess{user: "root", passwordFile: s.writeFile(file)}
		})
		expectText(t, fmt.Sprint(err), want)
	}
}

func TestThePrintedManifestHasTheMetadataOfTheFile(t *testing.T) {
	out, err := planCopy(t, func(s *scene) {
		s.flags.manifest = s.writeFile("{kind: EtcdCluster, metadata: {labels: {team: a}, annotations: {helm.sh/resource-policy: keep}}}")
	})
	expectText(t, fmt.Sprint(out, err), "team: a")
	expectText(t, out, "helm.sh/resource-policy: keep")
}
