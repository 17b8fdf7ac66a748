package plugin

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/paging"
)

// changeRecorder connects to fake members that record each request for a change, for example as "defragment demo-7x2kb".
type changeRecorder struct {
	stateDialer
	calls  *[]string
	onCall func() // happens during each change; may be nil
}

func (d changeRecorder) Dial(t etcd.Target) (etcd.Client, error) {
	c, err := d.stateDialer.Dial(t)
	if err != nil {
		return nil, err
	}
	return recordedClient{c.(stateClient), d.calls, d.onCall}, nil
}

type recordedClient struct {
	stateClient
	calls  *[]string
	onCall func()
}

func (c recordedClient) record(what string) error {
	*c.calls = append(*c.calls, what+" "+c.member.Object.Name)
	if c.onCall != nil {
		c.onCall()
	}
	return nil
}

func (c recordedClient) Defragment(context.Context) error { return c.record("defragment") }
func (c recordedClient) MoveLeader(context.Context, uint64) error {
	err := c.record("move leader from")
	if !remote.IsLeader(c.member) {
		return etcd.ErrNotLeader
	}
	return err
}
func (c recordedClient) Disarm(context.Context, etcd.Alarm) error { return c.record("disarm at") }
func (c recordedClient) Compact(_ context.Context, _ int64) error { return c.record("compact at") }

// withoutOperator lets the command defrag call the members itself.
func withoutOperator(s *observe.State) *observe.State {
	metav1.SetMetaDataAnnotation(&s.Cluster.ObjectMeta, v1alpha2.AnnotationReconcile, v1alpha2.ReconcileDisabled)
	return s
}

func TestDefragCallsTheMembersItselfOnlyWithoutAnOperatorAndWithConsent(t *testing.T) {
	for _, c := range []struct {
		state       *observe.State
		flags, want string
		isDone      bool
	}{
		{roomyState(3), "", "cannot create an EtcdDefrag", false},
		{roomyState(3), "--yes", "cannot create an EtcdDefrag", false},
		{withoutOperator(roomyState(3)), "", "add --yes", false},
		{withoutOperator(roomyState(3)), "--yes", "Do not drain nodes", true},
	} {
		var calls []string
		env := testEnv{state: c.state, forbidden: []string{"EtcdDefrag"}, dialer: changeRecorder{stateDialer{State: c.state}, &calls, nil}}
		if out := env.transcript(t, "defrag demo "+c.flags); !strings.Contains(out, c.want) || (len(calls) > 0) != c.isDone {
			t.Errorf("want %q, got the calls %q after:\n%s", c.want, calls, out)
		}
	}
}

// recordRun runs a command, and returns its output and the changes that it requested from members.
func recordRun(t *testing.T, s *observe.State, snapshots []*v1alpha2.EtcdSnapshot, args ...string) (out string, calls []string, err error) {
	t.Helper()
	env := testEnv{state: s, dialer: changeRecorder{stateDialer{State: s}, &calls, nil}}
	for _, o := range snapshots {
		env.objects = append(env.objects, o)
	}
	out, err = env.run(t, args...)
	return out, calls, err
}

// roomyState is a cluster whose volumes have room for the copy of the data that a defragmentation makes. The databases of demoState are
// too large for that.
func roomyState(n int32) *observe.State {
	s := demoState(n)
	for _, m := range s.Members {
		m.Probe.Status.DBSize = 300 * mib
	}
	return s
}

func TestTheLeaderIsDefragmentedLast(t *testing.T) {
	s := withoutOperator(roomyState(3))
	leader := s.Leader().Object.Name
	_, calls, err := recordRun(t, s, nil, "defrag", "demo", "--yes")
	if err != nil {
		t.Fatal(err)
	}
	if len(calls) != 4 || calls[2] != "move leader from "+leader || calls[3] != "defragment "+leader {
		t.Errorf("the changes are %q", calls)
	}
	other := s.Members[slices.IndexFunc(s.Members, func(m *observe.Member) bool { return m.Object.Name != leader })].Object.Name
	if _, calls, err = recordRun(t, s, nil, "defrag", "-yp", other); err != nil || !slices.Equal(calls, []string{"defragment " + other}) {
		t.Errorf("with --pod: %q, %v", calls, err)
	}
}

// A member does not answer while it is defragmented. If another one is down already, that would cost the quorum.
func TestDefragmentationStopsIfAMemberFailsMeanwhile(t *testing.T) {
	s, calls := withoutOperator(roomyState(3)), []string{}
	leader := s.Leader()
	fail := func() { leader.Probe = observe.ProbeResult{Err: etcd.ErrUnreachable} }
	_, err := testEnv{state: s, dialer: changeRecorder{stateDialer{State: s}, &calls, fail}}.run(t, "defrag", "demo", "--yes")
	if err == nil || !strings.Contains(err.Error(), "2 of 3 members are healthy voters") || len(calls) != 1 {
		t.Errorf("got %v after %q", err, calls)
	}
}

func TestHarmfulOrMalformedMaintenanceCommandsAreRefused(t *testing.T) {
	saving := snapshotObject("now", 0, v1alpha2.SnapshotStarted)
	unhealthy := demoState(3)
	unhealthy.Members[2].Probe = observe.ProbeResult{Err: etcd.ErrUnreachable}
	restarting := roomyState(3)
	restarting.Cluster.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "now"}
	// A member fails its liveness probe while it is defragmented, so the kubelet would restart this one too early.
	shortProbe := withoutOperator(roomyState(3))
	shortProbe.Members[1].Pod.Spec.Containers[0].LivenessProbe = &corev1.Probe{FailureThreshold: 0}
	corrupt := demoState(3)
	corrupt.Members[0].Probe.Status.Alarms = []etcd.Alarm{{MemberID: 7, Type: etcd.AlarmCorrupt}}
	for name, tc := range map[string]struct {
		state     *observe.State
		snapshots []*v1alpha2.EtcdSnapshot
		args      string
		want      string
	}{
		"a member is down":               {unhealthy, nil, "defrag demo", "2 of 3 members are healthy voters"},
		"a snapshot is being taken":      {demoState(3), []*v1alpha2.EtcdSnapshot{saving}, "defrag demo", "EtcdSnapshot now is being taken"},
		"a single member, without --yes": {roomyState(1), nil, "defrag demo", "add --yes to confirm"},
		"a volume without room":          {demoState(3), nil, "defrag demo", "needs 255 MiB for a copy"},
		"a rollout is under way":         {restarting, nil, "defrag demo", "has to restart with new settings first"},
		"a too short liveness probe":     {shortProbe, nil, "defrag demo", "run \"kubectl etcd -n default restart demo\" first"},
		"defrag with the alarm CORRUPT":  {corrupt, nil, "defrag demo", "etcd has raised CORRUPT"},
		"disarming the alarm CORRUPT":    {corrupt, nil, "alarm disarm demo", "the operator compares the data of the members first"},
		"another cluster's member":       {demoState(3), nil, "defrag demo -p other-1", "is not a member of demo, whose members are"},
		"neither cluster nor --pod":      {demoState(3), nil, "compact", "name a cluster, or a member with --pod"},
		"a negative --keep":              {demoState(3), nil, "compact demo --keep -1", "must not be negative"},
		"a dry run of etcdctl":           {demoState(3), nil, "exec demo --dry-run=client -- del a", "exec has no --dry-run"},
		"flags of etcdctl without --":    {demoState(3), nil, "exec demo get --prefix /", "put -- before the arguments of etcdctl"},
		"exec without arguments":         {demoState(3), nil, "exec demo", "add the arguments of etcdctl"},
		"an unknown flag":                {demoState(3), nil, "top demo --intervall 3", "usage: kubectl etcd top"},
		"an argument too many":           {demoState(3), nil, "move-leader demo demo-7x2kb", "usage: kubectl etcd move-leader"},
		"alarm without list or disarm":   {demoState(3), nil, "alarm demo", "usage: kubectl etcd alarm disarm|list"},
	} {
		t.Run(name, func(t *testing.T) {
			_, calls, err := recordRun(t, tc.state, tc.snapshots, strings.Fields(tc.args)...)
			if err == nil || !strings.Contains(err.Error(), tc.want) || len(calls) > 0 {
				t.Errorf("got %v after %q, want %s", err, calls, tc.want)
			}
		})
	}
}

func TestMaintenanceCommands(t *testing.T) {
	s := demoState(3)
	s.Members[0].Probe.Status.Alarms = []etcd.Alarm{{MemberID: s.Members[0].Probe.Status.MemberID, Type: etcd.AlarmNoSpace}}
	for args, want := range map[string]string{
		"members demo": "PEER URL", "alarm list demo": "NOSPACE on " + s.Members[0].Object.Name, "alarm disarm demo": "Alarms disarmed: 1",
		"move-leader demo": "is now the leader, instead of", "forfeit-leadership demo": "is now the leader, instead of",
		"compact demo":                     "The history before revision",
		"compact demo --keep 999999999999": "There are only 9,112,404 revisions: nothing to compact",
	} {
		out, _, err := recordRun(t, s, nil, strings.Fields(args)...)
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: %v\n%s", args, err, out)
		}
	}
}

func TestMoveLeaderFailsWithoutAnotherHealthyVoter(t *testing.T) {
	s := demoState(3)
	for _, m := range s.Members {
		m.Probe.Healthy = remote.IsLeader(m)
	}
	out, calls, err := recordRun(t, s, nil, "move-leader", "demo")
	if err == nil || !strings.Contains(err.Error(), "no other voter is healthy") || len(calls) > 0 {
		t.Errorf("got %v after %q: %s", err, calls, out)
	}
}

func TestMoveLeaderReportsThatTheLeaderHasResignedMeanwhile(t *testing.T) {
	s := demoState(3)
	leader := s.Leader()
	resign := func() { leader.Probe.Status.Leader = 0 }
	out, err := testEnv{state: s, dialer: changeRecorder{stateDialer{State: s}, &[]string{}, resign}}.run(t, "move-leader", "demo")
	if err != nil {
		t.Error(err)
	}
	contains(t, out, leader.Object.Name+" is no longer the leader")
}

func (c stateClient) HashKV(_ context.Context, revision int64) (etcd.HashKV, error) {
	return etcd.HashKV{Hash: c.hashes[c.member.Object.Name], Revision: max(revision, 1)}, nil
}

func (c stateClient) HashPage(context.Context, paging.Page) (etcd.PageHash, error) {
	return etcd.PageHash{Hash: c.hashes[c.member.Object.Name]}, nil
}

func TestVerifyComparesTheHashesOfTheMembers(t *testing.T) {
	s := demoState(3)
	one, other := s.Members[0].Object.Name, s.Members[1].Object.Name
	for name, tc := range map[string]struct {
		hashes map[string]uint32 // by member; members without an entry have the hash 0
		want   string
		code   int
	}{
		"equal":       {nil, "3 of 3 voters hold the same data", cli.ExitHealthy},
		"one differs": {map[string]uint32{one: 7}, "these members hold different data", cli.ExitDegraded},
		"all differ":  {map[string]uint32{one: 7, other: 8}, "a majority needs 2", cli.ExitError},
	} {
		out, err := testEnv{state: s, dialer: stateDialer{State: s, hashes: tc.hashes}}.run(t, "verify", "demo")
		if code, _ := cli.CodeOf(err); code != tc.code || !strings.Contains(out, tc.want) {
			t.Errorf("%s: exit code %d, %s", name, code, out)
		}
	}
}

// lostMember has no leader after its defragmentation. Read then calls stop, so that the test does not wait for the timeout.
type lostMember struct {
	etcd.Client
	lost bool
	stop func()
}

func (m *lostMember) Defragment(context.Context) error {
	m.lost = true
	return nil
}

func (m *lostMember) Read(context.Context) error {
	if !m.lost {
		return nil
	}
	m.stop()
	return etcd.ErrNoLeader
}

func TestTheWaitForADefragmentedMemberNamesItsLastAnswer(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	s := withoutOperator(roomyState(3))
	env := testEnv{state: s, ctx: ctx, dialer: dialFunc(func(to etcd.Target) (etcd.Client, error) {
		c, err := stateDialer{State: s}.Dial(to)
		return &lostMember{Client: c, stop: stop}, err
	})}
	if _, err := env.run(t, "defrag", "demo", "--yes"); !errors.Is(err, etcd.ErrNoLeader) {
		t.Errorf("got %v", err)
	}
}

func TestCommandsForAMemberRefuseTheSpare(t *testing.T) {
	s := roomyState(4)
	spare := s.Members[3]
	s.Cluster.Spec.Replicas, spare.Object.Spec.Spare, spare.Object.Status.IsVoter, spare.Entry.Learner = new(int32(3)), true, false, true
	spare.Probe.Status.Learner = true
	if _, _, err := recordRun(t, s, nil, "defrag", "demo", "-p", spare.Object.Name); err == nil || !strings.Contains(err.Error(), "spare") {
		t.Errorf("got %v", err)
	}
}
