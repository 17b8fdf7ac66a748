metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher,state,scratch
    etcd-operator.cozystack.io/store-access: s3=12,s3-ca=13
    etcd-operator.cozystack.io/template: 373223a2e428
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
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - podAffinityTerm:
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: member
              etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
          topologyKey: kubernetes.io/hostname
        weight: 100
      - podAffinityTerm:
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: member
              etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
          topologyKey: topology.kubernetes.io/zone
        weight: 50
  automountServiceAccountToken: false
  containers:
  - args:
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    - --member=db-m5gq6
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
    - --await-host=db-m5gq6.db.prod.svc
    - --restart-request=/run/peer-addresses/restart-before
    - --restore=/var/lib/etcd/fetched/snapshot.db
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
    - --quota-backend-bytes=536870912
    - --snapshot-count=106
    - --max-wals=2
    - --watch-progress-notify-interval=5s
    - --feature-gates=CompactHashCheck=true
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
    image: registry.example/etcd:v3.6.16
    imagePullPolicy: IfNotPresent
    livenessProbe:
      failureThreshold: 8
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
      requests:
        cpu: 100m
        memory: 128Mi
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
  initContainers:
  - args:
    - --install=/launcher/etcd-launcher
    - --token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    - --member=db-m5gq6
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
    - --task={"snapshot":"now","location":{"s3":{"endpoint":"https://s3.example.com","bucket":"backups","key":"db/\u0024(AWS_SECRET_ACCESS_KEY).db","credentialsSecretRef":{"name":"s3"},"serviceAccountName":"reader","caSecretRef":{"name":"s3-ca"}}},"installTo":"/scratch/restore-agent","quota":536870912,"maxBytes":17179869184,"exact":true,"expect":{"uri":"s3://backups/db/now.db","sizeBytes":7,"checksum":"sha256:ab","etcdVersion":"3.5.35"},"etcdVersion":"3.6.16","file":"/var/lib/etcd/fetched/snapshot.db","dataDir":"/var/lib/etcd/data"}
    command:
    - /etcd-launcher
    - start
    env:
    - name: AWS_ACCESS_KEY_ID
      valueFrom:
        secretKeyRef:
          key: AWS_ACCESS_KEY_ID
          name: s3
          optional: true
    - name: AWS_SECRET_ACCESS_KEY
      valueFrom:
        secretKeyRef:
          key: AWS_SECRET_ACCESS_KEY
          name: s3
          optional: true
    - name: AWS_SESSION_TOKEN
      valueFrom:
        secretKeyRef:
          key: AWS_SESSION_TOKEN
          name: s3
          optional: true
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
      requests:
        cpu: 100m
        memory: 128Mi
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
    - mountPath: /store-ca
      name: store-ca
      readOnly: true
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
  serviceAccountName: reader
  subdomain: db
  terminationGracePeriodSeconds: 60
  volumes:
  - name: data
    persistentVolumeClaim:
      claimName: data-db-m5gq6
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
  - name: store-ca
    projected:
      defaultMode: 288
      sources:
      - secret:
          items:
          - key: ca.crt
            path: ca.crt
          name: s3-ca
          optional: true
status: {}
