package etcdtest_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// TestMain sets the number of parallel tests. It may exceed the number of processors, because the scenarios often wait for etcd's
// HealthInterval of 5 s. But it must not be so high that members have to wait for a processor.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// before returns the previous known version, or nothing for the first one.
func before(version string) string {
	if i := slices.Index(etcdtest.Known, version); i > 0 {
		return etcdtest.Known[i-1]
	}
	return ""
}

// TestReal runs the scenarios of package etcdtest on real etcd processes.
func TestReal(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		start := func(t *testing.T) etcdtest.Harness { return newProcesses(t, version) }
		etcdtest.Run(t, start)
		etcdtest.RunReal(t, start)
	})
}

// onEachVersion runs a test on each selected version of etcd.
func onEachVersion(t *testing.T, run func(t *testing.T, version string)) {
	t.Helper()
	etcdtest.NeedReal(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			run(t, version)
		})
	}
}

// processes implements etcdtest.Harness, through which the scenarios control members, with real etcd processes on loopback.
type processes struct {
	t       testing.TB
	version string
	dir     string
	members map[string]*process
	metrics *etcd.Metrics
	files   []string // flags for TLS on the client port; empty without TLS
	flags   []string // further flags for the next processes
}

func newProcesses(t testing.TB, version string) *processes {
	return &processes{version: version, dir: t.TempDir(), t: t, members: map[string]*process{}, metrics: etcd.NewMetrics(etcd.Adapter{})}
}

// process is a member: its addresses and its latest process.
type process struct {
	peer, client, metrics string // host:port on which etcd listens
	front                 *proxy // the proxy to which clients connect
	command               *exec.Cmd
	log                   string
	ended                 chan struct{}
}

func (r *processes) Version() string        { return r.version }
func (r *processes) Before() string         { return before(r.version) }
func (r *processes) Dialer() etcd.Dialer    { return etcd.Adapter{} }
func (r *processes) Peers() etcd.PeerReader { return r.metrics }
func (r *processes) Pass(d time.Duration)   { time.Sleep(d) }

func (r *processes) Address(name string) (peerURL, clientURL string) {
	p := r.members[name]
	if p == nil {
		p = &process{peer: etcdtest.FreeAddress(r.t), client: etcdtest.FreeAddress(r.t), metrics: etcdtest.FreeAddress(r.t)}
		p.front = newProxy(r.t, p.client)
		r.members[name] = p
	}
	return "http://" + p.peer, r.scheme() + p.front.address()
}

func (r *processes) MetricsAddress(name string) string { return "http://" + r.members[name].metrics }

func (r *processes) scheme() string {
	if len(r.files) > 0 {
		return "https://"
	}
	return "http://"
}

func (r *processes) Start(t testing.TB, args etcdfake.Args) {
	t.Helper()
	p := r.members[args.Name]
	state := "new"
	if args.Existing {
		state = "existing"
	}
	p.log = filepath.Join(r.dir, args.Name+".log")
	log, err := os.Create(p.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	p.command = exec.Command(etcdtest.Program(t, "etcd-v"+args.Version+"/etcd"),
		"--name="+args.Name, "--data-dir="+filepath.Join(r.dir, args.Volume),
		"--listen-peer-urls="+args.PeerURL, "--initial-advertise-peer-urls="+args.PeerURL,
		"--listen-client-urls="+r.scheme()+p.client, "--advertise-client-urls="+args.ClientURL,
		"--listen-metrics-urls="+r.MetricsAddress(args.Name),
		"--initial-cluster="+args.InitialCluster, "--initial-cluster-token="+args.Token, "--initial-cluster-state="+state,
		fmt.Sprintf("--unsafe-no-fsync=%t", !args.Syncs), "--bcrypt-cost=4", "--log-level=warn")
	p.command.Args = append(append(p.command.Args, dataChecks(args)...), r.files...)
	p.command.Args = append(p.command.Args, r.flags...)
	p.command.Stdout, p.command.Stderr = log, log
	if err := p.command.Start(); err != nil {
		t.Fatalf("start etcd: %v", err)
	}
	command, ended := p.command, make(chan struct{})
	p.ended = ended
	go func() {
		_ = command.Wait() // the result is in ProcessState
		close(ended)
	}()
	r.t.Cleanup(func() {
		_ = command.Process.Kill()
		<-ended
		if text, err := os.ReadFile(log.Name()); r.t.Failed() && err == nil {
			const most = 4000
			r.t.Logf("end of the log of %s:\n%s", args.Name, text[max(0, len(text)-most):])
		}
	})
}

func (r *processes) Exited(t testing.TB, name string) *etcdfake.Exit {
	t.Helper()
	p := r.members[name]
	select {
	case <-p.ended:
	default:
		return nil
	}
	log, err := os.ReadFile(p.log)
	if err != nil {
		t.Fatal(err)
	}
	return &etcdfake.Exit{Code: p.command.ProcessState.ExitCode(), Message: string(log)}
}

func (r *processes) Kill(t testing.TB, name string) {
	t.Helper()
	p := r.members[name]
	_ = p.command.Process.Kill() // fails if the process has ended already
	<-p.ended
}

func (r *processes) End(t testing.TB, name string) {
	t.Helper()
	p := r.members[name]
	_ = p.command.Process.Signal(syscall.SIGTERM) // fails if the process has ended already
	<-p.ended
}

func (r *processes) Freeze(t testing.TB, name string) {
	t.Helper()
	if err := r.members[name].command.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatalf("stop %s: %v", name, err)
	}
}

func (r *processes) Put(t testing.TB, name string, keys int) error {
	t.Helper()
	c := r.direct(t, name)
	for i := range keys {
		if _, err := c.Put(t.Context(), fmt.Sprint("key-", i), intactValue); err != nil {
			return err
		}
	}
	return nil
}

func (r *processes) AddUserWithoutPassword(t testing.TB, name, user string) {
	t.Helper()
	if _, err := r.direct(t, name).UserAddWithOptions(t.Context(), user, "", &clientv3.UserAddOptions{NoPassword: true}); err != nil {
		t.Fatalf("add user %s through %s: %v", user, name, err)
	}
}

func (r *processes) Compact(t testing.TB, name string, revision int64) {
	t.Helper()
	if _, err := r.direct(t, name).Compact(t.Context(), revision, clientv3.WithCompactPhysical()); err != nil {
		t.Fatalf("compact through %s: %v", name, err)
	}
}

func (r *processes) RaiseAlarm(t testing.TB, name string, kind etcd.AlarmType) {
	t.Helper()
	c := r.direct(t, name)
	status, err := c.Status(t.Context(), c.Endpoints()[0])
	if err != nil {
		t.Fatalf("read status of %s: %v", name, err)
	}
	_, err = clientv3.RetryMaintenanceClient(c, c.ActiveConnection()).Alarm(t.Context(), &etcdserverpb.AlarmRequest{
		Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: status.Header.MemberId,
		Alarm: etcdserverpb.AlarmType(etcdserverpb.AlarmType_value[string(kind)]),
	})
	if err != nil {
		t.Fatalf("raise alarm of %s: %v", name, err)
	}
}

// direct returns a client that does not use the proxy.
func (r *processes) direct(t testing.TB, name string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{"http://" + r.members[name].client}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func (r *processes) Mute(_ testing.TB, name string, on bool) { r.members[name].front.mute(on) }
