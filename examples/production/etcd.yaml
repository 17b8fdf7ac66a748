# A cluster for one application, with snapshots in S3. Enter your store below, and first create its Secret:
#   kubectl create secret generic s3 --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
# The annotations keep Argo CD, Flux and Helm from pruning. If one of them manages that Secret or the Namespace, annotate these too.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass                 # cluster-scoped: if you may not create it, remove it and name an existing class below
metadata:
  name: etcd-production
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
value: 1000000                      # above your applications: on full nodes, members preempt them
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
spec:
  replicas: 3
  version: 3.7.5
  updateStrategy:
    patches: {schedule: "0 3 * * 2"}  # Tuesdays, UTC: updates to the newest patch of this minor version
  deletionProtection: true          # also covers the namespace, the backups, and the Secrets of the store and of clients
  priorityClassName: etcd-production
  storage:
    size: 8Gi                       # gives a quota of 2 GiB
    # storageClassName: fast        # use SSDs: each write waits for the disks of a majority
  resources:
    requests:
      cpu: 500m
      memory: 3Gi                   # fits a database at its quota
  options:
    autoCompactionRetention: 30m    # how long etcd keeps old values
  tls: {client: {auto: {}}, peer: {auto: {}}}
  auth:
    enabled: true                   # root and app log in with certificates
    signedTokens: {}                # for users with passwords: their logins survive restarts of members
    users:
    - {name: app, roles: [app]}
    roles:
    - name: app
      permissions:
      - {prefix: /app/, access: ReadWrite}
  # networkPolicy: {}               # admits only this namespace; needs the chart value networkPolicy.forClusters
---
# The operator writes a client certificate into this Secret, and renews it.
apiVersion: v1
kind: Secret
metadata:
  name: demo-client-app
  labels:
    etcd-operator.cozystack.io/client-certificate-of: demo
  annotations:
    etcd-operator.cozystack.io/common-name: app
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata:
  name: demo
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
spec:
  clusterRef: {name: demo}
  schedule: "@every 1h"
  destination:
    s3:
      endpoint: https://s3.example.com
      region: us-east-1
      bucket: etcd-snapshots
      key: prod/demo
      forcePathStyle: true
      credentialsSecretRef: {name: s3}
  retention: {keepFor: 168h}
  verify: {period: 24h}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefragPolicy
metadata:
  name: demo
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
spec:
  clusterRef: {name: demo}
  schedule: "0 2 * * *"             # UTC; only members with more than 200 MiB of free space in their database
