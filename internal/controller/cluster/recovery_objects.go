package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// This file has the steps for the Pods and volumes of a recovery.

// +kubebuilder:rbac:groups="",resources=pods;persistentvolumeclaims,verbs=create;patch;delete
// +kubebuilder:rbac:groups="",resources=secrets,verbs=get;create

var errIncompleteSecret = errors.New("the Secret lacks keys")

// nameSuccessor reserves the ordinal of the next successor. If that shares an old PVC (Beside), it records those that have failed (Tried).
func (r *Reconciler) nameSuccessor(ctx context.Context, s *observe.State, observed model.Cluster, step model.NameSuccessor) error {
	next := &v1alpha2.RecoverySuccessor{
		Ordinal: s.LastOrdinal + 1, Since: metav1.NewTime(r.Now()), Beside: step.Beside, Speculative: step.Speculative,
	}
	if before := intent.SuccessorOf(s.Cluster); before != nil && before.Beside != "" && step.Beside != "" {
		next.Tried = append(slices.Clone(before.Tried), before.Beside)
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.LastOrdinal = next.Ordinal
		if intent.ActiveRecovery(s.Cluster) != nil {
			st.Recovery.Successor = next
			return
		}
		st.QuorumLoss.Preparation = &v1alpha2.RecoveryPreparation{
			State: v1alpha2.PreparationRunning, Successor: next, ProvenSettings: recovery.MayRecoverWithLastGood(observed),
		}
	})
}

// createSuccessorVolume creates the PVC of the successor. On a shared volume, it records the successor's directory as unused instead, so
// that the directory is deleted if the recovery fails.
func (r *Reconciler) createSuccessorVolume(ctx context.Context, s *observe.State, observed model.Cluster) error {
	record := intent.SuccessorOf(s.Cluster)
	if record.Beside == "" {
		source, _ := safety.PlannedData(observed)
		return r.createNew(ctx, resource.SuccessorPVC(s.Cluster, s.Recovery().RecordForCopyOf(source)))
	}
	pvc := s.Recovery().SuccessorPVC()
	own := storage.UnusedData{Directory: storage.SharedDirectory(record.Ordinal)}
	return r.recordUnusedData(ctx, pvc, append(storage.UnusedDataOf(pvc), own))
}

// createSuccessorPod creates the Pod that restores the named source. The Pod carries the spec of its future EtcdMember, which is created
// only after the point of no return.
func (r *Reconciler) createSuccessorPod(ctx context.Context, s *observe.State, name string) error {
	source := s.Recovery().FindRecoverySource(name)
	m := s.Recovery().SuccessorMember()
	restore := source.Restore.DeepCopy()
	restore.Prepared = true
	restore.RevisionBump, restore.MinRevision = observe.RevisionsOfRestore(s.Cluster, intent.IsInitialRestore(s.Cluster), r.Now())
	p := resource.SuccessorPlan{Source: name, RemovedUsers: intent.RemovedUsers(s.Cluster)}
	restore.Access, p.Root = s.Recovery().RestoredAccess(restore)
	m.Spec.Restore = restore
	p.Member = m.Spec
	in := resource.SuccessorIntent{Bytes: source.Bytes, Revision: source.Revision, PodIntent: r.podIntent(s.Cluster)}
	in.IsChosen = s.Recovery().IsChosen(source)
	for _, other := range s.Recovery().Sources { // another volume may turn out to be the newest
		if other == source || (other.Kind == model.OnVolume && source.Kind == model.OnVolume) {
			in.CopyBytes = max(in.CopyBytes, other.Bytes+other.LogBytes)
		}
	}
	if pvc := s.Recovery().SuccessorPVC(); pvc != nil {
		in.VolumeUID = pvc.UID
	}
	switch source.Kind {
	case model.OnVolume:
		p.Source = "" // connectSuccessor names the volume later
	case model.InMember:
		in.Survivor = resource.SurvivorAccess(s.Cluster, s.Find(source.Member).Object)
		in.Proxy = nil
	case model.InSnapshot, model.InArchive:
		if err := r.checkStoreAccess(ctx, m); err != nil {
			return err
		}
	}
	pod := resource.SuccessorPod(s.Cluster, p, in)
	resource.FollowSELinuxLevel(pod, s.Recovery().VolumeUsers()) // for the dry runs too
	return r.createAtVolume(ctx, s, resource.FitSnapshot(m, pod, kube.PodDryRun(ctx, r.Client)))
}

// checkStoreAccess returns an error if the objects for fetching the snapshot of m are missing or incomplete.
func (r *Reconciler) checkStoreAccess(ctx context.Context, m *v1alpha2.EtcdMember) error {
	for _, o := range resource.RestoreDependencies(m) {
		if err := r.Observer.APIReader.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return fmt.Errorf("get access to the snapshot: %w", err)
		}
		if secret, is := o.(*corev1.Secret); is && len(resource.MissingStoreKeys(m, secret)) > 0 {
			return fmt.Errorf("read %s: %w: %s", secret.Name, errIncompleteSecret, strings.Join(resource.MissingStoreKeys(m, secret), ", "))
		}
	}
	return nil
}

// recordSuccessor ties the successor's grant to its Pod and volume. For an in-memory member, the Pod's UID identifies the volume.
func (r *Reconciler) recordSuccessor(ctx context.Context, s *observe.State) error {
	pod := s.Recovery().SuccessorPod()
	grant := &v1alpha2.StartGrant{State: v1alpha2.GrantUsed, PodUID: string(pod.UID), VolumeUID: string(pod.UID)}
	if len(memberpod.PVCsOf(pod)) > 0 {
		grant.VolumeUID = string(s.Recovery().SuccessorPVC().UID)
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		intent.SuccessorOf(&v1alpha2.EtcdCluster{Status: *st}).Grant = grant // the result points into st
	})
}

// connectSuccessor annotates the successor's Pod with the address of the inspection Pod that sends the data.
func (r *Reconciler) connectSuccessor(ctx context.Context, s *observe.State, source string) error {
	pod := s.Recovery().SuccessorPod().DeepCopy()
	resource.SetSender(pod, s.Recovery().FindRecoverySource(source).Address)
	if err := kube.Patch(ctx, r.Client, s.Recovery().SuccessorPod(), pod); err != nil {
		return fmt.Errorf("annotate Pod %s: %w", pod.Name, err)
	}
	return nil
}

// createSuccessorMember creates the EtcdMember for the Pod of the successor. The member controller then adopts and labels the Pod, which
// lets etcd start.
func (r *Reconciler) createSuccessorMember(ctx context.Context, s *observe.State) error {
	given, _ := resource.SuccessorPlanOf(s.Recovery().SuccessorPod())
	m := s.Recovery().SuccessorMember()
	m.Spec = given.Member
	return r.createNew(ctx, m)
}

func (r *Reconciler) agentIntent() resource.AgentIntent {
	return resource.AgentIntent{OperatorImage: r.OperatorImage, PlatformUserIDs: r.PlatformUserIDs}
}

// createInspectionPod creates the Pod that inspects the data on a volume.
func (r *Reconciler) createInspectionPod(ctx context.Context, s *observe.State, observed model.Cluster, name string) error {
	if intent.ActiveRecovery(s.Cluster) != nil {
		if err := r.ensureTransferSecret(ctx, s.Cluster); err != nil {
			return err
		}
	}
	source := s.Recovery().FindRecoverySource(name)
	podName := resource.InspectionPodName(s.Cluster, name, source.InUse)
	in := r.agentIntent()
	in.SkipScan = !recovery.NeedsScan(observed.Recovery.Successor, source.DataSource)
	return r.createVolumeHelper(ctx, s, resource.InspectionPod(s.Cluster, podName, source.Restore, in))
}

// createSenderPod creates the Pod that sends the data on a volume to a speculative successor.
func (r *Reconciler) createSenderPod(ctx context.Context, s *observe.State, name string) error {
	if err := r.ensureTransferSecret(ctx, s.Cluster); err != nil {
		return err
	}
	from := s.Recovery().FindRecoverySource(name).Restore
	return r.createVolumeHelper(ctx, s, resource.SenderPod(s.Cluster, resource.SenderPodName(s.Cluster, name), from, r.agentIntent()))
}

// ensureTransferSecret creates the certificate for the transfer from inspection Pods to the successor. Its CA key is used once, and
// discarded.
func (r *Reconciler) ensureTransferSecret(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	const life = 100 * 365 * 24 * time.Hour
	secret := resource.TransferSecret(c)
	if err := r.Observer.APIReader.Get(ctx, client.ObjectKeyFromObject(secret), &corev1.Secret{}); !apierrors.IsNotFound(err) {
		return err
	}
	ca, err := pki.NewCA(pki.CARequest{Cluster: "transfer", Life: life, Now: r.Now(), Random: rand.Reader})
	if err != nil {
		return err
	}
	leaf, err := ca.Issue(pki.LeafRequest{
		DNSNames: []string{task.SenderHost}, Usages: pki.PeerUsages(), Life: life, Now: r.Now(), Random: rand.Reader,
	})
	if err != nil {
		return err
	}
	if secret.Data, err = leaf.Data(pki.NewBundle(ca.Certificate())); err != nil {
		return err
	}
	return r.createNew(ctx, secret)
}

// createVolumeHelper creates an inspection or cleanup Pod. If Kubernetes rejects it, it retries with the members' recorded configuration.
func (r *Reconciler) createVolumeHelper(ctx context.Context, s *observe.State, pod *corev1.Pod) error {
	recorded := resource.WithRecordedResources(s.Cluster, pod)
	differs := !equality.Semantic.DeepEqual(recorded, pod)
	err := r.createAtVolume(ctx, s, pod)
	if kube.IsRefusal(err) && differs {
		return r.createAtVolume(ctx, s, recorded)
	}
	return err
}

// createAtVolume creates a Pod. If its volume is in use, it gets the node and the SELinux level of the Pod that uses it.
func (r *Reconciler) createAtVolume(ctx context.Context, s *observe.State, pod *corev1.Pod) error {
	users := s.Recovery().VolumeUsers()
	resource.FollowVolume(pod, users)
	sharesLevel := resource.FollowSELinuxLevel(pod, users)
	return helperpod.Create(ctx, r.Client, pod, kube.KeepSELinuxLevel(sharesLevel))
}

// createNew creates an object that the observation did not find. If the name is taken nevertheless, that is an error.
func (r *Reconciler) createNew(ctx context.Context, o client.Object) error {
	if err := r.Client.Create(ctx, o); err != nil {
		return fmt.Errorf("create %s: %w", o.GetName(), err)
	}
	return nil
}

// deleteLeftover deletes a Pod or PVC of a recovery. A Pod that is already terminating is force-deleted.
func (r *Reconciler) deleteLeftover(ctx context.Context, o client.Object) error {
	options := []client.DeleteOption{client.Preconditions{UID: new(o.GetUID()), ResourceVersion: new(o.GetResourceVersion())}}
	options = append(options, client.GracePeriodSeconds(1))
	if o.GetDeletionTimestamp() != nil {
		options = append(options, client.GracePeriodSeconds(0))
	}
	if err := r.Client.Delete(ctx, o, options...); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete %s: %w", o.GetName(), err)
	}
	return nil
}

func (r *Reconciler) forgetData(ctx context.Context, s *observe.State, step model.ForgetData) error {
	pvc := s.FindPVC(step.Volume)
	isDeleted := func(d storage.UnusedData) bool { return d.Directory == step.Directory }
	return r.recordUnusedData(ctx, pvc, slices.DeleteFunc(storage.UnusedDataOf(pvc), isDeleted))
}

func (r *Reconciler) recordUnusedData(ctx context.Context, pvc *corev1.PersistentVolumeClaim, all []storage.UnusedData) error {
	changed := pvc.DeepCopy()
	storage.SetUnusedData(changed, all)
	if err := kube.Patch(ctx, r.Client, pvc, changed); err != nil {
		return fmt.Errorf("annotate volume %s: %w", pvc.Name, err)
	}
	return nil
}
