package guard

import (
	"os/exec"
	"reflect"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// startupCheckFailed is the exit code of a startup check if etcd does not start.
var startupCheckFailed = launcher.StartupCheckFailed.ExitCode()

// everyOption returns options in which every field that this version of etcd supports differs from etcd's default.
func everyOption(version string) *v1alpha2.EtcdOptions {
	lasting := func(d time.Duration) *metav1.Duration { return &metav1.Duration{Duration: d} }
	o := &v1alpha2.EtcdOptions{
		TLSMinVersion: "TLS1.2", CipherSuites: &[]string{"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}, BcryptCost: new(int32(11)),
		QuotaBackendBytes: new(int64(1 << 30)), AutoCompactionMode: v1alpha2.CompactionRevision, AutoCompactionRetention: "1000",
		SnapshotCount: new(int64(5000)), HeartbeatIntervalMilliseconds: new(int32(50)), ElectionTimeoutMilliseconds: new(int32(600)),
		LogLevel: v1alpha2.LogLevelDebug, MaxRequestBytes: new(int64(2 << 20)), MaxTxnOps: new(int32(256)), AuthTokenTTLSeconds: new(int32(900)),
		MaxConcurrentStreams: new(int64(1000)), SnapshotCatchUpEntries: new(int64(6000)), MaxSnapshots: new(int32(0)), MaxWALs: new(int32(7)),
		CompactionBatchLimit: new(int32(500)), CompactionSleepInterval: lasting(1500 * time.Microsecond),
		BackendBatchInterval: lasting(90 * time.Millisecond), BackendBatchLimit: new(int32(5000)),
		GRPCKeepAliveMinTime: lasting(4 * time.Second), GRPCKeepAliveInterval: lasting(90 * time.Minute),
		GRPCKeepAliveTimeout: lasting(10 * time.Second), WatchProgressNotifyInterval: lasting(7 * time.Second),
		WarningApplyDuration: lasting(200 * time.Millisecond), CompactHashCheckTime: lasting(2 * time.Minute),
		CorruptCheckTime: lasting(time.Hour), Metrics: "extensive",
	}
	if !strings.HasPrefix(version, "3.5.") {
		o.WarningUnaryRequestDuration = lasting(time.Second)
	}
	return o
}

// runStartupCheck runs the command of a startup check on this machine. The check starts etcd once without data, to see whether it accepts
// the options.
func runStartupCheck(t *testing.T, program, version string, o *v1alpha2.EtcdOptions) (code int, output string) {
	t.Helper()
	return checkSpec(t, program, v1alpha2.EtcdClusterSpec{Version: version, Options: o})
}

func checkSpec(t *testing.T, program string, spec v1alpha2.EtcdClusterSpec) (code int, output string) {
	t.Helper()
	c := &v1alpha2.EtcdCluster{Spec: spec}
	c.Name, c.Namespace = "db", "prod"
	pod := resource.StartupCheck(c, resource.StartupCheckIntent{})
	container := pod.Spec.Containers[0]
	here := strings.NewReplacer("/usr/local/bin/etcd", etcdProgram(t, spec.Version), storage.DataDir, t.TempDir(),
		"127.0.0.1:2379", etcdtest.FreeAddress(t), "127.0.0.1:2380", etcdtest.FreeAddress(t))
	args := container.Command[1:]
	for _, arg := range container.Args {
		args = append(args, here.Replace(arg))
	}
	command := exec.Command(program, args...)
	command.Env = envOf(container)
	out, _ := command.CombinedOutput()
	return command.ProcessState.ExitCode(), string(out)
}

func envOf(c corev1.Container) (env []string) {
	for _, v := range c.Env {
		env = append(env, v.Name+"="+v.Value)
	}
	return env
}

func TestEachMinorVersionAcceptsEveryOption(t *testing.T) {
	program := etcdtest.BuildLauncher(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			o := everyOption(version)
			v := reflect.ValueOf(*o)
			for i := range v.NumField() {
				name := v.Type().Field(i).Name
				if unknown := strings.HasPrefix(version, "3.5.") && name == "WarningUnaryRequestDuration"; v.Field(i).IsZero() && !unknown {
					t.Errorf("%s is not tested", name)
				}
			}
			started := time.Now()
			code, output := runStartupCheck(t, program, version, o)
			t.Logf("with every option: %s", time.Since(started))
			if code != 0 {
				t.Fatalf("exit code %d:\n%s", code, output)
			}
			for line := range strings.SplitSeq(output, "\n") {
				if strings.Contains(strings.ToLower(line), "deprecated") && !strings.Contains(line, "--max-snapshots") { // this flag has no successor
					t.Errorf("the operator uses a deprecated flag: %s", line)
				}
			}
			started = time.Now()
			if code, output := runStartupCheck(t, program, version, nil); code != 0 {
				t.Fatalf("without options: exit code %d:\n%s", code, output)
			}
			t.Logf("without options: %s", time.Since(started))
		})
	}
}

func TestFailedStartupCheckQuotesTheErrorOfEtcd(t *testing.T) {
	program := etcdtest.BuildLauncher(t)
	for _, version := range etcdtest.Versions(t) {
		for claim, tc := range map[string]struct {
			options v1alpha2.EtcdOptions
			want    string
		}{
			"a duration that is too long": {
				v1alpha2.EtcdOptions{AutoCompactionRetention: "99999999999h"}, `invalid duration \"99999999999h\"`,
			},
			"an unknown log level": {v1alpha2.EtcdOptions{LogLevel: "loud"}, `unrecognized level: \"loud\"`},
			"an election timeout that is too short": {
				v1alpha2.EtcdOptions{ElectionTimeoutMilliseconds: new(int32(100))},
				"failed to verify flags: --election-timeout[100ms] should be at least as 5 times as --heartbeat-interval[100ms]",
			},
			"an unknown mode": {v1alpha2.EtcdOptions{AutoCompactionMode: "daily"}, "daily"},
			"a number that is too large": {
				v1alpha2.EtcdOptions{MaxConcurrentStreams: new(int64(1 << 40))}, "max-concurrent-streams",
			},
		} {
			t.Run(version+"/"+claim, func(t *testing.T) {
				code, output := runStartupCheck(t, program, version, &tc.options)
				lines := strings.Split(strings.TrimSpace(output), "\n")
				last := lines[len(lines)-1]
				if code != startupCheckFailed || !strings.Contains(last, `"reason":"RehearsalFailed"`) || !strings.Contains(last, tc.want) {
					t.Errorf("exit code %d, %s", code, last)
				}
				t.Log(last)
			})
		}
	}
}

func TestImageOfAnotherMinorVersionIsDetected(t *testing.T) {
	program := etcdtest.BuildLauncher(t)
	command := exec.Command(program, "rehearse", "--url=http://"+etcdtest.FreeAddress(t), "--version=3.7.3", "--", "/bin/sh", "-c", "exit 1")
	if out, _ := command.CombinedOutput(); command.ProcessState.ExitCode() != startupCheckFailed {
		t.Errorf("%s", out)
	}
	client, peer := "http://"+etcdtest.FreeAddress(t), "http://"+etcdtest.FreeAddress(t)
	command = exec.Command(program, "rehearse", "--url="+client, "--version=3.7.3", "--", etcdProgram(t, "3.6.16"), "--name=r",
		"--data-dir="+t.TempDir(), "--listen-client-urls="+client, "--advertise-client-urls="+client, "--listen-peer-urls="+peer,
		"--initial-advertise-peer-urls="+peer, "--initial-cluster=r="+peer)
	out, _ := command.CombinedOutput()
	code, want := command.ProcessState.ExitCode(), "the image for version 3.7.3 contains etcd 3.6.16"
	if code != startupCheckFailed || !strings.Contains(string(out), want) {
		t.Errorf("exit code %d, want %q:\n%s", code, want, out)
	}
}
