package plugin

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

var store = v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
	Endpoint: "https://s3.example.com:9000", Bucket: "backup", Key: "demo", ForcePathStyle: true,
	CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"}, CASecretRef: &corev1.LocalObjectReference{Name: "s3-ca"},
}}

// snapshotObject returns a snapshot in this phase that was created some time ago.
func snapshotObject(name string, ago time.Duration, phase v1alpha2.SnapshotPhase) *v1alpha2.EtcdSnapshot {
	o := &v1alpha2.EtcdSnapshot{
		Namespace: "default", Name: name, UID: "u", CreationTimestamp: metav1.NewTime(now.Add(-ago)),
		Spec: v1alpha2.EtcdSnapshotSpec{Destination: store, DeletionPolicy: v1alpha2.SnapshotRetain},
	}
	o.Spec.ClusterRef.Name = "demo"
	o.Status.Phase = phase
	if phase == v1alpha2.SnapshotComplete {
		complete(o, now.Add(-ago).Add(4*time.Second))
	}
	return o
}

func complete(o *v1alpha2.EtcdSnapshot, at time.Time) {
	o.Status.Phase, o.Status.CompletedAt, o.Status.Attempts = v1alpha2.SnapshotComplete, new(metav1.NewTime(at)), 1
	o.Status.Artifact = &v1alpha2.SnapshotArtifact{
		URI: "s3://backup/demo/" + o.Name + ".db.zst", SizeBytes: 412 * mib, StoredBytes: 96 * mib, Revision: 9112404,
		TotalKeys: new(int64(1204332)),
		Checksum:  "sha256:2c1e4b7a90d1f3c5e6a8b9c0d1e2f30415263748596a7b8c9d0e1f2a3b4c5d6e", EtcdVersion: "3.7.3", ClusterID: "50ef0f7c6fb6a4a0",
		HashKV: "8a3b11c4", Member: "demo-c9qpd", Duration: &metav1.Duration{Duration: 3100 * time.Millisecond},
	}
	setReady(o, metav1.ConditionTrue, "SnapshotComplete", "what was stored has been read back and verified")
}

func setReady(o *v1alpha2.EtcdSnapshot, status metav1.ConditionStatus, reason, message string) {
	meta.SetStatusCondition(&o.Status.Conditions, metav1.Condition{
		Type: v1alpha2.ConditionReady, Status: status, Reason: reason, Message: message,
	})
}

// setVerified sets the condition Verified, with the message of status.verification.
func setVerified(o *v1alpha2.EtcdSnapshot, status metav1.ConditionStatus) {
	meta.SetStatusCondition(&o.Status.Conditions, metav1.Condition{
		Type: v1alpha2.ConditionVerified, Status: status, Reason: "Drill", Message: o.Status.Verification.Message,
	})
}

// snapshotObjects returns four snapshots in different conditions, and then their schedule.
func snapshotObjects() []client.Object {
	verified := snapshotObject("nightly-20261120-020000", 30*time.Hour, v1alpha2.SnapshotComplete)
	verified.Status.Verification = &v1alpha2.SnapshotVerification{
		Outcome: v1alpha2.VerificationVerified, CompletedAt: new(metav1.NewTime(now.Add(-29 * time.Hour))),
		Message: "1204332 keys and HashKV 8a3b11c4 at revision 9112404, as recorded",
	}
	setVerified(verified, metav1.ConditionTrue)
	damaged := snapshotObject("nightly-20261119-020000", 54*time.Hour, v1alpha2.SnapshotComplete)
	damaged.Status.Verification = &v1alpha2.SnapshotVerification{
		Outcome: v1alpha2.VerificationFailed, CompletedAt: new(metav1.NewTime(now.Add(-5 * time.Hour))),
		Message: "HashKV is 11223344, not 8a3b11c4",
	}
	setVerified(damaged, metav1.ConditionFalse)
	failed := snapshotObject("nightly-20261121-020000", 6*time.Hour, v1alpha2.SnapshotFailed)
	failed.Status.Attempts = 40
	setReady(failed, metav1.ConditionFalse, "StoreAccessDenied",
		"put demo/nightly-20261121-020000.db: the store does not accept the credentials (403)")
	running := snapshotObject("demo-20261121-075958", 2*time.Second, v1alpha2.SnapshotStarted)
	running.Status.Progress = &v1alpha2.SnapshotProgress{Step: "Streaming", Member: "demo-c9qpd", Bytes: 177 * mib, TotalBytes: 412 * mib}
	running.Status.LastProblem = &v1alpha2.SnapshotProblem{Message: "the store does not answer"}
	running.Spec.DeletionPolicy = v1alpha2.SnapshotDelete
	for _, o := range []*v1alpha2.EtcdSnapshot{verified, damaged, failed} {
		o.Labels = map[string]string{v1alpha2.LabelSchedule: "nightly"}
		o.Annotations = map[string]string{v1alpha2.AnnotationScheduledAt: o.CreationTimestamp.UTC().Format(time.RFC3339)}
	}
	schedule := &v1alpha2.EtcdSnapshotSchedule{
		Namespace: "default", Name: "nightly",
		Spec: v1alpha2.EtcdSnapshotScheduleSpec{
			Schedule: "0 2 * * *", TimeZone: "Europe/Berlin", Destination: store, Compression: v1alpha2.CompressionZstd,
			Retention: &v1alpha2.SnapshotRetention{KeepLast: new(int32(7)), KeepFor: &metav1.Duration{Duration: 30 * 24 * time.Hour}},
		},
		Status: v1alpha2.EtcdSnapshotScheduleStatus{
			NextScheduleTime: new(metav1.NewTime(now.Add(17 * time.Hour))), LastSuccessfulTime: verified.Status.CompletedAt,
			LastVerifiedTime: verified.Status.CompletedAt, ConsecutiveFailures: 1,
			Conditions: []metav1.Condition{{Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse, Reason: "SnapshotFailed",
				Message: "failed snapshots since the last success: 1; the last one: nightly-20261121-020000: the store does not answer"}},
		},
	}
	schedule.Spec.ClusterRef.Name = "demo"
	return []client.Object{verified, damaged, failed, running, schedule}
}

func TestSnapshotScreens(t *testing.T) {
	st := testEnv{state: demoState(1), objects: snapshotObjects()}
	for name, args := range map[string][]string{
		"snapshot-list":     {"snapshot", "list", "demo"},
		"snapshot-list-all": {"snapshot", "list", "-A"},
		"snapshot-verified": {"snapshot", "describe", "nightly-20261120-020000"},
		"snapshot-damaged":  {"snapshot", "describe", "nightly-20261119-020000"},
		"snapshot-failed":   {"snapshot", "describe", "nightly-20261121-020000"},
		"snapshot-running":  {"snapshot", "describe", "demo-20261121-075958"},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := st.run(t, args...)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, name, out)
		})
	}
	var list backup.SnapshotList
	out, err := st.run(t, "snapshot", "list", "-o", "json")
	if err := errors.Join(err, json.Unmarshal([]byte(out), &list)); err != nil {
		t.Fatal(err)
	}
	golden(t, "snapshot-list-narrow", list.Text(ui.Page{Width: 80}, now, false))
	golden(t, "snapshot-list-colour", list.Text(ui.Page{Width: 120, Colour: true}, now, false))
	for _, s := range list.Items {
		for line := range strings.Lines(s.Text(ui.Page{Width: 80}, now)) {
			if n := ui.Width(strings.TrimSuffix(line, "\n")); n > 80 && !strings.Contains(line, "sha256:") {
				t.Errorf("%s: %d columns: %s", s.Name, n, line)
			}
		}
	}
}

// Without --to, a new snapshot goes to the destination of the schedule, which compresses (.zst). Without a schedule, it goes to the
// destination of an earlier snapshot. all[:4] are the snapshots without their schedule.
func TestDefaultLocationOfASnapshot(t *testing.T) {
	create := func(t *testing.T, st testEnv, args ...string) backup.Snapshot {
		t.Helper()
		out, err := st.run(t, append([]string{"snapshot", "create", "demo", "-o", "json"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		var s backup.Snapshot
		if err := json.Unmarshal([]byte(out), &s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	all := snapshotObjects()
	nowhere := snapshotObject("by-mistake", time.Second, v1alpha2.SnapshotFailed)
	nowhere.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "nowhere"}}
	for name, c := range map[string]struct {
		objects []client.Object
		args    []string
		want    string
	}{
		"of the schedule":          {all, nil, "s3://backup/demo/demo-20261121-080000.db.zst"},
		"of the last snapshot":     {all[:4], nil, "s3://backup/demo/demo-20261121-080000.db"},
		"not of a failed snapshot": {append([]client.Object{nowhere}, all[:4]...), nil, "s3://backup/demo/demo-20261121-080000.db"},
		"--to overrides the schedule": {all, []string{"--to", "pvc://backup/by-hand", "--name", "now", "--compress"},
			"pvc://backup/by-hand/now.db.zst"},
		"--to needs no schedule or earlier snapshot": {nil, []string{"--to", "s3://b", "--endpoint", "http://store:9000", "--credentials", "s3"},
			"s3://b/demo-20261121-080000.db"},
	} {
		t.Run(name, func(t *testing.T) {
			if s := create(t, testEnv{state: demoState(1), objects: c.objects}, c.args...); s.URI != c.want {
				t.Errorf("stored at %s, want %s", s.URI, c.want)
			}
		})
	}
}

func TestCreateSucceedsInTheSecondOfAScheduledSnapshot(t *testing.T) {
	const taken = "demo-20261121-080000"
	env := testEnv{state: demoState(1), objects: append(snapshotObjects(), snapshotObject(taken, 0, v1alpha2.SnapshotPending))}
	contains(t, env.transcript(t, "snapshot create demo"), "will be stored at s3://backup/demo/"+taken+"-")
	contains(t, env.transcript(t, "snapshot create demo --name "+taken), "already exists")
}

func TestCreateWaitsForTheSnapshot(t *testing.T) {
	// inSteps plays the operator: before each poll of the command, it applies the next step to the EtcdSnapshot "now".
	inSteps := func(steps ...func(*v1alpha2.EtcdSnapshot)) func(client.Client) {
		return func(kube client.Client) {
			o := &v1alpha2.EtcdSnapshot{}
			if kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "now"}, o) == nil && len(steps) > 0 {
				steps[0](o)
				steps = steps[1:]
				if err := kube.Status().Update(t.Context(), o); err != nil {
					t.Error(err)
				}
			}
		}
	}
	streaming := func(o *v1alpha2.EtcdSnapshot) {
		o.Status.Phase = v1alpha2.SnapshotStarted
		o.Status.Progress = &v1alpha2.SnapshotProgress{Step: "Streaming", Member: "demo-c9qpd", Bytes: 1, TotalBytes: 2}
	}
	st := testEnv{state: demoState(1), objects: snapshotObjects()}
	args := []string{"snapshot", "create", "demo", "--name", "now", "--wait"}
	st.operator = inSteps(streaming, func(o *v1alpha2.EtcdSnapshot) { complete(o, now) })
	out, err := st.run(t, args...)
	if err != nil {
		t.Error(err)
	}
	contains(t, out, "now: waiting for the operator\nnow: streaming from demo-c9qpd\n",
		"now is complete after 3.1s: 412 MiB, revision 9,112,404, stored at s3://backup/demo/now.db.zst and read back")

	st.operator = inSteps(streaming, func(o *v1alpha2.EtcdSnapshot) {
		o.Status.Phase = v1alpha2.SnapshotFailed
		setReady(o, metav1.ConditionFalse, "ForeignObject", "something else is stored there")
	})
	if _, err = st.run(t, args...); err == nil || err.Error() != "now has failed: ForeignObject: something else is stored there" {
		t.Errorf("got %v", err)
	}
	st.operator = inSteps(streaming)
	if _, err = st.run(t, append(args, "--timeout", "5s")...); err == nil || !strings.Contains(err.Error(), "within 5s, and continues") {
		t.Errorf("got %v", err)
	}
}

// The values are the expected errors, and "" means success. "because" stands for the message of the operator.
func TestVerifyReportsTheResult(t *testing.T) {
	for outcome, want := range map[v1alpha2.VerificationOutcome]string{
		v1alpha2.VerificationVerified:     "",
		v1alpha2.VerificationFailed:       "the verification of nightly-20261120-020000 finished with outcome Failed: because",
		v1alpha2.VerificationInconclusive: "the verification of nightly-20261120-020000 finished with outcome Inconclusive: because",
	} {
		t.Run(string(outcome), func(t *testing.T) {
			st := testEnv{state: demoState(1), objects: snapshotObjects()}
			st.operator = func(kube client.Client) {
				o := &v1alpha2.EtcdSnapshot{}
				if err := kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "nightly-20261120-020000"}, o); err != nil {
					t.Error(err)
				}
				o.Status.Verification = &v1alpha2.SnapshotVerification{
					Request: o.Annotations[v1alpha2.AnnotationVerify], Outcome: outcome, Message: "because",
				}
				if err := kube.Status().Update(t.Context(), o); err != nil {
					t.Error(err)
				}
			}
			out, err := st.run(t, "snapshot", "verify", "nightly-20261120-020000", "--wait")
			switch {
			case want == "" && err == nil:
				contains(t, out, "nightly-20261120-020000 is verified: because")
			case want == "" || err == nil || err.Error() != want:
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestVerifyReportsItsProgress(t *testing.T) {
	st := testEnv{state: demoState(1), objects: snapshotObjects()}
	st.operator = func(kube client.Client) {
		o := &v1alpha2.EtcdSnapshot{}
		if err := kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "nightly-20261120-020000"}, o); err != nil {
			t.Error(err)
		}
		meta.SetStatusCondition(&o.Status.Conditions, metav1.Condition{
			Type: v1alpha2.ConditionDrilling, Status: metav1.ConditionTrue, Reason: "Waiting", Message: "no node has room",
		})
		if err := kube.Status().Update(t.Context(), o); err != nil {
			t.Error(err)
		}
	}
	out, err := st.run(t, "snapshot", "verify", "nightly-20261120-020000", "--wait", "--timeout", "5s")
	contains(t, out, "nightly-20261120-020000: waiting for the operator to begin\nnightly-20261120-020000: no node has room\n")
	if err == nil || !strings.Contains(err.Error(), "did not finish within 5s, and continues in the background: no node has room") {
		t.Errorf("got %v", err)
	}
}

func TestDeleteNeedsConfirmation(t *testing.T) {
	erased := false
	operate := func(kube client.Client) { // like the snapshot controller
		o := &v1alpha2.EtcdSnapshot{}
		key := client.ObjectKey{Namespace: "default", Name: "nightly-20261120-020000"}
		if kube.Get(t.Context(), key, o) != nil || o.DeletionTimestamp.IsZero() {
			return
		}
		erased = o.Spec.DeletionPolicy == v1alpha2.SnapshotDelete
		o.Finalizers = nil
		if err := kube.Update(t.Context(), o); err != nil {
			t.Error(err)
		}
	}
	for name, c := range map[string]struct {
		args   []string
		output string
		fails  bool
		erased bool // the operator would delete the stored data too
	}{
		"without --yes": {[]string{"nightly-20261120-020000"},
			"would be deleted, and its data at s3://backup/demo/nightly-20261120-020000.db.zst would stay: add --yes", true, false},
		"without --yes, with the data": {[]string{"nightly-20261120-020000", "--with-data"},
			"so would its data at s3://backup/demo/nightly-20261120-020000.db.zst: add --yes", true, false},
		"the data stays": {[]string{"nightly-20261120-020000", "--yes"}, "is deleted. Its data stays at s3://backup/", false, false},
		"with the data": {[]string{"nightly-20261120-020000", "--yes", "--with-data"},
			"nightly-20261120-020000 and its data at", false, true},
		"the policy is Delete, without --with-data": {[]string{"demo-20261121-075958", "--yes"},
			"the deletionPolicy of demo-20261121-075958 is Delete, so", true, false},
		"a missing snapshot": {[]string{"nothing", "--yes"}, `no EtcdSnapshot "nothing" in namespace "default"`, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			erased = false
			st := testEnv{state: demoState(1), objects: snapshotObjects(), operator: operate}
			out, err := st.run(t, append([]string{"snapshot", "delete"}, c.args...)...)
			if err != nil {
				out += err.Error()
			}
			contains(t, out, c.output)
			if (err != nil) != c.fails || erased != c.erased {
				t.Errorf("%v, erased: %t", err, erased)
			}
		})
	}
}

// The values are parts of the expected errors, and "" means success. The cluster has no schedule or snapshot to take a location from.
func TestCreateChecksTheFlagsForTheLocation(t *testing.T) {
	for args, want := range map[string]string{
		"--to nowhere":                       `"nowhere" is not a location: use s3://bucket/prefix, az://`,
		"--to file:///tmp":                   `"file:///tmp" is not a location`,
		"--to s3://":                         `"s3://" is not a location`,
		"--to s3://b/k":                      "add --endpoint https://..., or --region for Amazon S3",
		"--to pvc://c/d --endpoint http://x": "describe a store",
		"--credentials other":                "describe a store",
		"--like weekly":                      `no EtcdSnapshotSchedule "weekly" in namespace "default"`,
		"":                                   "add --to s3://bucket/prefix or --to pvc://claim/directory, because demo has no",
		"--to s3://b/k --region eu-west-1 --name x": "",
		"--to pvc://c --like nightly":               "use either --to or --like",
	} {
		t.Run(args, func(t *testing.T) {
			_, err := testEnv{state: demoState(1)}.run(t, append([]string{"snapshot", "create", "demo"}, strings.Fields(args)...)...)
			if err == nil != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}
