# A cluster for APISIX. First create the password:
#   kubectl create secret generic apisix --from-literal=password="$(openssl rand -hex 16)"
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
    - {name: apisix, passwordSecretRef: {name: apisix}, roles: [apisix]}
    roles:
    - name: apisix
      permissions:
      - {prefix: /apisix, access: ReadWrite}    # without a final slash: APISIX reads this range when it starts
---
# The operator writes a client certificate into this Secret, and renews it.
apiVersion: v1
kind: Secret
metadata:
  name: demo-client-apisix
  labels:
    etcd-operator.cozystack.io/client-certificate-of: demo
  annotations:
    etcd-operator.cozystack.io/common-name: ""    # etcd's HTTP API rejects certificates with a name
