//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/manual"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// reader is a user who has examples/production as etcd.yaml in a folder, and types the commands of the manual into a shell there.
type reader struct {
	*cluster
	size   int32
	dir    string
	bucket *bed.Bucket
	keys   string            // for encryption
	words  map[string]string // replacements for the sample values of the manual
}

// newReader prepares the manifest, and creates nothing but a namespace and a bucket.
func newReader(t *testing.T, size int32) *reader {
	t.Helper()
	c := newExample(t)
	return c.readerOf(c.newBucket(), newAgeKey(t), size)
}

// elsewhere returns a reader with the same bucket and key in another namespace.
func (r *reader) elsewhere() *reader {
	r.t.Helper()
	return newExample(r.t).readerOf(r.bucket, r.keys, r.size)
}

func (c *cluster) readerOf(bucket *bed.Bucket, keys string, size int32) *reader {
	c.t.Helper()
	endpoint := bucket.Location("", false).S3.Endpoint
	r := &reader{cluster: c, size: size, dir: c.t.TempDir(), bucket: bucket, keys: keys, words: map[string]string{
		"https://s3.example.com": endpoint, "https://s3.example.com:9000": endpoint,
		"etcd-snapshots": bucket.Name, "s3://etcd/": "s3://" + bucket.Name + "/", "bucket: etcd,": "bucket: " + bucket.Name + ",",
		"cpu: 500m": "cpu: 100m", "memory: 3Gi": "memory: 1Gi", "replicas: 3": fmt.Sprint("replicas: ", size), // the nodes are small
		"delete crd": "delete --dry-run=server crd", // a broken policy must not end all other tests

		"backup-keys --apply": "backup-keys --yes", // the reader has no terminal on which to confirm the spec from a bucket
	}}
	access, err := bucket.Secret(c.namespace)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"} {
		r.words[name+"=..."] = name + "=" + string(access.Data[name])
	}
	r.writeFile("keys.txt", keys)
	r.writeFile("etcd.yaml", r.fillIn(string(c.readExample("production/etcd.yaml", c.ownPriorityClass()...))))
	r.useContexts(nil)
	c.watchInvariants()
	return r
}

// useContexts writes a kubeconfig for the reader's namespace, with further contexts for the given namespaces.
func (r *reader) useContexts(namespaces map[string]string) {
	r.t.Helper()
	config, err := (&clientcmd.ClientConfigLoadingRules{ExplicitPath: testbed.Kubeconfig()}).Load()
	r.Expect(err).NotTo(gomega.HaveOccurred())
	current := config.Contexts[config.CurrentContext]
	current.Namespace = r.namespace
	for name, namespace := range namespaces {
		config.Contexts[name] = current.DeepCopy()
		config.Contexts[name].Namespace = namespace
	}
	r.Expect(clientcmd.WriteToFile(*config, filepath.Join(r.dir, "kubeconfig"))).To(gomega.Succeed())
}

func (r *reader) writeFile(name, text string) {
	r.t.Helper()
	r.Expect(os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600)).To(gomega.Succeed())
}

// fillIn replaces sample values. Of two that begin alike, the longer one counts.
func (r *reader) fillIn(text string) string {
	var pairs []string
	for _, sample := range slices.Backward(slices.Sorted(maps.Keys(r.words))) {
		pairs = append(pairs, sample, r.words[sample])
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// tryLine runs a line in the reader's shell, with the plugin that "make deploy" has built.
func (r *reader) tryLine(line string) (string, error) {
	programs, err := filepath.Abs("../../bin")
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(r.ctx, waitLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", line)
	cmd.Dir, cmd.WaitDelay = r.dir, time.Second
	cmd.Env = []string{
		"HOME=" + r.dir, "KUBECONFIG=" + filepath.Join(r.dir, "kubeconfig"),
		"PATH=" + r.dir + ":" + programs + ":" + testbed.Programs() + ":" + os.Getenv("PATH"),
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// enter runs a line that is no part of a recipe.
func (r *reader) enter(line string) string {
	r.t.Helper()
	out, err := r.tryLine(line)
	r.Expect(err).NotTo(gomega.HaveOccurred(), "%s\n%s", line, out)
	return out
}

// runRecipe runs the commands of a section that match a regular expression, and returns their output.
// Both arguments must be literals, because TestEveryCommandOfTheRecipesIsRun reads them.
func (r *reader) runRecipe(link, pattern string) string {
	r.t.Helper()
	commands, err := manual.Commands(link, pattern)
	r.Expect(err).NotTo(gomega.HaveOccurred())
	var all strings.Builder
	for _, command := range commands {
		out, err := r.tryLine(r.fillIn(command.Text))
		r.t.Logf("$ %s\n%s", command.Text, out)
		if command.Fails {
			r.Expect(err).To(gomega.HaveOccurred(), "%s: %s", link, command.Text)
		} else {
			r.Expect(err).NotTo(gomega.HaveOccurred(), "%s: %s", link, command.Text)
		}
		all.WriteString(out)
	}
	return all.String()
}

// manifestOf returns the only YAML block of a section.
func (r *reader) manifestOf(link string) string {
	r.t.Helper()
	section, err := manual.Find(link)
	r.Expect(err).NotTo(gomega.HaveOccurred())
	r.Expect(section.Manifests).To(gomega.HaveLen(1), link)
	return r.fillIn(section.Manifests[0])
}

// edit merges YAML into the object of a kind in etcd.yaml.
func (r *reader) edit(kind, addition string) {
	r.t.Helper()
	objects := strings.Split(r.enter("cat etcd.yaml"), "\n---\n")
	i := slices.IndexFunc(objects, func(o string) bool { return strings.Contains(o, "\nkind: "+kind+"\n") })
	r.Expect(i).NotTo(gomega.Equal(-1), "the example has no "+kind)
	r.writeFile("object.yaml", objects[i])
	r.writeFile("addition.yaml", addition)
	objects[i] = r.enter("kubectl patch --local -f object.yaml --type=merge --patch-file=addition.yaml -o yaml")
	r.writeFile("etcd.yaml", strings.Join(objects, "\n---\n"))
}

// withArchive gives the schedule an encrypted continuous backup.
func (r *reader) withArchive() *reader {
	r.t.Helper()
	r.edit("EtcdSnapshotSchedule", r.manifestOf("recovery.md#prepare-for-a-disaster"))
	return r
}

func (r *reader) createSecrets() {
	r.t.Helper()
	r.runRecipe("recovery.md#start-from-nothing", "create secret")
}

// start applies the manifest, and lets the application write "first".
func (r *reader) start() *reader {
	r.t.Helper()
	r.createSecrets()
	r.enter("kubectl apply -f etcd.yaml")
	r.awaitReady(r.size)
	r.write("first")
	return r
}

func (r *reader) awaitArchiving() {
	r.t.Helper()
	r.await("the present timeline can be restored", func() {
		const fields = `{.status.continuous.timeline} since {.status.continuous.restorableSince} ` +
			`{.status.conditions[?(@.type=="Archiving")].reason}`
		r.Expect(r.enter("kubectl get etcdsnapshotschedule demo -o jsonpath='" + fields + "'")).
			To(gomega.MatchRegexp(`^%s since \S+ Following`, r.get().Status.ClusterID))
	})
}

// copyNamed returns the reader of another cluster in the namespace, and gives the application a certificate for it.
func (r *reader) copyNamed(name string) *reader {
	r.t.Helper()
	other := *r
	other.cluster = &cluster{Gomega: gomega.NewWithT(r.t), t: r.t, ctx: r.ctx, namespace: r.namespace, name: name}
	other.secured.Store(true)
	other.size = *other.get().Spec.Replicas
	other.awaitReady(other.size)
	other.runPlugin("certificate", name, "app")
	return &other
}

const applicationKey = "/app/state"

// asApplication repeats a request until it succeeds, each time with the present content of the application's Secret.
func (r *reader) asApplication(do func(context.Context, *clientv3.Client) error) {
	r.t.Helper()
	r.await("the application is served", func() {
		etcd, err := r.applicationDialer()(r.clientService().Spec.ClusterIP + ":2379")
		r.Expect(err).NotTo(gomega.HaveOccurred())
		defer etcd.Close()
		r.Expect(do(r.callContext(), etcd)).To(gomega.Succeed())
	})
}

func (r *reader) applicationDialer() traffic.Dialer {
	r.t.Helper()
	return traffic.Over(r.tlsOf(r.issuedSecret(r.name + "-client-app")))
}

func (r *reader) request(op clientv3.Op) (answer clientv3.OpResponse) {
	r.t.Helper()
	r.asApplication(func(ctx context.Context, etcd *clientv3.Client) (err error) {
		answer, err = etcd.Do(ctx, op)
		return err
	})
	return answer
}

func (r *reader) write(value string) (revision int64) {
	r.t.Helper()
	return r.request(clientv3.OpPut(applicationKey, value)).Put().Header.Revision
}

// expectData verifies that the application reads a value over TLS, and that it can write below its prefix and nowhere else.
func (r *reader) expectData(value string) {
	r.t.Helper()
	r.awaitReady(r.size)
	r.Expect(r.request(clientv3.OpGet(applicationKey)).Get().Kvs).To(gomega.ConsistOf(gomega.HaveField("Value", gomega.BeEquivalentTo(value))))
	r.asApplication(putKey("/app/probe"))
	r.Expect(r.doWithFiles(r.issuedSecret(r.name+"-client-app"), putKey("/other"))).To(gomega.MatchError(rpctypes.ErrPermissionDenied))
}
