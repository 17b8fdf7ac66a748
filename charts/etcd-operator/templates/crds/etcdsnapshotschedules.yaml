{{- if .Values.crds.enabled }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    controller-gen.kubebuilder.io/version: v0.23.0
  name: etcdsnapshotschedules.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  names:
    categories:
    - etcd-operator
    kind: EtcdSnapshotSchedule
    listKind: EtcdSnapshotScheduleList
    plural: etcdsnapshotschedules
    shortNames:
    - etcdss
    singular: etcdsnapshotschedule
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .spec.schedule
      name: Schedule
      type: string
    - jsonPath: .spec.suspend
      name: Suspend
      type: boolean
    - jsonPath: .status.lastSuccessfulTime
      name: Last success
      type: date
    - jsonPath: .status.lastVerifiedTime
      name: Last verified
      type: date
    - jsonPath: .status.nextScheduleTime
      name: Next
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Archiving")].reason
      name: Archiving
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha2
    schema:
      openAPIV3Schema:
        description: EtcdSnapshotSchedule takes snapshots of a cluster regularly.
          It can also delete old ones, and verify that new ones can be restored.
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
            description: Spec defines when to take snapshots, of which cluster, where
              to store them, and how long to keep them.
            properties:
              activeDeadlineSeconds:
                default: 3600
                description: ActiveDeadlineSeconds is how long the operator tries
                  to take each snapshot.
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
                - message: 'clusterRef is immutable: create another EtcdSnapshotSchedule
                    for another cluster'
                  rule: self == oldSelf
              compression:
                default: None
                description: 'Compression of the stored snapshots: None or Zstd.'
                enum:
                - None
                - Zstd
                type: string
              concurrencyPolicy:
                default: Forbid
                description: 'ConcurrencyPolicy defines what happens if a snapshot
                  is due while another one is unfinished: Forbid skips the new one
                  if both have the same destination, Allow starts it, Replace deletes
                  the unfinished one.'
                enum:
                - Forbid
                - Allow
                - Replace
                type: string
              continuous:
                description: Continuous also archives every change under <prefix>/archive/,
                  for point-in-time recovery. {} turns it on with the defaults.
                properties:
                  period:
                    description: 'Period is how long the archiver collects changes
                      before it stores them: from 1s to 5m. Default 2s.'
                    type: string
                    x-kubernetes-validations:
                    - message: continuous.period must be between 1s and 5m
                      optionalOldSelf: true
                      rule: (duration(self) >= duration('1s') && duration(self) <=
                        duration('5m')) || oldSelf.hasValue() && self == oldSelf.value()
                type: object
              deletionPolicy:
                default: Retain
                description: 'DeletionPolicy defines whether the snapshots are deleted
                  together with the schedule: Retain keeps them, Delete deletes them,
                  including the stored data.'
                enum:
                - Retain
                - Delete
                type: string
              destination:
                description: |-
                  Destination is where snapshots are stored, as <prefix>/<name>.db; compressed snapshots also end in .zst.

                  Unset means a PersistentVolumeClaim named <schedule>-snapshots. The operator creates it with capacity for the snapshots that retention keeps, and enlarges it as the snapshots grow, if the StorageClass allows that. It stays when the schedule or the cluster is deleted.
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
                  save, verify and delete new snapshots. Default: small requests,
                  and limits that fit the work if the members of the cluster have
                  limits.'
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
              retention:
                description: 'Retention defines which snapshots are kept. Unset means
                  all, or the last ten for a new schedule without a destination: see
                  status.defaultKeepLast.'
                properties:
                  keepFor:
                    description: KeepFor is how long complete snapshots are kept,
                      for example 168h.
                    type: string
                  keepLast:
                    description: KeepLast is how many complete snapshots are kept.
                    format: int32
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: retention needs keepLast, keepFor or both
                  optionalOldSelf: true
                  rule: (has(self.keepLast) || has(self.keepFor)) || oldSelf.hasValue()
                    && self == oldSelf.value()
                - message: 'keepFor must be greater than zero, for example 168h for
                    7 days: the units are h, m and s'
                  optionalOldSelf: true
                  rule: (!has(self.keepFor) || duration(self.keepFor) > duration('0s'))
                    || oldSelf.hasValue() && self == oldSelf.value()
              schedule:
                description: |-
                  Schedule is when to take snapshots, for example "30 2 * * *".

                  It has the five fields of cron, or is @hourly, @daily, @weekly, @monthly, @yearly, or @every with a duration of at least 10s, such as "@every 6h", counted from the creation of the schedule. A first snapshot is taken as soon as the cluster has data.
                maxLength: 256
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: name the time zone in timeZone, not in schedule
                  optionalOldSelf: true
                  rule: (!self.contains('TZ=')) || oldSelf.hasValue() && self == oldSelf.value()
              startingDeadlineSeconds:
                description: StartingDeadlineSeconds is how late a snapshot may start.
                  A snapshot that is later than this is skipped. Unset means no limit.
                  If several snapshots were missed, only the last one is taken.
                format: int64
                minimum: 1
                type: integer
              suspend:
                description: Suspend stops new snapshots and archiving. Old ones are
                  still deleted and verified. After the suspension, the last missed
                  snapshot is taken.
                type: boolean
              timeZone:
                description: |-
                  TimeZone is a name of the IANA database, for example Europe/Berlin. Default: UTC.

                  When clocks change, a schedule still runs once for each time: a skipped time runs directly after the change, and a repeated time runs only the first time. A schedule that runs in every hour follows the changed clock.
                type: string
              verify:
                description: Verify regularly restores the newest snapshot into a
                  temporary member, to verify it. With continuous, it also verifies
                  the archive, and the default period is 24h.
                properties:
                  period:
                    description: Period is the time from one verification to the next,
                      for example 24h. At least 1m.
                    type: string
                    x-kubernetes-validations:
                    - message: 'verify.period must be at least 1m, for example 24h:
                        the units are h, m and s'
                      optionalOldSelf: true
                      rule: (duration(self) >= duration('1m')) || oldSelf.hasValue()
                        && self == oldSelf.value()
                required:
                - period
                type: object
            required:
            - clusterRef
            - schedule
            type: object
            x-kubernetes-validations:
            - message: 'continuous needs a bucket as destination: s3, azure or gcs'
              optionalOldSelf: true
              rule: (!has(self.continuous) || has(self.destination) && !has(self.destination.pvc))
                || oldSelf.hasValue() && self == oldSelf.value()
          status:
            default:
              observedGeneration: -1
            description: Status is the state of the schedule, and the results of its
              snapshots.
            properties:
              active:
                description: Active are the names of the unfinished snapshots.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: set
              conditions:
                description: Conditions are Ready, Reconciling and Stalled, which
                  follow kstatus. Ready is True if the last snapshot succeeded, or
                  none has ended yet, and if nothing prevents the next snapshot, verification
                  or deletion. With spec.continuous, Archiving is True while the newest
                  changes can be restored.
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
              consecutiveFailures:
                description: ConsecutiveFailures is the number of snapshots that have
                  failed since the last success.
                format: int32
                type: integer
              continuous:
                description: Continuous describes the archive.
                properties:
                  end:
                    description: End is the newest point that is known to be restorable.
                      It is set only while archiving is interrupted, for example after
                      quorum loss or during a pause.
                    properties:
                      revision:
                        description: Revision is the last revision that the point
                          contains.
                        format: int64
                        type: integer
                      time:
                        description: Time is a time at which the cluster had this
                          revision.
                        format: date-time
                        type: string
                      timeline:
                        description: Timeline is the ID of the etcd cluster that had
                          this revision. Each recovery or restore starts a new timeline.
                        type: string
                    required:
                    - revision
                    - timeline
                    type: object
                  gaps:
                    description: Gaps are the newest periods that cannot be restored.
                    items:
                      description: ArchiveGap is a range of revisions that the archiver
                        has missed.
                      properties:
                        after:
                          description: After is the last point before the gap.
                          properties:
                            revision:
                              description: Revision is the last revision that the
                                point contains.
                              format: int64
                              type: integer
                            time:
                              description: Time is a time at which the cluster had
                                this revision.
                              format: date-time
                              type: string
                            timeline:
                              description: Timeline is the ID of the etcd cluster
                                that had this revision. Each recovery or restore starts
                                a new timeline.
                              type: string
                          required:
                          - revision
                          - timeline
                          type: object
                        closedAt:
                          description: ClosedAt is the time of that snapshot. It is
                            unset while the gap is open.
                          format: date-time
                          type: string
                        resumedAt:
                          description: ResumedAt is the revision from which changes
                            are archived again. A snapshot of this revision or a later
                            one closes the gap.
                          format: int64
                          type: integer
                      required:
                      - after
                      - resumedAt
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  keys:
                    description: 'Keys are the encryption keys of the archive. Internal:
                      the operator''s record, not an API.'
                    items:
                      description: ArchiveKey is an encryption key of a timeline.
                      properties:
                        publicKey:
                          description: PublicKey is the age public key.
                          type: string
                        timeline:
                          description: Timeline is the cluster ID of the changes that
                            this key encrypts.
                          type: string
                        usedUntil:
                          description: UsedUntil is when the last archiver with this
                            key had stopped. It is unset while one runs.
                          format: date-time
                          type: string
                      required:
                      - publicKey
                      - timeline
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  proof:
                    description: Proof is the last conclusive verification of the
                      archive against a snapshot.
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
                  prunedFor:
                    description: 'PrunedFor is a digest of the snapshots that were
                      the oldest at the last pruning. The archive is pruned again
                      when it changes. Internal: the operator''s record, not an API.'
                    type: string
                  restorableSince:
                    description: RestorableSince is the earliest time of this timeline
                      that can be restored. It is unset until a snapshot is complete.
                    format: date-time
                    type: string
                  sealed:
                    description: Sealed is true if the cluster is paused, and an end
                      record in the archive proves that no change is missing.
                    type: boolean
                  timeline:
                    description: Timeline is the cluster ID under which changes are
                      archived now.
                    type: string
                type: object
              defaultKeepLast:
                description: DefaultKeepLast is how many snapshots are kept although
                  spec.retention is unset. It is set only for a schedule without a
                  destination, and not if the schedule has kept all snapshots so far,
                  or has snapshots that were taken under another retention.
                format: int32
                type: integer
              expectedSince:
                description: 'ExpectedSince is the time since which snapshots have
                  been expected without interruption. It is unset while the schedule
                  is suspended or the cluster is paused. Internal: the operator''s
                  record, not an API.'
                format: date-time
                type: string
              lastFailure:
                description: LastFailure is the message of the last failed snapshot.
                type: string
              lastScheduleTime:
                description: LastScheduleTime is the due time of the last snapshot
                  that was taken or skipped.
                format: date-time
                type: string
              lastSuccessfulSnapshot:
                description: LastSuccessfulSnapshot is the name of the newest complete
                  snapshot.
                type: string
              lastSuccessfulTime:
                description: LastSuccessfulTime is when lastSuccessfulSnapshot was
                  complete.
                format: date-time
                type: string
              lastVerifiedSnapshot:
                description: LastVerifiedSnapshot is the name of the newest snapshot
                  that was verified successfully.
                type: string
              lastVerifiedTime:
                description: LastVerifiedTime is when lastVerifiedSnapshot was complete.
                format: date-time
                type: string
              missed:
                description: Missed is the number of snapshots that were skipped since
                  the schedule was created.
                format: int64
                type: integer
              neededKeys:
                description: NeededKeys are the age public keys whose private keys
                  the stored data still needs.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: set
              nextScheduleTime:
                description: NextScheduleTime is when the next snapshot is due.
                format: date-time
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes. -1 means that the operator has not seen the
                  schedule yet.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name must have at most 47 characters: snapshots are named
            <schedule>-<time>'
          optionalOldSelf: true
          rule: self.metadata.name.size() <= 47 || oldSelf.hasValue()
    served: true
    storage: true
    subresources:
      status: {}
{{- end }}
