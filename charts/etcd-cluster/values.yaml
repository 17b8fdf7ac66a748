# Name of the EtcdCluster, at most 40 characters. Default: the name of the release. In a parent chart, the alias follows, and
# the names of charts in between: RELEASE-CHART-ALIAS.
# A cluster cannot be renamed: another name is another cluster, without data.
fullnameOverride: ""

# Spec of the EtcdCluster. It can have every field of the API: see docs/reference/api.md of the project. Without a version, the operator
# chooses the newest version of etcd that it supports, and keeps it. To remove a default, set it to null.
# Another source of certificates in tls.client or tls.peer replaces the default auto.
# With memberReplacement.spare: true, a learner on one more node takes the place of a lost member within seconds.
# With deletionProtection: true, the cluster, its schedules and the Secrets with its passwords stay when the release is uninstalled.
# With standby: true and bootstrap.restore, the cluster follows the archive of another one: see docs/operations/standby.md.
spec:
  replicas: 3
  storage:
    size: 1Gi
  tls:
    client: {auto: {}}
    peer: {auto: {}}

# Users of etcd by name. If there are any, etcd requires authentication. Each has one of generatePassword: true, password (in quotes),
# and passwordSecretRef with the name of a Secret that has the key "password". A user without any needs a client certificate. Example:
# {app: {generatePassword: true, permissions: [{prefix: /app/, access: ReadWrite}]}}
users: {}
# Password of the user root, which the operator uses. With it, etcd requires authentication, even without other users. Without it, root gets a
# password that only the operator knows.
rootPassword: ""

# Client certificates by name, each in the Secret CLUSTER-client-NAME. They need spec.tls.client.auto. The common name is the etcd user,
# and defaults to the name. Clients of the HTTP/JSON API need an empty one. Example: {app: {}, gateway: {commonName: ""}}
clientCertificates: {}

# Scheduled snapshots by name. Each has the fields of an EtcdSnapshotSchedule, except clusterRef. Without a destination, snapshots are stored
# on a volume that the operator creates. Example: {nightly: {schedule: "0 2 * * *", retention: {keepLast: 7}}}
# With a bucket (s3, azure or gcs) as destination, continuous: {} also archives every change, and destination.encryptionSecretRef encrypts.
schedules: {}

defragPolicy:
  # Creates an EtcdDefragPolicy. Without one, the operator defragments only when the database is full.
  enabled: false
  # Spec of the EtcdDefragPolicy, except clusterRef. Without a schedule, members are defragmented at any time. Example: {schedule: "0 3 * * *"}
  spec: {}

alerts:
  # Creates alerts for this cluster (a PrometheusRule). Not needed if the chart of the operator has alerts.enabled, which covers all clusters.
  # Prometheus must scrape the metrics of the operator.
  enabled: false
  # Also creates alerts for etcd itself. Prometheus must scrape the metrics of the members: podMonitor.members in the chart of the operator.
  members: false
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
  # Minutes until the alert EtcdClusterUnavailable, if the cluster does not serve reads and writes.
  availableWithinMinutes: 5
  # Hours before a certificate expires at which the alert EtcdCertificateExpires fires.
  certificateHoursLeft: 168

# Labels of all objects.
commonLabels: {}
# Annotations of the EtcdCluster and of the Secrets with passwords and client certificates.
annotations: {}
