image: ""
replicas: 3
password: ""
certificates: false # from the Secret etcd-certs
removeMemberOnContainerTermination: false
preUpgradeJob: {enabled: false}
readinessDelay: 0
