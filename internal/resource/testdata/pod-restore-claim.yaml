metadata:
  annotations:
    contact: storage@example.org
    etcd-operator.cozystack.io/added-annotations: contact
    etcd-operator.cozystack.io/added-labels: team
    etcd-operator.cozystack.io/store-access: ""
    etcd-operator.cozystack.io/template: 42d14abb5b5b
    kubectl.kubernetes.io/default-container: etcd
  labels:
    app.kubernetes.io/component: member
    app.kubernetes.io/instance: db
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    etcd-operator.cozystack.io/cluster: db
    etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    etcd-operator.cozystack.io/member: db-m5gq6
    etcd-operator.cozystack.io/ordinal: "1"
    etcd-operator.cozystack.io/role: learner
    etcd-operator.cozystack.io/takes-clients: "true"
    team: storage
  name: db-m5gq6
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: true
    controller: true
    kind: EtcdMember
    name: db-m5gq6
    uid: member-uid
spec:
  automountServiceAccountToken: false
  containers:
  - args:
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    - --member=db-m5gq6
    - --volume=$(POD_UID)
    - --grant=empty
    - --role=$(MEMBER_ROLE)
    - --recorded=$(MEMBER_ID)
    - --pod=$(POD_UID)
    - --recorded-pod=$(RECORDED_POD_UID)
    - --data-dir=/var/lib/etcd/data
    - --marker=/var/lib/etcd/member.json
    - --state-dir=/run/etcd-launcher
    - --hosts=/run/etcd-launcher/hosts
    - --peers=/run/peer-addresses/hosts
    - --address=$(POD_IP)
    - --await-host=db-m5gq6.db.prod.svc
    - --restart-request=/run/peer-addresses/restart-before
    - --restore=/scratch/snapshot.db
    - --restore-agent=/scratch/restore-agent
    - --revision-bump=1000
    - --min-revision=50
    - --
    - /usr/local/bin/etcd
    - --name=db-m5gq6
    - --data-dir=/var/lib/etcd/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381
    - --advertise-client-urls=http://db-m5gq6.db.prod.svc:2379
    - --initial-advertise-peer-urls=http://db-m5gq6.db.prod.svc:2380
    - --initial-cluster=db-a=http://db-a:2380
    - --initial-cluster-token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    - --initial-cluster-state=new
    - --quota-backend-bytes=4294967296
    - --auto-compaction-mode=periodic
    - --auto-compaction-retention=30m
    - --snapshot-count=10000
    - --max-wals=2
    - --experimental-watch-progress-notify-interval=5s
    - --experimental-compact-hash-check-enabled=true
    command:
    - /launcher/etcd-launcher
    - start
    env:
    - name: GOTRACEBACK
      value: none
    - name: PATH
      value: /launcher/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    - name: MEMBER_ROLE
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.labels['etcd-operator.cozystack.io/role']
    - name: MEMBER_ID
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.annotations['etcd-operator.cozystack.io/member-id']
    - name: POD_UID
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.uid
    - name: RECORDED_POD_UID
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.annotations['etcd-operator.cozystack.io/uid']
    - name: POD_IP
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: status.podIP
    image: registry.example/etcd:v3.5.35
    imagePullPolicy: IfNotPresent
    livenessProbe:
      failureThreshold: 42
      httpGet:
        path: /livez
        port: metrics
        scheme: HTTP
      periodSeconds: 10
      timeoutSeconds: 15
    name: etcd
    ports:
    - containerPort: 2379
      name: client
      protocol: TCP
    - containerPort: 2380
      name: peer
      protocol: TCP
    - containerPort: 2381
      name: metrics
      protocol: TCP
    readinessProbe:
      failureThreshold: 3
      httpGet:
        path: /readyz
        port: metrics
        scheme: HTTP
      periodSeconds: 1
      timeoutSeconds: 3
    resources:
      limits:
        memory: 1Gi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    startupProbe:
      failureThreshold: 1800
      httpGet:
        path: /livez
        port: metrics
        scheme: HTTP
      periodSeconds: 1
      timeoutSeconds: 5
    terminationMessagePolicy: FallbackToLogsOnError
    volumeMounts:
    - mountPath: /var/lib/etcd
      name: data
    - mountPath: /launcher
      name: launcher
      readOnly: true
    - mountPath: /run/etcd-launcher
      name: state
    - mountPath: /run/peer-addresses
      name: peer-addresses
      readOnly: true
    - mountPath: /etc/hosts
      name: state
      subPath: hosts
    - mountPath: /scratch
      name: scratch
  enableServiceLinks: false
  hostname: db-m5gq6
  imagePullSecrets:
  - name: registry
  initContainers:
  - args:
    - --install=/launcher/etcd-launcher
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    - --member=db-m5gq6
    - --volume=$(POD_UID)
    - --grant=empty
    - --role=$(MEMBER_ROLE)
    - --recorded=$(MEMBER_ID)
    - --pod=$(POD_UID)
    - --recorded-pod=$(RECORDED_POD_UID)
    - --data-dir=/var/lib/etcd/data
    - --marker=/var/lib/etcd/member.json
    - --state-dir=/run/etcd-launcher
    - --hosts=/run/etcd-launcher/hosts
    - --
    - /etcd-operator
    - snapshot
    - fetch
    - --task={"snapshot":"now","location":{"pvc":{"claimName":"backups","subPath":"db/now.db.zst"}},"installTo":"/scratch/restore-agent","quota":4294967296,"maxBytes":17179869184,"exact":true,"expect":{"uri":"s3://backups/db/now.db","sizeBytes":7,"checksum":"sha256:ab","etcdVersion":"3.5.35"},"etcdVersion":"3.5.35","file":"/scratch/snapshot.db","dataDir":"/var/lib/etcd/data"}
    command:
    - /etcd-launcher
    - start
    env:
    - name: MEMBER_ROLE
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.labels['etcd-operator.cozystack.io/role']
    - name: MEMBER_ID
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.annotations['etcd-operator.cozystack.io/member-id']
    - name: POD_UID
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.uid
    - name: RECORDED_POD_UID
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.annotations['etcd-operator.cozystack.io/uid']
    image: operator:dev
    imagePullPolicy: IfNotPresent
    name: fetch-snapshot
    resources:
      limits:
        memory: 1Gi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    terminationMessagePath: /dev/termination-log
    terminationMessagePolicy: File
    volumeMounts:
    - mountPath: /launcher
      name: launcher
    - mountPath: /run/etcd-launcher
      name: state
    - mountPath: /var/lib/etcd
      name: data
    - mountPath: /scratch
      name: scratch
    - mountPath: /snapshots
      name: snapshots
      readOnly: true
  priorityClassName: important
  restartPolicy: Always
  schedulingGates:
  - name: etcd-operator.cozystack.io/first-start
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
  subdomain: db
  terminationGracePeriodSeconds: 60
  tolerations:
  - key: dedicated
    operator: Exists
  topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: DoNotSchedule
  volumes:
  - emptyDir:
      medium: Memory
      sizeLimit: 512Mi
    name: data
  - emptyDir: {}
    name: launcher
  - emptyDir: {}
    name: state
  - downwardAPI:
      items:
      - fieldRef:
          apiVersion: v1
          fieldPath: metadata.annotations['etcd-operator.cozystack.io/peer-addresses']
        path: hosts
      - fieldRef:
          apiVersion: v1
          fieldPath: metadata.annotations['etcd-operator.cozystack.io/restart-before']
        path: restart-before
    name: peer-addresses
  - emptyDir: {}
    name: scratch
  - name: snapshots
    persistentVolumeClaim:
      claimName: backups
status: {}
