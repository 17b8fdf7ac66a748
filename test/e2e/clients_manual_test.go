//go:build e2e

package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/manual"
)

// TestClientsOfTheManualOutlastARenewalAndARestart restarts all members after the clients' first certificate has expired. That closes
// every connection, so a client that keeps this certificate never writes again.
func TestClientsOfTheManualOutlastARenewalAndARestart(t *testing.T) {
	commands := buildPrintedClients(t) // not in parallel with Patroni's test, which needs the same lock of apt
	parallel(t, 3)
	c := newExample(t)
	bucket := c.newBucket()
	c.writeStoreSecret(bucket, nil)
	s3 := bucket.Location("", false).S3
	c.applyExample("production", append(c.ownPriorityClass(), "deletionProtection: true", "deletionProtection: false",
		"https://s3.example.com", s3.Endpoint, "us-east-1", s3.Region, "etcd-snapshots", s3.Bucket)...)
	c.awaitAuth("True")

	p := c.readPrintedPod()
	first, expiry := p.issueShortCertificate()
	p.mount(first)
	for language, command := range commands {
		program, err := testbed.StartProgram(t, c.namespace, language, slices.Concat([]string{"env"}, p.env, command)...)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		p.clients[language] = program
	}
	p.awaitWrites("with the first certificate")

	c.await("the operator renews the certificate", func() {
		c.Expect(c.issuedSecret(p.secretName)[corev1.TLSCertKey]).NotTo(gomega.Equal(first[corev1.TLSCertKey]))
	})
	p.mount(c.issuedSecret(p.secretName))
	time.Sleep(time.Until(expiry.Add(time.Second)))
	c.awaitReady(3)
	c.runPlugin("restart", c.name, "--watch", "--timeout", waitLimit.String())
	c.awaitReady(3)
	p.awaitWrites("after the expiry and the restart")
	p.expectEachWriteOnce()
}

// buildPrintedClients returns the commands that run the programs of clients.md, by language.
func buildPrintedClients(t *testing.T) map[string][]string {
	t.Helper()
	g := gomega.NewWithT(t)
	dir := t.TempDir()
	page, err := os.ReadFile("../../docs/operations/clients.md")
	g.Expect(err).NotTo(gomega.HaveOccurred())
	for language, file := range map[string]string{"go": "main.go", "python": "app.py"} {
		blocks := regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllSubmatch(page, -1)
		g.Expect(blocks).To(gomega.HaveLen(1), "programs in "+language)
		g.Expect(os.WriteFile(filepath.Join(dir, file), blocks[0][1], 0o644)).To(gomega.Succeed())
	}
	g.Expect(runProgram(exec.CommandContext(t.Context(), "go", "build", "-o", dir+"/app", dir+"/main.go"))).To(gomega.Succeed())
	libs, err := filepath.Abs("../../bin/python-etcd3")
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(runProgram(exec.CommandContext(t.Context(), "../../hack/unpack-python-etcd3.sh", libs))).To(gomega.Succeed())
	return map[string][]string{
		"go": {dir + "/app"},
		"python": {
			"env", "PYTHONPATH=" + libs + "/usr/lib/python3/dist-packages", "LD_LIBRARY_PATH=" + libs + "/native", "python3", dir + "/app.py",
		},
	}
}

// printedPod gives programs on this machine the variables and files of the Pod in applications.md.
type printedPod struct {
	*cluster
	secretName, mountPath string
	env                   []string
	clients               map[string]*bed.Program
}

func (c *cluster) readPrintedPod() *printedPod {
	c.t.Helper()
	section, err := manual.Find("applications.md#mount-the-certificate")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(section.Manifests).To(gomega.HaveLen(1))
	var pod corev1.Pod
	c.Expect(yaml.UnmarshalStrict([]byte(section.Manifests[0]), &pod)).To(gomega.Succeed())
	volume := pod.Spec.Volumes[0]
	container := pod.Spec.Containers[0]
	c.Expect(container.VolumeMounts).To(gomega.ConsistOf(gomega.HaveField("Name", volume.Name)))

	p := &printedPod{cluster: c, secretName: volume.Secret.SecretName, mountPath: c.t.TempDir() + "/etcd", clients: map[string]*bed.Program{}}
	for _, variable := range container.Env {
		value := strings.Replace(variable.Value, container.VolumeMounts[0].MountPath, p.mountPath, 1)
		if variable.ValueFrom != nil {
			ref := variable.ValueFrom.ConfigMapKeyRef
			var m corev1.ConfigMap
			c.await("ConfigMap "+ref.Name+" exists", func() {
				c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: ref.Name}, &m)).To(gomega.Succeed())
			})
			value = m.Data[ref.Key]
		}
		p.env = append(p.env, variable.Name+"="+value)
	}
	return p
}

// issueShortCertificate shortens only this one certificate. Its successor and those of the members last a year.
func (p *printedPod) issueShortCertificate() (files map[string][]byte, expiry time.Time) {
	p.t.Helper()
	const lifetime = 90 * time.Second
	p.issuedSecret(p.secretName)
	p.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.TLS.Client.Auto.CertificateDuration = &metav1.Duration{Duration: lifetime}
	})
	p.awaitReady(3)
	secret := &corev1.Secret{Namespace: p.namespace, Name: p.secretName}
	p.Expect(testbed.Patch(p.ctx, secret, client.RawPatch("application/merge-patch+json", []byte(`{"data":null}`)))).To(gomega.Succeed())
	files = p.issuedSecret(p.secretName)
	p.change(func(o *v1alpha2.EtcdCluster) { o.Spec.TLS.Client.Auto.CertificateDuration = nil })
	expiry = p.tlsOf(files).Certificates[0].Leaf.NotAfter
	p.Expect(time.Until(expiry)).To(gomega.BeNumerically("<=", lifetime))
	return files, expiry
}

func (p *printedPod) mount(files map[string][]byte) {
	p.t.Helper()
	p.Expect(swapFiles(p.mountPath, files)).To(gomega.Succeed())
}

var printedWrite = regexp.MustCompile(`wrote (/app/\S+)\n`)

// acknowledgedKeys fails the test if the client has exited.
func (p *printedPod) acknowledgedKeys(language string) (keys []string) {
	p.t.Helper()
	for _, line := range printedWrite.FindAllStringSubmatch(p.clients[language].Output(p.t), -1) {
		keys = append(keys, line[1])
	}
	return keys
}

func (p *printedPod) awaitWrites(when string) {
	p.t.Helper()
	for language := range p.clients {
		want := len(p.acknowledgedKeys(language)) + 3
		p.await("the "+language+" client writes "+when, func() {
			p.Expect(len(p.acknowledgedKeys(language))).To(gomega.BeNumerically(">=", want))
		})
	}
}

func (p *printedPod) expectEachWriteOnce() {
	p.t.Helper()
	for language := range p.clients {
		keys := p.acknowledgedKeys(language)
		var stored *clientv3.GetResponse
		p.Expect(p.doWithFiles(p.issuedSecret(p.secretName), func(ctx context.Context, etcd *clientv3.Client) (err error) {
			stored, err = etcd.Get(ctx, "/app/", clientv3.WithPrefix())
			return err
		})).To(gomega.Succeed())
		versions := map[string]int64{}
		for _, kv := range stored.Kvs {
			versions[string(kv.Key)] = kv.Version
		}
		for _, key := range keys {
			p.Expect(versions[key]).To(gomega.BeEquivalentTo(1), "number of applied writes to "+key)
		}
		p.t.Logf("%s: %d writes acknowledged, %d retries", language, len(keys), strings.Count(p.clients[language].Output(p.t), "retrying:"))
	}
}
