package resource_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// restoredMember returns the first member of a cluster that starts from a snapshot.
func restoredMember(c *v1alpha2.EtcdCluster, from v1alpha2.SnapshotLocation) *v1alpha2.EtcdMember {
	m := resource.Member(c, resource.MemberIntent{
		Ordinal: 1, InitialMember: true, InitialCluster: "db-a=http://db-a:2380",
		Restore: &v1alpha2.MemberRestore{Source: from, Snapshot: "now", RevisionBump: 1000, MinRevision: 50, Artifact: &v1alpha2.SnapshotArtifact{
			URI: "s3://backups/db/now.db", SizeBytes: 7, Checksum: "sha256:ab", EtcdVersion: "3.5.35",
		}},
	})
	m.UID = "member-uid"
	return m
}

func volumeLocation() v1alpha2.SnapshotLocation {
	return v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups", SubPath: "now.db"}}
}

// Each case changes the first Pod of the initial member. GrantEmpty lets a Pod start on an empty volume; later Pods have GrantNone.
// MayFormCluster is true until a cluster ID is recorded.
func TestSnapshotIsRestoredOnlyBeforeClusterHasFormed(t *testing.T) {
	form := resource.PodIntent{MayFormCluster: true, Grant: memberpod.GrantEmpty}
	for name, tc := range map[string]struct {
		change func(*v1alpha2.EtcdMember, *resource.PodIntent)
		want   bool // the Pod mounts the PVC with the snapshot, fetches the snapshot and restores it
	}{
		"before the cluster has formed": {func(*v1alpha2.EtcdMember, *resource.PodIntent) {}, true},
		"also in a later Pod, which must not start with an empty database": {func(_ *v1alpha2.EtcdMember, in *resource.PodIntent) {
			in.Grant = memberpod.GrantNone
		}, true},
		"not after it has formed":  {func(_ *v1alpha2.EtcdMember, in *resource.PodIntent) { in.MayFormCluster = false }, false},
		"not for a joining member": {func(m *v1alpha2.EtcdMember, _ *resource.PodIntent) { m.Spec.Bootstrap = false }, false},
		"not without a snapshot":   {func(m *v1alpha2.EtcdMember, _ *resource.PodIntent) { m.Spec.Restore = nil }, false},
	} {
		t.Run(name, func(t *testing.T) {
			m, in := restoredMember(plainCluster(), volumeLocation()), form
			tc.change(m, &in)
			pod := resource.Pod(m, in)
			fetches := slices.ContainsFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == memberpod.FetchContainer })
			if memberpod.Restores(pod) != tc.want || fetches != tc.want || resource.MountsSnapshotPVC(pod) != tc.want {
				t.Errorf("restores %v, fetches %v, holds the claim %v", memberpod.Restores(pod), fetches, resource.MountsSnapshotPVC(pod))
			}
		})
	}
}

func TestLauncherChecksVolumeBeforeSnapshotIsFetched(t *testing.T) {
	for _, medium := range []v1alpha2.StorageMedium{v1alpha2.StorageMediumDefault, v1alpha2.StorageMediumMemory} {
		m := restoredMember(plainCluster(), volumeLocation())
		m.Spec.Storage.Medium = medium
		pod := resource.Pod(m, resource.PodIntent{MayFormCluster: true, Grant: memberpod.GrantEmpty, VolumeUID: "volume-uid"})
		if len(pod.Spec.InitContainers) != 1 {
			t.Fatalf("there are %d init containers, want 1: each delays the start by a second", len(pod.Spec.InitContainers))
		}
		fetch, etcd := pod.Spec.InitContainers[0], pod.Spec.Containers[0]
		launcherArgs, command := splitArgs(fetch.Args)
		if !slices.Equal(fetch.Command, []string{"/etcd-launcher", "start"}) || len(command) == 0 || command[0] != "/etcd-operator" {
			t.Errorf("the container runs %v, then %v", fetch.Command, command)
		}
		etcdArgs, _ := splitArgs(etcd.Args)
		for _, arg := range launcherArgs[1:] { // the first one installs the launcher
			if !slices.Contains(etcdArgs, arg) {
				t.Errorf("the launcher in the etcd container does not get %s", arg)
			}
		}
		isPodUID := func(e corev1.EnvVar) bool { return e.Name == "POD_UID" }
		if slices.ContainsFunc(fetch.Env, isPodUID) != slices.ContainsFunc(etcd.Env, isPodUID) {
			t.Errorf("medium %q: only one of the two containers gets POD_UID; the fetch container has %v", medium, fetch.Env)
		}
	}
}

// splitArgs separates the launcher's own arguments from the command that it executes.
func splitArgs(args []string) (own, command []string) {
	at := slices.Index(args, "--")
	return args[:at], args[at+1:]
}

// The node may restart years later, when the Secrets for the snapshot no longer exist. So the Pod refers to them as optional, and
// MissingStoreKeys finds their missing keys instead of the kubelet.
func TestRestoredMemberRestartsWithoutStoreSecrets(t *testing.T) {
	m := restoredMember(plainCluster(), v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
		Bucket: "b", Key: "k",
		CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"}, CASecretRef: &corev1.LocalObjectReference{Name: "s3"},
	}})
	pod := resource.Pod(m, resource.PodIntent{MayFormCluster: true})
	for _, c := range pod.Spec.InitContainers {
		for _, e := range c.Env {
			if ref := e.ValueFrom; ref != nil && ref.SecretKeyRef != nil && (ref.SecretKeyRef.Optional == nil || !*ref.SecretKeyRef.Optional) {
				t.Errorf("%s requires %s", c.Name, e.Name)
			}
		}
	}
	for _, v := range pod.Spec.Volumes {
		if v.Projected != nil && !*v.Projected.Sources[0].Secret.Optional {
			t.Errorf("the Pod requires %s", v.Name)
		}
	}
	if got := resource.MissingStoreKeys(m, &corev1.Secret{}); len(got) > 0 {
		t.Errorf("keys are missing in an unrelated Secret: %v", got)
	}
	secret := &corev1.Secret{Data: map[string][]byte{resource.S3AccessKey: []byte("x")}}
	secret.Name = "s3"
	if got := resource.MissingStoreKeys(m, secret); !slices.Equal(got, []string{resource.S3SecretKey, "ca.crt"}) {
		t.Errorf("the missing keys are %v", got)
	}
}

// The kubelet replaces $(NAME) in arguments with the value of that variable. An S3 key of this form must not reveal the credentials.
func TestArgumentsOfMemberPodContainNoSecrets(t *testing.T) {
	m := restoredMember(plainCluster(), v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
		Bucket: "b", Key: "$(AWS_SECRET_ACCESS_KEY)", CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"},
	}})
	for _, c := range resource.Pod(m, resource.PodIntent{MayFormCluster: true}).Spec.InitContainers {
		for _, arg := range slices.Concat(c.Command, c.Args) {
			if strings.Contains(arg, "$(AWS") {
				t.Errorf("the kubelet would expand %s", arg)
			}
		}
	}
}
