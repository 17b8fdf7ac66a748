package upgrade

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestAnUpgradeDoesNotMakeTheManifestDeleteTheCluster(t *testing.T) {
	const flux = "kustomize-controller"
	for name, c := range map[string]struct {
		from, to, applied   string
		owners              map[string]string // of fields
		isProtected         bool
		isRefused, isWarned bool
	}{
		"with a way back":     {from: "3.6.16", to: "3.7.4", owners: map[string]string{"version": flux}},
		"from an early patch": {from: "3.6.5", to: "3.6.16", owners: map[string]string{"version": flux}, isRefused: true},
		"protected":           {from: "3.6.5", to: "3.6.16", owners: map[string]string{"version": flux}, isProtected: true},
		"a second time": {
			from: "3.6.16", to: "3.7.4", owners: map[string]string{"version": "kubectl-etcd", "replicas": flux}, isRefused: true,
		},
		"with Helm":            {from: "3.6.5", to: "3.6.16", owners: map[string]string{"version": "helm"}, isWarned: true},
		"two minors from file": {from: "3.6.16", to: "3.7.4", applied: "3.5.36", isWarned: true},
		"without a manifest":   {from: "3.6.5", to: "3.6.16"},
	} {
		cluster := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{DeletionProtection: c.isProtected}}
		cluster.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: `{"spec":{"version":"` + c.applied + `"}}`}
		for field, manager := range c.owners {
			fields := metav1.NewFieldsV1(`{"f:spec":{"f:` + field + `":{}}}`)
			cluster.ManagedFields = append(cluster.ManagedFields, metav1.ManagedFieldsEntry{Manager: manager, FieldsV1: fields})
		}
		p := Proposal{FromVersion: c.from, ToVersion: c.to}
		p.checkManifest(cluster)
		if isWarned := strings.Contains(strings.Join(p.Notes, " "), "deletes"); (p.Refused != "") != c.isRefused || isWarned != c.isWarned {
			t.Errorf("%s: refused with %q, notes %q", name, p.Refused, p.Notes)
		}
	}
}
