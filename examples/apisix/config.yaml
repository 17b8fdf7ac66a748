# The part of APISIX's configuration that concerns etcd, here for the namespace prod. Mount the Secret demo-client-apisix at
# /etc/etcd-client. Set ETCD_PASSWORD from the Secret apisix.
apisix:
  ssl:
    ssl_trusted_certificate: /etc/etcd-client/ca.crt
deployment:
  etcd:
    host: ["https://demo-client.prod.svc:2379"]
    prefix: /apisix
    user: apisix
    password: "${{ETCD_PASSWORD}}"
    tls:
      cert: /etc/etcd-client/tls.crt
      key: /etc/etcd-client/tls.key
