metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher,state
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
    - --watch-join=http://127.0.0.1:2381/metrics
    - --
    - /usr/local/bin/etcd
    - --name=db-m5gq6
    - --data-dir=/var/lib/etcd/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381
    - --advertise-client-urls=http://db-m5gq6.db.prod.svc:2379
    - --initial-advertise-peer-urls=http://db-m5gq6.db.prod.svc:2380
    - --initial-cluster=db-m5gq6=http://db-m5gq6.db.prod.svc:2380
    - --initial-cluster-token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    - --initial-cluster-state=existing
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
  enableServiceLinks: false
  hostname: db-m5gq6
  initContainers:
  - command:
    - /etcd-launcher
    - install
    - /launcher/etcd-launcher
    - /run/etcd-launcher/hosts
    image: operator:dev
    imagePullPolicy: IfNotPresent
    name: install-launcher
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
    terminationMessagePolicy: FallbackToLogsOnError
    volumeMounts:
    - mountPath: /launcher
      name: launcher
    - mountPath: /run/etcd-launcher
      name: state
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
status: {}
