data:
  ca.crt: |
    PEM
  endpoints: https://db-m5gq6.db.prod.svc:2379
  service: https://db-client.prod.svc:2379
metadata:
  labels:
    app.kubernetes.io/component: cluster
    app.kubernetes.io/instance: db
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    etcd-operator.cozystack.io/cluster: db
    etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    velero.io/exclude-from-backup: "true"
  name: db-connection
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: true
    controller: true
    kind: EtcdCluster
    name: db
    uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
