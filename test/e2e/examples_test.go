//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/manual"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// newExample returns the cluster of an example, which applyExample has yet to create.
func newExample(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "demo"}
	c.secured.Store(true)
	return c
}

// readExample returns a file in examples/. edits are pairs of a text in it and its replacement.
func (c *cluster) readExample(file string, edits ...string) []byte {
	c.t.Helper()
	text, err := os.ReadFile(filepath.Join("../../examples", file))
	c.Expect(err).NotTo(gomega.HaveOccurred())
	for i := 0; i < len(edits); i += 2 {
		c.Expect(string(text)).To(gomega.ContainSubstring(edits[i]))
	}
	return []byte(strings.NewReplacer(edits...).Replace(string(text)))
}

func (c *cluster) applyExample(name string, edits ...string) {
	c.t.Helper()
	c.applyExampleText(c.readExample(name+"/etcd.yaml", edits...))
}

func (c *cluster) applyExampleText(manifest []byte) {
	c.t.Helper()
	dir := c.t.TempDir()
	c.Expect(writeFiles(dir, map[string][]byte{"etcd.yaml": manifest})).To(gomega.Succeed())
	c.Expect(testbed.Kubectl(c.t, "apply", "--namespace="+c.namespace, "-f", dir)).NotTo(gomega.ContainSubstring("Warning"))
	c.watchInvariants()
	c.awaitReady(3)
}

// ownPriorityClass returns edits for the production example, whose PriorityClass is cluster-scoped. They give the test a class of its
// own, which preempts no Pods of other tests, and is deleted with the test.
func (c *cluster) ownPriorityClass() []string {
	name := c.namespace
	c.t.Cleanup(func() {
		c.Expect(testbed.Kubectl(c.t, "delete", "priorityclass", name, "--ignore-not-found")).Error().NotTo(gomega.HaveOccurred())
	})
	return []string{"etcd-production", name, "value: 1000000", "value: 0"}
}

// writeFiles writes files that all users can read.
func writeFiles(dir string, files map[string][]byte) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// swapFiles replaces all files at a path at once, as the kubelet does for a Secret.
func swapFiles(path string, files map[string][]byte) error {
	dir := path + "." + rand.Text()
	if err := errors.Join(writeFiles(dir, files), os.Symlink(dir, path+".next")); err != nil {
		return err
	}
	return os.Rename(path+".next", path)
}

// issuedSecret waits until the operator has written a certificate into a Secret, and returns its data.
func (c *cluster) issuedSecret(name string) map[string][]byte {
	c.t.Helper()
	var s corev1.Secret
	c.await("Secret "+name+" has a certificate", func() {
		c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, &s)).To(gomega.Succeed())
		c.Expect(s.Data["tls.crt"]).NotTo(gomega.BeEmpty())
	})
	return s.Data
}

// tlsOf returns the configuration of a client of the Service that has the files ca.crt, tls.crt and tls.key.
func (c *cluster) tlsOf(files map[string][]byte) *tls.Config {
	c.t.Helper()
	pair, err := tls.X509KeyPair(files["tls.crt"], files["tls.key"])
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return clientTLSConfig(string(files["ca.crt"]), c.name+"-client."+c.namespace+".svc", pair)
}

// doWithFiles is doAs for a client that has only a certificate.
func (c *cluster) doWithFiles(files map[string][]byte, do func(context.Context, *clientv3.Client) error) (answer error) {
	c.t.Helper()
	c.await("etcd answers", func() {
		etcd, err := traffic.Over(c.tlsOf(files))(net.JoinHostPort(c.clientService().Spec.ClusterIP, "2379"))
		c.Expect(err).NotTo(gomega.HaveOccurred())
		defer etcd.Close()
		answer = do(c.callContext(), etcd)
		c.Expect(gotNoAnswer(answer)).To(gomega.BeFalse(), "%v", answer)
	})
	return answer
}

// maintain does to a cluster what applications have to survive, and calls check after each step. It calls follow again and again while
// the CA changes.
func (c *cluster) maintain(versions []string, follow func(), check func(after string)) {
	c.t.Helper()
	c.runPlugin("restart", c.name, "--watch", "--timeout", waitLimit.String())
	c.awaitReady(3)
	check("a rolling restart")

	victim := c.leader()
	c.requestReplacement(victim)
	c.await(victim+" is gone", func() { c.Expect(c.memberNames()).NotTo(gomega.ContainElement(victim)) })
	c.awaitReady(3)
	check("a replacement")

	for _, version := range versions {
		c.change(withVersion(version))
		(&busyCluster{cluster: c}).awaitVersion(version, 3)
		check("the upgrade to " + version)
	}

	newcomer := account{"newcomer", rand.Text()}
	c.writePassword(newcomer.name, newcomer.password)
	c.change(func(o *v1alpha2.EtcdCluster) {
		user := v1alpha2.AuthUser{Name: newcomer.name, PasswordSecretRef: corev1.LocalObjectReference{Name: newcomer.name}}
		o.Spec.Auth.Users = append(o.Spec.Auth.Users, user)
	})
	c.await("etcd knows the new user", func() {
		c.Expect(c.tryAs(newcomer, putKey("x"))).To(gomega.MatchError(rpctypes.ErrPermissionDenied))
	})
	check("a new user")

	c.replaceClientCA(follow)
	check("a change of the CA")
}

// replaceClientCA deletes the CA, and waits until members trust only the next one. Its short life gives clients three minutes to follow.
func (c *cluster) replaceClientCA(follow func()) {
	c.t.Helper()
	c.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.TLS.Client.Auto.CADuration = &metav1.Duration{Duration: 36 * time.Minute}
		o.Spec.TLS.Client.Auto.CertificateDuration = &metav1.Duration{Duration: 18 * time.Minute}
	})
	c.awaitReady(3)
	c.awaitOtherClientCA(c.deleteClientCA(), follow)
	c.awaitReady(3)
}

func (c *cluster) deleteClientCA() (fingerprint string) {
	c.t.Helper()
	fingerprint = c.get().Status.TLS.Client.CAs[0].Fingerprint
	secret := &corev1.Secret{Namespace: c.namespace, Name: c.name + "-ca"}
	c.Expect(testbed.Delete(c.ctx, secret)).To(gomega.Succeed())
	return fingerprint
}

func (c *cluster) awaitOtherClientCA(old string, follow func()) {
	c.t.Helper()
	c.awaitFor(2*waitLimit, "members trust only the new CA", func() {
		status := c.get().Status.TLS.Client
		follow()
		c.Expect(status.CAs).To(gomega.ConsistOf(gomega.HaveField("Fingerprint", gomega.Not(gomega.Equal(old)))))
		c.Expect(status.Phase).To(gomega.BeEquivalentTo("Settled"))
	})
}

func TestMinimalExampleServes(t *testing.T) {
	parallel(t, 3)
	c := newExample(t)
	c.applyExample("minimal")
	c.put("hello", "world")
	c.expectOnlyTrusted()
}

func TestManifestOfTheReadmeGetsNoWarning(t *testing.T) {
	parallel(t, 3)
	c := newExample(t)
	section, err := manual.Find("../../README.md#create-a-cluster")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(section.Manifests).NotTo(gomega.BeEmpty())
	c.applyExampleText([]byte(section.Manifests[0]))
	c.await("neither the operator nor doctor warns", func() {
		c.Expect(meta.FindStatusCondition(c.get().Status.Conditions, v1alpha2.ConditionAtRisk)).To(gomega.BeNil())
		c.runPlugin("doctor", c.name) // fails on a warning or a problem
	})
	c.runPlugin("snapshot", "create", c.name, "--wait")
}

func TestDoctorFindsNothingInTheProductionExample(t *testing.T) {
	parallel(t, 3)
	c := newExample(t)
	bucket := c.newBucket()
	c.writeStoreSecret(bucket, nil)
	t.Cleanup(func() {
		const unprotect = `-p={"spec":{"deletionProtection":false}}`
		_, err := testbed.Kubectl(t, "patch", "etcdcluster/demo", "-n", c.namespace, "--type=merge", unprotect)
		c.Expect(err).NotTo(gomega.HaveOccurred())
	})
	s3 := bucket.Location("", false).S3
	c.applyExample("production", append(c.ownPriorityClass(),
		"https://s3.example.com", s3.Endpoint, "us-east-1", s3.Region, "etcd-snapshots", s3.Bucket, "@every 1h", "@every 1m")...)
	c.Expect(c.pods()).To(gomega.HaveEach(gomega.HaveField("Spec.PriorityClassName", c.namespace)))
	c.await("the defragmentation policy is ready", func() {
		var policy v1alpha2.EtcdDefragPolicy
		c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name}, &policy)).To(gomega.Succeed())
		c.Expect(meta.IsStatusConditionTrue(policy.Status.Conditions, v1alpha2.ConditionReady)).To(gomega.BeTrue(), "%+v", policy.Status)
	})
	app := c.issuedSecret("demo-client-app")
	c.Expect(c.doWithFiles(app, putKey("/app/a"))).To(gomega.Succeed())
	c.Expect(c.doWithFiles(app, putKey("/other"))).To(gomega.MatchError(rpctypes.ErrPermissionDenied))

	c.await("the schedule has verified a snapshot", func() {
		var schedule v1alpha2.EtcdSnapshotSchedule
		c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name}, &schedule)).To(gomega.Succeed())
		c.Expect(schedule.Status.LastVerifiedSnapshot).NotTo(gomega.BeEmpty())
	})
	c.runPlugin("snapshot", "create", c.name, "--wait")
	c.await("doctor finds nothing between two verifications", func() {
		c.Expect(c.get().Status.LastSnapshot).To(gomega.HaveField("Verified", false))
		c.Expect(c.runPlugin("doctor", c.name)).To(gomega.ContainSubstring("checks have found nothing"))
	})
}

// TestHTTPCallsOfAPISIXWorkWithItsExample does not run APISIX. It makes the calls of its start, its Admin API and its workers.
func TestHTTPCallsOfAPISIXWorkWithItsExample(t *testing.T) {
	parallel(t, 3)
	c, password := newExample(t), rand.Text()
	c.writePassword("apisix", password)
	c.applyExample("apisix")
	var config struct {
		Deployment struct {
			Etcd struct {
				Host         []string
				Prefix, User string
			}
		}
	}
	c.Expect(yaml.Unmarshal(c.readExample("apisix/config.yaml", "prod", c.namespace), &config)).To(gomega.Succeed())
	etcd := config.Deployment.Etcd
	api := &jsonAPI{url: etcd.Host[0], transport: &http.Transport{
		TLSClientConfig: c.tlsOf(c.issuedSecret("demo-client-apisix")),
		DialContext:     func(ctx context.Context, _, address string) (net.Conn, error) { return bed.DialByName(ctx, address) },
	}}
	call := func(want int, path string, request jsonObject) jsonObject { return api.expect(c, want, path, request) }
	c.Expect(call(http.StatusOK, "/version", nil)).To(gomega.HaveKey("etcdcluster"))
	api.token, _ = call(http.StatusOK, "/v3/auth/authenticate", jsonObject{"name": etcd.User, "password": password})["token"].(string)
	route := jsonObject{"key": []byte(etcd.Prefix + "/routes/1")}
	all := jsonObject{"key": []byte(etcd.Prefix), "range_end": []byte(clientv3.GetPrefixRangeEnd(etcd.Prefix))}
	lease := call(http.StatusOK, "/v3/lease/grant", jsonObject{"TTL": 3600})["ID"]
	call(http.StatusOK, "/v3/kv/put", jsonObject{"key": route["key"], "lease": lease, "prev_kv": true})

	c.runPlugin("restart", c.name, "--watch", "--timeout", waitLimit.String()) // APISIX keeps a token for minutes, even a rejected one
	c.Expect(call(http.StatusOK, "/v3/kv/range", all)).To(gomega.HaveKeyWithValue("count", "1"))
	c.Expect(call(http.StatusOK, "/v3/watch", jsonObject{"create_request": all})["result"]).To(gomega.And(
		gomega.HaveKey("created"), gomega.Not(gomega.HaveKey("canceled"))))
	call(http.StatusOK, "/v3/kv/txn", jsonObject{"success": []jsonObject{{"requestPut": route}}})
	call(http.StatusOK, "/v3/kv/deleterange", route)
	call(http.StatusForbidden, "/v3/kv/range", jsonObject{"key": []byte("/other")})
}

type jsonObject = map[string]any

// jsonAPI is a client of etcd's HTTP API, or of a kube-apiserver.
type jsonAPI struct {
	url, token string
	transport  http.RoundTripper
}

// call posts a request, or gets the path if there is none. Of a stream, it returns the first object.
func (a *jsonAPI) call(ctx context.Context, path string, request jsonObject) (code int, answer jsonObject, err error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	method, body := http.MethodGet, io.Reader(http.NoBody)
	if request != nil {
		text, err := json.Marshal(request)
		if err != nil {
			return 0, nil, err
		}
		method, body = http.MethodPost, bytes.NewReader(text)
	}
	r, err := http.NewRequestWithContext(ctx, method, a.url+path, body)
	if err != nil {
		return 0, nil, err
	}
	if a.token != "" {
		r.Header.Set("Authorization", a.token)
	}
	response, err := a.transport.RoundTrip(r)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&answer)
	return response.StatusCode, answer, err
}

// expect repeats a call until the server processes it, and verifies the status code.
func (a *jsonAPI) expect(c *cluster, want int, path string, request jsonObject) (answer jsonObject) {
	c.t.Helper()
	var code int
	var err error
	c.await(path+" answers", func() {
		code, answer, err = a.call(c.ctx, path, request)
		c.Expect(code).NotTo(gomega.BeElementOf(0, http.StatusServiceUnavailable, http.StatusTooManyRequests), "%v %v", answer, err)
	})
	c.Expect(code).To(gomega.Equal(want), "%s: %v", path, answer)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return answer
}
