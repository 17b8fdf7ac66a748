# The part of Patroni's configuration that concerns etcd, for Pods in the cluster's namespace. Mount the Secret demo-client-patroni
# at /etc/etcd-client, without subPath. Set both of these variables, because Patroni ignores the second without the first:
#   PATRONI_ETCD3_HOSTS      demo-client:2379
#   PATRONI_ETCD3_PASSWORD   from the Secret patroni
namespace: /service/
etcd3:
  protocol: https
  use_proxies: true                 # stay with the Service: the addresses of members change, and Patroni caches them
  username: patroni
  cacert: /etc/etcd-client/ca.crt
  cert: /etc/etcd-client/tls.crt
  key: /etc/etcd-client/tls.key
