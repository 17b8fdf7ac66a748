package plugin

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestScheduleSetKeepsThePlaceWithEachSpellingOfABucket(t *testing.T) {
	for _, bucket := range []string{"etcd/prod", "etcd/prod/", "s3://etcd/prod", "gs://etcd/prod", "arn:aws:s3:::etcd/prod"} {
		to := store.DeepCopy()
		to.S3.Bucket, to.S3.Key = bucket, "demo"
		at := task.StoredAt("now", changeSchedule(t, *to, "--keep 3").Destination, v1alpha2.CompressionNone)
		if at.S3.Bucket != "etcd" || at.S3.Key != "prod/demo/now.db" {
			t.Errorf("%s: snapshots now go to key %q in bucket %q", bucket, at.S3.Key, at.S3.Bucket)
		}
	}
}
