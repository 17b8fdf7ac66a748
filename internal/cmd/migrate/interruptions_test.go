package migrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// --undo is killed after its first write, which makes the operator ignore the cluster. The user then runs the migration
// again instead of finishing --undo. The migration must either fail, or let the operator manage the cluster again.
func TestInterruptedUndoDoesNotLeaveTheClusterWithoutAnOperator(t *testing.T) {
	w := newWorld(t, nil)
	kubetest.Must(t, w.plan().run(t.Context()))
	w.writesLeft = 1
	if w.plan().undo(t.Context()) == nil {
		t.Fatal("--undo was not killed")
	}
	w.writesLeft = -1
	err := w.plan().run(t.Context())
	c := &v1alpha2.EtcdCluster{}
	kubetest.Must(t, w.Get(t.Context(), shop, c))
	if err == nil && c.Annotations[v1alpha2.AnnotationReconcile] == v1alpha2.ReconcileDisabled {
		t.Error("the command reports success, but the operator ignores the cluster permanently")
	}
}

// The migration was killed between the deletions of the EtcdCluster and of the StatefulSet, which then has no owner.
func TestUndoGivesTheStatefulSetItsOwnerAgain(t *testing.T) {
	w := newWorld(t, nil)
	m := w.plan()
	wanted := m.source.StatefulSet.OwnerReferences
	w.takeSteps(5) // the next step deletes the earlier EtcdCluster and the StatefulSet
	kubetest.Must(t, w.Delete(t.Context(), m.source.Cluster.DeepCopy()))
	set := m.source.StatefulSet.DeepCopy()
	kubetest.Must(t, w.Get(t.Context(), client.ObjectKeyFromObject(set), set))
	set.OwnerReferences = nil
	kubetest.Must(t, w.Update(t.Context(), set))
	kubetest.Must(t, w.plan().undo(t.Context()))
	kubetest.Must(t, w.Get(t.Context(), client.ObjectKeyFromObject(set), set))
	if len(wanted) == 0 || len(set.OwnerReferences) != len(wanted) || set.OwnerReferences[0].Name != wanted[0].Name {
		t.Errorf("the owners are %v, want %v", set.OwnerReferences, wanted)
	}
}

// All Pods are lost after root has got its password. The migration must continue without asking etcd again, because only the operator
// can replace the Pods, and it ignores the cluster until the migration ends.
func TestMigrationWithAuthenticationGoesOnAfterPodsAreLost(t *testing.T) {
	w := newAuthWorld(t)
	w.takeSteps(7) // the StatefulSet is gone
	kubetest.Must(t, w.Delete(t.Context(), earlierPod("etcd-0")))
	kubetest.Must(t, w.Delete(t.Context(), earlierPod("etcd-1")))
	kubetest.Must(t, w.Delete(t.Context(), earlierPod("etcd-2")))
	m := w.plan()
	m.api.dialer = unreachable{}
	kubetest.Must(t, m.run(t.Context()))
}

// The migration makes the Pods the owners of their ConfigMap, so the garbage collector deletes it with the last Pod.
func TestMigrationGoesOnAfterTheLastPodAndItsConfigMapAreLost(t *testing.T) {
	w := newWorld(t, nil)
	w.takeSteps(7) // all steps except the last, which lets the operator take over
	for _, name := range []string{"etcd-0", "etcd-1", "etcd-2"} {
		kubetest.Must(t, w.Delete(t.Context(), earlierPod(name)))
	}
	kubetest.Must(t, w.Delete(t.Context(), &corev1.ConfigMap{Namespace: "shop", Name: "etcd-cluster-state"}))
	c := &command{api: apiClient{w.Client, unreachable{}}, now: time.Now}
	c.Out = io.Discard
	kubetest.Must(t, c.applyPlan(t.Context(), w.plan()))
}

func TestMigrationGoesOnAfterPeopleDeleteObjects(t *testing.T) {
	for claim, o := range map[string]client.Object{
		"a PodDisruptionBudget": &policyv1.PodDisruptionBudget{Namespace: "shop", Name: "etcd"},
		"a Service":             &corev1.Service{Namespace: "shop", Name: "etcd"},
	} {
		t.Run(claim, func(t *testing.T) {
			w := newWorld(t, nil)
			w.takeSteps(6) // the StatefulSet is gone
			kubetest.Must(t, w.Delete(t.Context(), o))
			if err := w.plan().run(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

// After --undo, the garbage collector may not have deleted the EtcdMembers yet. A second migration must not make them
// the owners of Pods, because the garbage collector would then delete the Pods with them.
func TestMigrationDoesNotReuseEtcdMembersOfADeletedCluster(t *testing.T) {
	w := newWorld(t, nil)
	clusters := 0
	w.refuse = func(o client.Object) error { // each EtcdCluster has another UID
		if _, ok := o.(*v1alpha2.EtcdCluster); ok {
			clusters++
			o.SetUID(types.UID(fmt.Sprint("cluster ", clusters)))
		}
		return nil
	}
	kubetest.Must(t, w.plan().run(t.Context()))
	kubetest.Must(t, w.plan().undo(t.Context()))
	var leftover v1alpha2.EtcdMemberList
	kubetest.Must(t, w.List(t.Context(), &leftover))
	w.imitateControllers()
	leftover.Items = leftover.Items[1:] // the dry run notices the first member
	for i := range leftover.Items {     // create them again, as if the garbage collector had not deleted them yet
		leftover.Items[i].ResourceVersion = ""
		kubetest.Must(t, w.Create(t.Context(), &leftover.Items[i]))
	}
	err := w.plan().run(t.Context())
	c, member := &v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}
	kubetest.Must(t, w.Get(t.Context(), shop, c))
	kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "etcd-1"}, member))
	if err == nil && !metav1.IsControlledBy(member, c) {
		t.Errorf("etcd-1 belongs to %q instead of %q, and would be deleted with its Pod and its volume", member.OwnerReferences[0].UID, c.UID)
	}
}

// Two runs of the command overlap, and only one has --auth-secret. In the end, root must have the password from the
// Secret that the EtcdCluster names, because the operator logs in with that.
func TestTwoRunsAtOnceGiveRootThePasswordThatTheOperatorUses(t *testing.T) {
	w := newAuthWorld(t)
	kubetest.Must(t, w.Create(t.Context(), &corev1.Secret{
		Namespace: "shop", Name: "mine",
		Data: map[string][]byte{"username": []byte("root"), "password": []byte("another")},
	}))
	began := false
	first, second := w.plan(), w.plan()
	slow := w.etcd
	slow.change = func(*etcd.Status) { // the other run begins while this one still reads the cluster
		if !began {
			began = true
			for _, s := range first.steps()[:4] {
				kubetest.Must(t, s.run(t.Context()))
			}
		}
	}
	c := &command{api: apiClient{w.Client, slow}, now: time.Now, rootSecret: "mine", backup: backupFlags{skip: true}}
	c.Out = io.Discard
	_ = c.applyPlan(t.Context(), second)
	kubetest.Must(t, w.plan().run(t.Context()))
	cluster, secret := &v1alpha2.EtcdCluster{}, &corev1.Secret{}
	kubetest.Must(t, w.Get(t.Context(), shop, cluster))
	key := shop
	key.Name = cluster.Spec.Auth.RootCredentialsSecretRef.Name
	kubetest.Must(t, w.Get(t.Context(), key, secret))
	if got, want := w.etcd.users.passwords["root"], string(secret.Data["password"]); got != want {
		t.Errorf("root has the password %q, and the operator logs in with %q of Secret %s", got, want, key.Name)
	}
}

// --undo for the first cluster makes the earlier operator's webhooks required again, although that operator is still stopped. The
// webhooks must not block --undo for the second cluster.
func TestUndoWorksForSeveralClustersOneAfterTheOther(t *testing.T) {
	w := newBackupWorld(t)
	other := types.NamespacedName{Namespace: "other", Name: "etcd"}
	for _, o := range earlierObjects() {
		o.SetNamespace(other.Namespace)
		kubetest.Must(t, w.Create(t.Context(), o))
	}
	w.refuse = func(o client.Object) error { // the API server asks the webhook, also for a dry run
		webhook := &admissionv1.ValidatingWebhookConfiguration{}
		kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Name: "earlier"}, webhook))
		if _, ok := o.(*unstructured.Unstructured); ok && *webhook.Webhooks[0].FailurePolicy == admissionv1.Fail {
			return errors.New("failed calling webhook: no endpoints available")
		}
		return nil
	}
	first, second := w.plan(), w.plan()
	s, _, err := (apiClient{w.Client, w.etcd}).readCluster(t.Context(), other)
	kubetest.Must(t, err)
	second.source, second.target = s, translate(s)
	kubetest.Must(t, first.run(t.Context()))
	kubetest.Must(t, second.run(t.Context()))
	kubetest.Must(t, first.undo(t.Context()))
	kubetest.Must(t, second.undo(t.Context()))
}

func TestUndoGivesEachWebhookItsFormerFailurePolicy(t *testing.T) {
	w := newBackupWorld(t)
	before, after := &admissionv1.ValidatingWebhookConfiguration{}, &admissionv1.ValidatingWebhookConfiguration{}
	kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Name: "earlier"}, before))
	before.Webhooks = append(before.Webhooks, admissionv1.ValidatingWebhook{
		Name: "optional", FailurePolicy: new(admissionv1.Ignore), Rules: before.Webhooks[0].Rules,
	})
	kubetest.Must(t, w.Update(t.Context(), before))
	m := w.plan()
	kubetest.Must(t, m.run(t.Context()))
	kubetest.Must(t, m.undo(t.Context()))
	kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Name: "earlier"}, after))
	for i, got := range after.Webhooks {
		if want := *before.Webhooks[i].FailurePolicy; *got.FailurePolicy != want {
			t.Errorf("the webhook %s has the failure policy %s, want %s", got.Name, *got.FailurePolicy, want)
		}
	}
	if len(after.Annotations) > 0 {
		t.Errorf("annotations are left: %v", after.Annotations)
	}
}

// --undo fails on a half-migrated cluster. The operator must still ignore that cluster, or it would create Pods beside
// those of the StatefulSet.
func TestOperatorStillIgnoresAHalfMigratedClusterAfterAFailedUndo(t *testing.T) {
	w := newWorld(t, nil)
	w.takeSteps(3) // the EtcdCluster exists, but no EtcdMember
	lists := 0
	m := w.plan()
	m.Client = interceptor.NewClient(w.Client.(client.WithWatch), interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, all client.ObjectList, opts ...client.ListOption) error {
			if _, ok := all.(*v1alpha2.EtcdMemberList); ok {
				if lists++; lists == 2 {
					return errors.New("the API server is restarting")
				}
			}
			return c.List(ctx, all, opts...)
		},
	})
	if err := m.undo(t.Context()); err == nil {
		t.Fatal("the failure was not reported")
	}
	if released, _ := w.plan().isReconcileEnabled(t.Context()); released {
		t.Error("the operator takes over a cluster whose members it does not know, and the migration skips all other steps")
	}
}

func migrateWhileOperatorIsStopped(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, nil)
	m := w.plan()
	m.isOperatorStopped = func(context.Context) bool { return true }
	kubetest.Must(t, m.run(t.Context()))
	return w
}

// The migration ends while the operator is stopped, and the cluster is deleted later. Another run must not create it again.
func TestClusterDeletedAfterAMigrationWithAStoppedOperatorIsNotCreatedAgain(t *testing.T) {
	w := migrateWhileOperatorIsStopped(t)
	kubetest.Must(t, w.DeleteAllOf(t.Context(), &v1alpha2.EtcdCluster{}, client.InNamespace("shop")))
	kubetest.Must(t, w.plan().run(t.Context()))
	if err := w.Get(t.Context(), shop, &v1alpha2.EtcdCluster{}); !apierrors.IsNotFound(err) {
		t.Errorf("the deleted EtcdCluster is back: %v", err)
	}
}

// The migration ends while the operator is stopped. Later the operator removes a member from etcd. --undo must refuse, because the
// StatefulSet would start that member again.
func TestUndoRefusesAClusterThatShrankAfterAMigrationWithAStoppedOperator(t *testing.T) {
	w := migrateWhileOperatorIsStopped(t)
	kubetest.Must(t, w.Delete(t.Context(), &v1alpha2.EtcdMember{Namespace: "shop", Name: "etcd-2"}))
	kubetest.Must(t, w.Delete(t.Context(), earlierPod("etcd-2")))
	if err := w.plan().undo(t.Context()); err == nil {
		t.Error("--undo succeeded, so the StatefulSet starts a member that etcd has removed")
	}
}

// The earlier operator kept the volumes of deleted clusters, and docs/operations/migrating.md promises the same. That
// must also hold before the take-over, because the operator may stay stopped for a long time.
func TestVolumesStayWhenAClusterIsDeletedBeforeItIsTakenOver(t *testing.T) {
	w := migrateWhileOperatorIsStopped(t)
	var pvcs corev1.PersistentVolumeClaimList
	kubetest.Must(t, w.List(t.Context(), &pvcs))
	for _, pvc := range pvcs.Items {
		member := &v1alpha2.EtcdMember{}
		owner := metav1.GetControllerOf(&pvc)
		if owner == nil || w.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: owner.Name}, member) != nil {
			continue
		}
		if above := metav1.GetControllerOf(member); above != nil && above.Kind == "EtcdCluster" {
			t.Errorf("%s would be deleted with %s %s, which belongs to the EtcdCluster", pvc.Name, owner.Kind, owner.Name)
		}
	}
}

// The command was stopped while it waited for the operator, which then took the cluster over. Later the cluster was scaled down.
func TestUndoRefusesAShrunkClusterAfterAnInterruptedWait(t *testing.T) {
	w := newWorld(t, nil)
	w.takeSteps(8) // all steps; only the wait for the operator is left
	kubetest.Must(t, w.Delete(t.Context(), &v1alpha2.EtcdMember{Namespace: "shop", Name: "etcd-2"}))
	kubetest.Must(t, w.Delete(t.Context(), earlierPod("etcd-2")))
	if err := w.plan().undo(t.Context()); err == nil {
		t.Error("--undo succeeded, so the StatefulSet starts a member that etcd has removed")
	}
}
