package member

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestEachWayOfRejectingThePodIsReportedAsAFailureOfTheMember(t *testing.T) {
	for name, tc := range map[string]struct {
		err          error
		reason, says string
	}{
		"a quota": {forbidden("failed quota: q: must specify limits.cpu for: etcd"), v1alpha2.FailurePodRefused, "see spec.resources"},
		"a range of user IDs": {
			forbidden("runAsUser: Invalid value: 65532: must be in the ranges: [1000600000, 1000609999]"), v1alpha2.FailurePodRefused,
			"platformUserIDs=true",
		},
		"a webhook that denies with the HTTP status of a conflict": {
			&apierrors.StatusError{ErrStatus: metav1.Status{Code: 409, Message: `admission webhook "a.b" denied the request: no`}},
			v1alpha2.FailurePodRefused, "denied the request: no",
		},
		"a webhook that does not answer": {
			apierrors.NewInternalError(errors.New(`failed calling webhook "a.b": connection refused`)), v1alpha2.FailureWebhookUnavailable,
			"connection refused",
		},
	} {
		w := newWorld(t, nil)
		w.createPodErr = tc.err
		for range 5 { // a webhook that does not answer is an error, after which the operator tries again
			_, _ = w.reconcileOnce()
		}
		if f := w.member().Status.Failure; f == nil || f.Reason != tc.reason || !strings.Contains(f.Message, tc.says) {
			t.Errorf("%s: the failure is %+v", name, f)
		}
	}
}

// Only the launcher, which checks the volume before it starts etcd, can prove that a volume is empty: by its exit code together with
// its JSON report. The same text in etcd's log proves nothing.
func TestOnlyTheLauncherProvesThatAVolumeIsEmpty(t *testing.T) {
	const report = `{"reason":"DataLost","message":"gone","volume":"uid","empty":true}`
	for name, tc := range map[string]struct {
		end         corev1.ContainerState
		markedEmpty bool
	}{
		"the launcher found an empty volume":                    {exited(42, report), true},
		"the launcher found other files":                        {exited(42, strings.Replace(report, "true", "false", 1)), false},
		"the report of an older launcher lacks the field empty": {exited(42, dataLostOutput), false},
		"etcd has written the same text":                        {exited(1, report), false},
		"etcd logs that the member was already bootstrapped": {
			exited(1, `{"level":"fatal","msg":"x","error":"member 1 has already been bootstrapped"}`), false,
		},
	} {
		w := newWorld(t, nil)
		w.settle()
		volume := string(w.pvc().UID)
		tc.end.Terminated.Message = strings.Replace(tc.end.Terminated.Message, `"uid"`, `"`+volume+`"`, 1)
		edit(w, w.pod(), func(p *corev1.Pod) { p.Status = status(tc.end, noState, 1) })
		w.settle()
		edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
			m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: "DataLost", KeepVolume: true, Confirmed: true}
		})
		w.settle()
		pvc := w.pvc()
		if pvc.Labels[v1alpha2.LabelSetAside] != "DataLost" {
			t.Fatalf("%s: the volume was not set aside: %v", name, pvc.Labels)
		}
		if got := pvc.Annotations[v1alpha2.AnnotationEmpty] == "true"; got != tc.markedEmpty {
			t.Errorf("%s: marked as empty %t", name, got)
		}
	}
}

// Annotations of the user reach the volume, but cannot set or overwrite those of the operator.
func TestAddedAnnotationsReachTheVolume(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	memberUID := w.pvc().Annotations[v1alpha2.AnnotationMemberUID]
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{Annotations: map[string]string{
			"prune": "no", v1alpha2.AnnotationMemberUID: "stolen", v1alpha2.AnnotationMemberID: "1",
		}}
	})
	w.settle()
	got := w.pvc().Annotations
	if _, hasID := got[v1alpha2.AnnotationMemberID]; got["prune"] != "no" || got[v1alpha2.AnnotationMemberUID] != memberUID || hasID {
		t.Errorf("the volume has the annotations %v", got)
	}
}

// refuseChanges makes the API server refuse all changes of existing Pods and volumes, as a policy would.
func (w *world) refuseChanges() {
	w.r.Client = kubetest.Refuse[any](w.api, kubetest.Patch, forbidden("the object may not be changed"))
}

func (w *world) readyMessage() string {
	return meta.FindStatusCondition(w.member().Status.Conditions, v1alpha2.ConditionReady).Message
}

// TestAMemberRunsWithWrongLabels has a volume that lacks a label, and a policy that forbids the correction. The member must still get
// a new Pod after it loses the old one.
func TestAMemberRunsWithWrongLabels(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.pvc(), func(c *corev1.PersistentVolumeClaim) { delete(c.Labels, v1alpha2.LabelMember) })
	w.removeObject(w.pod())
	w.refuseChanges()
	w.wantWrites([]string{"create a", "status"})
	if message := w.readyMessage(); !strings.Contains(message, "may not be changed") || w.failure() != "" {
		t.Errorf("the failure is %q, the message %q", w.failure(), message)
	}
	if result, err := w.reconcileOnce(); err != nil || result.RequeueAfter != labelRetry {
		t.Errorf("the next attempt is after %s: %v", result.RequeueAfter, err)
	}
	w.r.Client = w.api
	w.wantWrites([]string{"patch data-a", "patch a", "status"})
	if message := w.readyMessage(); strings.Contains(message, "refuses") {
		t.Errorf("the message is still %q", message)
	}
}

func TestAMemberRestartsAlthoughItsLabelsCannotBeCorrected(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) { m.Status.IsVoter = true; m.Spec.Start++ })
	w.refuseChanges()
	if wrote := w.settle(); len(wrote) == 0 || wrote[0] != "evict a" {
		t.Errorf("wrote %v", wrote)
	}
}
