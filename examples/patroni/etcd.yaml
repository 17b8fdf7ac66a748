# A cluster for Patroni 4.1.3 or later. First create the password:
#   kubectl create secret generic patroni --from-literal=password="$(openssl rand -hex 16)"
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec:
  options:
    autoCompactionRetention: 1h
  tls: {client: {auto: {}}, peer: {auto: {}}}
  auth:
    enabled: true
    signedTokens: {}                # logins survive restarts of members
    users:
    - {name: patroni, passwordSecretRef: {name: patroni}, roles: [patroni]}
    roles:
    - name: patroni
      permissions:
      - {prefix: /service/, access: ReadWrite}
---
# The operator writes a client certificate into this Secret, and renews it.
apiVersion: v1
kind: Secret
metadata:
  name: demo-client-patroni
  labels:
    etcd-operator.cozystack.io/client-certificate-of: demo
  annotations:
    etcd-operator.cozystack.io/common-name: ""    # etcd's HTTP API rejects certificates with a name
