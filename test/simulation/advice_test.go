package simulation

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/diagnose"
	"github.com/cozystack/etcd-operator/internal/controller/schedule"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// TestAdviceEndsItsFinding gives each finding as much time to end without its advice as with it.
func TestAdviceEndsItsFinding(t *testing.T) {
	for _, c := range adviceCases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			a := newAdmin(t)
			c.provoke(a)
			a.wait()
			before := a.diagnose()
			if a.finding = before[c.check()]; a.finding.Check == "" {
				t.Fatalf("doctor finds only %v: %s", slices.Sorted(maps.Keys(before)), a.summary())
			}
			if a.wait(); a.diagnose()[c.check()].Check == "" {
				t.Fatal("the finding ends without its advice")
			}
			c.follow(a)
			a.wait()
			for check, f := range a.diagnose() {
				isHarm := f.Severity == doctor.Problem || check == "SuspiciousValue"
				if check == c.check() || isHarm && before[check].Check == "" {
					t.Errorf("after %q, doctor finds %s: %s", a.finding.Remediation, check, f.Evidence)
				}
			}
			if cluster := a.cluster(); !intent.IsStandby(cluster) && !intent.IsJoining(cluster) {
				a.expectWithin(time.Minute, "the members follow the spec", a.ready)
				a.verify()
			}
		})
	}
}

func TestAdviceOfEveryCheckIsAccountedFor(t *testing.T) {
	var listed []string
	for _, c := range adviceCases {
		listed = append(listed, c.check())
	}
	listed = slices.Compact(listed)
	for _, checks := range adviceNotFollowed {
		listed = append(listed, checks...)
	}
	for check, at := range adviceFollowedEndToEnd {
		listed = append(listed, check)
		text, err := os.ReadFile("../e2e/" + at.file)
		body := regexp.MustCompile(`(?ms)^func [^\n]*\b` + at.function + `\(.*?^}`).Find(text)
		if !strings.Contains(string(body), check) {
			t.Errorf("%s has no function %s that knows of %s (%v)", at.file, at.function, check, err)
		}
	}
	for _, check := range doctor.Checks {
		if i := slices.Index(listed, check.Name); i >= 0 {
			listed = slices.Delete(listed, i, i+1)
		} else {
			t.Errorf("no test follows the advice of %s: add it to adviceCases", check.Name)
		}
	}
	if len(listed) > 0 {
		t.Errorf("these checks do not exist, or are listed in two places: %v", listed)
	}
}

// admin runs "kubectl etcd doctor", and does what it says.
type admin struct {
	*mixed
	queuesScheduled bool // the snapshots of schedules get no concurrency slot
	finding         doctor.Finding
	patience        time.Duration // for a finding to begin or to end

	writesPerSecond int64 // of 1 KiB each; they show only in the metrics that the plugin reads
}

// action is something that an admin does, or that happens to the cluster.
type action func(*admin)

func newAdmin(t *testing.T) *admin {
	a := &admin{mixed: newSequence(t, networkDisks), patience: 10 * time.Minute}
	a.waitsForRequeue = true
	a.allowTLS()
	a.operator.Archive.ObserveArchivers = func(types.NamespacedName, []schedule.Target) map[string]schedule.Observation { return nil }
	a.canSave = never // the controller and its Jobs take the snapshots
	backups := &archive{
		history: a.history, stored: map[string]storedSnapshot{}, agents: map[types.UID]*agent{}, maxTaskTime: time.Second,
	}
	backups.createCredentials()
	a.eachTurn = func() {
		a.applyLoad()
		for _, s := range stored[*v1alpha2.EtcdSnapshotSchedule](a.world) {
			a.runIfDue("schedule", client.ObjectKeyFromObject(s))
			a.runIfDue("archive", client.ObjectKeyFromObject(s))
		}
		for _, s := range stored[*v1alpha2.EtcdSnapshot](a.world) {
			if a.queuesScheduled && s.Labels[v1alpha2.LabelSchedule] != "" {
				continue
			}
			a.runIfDue("snapshot", client.ObjectKeyFromObject(s))
			a.runIfDue("last-snapshot", demo)
			backups.runJobs()
		}
		if a.comparesData {
			a.runIfDue("consistency", demo)
		}
	}
	return a
}

func (a *admin) wait() {
	a.within(a.patience, never)
	if len(a.kubelet.ailing) > 0 {
		a.whileMeasured(never)
	}
}

// diagnose returns the findings by their checks. A finding must not end because its check could not run.
func (a *admin) diagnose() map[string]doctor.Finding {
	out, err := a.runPlugin("doctor demo -o json")
	var reports diagnose.ReportList
	if json.Unmarshal(out, &reports) != nil || len(reports.Items[0].Notes) > 0 {
		a.t.Fatalf("doctor: %v: %s", err, out)
	}
	found := map[string]doctor.Finding{}
	for _, f := range reports.Items[0].Findings {
		found[f.Check] = f
	}
	return found
}

// quote returns the part of the finding that matches a pattern. It fails the test if there is none.
func (a *admin) quote(pattern string) string {
	text := a.finding.Remediation + "\n" + a.finding.Evidence
	match := regexp.MustCompile(pattern).FindString(text)
	if match == "" {
		a.t.Fatalf("the finding does not say %q: %s", pattern, text)
	}
	return match
}

// sets gives a value to a field of the cluster that the finding names.
func sets(field, value string) action {
	return func(a *admin) {
		a.quote(`\b` + regexp.QuoteMeta(field) + `\b`)
		edit(field, value)(a)
	}
}

// setsAsAdvised also takes the value from the finding.
func setsAsAdvised(field, pattern string) action {
	return func(a *admin) { sets(field, a.quote(pattern))(a) }
}

// runs runs the command of the finding that begins with these words, as it is printed. A flag may answer its question.
func runs(command string, answer ...string) action {
	return func(a *admin) {
		printed := strings.TrimPrefix(a.quote(`kubectl etcd (?:-n \S+ )?`+command+"[^`]*"), "kubectl etcd ")
		kubectlEtcd(printed + " " + strings.Join(answer, " "))(a)
	}
}

// does follows advice that the finding gives in these words.
func does(words string, actions ...action) action {
	return func(a *admin) {
		a.quote(regexp.QuoteMeta(words))
		inOrder(actions...)(a)
	}
}

// given creates a cluster with a patch for the spec of patchedSpec. The actions follow once it is ready.
func given(spec string, then ...action) action {
	return func(a *admin) {
		created(spec)(a)
		a.expectWithin(10*time.Minute, "the cluster is ready", a.ready)
		inOrder(then...)(a)
	}
}

func created(spec string) action {
	return func(a *admin) {
		c := &v1alpha2.EtcdCluster{Namespace: namespace, Name: demo.Name, Spec: patchedSpec(a.t, spec)}
		a.must(a.validatingClient().Create(a.t.Context(), c))
	}
}

func inOrder(actions ...action) action {
	return func(a *admin) {
		for _, act := range actions {
			act(a)
		}
	}
}

func kubectlEtcd(args string) action {
	return func(a *admin) {
		if out, err := a.runPlugin(args); err != nil {
			a.t.Fatalf("kubectl etcd %s: %v\n%s", args, err, out)
		}
	}
}

func edit(field, value string) action {
	return func(a *admin) { a.patchSpec(a.cluster(), field, value) }
}

func editSchedule(field, value string) action {
	return func(a *admin) {
		a.patchSpec(stored[*v1alpha2.EtcdSnapshotSchedule](a.world)[0].DeepCopy(), field, value)
	}
}

func (a *admin) patchSpec(o client.Object, field, value string) {
	path := "spec." + field
	dot := strings.LastIndex(path, ".")
	patch := patchJSON(a.t, nested(path[:dot], path[dot+1:]+": "+value))
	a.must(a.validatingClient().Patch(a.t.Context(), o, client.RawPatch(types.MergePatchType, patch)))
}
