package plugin

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// If --keep 3 removed the rule keepFor, the operator would delete all but three snapshots, with their data.
func TestScheduleSetKeepsTheOtherRetentionRule(t *testing.T) {
	spec := &v1alpha2.EtcdSnapshotScheduleSpec{Retention: &v1alpha2.SnapshotRetention{KeepFor: &metav1.Duration{Duration: 720 * time.Hour}}}
	r := &scheduleRequest{keep: 3}
	r.given = func(flag string) bool { return flag == "keep" }
	if err := r.change(spec); err != nil || spec.Retention.KeepFor == nil {
		t.Errorf("--keep 3 removed keepFor: %+v, %v", spec.Retention, err)
	}
}

// The existing schedule has the S3 location of the variable store. Each row has flags, and the only changes that they may make to it.
func TestScheduleSetKeepsTheS3SettingsThatNoFlagChanges(t *testing.T) {
	for args, change := range map[string]func(*v1alpha2.S3Location){
		"--every 1h":        func(*v1alpha2.S3Location) {},
		"--credentials new": func(s *v1alpha2.S3Location) { s.CredentialsSecretRef.Name = "new" },
		"--ca=":             func(s *v1alpha2.S3Location) { s.CASecretRef = nil },
		"--path-style=0":    func(s *v1alpha2.S3Location) { s.ForcePathStyle = false },
		"--to s3://new/key": func(s *v1alpha2.S3Location) { s.Bucket, s.Key = "new", "key" },
		"--to s3://new/key --endpoint https://other": func(s *v1alpha2.S3Location) {
			s.Bucket, s.Key, s.Endpoint = "new", "key", "https://other"
		},
		// An empty endpoint with a region means Amazon S3.
		"--endpoint= --region eu-west-1": func(s *v1alpha2.S3Location) {
			s.Endpoint, s.Region, s.ForcePathStyle = "https://s3.eu-west-1.amazonaws.com", "eu-west-1", false
		},
	} {
		want := store.S3.DeepCopy()
		change(want)
		_, err := testEnv{state: demoState(1), objects: snapshotObjects(), inspect: func(kube client.Client) {
			all, err := schedulesOf(t.Context(), kube, "default", "demo")
			if err != nil || len(all) != 1 {
				t.Fatal(all, err)
			}
			if diff := cmp.Diff(want, all[0].Spec.Destination.S3); diff != "" {
				t.Errorf("%s (-want +got):\n%s", args, diff)
			}
		}}.run(t, append([]string{"schedule", "set", "demo"}, strings.Fields(args)...)...)
		if err != nil {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestANewRegionChangesTheEndpointOfAmazonS3(t *testing.T) {
	at := &v1alpha2.S3Location{Endpoint: "https://s3.eu-west-1.amazonaws.com", Region: "eu-west-1"}
	p := locationFlags{region: "us-east-1", given: func(flag string) bool { return flag == "region" }}
	if err := p.applyTo(at); err != nil || at.Endpoint != "https://s3.us-east-1.amazonaws.com" {
		t.Errorf("got %+v, %v", at, err)
	}
}

// A line of 70 KiB exceeds the default limit of bufio.Scanner, although etcd accepts values of up to 1.5 MiB. The shell must not mistake
// such a line for the end of its input, and silently skip the remaining commands.
func TestShellDoesNotMistakeALongLineForTheEndOfItsInput(t *testing.T) {
	s := &cli{}
	s.In = strings.NewReader("put big " + strings.Repeat("x", 70<<10) + "\nput small y\n")
	if line, err := s.lineReader("> ")(); errors.Is(err, io.EOF) {
		t.Errorf("the shell ends without an error: %q, %v", line, err)
	}
}
