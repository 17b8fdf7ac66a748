package task_test

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The EtcdSnapshot is called now. Its file gets that name, below the prefix or directory of the destination.
func TestTheExactPlaceIsTheNameBelowThePrefix(t *testing.T) {
	bucket := func(name, key string) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: name, Key: key}}
	}
	s3 := func(key string) v1alpha2.SnapshotLocation { return bucket("b", key) }
	pvc := func(dir string) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "c", SubPath: dir}}
	}
	for _, tc := range []struct {
		name        string
		destination v1alpha2.SnapshotLocation
		zstd        bool
		want        string
	}{
		{"in the bucket itself", s3(""), false, "s3://b/now.db"},
		{"below a prefix", s3("a/b"), false, "s3://b/a/b/now.db"},
		{"below a prefix with a slash at its end", s3("a/b/"), true, "s3://b/a/b/now.db.zst"},
		{"in a bucket that is a URL with a line break", bucket(" s3://b/a/\n", ""), false, "s3://b/a/now.db"},
		{"below a prefix in a bucket that is a URL", bucket("s3://b/a", "c/"), false, "s3://b/a/c/now.db"},
		{"on the volume itself", pvc(""), true, "pvc://c/now.db.zst"},
		{"in a directory", pvc("a/b/"), false, "pvc://c/a/b/now.db"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := &v1alpha2.EtcdSnapshot{
				Name: "now", Spec: v1alpha2.EtcdSnapshotSpec{Destination: tc.destination},
			}
			if tc.zstd {
				s.Spec.Compression = v1alpha2.CompressionZstd
			}
			if got := task.URI(task.LocationOf(s)); got != tc.want {
				t.Errorf("stored at %s, want %s", got, tc.want)
			}
		})
	}
}

func TestAURIHasItsSchemeOnce(t *testing.T) {
	if got := task.URI(v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "s3://b", Key: "a"}}); got != "s3://b/a" {
		t.Errorf("got %s, want s3://b/a", got)
	}
}

func TestARestoreMayNameTheURIOfASnapshot(t *testing.T) {
	for want, at := range map[string]v1alpha2.SnapshotLocation{
		"s3://b/a/now.db":  {S3: &v1alpha2.S3Location{Bucket: "b", Key: "s3://b/a/now.db\n"}},
		"s3://b/e/now.db":  {S3: &v1alpha2.S3Location{Bucket: "s3://b/e/", Key: "s3://b/e/now.db"}},
		"s3://b/c/now.db":  {S3: &v1alpha2.S3Location{Bucket: "s3://b/", Key: "c/now.db"}},
		"pvc://c/a/now.db": {PVC: &v1alpha2.PVCLocation{ClaimName: "c", SubPath: "pvc://c/a/now.db"}},
		"pvc://c/b/now.db": {PVC: &v1alpha2.PVCLocation{ClaimName: "c", SubPath: "b/now.db "}},
		"pvc://c/d/now.db": {PVC: &v1alpha2.PVCLocation{ClaimName: "c", SubPath: "file:///snapshot/data/d/now.db"}}, // URI of operator 0.5
	} {
		if got := task.URI(task.Source(at)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
