apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: {{.PKI}}/kube-proxy.conf}
mode: nftables
{{- if eq .Minor 30}}
featureGates: {NFTablesProxyMode: true}
{{- end}}
bindAddress: "{{.AnyIP}}"
clusterCIDR: {{.PodNet}}
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
oomScoreAdj: 0
healthzBindAddress: 0.0.0.0:10256
metricsBindAddress: 127.0.0.1:10249
