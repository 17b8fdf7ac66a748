metadata:
  annotations:
    etcd-operator.cozystack.io/agent-resources: '&ResourceRequirements{Limits:ResourceList{ephemeral-storage:
      {{268435456 0} {<nil>}  BinarySI},},Requests:ResourceList{cpu: {{100 -3} {<nil>}
      100m DecimalSI},ephemeral-storage: {{268435456 0} {<nil>}  BinarySI},memory:
      {{67108864 0} {<nil>}  BinarySI},},Claims:[]ResourceClaim{},}'
    etcd-operator.cozystack.io/verify: "2026-01-02T12:00:00Z"
  labels:
    app.kubernetes.io/component: snapshot
    app.kubernetes.io/instance: db
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd-snapshot
    etcd-operator.cozystack.io/attempt: "1"
    etcd-operator.cozystack.io/snapshot: nightly
    etcd-operator.cozystack.io/snapshot-of: db
    etcd-operator.cozystack.io/snapshot-task: drill
    velero.io/exclude-from-backup: "true"
  name: nightly-drill-b318c3-1
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: false
    controller: true
    kind: EtcdSnapshot
    name: nightly
    uid: snapshot-uid
spec:
  activeDeadlineSeconds: 3600
  backoffLimit: 0
  template:
    metadata:
      annotations:
        karpenter.sh/do-not-disrupt: "true"
      labels:
        app.kubernetes.io/component: snapshot
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd-snapshot
        etcd-operator.cozystack.io/attempt: "1"
        etcd-operator.cozystack.io/snapshot: nightly
        etcd-operator.cozystack.io/snapshot-of: db
        etcd-operator.cozystack.io/snapshot-task: drill
        velero.io/exclude-from-backup: "true"
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
        - /agent/etcd-operator
        - snapshot
        - drill
        - --task={"snapshot":"nightly","uid":"snapshot-uid","location":{"pvc":{"claimName":"disk","subPath":"db/nightly.db.zst"}},"exact":true,"compression":"Zstd","expect":{"uri":"pvc://disk/db/nightly.db.zst","sizeBytes":20480,"checksum":"sha256:abc","revision":7},"etcdVersion":"3.6.16"}
        image: registry.example/etcd:v3.6.16
        imagePullPolicy: IfNotPresent
        name: agent
        ports:
        - containerPort: 8080
          name: progress
          protocol: TCP
        resources:
          limits:
            ephemeral-storage: 256Mi
          requests:
            cpu: 100m
            ephemeral-storage: 256Mi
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
        - mountPath: /scratch
          name: scratch
        - mountPath: /agent
          name: agent
          readOnly: true
        - mountPath: /snapshots
          name: snapshots
          readOnly: true
      enableServiceLinks: false
      initContainers:
      - command:
        - /etcd-operator
        - snapshot
        - install
        - /agent/etcd-operator
        image: operator:dev
        imagePullPolicy: IfNotPresent
        name: install-agent
        resources:
          limits:
            ephemeral-storage: 256Mi
          requests:
            cpu: 100m
            ephemeral-storage: 256Mi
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
        - mountPath: /agent
          name: agent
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
        name: scratch
      - emptyDir: {}
        name: agent
      - name: snapshots
        persistentVolumeClaim:
          claimName: disk
status: {}
