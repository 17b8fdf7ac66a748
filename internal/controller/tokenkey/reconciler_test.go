package tokenkey

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A Pod runs with a key whose Secrets are gone, and its EtcdMember was edited to name a Secret of others.
func TestLossAndRefusalAreReportedAndOtherSecretsStay(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "u"}
	c.Spec.Auth = &v1alpha2.AuthSpec{SignedTokens: &v1alpha2.SignedTokens{}}
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	pod := resource.Pod(m, resource.PodIntent{})
	pod.UID, m.Spec.SignedTokens.KeySecretName = "p", "theirs"
	theirs := &corev1.Secret{Namespace: "ns", Name: "theirs"}
	store, recorder := kubetest.NewClientBuilder().WithObjects(c, m, pod, theirs).Build(), events.NewFakeRecorder(100)
	writes := kubetest.Writes{FailAt: 2, Err: apierrors.NewForbidden(corev1.Resource("secrets"), "", errors.New("exceeded quota"))}
	r := &Reconciler{Client: writes.Client(store), APIReader: store, Recorder: recorder}
	for range 10 {
		if _, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(c)}); !apierrors.IsForbidden(err) {
			kubetest.Must(t, err)
		}
	}
	if len(writes.Log) != 4 || strings.Contains(strings.Join(writes.Log, " "), "theirs") {
		t.Errorf("got %q, want the mark, a refused key, the key and its copy", writes.Log)
	}
	close(recorder.Events)
	for _, want := range []string{"Warning TokenKeyLost", "Warning TokenKeyRefused", ""} {
		if got := <-recorder.Events; !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("got the Event %q, want %q", got, want)
		}
	}
}

// The cluster controller works with a spec that has the default version, and lacks an image that is not allowed.
func TestRecoveryAfterAFailedRolloutHasItsKey(t *testing.T) {
	stored := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "u"}
	stored.Spec.ImageRepository, stored.Spec.Auth = "own", &v1alpha2.AuthSpec{SignedTokens: &v1alpha2.SignedTokens{KeyVersion: 1}}
	stored.Status.Template = &v1alpha2.MemberTemplate{Version: "3.6.16", SignedTokens: &v1alpha2.SignedTokens{}}
	stored.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryChecking, Successor: &v1alpha2.RecoverySuccessor{Ordinal: 4}}
	observed := stored.DeepCopy()
	observed.Spec.Version, observed.Spec.ImageRepository = "3.6.16", ""
	for _, failed := range []*v1alpha2.EtcdCluster{observed, stored} {
		rollout := &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{Template: intent.TemplateHash(intent.Template(failed))}}
		stored.Status.Rollout, observed.Status.Rollout = rollout, rollout
		want := resource.SuccessorMember(observed, nil).Spec.SignedTokens.KeySecretName
		if got := neededKeys(stored, nil, nil); !slices.Contains(got, want) {
			t.Errorf("the recovery waits for %s, but only %v are created", want, got)
		}
	}
}
