package plugin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

var errMayNot = apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("jane may not"))

// namespaceReader refuses lists of all namespaces.
type namespaceReader struct{ client.Client }

func (r namespaceReader) List(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	if (&client.ListOptions{}).ApplyOptions(options).Namespace == "" {
		return errMayNot
	}
	return r.Client.List(ctx, into, options...)
}

// statsLine is etcd's log line for a request that began a minute ago.
func statsLine(level, took, remote, method string, size int, content string) string {
	return fmt.Sprintf(`{"level":%q,"ts":"2026-11-21T07:59:01.000000Z","caller":"v3rpc/interceptor.go:202","msg":"request stats",`+
		`"start time":"2026-11-21T07:59:00.000000Z","time spent":%q,"remote":%q,"response type":"/etcdserverpb.%s",`+
		`"request count":0,"request size":%d,"response count":1,"response size":%d,"request content":%q}`+"\n",
		level, took, remote, method, min(size, 6), size, content)
}

func clientPod(namespace, name string, age time.Duration, addresses ...string) *corev1.Pod {
	pod := &corev1.Pod{Namespace: namespace, Name: name, CreationTimestamp: metav1.NewTime(now.Add(-age))}
	pod.Spec.NodeName, pod.Status.HostIPs = "node-a", []corev1.HostIP{{IP: "192.0.2.1"}}
	for _, address := range addresses {
		pod.Status.PodIPs = append(pod.Status.PodIPs, corev1.PodIP{IP: address})
	}
	return pod
}

func endedPod(name, address string, ago time.Duration) *corev1.Pod {
	pod := clientPod("default", name, time.Hour, address)
	pod.Status.Phase, pod.Status.ContainerStatuses = corev1.PodSucceeded, []corev1.ContainerStatus{{State: killed(ago)}}
	return pod
}

func killed(ago time.Duration) corev1.ContainerState {
	return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "OOMKilled", FinishedAt: metav1.NewTime(now.Add(-ago))}}
}

// withSlowClients returns a cluster whose first member has logged requests of all kinds of clients.
func withSlowClients() testEnv {
	agent := clientPod("default", "agent", time.Hour, "192.0.2.1")
	agent.Spec.HostNetwork = true
	log := "a line of the launcher\n" + `{"level":"warn","msg":"apply request took too long"}` + "\n" +
		statsLine("warn", "1.5s", "10.0.0.2:4001", "KV/Range", 40*mib, `key:"\000" range_end:"\000" `) + // as 3.5 and 3.6
		statsLine("warn", "2s", "10.0.0.2:4002", "KV/Range", 30*mib, `key:"\x00"  range_end:"\x00"`) + // as 3.7
		statsLine("warn", "20s", "10.0.0.1:4003", "KV/Put", 900, `key:"/a/\033[31m\"\377" value:"`+privateValue+`"`) +
		statsLine("warn", "400ms", "[fd00::3]:4004", "KV/Range", 800, `key:"/b/"  range_end:"/b0" limit:500`) +
		statsLine("debug", "301ms", "10.0.0.4:4005", "KV/Txn", 700, `success:<request_put:<key:"/c" value:"`+privateValue+`">>`) +
		statsLine("debug", "2ms", "10.0.0.9:4006", "KV/Range", 90*mib, `key:"/fast"`) +
		statsLine("warn", "1s", "10.0.0.5:4007", "KV/DeleteRange", 600, `key:"/d"`) +
		statsLine("warn", "1s", "192.0.2.1:4008", "KV/Range", 500, `key:"/e"`) +
		statsLine("warn", "3s", "127.0.0.1:4009", "Maintenance/Defragment", -1, "") +
		statsLine("warn", "1s", "No remote client info.", "Lease/LeaseGrant", -1, "")
	return testEnv{
		state: demoState(3),
		objects: []client.Object{
			clientPod("default", "writer", time.Hour, "10.0.0.1"), clientPod("shop", "lister", time.Hour, "10.0.0.2"),
			clientPod("default", "two-addresses", time.Hour, "10.0.0.3", "fd00::3"), clientPod("default", "quiet", time.Hour, "10.0.0.9"),
			endedPod("job", "10.0.0.4", 30*time.Second), agent,
			endedPod("ended-before", "10.0.0.5", 5*time.Minute), clientPod("default", "created-after", time.Second, "10.0.0.5"),
		},
		readLog: func(pod *corev1.Pod, _ *corev1.PodLogOptions) ([]byte, error) {
			return []byte(map[string]string{names[0]: log}[pod.Name]), nil
		},
	}
}

func TestTopNamesThePodsBehindSlowRequests(t *testing.T) {
	tenant, silent := withSlowClients(), testEnv{state: demoState(3)}
	tenant.onlyNamespace = true
	silent.state.Cluster.Spec.Options = &v1alpha2.EtcdOptions{
		LogLevel: v1alpha2.LogLevelError, WarningUnaryRequestDuration: &metav1.Duration{Duration: time.Second},
	}
	for name, c := range map[string]struct {
		env  testEnv
		args string
	}{
		"top-clients":        {withSlowClients(), ""},
		"top-clients-json":   {withSlowClients(), "-o json --top 4"},
		"top-clients-tenant": {tenant, "--top 2"},
		"top-clients-none":   {testEnv{state: demoState(3)}, "--since 1h"},
		"top-clients-silent": {silent, ""},
	} {
		out, err := c.env.run(t, strings.Fields("top demo --clients "+c.args)...)
		if err != nil || strings.Contains(out, privateValue) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
		golden(t, name, out)
	}
}

// The first member runs again, the second waits for its next start, and the third crashed long ago. Each log has one request.
func TestTopReadsTheLogFromBeforeACrashOnce(t *testing.T) {
	env := withSlowClients()
	for i, ago := range []time.Duration{20 * time.Second, 30 * time.Second, time.Hour} {
		stopAnswering(env.state.Members[i], false)
		env.state.Members[i].Pod.Status.ContainerStatuses[0].LastTerminationState = killed(ago)
	}
	env.state.Members[1].Pod.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{}}
	env.readLog = func(pod *corev1.Pod, options *corev1.PodLogOptions) ([]byte, error) {
		if pod.Name == names[2] {
			return nil, errors.New("the node does not answer")
		}
		from := map[bool]string{true: "10.0.0.2:1", false: "10.0.0.1:1"}[options.Previous]
		return []byte(statsLine("warn", "1s", from, "KV/Range", mib, `key:"/a"`)), nil
	}
	out, err := env.run(t, "top", "demo", "--clients")
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "top-clients-crashed", out)
}

func TestTopSaysIfItHasReadOnlyAPartOfALog(t *testing.T) {
	out, err := testEnv{state: demoState(1), memberLog: strings.Repeat("\n", 50_000)}.run(t, "top", "demo", "--clients")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "only a part of the log of "+names[0])
}

func TestTopFailsWithoutAnyLog(t *testing.T) {
	for want, failure := range map[string]error{"needs permission to get pods/log": errMayNot, "no route": errors.New("no route")} {
		env := testEnv{state: demoState(3), readLog: func(*corev1.Pod, *corev1.PodLogOptions) ([]byte, error) { return nil, failure }}
		if out, err := env.run(t, "top", "demo", "--clients"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s\n%s", err, want, out)
		}
	}
	paused := demoState(1)
	paused.Members = nil
	if _, err := (testEnv{state: paused}).run(t, "top", "demo", "--clients"); err == nil || !strings.Contains(err.Error(), "has no Pods") {
		t.Errorf("got %v", err)
	}
}
