package cluster

import (
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Users with the role edit can write Pods and PVCs, but no EtcdMember and no status.

// neighborService ends the host of a URL early.
const neighborService = "main.bank.svc:2379/#"

type dialRecorder struct{ targets sync.Map }

func (d *dialRecorder) Dial(t etcd.Target) (etcd.Client, error) {
	d.targets.Store(t.Endpoint, t.Pod)
	return nil, errors.New("not connected")
}

func TestAnEditedPVCLeadsToNoOtherNamespace(t *testing.T) {
	for name, service := range map[string]string{"main-0": neighborService, "main-0.main.bank": "svc"} {
		c := etcdCluster(func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID, c.Status.ClusterToken = "c1", "token" })
		m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
		m.Name, m.Labels[v1alpha2.LabelMember] = name, name
		pvc := resource.PVC(m)
		pvc.UID, pvc.Annotations[v1alpha2.AnnotationUID], pvc.Annotations[v1alpha2.AnnotationMemberID] = "v1", "v1", "a1"
		pvc.Annotations[v1alpha2.AnnotationDataDirectory], pvc.Annotations[v1alpha2.AnnotationHeadlessService] = "data", service
		pod := &corev1.Pod{Namespace: c.Namespace, Name: name}
		pod.Labels, pod.OwnerReferences = m.Labels, m.OwnerReferences
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{
			{Name: memberpod.EtcdContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		}
		r, dialer, dialed := newTestReconciler(t, nil, []client.Object{c, pvc, pod}), &dialRecorder{}, false
		r.Observer.Cached, r.Observer.Dialer = r.live, dialer
		for range 10 {
			r.reconcileOnce(t)
		}
		for url, pod := range dialer.targets.Range {
			if dialed = true; strings.Contains(url.(string), "bank") || pod != (etcd.Pod{Namespace: c.Namespace, Name: name}) {
				t.Errorf("the operator dials %s at the Pod %v", url, pod)
			}
		}
		if isName := name == "main-0"; dialed != isName {
			t.Errorf("%s: dialed is %t", name, dialed)
		}
	}
}

func TestAnEditedPodDoesNotChooseTheSuccessor(t *testing.T) {
	for name, edit := range map[string]func(*v1alpha2.EtcdMemberSpec){
		"nothing":  func(*v1alpha2.EtcdMemberSpec) {},
		"Service":  func(s *v1alpha2.EtcdMemberSpec) { s.HeadlessService = neighborService },
		"cluster":  func(s *v1alpha2.EtcdMemberSpec) { s.ClusterName = neighborService },
		"peers":    func(s *v1alpha2.EtcdMemberSpec) { s.InitialCluster += ",a=http://main-0.main.bank.svc:2380" },
		"volume":   func(s *v1alpha2.EtcdMemberSpec) { s.ClaimName = "other" },
		"image":    func(s *v1alpha2.EtcdMemberSpec) { s.Version += "-other" },
		"quantity": func(s *v1alpha2.EtcdMemberSpec) { s.Storage.Size = *quantity(123457) },
	} {
		c := etcdCluster(func(c *v1alpha2.EtcdCluster) {
			c.Status.Recovery = &v1alpha2.RecoveryStatus{
				Phase: v1alpha2.RecoveryStopping, Successor: &v1alpha2.RecoverySuccessor{Ordinal: 4, Since: metav1.NewTime(noon)},
			}
		})
		r := newTestReconciler(t, nil, []client.Object{c})
		look := func() (*observe.State, model.Cluster) {
			s, seen, err := r.Observer.ObserveLive(t.Context(), demo)
			kubetest.Must(t, err)
			source := model.DataSource{Name: "data-a", Kind: model.OnVolume}
			s.Recovery().Sources = []*observe.RecoverySource{{DataSource: source, Restore: resource.RestoreMemberData("data-a", "data")}}
			return s, seen
		}
		for _, step := range []model.Step{model.CreateSuccessorVolume{}, model.CreateSuccessorPod{Source: "data-a"}} {
			s, _ := look()
			kubetest.Must(t, r.applyStep(t.Context(), s, model.Cluster{}, step))
		}
		s, _ := look()
		pod := s.Recovery().SuccessorPod().DeepCopy()
		given, _ := resource.SuccessorPlanOf(pod)
		edit(&given.Member)
		text, _ := json.Marshal(given)
		pod.Annotations[v1alpha2.AnnotationSuccessor] = strings.Replace(string(text), `"123457"`, `"1e-999999999"`, 1)
		kubetest.Must(t, r.live.Update(t.Context(), pod))
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{
			{Name: memberpod.EtcdContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		}
		kubetest.Must(t, r.live.Status().Update(t.Context(), pod))
		if _, seen := look(); seen.Recovery.Successor.Outdated != (name != "nothing") {
			t.Errorf("%s: %+v", name, seen.Recovery.Successor)
		}
	}
}

func TestAnEditedOrdinalDoesNotUseUpTheNumbers(t *testing.T) {
	for text, want := range map[string]int64{"31536000": 31536000, "9223372036854775807": 0} {
		pod := &corev1.Pod{Labels: map[string]string{v1alpha2.LabelOrdinal: text}}
		if got := observe.Ordinal(pod); got != want {
			t.Errorf("%s: %d", text, got)
		}
	}
}
