package tokenkey

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A Pod runs with a key whose Secrets are gone, and its EtcdMember was edited to name a Secret of others.
func TestLossAndRefusalAreReportedAndOtherSecretsStay(t *testing.T) {
	c := &v1alpha2.EtcdCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo", UID: "u"}}
	c.Spec.Auth = &v1alpha2.AuthSpec{SignedTokens: &v1alpha2.SignedTokens{}}
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	pod := resource.Pod(m, resource.PodIntent{})
	pod.UID, m.Spec.SignedTokens.KeySecretName = "p", "theirs"
	theirs := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "theirs"}}
	store, recorder := kubetest.NewClientBuilder().WithObjects(c, m, pod, theirs).Build(), events.NewFakeRecorder(100)
	writes := kubetest.Writes{FailAt: 2, Err: apierrors.NewForbidden(corev1.Resource("secrets"), "", errors.New("exceeded quota"))}
	r := &Reconciler{Client: writes.Client(store), Live: store, Recorder: recorder}
	for range 10 {
		if _, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(c)}); !apierrors.IsForbidden(err) {
			kubetest.Must(t, err)
		}
	}
	if len(writes.Log) != 4 || strings.Contains(strings.Join(writes.Log, " "), "theirs") {
		t.Errorf("got %q, want the mark, a refused key, the key and its spare", writes.Log)
	}
	close(recorder.Events)
	for _, want := range []string{"Warning TokenKeyLost", "Warning TokenKeyRefused", ""} {
		if got := <-recorder.Events; !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("got the Event %q, want %q", got, want)
		}
	}
}
