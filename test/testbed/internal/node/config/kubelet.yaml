apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
cgroupRoot: {{.CgroupRoot}}
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
clusterDNS: ["{{.HostIP}}"]
clusterDomain: {{.Domain}}
resolvConf: ""
authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: {{.PKI}}/ca.crt}}
authorization: {mode: Webhook}
tlsCertFile: {{.PKI}}/{{.Name}}-server.crt
tlsPrivateKeyFile: {{.PKI}}/{{.Name}}-server.key
rotateCertificates: false
# Never remove images, because they cannot be pulled again.
imageGCHighThresholdPercent: 100
imageGCLowThresholdPercent: 99
{{- if ge .Minor 35}}
# By default, a kubelet that has pulled an image uses it only under that name, and tries to pull the same image under its loaded name.
imagePullCredentialsVerificationPolicy: NeverVerify
{{- else if ge .Minor 32}}
featureGates: {KubeletCrashLoopBackOffMax: true}
{{- end}}
evictionHard: {memory.available: 50Mi, nodefs.available: 1%, imagefs.available: 1%}
maxPods: 60
{{- if .Tuned}}
nodeStatusUpdateFrequency: 2s
nodeLeaseDurationSeconds: 8
# Changed Secrets reach their volumes after about this time. The default is one minute.
syncFrequency: 10s
serializeImagePulls: false
# The longest delay before a crashing container restarts. By default the delays grow from 10 s to 5 minutes.
crashLoopBackOff: {maxContainerRestartPeriod: 2s}
{{- end}}
