image: ""
replicas: 3
password: ""
certificates: false # from the Secret etcd-certs
removeOnStop: false
preUpgradeJob: {enabled: false}
