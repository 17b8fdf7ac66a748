{{- if .Values.crds.enabled }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    controller-gen.kubebuilder.io/version: v0.23.0
  name: etcdsnapshots.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  names:
    categories:
    - etcd-operator
    kind: EtcdSnapshot
    listKind: EtcdSnapshotList
    plural: etcdsnapshots
    shortNames:
    - etcds
    singular: etcdsnapshot
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.conditions[?(@.type=="Verified")].status
      name: Verified
      type: string
    - jsonPath: .status.artifact.sizeBytes
      name: Size
      type: integer
    - jsonPath: .status.artifact.revision
      name: Revision
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Unavailable")].reason
      name: Unavailable
      type: string
    - jsonPath: .status.artifact.uri
      name: URI
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha2
    schema:
      openAPIV3Schema:
        description: EtcdSnapshot is one snapshot of a cluster. It is Complete only
          after the stored snapshot was read back with the right checksum.
        properties:
          apiVersion:
            description: 'APIVersion defines the versioned schema of this representation
              of an object. Servers should convert recognized schemas to the latest
              internal value, and may reject unrecognized values. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources'
            type: string
          kind:
            description: 'Kind is a string value representing the REST resource this
              object represents. Servers may infer this from the endpoint the client
              submits requests to. Cannot be updated. In CamelCase. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds'
            type: string
          metadata:
            type: object
          spec:
            description: Spec defines which cluster to save, and where.
            properties:
              activeDeadlineSeconds:
                default: 3600
                description: ActiveDeadlineSeconds is how long the operator tries
                  to take the snapshot, counted from status.acceptedAt.
                format: int64
                minimum: 30
                type: integer
              clusterRef:
                description: ClusterRef names the EtcdCluster to save, in the same
                  namespace.
                properties:
                  name:
                    default: ""
                    description: 'Name of the referent. This field is effectively
                      required, but due to backwards compatibility is allowed to be
                      empty. Instances of this type with an empty value here are almost
                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                    type: string
                type: object
                x-kubernetes-map-type: atomic
                x-kubernetes-validations:
                - message: clusterRef.name must name an EtcdCluster
                  optionalOldSelf: true
                  rule: (has(self.name) && self.name.size() > 0) || oldSelf.hasValue()
                    && self == oldSelf.value()
              compression:
                default: None
                description: 'Compression of the stored snapshot: None or Zstd.'
                enum:
                - None
                - Zstd
                type: string
              deletionPolicy:
                default: Retain
                description: 'DeletionPolicy defines whether the stored snapshot is
                  deleted together with the EtcdSnapshot: Retain keeps it, Delete
                  deletes it.'
                enum:
                - Retain
                - Delete
                type: string
              destination:
                description: Destination is where the snapshot is stored, as <prefix>/<name>.db;
                  a compressed snapshot also ends in .zst. An existing object that
                  does not belong to this EtcdSnapshot is never overwritten.
                properties:
                  azure:
                    description: Azure is a location in Azure Blob Storage.
                    properties:
                      container:
                        description: Container is the name of an existing container.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'container must be a name such as etcd: a path
                            belongs in key'
                          optionalOldSelf: true
                          rule: (self.matches('^[a-z0-9][-a-z0-9]+[a-z0-9]$')) ||
                            oldSelf.hasValue() && self == oldSelf.value()
                      credentialsSecretRef:
                        description: CredentialsSecretRef names a Secret with AZURE_STORAGE_KEY
                          or AZURE_STORAGE_SAS_TOKEN.
                        properties:
                          name:
                            default: ""
                            description: 'Name of the referent. This field is effectively
                              required, but due to backwards compatibility is allowed
                              to be empty. Instances of this type with an empty value
                              here are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                            type: string
                        type: object
                        x-kubernetes-map-type: atomic
                      endpoint:
                        description: Endpoint is the URL of the storage account, for
                          example https://myaccount.blob.core.windows.net.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: 'endpoint must be the URL of the storage account,
                            for example https://myaccount.blob.core.windows.net: a
                            SAS token belongs in the Secret'
                          optionalOldSelf: true
                          rule: (self.matches('^https?://[^/?#@]+(/[a-z0-9]+)?/?$'))
                            || oldSelf.hasValue() && self == oldSelf.value()
                      key:
                        description: Key is a prefix for new snapshots. For a restore,
                          it is the exact name of the blob.
                        maxLength: 800
                        type: string
                        x-kubernetes-validations:
                        - message: key must not start with /
                          optionalOldSelf: true
                          rule: (!self.startsWith('/')) || oldSelf.hasValue() && self
                            == oldSelf.value()
                      workloadIdentity:
                        description: WorkloadIdentity authenticates with a token of
                          a ServiceAccount.
                        properties:
                          clientID:
                            description: ClientID is the ID of the managed identity
                              or application.
                            format: uuid
                            type: string
                          serviceAccountName:
                            description: ServiceAccountName is the ServiceAccount
                              of the Pods that access the store.
                            minLength: 1
                            type: string
                          tenantID:
                            description: TenantID is the ID of the directory.
                            format: uuid
                            type: string
                        required:
                        - clientID
                        - serviceAccountName
                        - tenantID
                        type: object
                    required:
                    - container
                    - endpoint
                    type: object
                    x-kubernetes-validations:
                    - message: azure needs exactly one of credentialsSecretRef and
                        workloadIdentity
                      optionalOldSelf: true
                      rule: (has(self.credentialsSecretRef) != has(self.workloadIdentity))
                        || oldSelf.hasValue() && self == oldSelf.value()
                  encryptionSecretRef:
                    description: EncryptionSecretRef names a Secret with age private
                      keys in keys.txt. New data is encrypted for the first key before
                      it leaves the Pod, and all keys decrypt. Keep a copy outside
                      Kubernetes.
                    properties:
                      name:
                        default: ""
                        description: 'Name of the referent. This field is effectively
                          required, but due to backwards compatibility is allowed
                          to be empty. Instances of this type with an empty value
                          here are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                        type: string
                    type: object
                    x-kubernetes-map-type: atomic
                    x-kubernetes-validations:
                    - message: encryptionSecretRef.name must name a Secret
                      optionalOldSelf: true
                      rule: (has(self.name) && self.name.size() > 0) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  gcs:
                    description: GCS is a location in Google Cloud Storage.
                    properties:
                      bucket:
                        description: Bucket is the name of an existing bucket.
                        maxLength: 222
                        type: string
                        x-kubernetes-validations:
                        - message: 'bucket must be a name such as etcd, without gs://:
                            a path belongs in key'
                          optionalOldSelf: true
                          rule: (self.matches('^[a-z0-9][-_.a-z0-9]+[a-z0-9]$')) ||
                            oldSelf.hasValue() && self == oldSelf.value()
                      credentialsSecretRef:
                        description: CredentialsSecretRef names a Secret with the
                          key of a service account in key.json.
                        properties:
                          name:
                            default: ""
                            description: 'Name of the referent. This field is effectively
                              required, but due to backwards compatibility is allowed
                              to be empty. Instances of this type with an empty value
                              here are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                            type: string
                        type: object
                        x-kubernetes-map-type: atomic
                      endpoint:
                        description: Endpoint is the URL of the service. Default https://storage.googleapis.com.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: endpoint must be a URL of scheme http or https
                            without a path
                          optionalOldSelf: true
                          rule: (self.matches('^https?://[^/?#@]+/?$')) || oldSelf.hasValue()
                            && self == oldSelf.value()
                      key:
                        description: Key is a prefix for new snapshots. For a restore,
                          it is the exact name of the object.
                        maxLength: 800
                        type: string
                        x-kubernetes-validations:
                        - message: key must not start with /
                          optionalOldSelf: true
                          rule: (!self.startsWith('/')) || oldSelf.hasValue() && self
                            == oldSelf.value()
                      workloadIdentity:
                        description: WorkloadIdentity authenticates with a token of
                          a ServiceAccount.
                        properties:
                          provider:
                            description: Provider is projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME.
                            maxLength: 256
                            type: string
                            x-kubernetes-validations:
                            - message: provider must be projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME
                              optionalOldSelf: true
                              rule: (self.matches('^projects/[0-9]+/locations/global/workloadIdentityPools/[^/]+/providers/[^/]+$'))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          serviceAccountName:
                            description: ServiceAccountName is the ServiceAccount
                              of the Pods that access the store.
                            minLength: 1
                            type: string
                        required:
                        - provider
                        - serviceAccountName
                        type: object
                    required:
                    - bucket
                    type: object
                    x-kubernetes-validations:
                    - message: gcs needs exactly one of credentialsSecretRef and workloadIdentity
                      optionalOldSelf: true
                      rule: (has(self.credentialsSecretRef) != has(self.workloadIdentity))
                        || oldSelf.hasValue() && self == oldSelf.value()
                  pvc:
                    description: PVC is a location on a PersistentVolumeClaim.
                    properties:
                      claimName:
                        description: ClaimName is the name of the PersistentVolumeClaim.
                        minLength: 1
                        type: string
                      subPath:
                        description: SubPath is a directory for new snapshots. For
                          a restore, it is the exact file of the snapshot.
                        maxLength: 800
                        type: string
                        x-kubernetes-validations:
                        - message: subPath must be relative and must not contain ..
                          optionalOldSelf: true
                          rule: (!self.startsWith('/') && !self.split('/').exists(p,
                            p == '..')) || oldSelf.hasValue() && self == oldSelf.value()
                    required:
                    - claimName
                    type: object
                  requireEncryption:
                    description: RequireEncryption makes restores, standbys and verifications
                      refuse snapshots and archived changes that are not encrypted.
                      Without it, a restore reads them, and names them in an Event.
                    type: boolean
                  s3:
                    description: S3 is a location in an S3-compatible store.
                    properties:
                      bucket:
                        description: 'Bucket is the name of an existing bucket. It
                          may include a path, as in etcd/prod or s3://etcd/prod: prod/
                          is then put before key.'
                        maxLength: 63
                        minLength: 3
                        type: string
                        x-kubernetes-validations:
                        - message: 'bucket must be a name such as etcd: the URL of
                            the store belongs in endpoint'
                          optionalOldSelf: true
                          rule: (!self.matches('^https?://')) || oldSelf.hasValue()
                            && self == oldSelf.value()
                      caSecretRef:
                        description: CASecretRef names a Secret with the CAs (PEM)
                          to trust instead of the system's, by default under the key
                          ca.crt.
                        properties:
                          key:
                            description: Key in the Secret. Default ca.crt.
                            maxLength: 253
                            pattern: ^[-._a-zA-Z0-9]+$
                            type: string
                          name:
                            default: ""
                            description: 'Name of the referent. This field is effectively
                              required, but due to backwards compatibility is allowed
                              to be empty. Instances of this type with an empty value
                              here are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                            type: string
                        type: object
                        x-kubernetes-map-type: atomic
                      credentialsSecretRef:
                        description: 'CredentialsSecretRef names a Secret with AWS_ACCESS_KEY_ID
                          and AWS_SECRET_ACCESS_KEY, and also AWS_SESSION_TOKEN if
                          the credentials are temporary. Unset means the identity
                          that the cloud gives to the Pod: the web identity of serviceAccountName,
                          or the identity of the node.'
                        properties:
                          name:
                            default: ""
                            description: 'Name of the referent. This field is effectively
                              required, but due to backwards compatibility is allowed
                              to be empty. Instances of this type with an empty value
                              here are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                            type: string
                        type: object
                        x-kubernetes-map-type: atomic
                      endpoint:
                        description: Endpoint is the URL of the store, for example
                          https://s3.example.com:9000.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: 'endpoint must be a URL of scheme http or https
                            without a path, for example https://s3.example.com:9000:
                            the name of the bucket belongs in bucket, and a path in
                            key'
                          optionalOldSelf: true
                          rule: (self.matches('^https?://[^/?#@]+/?$')) || oldSelf.hasValue()
                            && self == oldSelf.value()
                      forcePathStyle:
                        description: ForcePathStyle puts the name of the bucket into
                          the path of the URL instead of the host name. Most stores
                          other than Amazon's need it.
                        type: boolean
                      key:
                        description: Key is a prefix for new snapshots, for example
                          prod/demo. For a restore, it is the exact key of the snapshot.
                        maxLength: 800
                        type: string
                        x-kubernetes-validations:
                        - message: key must not start with /
                          optionalOldSelf: true
                          rule: (!self.startsWith('/')) || oldSelf.hasValue() && self
                            == oldSelf.value()
                      region:
                        description: Region of the bucket. Unset means that the store
                          is queried for it.
                        maxLength: 63
                        pattern: ^[A-Za-z0-9._-]*$
                        type: string
                      serverSideEncryption:
                        description: ServerSideEncryption is requested for each upload.
                          Unset means the default of the bucket.
                        properties:
                          algorithm:
                            description: Algorithm is AES256 for keys of the store,
                              or aws:kms.
                            enum:
                            - AES256
                            - aws:kms
                            - aws:kms:dsse
                            type: string
                          kmsKeyID:
                            description: KMSKeyID is the ID or ARN of the key. Unset
                              means the store's default.
                            maxLength: 2048
                            pattern: ^[!-~]+$
                            type: string
                        required:
                        - algorithm
                        type: object
                        x-kubernetes-validations:
                        - message: kmsKeyID needs the algorithm aws:kms
                          optionalOldSelf: true
                          rule: (!has(self.kmsKeyID) || self.algorithm != 'AES256')
                            || oldSelf.hasValue() && self == oldSelf.value()
                      serviceAccountName:
                        description: 'ServiceAccountName is the ServiceAccount of
                          the Pods that access the store. Only its identity in the
                          cloud is used. Default: that of the cluster.'
                        type: string
                    required:
                    - bucket
                    - endpoint
                    type: object
                type: object
                x-kubernetes-validations:
                - message: 'a snapshot is taken once: its location and encryption
                    are immutable, and only its access settings can be changed; create
                    another EtcdSnapshot instead'
                  rule: has(self.s3) == has(oldSelf.s3) && (!has(self.s3) || self.s3.endpoint
                    == oldSelf.s3.endpoint && self.s3.bucket == oldSelf.s3.bucket
                    && has(self.s3.key) == has(oldSelf.s3.key) && (!has(self.s3.key)
                    || self.s3.key == oldSelf.s3.key))
                - message: 'a snapshot is taken once: its location and encryption
                    are immutable, and only its access settings can be changed; create
                    another EtcdSnapshot instead'
                  rule: has(self.azure) == has(oldSelf.azure) && (!has(self.azure)
                    || self.azure.endpoint == oldSelf.azure.endpoint && self.azure.container
                    == oldSelf.azure.container && has(self.azure.key) == has(oldSelf.azure.key)
                    && (!has(self.azure.key) || self.azure.key == oldSelf.azure.key))
                - message: 'a snapshot is taken once: its location and encryption
                    are immutable, and only its access settings can be changed; create
                    another EtcdSnapshot instead'
                  rule: has(self.gcs) == has(oldSelf.gcs) && (!has(self.gcs) || has(self.gcs.endpoint)
                    == has(oldSelf.gcs.endpoint) && (!has(self.gcs.endpoint) || self.gcs.endpoint
                    == oldSelf.gcs.endpoint) && self.gcs.bucket == oldSelf.gcs.bucket
                    && has(self.gcs.key) == has(oldSelf.gcs.key) && (!has(self.gcs.key)
                    || self.gcs.key == oldSelf.gcs.key))
                - message: 'a snapshot is taken once: its location and encryption
                    are immutable, and only its access settings can be changed; create
                    another EtcdSnapshot instead'
                  rule: has(self.pvc) == has(oldSelf.pvc) && (!has(self.pvc) || self.pvc
                    == oldSelf.pvc) && has(self.encryptionSecretRef) == has(oldSelf.encryptionSecretRef)
                - message: name exactly one of s3, azure, gcs and pvc
                  optionalOldSelf: true
                  rule: ([has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(x,
                    x).size() == 1) || oldSelf.hasValue() && self == oldSelf.value()
                - message: requireEncryption needs encryptionSecretRef
                  optionalOldSelf: true
                  rule: (!has(self.requireEncryption) || !self.requireEncryption ||
                    has(self.encryptionSecretRef)) || oldSelf.hasValue() && self ==
                    oldSelf.value()
              resources:
                description: 'Resources are the requests and limits of the Pods that
                  save, verify and delete the snapshot. Default: small requests, and
                  limits that fit the work if the members of the cluster have limits.'
                properties:
                  claims:
                    description: |-
                      Claims lists the names of resources, defined in spec.resourceClaims, that are used by this container.

                      This field depends on the DynamicResourceAllocation feature gate.

                      This field is immutable. It can only be set for containers.
                    items:
                      description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                      properties:
                        name:
                          description: Name must match the name of one entry in pod.spec.resourceClaims
                            of the Pod where this field is used. It makes that resource
                            available inside a container.
                          type: string
                        request:
                          description: Request is the name chosen for a request in
                            the referenced claim. If empty, everything from the claim
                            is made available, otherwise only the result of this request.
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  limits:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    description: 'Limits describes the maximum amount of compute resources
                      allowed. More info: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/'
                    type: object
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    description: 'Requests describes the minimum amount of compute
                      resources required. If Requests is omitted for a container,
                      it defaults to Limits if that is explicitly specified, otherwise
                      to an implementation-defined value. Requests cannot exceed Limits.
                      More info: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/'
                    type: object
                type: object
            required:
            - clusterRef
            - destination
            type: object
            x-kubernetes-validations:
            - message: 'a snapshot is taken once: only deletionPolicy and resources
                can be changed, and how its destination is reached; create another
                EtcdSnapshot instead'
              rule: self.clusterRef == oldSelf.clusterRef && self.compression == oldSelf.compression
                && self.activeDeadlineSeconds == oldSelf.activeDeadlineSeconds
          status:
            description: Status is the progress and the result of the snapshot.
            properties:
              acceptedAt:
                description: AcceptedAt is when the operator first saw the EtcdSnapshot,
                  by the operator's own clock. activeDeadlineSeconds counts from it.
                  It moves forward by the time spent waiting for the operator's limit
                  on concurrent snapshots.
                format: date-time
                type: string
              artifact:
                description: Artifact describes the stored snapshot. It is set once
                  the snapshot is Complete.
                properties:
                  checksum:
                    description: 'Checksum of the stored object: "sha256:" and the
                      hexadecimal digest.'
                    type: string
                  clusterID:
                    description: ClusterID is etcd's cluster ID in hexadecimal.
                    type: string
                  compactRevision:
                    description: CompactRevision is the revision of the last compaction
                      that the snapshot contains.
                    format: int64
                    type: integer
                  duration:
                    description: Duration of the successful attempt, including reading
                      the snapshot back.
                    type: string
                  encryptedFor:
                    description: EncryptedFor is the age public key that the stored
                      object is encrypted for. It is empty without encryption.
                    type: string
                  etcdVersion:
                    description: EtcdVersion is the version of the member that the
                      snapshot was taken from.
                    type: string
                  hashKV:
                    description: HashKV is etcd's hash of the data at this revision,
                      in hexadecimal. It is empty if a compaction was running.
                    type: string
                  member:
                    description: Member is the name of the member that the snapshot
                      was taken from.
                    type: string
                  revision:
                    description: Revision of etcd that the snapshot contains.
                    format: int64
                    type: integer
                  sizeBytes:
                    description: SizeBytes is the size of etcd's snapshot before compression,
                      including the SHA-256 checksum at its end.
                    format: int64
                    type: integer
                  storedBytes:
                    description: StoredBytes is the size of the stored object.
                    format: int64
                    type: integer
                  totalKeys:
                    description: TotalKeys is the number of keys at this revision,
                      as counted by the member. It is unset if the member had already
                      compacted the revision.
                    format: int64
                    type: integer
                  uri:
                    description: URI is s3://<bucket>/<key>, az://<container>/<key>,
                      gs://<bucket>/<key> or pvc://<pvc>/<path>.
                    type: string
                required:
                - checksum
                - sizeBytes
                - uri
                type: object
              attempts:
                description: Attempts is the number of attempts that were started.
                format: int32
                type: integer
              clusterUID:
                description: 'ClusterUID is the UID of the EtcdCluster to save. A
                  later EtcdCluster of the same name is not saved. Internal: the operator''s
                  record, not an API.'
                type: string
              completedAt:
                description: CompletedAt is when the phase became Complete or Failed.
                format: date-time
                type: string
              conditions:
                description: |-
                  Conditions describe the state of the snapshot. Ready (True once Complete), Reconciling and Stalled follow kstatus.

                    - Complete, Failed: the snapshot has ended.
                    - Queued: an attempt to save waits for a concurrency slot.
                    - Drilling: a verification is running, or waits to begin.
                    - Unavailable: the store no longer has the snapshot, or does not give it back.
                    - Verified: the result of verifications. True if the restored data matched, False if it did not. A later verification that cannot be completed does not change it.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: lastTransitionTime is the last time the condition
                        transitioned from one status to another. This should be when
                        the underlying condition changed.  If that is not known, then
                        using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: message is a human readable message indicating
                        details about the transition. This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: observedGeneration represents the .metadata.generation
                        that the condition was set based upon. For instance, if .metadata.generation
                        is currently 12, but the .status.conditions[x].observedGeneration
                        is 9, the condition is out of date with respect to the current
                        state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: reason contains a programmatic identifier indicating
                        the reason for the condition's last transition. Producers
                        of specific condition types may define expected values and
                        meanings for this field, and whether the values are considered
                        a guaranteed API. The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              heldUp:
                description: HeldUp is true while a snapshot Job is blocked on a node,
                  a disk or a quota. Meanwhile, it does not count towards the operator's
                  limit on concurrent snapshots.
                type: boolean
              lastAttemptEndedAt:
                description: 'LastAttemptEndedAt is when the last attempt failed.
                  The wait before the next one gets longer each time. Internal: the
                  operator''s record, not an API.'
                format: date-time
                type: string
              lastProblem:
                description: LastProblem is why a snapshot Job last waited or failed.
                  It is unset while the first attempt works, and after a success.
                properties:
                  job:
                    description: Job is the name of the Job.
                    type: string
                  message:
                    description: Message describes the problem.
                    type: string
                required:
                - job
                - message
                type: object
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              phase:
                description: Phase is Pending, Started, Complete or Failed. Complete
                  and Failed are final.
                enum:
                - Pending
                - Started
                - Complete
                - Failed
                type: string
              prefixKeys:
                description: 'PrefixKeys are the age public keys that the snapshots
                  under the same prefix were encrypted for when this one was saved.
                  Internal: the operator''s record, not an API.'
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              progress:
                description: Progress of the running attempt.
                properties:
                  bytes:
                    description: Bytes that were processed in this step.
                    format: int64
                    type: integer
                  member:
                    description: Member is the etcd member that the snapshot is taken
                      from.
                    type: string
                  step:
                    description: Step is Connecting, Streaming or Verifying.
                    type: string
                  totalBytes:
                    description: TotalBytes to process in this step, or 0 if unknown.
                    format: int64
                    type: integer
                required:
                - bytes
                - step
                type: object
              serviceAccountName:
                description: ServiceAccountName is that of the EtcdCluster. It is
                  used to verify or delete the snapshot once the cluster is gone.
                type: string
              startedAt:
                description: StartedAt is when the first attempt began.
                format: date-time
                type: string
              verification:
                description: Verification is the last verification of the snapshot.
                  The condition Verified has the authoritative result.
                properties:
                  completedAt:
                    description: CompletedAt is when the verification ended.
                    format: date-time
                    type: string
                  message:
                    description: Message describes the result.
                    type: string
                  outcome:
                    description: Outcome is Verified (the data matches), Failed (the
                      data does not match) or Inconclusive (the verification could
                      not be completed).
                    enum:
                    - Verified
                    - Failed
                    - Inconclusive
                    type: string
                  proof:
                    description: Proof says whether replaying the archive of a continuous
                      backup on an earlier snapshot reproduces this one. It does not
                      change the outcome.
                    properties:
                      message:
                        description: Message describes the result.
                        type: string
                      outcome:
                        description: Outcome is Verified (the data is equal), Failed
                          (it differs, or the archive is damaged) or Inconclusive.
                        enum:
                        - Verified
                        - Failed
                        - Inconclusive
                        type: string
                      time:
                        description: Time is when the comparison ended.
                        format: date-time
                        type: string
                    required:
                    - outcome
                    type: object
                  request:
                    description: Request is the value of the annotation that requested
                      the verification.
                    type: string
                  startedAt:
                    description: StartedAt is when the verification began.
                    format: date-time
                    type: string
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
{{- end }}
