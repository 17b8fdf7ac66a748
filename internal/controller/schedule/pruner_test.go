package schedule

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
)

func TestAScheduleDoesNotShortenTheWindowOfAnother(t *testing.T) {
	g, scheme := gomega.NewWithT(t), runtime.NewScheme()
	g.Expect(corev1.AddToScheme(scheme)).To(gomega.Succeed())
	g.Expect(v1alpha2.AddToScheme(scheme)).To(gomega.Succeed())
	for prefix, hasWindow := range map[string]bool{"demo/": false, "elsewhere": true} {
		own := &v1alpha2.EtcdSnapshotSchedule{}
		own.Namespace, own.Name, own.Status.Continuous = "prod", "hourly", &v1alpha2.ContinuousStatus{}
		own.Spec.Destination.S3 = &v1alpha2.S3Location{Bucket: "etcd", Key: "demo"}
		other := own.DeepCopy()
		other.Name, other.Spec.Destination.S3.Key = "daily", prefix
		api := fake.NewClientBuilder().WithScheme(scheme).WithObjects(own, other).Build()
		r, s := &ArchiveReconciler{Reconciler: &Reconciler{}}, &archiveState{scheduleState: &scheduleState{schedule: own}}
		r.Client, r.APIReader = api, api
		g.Expect(r.write(t.Context(), s, backup.StartPruner{KeepSince: time.Unix(1000, 0)})).To(gomega.Succeed())
		var pods corev1.PodList
		g.Expect(api.List(t.Context(), &pods)).To(gomega.Succeed())
		g.Expect(strings.Contains(fmt.Sprint(pods.Items[0].Spec.Containers), "keepSince")).To(gomega.Equal(hasWindow), prefix)
	}
}
