metadata:
  annotations:
    contact: storage@example.org
    etcd-operator.cozystack.io/recovery: token
  labels:
    app.kubernetes.io/component: data-reader
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd-data-reader
    etcd-operator.cozystack.io/cluster: ""
    etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    team: storage
    velero.io/exclude-from-backup: "true"
  name: db-read
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: true
    controller: true
    kind: EtcdCluster
    name: db
    uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
spec:
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - preference:
          matchExpressions:
          - key: disk
            operator: In
            values:
            - fast
        weight: 100
  automountServiceAccountToken: false
  containers:
  - command:
    - /etcd-operator
    - snapshot
    - send
    - --task={"location":{"pvc":{"claimName":"data-db-a","subPath":"data"}},"memberData":true,"sender":{"name":"db-read","address":":2380"},"exact":true,"etcdVersion":"3.5.35"}
    image: operator:dev
    imagePullPolicy: IfNotPresent
    name: sender
    resources:
      limits:
        memory: 1Gi
      requests:
        cpu: 10m
        memory: 64Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    terminationMessagePath: /dev/termination-log
    terminationMessagePolicy: File
    volumeMounts:
    - mountPath: /snapshots
      name: snapshots
      readOnly: true
    - mountPath: /transfer-tls
      name: transfer-tls
      readOnly: true
  enableServiceLinks: false
  hostname: data-reader
  imagePullSecrets:
  - name: registry
  initContainers:
  - command:
    - /etcd-operator
    - snapshot
    - inspect
    - --task={"location":{"pvc":{"claimName":"data-db-a","subPath":"data"}},"memberData":true,"exact":true,"etcdVersion":"3.5.35"}
    image: operator:dev
    imagePullPolicy: IfNotPresent
    name: agent
    resources:
      limits:
        memory: 1Gi
      requests:
        cpu: 10m
        memory: 64Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    terminationMessagePath: /dev/termination-log
    terminationMessagePolicy: File
    volumeMounts:
    - mountPath: /snapshots
      name: snapshots
      readOnly: true
  priorityClassName: important
  restartPolicy: Never
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seLinuxChangePolicy: Recursive
    seLinuxOptions:
      level: s0:c195,c620,c686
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
  - key: dedicated
    operator: Exists
  - effect: NoSchedule
    key: node.kubernetes.io/unschedulable
    operator: Exists
  volumes:
  - name: snapshots
    persistentVolumeClaim:
      claimName: data-db-a
  - name: transfer-tls
    projected:
      defaultMode: 288
      sources:
      - secret:
          name: db-transfer-3f661959
status: {}
