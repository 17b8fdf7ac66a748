package task

import (
	"strings"
	"testing"
)

func TestCredentialsOfS3InUTF16AreNamed(t *testing.T) {
	for _, key := range []string{S3AccessKey, S3SecretKey, S3SessionToken} {
		data := map[string][]byte{S3AccessKey: []byte("a"), S3SecretKey: []byte("b")}
		data[key] = []byte("\xff\xfek\x00")
		if got := (Need{AnyOf: []string{S3SecretKey}}).MissingKey(data); !strings.HasPrefix(got, key+" in UTF-8") {
			t.Errorf("%s: got %q", key, got)
		}
	}
}
