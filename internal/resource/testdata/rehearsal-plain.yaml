metadata:
  annotations:
    etcd-operator.cozystack.io/template: 0f3095b686d0da9b
  labels:
    app.kubernetes.io/component: rehearsal
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd-rehearsal
    etcd-operator.cozystack.io/cluster: ""
    etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
  name: db-rehearsal
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: true
    controller: true
    kind: EtcdCluster
    name: db
    uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
spec:
  automountServiceAccountToken: false
  containers:
  - args:
    - --url=http://127.0.0.1:2379
    - --version=3.6.16
    - --limit=1m4s
    - --
    - /usr/local/bin/etcd
    - --name=rehearsal
    - --data-dir=/var/lib/etcd/data
    - --listen-client-urls=http://127.0.0.1:2379
    - --advertise-client-urls=http://127.0.0.1:2379
    - --listen-peer-urls=http://127.0.0.1:2380
    - --initial-advertise-peer-urls=http://127.0.0.1:2380
    - --initial-cluster=rehearsal=http://127.0.0.1:2380
    - --watch-progress-notify-interval=5s
    - --feature-gates=CompactHashCheck=true
    command:
    - /launcher/etcd-launcher
    - rehearse
    env:
    - name: GOTRACEBACK
      value: none
    - name: PATH
      value: /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    image: registry.example/etcd:v3.6.16
    imagePullPolicy: IfNotPresent
    name: rehearsal
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    terminationMessagePolicy: File
    volumeMounts:
    - mountPath: /var/lib/etcd
      name: data
    - mountPath: /launcher
      name: launcher
      readOnly: true
  enableServiceLinks: false
  hostname: rehearsal
  initContainers:
  - command:
    - /etcd-launcher
    - install
    - /launcher/etcd-launcher
    image: operator:dev
    imagePullPolicy: IfNotPresent
    name: install-launcher
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    terminationMessagePolicy: FallbackToLogsOnError
    volumeMounts:
    - mountPath: /launcher
      name: launcher
  restartPolicy: Never
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  terminationGracePeriodSeconds: 1
  tolerations:
  - effect: NoExecute
    key: node.kubernetes.io/not-ready
    operator: Exists
    tolerationSeconds: 30
  - effect: NoExecute
    key: node.kubernetes.io/unreachable
    operator: Exists
    tolerationSeconds: 30
  volumes:
  - emptyDir: {}
    name: data
  - emptyDir: {}
    name: launcher
status: {}
