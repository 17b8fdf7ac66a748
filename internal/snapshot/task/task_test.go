package task_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Kubernetes replaces $(NAME) in the arguments and variables of a container. An S3 key of this form must not reveal the credentials.
func TestEncodePreventsReferencesToSecrets(t *testing.T) {
	want := task.Task{Location: v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "b", Key: "$(AWS_SECRET_ACCESS_KEY)/$$(X)"}}}
	text, err := want.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(text, "$") {
		t.Errorf("Kubernetes would replace variables in %s", text)
	}
	var got task.Task
	if err := json.Unmarshal([]byte(text), &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the agent gets another task (-want +got):\n%s", diff)
	}
}

// An agent is the process that runs a task. It leaves its report, as JSON, in the container's termination message.
func TestAnAgentWithoutAReportWasInterrupted(t *testing.T) {
	for _, message := range []string{"", "panic: something", `{"succeeded":`} {
		if r := task.ParseReport(message); r.Succeeded || r.Reason != task.Interrupted || r.Message == "" {
			t.Errorf("%q: got %+v", message, r)
		}
	}
}

func TestReportFitsIntoTerminationMessage(t *testing.T) {
	for _, message := range []string{strings.Repeat("<a&b>", 900), strings.Repeat("\x01", 3000), strings.Repeat("ä", 900)} {
		text, err := task.Report{Reason: task.StoreFailed, Message: message}.Encode()
		if err != nil || len(text) > 4096 {
			t.Fatalf("%d bytes: %v", len(text), err)
		}
		got := task.ParseReport(string(text))
		if got.Reason != task.StoreFailed || len(got.Message) < 200 || !strings.HasPrefix(message, got.Message) {
			t.Errorf("read as %s with %d bytes of the message", got.Reason, len(got.Message))
		}
	}
}
