package bed

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// LeaveRoomForVolumes sets a quota that allows n more claims than a namespace has now, and waits until it is in effect.
func (b *Bed) LeaveRoomForVolumes(t testing.TB, namespace string, n int) (lift func()) {
	t.Helper()
	var claims corev1.PersistentVolumeClaimList
	if err := b.List(t.Context(), &claims, client.InNamespace(namespace)); err != nil {
		t.Fatalf("count claims: %v", err)
	}
	quota := &corev1.ResourceQuota{
		Namespace: namespace, Name: "volumes",
		Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{
			corev1.ResourcePersistentVolumeClaims: *apiresource.NewQuantity(int64(len(claims.Items)+n), apiresource.DecimalSI),
		}},
	}
	if err := b.Create(t.Context(), quota); err != nil {
		t.Fatalf("create the quota for volumes: %v", err)
	}
	if err := wait.PollUntilContextTimeout(t.Context(), 250*time.Millisecond, waitLimit, false, func(ctx context.Context) (bool, error) {
		return b.Get(ctx, client.ObjectKeyFromObject(quota), quota) == nil && len(quota.Status.Used) > 0, nil
	}); err != nil {
		t.Fatalf("wait for the quota for volumes: %v", err)
	}
	return func() {
		if err := b.Delete(context.Background(), quota); client.IgnoreNotFound(err) != nil {
			t.Errorf("delete the quota for volumes: %v", err)
		}
	}
}
