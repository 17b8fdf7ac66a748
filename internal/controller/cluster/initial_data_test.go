package cluster

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// orphans is what --cascade=orphan leaves of a cluster, and a new cluster that is to start from its volume.
type orphans struct {
	cluster *v1alpha2.EtcdCluster
	member  *v1alpha2.EtcdMember
	pod     *corev1.Pod
	others  []client.Object

	startupCheck corev1.ContainerStateTerminated
}

func newOrphans() *orphans {
	old := etcdCluster(func(c *v1alpha2.EtcdCluster) { c.UID = "u0" })
	o := &orphans{cluster: etcdCluster(unchanged), member: resource.Member(old, resource.MemberIntent{Ordinal: 1})}
	o.member.Status = v1alpha2.EtcdMemberStatus{MemberID: "a1", IsVoter: true}
	o.pod = resource.Pod(o.member, resource.PodIntent{})
	o.others = []client.Object{resource.PVC(o.member), resource.ClientService(old)}
	o.others[0].GetAnnotations()[v1alpha2.AnnotationMemberID] = "a1"
	for _, object := range append(o.others, o.member) {
		object.SetOwnerReferences(nil)
	}
	from := &v1alpha2.RestoreSpec{Volumes: &[]string{resource.PVCNameOf(o.member)}}
	o.cluster.Annotations = map[string]string{v1alpha2.AnnotationStartWith: resource.InitialDataRequest(o.cluster, from, "")}
	return o
}

// run takes all steps, with readers that succeed at once. admit can change or refuse each request.
func (o *orphans) run(t *testing.T, admit func(kubetest.Request) error, more ...client.Object) client.Client {
	t.Helper()
	b := newTestReconciler(t, nil, append(append(more, o.cluster), o.others...))
	b.Observer.Cached = b.live
	report, err := task.Report{Succeeded: true, Member: &task.MemberData{Term: 2, Index: 9, Revision: 5}}.Encode()
	kubetest.Must(t, err)
	b.Client = kubetest.RefuseIf(b.live, func(r kubetest.Request) error {
		pod, isPod := r.Object.(*corev1.Pod)
		switch isNewPod := isPod && r.Verb == kubetest.Create; {
		case isNewPod && resource.IsInspectionPod(pod):
			finishPod(pod, corev1.ContainerStateTerminated{Message: string(report)})
		case isNewPod && resource.IsStartupCheck(pod):
			finishPod(pod, o.startupCheck)
		default:
			return admit(r)
		}
		return nil
	})
	for range 12 {
		_, _ = b.Reconcile(t.Context(), reconcile.Request{NamespacedName: demo}) // Ready has the error
	}
	kubetest.Must(t, b.live.Get(t.Context(), demo, o.cluster))
	return b.live
}

func finishPod(pod *corev1.Pod, exit corev1.ContainerStateTerminated) {
	pod.Status.Phase = corev1.PodSucceeded
	if exit.ExitCode != 0 {
		pod.Status.Phase = corev1.PodFailed
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: pod.Spec.Containers[0].Name}}
	pod.Status.ContainerStatuses[0].State.Terminated = &exit
}

func (o *orphans) expectMessage(t *testing.T, want string) {
	t.Helper()
	if ready := meta.FindStatusCondition(o.cluster.Status.Conditions, v1alpha2.ConditionReady); !strings.Contains(ready.Message, want) {
		t.Errorf("Ready says %q, want %q", ready.Message, want)
	}
}

func admitAll(kubetest.Request) error { return nil }

func refuseNew[T any](why string) func(kubetest.Request) error {
	return func(r kubetest.Request) error {
		if _, is := r.Object.(T); is && r.Verb == kubetest.Create {
			return kubetest.Forbidden("objects", why)
		}
		return nil
	}
}

func TestOrphanedMembersServeWhileTheNewClusterCannotStart(t *testing.T) {
	const podQuota = "exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1"
	same := func(*orphans) {}
	wantTLS := func(o *orphans) {
		o.cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{SecretRef: &corev1.LocalObjectReference{Name: "gone"}}}
	}
	wantAuth := func(o *orphans) {
		o.cluster.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "gone"}}
	}
	for name, tc := range map[string]struct {
		change   func(*orphans)
		admit    func(kubetest.Request) error
		obstacle string
	}{
		"nothing is in the way":       {same, admitAll, ""},
		"the old Pod makes room":      {same, refuseNew[*corev1.Pod](podQuota), ""},
		"a quota refuses the new PVC": {same, refuseNew[*corev1.PersistentVolumeClaim]("exceeded quota"), "exceeded quota"},
		"a policy refuses the Pod":    {same, refuseNew[*corev1.Pod]("unsigned image"), "unsigned image"},
		"a certificate is missing":    {wantTLS, admitAll, "TLSReady"},
		"root's Secret is missing":    {wantAuth, admitAll, "key password of Secret gone"},
		"etcd does not start":         {func(o *orphans) { o.startupCheck.ExitCode = 1 }, admitAll, "startup check"},
		"a Pod would stay":            {func(o *orphans) { o.pod.OwnerReferences = nil }, admitAll, "delete pod"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOrphans()
			tc.change(o)
			err := o.run(t, tc.admit, o.member, o.pod).Get(t.Context(), client.ObjectKeyFromObject(o.member), o.member)
			if isStopped := err != nil; isStopped != (tc.obstacle == "") {
				t.Errorf("the member is stopped: %t", isStopped)
			}
			o.expectMessage(t, tc.obstacle)
		})
	}
}

func TestNoMemberStartsIfTheCRDPrunesTheChosenData(t *testing.T) {
	for _, prunes := range []bool{false, true} {
		o := newOrphans()
		o.cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{PlaintextPeers: true}
		live := o.run(t, func(r kubetest.Request) error {
			if c, ok := r.Object.(*v1alpha2.EtcdCluster); ok && prunes {
				c.Status.FirstData = nil
			}
			return nil
		})
		var members v1alpha2.EtcdMemberList
		kubetest.Must(t, live.List(t.Context(), &members))
		switch {
		case len(members.Items) > 0 && members.Items[0].Spec.Restore == nil:
			t.Error("the first member starts empty")
		case prunes:
			o.expectMessage(t, "upgrade the CRDs")
		case len(members.Items) != 1:
			t.Errorf("there are %d members, want 1", len(members.Items))
		}
	}
}

func TestClusterBesideOrphansAsksAgainIfAToolRemovesTheChoice(t *testing.T) {
	o := newOrphans()
	o.cluster.Spec.Replicas = new(int32(0))
	live := o.run(t, admitAll)
	for _, object := range o.others {
		kubetest.Must(t, live.Get(t.Context(), client.ObjectKeyFromObject(object), object))
	}
	o.cluster.Annotations = nil
	o.cluster.Spec.Replicas = new(int32(3))
	o.run(t, admitAll)
	o.expectMessage(t, "--from volumes")
}
