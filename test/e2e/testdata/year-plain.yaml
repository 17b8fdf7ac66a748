# A cluster without settings. The testbed's default StorageClass has local disks.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: demo}
spec: {}
