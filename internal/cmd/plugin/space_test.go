package plugin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/maintain"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// leaseStore has the leases of a fake cluster.
type leaseStore struct {
	mu         sync.Mutex
	uses       map[int64]etcd.LeaseUse
	onRevoke   func(id int64) error
	deleted    []etcd.DeletedKey
	historyErr error
	editErrs   []error // for the first calls of EditKeys
	putBack    []string
}

func (*leaseStore) MarkHistory(context.Context) (etcd.HistoryMark, error) {
	return etcd.HistoryMark{}, nil
}

func (s *leaseStore) DeletedSince(_ context.Context, _ etcd.HistoryMark, ids []int64) ([]etcd.DeletedKey, error) {
	return slices.DeleteFunc(slices.Clone(s.deleted), func(k etcd.DeletedKey) bool { return !slices.Contains(ids, k.Lease) }), s.historyErr
}

func (s *leaseStore) EnsureLease(ctx context.Context, id, seconds int64) error {
	s.uses[id] = etcd.LeaseUse{TTL: time.Duration(seconds) * time.Second}
	return ctx.Err()
}

func (s *leaseStore) EditKeys(ctx context.Context, edits []etcd.Edit) (err error) {
	if len(s.editErrs) > 0 {
		err, s.editErrs = s.editErrs[0], s.editErrs[1:]
		return err
	}
	for _, e := range edits {
		s.putBack = append(s.putBack, fmt.Sprintf("%s=%s if at %d, for %s", e.Key, e.Value, e.ModRevision, s.uses[e.Lease].TTL))
	}
	return ctx.Err()
}

func (s *leaseStore) AllLeases(context.Context) ([]int64, error) {
	return slices.Sorted(maps.Keys(s.uses)), nil
}

func (s *leaseStore) LeaseUse(_ context.Context, id int64) (etcd.LeaseUse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.uses[id], nil
}

// revokedAt is the revision after each revocation.
const revokedAt = 9

func deletedKey(key string, lease, at int64) etcd.DeletedKey {
	return etcd.DeletedKey{Key: []byte(key), Value: []byte("v"), Lease: lease, ModRevision: 7, DeletedAt: at}
}

func (s *leaseStore) RevokeLease(_ context.Context, id int64) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.onRevoke != nil {
		return 0, s.onRevoke(id)
	}
	delete(s.uses, id)
	return revokedAt, nil
}

func stateWithDatabases(size, inUse, quota int64) *observe.State {
	s := demoState(3)
	for _, m := range s.Members {
		m.Probe.Status.DBSize, m.Probe.Status.DBSizeInUse, m.Probe.Status.DBSizeQuota = size, inUse, quota
	}
	return s
}

func TestRevokeLeasesKeepsThoseInUse(t *testing.T) {
	for flags, tc := range map[string]struct {
		left []int64
		says string
	}{
		"--yes":            {[]int64{2, 3, 4}, "add --idle 2m"},
		"--yes --idle 2m":  {[]int64{2, 3}, "lower --idle"},
		"--yes --idle 0s":  {[]int64{2}, "Revoked 3 leases, and kept 1 with keys"},
		"--yes --dry-run":  {[]int64{1, 2, 3, 4}, "Would revoke 1 leases"},
		"--yes --idle -1s": {[]int64{1, 2, 3, 4}, "must not be negative"},
		"":                 {[]int64{1, 2, 3, 4}, "add --yes"},
	} {
		leases := &leaseStore{uses: map[int64]etcd.LeaseUse{
			1: {Idle: time.Hour, TTL: 2 * time.Hour}, 2: {Idle: time.Hour, HasKeys: true}, 3: {Idle: time.Minute, TTL: 90 * time.Second},
			4: {Idle: 5 * time.Minute, TTL: 15 * time.Minute}, // its client is about to renew it
		}}
		contains(t, (&busyClient{leaseStore: leases}).in(demoState(3)).transcript(t, "revoke-leases demo "+flags), tc.says)
		if left, _ := leases.AllLeases(t.Context()); !slices.Equal(left, tc.left) {
			t.Errorf("%q leaves %v", flags, left)
		}
	}
}

func TestRevokeLeasesStopsIfItMayHaveDeletedAKey(t *testing.T) {
	late := []etcd.DeletedKey{deletedKey("kept", 1, revokedAt), deletedKey("late", 300, revokedAt)}
	for leases, says := range map[*leaseStore][]string{
		{deleted: late}: {"Checked 256 of 1,000", `"late" was deleted`, "exists again", "stopped after 511"},
		{deleted: late, editErrs: []error{errors.New("full")}}: {"cannot be put back: full", "--rev 7", "stopped after 511"},
		{historyErr: etcd.ErrCompacted}:                        {"unknown whether the last 255", "stopped after 255"},
	} {
		leases.uses = map[int64]etcd.LeaseUse{}
		for i := range int64(1000) {
			leases.uses[i+1] = etcd.LeaseUse{Idle: time.Hour, HasKeys: i == 0}
		}
		contains(t, (&busyClient{leaseStore: leases}).in(demoState(3)).transcript(t, "revoke-leases demo -y"), says...)
	}
}

func TestRevokeLeasesPutsBackOnlyWhatItHasDeleted(t *testing.T) {
	leases := &leaseStore{uses: map[int64]etcd.LeaseUse{1: {Idle: time.Hour, TTL: 2 * time.Hour}}}
	leases.deleted = []etcd.DeletedKey{deletedKey("late", 1, revokedAt), deletedKey("released by its client", 1, revokedAt-1)}
	out := (&busyClient{leaseStore: leases}).in(demoState(3)).transcript(t, "revoke-leases demo -y")
	if !slices.Equal(leases.putBack, []string{"late=v if at 0, for 2h0m0s"}) {
		t.Errorf("it has put back %q:\n%s", leases.putBack, out)
	}
}

func TestRevokeLeasesPutsAKeyBackAfterAnInterrupt(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	leases := &leaseStore{uses: map[int64]etcd.LeaseUse{1: {Idle: time.Hour, TTL: 2 * time.Hour}}, editErrs: []error{etcd.ErrNoLeader}}
	leases.onRevoke = func(id int64) error {
		interrupt()
		leases.deleted = []etcd.DeletedKey{deletedKey("late", id, revokedAt)}
		return etcd.ErrAmbiguous
	}
	env := (&busyClient{leaseStore: leases}).in(demoState(3))
	env.ctx = ctx
	if out := env.transcript(t, "revoke-leases demo -y"); len(leases.putBack) != 1 {
		t.Errorf("it has put back %q:\n%s", leases.putBack, out)
	}
}

func TestRevokeLeasesChecksAgainBeforeItRetries(t *testing.T) {
	for failure, want := range map[error]string{etcd.ErrNoLeader: "Revoked 0 leases, and kept 1", errors.New("denied"): "lease 1: denied"} {
		leases := &leaseStore{uses: map[int64]etcd.LeaseUse{1: {Idle: time.Hour}}}
		leases.onRevoke = func(id int64) error {
			leases.uses[id], leases.onRevoke = etcd.LeaseUse{HasKeys: true}, nil
			return failure
		}
		contains(t, (&busyClient{leaseStore: leases}).in(demoState(3)).transcript(t, "revoke-leases demo -y"), want)
	}
}

func TestUsageCountsLeasesThatMetricsMiss(t *testing.T) {
	leases := &leaseStore{uses: map[int64]etcd.LeaseUse{}}
	for id := range int64(25_000) {
		leases.uses[id] = etcd.LeaseUse{}
	}
	env := (&busyClient{leaseStore: leases}).in(stateWithDatabases(2*mib, 2*mib, 2*mib))
	env.mvcc = etcd.MVCC{Revision: 5, CompactRevision: 5}
	contains(t, env.transcript(t, "usage demo"), "95%  leases (estimate): 25,000", " 0%  history", "revoke-leases demo")
	env.mvcc.Leases = 3_000_000
	contains(t, env.transcript(t, "usage demo"), "at least 3,000,000")
}

func TestUsageNamesLargeKeysWithFlatNames(t *testing.T) {
	s := demoState(3)
	env := testEnv{state: s, dialer: keyedDialer{stateDialer{State: s}, map[string]int{"job:eu:1": 2, "job:eu:2": 92, "blob": 5000}}}
	contains(t, env.transcript(t, "usage demo"), "2  job:eu:\n", "LARGEST KEYS\n4.9 KiB       0  blob\n", "cannot list the leases")
	out, err := env.run(t, "usage", "demo", "--prefix", "job:", "--top", "1", "-o", "json")
	var u maintain.Usage
	if err = errors.Join(err, json.Unmarshal([]byte(out), &u)); err != nil {
		t.Fatal(err)
	}
	if u.Total.Bytes != 110 || u.Database != nil || !slices.Equal(u.Largest, []maintain.KeySize{{Name: "job:eu:2", Bytes: 100}}) {
		t.Error(out)
	}
}

func TestPreviewsSayWhatIsFreedAndWhoIsInterrupted(t *testing.T) {
	env := testEnv{state: stateWithDatabases(100*mib, 96*mib, 512*mib), mvcc: etcd.MVCC{Revision: 601, Watchers: 4}}
	contains(t, env.transcript(t, "defrag demo --dry-run"), "its clients wait") // these Pods cannot restart in place
	for _, m := range env.state.Members {
		container := &m.Pod.Spec.Containers[0]
		container.Args = slices.Insert(container.Args, 0, "--restart-request=/run/peer-addresses/restart-before")
	}
	contains(t, env.transcript(t, "defrag demo --dry-run"), "about 4 MiB of 100 MiB; it restarts", "leadership moves", "compact demo")
	contains(t, env.transcript(t, "compact demo --dry-run"), "cannot estimate", "part of the 96 MiB", "Watchers (12 now)", "defrag demo")
	contains(t, env.transcript(t, "compact demo --dry-run --keep 600"), "frees nothing")
	if out, changes := changesOf(t, env, "defrag demo"); len(changes) == 0 || !strings.Contains(out, "this frees little") {
		t.Errorf("a script must be warned, and not stopped:\n%s", out)
	}

	env = testEnv{state: withoutOperator(env.state)}
	env.state.Members[0].Probe.Status.DBSize = 200 * mib
	out := env.transcript(t, "defrag demo --dry-run")
	if strings.Count(out, "its clients wait") != 3 || strings.Contains(out, "frees little") {
		t.Errorf("without the operator, nothing restarts:\n%s", out)
	}
}

func TestCurrentKeysAndTheirPagesAreNoHistory(t *testing.T) {
	s := stateWithDatabases(24*mib, 24*mib, 512*mib)
	for _, m := range s.Members {
		m.Probe.Status.Revision = 60_000
	}
	large := etcd.KeyValue{Key: []byte("large"), Value: make([]byte, 20*mib), Version: 1, ModRevision: 60_000}
	env := (&busyClient{present: []etcd.KeyValue{large}}).in(s)
	env.mvcc = etcd.MVCC{Revision: 60_000, Keys: 1}
	contains(t, env.transcript(t, "compact demo --dry-run"), "up to 4 MiB of the 24 MiB")
	env.mvcc.CompactRevision = 59_999
	contains(t, env.transcript(t, "usage demo"), " 0%  history", "the quota is 512 MiB", "there is enough space")
}

func TestDoctorAdvisesByWhatTakesTheSpace(t *testing.T) {
	leaked := etcd.MVCC{Revision: 2, Keys: 1, Leases: 1_000_000}
	rewritten := etcd.MVCC{Revision: 9000, Keys: 10}
	for _, tc := range []struct {
		check string
		inUse int64
		mvcc  etcd.MVCC
		want  string
	}{
		{"DatabaseNearQuota", 100, leaked, "run kubectl etcd -n default revoke-leases demo, then"},
		{"DatabaseNearQuota", 100, rewritten, "compact demo, then"},
		{"DatabaseNearQuota", 60, etcd.MVCC{}, "Much of the file is free"},
		{"Fragmented", 40, rewritten, "compact demo, then"},
		{"AlarmRaised", 100, leaked, "Leases without keys"},
		{"AlarmRaised", 100, rewritten, "the operator compacts it"},
	} {
		s := stateWithDatabases(100*mib, tc.inUse*mib, 100*mib)
		if tc.check == "AlarmRaised" {
			s.Members[0].Probe.Status.Alarms = []etcd.Alarm{{MemberID: s.Members[0].Probe.Status.MemberID, Type: etcd.AlarmNoSpace}}
		}
		_, finding, found := strings.Cut(testEnv{state: s, mvcc: tc.mvcc}.transcript(t, "doctor demo"), tc.check+": ")
		if !found {
			t.Fatalf("%s is missing", tc.check)
		}
		contains(t, strings.Split(finding, "\n")[1], tc.want)
	}
}

func TestDoctorRepeatsTheRecordedAdviceForAFullDatabase(t *testing.T) {
	s := &doctor.Subject{Now: now, Cluster: demoState(3).Cluster}
	s.PlannerInput.Want = 3
	if err := json.Unmarshal([]byte(`[{"name": "a", "alarms": ["NOSPACE"]}]`), &s.Cluster.Status.Members); err != nil {
		t.Fatal(err)
	}
	s.Cluster.Status.Conditions = []metav1.Condition{{
		Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonNoSpaceAlarm, Message: `full; run "this"`,
	}}
	findings := doctor.ExamineRecorded(s)
	if !slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Check == "AlarmRaised" && f.Remediation == "Run `this`" }) {
		t.Errorf("got %+v", findings)
	}
}
