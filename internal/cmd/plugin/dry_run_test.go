package plugin

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// writingCommand is a command line that changes something.
type writingCommand struct {
	line   string
	env    func() testEnv
	checks string // the verbs that --dry-run=server sends; empty if the command only writes to etcd
}

func autoTLSEnv() testEnv {
	env := testEnv{state: roomyState(3), clientTLS: new(true)}
	env.state.Cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	return env
}

func writingCommands() []writingCommand {
	roomy := func() testEnv { return testEnv{state: roomyState(3)} }
	full := func() testEnv {
		env := roomy()
		env.state.Members[0].Probe.Status.Alarms = []etcd.Alarm{{Type: etcd.AlarmNoSpace}}
		return env
	}
	standby := func() testEnv {
		env := roomy()
		env.state.Cluster.Spec.Standby = true
		env.state.Cluster.Status = v1alpha2.EtcdClusterStatus{Standby: &v1alpha2.StandbyStatus{
			Reached: &v1alpha2.ArchivePoint{Time: metav1.NewTime(now)}, Comparison: &v1alpha2.StandbyComparison{},
		}}
		return env
	}
	serving := func() testEnv { return servingEnv(v1alpha2.StorageMediumDefault) }
	waiting := func() testEnv {
		env := restoreEnv(nil)
		c := &v1alpha2.EtcdCluster{Namespace: "default", Name: "back"}
		c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: "ClusterFromBackup"}}
		c.Status.WantedVersion = "3.7.4"
		env.objects = append(env.objects, c)
		return env
	}
	asked := func() testEnv {
		return lossEnv(func(c *v1alpha2.EtcdCluster) {
			c.Spec.Recovery = &v1alpha2.RecoverySpec{Token: c.Status.QuorumLoss.Token}
		})
	}
	return []writingCommand{
		{"alarm disarm demo", full, ""},
		{"certificate demo shop", autoTLSEnv, "create"},
		{"compact demo", roomy, ""},
		{"defrag demo", roomy, "create"},
		{"move-leader demo", roomy, ""},
		{"promote demo --force", standby, "patch"},
		{"recover demo --yes", func() testEnv { return lossEnv(nil) }, "patch"},
		{"recover demo --cancel", asked, "patch"},
		{"restart demo --yes", roomy, "patch"},
		{"restore demo --in-place --from last-week --yes", serving, "create patch"},
		{"restore demo --in-place --from last-week --apply", serving, "create patch"},
		{"restore other --from last-week --yes", serving, "create"},
		{"restore back --from now --yes", waiting, "patch"},
		{"schedule set demo --every 1h", roomy, "create"},
		{"snapshot create demo --to s3://backup/demo --region here --credentials s3 --wait", roomy, "create"},
		{"snapshot delete last-week --with-data --yes", serving, "patch delete"},
		{"snapshot verify last-week", serving, "patch"},
		{"upgrade demo --to 3.7.4 --yes", func() testEnv { return testEnv{state: demoState(3)} }, "patch"},
	}
}

// send runs the command with more flags. It returns the verbs of its writes to the API server, which answers each with refusal.
func (c writingCommand) send(t *testing.T, flags string, refusal error) (out, verbs string) {
	t.Helper()
	var sent []string
	env := c.env()
	env.validate = func(r kubetest.Request) error {
		if r.Verb == kubetest.Get || r.Verb == kubetest.List {
			return nil
		}
		sent = append(sent, string(r.Verb))
		return refusal
	}
	out, _ = changesOf(t, env, c.line+" "+flags)
	return out, strings.Join(slices.Compact(sent), " ")
}

func TestTheDryRunOfEveryCommandIsTested(t *testing.T) {
	testedWithKeys := []string{"copy-keys", "restore-keys", "revoke-leases"}
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			check(sub)
		}
		name := strings.TrimPrefix(cmd.CommandPath(), "kubectl etcd ")
		isListed := slices.ContainsFunc(writingCommands(), func(c writingCommand) bool { return strings.HasPrefix(c.line, name+" ") })
		if cmd.Flag("dry-run") != nil && !isListed && !slices.Contains(testedWithKeys, name) {
			t.Errorf("%s is missing in writingCommands", name)
		}
	}
	check(Command(cli.NewSession(cli.Environment{})))
}

func TestADryRunChangesNothing(t *testing.T) {
	for _, c := range writingCommands() {
		for _, flag := range []string{"", " --dry-run=none", " --dry-run=false"} {
			if out, changes := changesOf(t, c.env(), c.line+flag); len(changes) == 0 {
				t.Errorf("%s changes nothing:\n%s", c.line+flag, out)
			}
		}
		for flag, wantError := range map[string]string{
			" --dry-run": "", " --dry-run=true": "", " --dry-run=client": "", " --dry-run=server": "",
			" --dry-run client": "write --dry-run=client", " --dry-run none": "write --dry-run=none",
			" --dry-run=": "use none, client or server", " --dry-run=all": "use none, client or server",
		} {
			out, changes := changesOf(t, c.env(), c.line+flag)
			if len(changes) > 0 || strings.Contains(out, "error: ") != (wantError != "") || !strings.Contains(out, wantError) {
				t.Errorf("%s has changed %q:\n%s", c.line+flag, changes, out)
			}
		}
	}
}

func TestOnlyAServerDryRunSendsTheWrites(t *testing.T) {
	drill := writingCommand{"recover demo --drill", autoTLSEnv, "create"}
	for _, c := range append(writingCommands(), drill) {
		for flag, want := range map[string]string{"--dry-run=client": "", "--dry-run=server": c.checks} {
			if out, verbs := c.send(t, flag, nil); verbs != want {
				t.Errorf("%s %s has sent %q, want %q:\n%s", c.line, flag, verbs, want, out)
			}
		}
		out, _ := c.send(t, "--dry-run=server", kubetest.Forbidden("any", "frozen until Monday"))
		if c.checks != "" {
			contains(t, out, "error: ", "frozen until Monday")
		}
	}
}

func TestAServerDryRunPassesTheProtectionThatTheCommandLifts(t *testing.T) {
	env := servingEnv(v1alpha2.StorageMediumDefault)
	env.validate = func(r kubetest.Request) error {
		if r.Verb == kubetest.Delete {
			return kubetest.Forbidden("etcdsnapshots", "annotate it with "+v1alpha2.AnnotationAllowDeletion)
		}
		return nil
	}
	contains(t, env.transcript(t, "snapshot delete last-week --dry-run=server"), "would be deleted")
}

func TestAValueOfDryRunCanStillBeAName(t *testing.T) {
	contains(t, autoTLSEnv().transcript(t, "certificate demo server --dry-run"), "Would request a certificate in Secret demo-client-server")
}

// printedManifest runs a command, and decodes its standard output strictly.
func printedManifest(t *testing.T, env testEnv, line string) client.Object {
	t.Helper()
	env.errOut = io.Discard
	out, err := env.run(t, strings.Fields(line)...)
	decoder := serializer.NewCodecFactory(idleClient(t).Scheme(), serializer.EnableStrict).UniversalDeserializer()
	o, _, decodeErr := decoder.Decode([]byte(out), nil, nil)
	if err != nil || decodeErr != nil {
		t.Fatalf("%s: %v, %v:\n%s", line, err, decodeErr, out)
	}
	for _, field := range []string{"status", "generateName", "resourceVersion", "creationTimestamp", "finalizers", "data"} {
		if strings.Contains(out, `"`+field+`":`) {
			t.Errorf("%s prints %s:\n%s", line, field, out)
		}
	}
	return o.(client.Object)
}

func TestEveryCommandThatCreatesAnObjectPrintsItsManifest(t *testing.T) {
	for _, c := range writingCommands() {
		if c.checks != "create" {
			continue
		}
		for _, flags := range []string{" --dry-run -o yaml", " --dry-run=client -o yaml", " --dry-run=server -o json"} {
			if o := printedManifest(t, c.env(), c.line+flags); o.GetName() == "" || o.GetNamespace() != "default" {
				t.Errorf("%s prints %+v", c.line+flags, o)
			}
		}
	}
}

func TestTheManifestOfAStoredScheduleHasOnlyWhatUsersWrite(t *testing.T) {
	want := metav1.ObjectMeta{Namespace: "default", Name: "hourly", Labels: map[string]string{"team": "shop"}}
	for _, flag := range []string{"", " --dry-run=client"} {
		stored := &v1alpha2.EtcdSnapshotSchedule{ObjectMeta: want}
		stored.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: "{}", v1alpha2.AnnotationOrigin: "{}"}
		stored.Finalizers = []string{"example.com/keep"}
		stored.Spec.ClusterRef.Name = "demo"
		stored.Spec.Schedule = "@hourly"
		env := testEnv{state: roomyState(3), objects: []client.Object{stored}}
		got := printedManifest(t, env, "schedule set demo --keep 3 -o json"+flag).(*v1alpha2.EtcdSnapshotSchedule)
		if diff := cmp.Diff(want, got.ObjectMeta); diff != "" || got.Spec.Schedule != "@hourly" || *got.Spec.Retention.KeepLast != 3 {
			t.Errorf("%q: %+v\n%s", flag, got.Spec, diff)
		}
	}
}

func TestNoManifestTakesOverAnotherSecret(t *testing.T) {
	env := autoTLSEnv()
	env.objects = []client.Object{&corev1.Secret{Namespace: "default", Name: "web"}}
	contains(t, env.transcript(t, "certificate demo shop --secret web --dry-run=client -o yaml"), "error: the Secret web already exists")
}
