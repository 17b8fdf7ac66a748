package memberpod

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Every case has the flag for the quota and expects its value, so want leaves it out. Flags that the operator sets itself, such as
// --name, are ignored.
func TestOptionsAreReadFromTheFlagsOfAPod(t *testing.T) {
	const quota = "--quota-backend-bytes=1020054732"
	for name, tc := range map[string]struct {
		args  []string
		want  v1alpha2.EtcdOptions
		other []string // flags that ParseOptions returns as not converted
	}{
		"a value may be an argument of its own": {
			args: []string{"--name", "etcd-0", "--max-wals", "7", "--log-level", "warn", "--peer-auto-tls", quota},
			want: v1alpha2.EtcdOptions{MaxWALs: new(int32(7)), LogLevel: "warn"},
		},
		"one flag that is not understood does not affect the others": {
			args: []string{"--max-wals=many", quota}, other: []string{"--max-wals=many (not understood)"},
		},
		"of a repeated flag, the last one counts": {args: []string{"--quota-backend-bytes=1", quota}},
		"cipher suites are a list": {
			args: []string{"--cipher-suites=TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "--bcrypt-cost=12", quota},
			want: v1alpha2.EtcdOptions{CipherSuites: &[]string{"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}, BcryptCost: new(int32(12))},
		},
		"values that the API would refuse are left out": {
			args:  []string{"--cipher-suites=TLS_RSA_WITH_RC4_128_SHA", "--bcrypt-cost=20", quota},
			other: []string{"--cipher-suites=TLS_RSA_WITH_RC4_128_SHA (not understood)", "--bcrypt-cost=20 (not understood)"},
		},
		"a text may look like a number": {
			args: []string{"--auto-compaction-retention=8", quota}, want: v1alpha2.EtcdOptions{AutoCompactionRetention: "8"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			tc.want.QuotaBackendBytes = new(int64(1020054732))
			etcd := corev1.Container{Name: EtcdContainer, Command: []string{"etcd"}, Args: tc.args}
			got, other := ParseOptions(&corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{etcd}}})
			if diff := cmp.Diff(&tc.want, got) + cmp.Diff(tc.other, other); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
