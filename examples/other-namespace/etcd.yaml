# A cluster in the namespace etcd, for an application in the namespace shop. It needs no Secret. Enter an image with kubectl below.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec:
  tls: {client: {auto: {}}, peer: {auto: {}}}
  auth:
    enabled: true                   # without it, every certificate has full access
    users:
    - {name: shop, roles: [shop]}
    roles:
    - name: shop
      permissions:
      - {prefix: /shop/, access: ReadWrite}
---
# The operator writes the certificate of the user shop into this Secret, and renews it.
apiVersion: v1
kind: Secret
metadata:
  name: demo-client-shop
  labels:
    etcd-operator.cozystack.io/client-certificate-of: demo
  annotations:
    etcd-operator.cozystack.io/common-name: shop
---
# The rest copies the certificate into the namespace shop, every minute.
apiVersion: v1
kind: ServiceAccount
metadata: {name: copy-to-shop}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: copy-to-shop}
data:
  kustomization.yaml: |
    secretGenerator:
    - name: etcd-client
      namespace: shop
      files: [ca.crt, tls.crt, tls.key]
      options: {disableNameSuffixHash: true}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: copy-to-shop}
spec:
  schedule: "* * * * *"             # a new CA has to reach the application within five minutes
  concurrencyPolicy: Replace        # a run that hangs does not hold up the next
  jobTemplate:
    spec:
      template:
        spec:
          serviceAccountName: copy-to-shop
          restartPolicy: OnFailure
          securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
          containers:
          - name: copy
            image: registry.example/kubectl:v1     # it needs no shell
            command: [kubectl, apply, --server-side, --force-conflicts, --kustomize=/copy]
            securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
            volumeMounts:
            - {name: copy, mountPath: /copy}
          volumes:
          - name: copy
            projected:
              sources:
              - configMap: {name: copy-to-shop}
              - secret: {name: demo-client-shop}
