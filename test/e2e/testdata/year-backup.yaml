# The continuous backup of each cluster of the year.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata: {name: often}
spec:
  clusterRef: {name: demo}
  schedule: "@every 4m"
  continuous: {}
  destination: $DESTINATION
  retention: {keepFor: 8m30s}
  verify: {period: 8m}
