//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"filippo.io/age"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// site is a namespace whose manifests Flux's library applies with force, every two seconds.
type site struct {
	*bucketCluster
	file    string
	spec    *v1alpha2.EtcdClusterSpec // nil while the cluster is not in Git
	secrets map[string]map[string]string
	archive v1alpha2.SnapshotLocation
}

func buildFlux(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "fluxapply")
	build := exec.CommandContext(t.Context(), "go", "-C", "../gitops", "build", "-o", program, "./fluxapply")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return program
}

// newSite uses the bucket of another site, or a new one.
func newSite(t *testing.T, flux string, bucket *bed.Bucket) *site {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	if bucket == nil {
		bucket = c.newBucket()
	}
	c.writeStoreSecret(bucket, nil)
	s := &site{bucketCluster: &bucketCluster{cluster: c, bucket: bucket}, file: filepath.Join(t.TempDir(), "manifests.yaml")}
	s.archive, s.secrets = bucket.Location(c.namespace, true), map[string]map[string]string{}
	s.commit(func() {})
	var out bytes.Buffer
	cmd := exec.CommandContext(t.Context(), flux, testbed.Kubeconfig(), s.file)
	cmd.Stdout, cmd.Stderr = &out, &out
	c.Expect(cmd.Start()).To(gomega.Succeed())
	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test has killed it
		t.Logf("Flux in %s:\n%s", c.namespace, out.String())
	})
	return s
}

// commit changes the manifests.
func (s *site) commit(change func()) {
	s.t.Helper()
	change()
	var text []byte
	add := func(version, kind, name, field string, content any) {
		object := map[string]any{"apiVersion": version, "kind": kind, "metadata": map[string]string{"namespace": s.namespace, "name": name}}
		object[field] = content
		document, err := yaml.Marshal(object)
		s.Expect(err).NotTo(gomega.HaveOccurred())
		text = slices.Concat(text, []byte("---\n"), document)
	}
	for name, data := range s.secrets {
		add("v1", "Secret", name, "stringData", data)
	}
	if group := v1alpha2.GroupVersion.String(); s.spec != nil {
		add(group, "EtcdCluster", s.name, "spec", s.spec)
		add(group, "EtcdSnapshotSchedule", "often", "spec", v1alpha2.EtcdSnapshotScheduleSpec{
			ClusterRef: corev1.LocalObjectReference{Name: s.name}, Schedule: "@every 24h",
			Continuous: &v1alpha2.ContinuousBackup{}, Destination: s.archive,
		})
		s.secured.Store(s.spec.TLS != nil)
	}
	s.Expect(os.WriteFile(s.file+".new", text, 0o600)).To(gomega.Succeed())
	s.Expect(os.Rename(s.file+".new", s.file)).To(gomega.Succeed())
}

func (s *site) set(options ...option) {
	o := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Version: etcdVersion}}
	if s.spec != nil {
		o.Spec = *s.spec
	}
	for _, set := range options {
		set(o)
	}
	s.spec = &o.Spec
}

func (s *site) setPassword(user, password string) {
	s.secrets[user] = map[string]string{"password": password}
}

func (s *site) encrypt(keys string) {
	s.secrets["keys"] = map[string]string{task.KeysFile: keys}
	s.archive.EncryptionSecretRef = &corev1.LocalObjectReference{Name: "keys"}
}

// follow copies the present manifests of a primary, as a standby.
func (s *site) follow(primary *site) {
	s.spec, s.secrets = primary.spec.DeepCopy(), maps.Clone(primary.secrets)
	s.archive.EncryptionSecretRef = primary.archive.EncryptionSecretRef
	s.spec.Standby = true
	s.spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: new(primary.archive), Until: &v1alpha2.ArchiveTarget{}}}
}

func (s *site) awaitCreated(other types.UID) {
	s.t.Helper()
	s.await("Flux has created the cluster", func() { s.Expect(s.get().UID).NotTo(gomega.Equal(other)) })
}

func (s *site) awaitCondition(kind, want string) {
	s.t.Helper()
	s.awaitFor(archiveLimit, kind+" says "+want, func() { s.Expect(condition(s.get(), kind)).To(gomega.ContainSubstring(want)) })
}

// awaitEnd pauses a primary in Git.
func (s *site) awaitEnd(primary *site) {
	s.t.Helper()
	primary.commit(func() { primary.set(replicas(0)) })
	s.awaitFor(archiveLimit, "the standby has the end record", func() { s.Expect(s.get().Status.Standby).To(gomega.HaveField("Ended", true)) })
}

func (s *site) expectLogin(who account, isAccepted bool) {
	s.t.Helper()
	err := s.doAs(who, putKey("/app/a"))
	s.Expect(err == nil).To(gomega.Equal(isAccepted), "%v: %v", who, err)
}

func newAgeKey(t *testing.T) string {
	t.Helper()
	key, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	return key.String() + "\n"
}

func TestStandbySwitchesThereAndBackUnderGitOps(t *testing.T) {
	parallel(t, 4)
	flux, key := buildFlux(t), newAgeKey(t)
	a := newSite(t, flux, nil)
	b := newSite(t, flux, a.bucket)
	a.commit(func() {
		a.set(autoTLS, authenticated)
		a.spec.Auth.Users = append(a.spec.Auth.Users, v1alpha2.AuthUser{
			Name: "gone", PasswordSecretRef: corev1.LocalObjectReference{Name: "gone"}, Roles: []string{"app"},
		})
		for _, user := range []string{"root", "app", "gone"} {
			a.setPassword(user, user+"-1")
		}
		a.encrypt(key)
	})
	a.awaitCreated("")
	a.awaitReady(3)
	a.awaitTimeline()
	b.commit(func() { b.follow(a) })
	b.awaitCreated("")
	var serving atomic.Pointer[cluster]
	serving.Store(a.cluster)
	load := a.startLoadWith(func(ctx context.Context, j *traffic.Journal, prefix string, _ traffic.Endpoints, dial traffic.Dialer,
	) *traffic.Load {
		return traffic.Start(ctx, j, prefix, func(ctx context.Context) ([]string, error) { return serving.Load().endpoints(ctx) }, dial)
	})
	b.awaitFollowing(a.bucketCluster)

	changeEverything(a, b, newAgeKey(t)+key)
	t.Log("the switch, while the standby's Git still has the old password and user")
	b.switchFrom(a, load)
	serving.Store(b.cluster)
	load = load.Moved(t.Context(), b.dialer())
	b.expectLogin(account{"app", "app-2"}, true)
	b.expectLogin(account{"app", "app-1"}, false)
	b.expectLogin(account{"gone", "gone-1"}, false)
	b.awaitCondition(v1alpha2.ConditionAuthReady, "True AccessKept")
	b.commit(func() { b.spec.Auth, b.secrets["app"] = a.spec.Auth, a.secrets["app"] })
	b.awaitCondition(v1alpha2.ConditionAuthReady, "True AsDesired")

	t.Log("the way back, after another change of the password")
	old := a.get()
	a.commit(func() { a.spec = nil })
	a.await("the old primary is gone", func() {
		a.Expect(testbed.Delete(a.ctx, old)).To(gomega.MatchError(gomega.ContainSubstring("not found")))
		a.Expect(a.pods()).To(gomega.BeEmpty())
	})
	b.awaitTimeline()
	a.commit(func() { a.follow(b) })
	a.awaitCreated(old.UID)
	a.runOffer("follow the archive in spec.bootstrap") // the old primary has retained its PVCs
	b.commit(func() { b.setPassword("app", "app-3") })
	b.await("the password has changed", func() { b.expectLogin(account{"app", "app-3"}, true) })
	a.awaitFollowing(b.bucketCluster)
	a.switchFrom(b, load)
	a.expectLogin(account{"app", "app-3"}, true)
	a.expectLogin(account{"app", "app-2"}, false)
}

// changeEverything gives the standby only what the manual demands: the key, and the version.
func changeEverything(primary, standby *site, keys string) {
	standby.commit(func() { standby.encrypt(keys) })
	primary.commit(func() {
		primary.setPassword("app", "app-2")
		primary.spec.Auth.Users = primary.spec.Auth.Users[:1]
		primary.spec.Version = "3.7.5"
		primary.encrypt(keys)
	})
	primary.awaitFor(archiveLimit, "the primary is upgraded", func() {
		primary.Expect(primary.get().Status.ClusterVersion).To(gomega.Equal("3.7"))
	})
	primary.awaitReady(3)
	standby.awaitFor(archiveLimit, "the standby names the differences", func() {
		standby.Expect(standby.get().Status.Standby.Comparison.Differences).To(gomega.ContainElements(
			gomega.ContainSubstring("set spec.version to 3.7.5"), gomega.ContainSubstring("user app has a password that differs"),
			gomega.ContainSubstring("user gone is declared"), gomega.ContainSubstring("clients need the CA")))
	})
	standby.commit(func() { standby.spec.Version = "3.7.5" })
	old := standby.deleteClientCA()
	primary.replaceClientCA(func() {})
	standby.awaitOtherClientCA(old, func() {}) // the last step restarts its Pod, and "promote" refuses meanwhile
	standby.awaitFollowing(primary.bucketCluster)
}

func (s *site) switchFrom(primary *site, load *traffic.Load) {
	s.t.Helper()
	primary.awaitAcks(load, 20)
	primary.Expect(load.Stop()).To(gomega.Succeed())
	s.awaitEnd(primary)
	before := s.get()
	s.Expect(s.runPlugin("promote", s.name, "--dry-run")).To(gomega.ContainSubstring("Nothing was changed"))
	s.Expect(s.get().Annotations).To(gomega.Equal(before.Annotations))
	s.t.Log(s.runPlugin("promote", s.name, "--timeout", archiveLimit.String()))
	s.Expect(s.awaitReady(3)).To(gomega.And(gomega.HaveField("UID", before.UID), gomega.HaveField("Generation", before.Generation)))
	verifying := load.Moved(s.ctx, s.dialer()) // for its connections
	s.Expect(verifying.Stop()).To(gomega.Succeed())
	s.verify(verifying)
	s.awaitCondition(v1alpha2.ConditionTwoPrimaries, "False FormerPrimaryStopped")
}

func TestStandbyTakesEverySettingAndKnowsOfOtherPrimaries(t *testing.T) {
	parallel(t, 3)
	flux := buildFlux(t)
	a := newSite(t, flux, nil)
	b := newSite(t, flux, a.bucket)
	a.commit(func() { a.set(replicas(1)) })
	a.awaitCreated("")
	a.awaitTimeline()
	b.commit(func() { b.follow(a) })
	b.awaitCreated("")
	b.awaitFollowing(a.bucketCluster)

	t.Log("the primary turns on TLS, authentication and encryption")
	a.commit(func() {
		a.set(autoTLS, authenticated)
		a.setPassword("root", "root-1")
		a.setPassword("app", "app-1")
	})
	b.awaitCondition(v1alpha2.ConditionReady,
		"False StandbyUnfit: the standby is not ready for promotion: the primary has authentication enabled")
	out, err := b.tryPlugin("promote", b.name, "--force")
	b.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("would not serve")), out)
	a.commit(func() { a.encrypt(newAgeKey(t)) })
	b.commit(func() {
		b.follow(a)
		b.setPassword("root", "wrong")
	})
	b.awaitCondition(v1alpha2.ConditionReady, "Secret root does not contain the primary's root password")
	b.commit(func() { b.setPassword("root", "root-1") })
	b.awaitFollowing(a.bucketCluster)

	t.Log("a promotion in Git, and its revert")
	b.awaitEnd(a)
	promoted := b.get().UID
	b.commit(func() { b.spec.Standby = false })
	b.awaitReady(1)
	b.expectLogin(account{"app", "app-1"}, true)
	b.commit(func() { b.spec.Standby = true })
	b.await("the revert is applied", func() { b.Expect(b.get().Spec.Standby).To(gomega.BeTrue()) })
	b.Expect(b.awaitReady(1).UID).To(gomega.Equal(promoted))
	b.awaitTimeline()

	t.Log("the old primary is resumed")
	a.commit(func() { a.set(replicas(1)) })
	b.awaitCondition(v1alpha2.ConditionTwoPrimaries, "True FormerPrimaryRuns")
	a.commit(func() { a.set(replicas(0)) })
	b.awaitCondition(v1alpha2.ConditionTwoPrimaries, "False FormerPrimaryStopped")

	t.Log("the new primary is deleted, and comes back from Git as a standby of the old one")
	b.Expect(testbed.Delete(b.ctx, b.get())).To(gomega.Succeed())
	b.awaitCreated(promoted)
	b.runOffer("follow the archive in spec.bootstrap")
	b.awaitEnd(a)
	out, err = b.tryPlugin("promote", b.name)
	b.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("lacks the data of a newer timeline")), out)

	t.Log("it is promoted anyway, by a person who has lost the password of root")
	b.commit(func() { b.setPassword("root", "root-2") })
	b.awaitCondition(v1alpha2.ConditionReady, "--overwrite root")
	t.Log(b.runPlugin("promote", b.name, "--force", "--overwrite", "root", "--timeout", archiveLimit.String()))
	b.expectLogin(account{"root", "root-2"}, true)
}
