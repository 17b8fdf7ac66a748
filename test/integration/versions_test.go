package integration_test

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// TestUnsupportedVersionChangeIsRefusedWithTheNextVersion requires that the API server and the planner reject the same changes, and name
// the same next version.
func TestUnsupportedVersionChangeIsRefusedWithTheNextVersion(t *testing.T) {
	ns := newNamespace(t)
	for _, tc := range []struct{ name, running, spec, wanted, want string }{
		{"patch-up", "3.6.14", "3.6.14", "3.6.16", ""},
		{"patch-down", "3.6.16", "3.6.16", "3.6.14", ""},
		{"minor-up", "3.5.35", "3.5.35", "3.6.16", ""},
		{"minor-up-again", "3.6.16", "3.6.16", "3.7.3", ""},
		{"minor-down", "3.7.3", "3.7.3", "3.6.16", ""},
		{"upgrade-reverted", "3.5.35", "3.6.16", "3.5.35", ""},
		{"two-up", "3.5.35", "3.5.35", "3.7.3", "set version to 3.6.18 first"},
		{"two-up-half-way", "3.5.35", "3.6.16", "3.7.3", "set version to 3.6.18 first"},
		{"two-down", "3.7.3", "3.7.3", "3.5.35", "set version to 3.6.18 first"},
		{"old-patch", "3.5.10", "3.5.31", "3.6.16", ""}, // members get 3.5.37 first
		{"old-patch-of-3-6", "3.6.10", "3.6.10", "3.7.3", ""},
		{"rollback-to-an-old-patch", "3.6.16", "3.6.16", "3.5.31", ""}, // members keep their version
		{"old-target", "3.5.35", "3.5.35", "3.5.31", "set version to 3.5.37"},
		{"old-target-up", "3.5.35", "3.5.35", "3.6.0", "set version to 3.6.18"},
		{"old-target-up-again", "3.6.16", "3.6.16", "3.7.1", "set version to 3.7.5"},
		{"patch-too-far-down", "3.6.16", "3.6.16", "3.6.0", "set version to 3.6.18"},
		{"upgrade-reverted-to-an-old-patch", "3.5.10", "3.5.35", "3.5.10", ""},
		{"another-major", "3.7.3", "3.7.3", "4.0.0", "version must be of a supported minor: 3.5, 3.6 or 3.7"},
		{"older-than-all", "3.5.35", "3.5.35", "3.4.37", "version must be of a supported minor: 3.5, 3.6 or 3.7"},
		{"newer-than-the-operator", "3.6.16", "3.6.16", "3.8.0", ""}, // the operator reports it
		{"running-version-unknown", "", "3.5.35", "3.7.3", "set version to 3.6.18 first"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			o := object(t, "EtcdCluster", ns, tc.name, "{version: "+tc.spec+"}")
			create(t, o)
			status := client.RawPatch("application/merge-patch+json", []byte(`{"status":{"clusterID":"c1","version":"`+tc.running+`"}}`))
			if err := kube.Status().Patch(t.Context(), o, status); err != nil {
				t.Fatal(err)
			}
			err := change(t, o, "version: "+tc.wanted)
			if tc.want == "" {
				if err != nil {
					t.Fatal(err)
				}
				return
			}
			expectRefusal(t, err, tc.want)
			from, known := etcdversion.Parse(tc.running)
			to, _ := etcdversion.Parse(tc.wanted)
			refusal := etcdversion.CheckChange(from, to, false).Refusal
			if known && strings.HasPrefix(tc.want, "set version") && !strings.Contains(refusal, tc.want) {
				t.Errorf("the planner rejects it with %q", refusal)
			}
		})
	}
	t.Run("a version without probes is rejected for a new cluster", func(t *testing.T) {
		expectRefusal(t, kube.Create(t.Context(), object(t, "EtcdCluster", ns, "no-probes", "{version: 3.5.10}")), "set version to 3.5.37")
		create(t, object(t, "EtcdCluster", ns, "probes", "{version: 3.5.11}"))
	})
	t.Run("the spec has no version", func(t *testing.T) {
		o := object(t, "EtcdCluster", ns, "open", "{replicas: 3}")
		create(t, o)
		status := client.RawPatch("application/merge-patch+json", []byte(`{"status":{"clusterID":"c1","version":"3.5.37"}}`))
		if err := kube.Status().Patch(t.Context(), o, status); err != nil {
			t.Fatal(err)
		}
		expectRefusal(t, change(t, o, "version: 3.7.5"), "set version to 3.6.18 first")
		for _, spec := range []string{"version: 3.6.18", "version: null", "replicas: 5"} {
			if err := change(t, o, spec); err != nil {
				t.Error(err)
			}
		}
	})
	t.Run("before the cluster has formed, every supported version is possible", func(t *testing.T) {
		o := object(t, "EtcdCluster", ns, "unformed", "{version: 3.5.99}")
		create(t, o)
		if err := change(t, o, "version: 3.7.3"); err != nil {
			t.Fatal(err)
		}
		expectRefusal(t, change(t, o.DeepCopy(), "version: 3.4.37"), "etcd-migrate from")
		for _, newer := range []string{"3.8.0", "3.10.1", "4.0.0"} {
			expectRefusal(t, change(t, o.DeepCopy(), "version: "+newer), "3.5, 3.6 or 3.7. A newer etcd needs a newer operator")
		}
	})
}
