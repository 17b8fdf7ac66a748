package migrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// The operator verifies the members with ca.crt from the Secret of the server certificate. If that lacks the CA, the
// operator can never take the cluster over.
func TestServerCertificateWithoutItsCAIsRefused(t *testing.T) {
	w := newWorld(t, func(all map[string]client.Object) {
		if o, ok := all["etcd"].(*unstructured.Unstructured); ok {
			o.Object["spec"] = map[string]any{"security": map[string]any{"tls": map[string]any{
				"serverSecret": "server", "serverTrustedCASecret": "server-ca",
			}}}
		}
		for name, data := range map[string]map[string][]byte{
			"server": {"tls.crt": []byte("certificate"), "tls.key": []byte("key")}, "server-ca": {"ca.crt": []byte("one")},
		} {
			all[name] = &corev1.Secret{Namespace: "shop", Name: name, Data: data}
		}
	})
	s, statuses, err := (apiClient{w.Client, dialer{}}).readCluster(t.Context(), shop)
	kubetest.Must(t, err)
	if got := strings.Join(check(s, statuses, false), "\n"); !strings.Contains(got, "Secret server") {
		t.Errorf("got %q", got)
	}
}

// Of the two earlier operators, only etcd.aenix.io is installed. The error must be about the missing cluster, not the other missing CRD.
func TestMistypedNameIsReportedAsNotFound(t *testing.T) {
	w := newWorld(t, nil)
	kube := kubetest.RefuseIf(w.Client, func(r kubetest.Request) error {
		if kind := r.Object.GetObjectKind().GroupVersionKind(); kind == sourceOperators[1].kind {
			return &meta.NoKindMatchError{GroupKind: kind.GroupKind(), SearchedVersions: []string{kind.Version}}
		}
		return nil
	})
	_, _, err := (apiClient{kube, w.etcd}).readCluster(t.Context(), types.NamespacedName{Namespace: "shop", Name: "ectd"})
	if !apierrors.IsNotFound(err) {
		t.Errorf("got %v", err)
	}
}

// The first run was interrupted, and the user adds a flag to the second. The stored plan ignores the flag, so the output must say that.
func TestFlagsThatComeTooLateAreReported(t *testing.T) {
	for _, flag := range []string{"--version", "--auth-secret"} {
		w, out := newAuthWorld(t), &strings.Builder{}
		w.takeSteps(1)
		c := &command{api: apiClient{w.Client, w.etcd}, now: time.Now}
		if c.Out = out; flag == "--version" {
			c.version = "3.6.18"
		} else {
			c.rootSecret = "mine"
		}
		if _, err := c.plan(t.Context(), shop); err == nil && !strings.Contains(out.String(), flag) {
			t.Errorf("%s is ignored, and the output does not say so", flag)
		}
	}
}

// The earlier operator was stopped before it had created everything for a new cluster. The other clusters can still be migrated.
func TestClusterWithoutStatefulSetDoesNotStopTheOthers(t *testing.T) {
	w := newWorld(t, func(all map[string]client.Object) { delete(all, "set") })
	c := &command{api: apiClient{w.Client, w.etcd}, now: time.Now}
	c.Out = io.Discard
	if m, err := c.plan(t.Context(), shop); m != nil || err != nil {
		t.Errorf("the whole command ends: %v", err)
	}
}

// The API may refuse the EtcdSnapshot for an old EtcdBackup, for example if its endpoint has a path. The stored file
// can still be restored by its location.
func TestOldBackupThatTheAPIRefusesDoesNotPreventTheMigration(t *testing.T) {
	w := newBackupWorld(t)
	w.refuse = func(o client.Object) error {
		if _, ok := o.(*v1alpha2.EtcdSnapshot); ok {
			return apierrors.NewInvalid(v1alpha2.GroupVersion.WithKind("EtcdSnapshot").GroupKind(), o.GetName(), nil)
		}
		return nil
	}
	kubetest.Must(t, w.plan().run(t.Context()))
}

// The cluster has hourly backups of a hundred days. They would not fit into the Secret of the migration, which is limited to 1 MiB.
func TestClusterWithManyBackupsIsMigrated(t *testing.T) {
	w := newBackupWorld(t)
	one := &unstructured.Unstructured{}
	one.SetGroupVersionKind(sourceOperators[0].kind.GroupVersion().WithKind("EtcdBackup"))
	kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "nightly"}, one))
	for i := range 24 * 100 {
		o := one.DeepCopy()
		name := fmt.Sprintf("nightly-%d", 29000000+i*60)
		o.SetName(name)
		o.SetUID(types.UID(fmt.Sprintf("0b0e7a4e-5a52-4bd5-8f5a-%012d", i)))
		o.SetResourceVersion("")
		o.SetLabels(map[string]string{"etcd.aenix.io/schedule": "nightly", "app.kubernetes.io/managed-by": "etcd-operator"})
		kubetest.Must(t, unstructured.SetNestedField(o.Object, "s3://backup/prod/"+name+".db", "status", "snapshot", "uri"))
		kubetest.Must(t, w.Create(t.Context(), o))
	}
	w.refuse = func(o client.Object) error {
		size := 0
		if secret, ok := o.(*corev1.Secret); ok {
			for _, value := range secret.Data {
				size += len(value)
			}
		}
		if size > corev1.MaxSecretSize {
			return apierrors.NewInvalid(corev1.SchemeGroupVersion.WithKind("Secret").GroupKind(), fmt.Sprint(size, " bytes: Too long"), nil)
		}
		return nil
	}
	kubetest.Must(t, w.plan().run(t.Context()))
}

// The kubelet rejects or evicts a Pod before its container has started. Its status has no containers then.
func TestBackupEndsIfItsPodIsEvicted(t *testing.T) {
	job := &batchv1.Job{Namespace: "shop", Name: "save", Status: batchv1.JobStatus{Failed: 1}}
	pod := &corev1.Pod{Namespace: "shop", Name: "save-x"}
	pod.Labels = map[string]string{batchv1.JobNameLabel: "save"}
	pod.Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted", Message: "The node was low on resource: ephemeral-storage."}
	c := &command{api: apiClient{Client: kubetest.NewClient(job, pod)}}
	ctx, end := context.WithTimeout(t.Context(), 3*time.Second)
	defer end()
	if _, err := c.awaitReport(ctx, job); err == nil || ctx.Err() != nil {
		t.Errorf("the failed Pod was not reported, so the command would wait until --backup-timeout: %v", err)
	}
}

// The migrated cluster was deleted, and its Secret is left. Then the earlier operator has created another cluster with this name.
func TestSecretOfAnEarlierMigrationIsNotUsedForAnotherCluster(t *testing.T) {
	for _, state := range []string{stateBegun, stateComplete, stateReturning} {
		w, out := newWorld(t, nil), &strings.Builder{}
		m := w.plan()
		kubetest.Must(t, m.store(t.Context()))
		kubetest.Must(t, m.setState(t.Context(), state))
		kubetest.Must(t, w.Delete(t.Context(), m.source.Cluster.DeepCopy()))
		another := m.source.Cluster.DeepCopy()
		clearServerFields(another)
		kubetest.Must(t, w.Create(t.Context(), another))
		c := &command{api: apiClient{w.Client, w.etcd}, now: time.Now}
		c.Out = out
		planned, err := c.plan(t.Context(), shop)
		kubetest.Must(t, err)
		isRefused := planned == nil && strings.Contains(out.String(), "Secret etcd-migration") &&
			strings.Contains(out.String(), "kubectl delete etcdclusters.etcd.aenix.io etcd -n shop")
		if isRefused != (state != stateReturning) { // --undo (stateReturning) itself creates the earlier EtcdCluster again
			t.Errorf("%s: the plan is\n%s", state, out)
		}
	}
}

// refusing returns a client whose patches fail, even as a dry run, if refuse returns an error for the object.
func refusing(c client.Client, refuse func(client.Object) error) client.Client {
	return kubetest.RefuseIf(c, func(r kubetest.Request) error {
		if r.Verb == kubetest.Patch {
			return refuse(r.Object.(client.Object))
		}
		return nil
	})
}

func forbidWebhooks(o client.Object) error {
	if _, ok := o.(*admissionv1.ValidatingWebhookConfiguration); ok {
		return apierrors.NewForbidden(admissionv1.Resource("validatingwebhookconfigurations"), o.GetName(), nil)
	}
	return nil
}

func TestMissingRightsOnWebhooksAreNoticedBeforeTheFirstChange(t *testing.T) {
	w := newBackupWorld(t)
	expectNoChange := func(description string, run func(*migration) error) {
		t.Helper()
		before, m := w.state(), w.plan()
		m.Client = refusing(m.Client, forbidWebhooks)
		if err := run(m); !apierrors.IsForbidden(err) {
			t.Errorf("%s: got %v", description, err)
		}
		if diff := cmp.Diff(before, w.state()); diff != "" {
			t.Errorf("%s was begun:\n%s", description, diff)
		}
	}
	expectNoChange("the migration", func(m *migration) error { return m.run(t.Context()) })
	kubetest.Must(t, w.plan().run(t.Context()))
	expectNoChange("--undo", func(m *migration) error { return m.undo(t.Context()) })
}

// The user has no permission to list webhook configurations, so the migration cannot suspend them.
func TestWebhookThatBlocksTheDeletionIsNoticedBeforeTheFirstChange(t *testing.T) {
	w := newBackupWorld(t)
	before, m := w.state(), w.plan()
	errBlocked := apierrors.NewInternalError(errors.New(`failed calling webhook "clusters": no endpoints available`))
	m.Client = kubetest.Refuse[*unstructured.Unstructured](m.Client, kubetest.Patch, errBlocked)
	forbidden := kubetest.Forbidden("validatingwebhookconfigurations", "no permission")
	m.Client = kubetest.Refuse[*admissionv1.ValidatingWebhookConfigurationList](m.Client, kubetest.List, forbidden)
	if err := m.run(t.Context()); !errors.Is(err, errBlocked) {
		t.Errorf("got %v", err)
	}
	if diff := cmp.Diff(before, w.state()); diff != "" {
		t.Errorf("the migration was begun:\n%s", diff)
	}
}

// The webhook refuses every update until it is suspended, because the earlier operator is stopped.
func TestWebhookThatCanBeSuspendedDoesNotPreventTheMigration(t *testing.T) {
	w := newBackupWorld(t)
	m := w.plan()
	m.Client = refusing(m.Client, func(o client.Object) error {
		webhook := &admissionv1.ValidatingWebhookConfiguration{}
		kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Name: "earlier"}, webhook))
		if _, ok := o.(*unstructured.Unstructured); ok && *webhook.Webhooks[0].FailurePolicy == admissionv1.Fail {
			return apierrors.NewInternalError(errors.New(`failed calling webhook "clusters": no endpoints available`))
		}
		return nil
	})
	kubetest.Must(t, m.run(t.Context()))
}

// One Pod has formed an etcd cluster of its own. That must be the only reported reason: comparing all Pods with the member list of
// either cluster would report wrong problems about the members of the other one. a1 and c1 are the IDs of the two etcd clusters.
func TestPodsInDifferentEtcdClustersAreReportedAsOneProblem(t *testing.T) {
	for alone, want := range map[string]string{
		"etcd-0": "(etcd-0 to a1, etcd-1 and etcd-2 to c1)", "etcd-2": "(etcd-2 to a1, etcd-0 and etcd-1 to c1)",
	} {
		s, statuses, err := (apiClient{newWorld(t, nil).Client, dialer{alone: alone}}).readCluster(t.Context(), shop)
		if err != nil {
			t.Fatal(err)
		}
		if got := check(s, statuses, false); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s is alone: got %q", alone, got)
		}
	}
}

// Before version 3, Argo CD tracks its objects by a label that charts set, too. Only the managed fields show the difference.
func TestArgoCDIsRecognizedWithoutAnnotations(t *testing.T) {
	for manager, want := range map[string]bool{
		"argocd-controller": true, "argocd-application-controller": true, "kubectl-client-side-apply": false, "rollouts-controller": false,
	} {
		w := newWorld(t, func(all map[string]client.Object) {
			all["etcd"].SetLabels(map[string]string{"app.kubernetes.io/instance": "shop"})
		})
		kube := interceptor.NewClient(w.Client.(client.WithWatch), interceptor.Funcs{
			Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
				err := c.Get(ctx, key, o, opts...)
				o.SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: "manager"}, {Manager: manager}})
				return err
			},
		})
		s, statuses, err := (apiClient{kube, w.etcd}).readCluster(t.Context(), shop)
		kubetest.Must(t, err)
		if got := strings.Join(check(s, statuses, false), "\n"); strings.Contains(got, "Argo CD") != want {
			t.Errorf("%s: got %q", manager, got)
		}
		if len(s.Cluster.GetManagedFields()) > 0 {
			t.Error("the managed fields would be stored")
		}
	}
}

func TestWrapperOfEtcdIsNamedAsTheReason(t *testing.T) {
	for through, command := range map[string][]string{
		"/bin/sh": {"/bin/sh", "-c", "exec etcd --data-dir=/var/run/etcd/default.etcd"}, "the entrypoint of its image": nil,
	} {
		w := newWorld(t, func(all map[string]client.Object) {
			container := &all["etcd-1"].(*corev1.Pod).Spec.Containers[0]
			container.Command, container.Args = command, nil
		})
		s, statuses, err := (apiClient{w.Client, w.etcd}).readCluster(t.Context(), shop)
		kubetest.Must(t, err)
		if got := check(s, statuses, false); len(got) != 1 || !strings.HasPrefix(got[0], "etcd-1 starts etcd through "+through+", ") {
			t.Errorf("got %q", got)
		}
	}
}

// The API accepts no new cluster with etcd before 3.5.11. The members keep their version until the operator has taken the cluster over.
func TestTooOldEtcdIsRefusedUnlessTheVersionFlagNamesASupportedRelease(t *testing.T) {
	for _, tc := range []struct {
		running, wanted string // the version of the members, and the value of --version
		isRefused       bool
	}{
		{"3.5.0", "", true}, {"3.5.10", "", true}, {"3.5.9", "3.5.10", true}, {"3.5.11", "", false}, {"3.5.9", "3.5.37", false},
		{"3.5.9", "3.6.18", false},
	} {
		w := newWorld(t, nil)
		w.etcd.change = func(s *etcd.Status) { s.Version = tc.running }
		s, reasons, err := (&command{api: apiClient{w.Client, w.etcd}, version: tc.wanted}).inspect(t.Context(), shop)
		kubetest.Must(t, err)
		if got := strings.Join(reasons, "\n"); strings.Contains(got, "add --version 3.5.37") != tc.isRefused || !tc.isRefused && got != "" {
			t.Errorf("%s with --version %q: got %q", tc.running, tc.wanted, got)
		}
		if given := translate(s).Members[0].Spec.Version; given != tc.running {
			t.Errorf("a member with etcd %s gets %s before the take-over", tc.running, given)
		}
	}
}

// The API may refuse a new object as invalid, for example if the endpoint of a schedule has a path. A missing
// permission to create objects is different: the user still gets the plan.
func TestThePlanReportsObjectsThatTheAPIRefuses(t *testing.T) {
	kind := v1alpha2.GroupVersion.WithKind("EtcdSnapshotSchedule").GroupKind()
	for _, refusal := range []error{
		apierrors.NewInvalid(kind, "nightly", nil), apierrors.NewForbidden(schema.GroupResource{Resource: kind.Kind}, "nightly", nil),
		apierrors.NewBadRequest(`admission webhook "a.b" denied the request: nightly has no team`),
	} {
		w, out := newBackupWorld(t), &strings.Builder{}
		w.refuse = func(o client.Object) error {
			if _, ok := o.(*v1alpha2.EtcdSnapshotSchedule); ok {
				return refusal
			}
			return nil
		}
		c := &command{api: apiClient{w.Client, w.etcd}, now: time.Now}
		c.Out = out
		planned, err := c.plan(t.Context(), shop)
		kubetest.Must(t, err)
		if isRefused := planned == nil && strings.Contains(out.String(), "nightly"); isRefused == apierrors.IsForbidden(refusal) {
			t.Errorf("%v: the plan is\n%s", refusal, out)
		}
	}
}
