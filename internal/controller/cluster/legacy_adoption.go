package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// recordLegacyAdoption records the phase of a legacy adoption, in which this operator converts a cluster that version 0.5 created. In the
// phase Preparing, it also sets the cluster token, the initial members and the last ordinal, as for a new cluster.
func (r *Reconciler) recordLegacyAdoption(ctx context.Context, s *observe.State, phase v1alpha2.TakeOverPhase) error {
	record := s.InheritedSettings()
	record.Phase = phase
	record.Since = metav1.NewTime(r.Now())
	err := r.writeLegacyAdoption(ctx, s, record)
	if apierrors.IsInvalid(err) { // a flag has a value that its option does not allow; CustomizationIgnored reports the flags
		record.Options = intent.InheritedOptions()
		return r.writeLegacyAdoption(ctx, s, record)
	}
	return err
}

// writeLegacyAdoption keeps the settings of an earlier record.
func (r *Reconciler) writeLegacyAdoption(ctx context.Context, s *observe.State, record v1alpha2.TakeOverStatus) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		if st.TakeOver != nil {
			record.Options = st.TakeOver.Options
			record.Customization = st.TakeOver.Customization
		} else {
			if record.Phase == v1alpha2.TakeOverPreparing {
				st.TLS = nil // version 0.5 may have written status.tls without having created certificates
			}
			for _, m := range s.Members {
				intent.InheritSelfSigned(m.Object, st)
			}
		}
		st.TakeOver = &record
		if record.Phase != v1alpha2.TakeOverPreparing {
			return
		}
		if id := observe.ParseID(st.ClusterID); id != 0 {
			st.ClusterID = observe.FormatID(id) // version 0.5 wrote leading zeros
		}
		st.ClusterToken = cmp.Or(st.ClusterToken, identity.ClusterToken(s.Cluster.Namespace, s.Cluster.Name, s.Cluster.UID))
		for _, m := range s.Members {
			if !slices.Contains(st.InitialMembers, m.Object.Name) {
				st.InitialMembers = append(st.InitialMembers, m.Object.Name)
			}
		}
		st.LastOrdinal = max(s.LastOrdinal, int64(len(st.InitialMembers)))
	})
}

// convertMember gives a member of version 0.5 the fields and labels that this operator needs. Its ordinal is its position in
// status.initialMembers, counted from 1.
func (r *Reconciler) convertMember(ctx context.Context, s *observe.State, m *observe.Member) error {
	ordinal := int64(slices.Index(s.Cluster.Status.InitialMembers, m.Object.Name) + 1)
	directory := memberpod.InheritedDirectory(m.Object, m.Pod, m.PVC)
	return r.patchMember(ctx, m.Object, func(o *v1alpha2.EtcdMember) { resource.Convert(s.Cluster, o, ordinal, directory) })
}

// shareVolume makes the cluster an additional owner of a volume. The EtcdMember stays its controller, as version 0.5 expects.
func (r *Reconciler) shareVolume(ctx context.Context, s *observe.State, pvc *corev1.PersistentVolumeClaim) error {
	changed := pvc.DeepCopy()
	storage.SharePVC(s.Cluster, changed)
	if err := kube.Patch(ctx, r.Client, pvc, changed); err != nil {
		return fmt.Errorf("make the cluster an owner of volume %s: %w", pvc.Name, err)
	}
	return nil
}
