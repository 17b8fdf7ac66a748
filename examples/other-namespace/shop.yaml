# For the namespace shop. The namespace etcd may fill this one Secret, and shop gets no rights there.
apiVersion: v1
kind: Secret
metadata: {name: etcd-client}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: fill-etcd-client}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [etcd-client], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: fill-etcd-client}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: fill-etcd-client}
subjects:
- {kind: ServiceAccount, name: copy-to-shop, namespace: etcd}
---
# etcdctl stands for your application. It restarts until the first copy has arrived.
apiVersion: v1
kind: Pod
metadata: {name: shop}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: shop
    image: registry.example/etcd:v3
    command: [etcdctl, watch, --prefix, /shop/]
    env:
    - {name: ETCDCTL_ENDPOINTS, value: "https://demo-client.etcd.svc:2379"}
    - {name: ETCDCTL_CACERT, value: /etc/etcd-client/ca.crt}
    - {name: ETCDCTL_CERT, value: /etc/etcd-client/tls.crt}
    - {name: ETCDCTL_KEY, value: /etc/etcd-client/tls.key}
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts:
    - {name: etcd, mountPath: /etc/etcd-client}
  volumes:
  - name: etcd
    secret: {secretName: etcd-client}
