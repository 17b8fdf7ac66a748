# A cluster for Kamaji's control planes. Apply it in the namespace that datastore.yaml names.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec:
  storage:
    size: 8Gi
    # For a platform that deletes clusters without their namespace, and wants their data gone:
    # persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  options:
    autoCompactionRetention: 5m     # Kamaji turns off the compaction of its API servers
  tls: {client: {auto: {}}, peer: {auto: {}}}
  auth:
    enabled: true                   # Kamaji adds a user for each tenant, but never turns authentication on
    signedTokens: {}
---
# The operator writes a client certificate into this Secret, and renews it.
apiVersion: v1
kind: Secret
metadata:
  name: demo-client-root
  labels:
    etcd-operator.cozystack.io/client-certificate-of: demo
  annotations:
    etcd-operator.cozystack.io/common-name: root
