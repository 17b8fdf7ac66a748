package observe

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestEachArchiveIsOfferedWithItsOwnEnd(t *testing.T) {
	at := func(site string) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: "https://" + site, Bucket: "etcd", Key: "demo"}}
	}
	s := &State{Cluster: &v1alpha2.EtcdCluster{}}
	s.Cluster.Spec.Version, s.Cluster.Status.ClusterID = "3.6.16", "1"
	for i, site := range []string{"east", "west"} {
		schedule := &v1alpha2.EtcdSnapshotSchedule{Spec: v1alpha2.EtcdSnapshotScheduleSpec{Destination: at(site)}}
		end := &v1alpha2.ArchivePoint{Revision: int64(100 * (i + 1))}
		schedule.Status.Continuous = &v1alpha2.ContinuousStatus{Timeline: "1", RestorableSince: &metav1.Time{Time: noon}, End: end}
		s.schedules = append(s.schedules, schedule)
	}
	for site, version := range map[string]string{"west": "3.6.16", "unscheduled": "3.6.16", "too-new": "3.7.4"} {
		base := &v1alpha2.EtcdSnapshot{Spec: v1alpha2.EtcdSnapshotSpec{Destination: at(site)}}
		base.Annotations, base.Status.Phase = map[string]string{v1alpha2.AnnotationArchiveBase: "true"}, v1alpha2.SnapshotComplete
		base.Status.Artifact = &v1alpha2.SnapshotArtifact{ClusterID: "1", Revision: 8000, EtcdVersion: version}
		s.snapshots = append(s.snapshots, base)
	}
	unsure := &v1alpha2.EtcdSnapshotSchedule{Spec: v1alpha2.EtcdSnapshotScheduleSpec{Destination: at("unscheduled")}}
	unsure.Status.Continuous = &v1alpha2.ContinuousStatus{Timeline: "1"} // it must not hide what its snapshots show
	s.schedules = append(s.schedules, unsure)
	s.Recovery().addArchives()
	var got []string
	for _, source := range s.recovery.Sources {
		got = append(got, fmt.Sprint(source.Name, ": ", source.Revision))
	}
	NewWithT(t).Expect(got).To(HaveExactElements(
		"s3://etcd/demo/: 100", "s3://etcd/demo/ at west: 8000", "s3://etcd/demo/ at unscheduled: 8000"))
}
