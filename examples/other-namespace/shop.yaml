# For the namespace shop. The operator writes the certificate of the user shop into this Secret, and renews it.
apiVersion: v1
kind: Secret
metadata:
  name: etcd-client
  labels:
    etcd-operator.cozystack.io/client-certificate-of: demo
    etcd-operator.cozystack.io/cluster-namespace: etcd
  annotations:
    etcd-operator.cozystack.io/common-name: shop
---
# etcdctl stands for your application. It restarts until the certificate has arrived.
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
