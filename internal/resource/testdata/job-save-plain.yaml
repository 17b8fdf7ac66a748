metadata:
  annotations:
    etcd-operator.cozystack.io/agent-resources: '&ResourceRequirements{Limits:ResourceList{},Requests:ResourceList{cpu:
      {{100 -3} {<nil>} 100m DecimalSI},memory: {{67108864 0} {<nil>}  BinarySI},},Claims:[]ResourceClaim{},}'
  labels:
    app.kubernetes.io/component: snapshot
    app.kubernetes.io/instance: db
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd-snapshot
    etcd-operator.cozystack.io/attempt: "2"
    etcd-operator.cozystack.io/snapshot: nightly
    etcd-operator.cozystack.io/snapshot-of: db
    etcd-operator.cozystack.io/snapshot-task: save
    velero.io/exclude-from-backup: "true"
  name: nightly-2
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: false
    controller: true
    kind: EtcdSnapshot
    name: nightly
    uid: snapshot-uid
spec:
  activeDeadlineSeconds: 1
  backoffLimit: 0
  template:
    metadata:
      annotations:
        karpenter.sh/do-not-disrupt: "true"
      labels:
        app.kubernetes.io/component: snapshot
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd-snapshot
        etcd-operator.cozystack.io/attempt: "2"
        etcd-operator.cozystack.io/snapshot: nightly
        etcd-operator.cozystack.io/snapshot-of: db
        etcd-operator.cozystack.io/snapshot-task: save
        velero.io/exclude-from-backup: "true"
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
        - /etcd-operator
        - snapshot
        - save
        - --task={"snapshot":"nightly","uid":"snapshot-uid","location":{"pvc":{"claimName":"disk","subPath":"db"}},"compression":"Zstd"}
        image: operator:dev
        imagePullPolicy: IfNotPresent
        name: agent
        ports:
        - containerPort: 8080
          name: progress
          protocol: TCP
        resources:
          requests:
            cpu: 100m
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
        - mountPath: /snapshots
          name: snapshots
      enableServiceLinks: false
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
      - name: snapshots
        persistentVolumeClaim:
          claimName: disk
status: {}
