package store

import (
	"errors"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The region becomes part of a host name, to which credentials are sent.
func TestARegionCannotNameAnotherHost(t *testing.T) {
	for region, good := range map[string]bool{
		"": true, "eu-central-1": true, "ru.central_1": true, "example.org/x?": false, "a b": false, "a@b": false,
	} {
		_, err := connect(v1alpha2.S3Location{Endpoint: "https://store.example", Bucket: "b", Key: "k", Region: region}, Access{InPod: true})
		if good != (err == nil) || !good && !errors.Is(err, ErrBadLocation) {
			t.Errorf("region %q: got %v, want accepted: %t", region, err, good)
		}
	}
}
