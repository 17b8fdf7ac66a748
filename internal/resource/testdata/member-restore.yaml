metadata:
  labels:
    app.kubernetes.io/component: member
    app.kubernetes.io/instance: db
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    etcd-operator.cozystack.io/cluster: db
    etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    etcd-operator.cozystack.io/member: db-m5gq6
    etcd-operator.cozystack.io/ordinal: "1"
  name: db-m5gq6
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: true
    controller: true
    kind: EtcdCluster
    name: db
    uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
  uid: member-uid
spec:
  bootstrap: true
  clusterName: db
  clusterToken: prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
  initialCluster: db-a=http://db-a:2380
  peerURL: http://db-m5gq6.db.prod.svc:2380
  replicas: 1
  restore:
    artifact:
      checksum: sha256:ab
      etcdVersion: 3.5.35
      sizeBytes: 7
      uri: s3://backups/db/now.db
    minRevision: 50
    revisionBump: 1000
    snapshot: now
    source:
      s3:
        bucket: backups
        caSecretRef:
          name: s3-ca
        credentialsSecretRef:
          name: s3
        endpoint: https://s3.example.com
        key: db/$(AWS_SECRET_ACCESS_KEY).db
        serviceAccountName: reader
  storage:
    size: 1Gi
  version: 3.6.16
