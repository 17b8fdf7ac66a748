package simulation

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

func plainStandby(t *testing.T) *randomHistory {
	t.Helper()
	r := newRandomHistory(t, 1, features.Set{features.Standby})
	r.createStandby(3)
	return r
}

func (r *randomHistory) forcePromotion() {
	c := r.cluster()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationPromote, v1alpha2.PromoteForce)
	r.must(r.store.Update(r.t.Context(), c))
}

func (r *randomHistory) expectNoPromotion(message string) {
	r.t.Helper()
	r.within(3*time.Minute, never)
	if r.status().Promotion != nil || !strings.Contains(r.message(), message) {
		r.t.Fatalf("the promotion does not wait: %s: %s", r.reason(), r.message())
	}
}

func TestRemovingStandbyWaitsForTheEndRecord(t *testing.T) {
	t.Parallel()
	r := plainStandby(t)
	r.change(func(s *clusterSpec) { s.Standby = false })
	r.expectNoPromotion(`add the annotation "` + v1alpha2.AnnotationPromote + ": " + v1alpha2.PromoteForce + `"`)
	r.primaryEnded = true
	r.awaitSpec()
}

func TestRemovingStandbyDiscardsANewerTimelineOnlyWithConsent(t *testing.T) {
	t.Parallel()
	r := plainStandby(t)
	r.primaryEnded = true
	later := &v1alpha2.EtcdSnapshot{Namespace: demo.Namespace, Name: "later"}
	later.Spec.ClusterRef, later.Spec.Destination.PVC = corev1.LocalObjectReference{Name: demo.Name}, &v1alpha2.PVCLocation{ClaimName: "b"}
	r.must(r.store.Create(t.Context(), later))
	later.Status = v1alpha2.EtcdSnapshotStatus{
		Phase: v1alpha2.SnapshotComplete, CompletedAt: new(r.cluster().CreationTimestamp),
		Artifact: &v1alpha2.SnapshotArtifact{ClusterID: "b2", Revision: 9},
	}
	r.must(r.store.Status().Update(t.Context(), later))
	r.change(func(s *clusterSpec) { s.Standby = false })
	r.expectNoPromotion("newer timeline b2")
	r.forcePromotion()
	r.awaitSpec()
}

func TestConsentAloneDoesNotPromote(t *testing.T) {
	t.Parallel()
	r := plainStandby(t)
	r.forcePromotion()
	r.expectNoPromotion("following the archive")
	r.change(func(s *clusterSpec) { s.Standby = false })
	r.awaitSpec()
}

// An operator without these checks has recorded the promotion, and has not told the Pod yet.
func TestARecordedPromotionFinishesWithoutAnEndRecord(t *testing.T) {
	t.Parallel()
	r := plainStandby(t)
	r.change(func(s *clusterSpec) { s.Standby = false })
	c := r.cluster()
	c.Status.Promotion = &v1alpha2.PromotionStatus{Time: c.CreationTimestamp}
	r.must(r.store.Status().Update(t.Context(), c))
	r.awaitSpec()
}
