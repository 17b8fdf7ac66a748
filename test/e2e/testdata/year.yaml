# The production example, with minutes in place of days. The timers that decide about failures keep their defaults.
# No lifetime is a whole number of minutes, which doctor would take for a mistyped number of months.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec:
  replicas: 3
  version: 3.6.16
  deletionProtection: true
  storage:
    size: 2Gi
    storageClassName: $CLASS
    replacedVolumeTTLSeconds: 120
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain}
  resources:
    requests: {cpu: 50m, memory: 256Mi}
  options:
    quotaBackendBytes: $QUOTA
    $COMPACTION
  tls:
    client: {auto: {certificateDuration: 12m30s, caDuration: $CLIENT_CA}}
    peer: {auto: {certificateDuration: 12m30s, caDuration: $PEER_CA}}
  auth:
    enabled: true
    signedTokens: {}
    users:
    - {name: app, roles: [app]}
    roles:
    - name: app
      permissions:
      - {prefix: /app/, access: ReadWrite}
---
apiVersion: v1
kind: Secret
metadata:
  name: demo-client-app
  labels: {etcd-operator.cozystack.io/client-certificate-of: demo}
  annotations: {etcd-operator.cozystack.io/common-name: app}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefragPolicy
metadata: {name: demo}
spec:
  clusterRef: {name: demo}
  schedule: "@every 10m"
  rule: {freeSpaceAbove: 8Mi}
