package observe

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestMissingKindIsNotReportedAsMissingCluster(t *testing.T) {
	cluster := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c"}
	reader := kubetest.NewClientBuilder().WithObjects(cluster).WithInterceptorFuncs(interceptor.Funcs{
		List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
			return apierrors.NewNotFound(schema.GroupResource{Resource: "etcdmembers"}, "")
		},
	}).Build()
	o := &Observer{Cached: reader, APIReader: reader, Now: time.Now}
	if _, _, err := o.Observe(t.Context(), client.ObjectKeyFromObject(cluster)); err == nil || apierrors.IsNotFound(err) {
		t.Errorf("got %v", err)
	}
	if _, _, err := o.Observe(t.Context(), client.ObjectKey{Namespace: "n", Name: "other"}); !apierrors.IsNotFound(err) {
		t.Errorf("a missing cluster: got %v", err)
	}
}

// The cache and the API server may list volumes in different orders, but both observations must lead to the same decision. Orphans are
// volumes without an EtcdMember; volumes that are set aside have a label with the reason.
func TestVolumesAreSortedByName(t *testing.T) {
	cluster := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c", UID: "u"}
	objects := []client.Object{cluster}
	for _, name := range []string{"data-a", "data-b", "data-c"} {
		for _, reason := range []string{"", "DataLost"} {
			pvc := &corev1.PersistentVolumeClaim{Namespace: "n", Name: name + reason, Labels: identity.Labels(cluster.Name, cluster.UID, "member")}
			pvc.Labels[v1alpha2.LabelMember] = strings.TrimPrefix(pvc.Name, "data-")
			if reason != "" {
				pvc.Labels[v1alpha2.LabelSetAside] = reason
			}
			objects = append(objects, pvc)
		}
	}
	reader := kubetest.NewClientBuilder().WithObjects(objects...).WithInterceptorFuncs(interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			err := c.List(ctx, list, options...)
			if pvcs, ok := list.(*corev1.PersistentVolumeClaimList); ok {
				slices.Reverse(pvcs.Items)
			}
			return err
		},
	}).Build()
	s, err := readCluster(t.Context(), reader, reader, client.ObjectKeyFromObject(cluster))
	if err != nil {
		t.Fatal(err)
	}
	for list, pvcs := range map[string][]*corev1.PersistentVolumeClaim{"orphans": s.Orphans, "set aside": s.SetAside} {
		if len(pvcs) != 3 || !slices.IsSortedFunc(pvcs, func(a, b *corev1.PersistentVolumeClaim) int { return cmp.Compare(a.Name, b.Name) }) {
			t.Errorf("%s: got %d claims, want 3 sorted by name", list, len(pvcs))
		}
	}
}

// A person may clone a volume to look at its data, and keep its labels. The operator must neither delete the clone nor use it.
// Only a volume named "data-" and the name of its member counts, so all volumes here except data-c-1 are clones.
func TestClonesOfVolumesAreLeftAlone(t *testing.T) {
	metadata := func(name, member string) metav1.ObjectMeta {
		labels := identity.Labels("c", "u", "member")
		labels[v1alpha2.LabelMember] = member
		return metav1.ObjectMeta{Namespace: "n", Name: name, UID: types.UID(name), Labels: labels}
	}
	pvc := func(name, member, aside string) *corev1.PersistentVolumeClaim {
		c := &corev1.PersistentVolumeClaim{ObjectMeta: metadata(name, member)}
		if aside != "" {
			c.Labels[v1alpha2.LabelSetAside] = aside
		}
		return c
	}
	cluster := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c", UID: "u"}
	m := &v1alpha2.EtcdMember{ObjectMeta: metadata("c-1", "c-1"), Spec: v1alpha2.EtcdMemberSpec{PeerURL: "http://c-1"}}
	m.OwnerReferences = []metav1.OwnerReference{{Kind: "EtcdCluster", Name: "c", UID: "u", Controller: new(true)}}
	reader := kubetest.NewClient(
		cluster, m, pvc("clone", "c-1", ""), pvc("data-c-1", "c-1", ""), pvc("of-a-voter", "c-1", ""),
		pvc("of-an-orphan", "c-2", ""), pvc("of-one-set-aside", "c-3", "DataLost"),
	)
	s, err := readCluster(t.Context(), reader, reader, client.ObjectKeyFromObject(cluster))
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Members) != 1 || s.Members[0].PVC == nil || s.Members[0].PVC.Name != "data-c-1" {
		t.Errorf("the member has another volume than its own: %+v", s.Members)
	}
	if len(s.Orphans)+len(s.SetAside) > 0 {
		t.Errorf("clones count as volumes without a member: %v, %v", s.Orphans, s.SetAside)
	}
}

// Only a change of the minor version depends on a recent snapshot. The member runs 3.6.16.
// A spec without a version keeps the recorded one, so it does not count as a change of the minor version.
func TestSnapshotsAreNotListedUnlessTheMinorVersionChanges(t *testing.T) {
	for name, tc := range map[string]struct {
		asked, recorded string // spec.version and status.wantedVersion
		read            bool   // the EtcdSnapshots are listed
	}{
		"the spec names the members' version": {"3.6.16", "3.6.16", false},
		"the spec names no version":           {"", "3.6.16", false},
		"the spec names the next minor":       {"3.7.4", "3.6.16", true},
	} {
		t.Run(name, func(t *testing.T) {
			c := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c", UID: "u"}
			c.Spec.Version, c.Status.WantedVersion = tc.asked, tc.recorded
			m := &v1alpha2.EtcdMember{Namespace: "n", Name: "c-1", Labels: identity.Labels(c.Name, c.UID, "member")}
			m.OwnerReferences = []metav1.OwnerReference{{Kind: "EtcdCluster", Name: c.Name, UID: c.UID, Controller: new(true)}}
			m.Spec.Version = "3.6.16"
			read := false
			reader := kubetest.NewClientBuilder().WithObjects(c, m).WithInterceptorFuncs(interceptor.Funcs{
				List: func(ctx context.Context, api client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
					if _, ok := list.(*v1alpha2.EtcdSnapshotList); ok {
						read = true
					}
					return api.List(ctx, list, options...)
				},
			}).Build()
			if _, err := readCluster(t.Context(), reader, reader, client.ObjectKeyFromObject(c)); err != nil {
				t.Fatal(err)
			}
			if read != tc.read {
				t.Errorf("snapshots were read: %t, want %t", read, tc.read)
			}
		})
	}
}

// A startup check is a Pod, named CLUSTER-rehearsal, that tries new settings. It must count neither as a member's Pod nor as a leftover.
func TestOnlyTheClustersOwnStartupCheckIsRead(t *testing.T) {
	named := func(name string) *v1alpha2.EtcdCluster {
		return &v1alpha2.EtcdCluster{Namespace: "n", Name: name, UID: types.UID("uid of " + name)}
	}
	one, other := named("one"), named("other")
	reader := kubetest.NewClient(one, other,
		resource.StartupCheck(one, resource.StartupCheckIntent{}), resource.StartupCheck(other, resource.StartupCheckIntent{}))
	s, err := readCluster(t.Context(), reader, reader, client.ObjectKeyFromObject(one))
	if err != nil {
		t.Fatal(err)
	}
	if s.StartupCheck == nil || s.StartupCheck.Name != "one-rehearsal" || len(s.Pods)+len(s.PreviousObjects) > 0 {
		t.Errorf("read the startup check %v, the Pods %v and leftovers %v", s.StartupCheck, s.Pods, s.PreviousObjects)
	}
}
