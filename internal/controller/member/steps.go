package member

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// applyStep makes the write of one step, and records an Event for objects that it creates or deletes.
//
//nolint:cyclop // one case for each step
func (r *Reconciler) applyStep(ctx context.Context, s *memberState, next provision.Decision) error {
	m := s.member
	switch next.Step {
	case provision.Nothing:
		return nil
	case provision.CreateVolume:
		return s.recordRejection(r.createObject(ctx, m, resource.PVC(m), next))
	case provision.CreatePod:
		return r.createPod(ctx, s, memberpod.GrantNone, next)
	case provision.CreateGrantedPod:
		return r.createPod(ctx, s, memberpod.GrantEmpty, next)
	case provision.UseGrant:
		return r.recordGrant(ctx, m, v1alpha2.StartGrant{
			State: v1alpha2.GrantUsed, PodUID: string(s.pod.UID), VolumeUID: string(s.volumeUID()),
		})
	case provision.ReopenGrant:
		return r.recordGrant(ctx, m, v1alpha2.StartGrant{State: v1alpha2.GrantOpen})
	case provision.DeletePod:
		return r.deletePod(ctx, s, next)
	case provision.RestartPod:
		return r.restartPod(ctx, s, next)
	case provision.AbandonPod:
		return r.deleteLostPod(ctx, s, next)
	case provision.ForceDeletePod:
		return r.deleteObject(ctx, s.member, s.pod, next, client.GracePeriodSeconds(0))
	case provision.DeleteVolume:
		return r.deleteObject(ctx, s.member, s.pvc, next)
	case provision.ExpandVolume:
		return r.expandVolume(ctx, s)
	case provision.ModifyVolume:
		return r.modifyVolume(ctx, s)
	case provision.ReleasePod:
		return r.patchObject(ctx, s.pod, func(o client.Object) {
			memberpod.RemoveGate(o.(*corev1.Pod))
			identity.RecordUID(o, o.GetUID())
		})
	case provision.AdoptPod:
		return r.patchObject(ctx, s.pod, func(o client.Object) { resource.AdoptPod(s.member, o) })
	case provision.LabelPod:
		wanted := s.refreshedPod()
		return r.patchObject(ctx, s.pod, func(o client.Object) { resource.RefreshPod(wanted, o) })
	case provision.SetImage:
		return r.setImage(ctx, s)
	case provision.TakeOverVolume:
		return r.patchObject(ctx, s.pvc, func(o client.Object) { resource.ReassignPVC(s.member, o.(*corev1.PersistentVolumeClaim)) })
	case provision.SetVolumeAside:
		return r.setVolumeAside(ctx, s)
	case provision.LabelVolume:
		return r.labelVolume(ctx, s)
	}
	return fmt.Errorf("unknown step %s", next.Step)
}

func (r *Reconciler) labelVolume(ctx context.Context, s *memberState) error {
	return r.patchObject(ctx, s.pvc, func(o client.Object) { resource.RecordMemberOnPVC(s.member, o.(*corev1.PersistentVolumeClaim)) })
}

func (r *Reconciler) setVolumeAside(ctx context.Context, s *memberState) error {
	reason := s.member.Spec.Removal.Reason
	if !s.keepsVolume() { // it stays only because the quorum is lost, and has to expire
		reason = reasons.Orphaned
	}
	return r.patchObject(ctx, s.pvc, func(o client.Object) {
		storage.SetAside(o, reason, r.Now())
		o.GetAnnotations()[v1alpha2.AnnotationClusterToken] = s.member.Spec.ClusterToken
		if f := s.member.Status.Failure; f != nil && f.EmptyVolumeUID == string(o.GetUID()) && !storage.HasPreviousData(o) {
			storage.MarkEmpty(o)
		}
	})
}

func (r *Reconciler) podIntent(s *memberState, grant memberpod.Grant) resource.PodIntent {
	return resource.PodIntent{
		OperatorImage:       r.OperatorImage,
		EtcdRepository:      r.EtcdRepository,
		EtcdImages:          r.etcdImages(s),
		PlatformUserIDs:     r.PlatformUserIDs,
		ShutdownDelay:       r.ShutdownDelay,
		Proxy:               r.Proxy,
		VolumeUID:           s.volumeUID(),
		Grant:               grant,
		Certificates:        strings.Join(s.serials, ","),
		StoreSecretVersions: strings.Join(s.credentialVersions, ","),
		MayFormCluster:      s.cluster.Status.ClusterID == "",
		MayServe:            s.mayServe(),
		ReplacesRoot:        s.replacesRoot(),
		Peers:               s.peers,
	}
}

func (r *Reconciler) createObject(ctx context.Context, m *v1alpha2.EtcdMember, o client.Object, decision provision.Decision) error {
	if err := r.Client.Create(ctx, o); err != nil {
		return fmt.Errorf("create %s %s: %w", kindOf(o), o.GetName(), err)
	}
	r.recordEvent(m, o, "Created", decision)
	return nil
}

func (r *Reconciler) createPod(ctx context.Context, s *memberState, grant memberpod.Grant, decision provision.Decision) error {
	pod := r.nextPod(s, grant)
	pod = resource.FitSnapshot(s.member, pod, kube.PodDryRun(ctx, r.Client))
	if r.readLastNode(ctx, s).IsPreferred() {
		preferring := pod.DeepCopy()
		resource.PreferNode(preferring, s.member.Status.NodeName)
		if err := r.createObject(ctx, s.member, preferring, decision); !kube.IsRefusal(err) { // a policy may forbid Pods to name nodes
			return s.recordRejection(err)
		}
	}
	return s.recordRejection(r.createObject(ctx, s.member, pod, decision))
}

// recordRejection turns a rejection by Kubernetes into a failure of the member, and returns other errors.
func (s *memberState) recordRejection(err error) error {
	if kube.IsRefusal(err) {
		s.podRefusal = kube.Message(err) + resource.RefusalHint(kube.Message(err))
		return nil
	}
	s.recordMissingWebhook(err)
	return err
}

// recordMissingWebhook records a failure of the member if err says that an admission webhook is unavailable. Callers still return the
// error, so that the request is retried: the webhook may recover.
func (s *memberState) recordMissingWebhook(err error) {
	if kube.IsWebhookDown(err) {
		s.webhookProblem = kube.Message(err)
	}
}

// recordRefusedLabels reports whether err means that Kubernetes refuses to correct labels, and records the refusal. The planner then
// treats the labels as correct for the rest of this reconcile.
func (s *memberState) recordRefusedLabels(step provision.Step, err error) bool {
	if (step != provision.LabelPod && step != provision.LabelVolume) || !kube.IsBlocked(err) {
		return false
	}
	if s.labelsRefused == nil {
		s.labelsRefused = map[provision.Step]string{}
	}
	s.labelsRefused[step] = err.Error()
	return true
}

// deleteObject deletes exactly the observed object, and only if it has not changed since.
func (r *Reconciler) deleteObject(
	ctx context.Context, m *v1alpha2.EtcdMember, o client.Object, decision provision.Decision, options ...client.DeleteOption,
) error {
	same := client.Preconditions{UID: new(o.GetUID()), ResourceVersion: new(o.GetResourceVersion())}
	isRemoved := m.Spec.Removal != nil && m.Spec.Removal.Confirmed
	if _, isPod := o.(*corev1.Pod); isPod && (isRemoved || m.Spec.Dormant) {
		same.ResourceVersion = nil // its status does not matter, and in a crash loop it may change faster than a busy operator acts
	}
	options = append(options, same)
	if err := r.Client.Delete(ctx, o, options...); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete %s %s: %w", kindOf(o), o.GetName(), err)
	}
	r.recordEvent(m, o, "Deleted", decision)
	return nil
}

func (r *Reconciler) recordEvent(m *v1alpha2.EtcdMember, o client.Object, action string, decision provision.Decision) {
	byAction := map[string]string{"Created": reasons.PodCreated, "Deleted": reasons.PodDeleted}
	if _, isPVC := o.(*corev1.PersistentVolumeClaim); isPVC {
		byAction = map[string]string{"Created": reasons.PersistentVolumeClaimCreated, "Deleted": reasons.PersistentVolumeClaimDeleted}
	}
	r.Recorder.Eventf(m, o, corev1.EventTypeNormal, byAction[action], string(decision.Step),
		"%s %s %s: %s", action, kindOf(o), o.GetName(), decision.Message)
}

// patchObject changes the observed object. It fails with a conflict if the object has changed since.
func (r *Reconciler) patchObject(ctx context.Context, original client.Object, change func(client.Object)) error {
	changed := original.DeepCopyObject().(client.Object)
	change(changed)
	if err := kube.Patch(ctx, r.Client, original, changed); err != nil {
		return fmt.Errorf("patch %s %s: %w", kindOf(original), original.GetName(), err)
	}
	return nil
}

// recordGrant writes the state of the grant, which is the member's single permission to start etcd on an empty volume.
func (r *Reconciler) recordGrant(ctx context.Context, m *v1alpha2.EtcdMember, grant v1alpha2.StartGrant) error {
	changed := m.DeepCopy()
	changed.Status.Grant = &grant
	return kube.PatchStatus(ctx, r.Client, m, changed)
}

func kindOf(o metav1.Object) string {
	switch o.(type) {
	case *corev1.Pod:
		return "Pod"
	case *corev1.Secret:
		return "Secret"
	case *corev1.ConfigMap:
		return "ConfigMap"
	default:
		return "PersistentVolumeClaim"
	}
}
