# Tells Kustomize which fields name other objects, so that they follow namePrefix, nameSuffix and the hashes of secretGenerator.
# Copy it beside your kustomization.yaml, and list it there:
#
#   configurations: [kustomize-references.yaml]
nameReference:
- kind: EtcdCluster
  fieldSpecs:
  - {kind: EtcdSnapshot, path: spec/clusterRef/name}
  - {kind: EtcdSnapshotSchedule, path: spec/clusterRef/name}
  - {kind: EtcdDefrag, path: spec/clusterRef/name}
  - {kind: EtcdDefragPolicy, path: spec/clusterRef/name}
  - {kind: Secret, path: metadata/labels/etcd-operator.cozystack.io\/client-certificate-of}
- kind: EtcdSnapshot
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/bootstrap/restore/snapshotRef/name}
  - {kind: EtcdCluster, path: spec/recovery/snapshotRef/name}
- kind: Secret
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/auth/rootCredentialsSecretRef/name}
  - {kind: EtcdCluster, path: spec/auth/users/passwordSecretRef/name}
  - {kind: EtcdCluster, path: spec/imagePullSecrets/name}
  - {kind: EtcdCluster, path: spec/tls/client/additionalCASecretRef/name}
  - {kind: EtcdCluster, path: spec/tls/client/operatorClientSecretRef/name}
  - {kind: EtcdCluster, path: spec/tls/client/serverSecretRef/name}
  - {kind: EtcdCluster, path: spec/tls/peer/secretRef/name}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/encryptionSecretRef/name}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/azure/credentialsSecretRef/name}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/gcs/credentialsSecretRef/name}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/s3/credentialsSecretRef/name}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/s3/caSecretRef/name}
  - {kind: EtcdCluster, path: spec/recovery/source/encryptionSecretRef/name}
  - {kind: EtcdCluster, path: spec/recovery/source/azure/credentialsSecretRef/name}
  - {kind: EtcdCluster, path: spec/recovery/source/gcs/credentialsSecretRef/name}
  - {kind: EtcdCluster, path: spec/recovery/source/s3/credentialsSecretRef/name}
  - {kind: EtcdCluster, path: spec/recovery/source/s3/caSecretRef/name}
  - {kind: EtcdSnapshot, path: spec/destination/encryptionSecretRef/name}
  - {kind: EtcdSnapshot, path: spec/destination/azure/credentialsSecretRef/name}
  - {kind: EtcdSnapshot, path: spec/destination/gcs/credentialsSecretRef/name}
  - {kind: EtcdSnapshot, path: spec/destination/s3/credentialsSecretRef/name}
  - {kind: EtcdSnapshot, path: spec/destination/s3/caSecretRef/name}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/encryptionSecretRef/name}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/azure/credentialsSecretRef/name}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/gcs/credentialsSecretRef/name}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/s3/credentialsSecretRef/name}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/s3/caSecretRef/name}
  - {kind: DataStore, path: spec/tlsConfig/clientCertificate/certificate/secretReference/name}
  - {kind: DataStore, path: spec/tlsConfig/clientCertificate/privateKey/secretReference/name}
- kind: ServiceAccount
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/serviceAccountName}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/azure/workloadIdentity/serviceAccountName}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/gcs/workloadIdentity/serviceAccountName}
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/s3/serviceAccountName}
  - {kind: EtcdCluster, path: spec/recovery/source/azure/workloadIdentity/serviceAccountName}
  - {kind: EtcdCluster, path: spec/recovery/source/gcs/workloadIdentity/serviceAccountName}
  - {kind: EtcdCluster, path: spec/recovery/source/s3/serviceAccountName}
  - {kind: EtcdSnapshot, path: spec/destination/azure/workloadIdentity/serviceAccountName}
  - {kind: EtcdSnapshot, path: spec/destination/gcs/workloadIdentity/serviceAccountName}
  - {kind: EtcdSnapshot, path: spec/destination/s3/serviceAccountName}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/azure/workloadIdentity/serviceAccountName}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/gcs/workloadIdentity/serviceAccountName}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/s3/serviceAccountName}
  - {kind: FlowSchema, path: spec/rules/subjects/serviceAccount}
- kind: PersistentVolumeClaim
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/bootstrap/restore/source/pvc/claimName}
  - {kind: EtcdCluster, path: spec/recovery/source/pvc/claimName}
  - {kind: EtcdSnapshot, path: spec/destination/pvc/claimName}
  - {kind: EtcdSnapshotSchedule, path: spec/destination/pvc/claimName}
- kind: PriorityClass
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/priorityClassName}
- kind: StorageClass
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/storage/storageClassName}
- kind: VolumeAttributesClass
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/storage/volumeAttributesClassName}
- kind: Issuer
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/tls/client/certManager/operatorClientIssuerRef/name}
  - {kind: EtcdCluster, path: spec/tls/client/certManager/serverIssuerRef/name}
  - {kind: EtcdCluster, path: spec/tls/peer/certManager/issuerRef/name}
- kind: ClusterIssuer
  fieldSpecs:
  - {kind: EtcdCluster, path: spec/tls/client/certManager/operatorClientIssuerRef/name}
  - {kind: EtcdCluster, path: spec/tls/client/certManager/serverIssuerRef/name}
  - {kind: EtcdCluster, path: spec/tls/peer/certManager/issuerRef/name}
- kind: ValidatingAdmissionPolicy
  fieldSpecs:
  - {kind: ValidatingAdmissionPolicyBinding, path: spec/policyName}
