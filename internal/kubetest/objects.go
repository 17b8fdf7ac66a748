package kubetest

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Find returns the object of type T with this key, or nil if it does not exist.
func Find[T any](t testing.TB, from client.Reader, key client.ObjectKey) *T {
	t.Helper()
	o := new(T)
	if err := from.Get(t.Context(), key, any(o).(client.Object)); err != nil {
		Must(t, client.IgnoreNotFound(err))
		return nil
	}
	return o
}

// MustGet returns the object of type T with this key, which must exist.
func MustGet[T any](t testing.TB, from client.Reader, key client.ObjectKey) *T {
	t.Helper()
	o := new(T)
	Must(t, from.Get(t.Context(), key, any(o).(client.Object)))
	return o
}

// MustCreate creates the objects.
func MustCreate(t testing.TB, c client.Writer, objects ...client.Object) {
	t.Helper()
	for _, o := range objects {
		Must(t, c.Create(t.Context(), o))
	}
}

// UpdateWithStatus writes an object, and its status subresource if it has one.
func UpdateWithStatus(t testing.TB, c client.Client, o client.Object) {
	t.Helper()
	withStatus := o.DeepCopyObject().(client.Object) // Update resets the status of o
	Must(t, c.Update(t.Context(), o))
	withStatus.SetResourceVersion(o.GetResourceVersion())
	Must(t, client.IgnoreNotFound(c.Status().Update(t.Context(), withStatus)))
}

// RunningVoter returns the objects of a voter whose etcd container is running.
func RunningVoter(c *v1alpha2.EtcdCluster, name, id, peerURL string) (*v1alpha2.EtcdMember, *corev1.PersistentVolumeClaim, *corev1.Pod) {
	volume := "volume-of-" + name
	named := func(object string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: c.Namespace, Name: object, UID: types.UID(volume), Labels: map[string]string{
			v1alpha2.LabelCluster: c.Name, v1alpha2.LabelClusterUID: string(c.UID), v1alpha2.LabelMember: name,
		}}
	}
	member := &v1alpha2.EtcdMember{
		ObjectMeta: named(name),
		Spec:       v1alpha2.EtcdMemberSpec{ClusterName: c.Name, PeerURL: peerURL, InitialCluster: name + "=" + peerURL},
		Status:     v1alpha2.EtcdMemberStatus{MemberID: id, IsVoter: true},
	}
	member.Status.Incarnation = &v1alpha2.MemberIncarnation{MemberID: id, VolumeUID: volume}
	pod := &corev1.Pod{ObjectMeta: named(name), Status: corev1.PodStatus{
		Phase:             corev1.PodRunning,
		ContainerStatuses: []corev1.ContainerStatus{{Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}},
	}}
	return member, &corev1.PersistentVolumeClaim{ObjectMeta: named("data-" + name)}, pod
}

// ExpectCondition checks the status and the reason of a condition, and that its message contains all parts.
func ExpectCondition(t testing.TB, all []metav1.Condition, kind string, isTrue bool, reason string, parts ...string) {
	t.Helper()
	c := meta.FindStatusCondition(all, kind)
	if c == nil || (c.Status == metav1.ConditionTrue) != isTrue || c.Reason != reason {
		t.Fatalf("%s is %+v, want %t with the reason %s", kind, c, isTrue, reason)
	}
	for _, part := range parts {
		if !strings.Contains(c.Message, part) {
			t.Errorf("the message of %s is %q, want it to contain %q", kind, c.Message, part)
		}
	}
}

// TakeEvents returns the Events since the last call.
func TakeEvents(recorder *events.FakeRecorder) (texts []string) {
	for len(recorder.Events) > 0 {
		texts = append(texts, <-recorder.Events)
	}
	return texts
}
