package memberpod

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// Flags of etcd, as they begin an argument.
const (
	DataDirFlag          = "--data-dir="
	ListenPeersFlag      = "--listen-peer-urls="
	PeerURLFlag          = "--initial-advertise-peer-urls="
	ListenForClientsFlag = "--listen-client-urls="
	quotaFlag            = "--quota-backend-bytes="
	maxWALsFlag          = "--max-wals="
	snapshotCountFlag    = "--snapshot-count="
)

// HasOldPeerURL reports whether a Pod was started with another peer URL than m has now.
func HasOldPeerURL(pod *corev1.Pod, m *v1alpha2.EtcdMember) bool {
	address := flagOf(pod, PeerURLFlag)
	return address != "" && address != m.Spec.PeerURL
}

// etcdCommand returns the command line of etcd in a member's Pod. If the launcher starts etcd, that is its arguments after "--".
func etcdCommand(pod *corev1.Pod) []string {
	for _, c := range pod.Spec.Containers {
		if c.Name != EtcdContainer {
			continue
		}
		if at := slices.Index(c.Args, "--"); at >= 0 {
			return c.Args[at+1:]
		}
		return slices.Concat(c.Command, c.Args)
	}
	return nil
}

// EtcdFlagsOf returns the flags of etcd in a member's Pod, for a comparison. It leaves out --initial-cluster-state, which differs at the
// first start, and the quota and the WAL limits, whose defaults change with the size of the volume.
func EtcdFlagsOf(pod *corev1.Pod) []string {
	return slices.DeleteFunc(slices.Clone(etcdCommand(pod)), func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return slices.Contains([]string{"--initial-cluster-state=", quotaFlag, maxWALsFlag, snapshotCountFlag}, name+"=")
	})
}

// flagOf returns the value of a flag of etcd in a member's Pod, or an empty string. flag ends with "=". etcd uses the last
// one if a flag is given twice.
func flagOf(pod *corev1.Pod, flag string) (value string) {
	for _, arg := range etcdCommand(pod) {
		if given, is := strings.CutPrefix(arg, flag); is {
			value = given
		}
	}
	return value
}

// VersionOf returns the version of etcd in a member's Pod: the tag of its image. It is empty if the tag names no version.
func VersionOf(pod *corev1.Pod) string {
	for _, c := range pod.Spec.Containers {
		if c.Name == EtcdContainer {
			version := etcdversion.OfImage(c.Image)
			if IsInheritedPod(pod) || pod.Annotations[AnnotationCustomization] != "" {
				version, _, _ = strings.Cut(version, "-") // imageTagSuffix
			}
			return version
		}
	}
	return ""
}

// MountedDataDir returns the data directory of etcd in a member's Pod.
func MountedDataDir(pod *corev1.Pod) string { return flagOf(pod, DataDirFlag) }

// HostOfPod returns the DNS name of the member in a Pod of this cluster.
func HostOfPod(pod *corev1.Pod, cluster string) string {
	return identity.HostInService(cmp.Or(pod.Spec.Subdomain, identity.HeadlessServiceName(cluster)), pod.Name, pod.Namespace)
}

// PeerHostOfPod returns the DNS name by which the other members know the member in a Pod. It may end with the domain of the Kubernetes
// cluster if the member came from another operator.
func PeerHostOfPod(pod *corev1.Pod, cluster string) string {
	peer, err := url.Parse(flagOf(pod, "--initial-advertise-peer-urls="))
	if err != nil || peer.Hostname() == "" || strings.Contains(peer.Host, "$") {
		return HostOfPod(pod, cluster)
	}
	return peer.Hostname()
}

// QuotaOfPod returns the quota that etcd in this Pod was started with. Without the flag, or with 0, it is etcd's
// default.
func QuotaOfPod(pod *corev1.Pod) int64 {
	if n, err := strconv.ParseInt(flagOf(pod, quotaFlag), 10, 64); err == nil && n > 0 {
		return n
	}
	return v1alpha2.DefaultQuotaBackendBytes
}

// HasShortWAL reports whether etcd in this Pod retains at most ShortWALFiles WAL files.
func HasShortWAL(pod *corev1.Pod) bool {
	n, err := strconv.Atoi(flagOf(pod, maxWALsFlag))
	return err == nil && n > 0 && n <= intent.ShortWALFiles
}

// LogLimits bound the length of a member's Raft log, in the WAL and in memory.
type LogLimits struct {
	OnVolume, InMemory int64 // numbers of entries
	EntryBytes         int64 // size of the largest entry
}

// LogLimitsOf returns the limits that etcd in this Pod was started with. They are 0 if the Pod has no etcd.
func LogLimitsOf(pod *corev1.Pod) LogLimits {
	if pod == nil || len(etcdCommand(pod)) == 0 {
		return LogLimits{}
	}
	number := func(flag string) int64 {
		n, _ := strconv.ParseInt(flagOf(pod, flag), 10, 64) // 0 without the flag
		return n
	}
	count, trim := cmp.Or(number(snapshotCountFlag), intent.EtcdSnapshotCount), int64(intent.EtcdTrimInterval)
	if etcdversion.MinorOf(VersionOf(pod)) == "3.5" {
		count = cmp.Or(number(snapshotCountFlag), intent.Etcd35SnapshotCount)
		trim = count
	}
	catchUp := cmp.Or(number("--snapshot-catchup-entries="), number("--experimental-snapshot-catchup-entries="), intent.EtcdCatchUpEntries)
	return LogLimits{OnVolume: count, InMemory: catchUp + trim, EntryBytes: cmp.Or(number("--max-request-bytes="), intent.EtcdRequestBytes)}
}

// MaxWALBytes returns the size of the WAL if every write has the maximum size, or 0 without a Pod.
func MaxWALBytes(pod *corev1.Pod) int64 {
	const fileBytes, beyondAnyVolume = 64 << 20, 1 << 60
	limits := LogLimitsOf(pod)
	if limits.EntryBytes == 0 {
		return 0
	}
	files, _ := strconv.ParseInt(flagOf(pod, maxWALsFlag), 10, 32)     // 0 without the flag
	entries := min(limits.OnVolume, beyondAnyVolume/limits.EntryBytes) // prevents an overflow
	neededBytes := entries*limits.EntryBytes + intent.WalOverhead
	retainedBytes := (files + 1) * fileBytes
	return max(neededBytes, retainedBytes)
}

// AnnotationCustomization identifies the custom image, flags and variables that a member's Pod was created with, if it has any.
const AnnotationCustomization = "etcd-operator.cozystack.io/customization"
