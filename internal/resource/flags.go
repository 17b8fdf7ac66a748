package resource

import (
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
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
		memberpod.DataDirFlag + dataDir(m),
		memberpod.ListenForClientsFlag + listenClientURLs(tls),
		fmt.Sprintf(memberpod.ListenPeersFlag+"%s://0.0.0.0:%d", identity.SchemeOf(m.Spec.PeerURL), identity.PeerPort),
		fmt.Sprintf("--listen-metrics-urls=http://0.0.0.0:%d", identity.MetricsPort),
		"--advertise-client-urls=" + identity.ClientURLOf(m, tls != nil && tls.ClientServerSecretRef != nil),
		memberpod.PeerURLFlag + m.Spec.PeerURL,
		initialClusterFlag(m),
		"--initial-cluster-token=" + m.Spec.ClusterToken,
		"--initial-cluster-state=" + state,
	}
	flags = append(flags, tokenFlags(m.Spec.SignedTokens)...)
	flags = append(flags, tlsFlags(tls)...)
	return append(flags, intent.TunedFlags(m.Spec.Version, startOptions(m))...)
}

// listenClientURLs may return two URLs with the same port. etcd then recognizes TLS by the first bytes of a connection
// (embed.serveCtx).
func listenClientURLs(tls *v1alpha2.EtcdMemberTLS) string {
	plain, secured := fmt.Sprintf("http://0.0.0.0:%d", identity.ClientPort), fmt.Sprintf("https://0.0.0.0:%d", identity.ClientPort)
	switch {
	case tls == nil || tls.ClientServerSecretRef == nil:
		return plain
	case tls.ClientPlaintext:
		return secured + "," + plain
	}
	return secured
}

// initialClusterFlag gives a joining member the list of members that etcd expects it to know.
func initialClusterFlag(m *v1alpha2.EtcdMember) string {
	return "--initial-cluster=" + m.Spec.InitialCluster
}

// startOptions returns the options that the next Pod of m starts with. A learner at its quota stops the writes of the whole cluster, so a
// spare gets a sixteenth more than the voters: they reach theirs first.
func startOptions(m *v1alpha2.EtcdMember) *v1alpha2.EtcdOptions {
	options := intent.WithVolumeDefaults(intent.UsableSize(m), m.Spec.Options)
	if quota := intent.Quota(options, intent.UsableSize(m)); intent.IsSpare(m) {
		options.QuotaBackendBytes = new(intent.SpareQuota(quota))
	}
	return options
}
