package migrate

import (
	"context"
	"errors"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// kinds are clusters that differ in what their migration needs.
var kinds = map[string]func(*testing.T) *world{
	"plain":                   func(t *testing.T) *world { t.Helper(); return newWorld(t, nil) },
	"with authentication":     newAuthWorld,
	"with backups":            newBackupWorld,
	"of the official project": newOfficialWorld,
}

// users are the users of etcd. A user without a password can only log in with a certificate.
type users struct {
	enabled   bool
	passwords map[string]string
	write     func() error // counts a write, and fails if the test interrupts the command here
	silent    int          // number of AuthStatus requests that still have to fail
}

func (m members) AuthStatus(context.Context) (etcd.AuthStatus, error) {
	if m.users != nil && m.users.silent > 0 {
		m.users.silent--
		return etcd.AuthStatus{}, etcd.ErrAmbiguous
	}
	return etcd.AuthStatus{Enabled: m.users != nil && m.users.enabled}, nil
}

func (m members) LogIn(context.Context) error {
	if !m.users.enabled {
		return etcd.ErrAuthOff
	}
	if known := m.users.passwords[m.target.Username]; known == "" || known != m.target.Password.Reveal() {
		return etcd.ErrAuthFailed
	}
	return nil
}

func (m members) DisableAuth(context.Context) error {
	if err := m.users.write(); err != nil {
		return err
	}
	m.users.enabled = false
	return nil
}

func (m members) DeleteUser(_ context.Context, name string) error {
	if err := m.users.write(); err != nil {
		return err
	}
	if _, exists := m.users.passwords[name]; !exists {
		return etcd.ErrUserNotFound
	}
	if m.users.enabled {
		return etcd.ErrRootProtected
	}
	delete(m.users.passwords, name)
	return nil
}

func (m members) AddUser(_ context.Context, name string, password etcd.Secret) error {
	if err := m.users.write(); err != nil {
		return err
	}
	if err := etcd.CheckPassword(password); err != nil {
		return err
	}
	m.users.passwords[name] = password.Reveal()
	return nil
}

func (m members) AddRole(context.Context, string) error {
	return errors.Join(m.users.write(), etcd.ErrRoleExists)
}
func (m members) GrantRole(context.Context, string, string) error { return m.users.write() }

func (m members) EnableAuth(context.Context) error {
	if err := m.users.write(); err != nil {
		return err
	}
	if _, exists := m.users.passwords[etcd.Root]; !exists {
		return etcd.ErrRootMissing
	}
	m.users.enabled = true
	return nil
}

// newAuthWorld has a cluster whose user root has no password.
func newAuthWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, func(all map[string]client.Object) {
		all["root"] = &corev1.Secret{
			Namespace: "shop", Name: "etcd-root-credentials",
			Data: map[string][]byte{"username": []byte("root"), "password": []byte("secret")},
		}
	})
	w.etcd.users = &users{enabled: true, passwords: map[string]string{"root": ""}, write: w.write}
	return w
}

// The migration turns authentication off for a moment to give root a password. It is interrupted after each write in turn, and run again.
func TestRootGetsAPasswordAndAuthenticationStaysOn(t *testing.T) {
	for writes := 0; ; writes++ {
		w := newAuthWorld(t)
		w.writesLeft = writes
		complete := w.plan().run(t.Context()) == nil
		w.writesLeft = -1
		kubetest.Must(t, w.plan().run(t.Context()))
		if u := w.etcd.users; !u.enabled || u.passwords["root"] != "secret" {
			t.Fatalf("after %d writes, authentication is %t with %v", writes, u.enabled, u.passwords)
		}
		c := &v1alpha2.EtcdCluster{}
		kubetest.Must(t, w.Get(t.Context(), shop, c))
		if !c.Spec.Auth.Enabled || c.Spec.Auth.RootCredentialsSecretRef.Name != "etcd-root-credentials" || !c.Status.AuthEnabled {
			t.Fatalf("the cluster has %+v", c.Spec.Auth)
		}
		if complete {
			return
		}
	}
}

// newBackupWorld has a cluster with a schedule and a complete backup, and a webhook that the earlier operator no longer answers.
func newBackupWorld(t *testing.T) *world {
	t.Helper()
	return newWorld(t, func(all map[string]client.Object) {
		store := map[string]any{"s3": map[string]any{
			"endpoint": "https://s3.example.com", "bucket": "backup", "key": "prod", "credentialsSecretRef": map[string]any{"name": "s3"},
		}}
		for kind, content := range map[string]map[string]any{
			"EtcdBackupSchedule": {"schedule": "0 3 * * *"}, "EtcdBackup": {},
		} {
			content["clusterRef"], content["destination"] = map[string]any{"name": "etcd"}, store
			o := &unstructured.Unstructured{Object: map[string]any{"spec": content}}
			o.SetGroupVersionKind(sourceOperators[0].kind.GroupVersion().WithKind(kind))
			o.SetNamespace("shop")
			o.SetName("nightly")
			o.SetUID(types.UID(kind))
			all[kind] = o
		}
		if o, ok := all["EtcdBackup"].(*unstructured.Unstructured); ok {
			o.Object["status"] = map[string]any{
				"conditions": []any{map[string]any{"type": "Complete", "status": "True", "lastTransitionTime": "2026-12-20T08:11:57Z"}},
				"snapshot":   map[string]any{"uri": "s3://backup/prod/nightly-7.db", "sizeBytes": int64(20512), "checksum": "sha256:ab"},
			}
		}
		all["webhook"] = &admissionv1.ValidatingWebhookConfiguration{
			Name: "earlier",
			Webhooks: []admissionv1.ValidatingWebhook{{
				Name: "clusters", FailurePolicy: new(admissionv1.Fail),
				Rules: []admissionv1.RuleWithOperations{{APIGroups: []string{"etcd.aenix.io"}}},
			}},
		}
	})
}

// The EtcdSnapshot is named after the stored file of the backup, nightly-7.db. The schedule keeps its name.
func TestBackupsBecomeSnapshots(t *testing.T) {
	w := newBackupWorld(t)
	kubetest.Must(t, w.plan().run(t.Context()))
	snapshot, schedule := &v1alpha2.EtcdSnapshot{}, &v1alpha2.EtcdSnapshotSchedule{}
	kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "nightly-7"}, snapshot))
	kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "nightly"}, schedule))
	if snapshot.Status.Phase != v1alpha2.SnapshotComplete || snapshot.Status.Artifact.URI != "s3://backup/prod/nightly-7.db" ||
		snapshot.Spec.Destination.S3.Key != "prod" {
		t.Errorf("the snapshot is %+v with %+v", snapshot.Spec, snapshot.Status)
	}
	if schedule.Spec.Schedule != "0 3 * * *" || schedule.Spec.Destination.S3.CredentialsSecretRef.Name != "s3" {
		t.Errorf("the schedule is %+v", schedule.Spec)
	}
	webhook := &admissionv1.ValidatingWebhookConfiguration{}
	kubetest.Must(t, w.Get(t.Context(), types.NamespacedName{Name: "earlier"}, webhook))
	if *webhook.Webhooks[0].FailurePolicy != admissionv1.Ignore {
		t.Error("the webhook would block the deletion of the earlier EtcdCluster")
	}
}

// newOfficialWorld has a cluster of operator.etcd.io, the etcd project's own ("official") operator. It has only one Service, other names
// for volumes, and the data in a directory named like the Pod.
func newOfficialWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, func(all map[string]client.Object) {
		delete(all, "clients")
		delete(all, "budget")
		all["etcd"].(*unstructured.Unstructured).SetGroupVersionKind(sourceOperators[1].kind)
		all["set"].(*appsv1.StatefulSet).Spec.ServiceName = "etcd"
		all["headless"].SetName("etcd")
		state, _ := all["state"].(*corev1.ConfigMap)
		state.Name, state.Data["ETCD_DATA_DIR"] = "etcd-state", "/var/lib/etcd"
		for _, name := range []string{"etcd-0", "etcd-1", "etcd-2"} {
			all["data-"+name].SetName("etcd-data-" + name)
			pod, _ := all[name].(*corev1.Pod)
			container := &pod.Spec.Containers[0]
			container.Command, container.Args = []string{"/usr/local/bin/etcd"}, []string{"--name=$(POD_NAME)"}
			container.VolumeMounts = []corev1.VolumeMount{{Name: "data", MountPath: "/var/lib/etcd", SubPathExpr: "$(POD_NAME)"}}
			pod.Spec.Volumes[0].PersistentVolumeClaim.ClaimName = "etcd-data-" + name
		}
	})
	w.etcd.official = true
	return w
}

func TestMembersOfTheOfficialOperatorKeepTheirData(t *testing.T) {
	m := newOfficialWorld(t).plan()
	member := m.target.Members[1]
	if member.Spec.ClaimName != "etcd-data-etcd-1" || member.Annotations[annotationDataDirectory] != "etcd-1" ||
		member.Spec.PeerURL != "http://etcd-1.etcd.shop.svc.cluster.local:2380" || member.Spec.ClusterToken != "etcd-cluster" {
		t.Errorf("the member is %+v with %v", member.Spec, member.Annotations)
	}
	if m.target.Cluster.Spec.HeadlessService != "" || len(m.target.Notes) > 0 {
		t.Errorf("the cluster is %+v, with the notes %s", m.target.Cluster.Spec, strings.Join(m.target.Notes, "; "))
	}
}

func TestSharedVolumeIsRefused(t *testing.T) {
	w := newOfficialWorld(t)
	s, statuses, err := (apiClient{w.Client, w.etcd}).readCluster(t.Context(), shop)
	kubetest.Must(t, err)
	for i := range s.Pods {
		s.Pods[i].Spec.Volumes[0].PersistentVolumeClaim.ClaimName = "shared"
	}
	if got := strings.Join(check(s, statuses, false), "\n"); !strings.Contains(got, "the members share the PVC shared") {
		t.Errorf("got %q", got)
	}
}

func TestThePlanNamesWhatMembersLose(t *testing.T) {
	w := newWorld(t, func(all map[string]client.Object) {
		o, _ := all["etcd"].(*unstructured.Unstructured)
		o.Object["spec"] = map[string]any{"replicas": int64(5), "podTemplate": map[string]any{"spec": map[string]any{
			"serviceAccountName": "etcd", "runtimeClassName": "sandbox", "priorityClassName": "high",
			"containers": []any{map[string]any{"name": "etcd", "image": "etcd", "env": []any{}}},
		}}}
	})
	notes := strings.Join(w.plan().target.Notes, "\n")
	for _, want := range []string{
		"specifies 5 members, but 3 are running", "lose these settings of the Pod template when they restart: runtimeClassName, env",
		"members lose the image registry.example/etcd:v3.5.35 when they restart",
	} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q: %s", want, notes)
		}
	}
}

// memberBefore35 is etcd before 3.5, which does not know the request for the state of authentication.
type memberBefore35 struct {
	etcd.Client
	login error
}

func (memberBefore35) AuthStatus(context.Context) (etcd.AuthStatus, error) {
	return etcd.AuthStatus{}, errors.New("unknown method AuthStatus")
}

func (m memberBefore35) LogIn(context.Context) error { return m.login }

// The table maps the result of a login to whether authentication is on. etcd checks the password only if it is on, so both a rejected
// and an accepted login mean "on".
func TestAuthenticationOfAnOldEtcdIsNoticed(t *testing.T) {
	for login, want := range map[error]bool{etcd.ErrAuthOff: false, etcd.ErrAuthFailed: true, nil: true} {
		if got, err := isAuthEnabled(t.Context(), memberBefore35{login: login}); got != want || err != nil {
			t.Errorf("%v: got %v, %v", login, got, err)
		}
	}
	if _, err := isAuthEnabled(t.Context(), memberBefore35{login: etcd.ErrUnreachable}); !errors.Is(err, etcd.ErrUnreachable) {
		t.Errorf("got %v", err)
	}
}
