package observe

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// class is what is known about a StorageClass. If the operator may not read it, it is classUnknown, and expansion is
// attempted.
type class int

// storageClasses are indexed by name.
type storageClasses map[string]class

const (
	classUnknown class = iota
	classExpands
	classNotExpandable
	classGone
)

// nodeExpansionTimeout is how long the operator waits for the kubelet to expand a file system before it restarts the Pod. A kubelet that
// can expand it under a running Pod checks about every second.
const nodeExpansionTimeout = time.Minute

// readClasses reads the StorageClasses of volumes that have to grow, or may. If there are none, it reads nothing.
func (s *State) readClasses(ctx context.Context, from client.Reader) {
	wanted := ptr.Deref(s.Cluster.Spec.Storage.MaxSize, s.Cluster.Spec.Storage.Size)
	for _, m := range s.Members {
		if !storage.SizeOf(m.PVC, wanted).IsTooSmall() {
			continue
		}
		name := className(m.PVC)
		if _, known := s.classes[name]; known || name == "" {
			continue
		}
		if s.classes == nil {
			s.classes = map[string]class{}
		}
		s.classes[name] = readClass(ctx, from, name)
	}
}

func readClass(ctx context.Context, from client.Reader, name string) class {
	var c storagev1.StorageClass
	err := from.Get(ctx, types.NamespacedName{Name: name}, &c)
	switch {
	case apierrors.IsNotFound(err):
		return classGone
	case err != nil:
		return classUnknown
	case c.AllowVolumeExpansion != nil && *c.AllowVolumeExpansion:
		return classExpands
	default:
		return classNotExpandable
	}
}

func className(pvc *corev1.PersistentVolumeClaim) string {
	if pvc.Spec.StorageClassName == nil {
		return ""
	}
	return *pvc.Spec.StorageClassName
}

// canExpand reports whether the volume of m can reach the desired size without being replaced, or already has it.
func (classes storageClasses) canExpand(target *v1alpha2.EtcdCluster, m *Member) bool {
	if !storage.SizeOf(m.PVC, target.Spec.Storage.Size).IsTooSmall() {
		return true
	}
	name := className(m.PVC)
	refusal := ""
	if c := expansionCondition(m); c != nil && c.Reason == v1alpha2.ReasonExpansionRefused {
		refusal = c.Message
	}
	seemsFixed := classes[name] == classUnknown && kube.ClassCannotExpand.IsIn(refusal)
	isFixed := name == "" || classes[name] == classNotExpandable || seemsFixed
	return !isFixed && !kube.PVCCannotShrink.IsIn(refusal) && !storage.IsSizeInfeasible(m.PVC)
}

// expansionCondition returns the member controller's condition for the expansion of m's volume, or nil.
func expansionCondition(m *Member) *metav1.Condition {
	return meta.FindStatusCondition(m.Object.Status.Conditions, v1alpha2.ConditionVolumeExpanding)
}

func isExpansionRefused(c *metav1.Condition) bool {
	return c.Reason == v1alpha2.ReasonExpansionRefused || c.Reason == v1alpha2.ReasonExpansionFailed
}

// needsOtherSize reports whether the size in the EtcdMember has to change to the desired size. It can go down only as long as the volume
// has not reached the larger size that the EtcdMember asks for.
func needsOtherSize(m *Member, volume storage.VolumeSize, wanted apiresource.Quantity) bool {
	requested := m.Object.Spec.Storage.Size
	switch requested.Cmp(wanted) {
	case -1:
		return true
	case 1:
		return m.PVC == nil || (!volume.Desired.IsZero() && volume.Capacity.Cmp(requested) < 0)
	}
	return false
}

// diskState compares the volume of m with the size that it should have.
func (classes storageClasses) diskState(target *v1alpha2.EtcdCluster, m *Member, now time.Time) model.Disk {
	if m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return model.Disk{}
	}
	size := storage.SizeOf(m.PVC, target.Spec.Storage.Size)
	d := model.Disk{
		TooSmall:      size.IsTooSmall(),
		NotRequested:  needsOtherSize(m, size, target.Spec.Storage.Size),
		NotExpandable: !classes.canExpand(target, m),
	}
	if !d.TooSmall {
		return d
	}
	if name := className(m.PVC); classes[name] == classGone {
		d.Obstacle = fmt.Sprintf("the StorageClass %s does not exist any more, so volumes can be neither expanded nor created: "+
			"create it again, or set another one in spec.storage.storageClassName", name)
	}
	d.Progress = fmt.Sprintf("it has %s of %s", size.Capacity.String(), size.Desired.String())
	if c := expansionCondition(m); c != nil && !d.NotRequested {
		d.RequestedFor = timeSince(c.LastTransitionTime.Time, now)
		d.Refused = isExpansionRefused(c)
		d.Progress += "; " + c.Reason
		if c.Message != "" {
			d.Progress += ": " + c.Message
		}
	}
	d.ExpandsAtRestart = growsAtRestart(m, now)
	return d
}

// restartOnlyChanges lists settings that the EtcdMember already has, but that take effect only at the next start of its
// Pod.
func restartOnlyChanges(m *Member, d model.Disk) (lacking []string) {
	if d.ExpandsAtRestart {
		lacking = append(lacking, "volume (grows at a restart)")
	}
	if outgrewQuota(m, d) {
		lacking = append(lacking, "quota (follows the volume)")
	}
	if needsLongerProbe(m) {
		lacking = append(lacking, "liveness probe (too short for a defragmentation)")
	}
	return lacking
}

// growsAtRestart reports whether the file system of m's volume seems to grow only when a Pod starts. It is true only
// for a Pod that is older than the expansion, so that one restart is attempted and no more.
func growsAtRestart(m *Member, now time.Time) bool {
	since, pending := storage.PendingOnNode(m.PVC)
	return pending && m.Pod != nil && m.Pod.CreationTimestamp.Before(&since) && now.Sub(since.Time) >= nodeExpansionTimeout
}

// wrongOwners lists the volumes whose owner references do not match the cluster's persistentVolumeClaimRetentionPolicy.
func (s *State) wrongOwners() (differing []model.Ownership) {
	pvcs := slices.Clone(s.SetAside)
	for _, m := range s.membersAndSpares() {
		if m.PVC != nil {
			pvcs = append(pvcs, m.PVC)
		}
	}
	for _, pvc := range pvcs {
		retain := storage.ShouldRetain(s.Cluster, pvc)
		ours := pvc.DeletionTimestamp == nil && !identity.IsCopy(pvc) &&
			(storage.IsOwnedPVC(pvc, s.Cluster.UID) || s.inheritedOwner(pvc) != nil)
		if ours && retain != storage.OutlivesCluster(pvc) {
			differing = append(differing, model.Ownership{Volume: pvc.Name, Retain: retain})
		}
	}
	return differing
}
