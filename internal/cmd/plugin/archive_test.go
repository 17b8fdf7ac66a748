package plugin

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

var editing sync.Mutex

// editableKeys is a member with keys. It allows only four edits in a transaction.
type editableKeys struct {
	etcd.Client
	keys       map[string]etcd.KeyValue
	leases     map[int64]int64
	revision   int64
	beforeEdit func() error
}

func (k *editableKeys) put(key, value string, lease int64) {
	k.revision++
	k.keys[key] = etcd.KeyValue{Key: []byte(key), Value: []byte(value), Lease: lease, ModRevision: k.revision}
}

func (k *editableKeys) ReadKeys(_ context.Context, q etcd.KeyQuery, visit func(etcd.KeyValue)) (int64, error) {
	for _, key := range slices.Sorted(maps.Keys(k.keys)) {
		if strings.HasPrefix(key, q.Prefix) {
			visit(k.keys[key])
		}
	}
	return k.revision, nil
}

func (k *editableKeys) EditKeys(_ context.Context, edits []etcd.Edit) error {
	editing.Lock()
	defer editing.Unlock()
	isChanged := func(e etcd.Edit) bool { return !e.Force && k.keys[string(e.Key)].ModRevision != e.ModRevision }
	switch err := k.beforeEdit(); {
	case err != nil:
		return err
	case len(edits) > 4:
		return etcd.ErrEditTooLarge
	case slices.ContainsFunc(edits, isChanged):
		i := slices.IndexFunc(edits, isChanged)
		return &etcd.ChangedError{Changed: edits[i : i+1], Others: slices.Concat(edits[:i], edits[i+1:])}
	case slices.ContainsFunc(edits, func(e etcd.Edit) bool { return e.Lease != 0 && k.leases[e.Lease] == 0 }):
		return etcd.ErrLeaseNotFound
	}
	for _, e := range edits {
		if k.put(string(e.Key), string(e.Value), e.Lease); e.Delete {
			delete(k.keys, string(e.Key))
		}
	}
	return nil
}

func (k *editableKeys) ActiveLeases(context.Context) (map[int64]bool, error) {
	living := map[int64]bool{}
	for id := range k.leases {
		living[id] = true
	}
	return living, nil
}

func (k *editableKeys) EnsureLease(_ context.Context, id, seconds int64) error {
	editing.Lock()
	defer editing.Unlock()
	k.leases[id] = seconds
	return nil
}

// has compares the number of users, and the other keys with the TTLs of their leases.
func (k *editableKeys) has(t *testing.T, users int, want string) {
	t.Helper()
	var others []string
	for _, key := range slices.Sorted(maps.Keys(k.keys)) {
		if kv := k.keys[key]; !strings.HasPrefix(key, "/app/users/") {
			text := fmt.Sprintf("%s=%s@%d", strings.TrimPrefix(key, "/app/"), kv.Value, k.leases[kv.Lease])
			others = append(others, strings.TrimSuffix(text, "@0"))
		}
	}
	if got := strings.Join(others, " "); got != want || len(k.keys)-len(others) != users {
		t.Errorf("the cluster has %d users and %s; want %d and %s", len(k.keys)-len(others), got, users, want)
	}
}

// archiveWithAccident writes two timelines. In the second, all is well 20 minutes ago, at revision 1012.
func archiveWithAccident(t *testing.T, folder *storetest.Memory) *archivetest.Source {
	old := archivetest.New(t, folder, archive.Timeline{ID: "7d1c0a55e2b94f03", Namespace: "default", Name: "demo",
		Start: now.Add(-30 * time.Hour)})
	old.Tick = time.Hour
	for range 4 {
		old.Snapshot()
		old.Generate(6, 2, 4)
	}
	s := archivetest.New(t, folder, archive.Timeline{ID: observe.FormatID(clusterID), Namespace: "default", Name: "demo",
		Start: now.Add(-140 * time.Minute), Parent: "7d1c0a55e2b94f03", ParentRevision: old.Revision})
	s.StartAt(1000)
	s.Tick = 10 * time.Minute
	s.Snapshot()
	for range 7 {
		s.Put("/other", "old")
	}
	s.Flush()
	s.Put("/app/same", "old")
	s.Lose()
	s.Snapshot()
	users := []archivetest.Op{{Key: "/app/users/\x1b[2J\xff"}}
	for i := range 299 {
		users = append(users, archivetest.Op{Key: fmt.Sprintf("/app/users/%03d", i)})
	}
	s.Txn(users...)
	s.Put("/app/config", "old")
	for i, key := range []string{"/app/lock/alive", "/app/lock/ended"} {
		s.Txn(archivetest.Op{Key: key, Lease: int64(i + 1)})
		s.Grant(archive.Lease{ID: int64(i + 1), TTL: 60})
	}
	s.Tick = 6 * time.Minute
	s.Delete("/app/users/")
	s.Delete("/app/lock/")
	s.Txn(archivetest.Op{Key: "/app/config", Value: "new"}, archivetest.Op{Key: "/app/config2", Value: "new"},
		archivetest.Op{Key: "/other", Value: "new"})
	s.Flush()
	return s
}

func accidentEnv(t *testing.T) (testEnv, *editableKeys) {
	folder, s := &storetest.Memory{}, demoState(1)
	source := archiveWithAccident(t, folder)
	member := &editableKeys{Client: stateClient{state: s, member: s.Members[0]}, keys: map[string]etcd.KeyValue{},
		leases: map[int64]int64{1: 60}, revision: source.Revision, beforeEdit: func() error { return nil }}
	for _, kv := range source.Keys() {
		member.keys[string(kv.Key)] = etcd.KeyValue{Key: kv.Key, Value: kv.Value, ModRevision: kv.ModRevision}
	}
	meta := metav1.ObjectMeta{Namespace: "default", Name: "demo"}
	name := corev1.LocalObjectReference{Name: "demo"}
	return testEnv{state: s, folder: folder, dialer: dialFunc(func(etcd.Target) (etcd.Client, error) { return member, nil }),
		objects: []client.Object{
			&corev1.Secret{ObjectMeta: meta, Data: map[string][]byte{task.S3AccessKey: []byte("a"), task.S3SecretKey: []byte("b")}},
			&v1alpha2.EtcdSnapshotSchedule{ObjectMeta: meta, Spec: v1alpha2.EtcdSnapshotScheduleSpec{
				ClusterRef: name, Continuous: &v1alpha2.ContinuousBackup{}, Destination: v1alpha2.SnapshotLocation{
					S3: &v1alpha2.S3Location{Endpoint: "https://s3.example.com", Bucket: "etcd", Key: "demo", CredentialsSecretRef: &name}},
			}},
		}}, member
}

const (
	restoreApp    = "restore-keys demo --prefix /app/ --until 20m"
	afterAccident = "config=new config2=new same=old /other=new"
	appRestored   = "config=old lock/alive=@60 same=old /other=new"
)

func TestScreensOfTheArchive(t *testing.T) {
	env, member := accidentEnv(t)
	var all []string
	for _, line := range []string{
		"archive demo", "archive demo --changes /app/ --since 2h", "archive demo --changes /app/config --exact --until 10m -o yaml",
		"archive s3://etcd/demo --endpoint https://s3.example.com --credentials demo --changes /app/ --deleted --limit 1",
		"archive demo --changes /none --since 30m", "archive demo --since 1h", "archive demo --timeline ff", "archive demo --credentials=",
		"archive demo --schedule other", "archive pvc://claim/demo", restoreApp, "restore-keys demo --prefix /app/ --until 65m",
		"restore-keys demo --prefix /app/ --until now", "restore-keys demo --prefix /app/ --until soon", "restore-keys demo --prefix /app/",
	} {
		all = append(all, env.transcript(t, line))
	}
	member.has(t, 0, afterAccident)
	all = append(all, env.transcript(t, "restore-keys demo --prefix /app/config --until-revision 1012 --apply"))
	// The sizes depend on the page size of the machine, and on the version of zstd.
	golden(t, "archive", regexp.MustCompile(`\([\d.]+ \w*B\)`).ReplaceAllString(strings.Join(all, "\n"), "(SIZE)"))
}

func TestKeysComeBackAndASecondRunChangesNothing(t *testing.T) {
	for flags, want := range map[string]struct {
		users int
		keys  string
	}{
		"/app/":                {300, appRestored},
		"/app/ --only-missing": {300, "config=new config2=new lock/alive=@60 same=old /other=new"},
		"/app/ --renew-leases": {300, "config=old lock/alive=@60 lock/ended=@60 same=old /other=new"},
		"/app/config --exact":  {0, "config=old config2=new same=old /other=new"},
	} {
		env, member := accidentEnv(t)
		line := "restore-keys demo --until 20m --apply --prefix " + flags
		contains(t, env.transcript(t, line), "Done")
		member.has(t, want.users, want.keys)
		contains(t, env.transcript(t, line), "nothing to change")
	}
}

func lastSuggestion(out string) string { return out[strings.LastIndex(out, "restore-keys"):] }

func TestRestoredKeysNeverReplaceAWriteAfterThePlan(t *testing.T) {
	env, member := accidentEnv(t)
	apply := lastSuggestion(env.transcript(t, restoreApp))
	member.put("/app/config", "after", 0)
	member.put("/app/config3", "after", 0)
	member.beforeEdit = sync.OnceValue(func() error {
		member.put("/app/config2", "during", 0)
		member.put("/app/lock/alive", "during", 0)
		return nil
	})
	contains(t, env.transcript(t, apply), "error: could not restore 4 keys", "! /app/config2", "! /app/config3")
	member.has(t, 300, "config=after config2=during config3=after lock/alive=during same=old /other=new")
}

func TestAnInterruptedRestoreOfKeysContinuesAndCanBeUndone(t *testing.T) {
	env, member := accidentEnv(t)
	member.beforeEdit = func() error {
		if len(member.keys) > 150 {
			return etcd.ErrAmbiguous
		}
		return nil
	}
	out := env.transcript(t, restoreApp+" --apply")
	contains(t, out, "error: stopped after 1", " of 303 keys")
	member.beforeEdit = func() error { return nil }
	out = env.transcript(t, lastSuggestion(out))
	member.has(t, 300, appRestored)
	back, _, _ := strings.Cut(lastSuggestion(out), "\n")
	contains(t, env.transcript(t, back+" --apply"), "the archive may lack the values", "1 key with a lease")
	member.has(t, 0, afterAccident)
}

func TestOnlyYesOrApplyWithoutADryRunRestoresKeys(t *testing.T) {
	env, member := accidentEnv(t)
	for _, flags := range []string{"", " --dry-run", " --apply --dry-run", " --yes --dry-run", " -y --dry-run=server"} {
		contains(t, env.transcript(t, restoreApp+flags), "/app/config")
		member.has(t, 0, afterAccident)
	}
	contains(t, env.transcript(t, restoreApp+" --yes"), "Done")
	member.has(t, 300, appRestored)
}
