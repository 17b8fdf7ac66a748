package plugin

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// If --keep 3 removed the rule keepFor, the operator would delete all but three snapshots, with their data.
func TestScheduleSetKeepsTheOtherRetentionRule(t *testing.T) {
	if kept := changeSchedule(t, store, "--keep 3").Retention; *kept.KeepLast != 3 || kept.KeepFor == nil {
		t.Errorf("got %+v", kept)
	}
}

// The existing schedule has the S3 location of the variable store. Each row has flags, and the only changes that they may make to it.
func TestScheduleSetKeepsTheS3SettingsThatNoFlagChanges(t *testing.T) {
	for args, change := range map[string]func(*v1alpha2.S3Location){
		"--every 1h":            func(*v1alpha2.S3Location) {},
		"--credentials new":     func(s *v1alpha2.S3Location) { s.CredentialsSecretRef.Name = "new" },
		"--ca=s3-ca/public.crt": func(s *v1alpha2.S3Location) { s.CAKey = "public.crt" },
		"--ca=":                 func(s *v1alpha2.S3Location) { s.CASecretRef = nil },
		"--path-style=0":        func(s *v1alpha2.S3Location) { s.ForcePathStyle = false },
		"--to s3://new/key":     func(s *v1alpha2.S3Location) { s.Bucket, s.Key = "new", "key" },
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
		if diff := cmp.Diff(want, changeSchedule(t, store, args).Destination.S3); diff != "" {
			t.Errorf("%s (-want +got):\n%s", args, diff)
		}
	}
}

func TestANewRegionChangesTheEndpointOfAmazonS3(t *testing.T) {
	at := &v1alpha2.S3Location{Endpoint: "https://s3.eu-west-1.amazonaws.com", Region: "eu-west-1", Bucket: "backup"}
	got := changeSchedule(t, v1alpha2.SnapshotLocation{S3: at}, "--region us-east-1").Destination.S3
	if got.Endpoint != "https://s3.us-east-1.amazonaws.com" {
		t.Errorf("got %+v", got)
	}
}

// changeSchedule runs "schedule set" on a schedule that has this destination and both rules of retention. It returns the new spec.
func changeSchedule(t *testing.T, destination v1alpha2.SnapshotLocation, flags string) v1alpha2.EtcdSnapshotScheduleSpec {
	t.Helper()
	schedule := snapshotObjects()[4].(*v1alpha2.EtcdSnapshotSchedule)
	schedule.Spec.Destination = destination
	changed := &v1alpha2.EtcdSnapshotSchedule{}
	env := testEnv{state: demoState(1), objects: []client.Object{schedule}, inspect: func(kube client.Client) {
		if err := kube.Get(t.Context(), client.ObjectKeyFromObject(schedule), changed); err != nil {
			t.Fatal(err)
		}
	}}
	if _, err := env.run(t, strings.Fields("schedule set demo "+flags)...); err != nil {
		t.Fatalf("%s: %v", flags, err)
	}
	return changed.Spec
}
