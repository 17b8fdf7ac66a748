metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher,state
    etcd-operator.cozystack.io/member-id: a1
    etcd-operator.cozystack.io/template: dc9d990fe5a5
    kubectl.kubernetes.io/default-container: etcd
  labels:
    app.kubernetes.io/component: member
    app.kubernetes.io/instance: db
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    etcd-operator.cozystack.io/cluster: db
    etcd-operator.cozystack.io/cluster-uid: 5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    etcd-operator.cozystack.io/member: db-x7k2p
    etcd-operator.cozystack.io/ordinal: ""
    etcd-operator.cozystack.io/role: voter
    etcd-operator.cozystack.io/takes-clients: "true"
  name: db-x7k2p
  namespace: prod
  ownerReferences:
  - apiVersion: etcd-operator.cozystack.io/v1alpha2
    blockOwnerDeletion: true
    controller: true
    kind: EtcdMember
    name: db-x7k2p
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
    - --member=db-x7k2p
    - --volume=volume-uid
    - --grant=adopted
    - --role=$(MEMBER_ROLE)
    - --recorded=$(MEMBER_ID)
    - --pod=$(POD_UID)
    - --recorded-pod=$(RECORDED_POD_UID)
    - --data-dir=/var/lib/etcd
    - --marker=/var/lib/etcd/member.json
    - --state-dir=/run/etcd-launcher
    - --hosts=/run/etcd-launcher/hosts
    - --peers=/run/peer-addresses/hosts
    - --address=$(POD_IP)
    - --await-host=db-x7k2p.db.prod.svc
    - --restart-request=/run/peer-addresses/restart-before
    - --
    - /usr/local/bin/etcd
    - --name=db-x7k2p
    - --data-dir=/var/lib/etcd
    - --listen-client-urls=https://0.0.0.0:2379
    - --listen-peer-urls=https://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381
    - --advertise-client-urls=https://db-x7k2p.db.prod.svc:2379
    - --initial-advertise-peer-urls=https://db-x7k2p.db.prod.svc:2380
    - --initial-cluster=db-5r2pq=http://db-5r2pq.db.prod.svc:2380,db-x7k2p=http://db-x7k2p.db.prod.svc:2380
    - --initial-cluster-token=prod-db-5f0c5c5e-8f0b-4a6c-9d8e-3b7a1c2d4e5f
    - --initial-cluster-state=existing
    - --cert-file=/etc/etcd/tls/client/tls.crt
    - --key-file=/etc/etcd/tls/client/tls.key
    - --client-cert-auth
    - --trusted-ca-file=/etc/etcd/tls/client/ca.crt
    - --peer-cert-file=/etc/etcd/tls/peer/tls.crt
    - --peer-key-file=/etc/etcd/tls/peer/tls.key
    - --peer-client-cert-auth
    - --peer-trusted-ca-file=/etc/etcd/tls/peer/ca.crt
    - --quota-backend-bytes=1020054732
    - --auto-compaction-mode=periodic
    - --auto-compaction-retention=5m
    - --snapshot-count=100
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
      failureThreshold: 10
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
    - mountPath: /etc/etcd/tls/client
      name: client-tls
      readOnly: true
    - mountPath: /etc/etcd/tls/peer
      name: peer-tls
      readOnly: true
  enableServiceLinks: false
  hostname: db-x7k2p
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
      claimName: data-db-x7k2p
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
  - name: client-tls
    projected:
      defaultMode: 288
      sources:
      - secret:
          items:
          - key: tls.crt
            path: tls.crt
          - key: tls.key
            path: tls.key
          name: db-x7k2p-server-tls
      - configMap:
          items:
          - key: ca.crt
            path: ca.crt
          name: db-client-trust-c1
  - name: peer-tls
    projected:
      defaultMode: 288
      sources:
      - secret:
          items:
          - key: tls.crt
            path: tls.crt
          - key: tls.key
            path: tls.key
          name: db-x7k2p-peer-tls
      - configMap:
          items:
          - key: ca.crt
            path: ca.crt
          name: db-peer-trust-p1
status: {}
