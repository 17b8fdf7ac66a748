metadata:
  annotations:
    contact: storage@example.org
    etcd-operator.cozystack.io/agent-resources: '&ResourceRequirements{Limits:ResourceList{},Requests:ResourceList{cpu:
      {{100 -3} {<nil>} 100m DecimalSI},memory: {{67108864 0} {<nil>}  BinarySI},},Claims:[]ResourceClaim{},}'
  labels:
    app.kubernetes.io/component: snapshot
    app.kubernetes.io/instance: db
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd-snapshot
    etcd-operator.cozystack.io/attempt: "1"
    etcd-operator.cozystack.io/snapshot: nightly
    etcd-operator.cozystack.io/snapshot-of: db
    etcd-operator.cozystack.io/snapshot-task: save
    team: storage
    velero.io/exclude-from-backup: "true"
  name: nightly-1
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
        contact: storage@example.org
        karpenter.sh/do-not-disrupt: "true"
      labels:
        app.kubernetes.io/component: snapshot
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd-snapshot
        etcd-operator.cozystack.io/attempt: "1"
        etcd-operator.cozystack.io/snapshot: nightly
        etcd-operator.cozystack.io/snapshot-of: db
        etcd-operator.cozystack.io/snapshot-task: save
        team: storage
        velero.io/exclude-from-backup: "true"
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
        - /etcd-operator
        - snapshot
        - save
        - --task={"snapshot":"nightly","uid":"snapshot-uid","location":{"s3":{"endpoint":"https://s3.example.org","bucket":"backup","key":"db","credentialsSecretRef":{"name":"store"},"serviceAccountName":"backup","region":"eu","caSecretRef":{"name":"store-ca"}}},"compression":"Zstd","endpoints":[{"member":"db-a","url":"https://db-a.db.prod.svc:2379"}]}
        env:
        - name: ETCD_USER
          value: root
        - name: ETCD_PASSWORD
          valueFrom:
            secretKeyRef:
              key: password
              name: db-operator-root
              optional: true
        - name: AWS_ACCESS_KEY_ID
          valueFrom:
            secretKeyRef:
              key: AWS_ACCESS_KEY_ID
              name: store
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom:
            secretKeyRef:
              key: AWS_SECRET_ACCESS_KEY
              name: store
        - name: AWS_SESSION_TOKEN
          valueFrom:
            secretKeyRef:
              key: AWS_SESSION_TOKEN
              name: store
              optional: true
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
        - mountPath: /etcd-tls
          name: etcd-tls
          readOnly: true
        - mountPath: /store-ca
          name: store-ca
          readOnly: true
      enableServiceLinks: false
      imagePullSecrets:
      - name: registry
      restartPolicy: Never
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: backup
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
      - name: etcd-tls
        projected:
          defaultMode: 288
          sources:
          - configMap:
              items:
              - key: ca.crt
                path: ca.crt
              name: db-client-trust-c1
          - secret:
              items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              name: db-operator-tls
      - name: store-ca
        projected:
          defaultMode: 288
          sources:
          - secret:
              items:
              - key: ca.crt
                path: ca.crt
              name: store-ca
status: {}
