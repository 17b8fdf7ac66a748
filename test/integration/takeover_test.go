package integration_test

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// inheritedObjects are the objects of a cluster with one member, as version 0.5 of the operator leaves them.
type inheritedObjects struct {
	cluster *v1alpha2.EtcdCluster
	member  *unstructured.Unstructured
	pod     *corev1.Pod
	claim   *corev1.PersistentVolumeClaim
	service *corev1.Service
}

const inheritedMember = "old-5r2pq"

func createInheritedCluster(t *testing.T) inheritedObjects {
	t.Helper()
	ns := newNamespace(t)
	c := &v1alpha2.EtcdCluster{
		Namespace: ns, Name: "old",
		Spec: v1alpha2.EtcdClusterSpec{Replicas: ptr.To[int32](1), Version: "3.6.16"},
	}
	c.Spec.ImageRepository = "localhost/etcd"
	create(t, c)
	c.Status = v1alpha2.EtcdClusterStatus{ClusterID: "0d57393e3411e95d", ClusterToken: ns + "-old-" + string(c.UID), ReadyMembers: 1}
	if err := kube.Status().Update(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	labels := map[string]string{"app.kubernetes.io/managed-by": "etcd-operator", v1alpha2.LabelCluster: c.Name}
	ownedBy := func(o client.Object, kind string) []metav1.OwnerReference {
		return []metav1.OwnerReference{*metav1.NewControllerRef(o, v1alpha2.GroupVersion.WithKind(kind))}
	}
	m := object(t, "EtcdMember", ns, inheritedMember, `{clusterName: old, version: 3.6.16, bootstrap: true, storage: {size: 1Gi, medium: ""},
		imageRepository: localhost/etcd, extraArgs: {log-level: dpanic},
		initialCluster: "old-5r2pq=http://old-5r2pq.old.`+ns+`.svc:2380", clusterToken: `+c.Status.ClusterToken+`}`)
	m.SetLabels(labels)
	m.SetOwnerReferences(ownedBy(c, "EtcdCluster"))
	m.SetFinalizers([]string{"etcd-operator.cozystack.io/member-cleanup"})
	createUnchecked(t, m)
	m.Object["status"] = map[string]any{"memberID": "07f877606c07a7e3", "isVoter": true, "podName": inheritedMember, "replicas": int64(1)}
	if err := kube.Status().Update(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	about := func(name, kind string, owner client.Object) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: ns, Name: name, Labels: labels, OwnerReferences: ownedBy(owner, kind)}
	}
	claim := newPVC(ns, "data-"+inheritedMember)
	claim.ObjectMeta = about(claim.Name, "EtcdMember", m)
	objects := inheritedObjects{
		cluster: c, member: m, claim: claim,
		pod: &corev1.Pod{
			ObjectMeta: about(inheritedMember, "EtcdMember", m),
			Spec: corev1.PodSpec{Containers: []corev1.Container{{
				Name: "etcd", Image: "localhost/etcd:v3.6.16",
				Command: []string{"etcd", "--name=" + inheritedMember, "--data-dir=/var/lib/etcd", "--log-level=dpanic"}, // invalid as an option
			}}},
		},
		service: &corev1.Service{
			ObjectMeta: about(c.Name, "EtcdCluster", c),
			Spec:       corev1.ServiceSpec{ClusterIP: "None", Selector: labels, Ports: []corev1.ServicePort{{Port: 2379}}},
		},
	}
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: about(c.Name, "EtcdCluster", c), Spec: policyv1.PodDisruptionBudgetSpec{
		MinAvailable: new(intstr.FromInt32(1)), Selector: &metav1.LabelSelector{MatchLabels: labels},
	}}
	for _, o := range []client.Object{claim, objects.pod, objects.service, budget} {
		create(t, o)
	}
	return objects
}

// checkTakeOver requires that the operator takes over a cluster of version 0.5 without restarting its Pod. No etcd runs here, so the
// Kubernetes objects alone must be enough. Afterwards the cluster can be deleted.
func checkTakeOver(t *testing.T, old inheritedObjects) {
	t.Helper()
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(patience)
	key := client.ObjectKeyFromObject
	c := old.cluster
	g.Eventually(func(g Gomega) {
		g.Expect(kube.Get(t.Context(), key(c), c)).To(Succeed())
		g.Expect(c.Status.TakeOver).To(HaveValue(HaveField("Phase", v1alpha2.TakeOverComplete)))
	}).Should(Succeed())

	m := &v1alpha2.EtcdMember{}
	g.Expect(kube.Get(t.Context(), key(old.member), m)).To(Succeed())
	g.Expect(m.UID).To(Equal(old.member.GetUID()))
	g.Expect(m.Spec.PeerURL).To(Equal("http://old-5r2pq.old." + c.Namespace + ".svc:2380"))
	g.Expect(m.Spec.DataDirectory).To(Equal("."))
	g.Expect(c.Status.TakeOver.Customization).To(Equal(c.Spec.Customization), "the image is not recorded")
	g.Expect(m.Spec.Customization).To(Equal(c.Spec.Customization), "the member has lost its image")
	g.Expect(m.Status.Incarnation).To(HaveValue(Equal(v1alpha2.MemberIncarnation{
		MemberID: "7f877606c07a7e3", VolumeUID: string(old.claim.UID),
	})))
	pod, claim := &corev1.Pod{}, &corev1.PersistentVolumeClaim{}
	g.Expect(kube.Get(t.Context(), key(old.pod), pod)).To(Succeed())
	g.Expect(pod.UID).To(Equal(old.pod.UID), "the Pod was created again")
	g.Expect(pod.Labels).To(HaveKeyWithValue(v1alpha2.LabelClusterUID, string(c.UID)))
	g.Eventually(func(g Gomega) {
		g.Expect(kube.Get(t.Context(), key(old.claim), claim)).To(Succeed())
		g.Expect(claim.OwnerReferences).To(BeEmpty(), "the volume would be deleted with the cluster")
	}).Should(Succeed())
	g.Eventually(func(g Gomega) {
		service := &corev1.Service{}
		g.Expect(kube.Get(t.Context(), key(old.service), service)).To(Succeed())
		g.Expect(service.UID).To(Equal(old.service.UID))
		for label, value := range service.Spec.Selector {
			g.Expect(pod.Labels).To(HaveKeyWithValue(label, value), "the Service selects no Pod")
		}
		g.Expect(service.Spec.Selector).To(HaveKey(v1alpha2.LabelClusterUID))
	}).Should(Succeed())

	g.Expect(kube.Delete(t.Context(), c)).To(Succeed())
	before := m.DeepCopy()
	metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationAllowDeletion, "true") // no garbage collector runs in this test
	g.Expect(kube.Patch(t.Context(), m, client.MergeFrom(before))).To(Succeed())
	g.Expect(kube.Delete(t.Context(), m)).To(Succeed())
	g.Eventually(func() error { return kube.Get(t.Context(), key(m), m) }).
		Should(Satisfy(apierrors.IsNotFound), "the cluster was deleted, but its member was not")
}
