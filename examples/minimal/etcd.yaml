# Three members of the newest version, with volumes of 1 GiB. Clients need a certificate.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec:
  tls: {client: {auto: {}}, peer: {auto: {}}}
