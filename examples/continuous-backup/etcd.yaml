# A cluster that can be restored to any second of the last week. Enter your store below, and first create two Secrets:
#   kubectl create secret generic s3 --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
#   age-keygen -o keys.txt && kubectl create secret generic backup-keys --from-file=keys.txt
# Keep keys.txt outside Kubernetes too: nothing can be restored without it.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec:
  replicas: 3
  storage: {size: 8Gi}
  options:
    autoCompactionRetention: 30m    # the archiver can be away for this long without a gap
  tls: {client: {auto: {}}, peer: {auto: {}}}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata: {name: demo}
spec:
  clusterRef: {name: demo}
  schedule: "@every 6h"
  continuous: {}
  retention: {keepFor: 168h}
  compression: Zstd
  destination:
    s3:
      endpoint: https://s3.example.com
      bucket: etcd-snapshots
      key: prod/demo
      forcePathStyle: true
      credentialsSecretRef: {name: s3}
    encryptionSecretRef: {name: backup-keys}
