package resource

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// minorFlags hold, for each minor version of etcd, the flag that makes the leader compare the data of all members after a compaction.
// Members get it regardless of their options.
var minorFlags = map[string]string{
	"3.5": "--experimental-compact-hash-check-enabled=true",
	"3.6": "--feature-gates=CompactHashCheck=true",
	"3.7": "--feature-gates=CompactHashCheck=true",
}

const (
	dataDirFlag     = "--data-dir="
	listenPeersFlag = "--listen-peer-urls="
)

// etcdFlags returns the arguments of etcd. If form is true, etcd may bootstrap a new cluster; otherwise it only joins an
// existing one.
func etcdFlags(m *v1alpha2.EtcdMember, form bool) []string {
	tls := m.Spec.TLS
	state := "existing"
	if form {
		state = "new"
	}
	flags := []string{
		"--name=" + m.Name,
		dataDirFlag + dataDir(m),
		listenForClientsFlag + listenClientURLs(tls),
		fmt.Sprintf(listenPeersFlag+"%s://0.0.0.0:%d", schemeOf(m.Spec.PeerURL), PeerPort),
		fmt.Sprintf("--listen-metrics-urls=http://0.0.0.0:%d", MetricsPort),
		"--advertise-client-urls=" + ClientURLOf(m, tls != nil && tls.ClientServerSecretRef != nil),
		peerURLFlag + m.Spec.PeerURL,
		initialClusterFlag(m),
		"--initial-cluster-token=" + m.Spec.ClusterToken,
		"--initial-cluster-state=" + state,
	}
	flags = append(flags, tokenFlags(m.Spec.SignedTokens)...)
	flags = append(flags, tlsFlags(tls)...)
	return append(flags, tunedFlags(m.Spec.Version, startOptions(m))...)
}

const peerURLFlag = "--initial-advertise-peer-urls="

// HasOldPeerURL reports whether a Pod was started with another peer URL than m has now.
func HasOldPeerURL(pod *corev1.Pod, m *v1alpha2.EtcdMember) bool {
	url := flagOf(pod, peerURLFlag)
	return url != "" && url != m.Spec.PeerURL
}

const listenForClientsFlag = "--listen-client-urls="

// listenClientURLs may return two URLs with the same port. etcd then recognizes TLS by the first bytes of a connection
// (embed.serveCtx).
func listenClientURLs(tls *v1alpha2.EtcdMemberTLS) string {
	plain, secured := fmt.Sprintf("http://0.0.0.0:%d", ClientPort), fmt.Sprintf("https://0.0.0.0:%d", ClientPort)
	switch {
	case tls == nil || tls.ClientServerSecretRef == nil:
		return plain
	case tls.ClientPlaintext:
		return secured + "," + plain
	}
	return secured
}

// tunedFlags returns the flags that follow from the version and from the users' options.
func tunedFlags(version string, o *v1alpha2.EtcdOptions) []string {
	flags := optionFlags(o, version)
	if flag, known := minorFlags[minorOf(version)]; known && !isOlder35(version, 5) { // 3.5.0 to 3.5.4 would not start with it
		flags = append(flags, flag)
	}
	return flags
}

// minorOf returns MAJOR.MINOR of a version.
func minorOf(version string) string {
	v, ok := etcdversion.ParseReported(version)
	if !ok {
		return ""
	}
	return v.MinorString()
}

// isOlder35 reports whether version is etcd 3.5.x with x below patch.
func isOlder35(version string, patch int) bool {
	v, ok := etcdversion.ParseReported(version)
	return ok && v.Major == 3 && v.Minor == 5 && v.Patch < patch
}

func schemeOf(url string) string {
	before, _, _ := strings.Cut(url, "://")
	return before
}

// initialClusterFlag gives a joining member the list of members that etcd expects it to know.
func initialClusterFlag(m *v1alpha2.EtcdMember) string {
	return "--initial-cluster=" + m.Spec.InitialCluster
}
