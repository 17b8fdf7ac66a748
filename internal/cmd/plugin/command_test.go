package plugin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"os/signal"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/remotecommand"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
	stores "github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// stateDialer connects to fake members of etcd. Each one gives the answers that its entry in the observe.State has.
type stateDialer struct {
	*observe.State
	hashes map[string]uint32 // of the members' data, by name
}

func (d stateDialer) Dial(t etcd.Target) (etcd.Client, error) {
	for _, m := range d.Members {
		if observe.ClientURL(m.Object) == t.Endpoint {
			return stateClient{state: d.State, member: m, hashes: d.hashes}, nil
		}
	}
	return nil, etcd.ErrUnreachable
}

type stateClient struct {
	etcd.Client
	state  *observe.State
	member *observe.Member
	hashes map[string]uint32
}

func (c stateClient) Status(context.Context) (etcd.Status, error) {
	if c.member.Probe.Status == nil {
		return etcd.Status{}, c.member.Probe.Err
	}
	return *c.member.Probe.Status, nil
}

func (c stateClient) Read(context.Context) error {
	if !c.member.Probe.Healthy {
		return etcd.ErrNoLeader
	}
	return nil
}

func (c stateClient) ReadLocal(context.Context) error { return nil }

func (c stateClient) ClusterVersion(context.Context) (string, error) { return "", etcd.ErrUnreachable }

func (c stateClient) Members(context.Context) (etcd.MemberList, error) {
	return *c.state.MemberList, nil
}
func (c stateClient) Alarms(context.Context) ([]etcd.Alarm, error) { return nil, nil }
func (c stateClient) Close() error                                 { return nil }

// testEnv runs commands of the plugin against a fake Kubernetes and fake members, which it builds from state.
type testEnv struct {
	state          *observe.State
	forbidden      []string     // kinds that the user may not read or create, for example PodList
	unreachable    error        // error of the port forwarding
	role           *rbacv1.Role // if set, the user has only the rights in this Role
	noCRDs         bool         // the CRDs are not installed
	noOperator     bool         // the operator is not installed
	objects        []client.Object
	dialer         etcd.Dialer            // replaces the default dialer
	clientTLS      *bool                  // members use TLS; true if clients need certificates
	onCreateSecret func(*corev1.Secret)   // changes a Secret when it is created, as the operator does
	operator       func(client.Client)    // called before each poll
	inspect        func(client.Client)    // called at the end
	patchError     error                  // error for each patch
	readError      func() error           // error for each get and list
	getError       func(string) error     // error for a get of this name
	onConnect      func()                 // called for each connection to Kubernetes
	stream         cli.Streamer           // replaces the stream of a member's data
	in             io.Reader              // standard input
	errOut         io.Writer              // standard error; without it, that is part of the output
	ctx            context.Context        // replaces the context of the test
	memberLog      string                 // replaces the log of each member
	operatorLog    string                 // replaces the log of the operator
	onWrite        func(kubetest.Request) // called for each write that is no dry run
	onGet          func(client.Object)    // changes each object that was read
	folder         stores.Folder          // the content of every bucket; without it, stores cannot be reached
	readLog        func(*corev1.Pod, *corev1.PodLogOptions) ([]byte, error)
	validate       func(kubetest.Request) error
	onlyNamespace  bool // the user may list nothing in other namespaces
	attach         func(*corev1.Pod, *corev1.PodExecOptions) (remotecommand.Executor, error)
	intercept      interceptor.Funcs // gets each request first, with its context
	mvcc           etcd.MVCC         // the metrics of each member
}

func (st testEnv) run(t *testing.T, args ...string) (stdout string, err error) {
	t.Helper()
	build := fake.NewClientBuilder().WithScheme(idleClient(t).Scheme()).WithStatusSubresource(&v1alpha2.EtcdSnapshot{}).
		WithIndex(&coordinationv1.Lease{}, "metadata.name", func(o client.Object) []string { return []string{o.GetName()} })
	if !st.noOperator {
		operator := &corev1.Pod{}
		operator.Namespace, operator.Name, operator.Labels = "system", "operator", map[string]string{"app.kubernetes.io/name": "etcd-operator"}
		build = build.WithObjects(operator)
	}
	if st.state != nil {
		build = build.WithObjects(objectsOf(st.state)...).WithObjects(st.objects...)
	}
	requestError := func(verb string, o any) error {
		if st.readError != nil && verb != "create" && st.readError() != nil {
			return st.readError()
		}
		kind := reflect.TypeOf(o).Elem().Name()
		if st.noCRDs && strings.HasPrefix(kind, "Etcd") {
			return apierrors.NewGenericServerResponse(http.StatusNotFound, verb, schema.GroupResource{Resource: kind}, "", "", 0, true)
		}
		if slices.Contains(st.forbidden, kind) || st.role != nil && !allows(st.role, verb, kind) {
			return apierrors.NewForbidden(schema.GroupResource{Resource: kind}, "", errors.New("jane may not"))
		}
		return nil
	}
	server := build.Build()
	if st.validate != nil {
		server = kubetest.RefuseIf(server, st.validate)
	}
	reader := kubetest.Intercept(server, func(r kubetest.Request, send func() error) (err error) {
		switch r.Verb {
		case kubetest.Get, kubetest.List, kubetest.Create:
			err = requestError(string(r.Verb), r.Object)
		case kubetest.Patch:
			err = st.patchError
		}
		if r.Verb == kubetest.Get && st.getError != nil {
			err = st.getError(r.Name)
		}
		if err != nil {
			return err
		}
		if secret, ok := r.Object.(*corev1.Secret); ok && r.Verb == kubetest.Create && st.onCreateSecret != nil {
			st.onCreateSecret(secret)
		}
		if r.IsWrite && st.onWrite != nil {
			st.onWrite(r)
		}
		if r.Verb == kubetest.Get && st.onGet != nil {
			defer st.onGet(r.Object.(client.Object))
		}
		return send()
	})
	reader = interceptor.NewClient(reader, st.intercept)

	var out bytes.Buffer
	s := cli.NewSession(cli.Environment{
		In: cmp.Or[io.Reader](st.in, strings.NewReader("")), Out: &out, ErrOut: cmp.Or[io.Writer](st.errOut, &out),
		Clock: clocktesting.NewFakeClock(now), Getenv: func(string) string { return "" },
	})
	s.Stream, s.Attach = st.stream, st.attach
	s.OpenFolder = func(v1alpha2.SnapshotLocation, stores.Access) (stores.Folder, error) {
		if st.folder == nil {
			return nil, stores.ErrUnreachable
		}
		return st.folder, nil
	}
	s.Measure = func(context.Context, etcd.Target) (etcd.Measurements, error) { return etcd.Measurements{}, nil }
	s.ReadMVCC = func(context.Context, etcd.Target) (etcd.MVCC, error) { return st.mvcc, nil }
	s.ReadCounters = func(context.Context, etcd.Target) (etcd.Counters, error) { return etcd.Counters{}, nil }
	s.ReadMetrics = func(context.Context, etcd.Target) ([]byte, error) { return []byte("etcd_server_has_leader 1\n"), nil }
	s.ReadLog = func(_ context.Context, pod *corev1.Pod, options *corev1.PodLogOptions) ([]byte, error) {
		if st.readLog != nil {
			return st.readLog(pod, options)
		}
		if pod.Name == "operator" {
			return []byte(cmp.Or(st.operatorLog, `{"EtcdCluster":{"name":"demo","namespace":"default"}}`) + "\n"), nil
		}
		return []byte(cmp.Or(st.memberLog, `{"msg":"apply request took too long","request":"put:<key:\"/registry/a\">"}`) + "\n"), nil
	}
	if st.operator != nil {
		s.Clock = operatedClock{clocktesting.NewFakeClock(now), func() { st.operator(reader) }}
	}
	s.Connect = func() (client.Client, etcd.Dialer, func(string) error, error) {
		if st.onConnect != nil {
			st.onConnect()
		}
		if st.onlyNamespace {
			return namespaceReader{reader}, nil, nil, nil
		}
		if st.dialer != nil {
			return reader, st.dialer, func(string) error { return st.unreachable }, nil
		}
		if st.clientTLS != nil {
			return reader, strictDialer{stateDialer{State: st.state}, *st.clientTLS}, func(string) error { return st.unreachable }, nil
		}
		return reader, stateDialer{State: st.state}, func(string) error { return st.unreachable }, nil
	}
	cmd := Command(s)
	cmd.SetArgs(slices.Insert(args, 1, "--namespace=default"))
	ctx, stop := signal.NotifyContext(cmp.Or(st.ctx, t.Context()), os.Interrupt) // as in main
	defer stop()
	err = cmd.ExecuteContext(ctx)
	if st.inspect != nil {
		st.inspect(reader)
	}
	return out.String(), err
}

func contains(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("does not say %q:\n%s", want, text)
		}
	}
}

func TestStatusObservesMembersAndSetsTheExitCode(t *testing.T) {
	for name, c := range map[string]struct {
		silent int // how many of the 3 members do not answer
		code   int
		output string
	}{
		"all answer":          {0, cli.ExitHealthy, "HEALTHY   3/3 members ready"},
		"one does not answer": {1, cli.ExitDegraded, "DEGRADED   2/3 members ready"},
		"two do not answer":   {2, cli.ExitUnavailable, "UNKNOWN   0 of 3 voters serve reads"},
		"none answers":        {3, cli.ExitUnavailable, "ClusterUnreachable"},
	} {
		t.Run(name, func(t *testing.T) {
			s := demoState(3)
			publishStatus(s, 0)
			for i := range c.silent {
				stopAnswering(s.Members[2-i], true)
			}
			if c.silent == 2 {
				loseLeader(s.Members[0])
			}
			out, err := testEnv{state: s}.run(t, "status", "etcd/demo")
			contains(t, out, c.output)
			if code, report := cli.CodeOf(err); code != c.code || report {
				t.Errorf("exit code %d, %v; want %d", code, err, c.code)
			}
		})
	}
}

func TestMissingRightsReduceTheOutput(t *testing.T) {
	optional := []string{"PersistentVolumeClaimList", "Service", "PodDisruptionBudget"}
	for name, c := range map[string]struct {
		env    testEnv
		args   []string
		output []string
	}{
		"members are observed without volumes, Services and disruption budget": {
			testEnv{forbidden: optional}, []string{"status", "demo"},
			[]string{"HEALTHY", "12,004,118", "assumed to be correct: PersistentVolumeClaim, Service, PodDisruptionBudget"},
		},
		"the rules are evaluated without volumes, Services and disruption budget": {
			testEnv{forbidden: optional}, []string{"explain", "demo"}, []string{"AsDesired", "steady"},
		},
		"a restart is planned without volumes, Services, disruption budget and snapshots": {
			testEnv{forbidden: append([]string{"EtcdSnapshotList"}, optional...)}, []string{"restart", "demo", "--plan"},
			[]string{"UpdatingMember", "you lack permission to read EtcdSnapshots, so this plan assumes that no snapshot is being taken"},
		},
		"without Pods, the last status is shown": {
			testEnv{forbidden: []string{"PodList"}}, []string{"status", "demo"},
			[]string{"HEALTHY", "from the last status", "jane may not", "demo-7x2kb"},
		},
		"without port forwarding, the last status is shown": {
			testEnv{unreachable: errors.New("pods/portforward is forbidden")}, []string{"status", "demo"},
			[]string{"HEALTHY", "from the last status", "pods/portforward is forbidden", "node-a"},
		},
		"without port forwarding, the rules are not evaluated": {
			testEnv{unreachable: errors.New("pods/portforward is forbidden")}, []string{"explain", "demo"},
			[]string{"the rules cannot be evaluated"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := demoState(3)
			publishStatus(s, 0)
			if c.env.state = s; c.env.unreachable != nil {
				for _, m := range s.Members {
					stopAnswering(m, true)
				}
			}
			out, err := c.env.run(t, c.args...)
			if err != nil {
				t.Error(err)
			}
			contains(t, out, c.output...)
		})
	}
}

func TestErrorsSayWhatToDo(t *testing.T) {
	for name, c := range map[string]struct {
		env    testEnv
		args   []string
		output string
	}{
		"a misspelt name": {testEnv{state: demoState(3)}, []string{"status", "dmeo"}, `"dmeo" in namespace "default", which has: demo`},
		"a misspelt name, without the right to list clusters": {testEnv{state: demoState(3), forbidden: []string{"EtcdClusterList"}},
			[]string{"status", "dmeo"}, `there is no EtcdCluster "dmeo" in namespace "default"`},
		"a member's name": {testEnv{state: demoState(3)}, []string{"explain", "demo-7x2kb"}, "is a member: use the name of its cluster, demo"},
		"a Pod":           {testEnv{state: demoState(3)}, []string{"status", "pod/demo-7x2kb"}, "is not an EtcdCluster"},
		"no CRDs":         {testEnv{noCRDs: true}, []string{"status"}, "install the operator with"},
		"no CRDs, a name": {testEnv{noCRDs: true}, []string{"status", "demo"}, "install the operator with"},
		"a wrong format":  {testEnv{state: demoState(3)}, []string{"status", "-o", "xml"}, `--output is "xml": use one of`},
		"a wrong colour":  {testEnv{state: demoState(3)}, []string{"status", "--color=blue"}, "use auto, always or never"},
		"a name and -A":   {testEnv{state: demoState(3)}, []string{"status", "demo", "-A"}, "remove the name"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := c.env.run(t, c.args...)
			if code, report := cli.CodeOf(err); code != cli.ExitError || !report {
				t.Fatalf("exit code %d, %v", code, err)
			}
			contains(t, err.Error(), c.output)
		})
	}
}

func TestListAndCompletion(t *testing.T) {
	s := demoState(3)
	publishStatus(s, 0)
	out, err := testEnv{state: s}.run(t, "status", "-A")
	if err != nil {
		t.Error(err)
	}
	contains(t, out, "NAMESPACE", "default", "demo", "Healthy", "3/3")
	if out, _ = (testEnv{}).run(t, "status"); !strings.Contains(out, "There is no EtcdCluster in namespace") {
		t.Error(out)
	}
	out, _ = testEnv{state: s}.run(t, "__complete", "status", "")
	if !slices.Contains(strings.Split(out, "\n"), "demo") {
		t.Errorf("completion does not offer demo:\n%s", out)
	}
}

func TestJSONOutputHasASchema(t *testing.T) {
	s := demoState(3)
	publishStatus(s, 0)
	for kind, args := range map[string][]string{
		"ClusterStatus": {"status", "demo"}, "ClusterStatusList": {"status"}, "Explanation": {"explain", "demo"},
	} {
		out, err := testEnv{state: s}.run(t, append(args, "-o", "json")...)
		if err != nil {
			t.Error(err)
		}
		var head struct{ APIVersion, Kind string }
		if err := json.Unmarshal([]byte(out), &head); err != nil || head.APIVersion != cli.Schema || head.Kind != kind {
			t.Errorf("%v: %+v, %v", args, head, err)
		}
	}
}

// A missing operator is easy to overlook: members keep serving, and the last status still looks fine. The plugin notices it by the time
// since the Lease of the operator was renewed, or, without a Lease, by the lack of its Pod.
func TestStatusSaysIfNoOperatorRuns(t *testing.T) {
	lease := func(ago time.Duration) client.Object {
		l := &coordinationv1.Lease{Spec: coordinationv1.LeaseSpec{RenewTime: &metav1.MicroTime{Time: now.Add(-ago)}}}
		l.Namespace, l.Name = "anywhere-"+ago.String(), "etcd-operator.cozystack.io"
		return l
	}
	for name, tc := range map[string]struct {
		leases      []client.Object
		forbidden   []string
		uninstalled bool
		says        string // end of the note that the operator is not running; empty if there is no note
	}{
		"the operator runs":            {leases: []client.Object{lease(2 * time.Second)}},
		"the operator has stopped":     {leases: []client.Object{lease(3 * time.Minute)}, says: "it was last active 3m ago"},
		"one of two operators runs":    {leases: []client.Object{lease(time.Hour), lease(time.Second)}},
		"its Pod runs without a Lease": {},
		"there is no Lease and no Pod": {uninstalled: true, says: "no operator was found"},
		// Without the right to list Leases, the plugin cannot tell whether an operator runs, and says nothing.
		"Leases may not be listed":     {uninstalled: true, forbidden: []string{"LeaseList"}},
		"an old Lease may not be read": {leases: []client.Object{lease(time.Hour)}, forbidden: []string{"LeaseList"}},
	} {
		t.Run(name, func(t *testing.T) {
			env := testEnv{state: demoState(3), objects: tc.leases, forbidden: tc.forbidden, noOperator: tc.uninstalled}
			out, err := env.run(t, "status", "demo")
			if err != nil {
				t.Fatal(err)
			}
			if want := "the operator is not running: " + tc.says; strings.Contains(out, want) != (tc.says != "") {
				t.Error(out)
			}
		})
	}
}

// dialFunc is a dialer for members that behave in a special way.
type dialFunc func(etcd.Target) (etcd.Client, error)

func (d dialFunc) Dial(to etcd.Target) (etcd.Client, error) { return d(to) }
