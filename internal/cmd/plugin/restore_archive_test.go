package plugin

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const fromBucket = " --from s3://etcd/demo/ --endpoint https://s3.example.com --credentials s3"

// withPoints adds a continuous backup of demo, with a write in each minute of the last hour. The Secrets in its spec do not exist.
func withPoints(t *testing.T, st testEnv) testEnv {
	st.folder = &storetest.Memory{}
	source := archivetest.New(t, st.folder, archive.Timeline{
		ID: st.state.Cluster.Status.ClusterID, Namespace: "prod", Name: "demo", Start: now.Add(-time.Hour),
	})
	source.Tick, source.Spec = time.Minute, &v1alpha2.EtcdClusterSpec{
		Version: "3.6.16", TLS: &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{ServerSecretRef: &corev1.LocalObjectReference{Name: "tls"}}},
		Auth: &v1alpha2.AuthSpec{
			Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "logins"},
			Users: []v1alpha2.AuthUser{{Name: "app", PasswordSecretRef: corev1.LocalObjectReference{Name: "logins"}, PasswordKey: "app"}},
		},
	}
	source.Snapshot()
	source.Generate(59, 5, 10)
	schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: "default", Name: "demo"}
	schedule.Spec.ClusterRef.Name, schedule.Spec.Continuous = "demo", &v1alpha2.ContinuousBackup{}
	schedule.Spec.Destination.S3 = &v1alpha2.S3Location{
		Endpoint: "https://s3.example.com", Bucket: "etcd", Key: "demo", ForcePathStyle: true,
		CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"},
	}
	st.objects = append(st.objects, schedule, &corev1.Secret{
		Namespace: "default", Name: "s3", Data: map[string][]byte{task.S3AccessKey: {1}, task.S3SecretKey: {1}},
	})
	return st
}

func TestPlansNameThePointOfAnArchive(t *testing.T) {
	for name, args := range map[string][]string{
		"restore-until-in-place": {"restore", "demo", "--in-place", "--until", "10m ago"},
		"restore-until-like":     strings.Fields("restore old --like demo --until-revision 7"),
		"restore-standby":        strings.Fields("restore other --standby" + fromBucket),
	} {
		out, err := withPoints(t, restoreEnv(nil)).run(t, args...)
		if err != nil {
			t.Fatal(name, err)
		}
		golden(t, name, out)
	}
}

func TestBadPointsAreRefused(t *testing.T) {
	for args, want := range map[string]string{
		"demo --in-place --until-revision 99":                "you can restore revision 60",
		"demo --in-place --until 2020-01-01T00:00:00Z":       "you can restore revision 1",
		"demo --in-place --timeline abc":                     "no such timeline",
		"demo --in-place --until=" + fromBucket:              "--until is empty",
		"demo --in-place --until-revision 0" + fromBucket:    "must be 1 or more",
		"demo --in-place --until-revision 7 --from previous": "previous is not an archive",
		"demo --in-place --standby":                          "none of the others",
		"other --until-revision 7":                           "other has no continuous backup",
		"demo --standby":                                     "cannot become a standby",
	} {
		_, err := withPoints(t, restoreEnv(nil)).run(t, strings.Fields("restore "+args+" --yes")...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}

func TestAPointWithoutItsKeyIsRefused(t *testing.T) {
	right, _ := age.GenerateHybridIdentity()
	wrong, _ := age.GenerateHybridIdentity()
	for key, isRefused := range map[string]bool{right.String(): false, wrong.String(): true} {
		st := withPoints(t, restoreEnv(nil))
		source := archivetest.New(t, st.folder, archive.Timeline{ID: "b", Start: now.Add(-time.Minute)})
		source.Snapshot()
		source.Key = encryption.PublicKey(right.Recipient().String())
		source.Generate(2, 5, 10)
		st.objects = append(st.objects, &corev1.Secret{
			Namespace: "default", Name: "keys", Data: map[string][]byte{task.KeysFile: []byte(key)},
		})
		_, err := st.run(t, strings.Fields("restore other --like demo --timeline b --encryption keys"+fromBucket)...)
		if (err != nil) != isRefused || isRefused && !strings.Contains(err.Error(), string(source.Key.Name())) {
			t.Errorf("got %v, want a refusal: %t", err, isRefused)
		}
	}
}

func TestAPlanNamesOrRefusesPlainObjectsAtALocationWithKeys(t *testing.T) {
	key, _ := age.GenerateHybridIdentity()
	st := withPoints(t, restoreEnv(nil))
	source := archivetest.New(t, st.folder, archive.Timeline{ID: "b", Start: now.Add(-time.Minute)})
	source.Key = encryption.PublicKey(key.Recipient().String())
	source.Snapshot()
	source.Key = ""
	source.Put("a", "plain")
	plain := source.Flush().Name
	st.objects = append(st.objects, &corev1.Secret{
		Namespace: "default", Name: "keys", Data: map[string][]byte{task.KeysFile: []byte(key.String())},
	})
	const restore = "restore other --like demo --timeline b --encryption keys" + fromBucket
	if out, err := st.run(t, strings.Fields(restore)...); err != nil || !strings.Contains(out, plain) {
		t.Errorf("the plan does not name %s: %v\n%s", plain, err, out)
	}
	if _, err := st.run(t, strings.Fields(restore+" --require-encryption")...); !errors.Is(err, encryption.ErrPlain) {
		t.Errorf("got %v, want a refusal", err)
	}
	out, err := st.run(t, strings.Fields(restore+" --require-encryption --until-revision 1")...)
	if err != nil || !strings.Contains(out, "requireEncryption: true") {
		t.Errorf("the manifest lacks the option: %v\n%s", err, out)
	}
	if out, err := st.run(t, strings.Fields(restore+" -o json")...); err != nil || !strings.Contains(out, plain) {
		t.Errorf("with JSON, nothing names %s: %v\n%s", plain, err, out)
	}
	for _, o := range st.objects {
		if schedule, is := o.(*v1alpha2.EtcdSnapshotSchedule); is {
			schedule.Spec.Destination.EncryptionSecretRef = &corev1.LocalObjectReference{Name: "keys"}
		}
	}
	_, err = st.run(t, strings.Fields("restore demo --in-place --timeline b --require-encryption")...)
	if !errors.Is(err, encryption.ErrPlain) {
		t.Errorf("with the location of the schedule: got %v, want a refusal", err)
	}
	_, err = st.run(t, strings.Fields("restore other --from nightly --require-encryption")...)
	if err == nil || !strings.Contains(err.Error(), "needs a location") {
		t.Errorf("with an EtcdSnapshot, the flag would have no effect: %v", err)
	}
}

func TestRestoreRefusesStoreFlagsWithoutALocation(t *testing.T) {
	_, err := restoreEnv(nil).run(t, strings.Fields("restore other --from now --credentials s3")...)
	if err == nil || !strings.Contains(err.Error(), "describe a store") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestAPointIsLeftToTheOperatorIfTheBucketIsOutOfReach(t *testing.T) {
	st := withPoints(t, restoreEnv(nil))
	st.folder = nil
	out, err := st.run(t, "restore", "demo", "--in-place", "--until", "10m ago")
	if want := "--until " + now.Add(-10*time.Minute).UTC().Format(time.RFC3339); err != nil || !strings.Contains(out, want) {
		t.Errorf("got %v and %s, want %q", err, out, want)
	}
}

func TestAPointFromTheBucketAloneGetsNewPasswords(t *testing.T) {
	st, created := withPoints(t, restoreEnv(nil)), &corev1.Secret{}
	st.onCreateSecret = func(s *corev1.Secret) { created = s }
	out, err := st.run(t, strings.Fields("restore other --yes"+fromBucket)...)
	root, app := string(created.Data["password"]), string(created.Data["app"])
	if err != nil || created.Name != "logins" || root == app || strings.Contains(out, root) || strings.Contains(out, app) {
		t.Errorf("got %v, %s, and the Secret %+v", err, out, created)
	}
}

// A second run would only say that the cluster exists.
func TestAnInterruptedRestoreLeavesNoClusterWithoutItsPasswords(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	st, hasPasswords := withPoints(t, restoreEnv(nil)), false
	st.ctx = ctx
	st.onCreateSecret = func(*corev1.Secret) { hasPasswords = true }
	st.intercept.Create = func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		interrupt()
		return errors.Join(c.Create(ctx, o, opts...), ctx.Err())
	}
	if out, err := st.run(t, strings.Fields("restore other --yes"+fromBucket)...); !hasPasswords {
		t.Errorf("got %v:\n%s", err, out)
	}
}

func TestRecoverWarnsOfMembersThatMayBeBeyondThePoint(t *testing.T) {
	for revision, warns := range map[int64]bool{59: false, 61: true, 0: true} {
		out, err := withPoints(t, lossEnv(func(c *v1alpha2.EtcdCluster) {
			loss := c.Status.QuorumLoss
			loss.Members[2].State, loss.Data.Revision = v1alpha2.MemberLost, revision
		})).run(t, "recover", "demo", "--from", "s3://etcd/demo/")
		if err != nil || !strings.Contains(out, "archive s3://etcd/demo/, revision 60") || strings.Contains(out, "newer data") != warns {
			t.Errorf("with a volume at revision %d: %v\n%s", revision, err, out)
		}
	}
}

func TestRecoverTakesEachArchiveThatTheStatusLists(t *testing.T) {
	const uri = "s3://etcd/demo/"
	for name, c := range map[string]struct {
		from    string
		prepare func(*testEnv, *v1alpha2.EtcdSnapshotSchedule)
	}{
		"without its schedule": {uri, func(st *testEnv, s *v1alpha2.EtcdSnapshotSchedule) {
			base := &v1alpha2.EtcdSnapshot{
				Namespace: "default", Name: "base", Annotations: map[string]string{v1alpha2.AnnotationArchiveBase: "true"},
			}
			base.Spec.ClusterRef, base.Spec.Destination = s.Spec.ClusterRef, s.Spec.Destination
			st.objects, s.Spec.Continuous = append(st.objects, base), nil
		}},
		"in the first of two stores":  {uri, addWesternSchedule},
		"in the second of two stores": {uri + " at west", addWesternSchedule},
	} {
		st := withPoints(t, lossEnv(func(c *v1alpha2.EtcdCluster) {
			for _, listed := range []string{uri, uri + " at west"} {
				data := v1alpha2.RecoveryData{Name: listed, Kind: v1alpha2.DataInArchive, ClusterID: c.Status.ClusterID}
				c.Status.QuorumLoss.Others = append(c.Status.QuorumLoss.Others, data)
			}
		}))
		c.prepare(&st, st.objects[len(st.objects)-2].(*v1alpha2.EtcdSnapshotSchedule))
		if out, err := st.run(t, "recover", "demo", "--from", c.from); err != nil || !strings.Contains(out, "revision 60") {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}

func addWesternSchedule(st *testEnv, like *v1alpha2.EtcdSnapshotSchedule) {
	west := like.DeepCopy()
	west.Name, west.Spec.Destination.S3.Endpoint = "west", "https://west"
	st.objects = append(st.objects, west)
}
