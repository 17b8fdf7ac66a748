package member

import (
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// newBoundMember returns a world whose member has a bound volume of 1Gi.
func newBoundMember(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) {
		c.Status.Phase = corev1.ClaimBound
		c.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: apiresource.MustParse("1Gi")}
	})
	w.settle()
	w.drainEvents()
	return w
}

func (w *world) requestSize(size string) {
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Storage.Size = apiresource.MustParse(size) })
}

func (w *world) requestedSize() string {
	size := w.pvc().Spec.Resources.Requests[corev1.ResourceStorage]
	return size.String()
}

// expandingCondition returns the reason and the message of the condition VolumeExpanding, "" if it does not exist.
func (w *world) expandingCondition() string {
	c := meta.FindStatusCondition(w.member().Status.Conditions, v1alpha2.ConditionVolumeExpanding)
	if c == nil {
		return ""
	}
	return c.Reason + ": " + c.Message
}

// drainEvents returns the events since the last call.
func (w *world) drainEvents() string {
	var all []string
	for {
		select {
		case e := <-w.events:
			all = append(all, e)
		default:
			return strings.Join(all, "\n")
		}
	}
}

func TestAVolumeGrowsWithoutARestartAndItsProgressIsReported(t *testing.T) {
	w := newBoundMember(t)
	pod := w.pod().UID
	w.requestSize("2Gi")
	w.wantWrites([]string{"patch data-a", "status"})
	if w.requestedSize() != "2Gi" || !strings.HasPrefix(w.expandingCondition(), "Requested: the storage driver has not started") {
		t.Fatalf("the claim requests %s, the condition is %s", w.requestedSize(), w.expandingCondition())
	}
	for _, stage := range []struct{ kind, want string }{ // a condition of the PVC, and the resulting one of the member
		{"Resizing", "Resizing: text from the storage"},
		{"FileSystemResizePending", "FileSystemResizePending: text from the storage"},
		{"NodeResizeError", "Failed: text from the storage"},
	} {
		edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) {
			c.Status.Conditions = []corev1.PersistentVolumeClaimCondition{{
				Type: corev1.PersistentVolumeClaimConditionType(stage.kind), Status: corev1.ConditionTrue, Message: "text from the storage",
			}}
		})
		w.now = w.now.Add(time.Minute)
		w.wantWrites([]string{"status"})
		if w.expandingCondition() != stage.want {
			t.Errorf("the condition is %s, want %s", w.expandingCondition(), stage.want)
		}
	}
	if message := w.drainEvents(); strings.Count(message, "VolumeExpansionFailed") != 1 {
		t.Errorf("events: %s", message)
	}
	since := meta.FindStatusCondition(w.member().Status.Conditions, v1alpha2.ConditionVolumeExpanding).LastTransitionTime
	if w.now.Sub(since.Time) != 3*time.Minute {
		t.Errorf("the expansion started %s ago", w.now.Sub(since.Time))
	}
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) {
		c.Status.Conditions = nil
		c.Status.Capacity[corev1.ResourceStorage] = apiresource.MustParse("2Gi")
	})
	w.wantWrites([]string{"status"})
	if message := w.drainEvents(); w.expandingCondition() != "" || !strings.Contains(message, "has 2Gi") {
		t.Errorf("the condition is %q, events: %s", w.expandingCondition(), message)
	}
	if w.pod().UID != pod {
		t.Error("the Pod was replaced")
	}
}

func TestARefusedExpansionIsReportedAndBlocksNothing(t *testing.T) {
	w := newBoundMember(t)
	w.requestSize("2Gi")
	api, quotaFull := w.r.Client, true
	w.r.Client = kubetest.RefuseIf(w.api, func(r kubetest.Request) error {
		if _, is := r.Object.(*corev1.PersistentVolumeClaim); is && r.Verb == kubetest.Patch && quotaFull {
			return apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), r.Name, errors.New("exceeded quota"))
		}
		return nil
	})
	w.wantWrites([]string{"status"})
	if !strings.HasPrefix(w.expandingCondition(), `Refused: persistentvolumeclaims "data-`) || w.requestedSize() != "1Gi" {
		t.Fatalf("the condition is %s, the claim requests %s", w.expandingCondition(), w.requestedSize())
	}
	if message := w.drainEvents(); strings.Count(message, "VolumeExpansionRefused") != 1 {
		t.Errorf("events: %s", message)
	}
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Spec.Start++ }) // the member should restart meanwhile
	if wrote := w.settle(); len(wrote) == 0 || wrote[0] != "evict a" {
		t.Errorf("wrote %v", wrote)
	}
	if !strings.HasPrefix(w.expandingCondition(), "Refused") {
		t.Errorf("the condition is %s", w.expandingCondition())
	}
	quotaFull, w.r.Client = false, api
	w.settle()
	if w.requestedSize() != "2Gi" || !strings.HasPrefix(w.expandingCondition(), "Requested") {
		t.Errorf("the claim requests %s, the condition is %s", w.requestedSize(), w.expandingCondition())
	}
}

// The volume has 1Gi and does not grow to the requested 100Gi. The PVC follows a correction to 2Gi. It does not follow one to 1Gi,
// because Kubernetes accepts a lower request only if it is still above the capacity.
func TestAPendingExpansionCanBeLoweredButOnlyToMoreThanTheCurrentCapacity(t *testing.T) {
	w := newBoundMember(t)
	w.requestSize("100Gi")
	w.settle()
	w.requestSize("2Gi")
	w.settle()
	if w.requestedSize() != "2Gi" {
		t.Errorf("after an impossible expansion, the claim requests %s", w.requestedSize())
	}
	w.requestSize("1Gi")
	w.settle()
	if w.requestedSize() != "2Gi" || w.expandingCondition() != "" {
		t.Errorf("the claim requests %s, the condition is %s", w.requestedSize(), w.expandingCondition())
	}
}

// A PVC that has to outlive its cluster has no owner reference. Its labels alone then show that it belongs to the cluster.
func TestAMemberUsesAPVCWithoutAnOwnerButNotOneWithAForeignOwner(t *testing.T) {
	w := newBoundMember(t)
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) { c.OwnerReferences = nil })
	w.wantWrites(nil)
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) {
		c.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: "x", UID: "x", Controller: new(true)}}
	})
	w.settle()
	if w.failure() != v1alpha2.FailureNameTaken {
		t.Errorf("the volume of another owner is used: %+v", w.member().Status.Failure)
	}
}
