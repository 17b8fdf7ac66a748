# Most settings of the chart, for "make lint-manifests".
replicas: 3
watchNamespaces: [team-a, team-b]
crds: {enabled: false}
createNamespace: true
podMonitor: {enabled: true, members: true}
alerts: {enabled: true}
dashboards: {enabled: true}
networkPolicy: {enabled: true, forClusters: true}
protection: {requireTLS: true}
priorityClassName: system-cluster-critical
extraArgs: [--zap-encoder=json]
extraEnv: [{name: HTTPS_PROXY, value: "http://proxy.example:3128"}]
volumes: [{name: extra, emptyDir: {}}]
volumeMounts: [{name: extra, mountPath: /extra}]
deploymentAnnotations: {team: storage}
podAnnotations: {team: storage}
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: infra, operator: Exists}]
extraObjects: [{apiVersion: v1, kind: ConfigMap, metadata: {name: extra}}]
