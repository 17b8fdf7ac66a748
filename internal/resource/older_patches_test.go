package resource_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/resource"
)

// etcdOf returns the etcd container in the next Pod of a member that was taken over from version 0.5 of the operator, and that runs
// this version of etcd.
func etcdOf(version string) corev1.Container {
	c := inheritedClusters()["plain"]
	c.Spec.Version = version
	return resource.Pod(inheritedMember(c), resource.PodIntent{}).Spec.Containers[0]
}

// TestProbesFitTheVersion checks that probes use only paths that etcd has: /livez and /readyz exist since 3.5.11. For older
// patches, the startup and liveness probes only open a TCP connection.
func TestProbesFitTheVersion(t *testing.T) {
	for version, older := range map[string]bool{
		"3.5.0": true, "3.5.9": true, "3.5.10": true, "3.5.11": false, "3.5.36": false, "3.6.0": false, "3.6.9": false, "3.7.4": false,
	} {
		etcd := etcdOf(version)
		ready := "/readyz"
		if older {
			ready = "/health"
		}
		if got := etcd.ReadinessProbe.HTTPGet.Path; got != ready {
			t.Errorf("%s: readiness is read from %s", version, got)
		}
		for _, alive := range []*corev1.Probe{etcd.StartupProbe, etcd.LivenessProbe} {
			usesTCP, usesLivez := alive.TCPSocket != nil, alive.HTTPGet != nil && alive.HTTPGet.Path == "/livez"
			if usesTCP != older || usesLivez == older {
				t.Errorf("%s: the startup or liveness probe is %v", version, alive.ProbeHandler)
			}
		}
	}
}

// TestOldPatchesGetNoUnknownFlag checks that a member that was taken over with an old patch of etcd can start again: etcd exits if it
// does not know a flag. The flag for the hash check exists since 3.5.5.
func TestOldPatchesGetNoUnknownFlag(t *testing.T) {
	for version, want := range map[string]bool{"3.5.0": false, "3.5.4": false, "3.5.5": true, "3.5.36": true} {
		got := slices.ContainsFunc(etcdOf(version).Args, func(arg string) bool { return strings.Contains(arg, "compact-hash-check-enabled") })
		if got != want {
			t.Errorf("%s: the flag for the comparison of data is set: %t", version, got)
		}
	}
}
