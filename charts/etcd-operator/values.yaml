# The chart also takes the values of version 0.5 under their names, see docs/operations/install.md. They take precedence over those below.

global:
  # Secrets for pulling the image of the operator, as names or as objects. The chart adds them to imagePullSecrets.
  imagePullSecrets: []

# Name of the objects, at most 40 characters. Default: the name of the release. Two releases with the same name, in different namespaces,
# need different names here, because some objects are cluster-scoped. The second one also needs crds.enabled=false.
fullnameOverride: ""
# Second part of the names of all objects: RELEASE-NAME. Left out if the name of the release contains it.
nameOverride: ""

image:
  # Image of the operator, without a tag. The Pods of members also use it, for an init container that installs the launcher of etcd.
  repository: localhost/etcd-operator
  # Tag of the image. Default: the appVersion of the chart.
  tag: ""
  # Digest of the image, for example sha256:... It is used instead of the tag.
  digest: ""
  # When nodes pull the image: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent
# Secrets for pulling the image of the operator, for example [{name: registry}]. Members pull the same image in their own namespaces, with
# spec.imagePullSecrets of their EtcdCluster.
imagePullSecrets: []

# Repository of the etcd images, without a tag: it is "v" and spec.version. Default: the one that is built into the operator.
etcdImageRepository: ""
# Images by version, such as {3.7.5: REPOSITORY:v3.7.5@sha256:DIGEST}. Other versions come from etcdImageRepository.
etcdImages: {}

# Lets clusters set imageRepository, imageTagSuffix, extraArgs and env. Everyone who may edit an EtcdCluster can then run any image.
allowCustomization: false

join:
  # Where clusters may join a running etcd outside their own namespace, as NAMESPACE=NAMESPACE or NAMESPACE=CIDR. The first
  # namespace is that of the EtcdCluster, or * for all. Its users can then take over any etcd there that lets them in.
  allow: []

# Leaves the user and group IDs of the operator and of the Pods that it creates to the platform: true, false, or auto, which means on
# OpenShift.
platformUserIDs: auto

# Number of operator Pods. One of them is the leader and does the work. The others are ready to take over.
replicas: 2
# Elects the leader. It is required for more than one replica, and for the strategy RollingUpdate. Without it, the strategy is Recreate.
leaderElection: true
# Lets a busy API server renew the leader's Leases with the priority of Kubernetes' own leader elections (a FlowSchema). It has no effect
# with watchNamespaces.
leasePriority: true

# Namespaces in which the operator manages clusters. Default: all. With a list, the operator gets a Role in each of these namespaces instead
# of a ClusterRole.
watchNamespaces: []

# DNS domain of the Kubernetes cluster, for the full names in certificates. Members use names that end in .svc. Default: cluster.local.
clusterDomain: ""

# Maximum number of clusters and members that the operator works on at the same time. 0 means the operator's default.
maxConcurrentReconciles: 0

shard:
  # Name of a further release that shares the clusters with the first one, in the same namespace. See docs/operations/fleets.md.
  name: ""
  # Label selector of the EtcdClusters that this release manages, for example "shard=b" or "!shard". Default: all.
  selector: ""

limits:
  # Healthy clusters that the operator reconciles per second at startup. Default: 50. 0 means no limit.
  startRate: null
  # Clusters that replace a member at the same time. Default: 20. 0 means no limit.
  replacements: null
  # Clusters that roll out a new configuration, or restart a container to disconnect clients, at the same time. Default: 20. 0 means no limit.
  rollouts: null
  # Snapshots that are saved or verified at the same time. Default: 20. 0 means no limit.
  snapshots: null
  # Time after which a replacement, a rollout or a snapshot no longer counts towards its limit. Default: 10m.
  maxTurn: null

# How long a member keeps serving before it stops, so that all nodes stop routing to it: 3s to 15s. Default: 3s.
# Use 13s on GKE without Dataplane V2. Members get it with their next Pod.
memberShutdownDelay: ""

# How often the operator compares the data of all members of a cluster, for example 6h. Default: 1h. Above 64 MiB, the interval is 24 times
# as long. "0" turns regular comparisons off.
consistencyCheckInterval: ""

log:
  # Log level: error, info, debug, or a number for more details.
  level: info

crds:
  # Installs the CRDs. They stay when the release is uninstalled, and so do the clusters.
  enabled: true

# Creates the namespace of the release, with the Pod Security level "restricted". This is for "helm template" and GitOps tools: "helm install"
# needs --create-namespace instead. The namespace stays when the release is uninstalled, because the clusters in it would be deleted, too.
createNamespace: false

serviceAccount:
  # Creates the ServiceAccount of the operator.
  create: true
  # Name of the ServiceAccount. Default: the name of the release. Required if the chart does not create it.
  name: ""
  # Annotations of the ServiceAccount.
  annotations: {}

rbac:
  # Aggregates RBAC permissions for the operator's resources into the ClusterRoles view, edit and admin of Kubernetes.
  aggregate: true

protection:
  # Protects clusters against accidental deletion: users cannot delete EtcdMembers and member PVCs, nor the
  # CRDs while clusters exist (ValidatingAdmissionPolicies). See docs/operations/protection.md.
  enabled: true
  # Rejects new EtcdClusters without TLS for clients and between members, or whose clients need neither a certificate nor a password.
  requireTLS: false

metrics:
  # Serves the metrics of the operator.
  enabled: true
  # HTTPS port of the metrics. Clients need the RBAC permission "get" on the path /metrics: see the ClusterRole <release>-metrics-reader.
  port: 8443

profiling:
  # Serves Go's profiles at 127.0.0.1:6060 in the operator's Pods, for "kubectl port-forward". See docs/operations/performance.md.
  enabled: false

podMonitor:
  # Creates a PodMonitor, so that Prometheus scrapes the metrics. It needs the CRDs of the Prometheus operator.
  enabled: false
  # Creates another PodMonitor, so that Prometheus scrapes the metrics of etcd from all members. See docs/operations/monitoring.md.
  members: false
  # Labels of the PodMonitors.
  labels: {}
  # How often Prometheus scrapes the metrics.
  interval: 30s
  # Changes the metrics of the operator before Prometheus stores them, for example [{action: labeldrop, regex: cluster}].
  metricRelabelings: []
  # Where Prometheus finds its token, for example {credentials: {name: scraper-token, key: token}}. Default: the chart creates a
  # ServiceAccount with a token that can only read these metrics.
  authorization: {}

alerts:
  # Creates alerts (a PrometheusRule). It needs the CRDs of the Prometheus operator, and podMonitor.enabled. With
  # podMonitor.members there are also alerts for etcd itself. See docs/operations/monitoring.md.
  enabled: false
  # Labels of the PrometheusRule.
  labels: {}
  # Labels for each alert, for routing in Alertmanager. They do not override severity.
  ruleLabels: {}
  # Names of alerts to leave out, for example [EtcdDatabaseFragmented].
  disabled: []
  # Base URL of the alerts' runbook links: the manual's directory docs/operations. Empty means no links. A release sets it.
  manual: ""
  # Hours until the alert EtcdSnapshotOverdue, after a scheduled snapshot was due and is not complete.
  snapshotWithinHours: 2
  # Hours until the alert EtcdSnapshotNotVerified, after a verified snapshot was due.
  verifiedWithinHours: 24
  # Minutes until the alert EtcdRolloutStuck, if members do not run the desired configuration.
  rolloutWithinMinutes: 60
  # Minutes until the alert EtcdClusterUnavailable, if a cluster does not serve reads and writes.
  availableWithinMinutes: 5
  # Hours before a certificate expires at which the alert EtcdCertificateExpires fires. Keep it below a third of the shortest lifetime,
  # because certificates are renewed when a third is left.
  certificateHoursLeft: 168

dashboards:
  # Creates ConfigMaps with two dashboards for Grafana: one for the operator, and one for a cluster. The latter needs podMonitor.members.
  enabled: false
  # Labels of the ConfigMaps. Grafana's sidecar selects them.
  labels: {grafana_dashboard: "1"}
  # Annotations of the ConfigMaps, for example the folder in Grafana.
  annotations: {}

podDisruptionBudget:
  # Keeps at least one operator Pod running while nodes are drained. It is created only for more than one replica.
  enabled: true

networkPolicy:
  # Blocks all connections to the operator, except those to its metrics.
  enabled: false
  # Lets EtcdClusters ask for NetworkPolicies with spec.networkPolicy. Users who may edit an EtcdCluster can then open connections that the
  # namespace denies by default. See docs/operations/network.md.
  forClusters: false

# Resources of the operator.
resources:
  requests:
    cpu: 100m
    memory: 64Mi
  limits:
    memory: 2Gi
# Soft memory limit of the Go runtime (GOMEMLIMIT). If it is above 90 % of the memory limit, the chart lowers it. Empty means no limit.
goMemLimit: 1800MiB
# By how many percent the heap can grow before a garbage collection (GOGC). A low value saves memory, and costs some CPU time.
goGC: 50

# Security context of the operator Pods. With platformUserIDs, the chart leaves out runAsUser and runAsGroup.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
# Security context of the operator's container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# More arguments of the operator. They take precedence over those that the chart sets.
extraArgs: []
# More environment variables of the operator, for example [{name: HTTPS_PROXY, value: "http://proxy:3128"}].
extraEnv: []
# More volumes of the operator Pods.
volumes: []
# Mounts of these volumes in the operator's container.
volumeMounts: []

# How the operator Pods are replaced, as in a Deployment. Without leaderElection: Recreate.
strategy: {}
# Annotations of the operator's Deployment.
deploymentAnnotations: {}
# Labels of all objects except the CRDs.
commonLabels: {}
# Annotations of the operator Pods.
podAnnotations: {}
# Labels of the operator Pods.
podLabels: {}
# Node labels that the operator Pods require.
nodeSelector: {}
# Taints that the operator Pods tolerate.
tolerations: []
# Affinity of the operator Pods.
affinity: {}
# How operator Pods are spread. Default: over different nodes, where possible.
topologySpreadConstraints: []
# PriorityClass of the operator Pods.
priorityClassName: ""
# DNS settings of the operator Pods.
dnsConfig: {}
# Additional lines in /etc/hosts of the operator Pods.
hostAliases: []

# More objects that belong to the release, as objects or as text. They can contain templates.
extraObjects: []
