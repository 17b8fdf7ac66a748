package controlplane

import (
	_ "embed"

	"github.com/cozystack/etcd-operator/test/testbed/internal/build"
	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

const (
	metricsServer      = "metrics-server"
	metricsServerPort  = "18443" // also in vpa.yaml
	recommender        = "vpa-recommender"
	recommenderAddress = "127.0.0.1:18942"
)

//go:embed vpa.yaml
var vpaManifests []byte

func vpaAddOn(l layout.Layout) AddOn {
	return AddOn{
		Name: "vpa", Programs: []string{metricsServer, recommender}, Manifests: vpaManifests, CRDs: l.Bin(build.VPACRDFolder),
		Ready: []string{"http://" + recommenderAddress + "/health-check"}, APIService: "v1beta1.metrics.k8s.io",
	}
}

// metricsServerArgs sets the shortest interval that metrics-server accepts.
func metricsServerArgs(l layout.Layout) []string {
	conf := l.PKI(metricsServer + ".conf")
	return []string{
		"--kubeconfig=" + conf, "--authentication-kubeconfig=" + conf, "--authorization-kubeconfig=" + conf,
		"--bind-address=" + network.HostIP, "--secure-port=" + metricsServerPort, "--cert-dir=" + l.Run(metricsServer),
		"--kubelet-preferred-address-types=InternalIP", "--metric-resolution=10s", "--kubelet-request-timeout=8s",
	}
}

func recommenderArgs(l layout.Layout) []string {
	return []string{"--kubeconfig=" + l.PKI(recommender+".conf"), "--address=" + recommenderAddress, "--recommender-interval=5s", "--v=1"}
}
