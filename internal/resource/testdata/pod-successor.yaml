metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher,state,scratch
    contact: storage@example.org
    etcd-operator.cozystack.io/added-annotations: contact
    etcd-operator.cozystack.io/added-labels: team
    etcd-operator.cozystack.io/store-access: ""
    etcd-operator.cozystack.io/successor: '{"member":{"clusterName":"db","version":"3.5.35","storage":{"size":"1Gi"},"resources":{"limits":{"memory":"1Gi"}},"additionalMetadata":{"labels":{"etcd-operator.cozystack.io/cluster-uid":"stolen","team":"storage"},"annotations":{"contact":"storage@example.org"}},"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"disk","operator":"In","values":["fast"]}]}]}},"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"labelSelector":{"matchLabels":{"app.kubernetes.io/component":"member","etcd-operator.cozystack.io/cluster-uid":"5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f"}},"topologyKey":"kubernetes.io/hostname"}]}},"topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"DoNotSchedule"}],"tolerations":[{"key":"dedicated","operator":"Exists"}],"priorityClassName":"important","options":{"quotaBackendBytes":4294967296,"autoCompactionMode":"periodic","autoCompactionRetention":"30m","snapshotCount":10000},"imagePullSecrets":[{"name":"registry"}],"bootstrap":true,"initialCluster":"db-q5t85=http://db-q5t85.db.prod.svc:2380","clusterToken":"prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4","peerURL":"http://db-q5t85.db.prod.svc:2380","replicas":1,"restore":{"source":{"pvc":{"claimName":"data-db-a","subPath":"data"}},"memberData":true,"prepared":true}}}'
    etcd-operator.cozystack.io/template: 36f0353486e1
    kubectl.kubernetes.io/default-container: etcd
  labels:
    app.kubernetes.io/component: successor
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd-successor
    etcd-operator.cozystack.io/cluster: ""
    etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    team: storage
  name: db-q5t85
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
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
        - matchExpressions:
          - key: disk
            operator: In
            values:
            - fast
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - labelSelector:
          matchExpressions:
          - key: etcd-operator.cozystack.io/cluster-uid
            operator: NotIn
            values:
            - 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
          matchLabels:
            app.kubernetes.io/component: member
            etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
        topologyKey: kubernetes.io/hostname
  automountServiceAccountToken: false
  containers:
  - args:
    - --release=/run/recovery/member
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --member=db-q5t85
    - --volume=volume-uid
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
    - --await-host=db-q5t85.db.prod.svc
    - --restart-request=/run/peer-addresses/restart-before
    - --
    - /usr/local/bin/etcd
    - --name=db-q5t85
    - --data-dir=/var/lib/etcd/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381
    - --advertise-client-urls=http://db-q5t85.db.prod.svc:2379
    - --initial-advertise-peer-urls=http://db-q5t85.db.prod.svc:2380
    - --initial-cluster=db-q5t85=http://db-q5t85.db.prod.svc:2380
    - --initial-cluster-token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --initial-cluster-state=existing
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
      failureThreshold: 2147483647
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
    - mountPath: /run/recovery
      name: recovery
      readOnly: true
  enableServiceLinks: false
  hostname: db-q5t85
  imagePullSecrets:
  - name: registry
  initContainers:
  - args:
    - --install=/launcher/etcd-launcher
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --member=db-q5t85
    - --volume=volume-uid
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
    - reach
    - --task={"location":{"pvc":{"claimName":"data-db-a","subPath":"data"}},"memberData":true,"snapDir":"/var/lib/etcd/fetched","installTo":"/scratch/restore-agent","fromSender":true,"quota":4294967296,"maxBytes":17179869184,"exact":true,"etcdVersion":"3.5.35","file":"/scratch/member","dataDir":"/var/lib/etcd/data"}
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
    name: install-launcher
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
    - mountPath: /transfer-tls
      name: transfer-tls
      readOnly: true
    - mountPath: /run/recovery
      name: recovery
      readOnly: true
  - args:
    - --check=settings
    - --expected-bytes=4294967296
    - --reserve-bytes=0
    - --restore=/scratch/member
    - --restore-agent=/scratch/restore-agent
    - --revision-bump=0
    - --release=/run/recovery/member
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --member=db-q5t85
    - --volume=volume-uid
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
    - --await-host=db-q5t85.db.prod.svc
    - --restart-request=/run/peer-addresses/restart-before
    - --
    - /usr/local/bin/etcd
    - --name=db-q5t85
    - --data-dir=/var/lib/etcd/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381
    - --advertise-client-urls=http://db-q5t85.db.prod.svc:2379
    - --initial-advertise-peer-urls=http://db-q5t85.db.prod.svc:2380
    - --initial-cluster=db-q5t85=http://db-q5t85.db.prod.svc:2380
    - --initial-cluster-token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --initial-cluster-state=existing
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
    name: check-settings
    resources:
      limits:
        memory: 1Gi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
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
    - mountPath: /run/recovery
      name: recovery
      readOnly: true
  - args:
    - --install=/launcher/etcd-launcher
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --member=db-q5t85
    - --volume=volume-uid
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
    - --task={"location":{"pvc":{"claimName":"data-db-a","subPath":"data"}},"memberData":true,"snapDir":"/var/lib/etcd/fetched","installTo":"/scratch/restore-agent","fromSender":true,"quota":4294967296,"maxBytes":17179869184,"exact":true,"etcdVersion":"3.5.35","file":"/scratch/member","dataDir":"/var/lib/etcd/data"}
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
        ephemeral-storage: 5376Mi
        memory: 1Gi
      requests:
        ephemeral-storage: 5376Mi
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
    - mountPath: /transfer-tls
      name: transfer-tls
      readOnly: true
    - mountPath: /run/recovery
      name: recovery
      readOnly: true
  - args:
    - --check=data
    - --expected-bytes=4294967296
    - --reserve-bytes=0
    - --restore=/scratch/member
    - --restore-agent=/scratch/restore-agent
    - --revision-bump=0
    - --release=/run/recovery/member
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --member=db-q5t85
    - --volume=volume-uid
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
    - --await-host=db-q5t85.db.prod.svc
    - --restart-request=/run/peer-addresses/restart-before
    - --
    - /usr/local/bin/etcd
    - --name=db-q5t85
    - --data-dir=/var/lib/etcd/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381
    - --advertise-client-urls=http://db-q5t85.db.prod.svc:2379
    - --initial-advertise-peer-urls=http://db-q5t85.db.prod.svc:2380
    - --initial-cluster=db-q5t85=http://db-q5t85.db.prod.svc:2380
    - --initial-cluster-token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f-4
    - --initial-cluster-state=existing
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
    name: check-data
    resources:
      limits:
        memory: 1Gi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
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
    - mountPath: /run/recovery
      name: recovery
      readOnly: true
  priorityClassName: important
  restartPolicy: Always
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
  - name: data
    persistentVolumeClaim:
      claimName: data-db-q5t85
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
  - name: transfer-tls
    projected:
      defaultMode: 288
      sources:
      - secret:
          name: db-transfer-3f661959
          optional: true
  - downwardAPI:
      items:
      - fieldRef:
          apiVersion: v1
          fieldPath: metadata.labels['etcd-operator.cozystack.io/member']
        path: member
      - fieldRef:
          apiVersion: v1
          fieldPath: metadata.annotations['etcd-operator.cozystack.io/sender']
        path: sender
    name: recovery
status: {}
