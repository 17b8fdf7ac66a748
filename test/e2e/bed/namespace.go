package bed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// waitLimit is the timeout for everything that is expected to happen.
const waitLimit = 10 * time.Minute

// Namespace creates a namespace for a test that admits only Pods of the "restricted" Pod security standard. When the test ends,
// the namespace is deleted; Settle waits for that. If the test has failed, its objects and logs are recorded first. A test fails
// if keys or passwords appear outside of Secrets.
func (b *Bed) Namespace(t testing.TB) string {
	t.Helper()
	ns := &corev1.Namespace{
		GenerateName: "e2e-",
		Labels:       map[string]string{"pod-security.kubernetes.io/enforce": "restricted"},
		Annotations:  map[string]string{"test": t.Name()}}
	if err := b.Create(t.Context(), ns); err != nil {
		t.Fatalf("create namespace: %v", err)
	}
	t.Logf("namespace %s", ns.Name)
	stopCollecting := func() {}
	t.Cleanup(func() {
		stopCollecting()
		// The test's context has already ended here. The Pods are deleted without a grace period, because the namespace controller
		// checks again only after half of that period.
		ctx := context.Background()
		for _, leak := range b.findLeaks(ctx, ns.Name) {
			t.Errorf("leak: %s", leak)
		}
		if t.Failed() {
			b.record(t, ns.Name)
		}
		err := errors.Join(b.DeleteNamespace(ctx, ns),
			b.DeleteAllOf(ctx, &corev1.Pod{}, client.InNamespace(ns.Name), client.GracePeriodSeconds(0)))
		if err != nil {
			t.Errorf("delete namespace %s: %v", ns.Name, err)
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		b.deleted = append(b.deleted, ns)
	})
	stopCollecting = b.collectSecrets(t, ns.Name)
	return ns.Name
}

// DeleteNamespace first turns deletionProtection off. The admission policy sees that a moment later.
func (b *Bed) DeleteNamespace(ctx context.Context, ns *corev1.Namespace) (err error) {
	unprotect := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"deletionProtection":false}}`))
	_ = wait.PollUntilContextTimeout(ctx, 250*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		if err = b.Delete(ctx, ns); !apierrors.IsForbidden(err) {
			return true, nil
		}
		var clusters v1alpha2.EtcdClusterList
		err = errors.Join(err, b.List(ctx, &clusters, client.InNamespace(ns.Name)))
		for i := range clusters.Items {
			err = errors.Join(err, b.Patch(ctx, &clusters.Items[i], unprotect))
		}
		return false, nil
	})
	return err
}

// Settle waits until the namespaces of finished tests are gone. The error names the first one that is not gone in time.
func (b *Bed) Settle(ctx context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, ns := range b.deleted {
		err := wait.PollUntilContextTimeout(ctx, 250*time.Millisecond, waitLimit, true, func(ctx context.Context) (bool, error) {
			err := b.Get(ctx, client.ObjectKeyFromObject(ns), ns)
			return apierrors.IsNotFound(err), client.IgnoreNotFound(err)
		})
		if err != nil {
			return fmt.Errorf("wait for the deletion of namespace %s of %s: %w", ns.Name, ns.Annotations["test"], err)
		}
	}
	b.deleted = nil
	return nil
}

func (b *Bed) logFolder(t testing.TB, namespace string) string {
	return filepath.Join(b.home, "logs", "e2e", strings.ReplaceAll(t.Name(), "/", "_"), namespace)
}

// record writes objects, events and logs to .testbed/logs/e2e/<test>/ to explain a failure.
func (b *Bed) record(t testing.TB, namespace string) {
	dir := b.logFolder(t, namespace)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Logf("cannot record objects and logs: %v", err)
		return
	}
	t.Logf("recording objects and logs to %s", dir)
	save := func(name string, args ...string) {
		out, err := b.Kubectl(t, args...)
		if err != nil {
			out += fmt.Sprintf("\n%v\n", err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(out), 0o600); err != nil {
			t.Logf("record %s: %v", name, err)
		}
	}
	in := "--namespace=" + namespace
	save("overview.txt", "get", "etcdclusters,etcdmembers,pods,pvc,svc,pdb", "-o", "wide", in)
	save("etcd.yaml", "get", "etcdclusters,etcdmembers", "-o", "yaml", in)
	save("objects.yaml", "get", "pods,pvc,svc,endpointslices,pdb", "-o", "yaml", in)
	save("events.txt", "get", "events.events.k8s.io", "--sort-by=.metadata.creationTimestamp", "-o",
		"custom-columns=TIME:.metadata.creationTimestamp,SINCE:.eventTime,KIND:.regarding.kind,NAME:.regarding.name,"+
			"REASON:.reason,NOTE:.note", in)
	var pods corev1.PodList
	if err := b.List(context.Background(), &pods, client.InNamespace(namespace)); err != nil {
		t.Logf("record logs of Pods: %v", err)
	}
	for _, p := range pods.Items {
		save(p.Name+".log", "logs", p.Name, "--all-containers", "--tail=300", in)
		save(p.Name+".previous.log", "logs", p.Name, "-c", "etcd", "--previous", "--tail=100", in)
	}
	operators, err := b.OperatorPods(context.Background())
	if err != nil {
		t.Logf("record logs of the operator: %v", err)
	}
	for _, p := range operators {
		save(p.Name+".log", "logs", p.Name, "--namespace="+p.Namespace, "--tail=5000")
	}
}
