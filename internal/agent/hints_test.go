package agent

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestHintsFitIntoTheTerminationMessage checks that a hint always fits into the termination message, however long the error is.
// A hint is the advice that follows the error in the report of a failed task. Failed fetches get none.
func TestHintsFitIntoTheTerminationMessage(t *testing.T) {
	storeReasons := []task.Reason{task.StoreAccessDenied, task.StoreUnreachable, task.StoreMissing, task.StoreFailed}
	given := &v1alpha2.S3Location{CredentialsSecretRef: &corev1.LocalObjectReference{Name: strings.Repeat("s3", 126)}}
	for object, at := range map[string]v1alpha2.SnapshotLocation{
		"with a Secret": {S3: given}, "without a Secret": {S3: &v1alpha2.S3Location{}}, "on a PVC": {PVC: &v1alpha2.PVCLocation{}},
	} {
		for _, reason := range slices.AppendSeq(storeReasons, maps.Keys(hints)) {
			report := task.Report{Reason: reason, Message: errorMessage(task.Save, at, reason, errors.New(strings.Repeat("long ", 1000)))}
			text, err := report.Encode()
			if err != nil {
				t.Fatal(err)
			}
			if got := task.ParseReport(string(text)); !strings.HasSuffix(got.Message, "; "+hintFor(task.Save, at, reason)) {
				t.Errorf("%s %s: the hint is missing in %q", reason, object, got.Message)
			}
		}
	}
	if got := errorMessage(task.Fetch, v1alpha2.SnapshotLocation{}, task.StoreMissing, errors.New("gone")); got != "gone" {
		t.Errorf("got %q for a fetch, want no hint", got)
	}
}

func TestTheHintForDeniedAccessFitsTheLocation(t *testing.T) {
	for name, tc := range map[string]struct {
		at             v1alpha2.SnapshotLocation
		want, unwanted string // parts of the hint
	}{
		"a Secret": {
			v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"}}},
			"correct the Secret", "serviceAccountName",
		},
		"no Secret": {v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{}}, "serviceAccountName", "correct the Secret"},
		"a PVC":     {v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{}}, "volume", "Secret"},
	} {
		if got := hintFor(task.Save, tc.at, task.StoreAccessDenied); !strings.Contains(got, tc.want) || strings.Contains(got, tc.unwanted) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestEveryTaskExplainsARefusalOfAFileSystem(t *testing.T) {
	dir := t.TempDir()
	err := scratchError(&fs.PathError{Op: "open", Path: dir + "/db", Err: fs.ErrPermission})
	if got := errorMessage(task.Fetch, v1alpha2.SnapshotLocation{}, task.BadTask, err); !strings.Contains(got, dir+" has mode") {
		t.Errorf("got %q", got)
	}
}

// The agent has no way to dial, so the refusal comes before any member is asked.
func TestATakenNameIsRefusedAtOnceWithTheFormThatWorks(t *testing.T) {
	a := &Agent{Roots: Roots{Volume: t.TempDir()}, Now: time.Now, Progress: &Progress{}}
	file := a.Roots.Volume + "/now.db"
	if err := os.WriteFile(file, []byte("a backup"), 0o600); err != nil {
		t.Fatal(err)
	}
	report := a.Run(t.Context(), task.Save, task.Task{
		UID: "second", Snapshot: "now", Endpoints: []task.Endpoint{{}}, Location: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{}},
	})
	if !report.Reason.IsPermanent() || !strings.Contains(report.Message, "generateName") || string(read(t, file)) != "a backup" {
		t.Errorf("got %+v, and the file has %q", report, read(t, file))
	}
}

// The API rejects a change of the endpoint or bucket of an EtcdSnapshot.
func TestHintsForAnEtcdSnapshotAskForNoChangeOfItsPlace(t *testing.T) {
	changesPlace := regexp.MustCompile(`s3\.(bucket|endpoint)|check the endpoint|name an existing`)
	for _, at := range []v1alpha2.SnapshotLocation{
		{S3: &v1alpha2.S3Location{}}, {Azure: &v1alpha2.AzureLocation{}}, {GCS: &v1alpha2.GCSLocation{}}, {PVC: &v1alpha2.PVCLocation{}},
	} {
		for _, kind := range []task.Kind{task.Save, task.Verify, task.Delete} {
			for reason := range hints {
				got := errorMessage(kind, at, reason, errors.New("failed"))
				if changesPlace.MatchString(got) || at.S3 == nil && strings.Contains(got, "s3.") {
					t.Errorf("%s, %s at %s: %s", kind, reason, task.URI(at), got)
				}
			}
		}
	}
}

func TestHintForAMissingAdoptedSnapshotNamesRetention(t *testing.T) {
	a := &Agent{Roots: Roots{Volume: t.TempDir()}, Now: time.Now, Progress: &Progress{}}
	report := a.Run(t.Context(), task.Save, task.Task{
		UID: "copy", Snapshot: "now", Adopt: true, Location: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{}},
	})
	if report.Reason != task.SnapshotMissing || !strings.Contains(report.Message, "retention") {
		t.Errorf("got %+v", report)
	}
}
