# A cluster in the namespace etcd, for an application in the namespace shop. It needs no Secret.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec:
  tls:
    client:
      auto:
        applications:               # these may request a certificate
        - {namespace: shop, commonName: shop}
    peer: {auto: {}}
  auth:
    enabled: true                   # without it, every certificate has full access
    users:
    - {name: shop, roles: [shop]}
    roles:
    - name: shop
      permissions:
      - {prefix: /shop/, access: ReadWrite}
