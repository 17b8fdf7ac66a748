package doctor

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestASuspiciousValueIsExplainedUntilItIsCorrected(t *testing.T) {
	for _, tc := range []struct{ kind, spec, written, corrected, want string }{
		{"cluster", "options: {autoCompactionRetention: %s}", `"1000"`, "1000h", `"1000" means 1000 hours (41 days)`},
		{"cluster", "options: {autoCompactionRetention: %q}", "3600", "720", "3600 hours (150 days)"},
		{"cluster", `options: {autoCompactionRetention: "1000", autoCompactionMode: %s}`, "periodic", "revision", "41 days"},
		{"cluster", "options: {autoCompactionRetention: 5m, autoCompactionMode: %s}", "revision", "periodic", "300000000000 revisions"},
		{"cluster", "options: {quotaBackendBytes: %s}", "8192", "1073741824", "8192 means 8 KiB"},
		{"cluster", "options: {quotaBackendBytes: %s}", "8", "0", "8 means 8 B"},
		{"cluster", "options: {%s}", "snapshotCount: 7", "", "not backups"},
		{"cluster", "options: {%s}", "maxWALs: 0", "", "all WAL files"},
		{"cluster", "options: {%s}", "maxSnapshots: 0", "", "all Raft snapshot files"},
		{"cluster", "options: {grpcKeepAliveInterval: 10s, %s}", "grpcKeepAliveTimeout: 0s", "", "ignore grpcKeepAliveInterval"},
		{"cluster", "resources: {requests: {memory: %s}}", "512m", "512Mi", "requests.memory 512m means 0.512 bytes"},
		{"cluster", "resources: {limits: {ephemeral-storage: %s}}", "2", "2G", "2 means 2 bytes"},
		{"cluster", "resources: {limits: {cpu: %s}}", "500", "500m", "500 cores"},
		{"cluster", "tls: {client: {auto: {certificateDuration: %s}}}", "12m", "8640h", "write 8640h"},
		{"cluster", "tls: {peer: {auto: {certificateDuration: %s}}}", "1m", "720h", "write 720h"},
		{"cluster", "updateStrategy: {patches: {schedule: %q}}", "* 2 * * *", "0 2 * * *", `write "0 2 * * *"`},
		{"cluster", "updateStrategy: {patches: {schedule: %q}}", "0 2 30 2 *", "0 2 28 2 *", "never runs"},
		{"cluster", "updateStrategy: {patches: {schedule: '@daily', timeZone: %s}}", "Mars", "UTC", "spec.updateStrategy.patches.timeZone"},
		{"schedule", "retention: {keepFor: %s}", "3m", "2160h", "nightly: retention.keepFor 3m counts minutes (for months, write 2160h)"},
		{"schedule", "resources: {limits: {memory: %s}}", "256m", "256Mi", "nightly: resources.limits.memory"},
		{"schedule", "schedule: %q", "* 2 * * *", "0 2 * * *", `write "0 2 * * *"`},
		{"policy", "schedule: %q", "0 */72 * * *", "@every 72h", `write "@every 72h"`},
		{"policy", "rule: {freeSpaceAbove: %s}", "200m", "200Mi", "0.2 bytes"},
		{"policy", "rule: {minReclaim: %s}", "32", "32Mi", "32 bytes"},
	} {
		findingWith := func(value string) string {
			s := healthy()
			s.DefragPolicies = make([]v1alpha2.EtcdDefragPolicy, 1)
			specs := map[string]any{"cluster": &s.Cluster.Spec, "schedule": &s.Schedules[0].Spec, "policy": &s.DefragPolicies[0].Spec}
			if err := yaml.UnmarshalStrict(fmt.Appendf(nil, tc.spec, value), specs[tc.kind]); err != nil {
				t.Fatal(err)
			}
			return evidenceOf(Examine(s), "SuspiciousValue")
		}
		if got := findingWith(tc.written); !strings.Contains(got, tc.want) {
			t.Errorf("%s with %s: got %q, want %q", tc.spec, tc.written, got, tc.want)
		}
		if got := findingWith(tc.corrected); got != "" {
			t.Errorf("after the correction: %s", got)
		}
	}
}
