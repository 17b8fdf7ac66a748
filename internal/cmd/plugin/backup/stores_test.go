package backup

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task/tasktest"
)

func TestEveryStoreCanBeGivenAsFlags(t *testing.T) {
	roundTrip := func(t *testing.T, s tasktest.Sample) {
		var location LocationFlags
		cmd := &cobra.Command{}
		location.AddFlags(cmd)
		uri := cmd.Flags().String("from", "", "")
		flags := FlagsFor(s.At)
		if err := cmd.ParseFlags(strings.Fields(flags)); err != nil {
			t.Fatal(err)
		}
		got, err := location.Parse(*uri, nil)
		if err != nil {
			t.Fatalf("LocationFlags.Parse does not support %s: %v", s.Field, err)
		}
		if s.At.S3 != nil {
			s.At.S3.ServerSideEncryption = v1alpha2.S3Encryption{} // only an upload needs it
		}
		if !reflect.DeepEqual(got, s.At) {
			t.Errorf("FlagsFor or LocationFlags.Parse drops a field of %s: %s", s.Field, flags)
		}
	}
	tasktest.ForEveryStore(t, roundTrip)
	tasktest.ForEveryIdentity(t, func(t *testing.T, s tasktest.Sample) {
		if s.ServiceAccount != "" {
			roundTrip(t, s)
		}
	})
}

func TestServerSideEncryptionIsOnlyForS3(t *testing.T) {
	for flags, want := range map[string]string{
		"s3://b/k --region r --credentials c --sse AES256":                     "AES256 ",
		"s3://b/k --region r --credentials c --sse aws:kms --sse-kms-key-id k": "aws:kms k",
		"s3://b/k --region r --credentials c --sse-kms-key-id k":               "--sse-kms-key-id needs --sse aws:kms",
		"gs://b/k --credentials c --sse AES256":                                errSSE.Error(),
		"s3://b/k --region r --credentials c --sse aes256":                     "--sse aes256 is not AES256, aws:kms or aws:kms:dsse",
		"pvc://b/k --sse AES256":                                               errSSE.Error(),
	} {
		var location LocationFlags
		cmd := &cobra.Command{}
		location.addUploadFlags(cmd)
		if err := cmd.ParseFlags(strings.Fields(flags)); err != nil {
			t.Fatal(err)
		}
		at, err := location.Parse(cmd.Flags().Arg(0), nil)
		got := fmt.Sprint(err)
		if err == nil {
			got = at.S3.ServerSideEncryption.Algorithm + " " + at.S3.ServerSideEncryption.KMSKeyID
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}
