---
# Source: etcd-operator/templates/namespace.yaml
apiVersion: v1
kind: Namespace
metadata:
  name: etcd-operator-system
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
    pod-security.kubernetes.io/enforce: restricted
  # With the Namespace, Kubernetes would delete all clusters in it. So Helm, Argo CD and Flux have to keep it.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
---
# Source: etcd-operator/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd-operator
  namespace: etcd-operator-system
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-operator
      app.kubernetes.io/instance: etcd-operator
---
# Source: etcd-operator/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd-operator
  namespace: etcd-operator-system
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
---
# Source: etcd-operator/templates/crds/etcdclusters.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    controller-gen.kubebuilder.io/version: v0.23.0
  name: etcdclusters.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  names:
    categories:
    - etcd-operator
    kind: EtcdCluster
    listKind: EtcdClusterList
    plural: etcdclusters
    shortNames:
    - etcd
    singular: etcdcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.version
      name: Version
      type: string
    - jsonPath: .spec.replicas
      name: Replicas
      type: integer
    - jsonPath: .status.readyMembers
      name: Ready
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Available")].status
      name: Available
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Status
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.leader
      name: Leader
      priority: 1
      type: string
    - jsonPath: .status.dbSize
      name: DB size
      priority: 1
      type: string
    name: v1alpha2
    schema:
      openAPIV3Schema:
        description: EtcdCluster is an etcd cluster that the operator creates and
          maintains.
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
            description: Spec is the desired cluster.
            properties:
              additionalMetadata:
                description: AdditionalMetadata is added to every object that the
                  operator creates for this cluster. The operator's own labels and
                  annotations take precedence.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations to add.
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels to add.
                    type: object
                type: object
              affinity:
                description: Affinity defines on which nodes member Pods can run.
                  Members are spread over nodes and zones where possible, unless podAffinity,
                  podAntiAffinity or topologySpreadConstraints is set. In a cluster
                  without status.spreadWithNodeAffinity, any affinity turns that off.
                properties:
                  nodeAffinity:
                    properties:
                      preferredDuringSchedulingIgnoredDuringExecution:
                        items:
                          properties:
                            preference:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchFields:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                              type: object
                              x-kubernetes-map-type: atomic
                            weight:
                              format: int32
                              type: integer
                          required:
                          - preference
                          - weight
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      requiredDuringSchedulingIgnoredDuringExecution:
                        properties:
                          nodeSelectorTerms:
                            items:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchFields:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                              type: object
                              x-kubernetes-map-type: atomic
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - nodeSelectorTerms
                        type: object
                        x-kubernetes-map-type: atomic
                    type: object
                  podAffinity:
                    properties:
                      preferredDuringSchedulingIgnoredDuringExecution:
                        items:
                          properties:
                            podAffinityTerm:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            weight:
                              format: int32
                              type: integer
                          required:
                          - podAffinityTerm
                          - weight
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      requiredDuringSchedulingIgnoredDuringExecution:
                        items:
                          properties:
                            labelSelector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            matchLabelKeys:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            mismatchLabelKeys:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            namespaceSelector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            namespaces:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            topologyKey:
                              type: string
                          required:
                          - topologyKey
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  podAntiAffinity:
                    properties:
                      preferredDuringSchedulingIgnoredDuringExecution:
                        items:
                          properties:
                            podAffinityTerm:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            weight:
                              format: int32
                              type: integer
                          required:
                          - podAffinityTerm
                          - weight
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      requiredDuringSchedulingIgnoredDuringExecution:
                        items:
                          properties:
                            labelSelector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            matchLabelKeys:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            mismatchLabelKeys:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            namespaceSelector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            namespaces:
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            topologyKey:
                              type: string
                          required:
                          - topologyKey
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              auth:
                description: Auth configures etcd's authentication, users and roles.
                  It can be changed on a running cluster.
                properties:
                  enabled:
                    description: 'Enabled turns on etcd''s authentication: in a new
                      cluster from its first start, later once all members are healthy.
                      It needs tls.client.'
                    type: boolean
                  roles:
                    description: Roles that the operator creates and keeps as declared.
                      Roles that were created elsewhere are not changed.
                    items:
                      description: AuthRole is a role of etcd.
                      properties:
                        name:
                          description: Name of the role.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@/-]*[A-Za-z0-9])?$
                          type: string
                          x-kubernetes-validations:
                          - message: 'role root is etcd''s own, with all permissions:
                              declare another role'
                            optionalOldSelf: true
                            rule: (self != 'root') || oldSelf.hasValue() && self ==
                              oldSelf.value()
                        permissions:
                          description: Permissions of the role. If two permissions
                            cover the same keys, both apply.
                          items:
                            description: AuthPermission allows access to one key,
                              or to all keys with a prefix.
                            properties:
                              access:
                                description: Access is Read, Write or ReadWrite.
                                enum:
                                - Read
                                - Write
                                - ReadWrite
                                type: string
                              key:
                                description: Key is the single key that the permission
                                  is for.
                                maxLength: 512
                                minLength: 1
                                type: string
                              prefix:
                                description: Prefix allows access to all keys that
                                  begin with it. The empty prefix means all keys.
                                maxLength: 512
                                type: string
                            required:
                            - access
                            type: object
                            x-kubernetes-validations:
                            - message: a permission needs exactly one of key and prefix;
                                the empty prefix means all keys
                              rule: has(self.key) != has(self.prefix)
                          maxItems: 32
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  rootCredentialsSecretRef:
                    description: 'RootCredentialsSecretRef names a Secret with root''s
                      password, by default under the key password. When it changes,
                      the operator changes it in etcd too, and never loses access
                      meanwhile. The password must have 1 to 72 bytes. Unset means
                      that root authenticates only with a certificate: tls.client
                      must then require client certificates.'
                    properties:
                      key:
                        description: Key in the Secret. Default password.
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
                  signedTokens:
                    description: SignedTokens uses JWTs, which stay valid when members
                      restart or are replaced. Any change of a user or role then revokes
                      all tokens. Changing this field restarts the members.
                    properties:
                      keyVersion:
                        description: KeyVersion numbers the key. Raise it to replace
                          the key, which revokes all tokens. Default 0.
                        format: int32
                        minimum: 0
                        type: integer
                      lifetime:
                        description: Lifetime is how long a token is valid after it
                          was issued. Using the token does not extend it. Default
                          24h.
                        maxLength: 32
                        pattern: ^([0-9]+(s|m|h))+$
                        type: string
                        x-kubernetes-validations:
                        - message: auth.signedTokens.lifetime must be between 10s
                            and 87600h
                          optionalOldSelf: true
                          rule: (duration(self) >= duration('10s') && duration(self)
                            <= duration('87600h')) || oldSelf.hasValue() && self ==
                            oldSelf.value()
                    type: object
                  users:
                    description: Users that the operator creates in etcd and keeps
                      equal to this list, even while authentication is off. Users
                      that were created elsewhere are not changed. Users need tls.client.
                    items:
                      description: AuthUser is a user of etcd.
                      properties:
                        name:
                          description: Name of the user. If client certificates are
                            required, a client whose certificate has this common name
                            is this user, and needs no password.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@/-]*[A-Za-z0-9])?$
                          type: string
                          x-kubernetes-validations:
                          - message: 'user root is the operator''s: set its password
                              in the Secret of auth.rootCredentialsSecretRef'
                            optionalOldSelf: true
                            rule: (self != 'root') || oldSelf.hasValue() && self ==
                              oldSelf.value()
                        passwordSecretRef:
                          description: PasswordSecretRef names a Secret with the password
                            of 1 to 72 bytes, by default under the key password. When
                            it changes, the operator changes it in etcd too. Unset
                            means that the user authenticates only with a certificate.
                          properties:
                            key:
                              description: Key in the Secret. Default password.
                              maxLength: 253
                              pattern: ^[-._a-zA-Z0-9]+$
                              type: string
                            name:
                              default: ""
                              description: 'Name of the referent. This field is effectively
                                required, but due to backwards compatibility is allowed
                                to be empty. Instances of this type with an empty
                                value here are almost certainly wrong. More info:
                                https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                          - message: passwordSecretRef needs the name of a Secret
                              with the key password
                            optionalOldSelf: true
                            rule: (has(self.name) && self.name.size() > 0) || oldSelf.hasValue()
                              && self == oldSelf.value()
                        roles:
                          description: 'Roles of the user: roles that are declared
                            here, or that were created elsewhere. The role root has
                            all permissions.'
                          items:
                            maxLength: 64
                            minLength: 1
                            type: string
                          maxItems: 32
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                type: object
                x-kubernetes-validations:
                - message: auth.enabled needs auth.rootCredentialsSecretRef to name
                    a Secret with root's password
                  optionalOldSelf: true
                  rule: (!(has(self.enabled) && self.enabled) || !has(self.rootCredentialsSecretRef)
                    || has(self.rootCredentialsSecretRef.name) && self.rootCredentialsSecretRef.name.size()
                    > 0) || oldSelf.hasValue() && self == oldSelf.value()
              bootstrap:
                description: 'Bootstrap defines the initial data of the cluster, for
                  example from a snapshot. It cannot be added or changed later, unless
                  it has restore.orEmpty, or the cluster waits for you to choose its
                  initial data. A standby can change restore.source, and restore.until
                  while it has no data. Remove a snapshot from it once the cluster
                  has bootstrapped: otherwise, deleting and recreating the EtcdCluster
                  restores the old data again.'
                properties:
                  restore:
                    description: Restore starts the cluster from a snapshot.
                    properties:
                      orEmpty:
                        description: OrEmpty starts the cluster empty if the object
                          store confirms that nothing is stored under the prefix in
                          source. The same manifest then works for the first deployment
                          and for disaster recovery. It can be added to a running
                          cluster.
                        type: boolean
                      revisionBump:
                        default: 1000000000
                        description: |-
                          RevisionBump is added to the revision of the snapshot, and all earlier revisions are marked as compacted.

                          Clients that have watched the cluster since before the restore then get an error, and can list again. With 0, revisions are used twice, and such clients miss changes without noticing. With the default, the cluster begins at a time-based revision instead, so that two restores of one snapshot never share a revision.
                        format: int64
                        minimum: 0
                        type: integer
                      snapshotRef:
                        description: SnapshotRef names a complete EtcdSnapshot in
                          the same namespace. It can be a snapshot of any cluster.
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
                        - message: snapshotRef.name must name an EtcdSnapshot
                          optionalOldSelf: true
                          rule: (has(self.name) && self.name.size() > 0) || oldSelf.hasValue()
                            && self == oldSelf.value()
                      source:
                        description: 'Source is the exact location of a snapshot:
                          key or pvc.subPath is required. A snapshot whose name ends
                          in .zst is decompressed.'
                        properties:
                          azure:
                            description: Azure is a location in Azure Blob Storage.
                            properties:
                              container:
                                description: Container is the name of an existing
                                  container.
                                maxLength: 63
                                type: string
                                x-kubernetes-validations:
                                - message: 'container must be a name such as etcd:
                                    a path belongs in key'
                                  optionalOldSelf: true
                                  rule: (self.matches('^[a-z0-9][-a-z0-9]+[a-z0-9]$'))
                                    || oldSelf.hasValue() && self == oldSelf.value()
                              credentialsSecretRef:
                                description: CredentialsSecretRef names a Secret with
                                  AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN.
                                properties:
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                description: Endpoint is the URL of the storage account,
                                  for example https://myaccount.blob.core.windows.net.
                                maxLength: 512
                                type: string
                                x-kubernetes-validations:
                                - message: 'endpoint must be the URL of the storage
                                    account, for example https://myaccount.blob.core.windows.net:
                                    a SAS token belongs in the Secret'
                                  optionalOldSelf: true
                                  rule: (self.matches('^https?://[^/?#@]+(/[a-z0-9]+)?/?$'))
                                    || oldSelf.hasValue() && self == oldSelf.value()
                              key:
                                description: Key is a prefix for new snapshots. For
                                  a restore, it is the exact name of the blob.
                                maxLength: 800
                                type: string
                                x-kubernetes-validations:
                                - message: key must not start with /
                                  optionalOldSelf: true
                                  rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                    && self == oldSelf.value()
                              workloadIdentity:
                                description: WorkloadIdentity authenticates with a
                                  token of a ServiceAccount.
                                properties:
                                  clientID:
                                    description: ClientID is the ID of the managed
                                      identity or application.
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
                            - message: azure needs exactly one of credentialsSecretRef
                                and workloadIdentity
                              optionalOldSelf: true
                              rule: (has(self.credentialsSecretRef) != has(self.workloadIdentity))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          encryptionSecretRef:
                            description: EncryptionSecretRef names a Secret with age
                              private keys in keys.txt. New data is encrypted for
                              the first key before it leaves the Pod, and all keys
                              decrypt. Keep a copy outside Kubernetes.
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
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
                                - message: 'bucket must be a name such as etcd, without
                                    gs://: a path belongs in key'
                                  optionalOldSelf: true
                                  rule: (self.matches('^[a-z0-9][-_.a-z0-9]+[a-z0-9]$'))
                                    || oldSelf.hasValue() && self == oldSelf.value()
                              credentialsSecretRef:
                                description: CredentialsSecretRef names a Secret with
                                  the key of a service account in key.json.
                                properties:
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                description: Endpoint is the URL of the service. Default
                                  https://storage.googleapis.com.
                                maxLength: 512
                                type: string
                                x-kubernetes-validations:
                                - message: endpoint must be a URL of scheme http or
                                    https without a path
                                  optionalOldSelf: true
                                  rule: (self.matches('^https?://[^/?#@]+/?$')) ||
                                    oldSelf.hasValue() && self == oldSelf.value()
                              key:
                                description: Key is a prefix for new snapshots. For
                                  a restore, it is the exact name of the object.
                                maxLength: 800
                                type: string
                                x-kubernetes-validations:
                                - message: key must not start with /
                                  optionalOldSelf: true
                                  rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                    && self == oldSelf.value()
                              workloadIdentity:
                                description: WorkloadIdentity authenticates with a
                                  token of a ServiceAccount.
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
                            - message: gcs needs exactly one of credentialsSecretRef
                                and workloadIdentity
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
                                description: SubPath is a directory for new snapshots.
                                  For a restore, it is the exact file of the snapshot.
                                maxLength: 800
                                type: string
                                x-kubernetes-validations:
                                - message: subPath must be relative and must not contain
                                    ..
                                  optionalOldSelf: true
                                  rule: (!self.startsWith('/') && !self.split('/').exists(p,
                                    p == '..')) || oldSelf.hasValue() && self == oldSelf.value()
                            required:
                            - claimName
                            type: object
                          requireEncryption:
                            description: RequireEncryption makes restores, standbys
                              and verifications refuse snapshots and archived changes
                              that are not encrypted. Without it, a restore reads
                              them, and names them in an Event.
                            type: boolean
                          s3:
                            description: S3 is a location in an S3-compatible store.
                            properties:
                              bucket:
                                description: 'Bucket is the name of an existing bucket.
                                  It may include a path, as in etcd/prod or s3://etcd/prod:
                                  prod/ is then put before key.'
                                maxLength: 63
                                minLength: 3
                                type: string
                                x-kubernetes-validations:
                                - message: 'bucket must be a name such as etcd: the
                                    URL of the store belongs in endpoint'
                                  optionalOldSelf: true
                                  rule: (!self.matches('^https?://')) || oldSelf.hasValue()
                                    && self == oldSelf.value()
                              caSecretRef:
                                description: CASecretRef names a Secret with the CAs
                                  (PEM) to trust instead of the system's, by default
                                  under the key ca.crt.
                                properties:
                                  key:
                                    description: Key in the Secret. Default ca.crt.
                                    maxLength: 253
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    type: string
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              credentialsSecretRef:
                                description: 'CredentialsSecretRef names a Secret
                                  with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,
                                  and also AWS_SESSION_TOKEN if the credentials are
                                  temporary. Unset means the identity that the cloud
                                  gives to the Pod: the web identity of serviceAccountName,
                                  or the identity of the node.'
                                properties:
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                description: Endpoint is the URL of the store, for
                                  example https://s3.example.com:9000.
                                maxLength: 512
                                type: string
                                x-kubernetes-validations:
                                - message: 'endpoint must be a URL of scheme http
                                    or https without a path, for example https://s3.example.com:9000:
                                    the name of the bucket belongs in bucket, and
                                    a path in key'
                                  optionalOldSelf: true
                                  rule: (self.matches('^https?://[^/?#@]+/?$')) ||
                                    oldSelf.hasValue() && self == oldSelf.value()
                              forcePathStyle:
                                description: ForcePathStyle puts the name of the bucket
                                  into the path of the URL instead of the host name.
                                  Most stores other than Amazon's need it.
                                type: boolean
                              key:
                                description: Key is a prefix for new snapshots, for
                                  example prod/demo. For a restore, it is the exact
                                  key of the snapshot.
                                maxLength: 800
                                type: string
                                x-kubernetes-validations:
                                - message: key must not start with /
                                  optionalOldSelf: true
                                  rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                    && self == oldSelf.value()
                              region:
                                description: Region of the bucket. Unset means that
                                  the store is queried for it.
                                maxLength: 63
                                pattern: ^[A-Za-z0-9._-]*$
                                type: string
                              serverSideEncryption:
                                description: ServerSideEncryption is requested for
                                  each upload. Unset means the default of the bucket.
                                properties:
                                  algorithm:
                                    description: Algorithm is AES256 for keys of the
                                      store, or aws:kms.
                                    enum:
                                    - AES256
                                    - aws:kms
                                    - aws:kms:dsse
                                    type: string
                                  kmsKeyID:
                                    description: KMSKeyID is the ID or ARN of the
                                      key. Unset means the store's default.
                                    maxLength: 2048
                                    pattern: ^[!-~]+$
                                    type: string
                                required:
                                - algorithm
                                type: object
                                x-kubernetes-validations:
                                - message: kmsKeyID needs the algorithm aws:kms
                                  optionalOldSelf: true
                                  rule: (!has(self.kmsKeyID) || self.algorithm !=
                                    'AES256') || oldSelf.hasValue() && self == oldSelf.value()
                              serviceAccountName:
                                description: 'ServiceAccountName is the ServiceAccount
                                  of the Pods that access the store. Only its identity
                                  in the cloud is used. Default: that of the cluster.'
                                type: string
                            required:
                            - bucket
                            - endpoint
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: source.pvc.subPath must be the exact file of the
                            snapshot
                          optionalOldSelf: true
                          rule: (!has(self.pvc) || has(self.pvc.subPath) && self.pvc.subPath.size()
                            > 0) || oldSelf.hasValue() && self == oldSelf.value()
                        - message: name exactly one of s3, azure, gcs and pvc
                          optionalOldSelf: true
                          rule: ([has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(x,
                            x).size() == 1) || oldSelf.hasValue() && self == oldSelf.value()
                        - message: requireEncryption needs encryptionSecretRef
                          optionalOldSelf: true
                          rule: (!has(self.requireEncryption) || !self.requireEncryption
                            || has(self.encryptionSecretRef)) || oldSelf.hasValue()
                            && self == oldSelf.value()
                      until:
                        description: Until restores a point in time from a continuous
                          backup. Source must be the schedule's destination. {} means
                          the latest point.
                        properties:
                          revision:
                            description: Revision is the last revision to restore.
                            format: int64
                            minimum: 1
                            type: integer
                          time:
                            description: Time selects the last revision that the archiver
                              had seen at that time, for example 2026-12-27T09:41:07Z.
                            format: date-time
                            type: string
                          timeline:
                            description: Timeline is the etcd cluster ID to restore
                              from; each recovery or restore starts a new timeline.
                              It is needed only if several timelines match. "kubectl
                              etcd archive" lists them.
                            maxLength: 16
                            type: string
                            x-kubernetes-validations:
                            - message: timeline must be a cluster ID in hexadecimal,
                                such as 5e73a2b78ca5c273
                              optionalOldSelf: true
                              rule: (self.matches('^[0-9a-f]+$')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                        type: object
                        x-kubernetes-validations:
                        - message: until needs at most one of time and revision
                          optionalOldSelf: true
                          rule: (!has(self.time) || !has(self.revision)) || oldSelf.hasValue()
                            && self == oldSelf.value()
                      upload:
                        description: Upload is a snapshot on your own machine. The
                          cluster waits until "kubectl etcd restore --from FILE --apply"
                          sends it. That command also writes this field.
                        properties:
                          checksum:
                            description: 'Checksum of the file: "sha256:" and the
                              hexadecimal digest. Another file is refused.'
                            pattern: ^sha256:[0-9a-f]{64}$
                            type: string
                          file:
                            description: File is the name of the file. The snapshot
                              in it may be compressed, or in a tar archive.
                            maxLength: 255
                            minLength: 1
                            type: string
                          sizeBytes:
                            description: SizeBytes is the size of the file.
                            format: int64
                            minimum: 1
                            type: integer
                        required:
                        - checksum
                        - file
                        - sizeBytes
                        type: object
                      volumes:
                        description: Volumes are PVCs of members of a deleted cluster.
                          The one with the newest data is copied. If orphaned members
                          of a cluster with this name still run, and all their PVCs
                          are listed, the operator stops them first.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: set
                    type: object
                    x-kubernetes-validations:
                    - message: restore needs exactly one of source, snapshotRef and
                        upload, or else volumes
                      optionalOldSelf: true
                      rule: ([has(self.source), has(self.snapshotRef), has(self.upload),
                        has(self.volumes)].filter(x, x).size() == 1) || oldSelf.hasValue()
                        && self == oldSelf.value()
                    - message: until needs the bucket with the archive in source
                      optionalOldSelf: true
                      rule: (!has(self.until) || has(self.source) && !has(self.source.pvc))
                        || oldSelf.hasValue() && self == oldSelf.value()
                    - message: source.s3.key must be the exact key of the snapshot
                      optionalOldSelf: true
                      rule: (has(self.until) || !has(self.source) || !has(self.source.s3)
                        || has(self.source.s3.key) && self.source.s3.key.size() >
                        0) || oldSelf.hasValue() && self == oldSelf.value()
                    - message: source.azure.key must be the exact key of the snapshot
                      optionalOldSelf: true
                      rule: (has(self.until) || !has(self.source) || !has(self.source.azure)
                        || has(self.source.azure.key) && self.source.azure.key.size()
                        > 0) || oldSelf.hasValue() && self == oldSelf.value()
                    - message: source.gcs.key must be the exact key of the snapshot
                      optionalOldSelf: true
                      rule: (has(self.until) || !has(self.source) || !has(self.source.gcs)
                        || has(self.source.gcs.key) && self.source.gcs.key.size()
                        > 0) || oldSelf.hasValue() && self == oldSelf.value()
                    - message: 'orEmpty needs until: {}, the end of an archive'
                      optionalOldSelf: true
                      rule: (!self.?orEmpty.orValue(false) || has(self.until) && !has(self.until.time)
                        && !has(self.until.revision) && !has(self.until.timeline))
                        || oldSelf.hasValue() && self == oldSelf.value()
                type: object
              clientService:
                description: ClientService configures the Service <cluster>-client,
                  for example for clients outside Kubernetes.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations of the Service, for example for the load
                      balancer of a cloud.
                    type: object
                  hosts:
                    description: 'Hosts are DNS names and IP addresses at which clients
                      outside Kubernetes reach the cluster, for example etcd.example.com.
                      The certificates that the operator or cert-manager issues cover
                      them, and the ConfigMap <cluster>-connection lists them. Default:
                      the addresses of the load balancer.'
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: a host is a name in lower case or an IP address,
                          without scheme, port or final dot, such as etcd.example.com
                          or 203.0.113.7
                        rule: self.matches('^([0-9a-f:]*:[0-9a-f:.]*|([*][.])?[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*)$')
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                  loadBalancerClass:
                    description: LoadBalancerClass selects the implementation of the
                      load balancer. Kubernetes does not allow changes while the type
                      is LoadBalancer.
                    minLength: 1
                    type: string
                  loadBalancerSourceRanges:
                    description: 'LoadBalancerSourceRanges are the client addresses
                      that the load balancer accepts, for example 203.0.113.0/24.
                      Default: all.'
                    items:
                      pattern: ^[0-9a-fA-F.:]+/[0-9]+$
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: set
                  nodePort:
                    description: 'NodePort is the port on every node. Default: Kubernetes
                      chooses one.'
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                  port:
                    description: Port of the Service. Default 2379.
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                  trafficDistribution:
                    description: TrafficDistribution sends clients to members nearby.
                      PreferSameZone and PreferSameNode need Kubernetes 1.34. From
                      1.31 to 1.33, use PreferClose.
                    enum:
                    - PreferSameZone
                    - PreferSameNode
                    - PreferClose
                    type: string
                  type:
                    default: ClusterIP
                    description: Type is ClusterIP, NodePort or LoadBalancer.
                    enum:
                    - ClusterIP
                    - NodePort
                    - LoadBalancer
                    type: string
                type: object
                x-kubernetes-validations:
                - fieldPath: .nodePort
                  message: nodePort needs the type NodePort or LoadBalancer
                  optionalOldSelf: true
                  rule: (!has(self.nodePort) || has(self.type) && self.type != 'ClusterIP')
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: loadBalancerClass and loadBalancerSourceRanges need the
                    type LoadBalancer
                  optionalOldSelf: true
                  rule: (!has(self.loadBalancerClass) && !has(self.loadBalancerSourceRanges)
                    || has(self.type) && self.type == 'LoadBalancer') || oldSelf.hasValue()
                    && self == oldSelf.value()
              deletionProtection:
                description: DeletionProtection makes the operator's admission policy
                  reject the deletion of this EtcdCluster. Without that policy, the
                  volumes outlive a deletion, and a new cluster with this field and
                  the same name waits for you to choose its initial data, instead
                  of starting empty.
                type: boolean
              env:
                description: Env are further environment variables of etcd, such as
                  GOMEMLIMIT. They need allowCustomization.
                items:
                  description: EnvVar is an environment variable of etcd. It cannot
                    refer to another object, whose change would reach members without
                    a check.
                  properties:
                    name:
                      description: Name of the variable.
                      maxLength: 128
                      pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                      type: string
                      x-kubernetes-validations:
                      - message: 'this variable is reserved: it changes how members
                          start, check their data or reach each other'
                        optionalOldSelf: true
                        rule: (!self.matches('^(PATH|GOTRACEBACK|POD_IP|(RECORDED_)?POD_UID|MEMBER_(ID|ROLE)|(ETCDCTL|LD|GOFAIL)_.*|(ETCD|BBOLT)_VERIFY|(?i:https?_proxy))$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: this variable sets a flag that the operator manages
                        optionalOldSelf: true
                        rule: (!self.matches('^ETCD_(EXPERIMENTAL_)?(NAME|DATA_DIR|WAL_DIR|CONFIG_FILE|VERSION|HELP|H|LISTEN_.*|.*ADVERTISE_.*|INITIAL_CLUSTER.*|DISCOVERY.*|PROXY.*|(PEER_)?(CLIENT_)?(CERT|KEY|CRL|TRUSTED_CA)_FILE|(PEER_)?CLIENT_CERT_AUTH|(PEER_)?AUTO_TLS|SELF_SIGNED_CERT_VALIDITY|AUTH_TOKEN|MAX_LEARNERS|COMPACT_HASH_CHECK_ENABLED|LOGGER|LOG_OUTPUTS|LOG_FORMAT|.*LOG_ROTATION.*)$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: this variable sets a flag that endangers the data
                          or can lock members out
                        optionalOldSelf: true
                        rule: (!self.matches('^ETCD_(EXPERIMENTAL_)?(FORCE_.*|UNSAFE_.*|STRICT_RECONFIG_CHECK|PRE_VOTE|INITIAL_CORRUPT_CHECK|MEMORY_MLOCK|BOOTSTRAP_DEFRAG_.*|ENABLE_V2.*|V2_DEPRECATION|.*_CERT_ALLOWED_.*|HOST_WHITELIST|TLS_MAX_VERSION)$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: 'this variable sets a flag that has a field in spec.options:
                          use that field'
                        optionalOldSelf: true
                        rule: (!self.matches('^ETCD_(EXPERIMENTAL_)?(QUOTA_BACKEND_BYTES|AUTO_COMPACTION_(MODE|RETENTION)|SNAPSHOT_(COUNT|CATCHUP_ENTRIES)|HEARTBEAT_INTERVAL|ELECTION_TIMEOUT|LOG_LEVEL|MAX_(REQUEST_BYTES|TXN_OPS|CONCURRENT_STREAMS|SNAPSHOTS|WALS)|COMPACTION_(BATCH_LIMIT|SLEEP_INTERVAL)|BACKEND_BATCH_(INTERVAL|LIMIT)|GRPC_KEEPALIVE_(MIN_TIME|INTERVAL|TIMEOUT)|WATCH_PROGRESS_NOTIFY_INTERVAL|WARNING_(APPLY|UNARY_REQUEST)_DURATION|(COMPACT_HASH|CORRUPT)_CHECK_TIME|METRICS|TLS_MIN_VERSION|CIPHER_SUITES|BCRYPT_COST|AUTH_TOKEN_TTL)$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: 'set feature-gates in extraArgs: etcd does not accept
                          this variable together with the operator''s flag'
                        optionalOldSelf: true
                        rule: (self != 'ETCD_FEATURE_GATES') || oldSelf.hasValue()
                          && self == oldSelf.value()
                    value:
                      description: Value of the variable. $(NAME) is not expanded.
                      maxLength: 4096
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              exposeWithoutAuthentication:
                description: ExposeWithoutAuthentication admits clients from anywhere
                  although they need neither a certificate nor a password. Without
                  it, such a cluster gets a NetworkPolicy that admits only its own
                  namespace and the operator, and cannot get a LoadBalancer or NodePort.
                  It does not change the policies of networkPolicy. A change takes
                  effect immediately.
                type: boolean
              extraArgs:
                additionalProperties:
                  type: string
                description: ExtraArgs are further flags of etcd, by their names without
                  leading dashes. They need allowCustomization.
                maxProperties: 64
                type: object
                x-kubernetes-validations:
                - message: a key of extraArgs is the name of a flag in lower case,
                    without leading dashes or a value, for example enable-pprof
                  optionalOldSelf: true
                  rule: (self.all(f, f.matches('^[a-z][a-z0-9-]{0,127}$'))) || oldSelf.hasValue()
                    && self == oldSelf.value()
                - message: 'extraArgs has a flag that the operator manages: names,
                    directories, addresses, membership, certificates, tokens, log
                    output, or config-file'
                  optionalOldSelf: true
                  rule: (self.all(f, !f.matches('^(experimental-)?(name|data-dir|wal-dir|config-file|version|help|h|listen-.*|.*advertise-.*|initial-cluster.*|discovery.*|proxy.*|(peer-)?(client-)?(cert|key|crl|trusted-ca)-file|(peer-)?client-cert-auth|(peer-)?auto-tls|self-signed-cert-validity|auth-token|max-learners|compact-hash-check-enabled|logger|log-outputs|log-format|.*log-rotation.*)$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: extraArgs has a flag that endangers the data or can lock
                    members out, such as force-new-cluster, unsafe-no-fsync or tls-max-version
                  optionalOldSelf: true
                  rule: (self.all(f, f == 'experimental-initial-corrupt-check' &&
                    self[f] == 'true' || !f.matches('^(experimental-)?(force-.*|unsafe-.*|strict-reconfig-check|pre-vote|initial-corrupt-check|memory-mlock|bootstrap-defrag-.*|enable-v2.*|v2-deprecation|.*-cert-allowed-.*|host-whitelist|tls-max-version)$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'extraArgs has a flag that has a field in spec.options:
                    use that field'
                  optionalOldSelf: true
                  rule: (self.all(f, f == 'log-level' && self[f] in ['debug', 'info',
                    'warn', 'error'] || !f.matches('^(experimental-)?(quota-backend-bytes|auto-compaction-(mode|retention)|snapshot-(count|catchup-entries)|heartbeat-interval|election-timeout|log-level|max-(request-bytes|txn-ops|concurrent-streams|snapshots|wals)|compaction-(batch-limit|sleep-interval)|backend-batch-(interval|limit)|grpc-keepalive-(min-time|interval|timeout)|watch-progress-notify-interval|warning-(apply|unary-request)-duration|(compact-hash|corrupt)-check-time|metrics|tls-min-version|cipher-suites|bcrypt-cost|auth-token-ttl)$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'feature-gates must not name CompactHashCheck, InitialCorruptCheck,
                    AllAlpha or AllBeta: the operator manages the checks of the data'
                  optionalOldSelf: true
                  rule: (!('feature-gates' in self) || !self['feature-gates'].matches('(Hash|Corrupt)Check|All[AB]'))
                    || oldSelf.hasValue() && self == oldSelf.value()
              headlessService:
                description: 'HeadlessService is the name of the Service that gives
                  the members their DNS names. Default: the name of the cluster. Set
                  it if another Service has that name, for example one that clients
                  of an earlier cluster use. It cannot be changed later.'
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'headlessService must be the name of a Service: lowercase
                    letters, digits and hyphens, beginning with a letter'
                  optionalOldSelf: true
                  rule: (self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')) || oldSelf.hasValue()
                    && self == oldSelf.value()
              imagePullSecrets:
                description: ImagePullSecrets are the Secrets that member Pods use
                  to pull images.
                items:
                  description: LocalObjectReference contains enough information to
                    let you locate the referenced object inside the same namespace.
                  properties:
                    name:
                      default: ""
                      description: 'Name of the referent. This field is effectively
                        required, but due to backwards compatibility is allowed to
                        be empty. Instances of this type with an empty value here
                        are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              imageRepository:
                description: 'ImageRepository is the image of etcd without its tag.
                  Default: that of the operator. It needs allowCustomization in the
                  operator''s chart.'
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: imageRepository must be the name of an image without tag
                    or digest, for example registry.example/team/etcd
                  optionalOldSelf: true
                  rule: (self.matches('^([A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]+)?/)?[a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*$'))
                    || oldSelf.hasValue() && self == oldSelf.value()
              imageTagSuffix:
                description: ImageTagSuffix follows the version in the image's tag,
                  as -fips does in v3.6.16-fips. It needs allowCustomization.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: imageTagSuffix must begin with a hyphen, followed by letters,
                    digits, '.', '_' or '-'
                  optionalOldSelf: true
                  rule: (self.matches('^-[A-Za-z0-9_.-]+$')) || oldSelf.hasValue()
                    && self == oldSelf.value()
              join:
                description: Join adds the members to a running etcd cluster, to take
                  it over. "etcd-migrate join" writes this field.
                properties:
                  clusterID:
                    description: ClusterID is the ID of the external cluster, in hexadecimal.
                    maxLength: 16
                    pattern: ^0*[1-9a-f][0-9a-f]*$
                    type: string
                  endpoints:
                    description: Endpoints are client URLs of the external members.
                      With http://, root's password is sent unencrypted.
                    items:
                      maxLength: 270
                      type: string
                      x-kubernetes-validations:
                      - message: an endpoint must be http://HOST:PORT or https://HOST:PORT
                        rule: self.matches('^https?://([-.A-Za-z0-9]+|[[][0-9A-Fa-f:.]+[]]):[0-9]{1,5}$')
                    maxItems: 9
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  peerAutoTLS:
                    description: PeerAutoTLS says that the external members run with
                      --peer-auto-tls.
                    type: boolean
                  stage:
                    default: Learn
                    description: Stage is Learn (one learner), Vote (all members vote),
                      Own (external members are removed once they stop), or Leave.
                    enum:
                    - Learn
                    - Vote
                    - Own
                    - Leave
                    type: string
                required:
                - clusterID
                - endpoints
                type: object
                x-kubernetes-validations:
                - message: only join.stage can be changed
                  rule: self.clusterID == oldSelf.clusterID && self.endpoints == oldSelf.endpoints
                    && self.?peerAutoTLS.orValue(false) == oldSelf.?peerAutoTLS.orValue(false)
                - message: 'join.stage cannot return to Learn, because a voter cannot
                    become a learner: use Leave'
                  rule: self.stage != 'Learn' || oldSelf.stage == 'Learn'
              memberReplacement:
                default: {}
                description: MemberReplacement defines when a member that has lost
                  its data is replaced by a new one. A change takes effect immediately.
                properties:
                  maxPerHour:
                    default: 5
                    description: MaxPerHour limits how many failed members are replaced
                      within an hour. Further ones wait, with the reason ReplacementBudgetSpent.
                      One more is allowed to roll back a failed configuration.
                    format: int32
                    minimum: 1
                    type: integer
                  mode:
                    default: Automatic
                    description: Mode is Automatic or Manual. With Manual, the condition
                      Stalled names a lost member, and the operator replaces it once
                      its EtcdMember has the annotation etcd-operator.cozystack.io/replace.
                    enum:
                    - Automatic
                    - Manual
                    type: string
                  moveOnDrain:
                    description: MoveOnDrain makes a drain wait until the member has
                      moved to another node, so that it costs no fault tolerance.
                      Use it with local disks. If no node without a member takes it,
                      the Pod is evicted as usual. Members of clusters of one or two
                      always move.
                    type: boolean
                  nodeLossGracePeriodSeconds:
                    default: 300
                    description: NodeLossGracePeriodSeconds is how long the operator
                      waits for a lost node. It applies to a member whose data exists
                      only on a node that is gone or down, and to a member that no
                      other member can reach. After this time the member is replaced.
                    format: int32
                    minimum: 0
                    type: integer
                  spare:
                    description: Spare keeps one learner up to date on a node without
                      a voter, and promotes it when a voter is lost. It needs three
                      or more replicas. Clients must not use the headless Service,
                      which lists the spare too.
                    type: boolean
                  spareGracePeriodSeconds:
                    description: SpareGracePeriodSeconds is how long a voter may be
                      unreachable, for the operator and for etcd's leader, before
                      a ready spare replaces it. Default 15.
                    format: int32
                    minimum: 10
                    type: integer
                type: object
              networkPolicy:
                description: NetworkPolicy makes the operator create NetworkPolicies
                  that allow the connections of this cluster, and no others. The operator
                  needs the chart value networkPolicy.forClusters. A change takes
                  effect immediately.
                properties:
                  clients:
                    description: 'Clients may connect to port 2379. Default: all Pods
                      of the cluster''s namespace. An empty list admits none.'
                    items:
                      description: NetworkPeer selects Pods, or a range of addresses.
                      properties:
                        cidr:
                          description: CIDR is a range of addresses outside the Pod
                            network, for example 192.0.2.0/24.
                          maxLength: 43
                          pattern: ^(([0-9]{1,3}[.]){3}[0-9]{1,3}|[0-9a-f]*:[0-9a-f:]+)/[0-9]{1,3}$
                          type: string
                        namespace:
                          description: 'Namespace is the namespace of the Pods, or
                            "*" for all. Default: that of the cluster.'
                          maxLength: 63
                          pattern: ^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
                          type: string
                        namespaceLabels:
                          additionalProperties:
                            type: string
                          description: NamespaceLabels selects the namespaces by their
                            labels instead.
                          minProperties: 1
                          type: object
                        podLabels:
                          additionalProperties:
                            type: string
                          description: 'PodLabels selects the Pods that have all these
                            labels. Default: all Pods.'
                          minProperties: 1
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either cidr, or at least one of namespace, namespaceLabels
                          and podLabels
                        rule: has(self.cidr) != (has(self.__namespace__) || has(self.namespaceLabels)
                          || has(self.podLabels))
                      - message: set namespace or namespaceLabels, not both
                        rule: '!has(self.__namespace__) || !has(self.namespaceLabels)'
                    maxItems: 32
                    type: array
                  metrics:
                    description: 'Metrics lists who may connect to port 2381. Default:
                      only the operator.'
                    items:
                      description: NetworkPeer selects Pods, or a range of addresses.
                      properties:
                        cidr:
                          description: CIDR is a range of addresses outside the Pod
                            network, for example 192.0.2.0/24.
                          maxLength: 43
                          pattern: ^(([0-9]{1,3}[.]){3}[0-9]{1,3}|[0-9a-f]*:[0-9a-f:]+)/[0-9]{1,3}$
                          type: string
                        namespace:
                          description: 'Namespace is the namespace of the Pods, or
                            "*" for all. Default: that of the cluster.'
                          maxLength: 63
                          pattern: ^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
                          type: string
                        namespaceLabels:
                          additionalProperties:
                            type: string
                          description: NamespaceLabels selects the namespaces by their
                            labels instead.
                          minProperties: 1
                          type: object
                        podLabels:
                          additionalProperties:
                            type: string
                          description: 'PodLabels selects the Pods that have all these
                            labels. Default: all Pods.'
                          minProperties: 1
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either cidr, or at least one of namespace, namespaceLabels
                          and podLabels
                        rule: has(self.cidr) != (has(self.__namespace__) || has(self.namespaceLabels)
                          || has(self.podLabels))
                      - message: set namespace or namespaceLabels, not both
                        rule: '!has(self.__namespace__) || !has(self.namespaceLabels)'
                    maxItems: 32
                    type: array
                  stores:
                    description: 'Stores lists where Pods may connect to save or fetch
                      a snapshot: S3, a proxy, the cloud''s token service. Default:
                      anywhere. An empty list allows none.'
                    items:
                      description: NetworkPeer selects Pods, or a range of addresses.
                      properties:
                        cidr:
                          description: CIDR is a range of addresses outside the Pod
                            network, for example 192.0.2.0/24.
                          maxLength: 43
                          pattern: ^(([0-9]{1,3}[.]){3}[0-9]{1,3}|[0-9a-f]*:[0-9a-f:]+)/[0-9]{1,3}$
                          type: string
                        namespace:
                          description: 'Namespace is the namespace of the Pods, or
                            "*" for all. Default: that of the cluster.'
                          maxLength: 63
                          pattern: ^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
                          type: string
                        namespaceLabels:
                          additionalProperties:
                            type: string
                          description: NamespaceLabels selects the namespaces by their
                            labels instead.
                          minProperties: 1
                          type: object
                        podLabels:
                          additionalProperties:
                            type: string
                          description: 'PodLabels selects the Pods that have all these
                            labels. Default: all Pods.'
                          minProperties: 1
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either cidr, or at least one of namespace, namespaceLabels
                          and podLabels
                        rule: has(self.cidr) != (has(self.__namespace__) || has(self.namespaceLabels)
                          || has(self.podLabels))
                      - message: set namespace or namespaceLabels, not both
                        rule: '!has(self.__namespace__) || !has(self.namespaceLabels)'
                    maxItems: 32
                    type: array
                type: object
              nodeSelector:
                additionalProperties:
                  type: string
                description: NodeSelector limits members to nodes with these labels.
                  Startup check and snapshot Pods inherit it.
                maxProperties: 64
                type: object
                x-kubernetes-validations:
                - message: the keys of nodeSelector must be names of labels
                  optionalOldSelf: true
                  rule: (self.all(k, k.matches('^([a-z0-9][a-z0-9.-]*/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
              options:
                description: Options are settings of etcd itself.
                properties:
                  authTokenTTLSeconds:
                    description: AuthTokenTTLSeconds is how long an unused simple
                      token stays valid. Default 300. It has no effect with auth.signedTokens.
                    format: int32
                    minimum: 10
                    type: integer
                  autoCompactionMode:
                    description: AutoCompactionMode defines whether etcd keeps its
                      history by time (periodic, the default) or by number of revisions
                      (revision).
                    enum:
                    - periodic
                    - revision
                    type: string
                  autoCompactionRetention:
                    description: AutoCompactionRetention is how much history etcd
                      keeps. With mode periodic, it is a duration such as 30m, or
                      a number of hours; with mode revision, it is a number of revisions.
                      Unset or "0" turns etcd's compaction off. If it is unset, the
                      operator compacts when 70 % of the quota is in use.
                    maxLength: 64
                    type: string
                  backendBatchInterval:
                    description: BackendBatchInterval is the longest time for which
                      etcd collects writes before it commits them to the database
                      together. They are in the WAL before that. Default 100ms.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.backendBatchInterval must be from 1ms to 1m
                      optionalOldSelf: true
                      rule: (duration(self) >= duration('1ms') && duration(self) <=
                        duration('1m')) || oldSelf.hasValue() && self == oldSelf.value()
                  backendBatchLimit:
                    description: BackendBatchLimit is how many writes etcd collects
                      at most before it commits them to the database. Default 10000.
                    format: int32
                    minimum: 1
                    type: integer
                  bcryptCost:
                    description: BcryptCost is the cost of hashing new passwords.
                      Each step doubles the authentication time. Default 10.
                    format: int32
                    maximum: 12
                    minimum: 4
                    type: integer
                  cipherSuites:
                    description: CipherSuites are the cipher suites that etcd accepts
                      with TLS 1.2. Members and the operator use TLS 1.3, whose suites
                      are fixed.
                    items:
                      enum:
                      - TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
                      - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
                      - TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
                      - TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
                      - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256
                      - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256
                      - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305
                      - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305
                      - TLS_RSA_WITH_AES_128_GCM_SHA256
                      - TLS_RSA_WITH_AES_256_GCM_SHA384
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                    x-kubernetes-validations:
                    - message: 'options.cipherSuites must include TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
                        or TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: HTTP/2 requires
                        one of them'
                      optionalOldSelf: true
                      rule: ('TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256' in self ||
                        'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256' in self) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  compactHashCheckTime:
                    description: CompactHashCheckTime is how often the leader compares
                      hashes of the data that the members have compacted. Default
                      1m.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.compactHashCheckTime must be at least 1s
                      optionalOldSelf: true
                      rule: (duration(self) >= duration('1s')) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  compactionBatchLimit:
                    description: CompactionBatchLimit is how many revisions a compaction
                      deletes in one batch. Default 1000.
                    format: int32
                    minimum: 1
                    type: integer
                  compactionSleepInterval:
                    description: CompactionSleepInterval is the pause between two
                      batches of a compaction. Default 10ms.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.compactionSleepInterval must be above 0 and
                        at most 1m
                      optionalOldSelf: true
                      rule: (duration(self) > duration('0s') && duration(self) <=
                        duration('1m')) || oldSelf.hasValue() && self == oldSelf.value()
                  corruptCheckTime:
                    description: 'CorruptCheckTime is how often the leader compares
                      the complete data of all members. Each check reads the whole
                      database. Default 0s (never): the operator compares the data
                      by itself, and compactHashCheckTime costs less.'
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.corruptCheckTime must be 0s (never) or at least
                        1m
                      optionalOldSelf: true
                      rule: (duration(self) == duration('0s') || duration(self) >=
                        duration('1m')) || oldSelf.hasValue() && self == oldSelf.value()
                  electionTimeoutMilliseconds:
                    description: ElectionTimeoutMilliseconds is how long a member
                      waits for a heartbeat before it starts an election, in milliseconds.
                      It must be at least 5 times the heartbeat interval; 10 times
                      is better. Default 1000.
                    format: int32
                    maximum: 50000
                    minimum: 50
                    type: integer
                  grpcKeepAliveInterval:
                    description: GRPCKeepAliveInterval is how often etcd pings an
                      idle client to check the connection. Default 2h. If this or
                      grpcKeepAliveTimeout is 0s, etcd uses the defaults of both.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.grpcKeepAliveInterval must be 0s (the default)
                        or at least 1s
                      optionalOldSelf: true
                      rule: (duration(self) == duration('0s') || duration(self) >=
                        duration('1s')) || oldSelf.hasValue() && self == oldSelf.value()
                  grpcKeepAliveMinTime:
                    description: GRPCKeepAliveMinTime is the shortest interval at
                      which clients may send keepalive pings. Default 5s.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.grpcKeepAliveMinTime must be at least 100ms
                      optionalOldSelf: true
                      rule: (duration(self) >= duration('100ms')) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  grpcKeepAliveTimeout:
                    description: GRPCKeepAliveTimeout is how long etcd waits for the
                      response to such a ping before it closes the connection. Default
                      20s. If this or grpcKeepAliveInterval is 0s, etcd uses the defaults
                      of both.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.grpcKeepAliveTimeout must be 0s (the default)
                        or at least 1s
                      optionalOldSelf: true
                      rule: (duration(self) == duration('0s') || duration(self) >=
                        duration('1s')) || oldSelf.hasValue() && self == oldSelf.value()
                  heartbeatIntervalMilliseconds:
                    description: HeartbeatIntervalMilliseconds is how often the leader
                      sends heartbeats to the other members, in milliseconds. etcd
                      advises about the round-trip time between members; three times
                      that avoids the warning SlowNetwork. Default 100.
                    format: int32
                    maximum: 10000
                    minimum: 10
                    type: integer
                  logLevel:
                    description: 'LogLevel is the lowest level of messages that etcd
                      logs: debug, info (default), warn or error.'
                    enum:
                    - debug
                    - info
                    - warn
                    - error
                    type: string
                  maxConcurrentStreams:
                    description: MaxConcurrentStreams is the maximum number of streams
                      that one client connection can have open. Default 4294967295.
                    format: int64
                    maximum: 4294967295
                    minimum: 1
                    type: integer
                  maxRequestBytes:
                    description: MaxRequestBytes is the size of the largest request
                      that etcd accepts, in bytes. Default 1572864 (1.5 MiB). etcd
                      advises against more than 10 MiB.
                    format: int64
                    maximum: 104857600
                    minimum: 1024
                    type: integer
                  maxSnapshots:
                    description: MaxSnapshots is how many snapshot files etcd keeps.
                      0 means all. Default 5.
                    format: int32
                    minimum: 0
                    type: integer
                  maxTxnOps:
                    description: MaxTxnOps is the maximum number of operations in
                      a transaction. Default 128.
                    format: int32
                    maximum: 100000
                    minimum: 1
                    type: integer
                  maxWALs:
                    description: MaxWALs is how many WAL files etcd keeps. 0 means
                      all. Default 5; 2 on volumes below 4Gi.
                    format: int32
                    minimum: 0
                    type: integer
                  metrics:
                    description: 'Metrics is the detail of etcd''s metrics: basic
                      (default), or extensive, which adds histograms of all calls.'
                    enum:
                    - basic
                    - extensive
                    type: string
                  quotaBackendBytes:
                    description: |-
                      QuotaBackendBytes is the size of the database, in bytes, at which etcd stops accepting writes.

                      Unset means half of storage.size, and at most 2 GiB. 0 means 2 GiB, etcd's own default, whatever the size of the volume. Keep it below 80 % of the volume, because the WAL and snapshots need space too: above that, the condition QuotaNearVolumeSize is True. If the database has nearly reached a new quota, members keep their old one. etcd advises against more than 8 GiB.
                    format: int64
                    minimum: 0
                    type: integer
                  snapshotCatchUpEntries:
                    description: SnapshotCatchUpEntries is how many Raft entries etcd
                      keeps after a snapshot, so that slow followers can catch up
                      from the Raft log. Default 5000.
                    format: int64
                    minimum: 1
                    type: integer
                  snapshotCount:
                    description: SnapshotCount is the number of committed transactions
                      after which etcd writes a snapshot to disk, and truncates its
                      Raft log. If it is unset, the operator chooses between 100 and
                      10000, so that the WAL fits the volume even with the largest
                      requests.
                    format: int64
                    minimum: 1
                    type: integer
                  tlsMinVersion:
                    description: 'TLSMinVersion is the oldest version of TLS that
                      etcd accepts: TLS1.2 (default) or TLS1.3.'
                    enum:
                    - TLS1.2
                    - TLS1.3
                    type: string
                  warningApplyDuration:
                    description: WarningApplyDuration is how long applying a request
                      may take before etcd logs a warning. Default 100ms.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.warningApplyDuration must be above 0
                      optionalOldSelf: true
                      rule: (duration(self) > duration('0s')) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  warningUnaryRequestDuration:
                    description: WarningUnaryRequestDuration is how long serving a
                      request may take before etcd logs a warning. Default 300ms.
                      etcd 3.5 does not support it.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.warningUnaryRequestDuration must be above 0
                      optionalOldSelf: true
                      rule: (duration(self) > duration('0s')) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  watchProgressNotifyInterval:
                    description: WatchProgressNotifyInterval is how often watchers
                      that request progress notifications get the current revision
                      while nothing changes. Default 5s, as Kubernetes sets it for
                      its own etcd (etcd's own default is 10m).
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: options.watchProgressNotifyInterval must be at least
                        100ms
                      optionalOldSelf: true
                      rule: (duration(self) >= duration('100ms')) || oldSelf.hasValue()
                        && self == oldSelf.value()
                type: object
                x-kubernetes-validations:
                - message: 'options.autoCompactionRetention must be an integer (revisions,
                    or hours with mode periodic) or, with mode periodic, a duration
                    such as 30m, or 24h for a day: the units are h, m and s'
                  optionalOldSelf: true
                  rule: (!has(self.autoCompactionRetention) || self.autoCompactionRetention.matches('^[0-9]+$')
                    || (!(has(self.autoCompactionMode) && self.autoCompactionMode
                    == 'revision') && self.autoCompactionRetention.matches('^([0-9]+([.][0-9]+)?(ns|us|ms|s|m|h))+$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'options.electionTimeoutMilliseconds (default 1000) must
                    be at least 5 times heartbeatIntervalMilliseconds (default 100):
                    etcd does not start otherwise'
                  optionalOldSelf: true
                  rule: (self.?electionTimeoutMilliseconds.orValue(1000) >= 5 * self.?heartbeatIntervalMilliseconds.orValue(100))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'options.cipherSuites apply only to TLS 1.2: etcd does
                    not start with them and tlsMinVersion TLS1.3'
                  optionalOldSelf: true
                  rule: (!has(self.cipherSuites) || !has(self.tlsMinVersion) || self.tlsMinVersion
                    != 'TLS1.3') || oldSelf.hasValue() && self == oldSelf.value()
              priorityClassName:
                description: PriorityClassName is the PriorityClass of member Pods.
                  Startup check and snapshot Pods inherit it.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: priorityClassName must be the name of a PriorityClass
                  optionalOldSelf: true
                  rule: (self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')) || oldSelf.hasValue()
                    && self == oldSelf.value()
              progressDeadlineSeconds:
                default: 600
                description: ProgressDeadlineSeconds is how long the cluster may make
                  no progress before the condition Progressing becomes False with
                  the reason DeadlineExceeded. The operator only reports this, and
                  keeps trying.
                format: int32
                minimum: 1
                type: integer
              recovery:
                description: 'Recovery re-bootstraps the cluster from one copy of
                  its data: after quorum loss, or to restore a snapshot in place.
                  It needs a token, and each token works once. "kubectl etcd recover"
                  writes this field.'
                properties:
                  cancel:
                    description: Cancel cancels the recovery with this token, as removing
                      spec.recovery does.
                    type: boolean
                  force:
                    description: Force recovers a cluster even if enough members could
                      still come back. Data that only they have is then lost. It also
                      stops the members early if no node has capacity for one more,
                      and stops in-memory members whose data cannot be saved.
                    type: boolean
                  nodesOff:
                    description: 'NodesOff are nodes that you know to be powered off,
                      although Kubernetes only sees that they do not respond. The
                      recovery does not wait for members on them to stop. Be sure:
                      a member that still ran there would serve old data.'
                    items:
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: set
                  snapshotRef:
                    description: SnapshotRef names the EtcdSnapshot with the data,
                      in the same namespace.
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
                    - message: snapshotRef.name must name an EtcdSnapshot
                      optionalOldSelf: true
                      rule: (has(self.name) && self.name.size() > 0) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  source:
                    description: Source is the exact location of a snapshot with the
                      data.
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
                              rule: (self.matches('^[a-z0-9][-a-z0-9]+[a-z0-9]$'))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          credentialsSecretRef:
                            description: CredentialsSecretRef names a Secret with
                              AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN.
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          endpoint:
                            description: Endpoint is the URL of the storage account,
                              for example https://myaccount.blob.core.windows.net.
                            maxLength: 512
                            type: string
                            x-kubernetes-validations:
                            - message: 'endpoint must be the URL of the storage account,
                                for example https://myaccount.blob.core.windows.net:
                                a SAS token belongs in the Secret'
                              optionalOldSelf: true
                              rule: (self.matches('^https?://[^/?#@]+(/[a-z0-9]+)?/?$'))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          key:
                            description: Key is a prefix for new snapshots. For a
                              restore, it is the exact name of the blob.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: key must not start with /
                              optionalOldSelf: true
                              rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          workloadIdentity:
                            description: WorkloadIdentity authenticates with a token
                              of a ServiceAccount.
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
                        - message: azure needs exactly one of credentialsSecretRef
                            and workloadIdentity
                          optionalOldSelf: true
                          rule: (has(self.credentialsSecretRef) != has(self.workloadIdentity))
                            || oldSelf.hasValue() && self == oldSelf.value()
                      encryptionSecretRef:
                        description: EncryptionSecretRef names a Secret with age private
                          keys in keys.txt. New data is encrypted for the first key
                          before it leaves the Pod, and all keys decrypt. Keep a copy
                          outside Kubernetes.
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
                            - message: 'bucket must be a name such as etcd, without
                                gs://: a path belongs in key'
                              optionalOldSelf: true
                              rule: (self.matches('^[a-z0-9][-_.a-z0-9]+[a-z0-9]$'))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          credentialsSecretRef:
                            description: CredentialsSecretRef names a Secret with
                              the key of a service account in key.json.
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          endpoint:
                            description: Endpoint is the URL of the service. Default
                              https://storage.googleapis.com.
                            maxLength: 512
                            type: string
                            x-kubernetes-validations:
                            - message: endpoint must be a URL of scheme http or https
                                without a path
                              optionalOldSelf: true
                              rule: (self.matches('^https?://[^/?#@]+/?$')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          key:
                            description: Key is a prefix for new snapshots. For a
                              restore, it is the exact name of the object.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: key must not start with /
                              optionalOldSelf: true
                              rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          workloadIdentity:
                            description: WorkloadIdentity authenticates with a token
                              of a ServiceAccount.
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
                        - message: gcs needs exactly one of credentialsSecretRef and
                            workloadIdentity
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
                            description: SubPath is a directory for new snapshots.
                              For a restore, it is the exact file of the snapshot.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: subPath must be relative and must not contain
                                ..
                              optionalOldSelf: true
                              rule: (!self.startsWith('/') && !self.split('/').exists(p,
                                p == '..')) || oldSelf.hasValue() && self == oldSelf.value()
                        required:
                        - claimName
                        type: object
                      requireEncryption:
                        description: RequireEncryption makes restores, standbys and
                          verifications refuse snapshots and archived changes that
                          are not encrypted. Without it, a restore reads them, and
                          names them in an Event.
                        type: boolean
                      s3:
                        description: S3 is a location in an S3-compatible store.
                        properties:
                          bucket:
                            description: 'Bucket is the name of an existing bucket.
                              It may include a path, as in etcd/prod or s3://etcd/prod:
                              prod/ is then put before key.'
                            maxLength: 63
                            minLength: 3
                            type: string
                            x-kubernetes-validations:
                            - message: 'bucket must be a name such as etcd: the URL
                                of the store belongs in endpoint'
                              optionalOldSelf: true
                              rule: (!self.matches('^https?://')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          caSecretRef:
                            description: CASecretRef names a Secret with the CAs (PEM)
                              to trust instead of the system's, by default under the
                              key ca.crt.
                            properties:
                              key:
                                description: Key in the Secret. Default ca.crt.
                                maxLength: 253
                                pattern: ^[-._a-zA-Z0-9]+$
                                type: string
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          credentialsSecretRef:
                            description: 'CredentialsSecretRef names a Secret with
                              AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and also
                              AWS_SESSION_TOKEN if the credentials are temporary.
                              Unset means the identity that the cloud gives to the
                              Pod: the web identity of serviceAccountName, or the
                              identity of the node.'
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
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
                                the name of the bucket belongs in bucket, and a path
                                in key'
                              optionalOldSelf: true
                              rule: (self.matches('^https?://[^/?#@]+/?$')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          forcePathStyle:
                            description: ForcePathStyle puts the name of the bucket
                              into the path of the URL instead of the host name. Most
                              stores other than Amazon's need it.
                            type: boolean
                          key:
                            description: Key is a prefix for new snapshots, for example
                              prod/demo. For a restore, it is the exact key of the
                              snapshot.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: key must not start with /
                              optionalOldSelf: true
                              rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          region:
                            description: Region of the bucket. Unset means that the
                              store is queried for it.
                            maxLength: 63
                            pattern: ^[A-Za-z0-9._-]*$
                            type: string
                          serverSideEncryption:
                            description: ServerSideEncryption is requested for each
                              upload. Unset means the default of the bucket.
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
                                description: KMSKeyID is the ID or ARN of the key.
                                  Unset means the store's default.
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
                            description: 'ServiceAccountName is the ServiceAccount
                              of the Pods that access the store. Only its identity
                              in the cloud is used. Default: that of the cluster.'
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
                      rule: (!has(self.requireEncryption) || !self.requireEncryption
                        || has(self.encryptionSecretRef)) || oldSelf.hasValue() &&
                        self == oldSelf.value()
                  timeoutSeconds:
                    description: TimeoutSeconds is how long the request is valid until
                      the members begin to stop. If unset, it is 1800, and 900 more
                      for each GiB of quota above 2 GiB.
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                  token:
                    description: |-
                      Token permits one recovery of one cluster, so that an old manifest never starts another one.

                      After quorum loss, it is status.quorumLoss.token. To replace the data of a cluster at any other time, it is restore-<uid>-<number>, with the UID of the EtcdCluster and a higher number than in the last token, such as the seconds since 1970.
                    maxLength: 128
                    type: string
                    x-kubernetes-validations:
                    - message: token must be status.quorumLoss.token, or restore-<UID
                        of the EtcdCluster>-<number>
                      optionalOldSelf: true
                      rule: (self.matches('^(quorum|restore)-[0-9a-zA-Z-]+-[0-9]{1,18}$'))
                        || oldSelf.hasValue() && self == oldSelf.value()
                  until:
                    description: Until restores a point in time from a continuous
                      backup. Source must be the schedule's destination. {} means
                      the latest point.
                    properties:
                      revision:
                        description: Revision is the last revision to restore.
                        format: int64
                        minimum: 1
                        type: integer
                      time:
                        description: Time selects the last revision that the archiver
                          had seen at that time, for example 2026-12-27T09:41:07Z.
                        format: date-time
                        type: string
                      timeline:
                        description: Timeline is the etcd cluster ID to restore from;
                          each recovery or restore starts a new timeline. It is needed
                          only if several timelines match. "kubectl etcd archive"
                          lists them.
                        maxLength: 16
                        type: string
                        x-kubernetes-validations:
                        - message: timeline must be a cluster ID in hexadecimal, such
                            as 5e73a2b78ca5c273
                          optionalOldSelf: true
                          rule: (self.matches('^[0-9a-f]+$')) || oldSelf.hasValue()
                            && self == oldSelf.value()
                    type: object
                    x-kubernetes-validations:
                    - message: until needs at most one of time and revision
                      optionalOldSelf: true
                      rule: (!has(self.time) || !has(self.revision)) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  volumes:
                    description: Volumes are PersistentVolumeClaims of current or
                      earlier members of this cluster. The one with the newest data
                      is used. If snapshotRef, source and volumes are unset, the operator
                      uses the data in status.quorumLoss, or newer data. <pvc>/<directory>
                      names data that was set aside on a volume that a later member
                      uses.
                    items:
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                required:
                - token
                type: object
                x-kubernetes-validations:
                - message: recovery needs at most one of snapshotRef, source and volumes
                  optionalOldSelf: true
                  rule: ([has(self.snapshotRef), has(self.source), has(self.volumes)].filter(x,
                    x).size() <= 1) || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'a token that begins with restore- needs the data to restore:
                    snapshotRef, source or volumes'
                  optionalOldSelf: true
                  rule: (!self.token.startsWith('restore-') || has(self.snapshotRef)
                    || has(self.source) || has(self.volumes)) || oldSelf.hasValue()
                    && self == oldSelf.value()
                - message: until needs the bucket with the archive in source
                  optionalOldSelf: true
                  rule: (!has(self.until) || has(self.source) && !has(self.source.pvc))
                    || oldSelf.hasValue() && self == oldSelf.value()
              replicas:
                default: 3
                description: |-
                  Replicas is the number of members. 0 pauses the cluster: all members stop, their volumes and identities stay.

                  Use an odd number: 4 members tolerate one failure, as 3 do. Changes wait until the cluster has bootstrapped.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: replicas must be 0 (paused) or more
                  optionalOldSelf: true
                  rule: (self >= 0) || oldSelf.hasValue() && self == oldSelf.value()
              resources:
                description: 'Resources are the requests and limits of the etcd container.
                  Default: requests of 100m CPU and 128Mi memory, no limits.'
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
              schedulerName:
                description: SchedulerName is the scheduler for member, startup check
                  and snapshot Pods. Unset means the default scheduler.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: schedulerName must be the name of a scheduler
                  optionalOldSelf: true
                  rule: (self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')) || oldSelf.hasValue()
                    && self == oldSelf.value()
              serviceAccountName:
                description: ServiceAccountName is the ServiceAccount of all Pods,
                  unless a store names its own. No API token is mounted.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: serviceAccountName must be the name of a ServiceAccount
                  optionalOldSelf: true
                  rule: (self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')) || oldSelf.hasValue()
                    && self == oldSelf.value()
              standby:
                description: Standby makes a new cluster follow the archive in bootstrap.restore
                  instead of serving. False promotes it, which is final. That waits
                  until the primary is paused and no write can be lost, unless the
                  annotation etcd-operator.cozystack.io/promote is "force". The field
                  has no effect once status.promotion is set.
                type: boolean
              storage:
                default:
                  size: 1Gi
                description: Storage defines where each member keeps its data.
                properties:
                  maxSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: MaxSize lets volumes grow automatically up to this
                      size, if their StorageClass allows expansion. Unset turns that
                      off.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  medium:
                    description: Medium is "" for a PersistentVolumeClaim, or Memory
                      for a tmpfs.
                    type: string
                    x-kubernetes-validations:
                    - message: storage.medium must be "" (a PersistentVolumeClaim)
                        or "Memory" (tmpfs)
                      optionalOldSelf: true
                      rule: (self.size() == 0 || self == 'Memory') || oldSelf.hasValue()
                        && self == oldSelf.value()
                  persistentVolumeClaimRetentionPolicy:
                    description: PersistentVolumeClaimRetentionPolicy defines whether
                      volumes are deleted or retained when the cluster is deleted
                      or scaled down. A change takes effect immediately, also for
                      existing volumes.
                    properties:
                      whenDeleted:
                        description: 'WhenDeleted applies to the volumes that exist
                          when the EtcdCluster is deleted. Default: Retain. Their
                          PersistentVolumeClaims and the operator''s CAs then have
                          no owner reference, so they stay.'
                        enum:
                        - Delete
                        - Retain
                        type: string
                      whenScaled:
                        default: Delete
                        description: |-
                          WhenScaled applies to the volumes of members that are removed because replicas was reduced.

                          With Retain, they are set aside with the label etcd-operator.cozystack.io/set-aside=ScaledDown and are never used again. They stay even if this policy is changed back. The policy whenDeleted applies to them too.
                        enum:
                        - Delete
                        - Retain
                        type: string
                    type: object
                  replacedVolumeTTLSeconds:
                    default: 86400
                    description: |-
                      ReplacedVolumeTTLSeconds is how long the volume of a lost member is kept after the member was replaced.

                      Such a volume is set aside with the label etcd-operator.cozystack.io/set-aside, and is never used again. It is not deleted before the cluster has all its members again; with 0, it is deleted at that point. A change takes effect immediately, also for volumes that are already set aside.
                    format: int64
                    minimum: 0
                    type: integer
                  size:
                    anyOf:
                    - type: integer
                    - type: string
                    default: 1Gi
                    description: |-
                      Size is the size of each member's volume; with medium Memory, the limit of the tmpfs. Default 1Gi.

                      It can be increased: volumes are expanded in place if their StorageClass allows it, otherwise their members are replaced one by one. It can be reduced again, but not below status.volumeSize, the largest volume.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  storageClassName:
                    description: StorageClassName is the StorageClass of the PersistentVolumeClaims.
                      Unset means the default class.
                    type: string
                  volumeAttributesClassName:
                    description: VolumeAttributesClassName is set on each bound PersistentVolumeClaim.
                      Unset leaves them unchanged.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: must be the name of a VolumeAttributesClass
                      optionalOldSelf: true
                      rule: (self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')) ||
                        oldSelf.hasValue() && self == oldSelf.value()
                type: object
                x-kubernetes-validations:
                - message: storage.size must be greater than zero, for example 1Gi;
                    units such as Mi and Gi have no B
                  optionalOldSelf: true
                  rule: (isQuantity(string(self.size)) && quantity(string(self.size)).isGreaterThan(quantity('0')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: storage.maxSize must not be less than storage.size; units
                    such as Mi and Gi have no B
                  optionalOldSelf: true
                  rule: (!has(self.maxSize) || !isQuantity(string(self.size)) || isQuantity(string(self.maxSize))
                    && !quantity(string(self.maxSize)).isLessThan(quantity(string(self.size))))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'storage.maxSize needs volumes: in-memory storage cannot
                    grow'
                  optionalOldSelf: true
                  rule: (!has(self.maxSize) || !has(self.medium) || self.medium !=
                    'Memory') || oldSelf.hasValue() && self == oldSelf.value()
              tls:
                description: TLS encrypts the connections of clients and between members.
                  Each can use your own Secrets, cert-manager, or a CA that the operator
                  creates for this cluster (auto). All of it can be changed on a running
                  cluster. Unset means that clients use no TLS, and that the members
                  of a new cluster use mutual TLS with each other.
                properties:
                  client:
                    description: Client is TLS between clients and members. Unset
                      means no TLS.
                    properties:
                      acceptPlaintext:
                        description: 'AcceptPlaintext also lets clients connect without
                          TLS and without a certificate, on the same port. Use it
                          while clients move to or from TLS: set it together with
                          tls.client, and again before you remove tls.client.'
                        type: boolean
                      additionalCASecretRef:
                        description: AdditionalCASecretRef names a Secret with further
                          CAs whose client certificates members accept. Such a CA
                          can issue a certificate for any user, also for root. A change
                          restarts the members, one at a time.
                        properties:
                          key:
                            description: Key in the Secret. Default ca.crt.
                            maxLength: 253
                            pattern: ^[-._a-zA-Z0-9]+$
                            type: string
                          name:
                            description: Name of the Secret.
                            maxLength: 253
                            pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - name
                        type: object
                      auto:
                        description: Auto lets the operator issue the certificates,
                          from a CA for this cluster in the Secret <cluster>-ca.
                        properties:
                          applications:
                            description: Applications in other namespaces that may
                              request a client certificate with a Secret. Their certificates
                              last seven days at most. The NetworkPolicy of the cluster
                              admits these namespaces. Removing an entry empties its
                              Secrets.
                            items:
                              description: Application is a client in another namespace.
                              properties:
                                commonName:
                                  description: CommonName of its certificate. With
                                    authentication, it must be the name of a user
                                    in auth.users.
                                  maxLength: 64
                                  pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@/-]*[A-Za-z0-9])?$
                                  type: string
                                  x-kubernetes-validations:
                                  - message: 'other namespaces get no certificate
                                      for root: declare a user with the role root'
                                    optionalOldSelf: true
                                    rule: (self != 'root') || oldSelf.hasValue() &&
                                      self == oldSelf.value()
                                namespace:
                                  description: Namespace of its Secret. Everybody
                                    who can create and read Secrets there can get
                                    the certificate.
                                  maxLength: 63
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  type: string
                              required:
                              - commonName
                              - namespace
                              type: object
                            maxItems: 256
                            type: array
                            x-kubernetes-list-map-keys:
                            - namespace
                            - commonName
                            x-kubernetes-list-type: map
                          caDuration:
                            description: CADuration is how long a CA is valid. It
                              is replaced after two thirds of that time. Default 87600h
                              (ten years).
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                          certificateDuration:
                            description: CertificateDuration is how long a certificate
                              is valid. It is renewed after two thirds of that time.
                              Default 8760h (a year). A change applies from the next
                              certificate on.
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                          clientAuthentication:
                            default: Required
                            description: 'ClientAuthentication defines whether clients
                              need a certificate: Required or None.'
                            enum:
                            - Required
                            - None
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: certificateDuration must be at least 1m
                          optionalOldSelf: true
                          rule: (!has(self.certificateDuration) || duration(self.certificateDuration)
                            >= duration('1m')) || oldSelf.hasValue() && self == oldSelf.value()
                        - message: caDuration must be at least twice certificateDuration
                          optionalOldSelf: true
                          rule: '(duration(has(self.caDuration) ? self.caDuration
                            : ''87600h'') >= duration(has(self.certificateDuration)
                            ? self.certificateDuration : ''8760h'') + duration(has(self.certificateDuration)
                            ? self.certificateDuration : ''8760h'')) || oldSelf.hasValue()
                            && self == oldSelf.value()'
                      certManager:
                        description: CertManager gets the certificates from cert-manager.
                        properties:
                          duration:
                            description: Duration is how long a certificate is valid.
                              cert-manager's default is 2160h (90 days). Issuers may
                              limit it.
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                          operatorClientIssuerRef:
                            description: OperatorClientIssuerRef names the issuer
                              of the operator's client certificate. With it, all clients
                              need certificates (mTLS).
                            properties:
                              group:
                                description: Group is the API group of an external
                                  issuer, such as awspca.cert-manager.io. Default
                                  cert-manager.io.
                                maxLength: 253
                                minLength: 1
                                type: string
                              kind:
                                default: Issuer
                                description: Kind is Issuer (default), ClusterIssuer,
                                  or the kind of an external issuer, such as AWSPCAClusterIssuer.
                                maxLength: 63
                                type: string
                              name:
                                description: Name of the issuer.
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                            x-kubernetes-validations:
                            - fieldPath: .kind
                              message: 'kind must be Issuer or ClusterIssuer: for
                                the kind of an external issuer, also set group'
                              optionalOldSelf: true
                              rule: (!has(self.kind) || self.kind in ['Issuer', 'ClusterIssuer']
                                || has(self.group) && self.group != 'cert-manager.io')
                                || oldSelf.hasValue() && self == oldSelf.value()
                          privateKey:
                            description: PrivateKey defines the private keys of the
                              certificates. The operator creates Certificates with
                              ECDSA keys of 256 bits.
                            properties:
                              algorithm:
                                description: Algorithm is RSA, ECDSA or Ed25519.
                                enum:
                                - RSA
                                - ECDSA
                                - Ed25519
                                type: string
                              size:
                                description: 'Size in bits. Default: 2048 for RSA,
                                  256 for ECDSA.'
                                format: int32
                                type: integer
                            required:
                            - algorithm
                            type: object
                            x-kubernetes-validations:
                            - fieldPath: .size
                              message: size must be 2048 to 8192 for RSA, and 256,
                                384 or 521 for ECDSA; keys of Ed25519 have no size
                              optionalOldSelf: true
                              rule: '(!has(self.size) || (self.algorithm == ''RSA''
                                ? self.size >= 2048 && self.size <= 8192 : self.algorithm
                                == ''ECDSA'' && self.size in [256, 384, 521])) ||
                                oldSelf.hasValue() && self == oldSelf.value()'
                          renewBefore:
                            description: RenewBefore is how long before it expires
                              a certificate is renewed. cert-manager's default is
                              a third of the duration.
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                          serverIssuerRef:
                            description: ServerIssuerRef names the issuer of the members'
                              server certificates.
                            properties:
                              group:
                                description: Group is the API group of an external
                                  issuer, such as awspca.cert-manager.io. Default
                                  cert-manager.io.
                                maxLength: 253
                                minLength: 1
                                type: string
                              kind:
                                default: Issuer
                                description: Kind is Issuer (default), ClusterIssuer,
                                  or the kind of an external issuer, such as AWSPCAClusterIssuer.
                                maxLength: 63
                                type: string
                              name:
                                description: Name of the issuer.
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                            x-kubernetes-validations:
                            - fieldPath: .kind
                              message: 'kind must be Issuer or ClusterIssuer: for
                                the kind of an external issuer, also set group'
                              optionalOldSelf: true
                              rule: (!has(self.kind) || self.kind in ['Issuer', 'ClusterIssuer']
                                || has(self.group) && self.group != 'cert-manager.io')
                                || oldSelf.hasValue() && self == oldSelf.value()
                        required:
                        - serverIssuerRef
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .duration
                          message: duration must be at least 1h
                          optionalOldSelf: true
                          rule: (!has(self.duration) || duration(self.duration) >=
                            duration('1h')) || oldSelf.hasValue() && self == oldSelf.value()
                        - fieldPath: .renewBefore
                          message: renewBefore must be at least 5m
                          optionalOldSelf: true
                          rule: (!has(self.renewBefore) || duration(self.renewBefore)
                            >= duration('5m')) || oldSelf.hasValue() && self == oldSelf.value()
                        - fieldPath: .renewBefore
                          message: renewBefore must be less than duration (default
                            2160h)
                          optionalOldSelf: true
                          rule: '(!has(self.renewBefore) || duration(self.renewBefore)
                            < duration(has(self.duration) ? self.duration : ''2160h''))
                            || oldSelf.hasValue() && self == oldSelf.value()'
                      operatorClientSecretRef:
                        description: 'OperatorClientSecretRef names a Secret with
                          tls.crt and tls.key: the client certificate of the operator.
                          With it, all clients need certificates (mTLS). With auth,
                          its common name must be root.'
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
                      serverSecretRef:
                        description: ServerSecretRef names a Secret with tls.crt,
                          tls.key and ca.crt, which all members use as their server
                          certificate. The certificate must cover <cluster>.<namespace>.svc
                          and *.<cluster>.<namespace>.svc. A changed certificate is
                          checked, and applied without a restart.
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
                    type: object
                    x-kubernetes-validations:
                    - message: 'tls.client needs exactly one source: serverSecretRef,
                        certManager or auto'
                      optionalOldSelf: true
                      rule: ([has(self.serverSecretRef), has(self.certManager), has(self.auto)].filter(x,
                        x).size() == 1) || oldSelf.hasValue() && self == oldSelf.value()
                    - message: 'tls.client.operatorClientSecretRef belongs to serverSecretRef:
                        with certManager use operatorClientIssuerRef; with auto the
                        operator issues its own certificate'
                      optionalOldSelf: true
                      rule: (!has(self.operatorClientSecretRef) || has(self.serverSecretRef))
                        || oldSelf.hasValue() && self == oldSelf.value()
                    - message: 'tls.client.additionalCASecretRef has no effect unless
                        clients need certificates: set auto.clientAuthentication to
                        Required, or name the operator''s client certificate'
                      optionalOldSelf: true
                      rule: (!has(self.additionalCASecretRef) || (has(self.operatorClientSecretRef)
                        || self.?certManager.?operatorClientIssuerRef.hasValue() ||
                        has(self.auto) && self.auto.?clientAuthentication.orValue('Required')
                        != 'None')) || oldSelf.hasValue() && self == oldSelf.value()
                  peer:
                    description: Peer is TLS between members. Both sides always present
                      certificates. Unset means auto for a new cluster that does not
                      join another one, and for members that have certificates already.
                      Other members stay as they are.
                    properties:
                      auto:
                        description: Auto lets the operator issue the certificates,
                          from a CA for this cluster in the Secret <cluster>-peer-ca.
                        properties:
                          caDuration:
                            description: CADuration is how long a CA is valid. It
                              is replaced after two thirds of that time. Default 87600h
                              (ten years).
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                          certificateDuration:
                            description: CertificateDuration is how long a certificate
                              is valid. It is renewed after two thirds of that time.
                              Default 8760h (a year). A change applies from the next
                              certificate on.
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: certificateDuration must be at least 1m
                          optionalOldSelf: true
                          rule: (!has(self.certificateDuration) || duration(self.certificateDuration)
                            >= duration('1m')) || oldSelf.hasValue() && self == oldSelf.value()
                        - message: caDuration must be at least twice certificateDuration
                          optionalOldSelf: true
                          rule: '(duration(has(self.caDuration) ? self.caDuration
                            : ''87600h'') >= duration(has(self.certificateDuration)
                            ? self.certificateDuration : ''8760h'') + duration(has(self.certificateDuration)
                            ? self.certificateDuration : ''8760h'')) || oldSelf.hasValue()
                            && self == oldSelf.value()'
                      certManager:
                        description: CertManager gets the certificates from cert-manager.
                        properties:
                          duration:
                            description: Duration is how long a certificate is valid.
                              cert-manager's default is 2160h (90 days). Issuers may
                              limit it.
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                          issuerRef:
                            description: IssuerRef names the issuer of the members'
                              certificates.
                            properties:
                              group:
                                description: Group is the API group of an external
                                  issuer, such as awspca.cert-manager.io. Default
                                  cert-manager.io.
                                maxLength: 253
                                minLength: 1
                                type: string
                              kind:
                                default: Issuer
                                description: Kind is Issuer (default), ClusterIssuer,
                                  or the kind of an external issuer, such as AWSPCAClusterIssuer.
                                maxLength: 63
                                type: string
                              name:
                                description: Name of the issuer.
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                            x-kubernetes-validations:
                            - fieldPath: .kind
                              message: 'kind must be Issuer or ClusterIssuer: for
                                the kind of an external issuer, also set group'
                              optionalOldSelf: true
                              rule: (!has(self.kind) || self.kind in ['Issuer', 'ClusterIssuer']
                                || has(self.group) && self.group != 'cert-manager.io')
                                || oldSelf.hasValue() && self == oldSelf.value()
                          privateKey:
                            description: PrivateKey defines the private keys of the
                              certificates. The operator creates Certificates with
                              ECDSA keys of 256 bits.
                            properties:
                              algorithm:
                                description: Algorithm is RSA, ECDSA or Ed25519.
                                enum:
                                - RSA
                                - ECDSA
                                - Ed25519
                                type: string
                              size:
                                description: 'Size in bits. Default: 2048 for RSA,
                                  256 for ECDSA.'
                                format: int32
                                type: integer
                            required:
                            - algorithm
                            type: object
                            x-kubernetes-validations:
                            - fieldPath: .size
                              message: size must be 2048 to 8192 for RSA, and 256,
                                384 or 521 for ECDSA; keys of Ed25519 have no size
                              optionalOldSelf: true
                              rule: '(!has(self.size) || (self.algorithm == ''RSA''
                                ? self.size >= 2048 && self.size <= 8192 : self.algorithm
                                == ''ECDSA'' && self.size in [256, 384, 521])) ||
                                oldSelf.hasValue() && self == oldSelf.value()'
                          renewBefore:
                            description: RenewBefore is how long before it expires
                              a certificate is renewed. cert-manager's default is
                              a third of the duration.
                            maxLength: 32
                            pattern: ^([0-9]+(s|m|h))+$
                            type: string
                        required:
                        - issuerRef
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .duration
                          message: duration must be at least 1h
                          optionalOldSelf: true
                          rule: (!has(self.duration) || duration(self.duration) >=
                            duration('1h')) || oldSelf.hasValue() && self == oldSelf.value()
                        - fieldPath: .renewBefore
                          message: renewBefore must be at least 5m
                          optionalOldSelf: true
                          rule: (!has(self.renewBefore) || duration(self.renewBefore)
                            >= duration('5m')) || oldSelf.hasValue() && self == oldSelf.value()
                        - fieldPath: .renewBefore
                          message: renewBefore must be less than duration (default
                            2160h)
                          optionalOldSelf: true
                          rule: '(!has(self.renewBefore) || duration(self.renewBefore)
                            < duration(has(self.duration) ? self.duration : ''2160h''))
                            || oldSelf.hasValue() && self == oldSelf.value()'
                      secretRef:
                        description: SecretRef names a Secret with tls.crt, tls.key
                          and ca.crt, which all members use. The certificate must
                          cover *.<cluster>.<namespace>.svc, and allow both server
                          and client authentication.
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
                    type: object
                    x-kubernetes-validations:
                    - message: 'tls.peer needs exactly one source: secretRef, certManager
                        or auto'
                      optionalOldSelf: true
                      rule: ([has(self.secretRef), has(self.certManager), has(self.auto)].filter(x,
                        x).size() == 1) || oldSelf.hasValue() && self == oldSelf.value()
                  plaintextPeers:
                    description: PlaintextPeers turns TLS between members off. Anyone
                      who reaches port 2380 can then read and change the data.
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: 'tls.plaintextPeers excludes tls.peer: remove one of them'
                  optionalOldSelf: true
                  rule: (!has(self.peer) || !has(self.plaintextPeers) || !self.plaintextPeers)
                    || oldSelf.hasValue() && self == oldSelf.value()
              tolerations:
                description: Tolerations let member Pods run on nodes with taints.
                  Startup check and snapshot Pods inherit them.
                items:
                  description: The pod this Toleration is attached to tolerates any
                    taint that matches the triple <key,value,effect> using the matching
                    operator <operator>.
                  properties:
                    effect:
                      description: Effect indicates the taint effect to match. Empty
                        means match all taint effects. When specified, allowed values
                        are NoSchedule, PreferNoSchedule and NoExecute.
                      type: string
                    key:
                      description: Key is the taint key that the toleration applies
                        to. Empty means match all taint keys. If the key is empty,
                        operator must be Exists; this combination means to match all
                        values and all keys.
                      type: string
                    operator:
                      description: Operator represents a key's relationship to the
                        value. Valid operators are Exists, Equal, Lt, and Gt. Defaults
                        to Equal. Exists is equivalent to wildcard for value, so that
                        a pod can tolerate all taints of a particular category. Lt
                        and Gt perform numeric comparisons (requires feature gate
                        TaintTolerationComparisonOperators).
                      type: string
                    tolerationSeconds:
                      description: TolerationSeconds represents the period of time
                        the toleration (which must be of effect NoExecute, otherwise
                        this field is ignored) tolerates the taint. By default, it
                        is not set, which means tolerate the taint forever (do not
                        evict). Zero and negative values will be treated as 0 (evict
                        immediately) by the system.
                      format: int64
                      type: integer
                    value:
                      description: Value is the taint value the toleration matches
                        to. If the operator is Exists, the value should be empty,
                        otherwise just a regular string.
                      type: string
                  type: object
                  x-kubernetes-validations:
                  - message: a toleration without a key needs the operator Exists,
                      and then tolerates every taint
                    rule: has(self.key) && self.key.size() > 0 || has(self.operator)
                      && self.operator == 'Exists'
                  - message: a toleration with the operator Exists has no value
                    rule: '!has(self.operator) || self.operator != ''Exists'' || !has(self.value)
                      || self.value.size() == 0'
                  - message: tolerationSeconds needs the effect NoExecute
                    rule: '!has(self.tolerationSeconds) || has(self.effect) && self.effect
                      == ''NoExecute'''
                maxItems: 64
                type: array
              topologySpreadConstraints:
                description: TopologySpreadConstraints define how member Pods are
                  spread over nodes and zones. They replace the default spreading.
                items:
                  description: TopologySpreadConstraint specifies how to spread matching
                    pods among the given topology.
                  properties:
                    labelSelector:
                      description: LabelSelector is used to find matching pods. Pods
                        that match this label selector are counted to determine the
                        number of pods in their corresponding topology domain.
                      properties:
                        matchExpressions:
                          description: matchExpressions is a list of label selector
                            requirements. The requirements are ANDed.
                          items:
                            description: A label selector requirement is a selector
                              that contains values, a key, and an operator that relates
                              the key and values.
                            properties:
                              key:
                                description: key is the label key that the selector
                                  applies to.
                                type: string
                              operator:
                                description: operator represents a key's relationship
                                  to a set of values. Valid operators are In, NotIn,
                                  Exists and DoesNotExist.
                                type: string
                              values:
                                description: values is an array of string values.
                                  If the operator is In or NotIn, the values array
                                  must be non-empty. If the operator is Exists or
                                  DoesNotExist, the values array must be empty. This
                                  array is replaced during a strategic merge patch.
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: matchLabels is a map of {key,value} pairs.
                            A single {key,value} in the matchLabels map is equivalent
                            to an element of matchExpressions, whose key field is
                            "key", the operator is "In", and the values array contains
                            only "value". The requirements are ANDed.
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    matchLabelKeys:
                      description: |-
                        MatchLabelKeys is a set of pod label keys to select the pods over which spreading will be calculated. The keys are used to lookup values from the incoming pod labels, those key-value labels are ANDed with labelSelector to select the group of existing pods over which spreading will be calculated for the incoming pod. The same key is forbidden to exist in both MatchLabelKeys and LabelSelector. MatchLabelKeys cannot be set when LabelSelector isn't set. Keys that don't exist in the incoming pod labels will be ignored. A null or empty list means only match against labelSelector.

                        This is a beta field and requires the MatchLabelKeysInPodTopologySpread feature gate to be enabled (enabled by default).
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    maxSkew:
                      description: |-
                        MaxSkew describes the degree to which pods may be unevenly distributed. When `whenUnsatisfiable=DoNotSchedule`, it is the maximum permitted difference between the number of matching pods in the target topology and the global minimum. The global minimum is the minimum number of matching pods in an eligible domain or zero if the number of eligible domains is less than MinDomains. For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same labelSelector spread as 2/2/1: In this case, the global minimum is 1. | zone1 | zone2 | zone3 | |  P P  |  P P  |   P   |
                        - if MaxSkew is 1, incoming pod can only be scheduled to zone3 to become 2/2/2; scheduling it onto zone1(zone2) would make the ActualSkew(3-1) on zone1(zone2) violate MaxSkew(1).
                        - if MaxSkew is 2, incoming pod can be scheduled onto any zone. When `whenUnsatisfiable=ScheduleAnyway`, it is used to give higher precedence to topologies that satisfy it. It's a required field. Default value is 1 and 0 is not allowed.
                      format: int32
                      type: integer
                    minDomains:
                      description: |-
                        MinDomains indicates a minimum number of eligible domains. When the number of eligible domains with matching topology keys is less than minDomains, Pod Topology Spread treats "global minimum" as 0, and then the calculation of Skew is performed. And when the number of eligible domains with matching topology keys equals or greater than minDomains, this value has no effect on scheduling. As a result, when the number of eligible domains is less than minDomains, scheduler won't schedule more than maxSkew Pods to those domains. If value is nil, the constraint behaves as if MinDomains is equal to 1. Valid values are integers greater than 0. When value is not nil, WhenUnsatisfiable must be DoNotSchedule.

                        For example, in a 3-zone cluster, MaxSkew is set to 2, MinDomains is set to 5 and pods with the same labelSelector spread as 2/2/2: | zone1 | zone2 | zone3 | |  P P  |  P P  |  P P  | The number of domains is less than 5(MinDomains), so "global minimum" is treated as 0. In this situation, new pod with the same labelSelector cannot be scheduled, because computed skew will be 3(3 - 0) if new Pod is scheduled to any of the three zones, it will violate MaxSkew.
                      format: int32
                      type: integer
                    nodeAffinityPolicy:
                      description: |-
                        NodeAffinityPolicy indicates how we will treat Pod's nodeAffinity/nodeSelector when calculating pod topology spread skew. Options are:
                        - Honor: only nodes matching nodeAffinity/nodeSelector are included in the calculations.
                        - Ignore: nodeAffinity/nodeSelector are ignored. All nodes are included in the calculations.

                        If this value is nil, the behavior is equivalent to the Honor policy.
                      type: string
                    nodeTaintsPolicy:
                      description: |-
                        NodeTaintsPolicy indicates how we will treat node taints when calculating pod topology spread skew. Options are:
                        - Honor: nodes without taints, along with tainted nodes for which the incoming pod has a toleration, are included.
                        - Ignore: node taints are ignored. All nodes are included.

                        If this value is nil, the behavior is equivalent to the Ignore policy.
                      type: string
                    topologyKey:
                      description: TopologyKey is the key of node labels. Nodes that
                        have a label with this key and identical values are considered
                        to be in the same topology. We consider each <key, value>
                        as a "bucket", and try to put balanced number of pods into
                        each bucket. We define a domain as a particular instance of
                        a topology. Also, we define an eligible domain as a domain
                        whose nodes meet the requirements of nodeAffinityPolicy and
                        nodeTaintsPolicy. e.g. If TopologyKey is "kubernetes.io/hostname",
                        each Node is a domain of that topology. And, if TopologyKey
                        is "topology.kubernetes.io/zone", each zone is a domain of
                        that topology. It's a required field.
                      type: string
                    whenUnsatisfiable:
                      description: |-
                        WhenUnsatisfiable indicates how to deal with a pod if it doesn't satisfy the spread constraint.
                        - DoNotSchedule (default) tells the scheduler not to schedule it.
                        - ScheduleAnyway tells the scheduler to schedule the pod in any location, but giving higher precedence to topologies that would help reduce the skew. A constraint is considered "Unsatisfiable" for an incoming pod if and only if every possible node assignment for that pod would violate "MaxSkew" on some topology. For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same labelSelector spread as 3/1/1: | zone1 | zone2 | zone3 | | P P P |   P   |   P   | If WhenUnsatisfiable is set to DoNotSchedule, incoming pod can only be scheduled to zone2(zone3) to become 3/2/1(3/1/2) as ActualSkew(2-1) on zone2(zone3) satisfies MaxSkew(1). In other words, the cluster can still be imbalanced, but scheduler won't make it *more* imbalanced. It's a required field.
                      type: string
                  required:
                  - maxSkew
                  - topologyKey
                  - whenUnsatisfiable
                  type: object
                type: array
              updateStrategy:
                default: {}
                description: UpdateStrategy defines how members get new settings that
                  need a restart. A change takes effect immediately.
                properties:
                  patches:
                    description: Patches updates a cluster to the newest patch of
                      its minor version on a schedule. spec.version is then the oldest
                      allowed patch. EtcdMembers ignore it.
                    properties:
                      schedule:
                        description: Schedule has the same form as in an EtcdSnapshotSchedule,
                          for example "0 3 * * 2".
                        maxLength: 256
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: name the time zone in timeZone, not in schedule
                          optionalOldSelf: true
                          rule: (!self.contains('TZ=')) || oldSelf.hasValue() && self
                            == oldSelf.value()
                      timeZone:
                        description: 'TimeZone is a name of the IANA database. Default:
                          UTC.'
                        maxLength: 64
                        type: string
                    required:
                    - schedule
                    type: object
                  type:
                    default: RollingUpdate
                    description: |-
                      Type is RollingUpdate or OnDelete.

                      With RollingUpdate, the operator restarts one member at a time, the leader last. With OnDelete, members get new settings when you delete their Pods.

                      Some changes need new members instead of a restart: another storage class, for example, or any such change of an in-memory cluster. With OnDelete, these wait until you annotate each EtcdMember with etcd-operator.cozystack.io/replace. Changes of TLS are always rolled out by the operator.
                    enum:
                    - RollingUpdate
                    - OnDelete
                    type: string
                type: object
              version:
                description: |-
                  Version is the version of etcd, for example 3.6.16. The tag of the image is "v" and this version.

                  A running cluster can move up or down by one minor version at a time. If this operator does not support the minor version yet, the condition Stalled reports it, and the change is applied once a newer operator runs. Without a version, the operator picks the newest one that it supports when it creates the cluster, and keeps it: see status.wantedVersion.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: version must be MAJOR.MINOR.PATCH without a leading v,
                    for example 3.6.16
                  optionalOldSelf: true
                  rule: (self.matches('^[0-9]+[.][0-9]+[.][0-9]+$')) || oldSelf.hasValue()
                    && self == oldSelf.value()
              verticalAutoscaling:
                description: VerticalAutoscaling gives members the CPU and memory
                  that a VerticalPodAutoscaler with this EtcdCluster as its targetRef
                  recommends. When you turn it off, members return to spec.resources.
                type: boolean
            type: object
            x-kubernetes-validations:
            - message: 'replicas 0 pauses a cluster by stopping its Pods, and a Memory
                cluster would lose its data with them: use storage.medium "" or keep
                at least one replica'
              optionalOldSelf: true
              rule: (!(has(self.replicas) && self.replicas == 0 && has(self.storage)
                && has(self.storage.medium) && self.storage.medium == 'Memory')) ||
                oldSelf.hasValue() && self == oldSelf.value()
            - message: 'auth.enabled and auth.users need tls.client, because the operator
                sends passwords only over TLS. For clients without TLS, set tls.client
                to {auto: {clientAuthentication: None}, acceptPlaintext: true}: their
                passwords and data then travel unencrypted'
              optionalOldSelf: true
              rule: (!has(self.auth) || !(has(self.auth.enabled) && self.auth.enabled)
                && !(has(self.auth.users) && self.auth.users.size() > 0) || has(self.tls)
                && has(self.tls.client)) || oldSelf.hasValue() && self == oldSelf.value()
            - message: 'options.heartbeatIntervalMilliseconds and electionTimeoutMilliseconds
                may change by at most a factor of 5 at a time, because members with
                old and new timers run side by side during the rollout: change them
                in steps'
              rule: self.?options.?heartbeatIntervalMilliseconds.orValue(100) <= 5
                * oldSelf.?options.?heartbeatIntervalMilliseconds.orValue(100) &&
                oldSelf.?options.?heartbeatIntervalMilliseconds.orValue(100) <= 5
                * self.?options.?heartbeatIntervalMilliseconds.orValue(100) && self.?options.?electionTimeoutMilliseconds.orValue(1000)
                <= 5 * oldSelf.?options.?electionTimeoutMilliseconds.orValue(1000)
                && oldSelf.?options.?electionTimeoutMilliseconds.orValue(1000) <=
                5 * self.?options.?electionTimeoutMilliseconds.orValue(1000)
            - message: 'options.electionTimeoutMilliseconds must be at least 3 times
                heartbeatIntervalMilliseconds, also between old and new timers, or
                members would keep holding elections during the rollout: raise the
                election timeout first, or change the timers in steps'
              rule: self.?options.?electionTimeoutMilliseconds.orValue(1000) >= 3
                * oldSelf.?options.?heartbeatIntervalMilliseconds.orValue(100) &&
                oldSelf.?options.?electionTimeoutMilliseconds.orValue(1000) >= 3 *
                self.?options.?heartbeatIntervalMilliseconds.orValue(100)
            - message: 'memberReplacement.spare does not work with tls.client.serverSecretRef,
                whose clients use the headless Service and would reach the spare:
                use certManager, auto, or five replicas'
              optionalOldSelf: true
              rule: (!self.?memberReplacement.?spare.orValue(false) || !self.?tls.?client.?serverSecretRef.hasValue())
                || oldSelf.hasValue() && self == oldSelf.value()
            - message: 'etcd 3.5 does not support options.warningUnaryRequestDuration:
                remove it'
              optionalOldSelf: true
              rule: (!has(self.options) || !has(self.options.warningUnaryRequestDuration)
                || !has(self.version) || !self.version.startsWith('3.5.')) || oldSelf.hasValue()
                && self == oldSelf.value()
            - message: 'headlessService cannot be changed: the members know each other
                by names in this Service. To give clients another name, create a Service
                of your own'
              rule: has(self.headlessService) == has(oldSelf.headlessService) && (!has(self.headlessService)
                || self.headlessService == oldSelf.headlessService)
            - message: auth.enabled needs auth.rootCredentialsSecretRef, a Secret
                with root's password, unless tls.client requires client certificates
              optionalOldSelf: true
              rule: (!self.?auth.?enabled.orValue(false) || has(self.auth.rootCredentialsSecretRef)
                || !self.?tls.?client.hasValue() || (has(self.tls.client.operatorClientSecretRef)
                || self.tls.client.?certManager.?operatorClientIssuerRef.hasValue()
                || has(self.tls.client.auto) && self.tls.client.auto.?clientAuthentication.orValue('Required')
                != 'None')) || oldSelf.hasValue() && self == oldSelf.value()
            - message: each of auth.users needs passwordSecretRef, unless tls.client
                requires client certificates
              optionalOldSelf: true
              rule: (!self.?auth.?users.hasValue() || self.auth.users.all(u, has(u.passwordSecretRef))
                || !self.?tls.?client.hasValue() || (has(self.tls.client.operatorClientSecretRef)
                || self.tls.client.?certManager.?operatorClientIssuerRef.hasValue()
                || has(self.tls.client.auto) && self.tls.client.auto.?clientAuthentication.orValue('Required')
                != 'None')) || oldSelf.hasValue() && self == oldSelf.value()
            - message: standby needs bootstrap.restore.until, without time and revision
              optionalOldSelf: true
              rule: (!has(self.standby) || !self.standby || has(self.bootstrap) &&
                has(self.bootstrap.restore) && has(self.bootstrap.restore.until) &&
                !has(self.bootstrap.restore.until.time) && !has(self.bootstrap.restore.until.revision))
                || oldSelf.hasValue() && self == oldSelf.value()
            - message: 'a standby waits for its archive: remove bootstrap.restore.orEmpty'
              optionalOldSelf: true
              rule: (!self.?standby.orValue(false) || !self.?bootstrap.?restore.?orEmpty.orValue(false))
                || oldSelf.hasValue() && self == oldSelf.value()
            - fieldPath: .clientService.type
              message: 'a LoadBalancer or NodePort would let anyone read and change
                the data, because clients need neither a certificate nor a password:
                require certificates with tls.client, set auth.enabled, or accept
                that with exposeWithoutAuthentication: true'
              optionalOldSelf: true
              rule: self.?clientService.?type.orValue('ClusterIP') == 'ClusterIP'
                || !(!self.?auth.?enabled.orValue(false) && (self.?tls.?client.?acceptPlaintext.orValue(false)
                || !self.?tls.?client.?operatorClientSecretRef.hasValue() && !self.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue()
                && self.?tls.?client.?auto.?clientAuthentication.orValue('None') ==
                'None') && !self.?exposeWithoutAuthentication.orValue(false)) || oldSelf.hasValue()
                && oldSelf.value().?clientService.?type.orValue('ClusterIP') == self.clientService.type
                && !oldSelf.value().?auth.?enabled.orValue(false) && (oldSelf.value().?tls.?client.?acceptPlaintext.orValue(false)
                || !oldSelf.value().?tls.?client.?operatorClientSecretRef.hasValue()
                && !oldSelf.value().?tls.?client.?certManager.?operatorClientIssuerRef.hasValue()
                && oldSelf.value().?tls.?client.?auto.?clientAuthentication.orValue('None')
                == 'None') && !oldSelf.value().?exposeWithoutAuthentication.orValue(false)
          status:
            default:
              observedGeneration: -1
            description: Status is the state of the cluster as the operator last saw
              it.
            properties:
              ancestors:
                description: 'Ancestors are the points of earlier timelines from which
                  the one in restoredFrom was restored, directly or indirectly, newest
                  first. Internal: the operator''s record, not an API.'
                items:
                  description: ArchivePoint is a point in an archive that can be restored.
                  properties:
                    revision:
                      description: Revision is the last revision that the point contains.
                      format: int64
                      type: integer
                    time:
                      description: Time is a time at which the cluster had this revision.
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
                type: array
                x-kubernetes-list-type: atomic
              auth:
                description: Auth is what the operator has recorded about authentication.
                properties:
                  adopted:
                    description: 'Adopted matters for a cluster that was restored
                      from a snapshot, whose data may already have users and roles
                      of spec.auth. It is true once the operator has recorded those
                      as its own. After that, it changes only recorded ones. Internal:
                      the operator''s record, not an API.'
                    type: boolean
                  held:
                    additionalProperties:
                      type: string
                    description: 'Held lists the users, roles and passwords for which
                      a promoted standby keeps the primary''s state although spec.auth
                      differs. Each value identifies what spec.auth declared for the
                      entry at the promotion. Once that changes, spec.auth applies
                      to the entry. Internal: the operator''s record, not an API.'
                    type: object
                  keptOn:
                    description: KeptOn is true if the operator has enabled authentication
                      and keeps it on. It is false if authentication is off, or was
                      enabled elsewhere.
                    type: boolean
                  roles:
                    description: 'Roles that the operator created. It never changes
                      other roles. Internal: the operator''s record, not an API.'
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: set
                  users:
                    description: 'Users that the operator created, other than root.
                      It never changes other users. Internal: the operator''s record,
                      not an API.'
                    items:
                      description: AuthUserRecord is a user that the operator created.
                      properties:
                        name:
                          description: Name of the user.
                          type: string
                        passwordDigest:
                          description: 'PasswordDigest shows whether the password
                            still matches the user''s Secret. It is a keyed digest:
                            without the Secret <cluster>-operator-root, it reveals
                            nothing else. It is empty while the password is being
                            set.'
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                type: object
              authEnabled:
                description: AuthEnabled is true if etcd's authentication is on.
                type: boolean
              authHistory:
                description: 'AuthHistory keeps removed users and roles from coming
                  back with a restore. Internal: the operator''s record, not an API.'
                properties:
                  clusterID:
                    description: ClusterID is the etcd cluster that was last checked
                      for removed users and roles.
                    type: string
                  roles:
                    description: Roles that the operator manages or has removed.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  users:
                    description: Users that the operator manages or has removed.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              autoscaling:
                description: Autoscaling is the state of spec.verticalAutoscaling.
                properties:
                  autoscaler:
                    description: Autoscaler names the VerticalPodAutoscaler that the
                      operator follows. While it is unset, members keep their current
                      resources.
                    type: string
                  current:
                    description: Current is the recommendation that members get.
                    properties:
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        description: Requests of the etcd container.
                        type: object
                      scalesLimits:
                        description: ScalesLimits is true if limits keep the ratio
                          to requests that they have in spec.resources.
                        type: boolean
                    type: object
                  failure:
                    description: Failure says why the last recommendation was rolled
                      back.
                    type: string
                  failures:
                    description: Failures counts consecutive rollbacks.
                    format: int32
                    type: integer
                  message:
                    description: Message names the autoscaler that the operator follows,
                      or says why it follows none.
                    type: string
                  method:
                    description: 'Method is how the recommendation is applied: InPlaceOrRestart,
                      InPlace or NextPod.'
                    type: string
                  policyHash:
                    description: 'PolicyHash is a hash of the autoscaler''s spec when
                      a recommendation was last applied or rolled back. Internal:
                      the operator''s record, not an API.'
                    type: string
                  previous:
                    description: Previous is the recommendation that members return
                      to if the current one fails.
                    properties:
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        description: Requests of the etcd container.
                        type: object
                      scalesLimits:
                        description: ScalesLimits is true if limits keep the ratio
                          to requests that they have in spec.resources.
                        type: boolean
                    type: object
                  resourcesHash:
                    description: 'ResourcesHash is a hash of spec.resources at the
                      same time as policyHash. It is unset once spec.resources has
                      changed. Internal: the operator''s record, not an API.'
                    type: string
                  time:
                    description: Time is when the operator last applied or rolled
                      back a recommendation.
                    format: date-time
                    type: string
                type: object
              backup:
                description: Backup has the newest point that can be restored. Its
                  age is the cluster's RPO.
                properties:
                  archivePeriodSeconds:
                    description: ArchivePeriodSeconds is set while an archive keeps
                      up with the cluster. It is about the age of the newest point
                      that can be restored.
                    format: int64
                    type: integer
                  promisedSeconds:
                    description: 'PromisedSeconds is the RPO of the strictest EtcdSnapshotSchedule,
                      even a suspended one: how old the newest restorable point may
                      get. It stays after the last schedule is deleted.'
                    format: int64
                    type: integer
                  restorableUntil:
                    description: RestorableUntil is the newest point of all snapshots
                      and archives. It is unset if there is none, or while archivePeriodSeconds
                      is set.
                    format: date-time
                    type: string
                type: object
              brokenMembers:
                description: BrokenMembers is the number of members whose data cannot
                  be used.
                format: int32
                type: integer
              clusterID:
                description: ClusterID is etcd's cluster ID in hexadecimal. It is
                  recorded when the cluster has bootstrapped. Only a recovery changes
                  it.
                type: string
              clusterToken:
                description: 'ClusterToken is etcd''s initial cluster token: <namespace>-<cluster>-<uid>,
                  and after a recovery also a number. Only a recovery changes it.'
                type: string
              clusterVersion:
                description: ClusterVersion is the minor version that the members
                  have last agreed on, for example 3.6. It is recorded because an
                  older etcd does not start on their data, which matters even when
                  no member responds any more.
                maxLength: 32
                type: string
              compaction:
                description: 'Compaction is the last compaction that the operator
                  has planned or done to free space in the database. It is unset while
                  the database is well below its quota. Internal: the operator''s
                  record, not an API.'
                properties:
                  bytesInUse:
                    description: BytesInUse is how much of the database was in use
                      at that revision.
                    format: int64
                    type: integer
                  done:
                    description: Done is true once the compaction is complete.
                    type: boolean
                  revision:
                    description: Revision is the newest revision when the compaction
                      was planned. The compaction removes keys that were deleted before
                      then from the database.
                    format: int64
                    type: integer
                  time:
                    description: Time is when the compaction was planned or done.
                    format: date-time
                    type: string
                required:
                - revision
                - time
                type: object
              conditions:
                description: Conditions describe the state of the cluster. Ready,
                  Reconciling and Stalled follow kstatus. Available is True while
                  the cluster serves, Progressing while it changes, and Degraded while
                  it tolerates fewer failures than it should. Features and warnings
                  add further types, such as TLSReady and AtRisk. Many of them are
                  present only while they apply.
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
              consistency:
                description: Consistency is the result of the last comparison of the
                  members' data.
                properties:
                  agreedAt:
                    description: AgreedAt is when the last comparison began in which
                      all voters held the same data, or else when the cluster was
                      created.
                    format: date-time
                    type: string
                  checkedAt:
                    description: CheckedAt is when the comparison began.
                    format: date-time
                    type: string
                  compared:
                    description: Compared are the member IDs of the voters that responded,
                      in hexadecimal, sorted.
                    items:
                      type: string
                    type: array
                  diverged:
                    description: Diverged are the member IDs of the voters whose data
                      differs from that of a majority.
                    items:
                      type: string
                    type: array
                  groups:
                    description: Groups are the member IDs of the voters with equal
                      data, if the data differs and no group has a majority.
                    items:
                      items:
                        type: string
                      type: array
                    type: array
                  message:
                    description: Message describes the result.
                    type: string
                  revision:
                    description: Revision at which the data was compared. If it was
                      compared in several key ranges, it is that of the last range.
                    format: int64
                    type: integer
                  snapshotsReceived:
                    additionalProperties:
                      format: int64
                      type: integer
                    description: 'SnapshotsReceived maps each voter''s ID to the number
                      of Raft snapshots that it has received since it started. An
                      increase means that its data is a copy of the sender''s. Internal:
                      the operator''s record, not an API.'
                    type: object
                  verdict:
                    description: Verdict is Agreed, Diverged or Unclear.
                    type: string
                required:
                - checkedAt
                - revision
                - verdict
                type: object
              containerRestart:
                description: 'ContainerRestart is set while the operator restarts
                  the container of a member, until the member is ready again. Internal:
                  the operator''s record, not an API.'
                properties:
                  member:
                    description: Member is the name of the member.
                    type: string
                  podUID:
                    description: PodUID is the UID of the member's Pod.
                    type: string
                  restartCount:
                    description: RestartCount of the container before this restart.
                    format: int32
                    type: integer
                  time:
                    description: Time of the decision.
                    format: date-time
                    type: string
                required:
                - member
                - podUID
                - restartCount
                - time
                type: object
              copiedFrom:
                additionalProperties:
                  items:
                    type: string
                  type: array
                description: CopiedFrom maps the ID of a member to the IDs of those
                  whose database it may have copied. When the members' data is compared,
                  a copy and its source count as one vote, until consistency.verdict
                  is Agreed.
                type: object
              corruptSince:
                description: 'CorruptSince is when the operator first saw etcd''s
                  alarm CORRUPT. It is unset while the alarm is not raised. Only a
                  later comparison of the data clears the alarm. Internal: the operator''s
                  record, not an API.'
                format: date-time
                type: string
              dbSize:
                anyOf:
                - type: integer
                - type: string
                description: DBSize is the size of the largest database of a member,
                  on disk. It is updated when it has changed noticeably.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              defaultNetworkPolicy:
                description: DefaultNetworkPolicy is true if the cluster admits only
                  its own namespace whenever clients need neither a certificate nor
                  a password. It is set at the bootstrap. Clusters that were taken
                  over or have joined start without it, and a stored one may.
                type: boolean
              externalEndpoints:
                description: ExternalEndpoints are the addresses and ports at which
                  clients outside Kubernetes reach the cluster, as in spec.clientService.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              firstData:
                description: FirstData is the choice in the annotation start-with,
                  as it was when the cluster began to bootstrap.
                properties:
                  restore:
                    description: Restore is the snapshot or archive. Without it, the
                      cluster starts empty.
                    properties:
                      orEmpty:
                        description: OrEmpty starts the cluster empty if the object
                          store confirms that nothing is stored under the prefix in
                          source. The same manifest then works for the first deployment
                          and for disaster recovery. It can be added to a running
                          cluster.
                        type: boolean
                      revisionBump:
                        default: 1000000000
                        description: |-
                          RevisionBump is added to the revision of the snapshot, and all earlier revisions are marked as compacted.

                          Clients that have watched the cluster since before the restore then get an error, and can list again. With 0, revisions are used twice, and such clients miss changes without noticing. With the default, the cluster begins at a time-based revision instead, so that two restores of one snapshot never share a revision.
                        format: int64
                        minimum: 0
                        type: integer
                      snapshotRef:
                        description: SnapshotRef names a complete EtcdSnapshot in
                          the same namespace. It can be a snapshot of any cluster.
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
                      source:
                        description: 'Source is the exact location of a snapshot:
                          key or pvc.subPath is required. A snapshot whose name ends
                          in .zst is decompressed.'
                        properties:
                          azure:
                            description: Azure is a location in Azure Blob Storage.
                            properties:
                              container:
                                description: Container is the name of an existing
                                  container.
                                maxLength: 63
                                type: string
                              credentialsSecretRef:
                                description: CredentialsSecretRef names a Secret with
                                  AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN.
                                properties:
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                description: Endpoint is the URL of the storage account,
                                  for example https://myaccount.blob.core.windows.net.
                                maxLength: 512
                                type: string
                              key:
                                description: Key is a prefix for new snapshots. For
                                  a restore, it is the exact name of the blob.
                                maxLength: 800
                                type: string
                              workloadIdentity:
                                description: WorkloadIdentity authenticates with a
                                  token of a ServiceAccount.
                                properties:
                                  clientID:
                                    description: ClientID is the ID of the managed
                                      identity or application.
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
                          encryptionSecretRef:
                            description: EncryptionSecretRef names a Secret with age
                              private keys in keys.txt. New data is encrypted for
                              the first key before it leaves the Pod, and all keys
                              decrypt. Keep a copy outside Kubernetes.
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          gcs:
                            description: GCS is a location in Google Cloud Storage.
                            properties:
                              bucket:
                                description: Bucket is the name of an existing bucket.
                                maxLength: 222
                                type: string
                              credentialsSecretRef:
                                description: CredentialsSecretRef names a Secret with
                                  the key of a service account in key.json.
                                properties:
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                description: Endpoint is the URL of the service. Default
                                  https://storage.googleapis.com.
                                maxLength: 512
                                type: string
                              key:
                                description: Key is a prefix for new snapshots. For
                                  a restore, it is the exact name of the object.
                                maxLength: 800
                                type: string
                              workloadIdentity:
                                description: WorkloadIdentity authenticates with a
                                  token of a ServiceAccount.
                                properties:
                                  provider:
                                    description: Provider is projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME.
                                    maxLength: 256
                                    type: string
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
                          pvc:
                            description: PVC is a location on a PersistentVolumeClaim.
                            properties:
                              claimName:
                                description: ClaimName is the name of the PersistentVolumeClaim.
                                minLength: 1
                                type: string
                              subPath:
                                description: SubPath is a directory for new snapshots.
                                  For a restore, it is the exact file of the snapshot.
                                maxLength: 800
                                type: string
                            required:
                            - claimName
                            type: object
                          requireEncryption:
                            description: RequireEncryption makes restores, standbys
                              and verifications refuse snapshots and archived changes
                              that are not encrypted. Without it, a restore reads
                              them, and names them in an Event.
                            type: boolean
                          s3:
                            description: S3 is a location in an S3-compatible store.
                            properties:
                              bucket:
                                description: 'Bucket is the name of an existing bucket.
                                  It may include a path, as in etcd/prod or s3://etcd/prod:
                                  prod/ is then put before key.'
                                maxLength: 63
                                minLength: 3
                                type: string
                              caSecretRef:
                                description: CASecretRef names a Secret with the CAs
                                  (PEM) to trust instead of the system's, by default
                                  under the key ca.crt.
                                properties:
                                  key:
                                    description: Key in the Secret. Default ca.crt.
                                    maxLength: 253
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    type: string
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              credentialsSecretRef:
                                description: 'CredentialsSecretRef names a Secret
                                  with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,
                                  and also AWS_SESSION_TOKEN if the credentials are
                                  temporary. Unset means the identity that the cloud
                                  gives to the Pod: the web identity of serviceAccountName,
                                  or the identity of the node.'
                                properties:
                                  name:
                                    default: ""
                                    description: 'Name of the referent. This field
                                      is effectively required, but due to backwards
                                      compatibility is allowed to be empty. Instances
                                      of this type with an empty value here are almost
                                      certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                description: Endpoint is the URL of the store, for
                                  example https://s3.example.com:9000.
                                maxLength: 512
                                type: string
                              forcePathStyle:
                                description: ForcePathStyle puts the name of the bucket
                                  into the path of the URL instead of the host name.
                                  Most stores other than Amazon's need it.
                                type: boolean
                              key:
                                description: Key is a prefix for new snapshots, for
                                  example prod/demo. For a restore, it is the exact
                                  key of the snapshot.
                                maxLength: 800
                                type: string
                              region:
                                description: Region of the bucket. Unset means that
                                  the store is queried for it.
                                maxLength: 63
                                pattern: ^[A-Za-z0-9._-]*$
                                type: string
                              serverSideEncryption:
                                description: ServerSideEncryption is requested for
                                  each upload. Unset means the default of the bucket.
                                properties:
                                  algorithm:
                                    description: Algorithm is AES256 for keys of the
                                      store, or aws:kms.
                                    enum:
                                    - AES256
                                    - aws:kms
                                    - aws:kms:dsse
                                    type: string
                                  kmsKeyID:
                                    description: KMSKeyID is the ID or ARN of the
                                      key. Unset means the store's default.
                                    maxLength: 2048
                                    pattern: ^[!-~]+$
                                    type: string
                                required:
                                - algorithm
                                type: object
                              serviceAccountName:
                                description: 'ServiceAccountName is the ServiceAccount
                                  of the Pods that access the store. Only its identity
                                  in the cloud is used. Default: that of the cluster.'
                                type: string
                            required:
                            - bucket
                            - endpoint
                            type: object
                        type: object
                      until:
                        description: Until restores a point in time from a continuous
                          backup. Source must be the schedule's destination. {} means
                          the latest point.
                        properties:
                          revision:
                            description: Revision is the last revision to restore.
                            format: int64
                            minimum: 1
                            type: integer
                          time:
                            description: Time selects the last revision that the archiver
                              had seen at that time, for example 2026-12-27T09:41:07Z.
                            format: date-time
                            type: string
                          timeline:
                            description: Timeline is the etcd cluster ID to restore
                              from; each recovery or restore starts a new timeline.
                              It is needed only if several timelines match. "kubectl
                              etcd archive" lists them.
                            maxLength: 16
                            type: string
                        type: object
                      upload:
                        description: Upload is a snapshot on your own machine. The
                          cluster waits until "kubectl etcd restore --from FILE --apply"
                          sends it. That command also writes this field.
                        properties:
                          checksum:
                            description: 'Checksum of the file: "sha256:" and the
                              hexadecimal digest. Another file is refused.'
                            pattern: ^sha256:[0-9a-f]{64}$
                            type: string
                          file:
                            description: File is the name of the file. The snapshot
                              in it may be compressed, or in a tar archive.
                            maxLength: 255
                            minLength: 1
                            type: string
                          sizeBytes:
                            description: SizeBytes is the size of the file.
                            format: int64
                            minimum: 1
                            type: integer
                        required:
                        - checksum
                        - file
                        - sizeBytes
                        type: object
                      volumes:
                        description: Volumes are PVCs of members of a deleted cluster.
                          The one with the newest data is copied. If orphaned members
                          of a cluster with this name still run, and all their PVCs
                          are listed, the operator stops them first.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: set
                    type: object
                  uid:
                    description: UID of the EtcdCluster, so that the choice does not
                      apply to an EtcdCluster that a backup tool recreates.
                    type: string
                  version:
                    description: Version is the initial etcd version, if the spec
                      names none.
                    type: string
                required:
                - uid
                type: object
              firstDataChosen:
                description: 'FirstDataChosen is true if a user has chosen the initial
                  data of the cluster. Internal: the operator''s record, not an API.'
                type: boolean
              grownVolumeSize:
                anyOf:
                - type: integer
                - type: string
                description: GrownVolumeSize is the size to which volumes have grown
                  automatically. New volumes get at least this size.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              heldUp:
                description: HeldUp is true while a change is blocked on a node, a
                  disk, a quota or manual action. Meanwhile, it does not count towards
                  the operator's limits on concurrent rollouts and replacements.
                type: boolean
              highestRevision:
                description: 'HighestRevision is an upper bound of the cluster''s
                  revisions so far, in steps of a million, or 1 before the first key.
                  After a recovery, all revisions are above it, so that clients never
                  mistake old data for new. Internal: the operator''s record, not
                  an API.'
                format: int64
                type: integer
              history:
                description: History has the last 20 outages, replacements, rollouts
                  and restores, the oldest first.
                items:
                  description: HistoryEntry is something that has happened to a cluster.
                  properties:
                    endedAt:
                      description: EndedAt is when the operator saw it end. It is
                        unset until then.
                      format: date-time
                      type: string
                    id:
                      description: ID distinguishes entries of the same kind. For
                        a Replacement, it is the name of the replaced member.
                      type: string
                    kind:
                      description: Kind is Outage, QuorumGone, Replacement, Rollout,
                        Restore or KeyRestore.
                      type: string
                    members:
                      additionalProperties:
                        type: string
                      description: Members maps the members that failed during an
                        outage to the reason of their failure.
                      type: object
                    message:
                      description: Message says what has happened, and why.
                      type: string
                    result:
                      description: Result says how it has ended.
                      type: string
                    startedAt:
                      description: StartedAt is when the operator saw it begin.
                      format: date-time
                      type: string
                  required:
                  - kind
                  - message
                  - startedAt
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              image:
                description: Image is the last known good etcd image. It is set once
                  the value etcdImages of the operator's chart has listed the version.
                type: string
              initialMembers:
                description: 'InitialMembers are the names of the members that bootstrap
                  the cluster. They are recorded before the first of them is created.
                  Only a recovery changes them. Internal: the operator''s record,
                  not an API.'
                items:
                  type: string
                type: array
              join:
                description: Join is the progress of spec.join.
                properties:
                  comparedAt:
                    description: ComparedAt is when the voters of both sides were
                      found to have the same data.
                    format: date-time
                    type: string
                  members:
                    description: Members are the members that the cluster had before
                      the join.
                    items:
                      description: 'OutsideMember is an external member: an etcd member
                        that the operator does not manage.'
                      properties:
                        clientURL:
                          description: ClientURL is the URL at which the member last
                            responded.
                          type: string
                        healthy:
                          description: Healthy is true if it has just served a linearizable
                            read.
                          type: boolean
                        mayStop:
                          description: MayStop is true if the member can safely be
                            stopped next. Stop one member, and wait until it is unlisted.
                          type: boolean
                        memberID:
                          description: MemberID in hexadecimal.
                          type: string
                        name:
                          description: Name in etcd.
                          type: string
                        peerURL:
                          description: PeerURL identifies the member, even if it returns
                            with another ID.
                          type: string
                        remote:
                          description: Remote is true if its peer URL resolved to
                            no Pod or Service in this namespace when it was first
                            listed.
                          type: boolean
                        role:
                          description: Role is voter, learner, or unlisted after its
                            removal.
                          type: string
                      required:
                      - healthy
                      - name
                      - peerURL
                      - role
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  obstacle:
                    description: Obstacle is the problem that you must fix before
                      the join continues.
                    type: string
                  reached:
                    description: 'Reached equals spec.join.stage while that stage
                      is complete. Own is final: no external member is left.'
                    enum:
                    - Learn
                    - Vote
                    - Own
                    - Leave
                    type: string
                  revision:
                    description: Revision is a revision that the cluster has reached.
                      If members later report a lower one, they have restarted without
                      their data.
                    format: int64
                    type: integer
                type: object
              lastHandover:
                description: 'LastHandover is the last attempt to transfer leadership
                  away from a slow member. Internal: the operator''s record, not an
                  API.'
                properties:
                  from:
                    description: From is the name of that member.
                    type: string
                  time:
                    description: Time of the attempt.
                    format: date-time
                    type: string
                required:
                - from
                - time
                type: object
              lastOrdinal:
                description: 'LastOrdinal is the highest member number that was assigned.
                  Numbers are never reused. Internal: the operator''s record, not
                  an API.'
                format: int64
                type: integer
              lastProgressTime:
                description: 'LastProgressTime is when the operator last took a step,
                  or had nothing left to do. progressDeadlineSeconds counts from it.
                  Internal: the operator''s record, not an API.'
                format: date-time
                type: string
              lastReplicas:
                description: 'LastReplicas is the last value of spec.replicas above
                  0. If a pause would lose data, the cluster keeps running at this
                  size. Internal: the operator''s record, not an API.'
                format: int32
                type: integer
              lastSnapshot:
                description: LastSnapshot is the newest complete EtcdSnapshot of the
                  cluster.
                properties:
                  completedAt:
                    description: CompletedAt is when the snapshot was complete.
                    format: date-time
                    type: string
                  name:
                    description: Name of the EtcdSnapshot.
                    type: string
                  revision:
                    description: Revision of etcd that the snapshot contains.
                    format: int64
                    type: integer
                  sizeBytes:
                    description: SizeBytes is the size of the snapshot before compression.
                    format: int64
                    type: integer
                  verified:
                    description: Verified is true once the snapshot was restored into
                      a temporary member and had the expected data.
                    type: boolean
                required:
                - completedAt
                - name
                - sizeBytes
                type: object
              leader:
                description: Leader is the name of the leader.
                type: string
              members:
                description: Members describes each member, from the information of
                  both etcd and Kubernetes.
                items:
                  description: MemberSummary describes one member.
                  properties:
                    alarms:
                      description: 'Alarms that the member has raised: NOSPACE or
                        CORRUPT.'
                      items:
                        type: string
                      type: array
                    currentAt:
                      description: 'CurrentAt is a time at which the member had every
                        acknowledged write. For an unhealthy member, it is the last
                        such time known. Internal: the operator''s record, not an
                        API.'
                      format: date-time
                      type: string
                    dbSize:
                      anyOf:
                      - type: integer
                      - type: string
                      description: DBSize is the size of the member's database on
                        disk.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    dbSizeInUse:
                      anyOf:
                      - type: integer
                      - type: string
                      description: DBSizeInUse is the part of the database that holds
                        data.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    delays:
                      description: Delays are set while a voter's disk or network
                        latency is higher than recommended.
                      properties:
                        databaseMilliseconds:
                          description: DatabaseMilliseconds is the backend commit
                            latency, if 25 or more.
                          format: int64
                          type: integer
                        elections:
                          description: Elections is the number of leader changes in
                            about 15 minutes, if 5 or more. Each restart of another
                            voter subtracts one.
                          format: int64
                          type: integer
                        logMilliseconds:
                          description: LogMilliseconds is the WAL fsync latency, if
                            10 or more.
                          format: int64
                          type: integer
                        networkMilliseconds:
                          description: NetworkMilliseconds is the round-trip time
                            to the nearest voter, if half the heartbeat interval or
                            more.
                          format: int64
                          type: integer
                      type: object
                    healthy:
                      description: 'Healthy is true if the member has just served
                        a linearizable read (a learner: any read).'
                      type: boolean
                    memberID:
                      description: MemberID is etcd's member ID in hexadecimal.
                      type: string
                    message:
                      description: Message describes the problem of the member. It
                        is empty if there is none.
                      type: string
                    missedSince:
                      description: 'MissedSince is when both the operator and the
                        leader lost contact with the member. Internal: the operator''s
                        record, not an API.'
                      format: date-time
                      type: string
                    name:
                      description: Name of the member.
                      type: string
                    notServing:
                      description: NotServing is set while a voter runs without serving.
                      properties:
                        cause:
                          description: Cause is NoLeader, Unheard (the leader does
                            not hear it), LogStands (its Raft log is not advancing),
                            LosesPackets or Hangs.
                          type: string
                        since:
                          description: Since is when the operator detected the failure.
                            A restart of the member does not change it.
                          format: date-time
                          type: string
                      required:
                      - cause
                      - since
                      type: object
                    raftIndexLag:
                      description: RaftIndexLag is how many Raft entries the member
                        is behind the leader.
                      format: int64
                      type: integer
                    reason:
                      description: Reason is the member's problem in one word, if
                        it is known.
                      type: string
                    role:
                      description: Role is voter, learner or unlisted.
                      type: string
                    slow:
                      description: Slow is SlowDisk, SlowNetwork, CPULimit or Overloaded
                        while a voter is slow.
                      type: string
                    unhealthySince:
                      description: UnhealthySince is when a voter stopped being healthy.
                      format: date-time
                      type: string
                    version:
                      description: Version of etcd that the member runs.
                      type: string
                    volumeSize:
                      anyOf:
                      - type: integer
                      - type: string
                      description: VolumeSize is the capacity of the member's volume.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                  required:
                  - healthy
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              observed:
                description: Observed is a copy of the part of the spec that the operator
                  is working towards, with defaults filled in. All members are ready
                  when readyMembers equals observed.replicas.
                x-kubernetes-preserve-unknown-fields: true
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes. -1 means that the operator has not seen the
                  cluster yet.
                format: int64
                type: integer
              oldestClusterVersion:
                description: OldestClusterVersion is the lowest clusterVersion that
                  the operator has seen. The members' WALs may still have entries
                  of that version, which some newer versions of etcd cannot read.
                maxLength: 32
                type: string
              patches:
                description: Patches is the state of updateStrategy.patches.
                properties:
                  deferredUntil:
                    description: DeferredUntil is the time until which the patch is
                      postponed, because another cluster has rolled it back.
                    format: date-time
                    type: string
                  failed:
                    description: Failed is the last patch that failed.
                    type: string
                  message:
                    description: Message describes the last run.
                    type: string
                  nextRun:
                    description: NextRun is when the schedule is due next. It is in
                      the past while a due run waits to start.
                    format: date-time
                    type: string
                  overdue:
                    description: Overdue is true if a run was skipped because it did
                      not start within an hour, although the cluster was ready for
                      it.
                    type: boolean
                  rolledBackAt:
                    description: RolledBackAt is when the failed patch was rolled
                      back. It is set only if the patch failed on a member.
                    format: date-time
                    type: string
                  specVersion:
                    description: 'SpecVersion is the last value that spec.version
                      had while updateStrategy.patches was set. Internal: the operator''s
                      record, not an API.'
                    type: string
                  startedAt:
                    description: StartedAt is when a run chose the target.
                    format: date-time
                    type: string
                  target:
                    description: Target is the patch being rolled out.
                    type: string
                  version:
                    description: Version is the etcd version that the schedule has
                      chosen. It overrides spec.version if that is an older patch
                      of the same minor version.
                    type: string
                type: object
              peerTLSByDefault:
                description: 'PeerTLSByDefault is true if members use mutual TLS with
                  each other even without spec.tls.peer, unless spec.tls.plaintextPeers
                  is set. It is set when a new cluster bootstraps. Clusters that join
                  or inherit members do not get it. Internal: the operator''s record,
                  not an API.'
                type: boolean
              promotion:
                description: Promotion is set once a standby is promoted.
                properties:
                  keepsAccess:
                    description: 'KeepsAccess is true if the primary''s users and
                      roles take precedence over spec.auth: see status.auth.held.
                      Internal: the operator''s record, not an API.'
                    type: boolean
                  time:
                    description: Time of the promotion.
                    format: date-time
                    type: string
                required:
                - time
                type: object
              protectedObjects:
                description: ProtectedObjects lists the Secrets and PVCs that spec.deletionProtection
                  covers by name, such as secrets/s3.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              quorumLoss:
                description: QuorumLoss is present while the cluster has lost its
                  quorum. It names the remaining members, and the data that a recovery
                  can save.
                properties:
                  data:
                    description: Data is the copy that a recovery would use now. It
                      is unset if no copy can be used.
                    properties:
                      clusterID:
                        description: ClusterID of the etcd cluster that wrote the
                          copy.
                        type: string
                      complete:
                        description: Complete is true if the data certainly has every
                          acknowledged write. Otherwise, writes since writtenAt may
                          be missing.
                        type: boolean
                      group:
                        description: Group names the members that had the same data
                          as this copy. It is set only if the data is disputed or
                          wrong.
                        type: string
                      kind:
                        description: Kind is Volume, Snapshot, Archive or Member.
                        type: string
                      name:
                        description: Name of the PersistentVolumeClaim or the member,
                          or the name or location of the snapshot.
                        type: string
                      problem:
                        description: Problem says why the copy cannot be used.
                        type: string
                      revision:
                        description: Revision is the newest revision that the copy
                          is known to contain.
                        format: int64
                        type: integer
                      trust:
                        description: 'Trust is what comparisons with other members
                          have shown: Trusted, Disputed (no majority), or, for wrong
                          data, GivenUp, Outvoted or CopyOfWrong. It is unset if the
                          data is unverified.'
                        type: string
                      writtenAt:
                        description: WrittenAt is when the copy last had every acknowledged
                          write. It is unset if that is unknown.
                        format: date-time
                        type: string
                    required:
                    - name
                    type: object
                  members:
                    description: Members are the voters, and the state of each.
                    items:
                      description: RemainingMember is a voter after quorum loss.
                      properties:
                        message:
                          description: Message describes the problem of the member.
                          type: string
                        name:
                          description: Name of the member.
                          type: string
                        state:
                          description: State is Running, Startable or Lost.
                          enum:
                          - Running
                          - Startable
                          - Lost
                          type: string
                      required:
                      - name
                      - state
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  others:
                    description: Others are the copies besides the one in data, including
                      the newest snapshots. Those that cannot be used have the field
                      problem.
                    items:
                      description: RecoveryData is a copy of the data from which the
                        cluster can be re-bootstrapped.
                      properties:
                        clusterID:
                          description: ClusterID of the etcd cluster that wrote the
                            copy.
                          type: string
                        complete:
                          description: Complete is true if the data certainly has
                            every acknowledged write. Otherwise, writes since writtenAt
                            may be missing.
                          type: boolean
                        group:
                          description: Group names the members that had the same data
                            as this copy. It is set only if the data is disputed or
                            wrong.
                          type: string
                        kind:
                          description: Kind is Volume, Snapshot, Archive or Member.
                          type: string
                        name:
                          description: Name of the PersistentVolumeClaim or the member,
                            or the name or location of the snapshot.
                          type: string
                        problem:
                          description: Problem says why the copy cannot be used.
                          type: string
                        revision:
                          description: Revision is the newest revision that the copy
                            is known to contain.
                          format: int64
                          type: integer
                        trust:
                          description: 'Trust is what comparisons with other members
                            have shown: Trusted, Disputed (no majority), or, for wrong
                            data, GivenUp, Outvoted or CopyOfWrong. It is unset if
                            the data is unverified.'
                          type: string
                        writtenAt:
                          description: WrittenAt is when the copy last had every acknowledged
                            write. It is unset if that is unknown.
                          format: date-time
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                  permanent:
                    description: Permanent is true if the data of a majority is gone,
                      so that the cluster cannot come back by itself.
                    type: boolean
                  preparation:
                    description: Preparation is the progress of restoring the data
                      in advance. It is present after a permanent loss, until a recovery
                      is requested.
                    properties:
                      message:
                        description: Message describes the state.
                        type: string
                      provenSettings:
                        description: ProvenSettings is true if that member uses the
                          last known good configuration, status.template, instead
                          of the spec.
                        type: boolean
                      state:
                        description: State is Waiting, Running, Complete or Failed.
                        enum:
                        - Waiting
                        - Running
                        - Complete
                        - Failed
                        type: string
                      successor:
                        description: 'Successor is the first new member. It moves
                          to status.recovery when a recovery is requested. Internal:
                          the operator''s record, not an API.'
                        properties:
                          beside:
                            description: Beside names the PVC of a previous member
                              on which this member gets a directory, next to the previous
                              data. It is unset if the member has its own PVC.
                            type: string
                          grant:
                            description: Grant permits the first start of etcd, in
                              one Pod and on the volume with the restored data.
                            properties:
                              podUID:
                                description: PodUID is the UID of the Pod that the
                                  grant was used for.
                                type: string
                              state:
                                description: State is Open or Used.
                                type: string
                              volumeUID:
                                description: VolumeUID is the UID of the volume that
                                  the grant is for; with medium Memory, the UID of
                                  the Pod.
                                type: string
                            required:
                            - state
                            type: object
                          ordinal:
                            description: Ordinal is the number from which the member's
                              name is derived.
                            format: int64
                            type: integer
                          since:
                            description: Since is when the operator chose the member.
                            format: date-time
                            type: string
                          speculative:
                            description: Speculative is true if the member copies
                              the data before the previous members stop. It is replaced
                              if the copy fails or is outdated.
                            type: boolean
                          tried:
                            description: Tried are volumes that had too little free
                              space.
                            items:
                              type: string
                            type: array
                        required:
                        - ordinal
                        - since
                        type: object
                    required:
                    - state
                    type: object
                  since:
                    description: Since is when the operator noticed the loss.
                    format: date-time
                    type: string
                  token:
                    description: Token is the value for spec.recovery.token that permits
                      a recovery from this quorum loss. It changes after use, and
                      when a recovery would lose more data than before.
                    type: string
                required:
                - since
                - token
                type: object
              readyMembers:
                description: ReadyMembers is the number of voters whose Pod is ready.
                format: int32
                type: integer
              recovery:
                description: Recovery is the progress of the last recovery.
                properties:
                  data:
                    description: 'Data is the data source: first the copy that the
                      user confirmed, and from the phase Replacing on, the copy that
                      was used.'
                    properties:
                      clusterID:
                        description: ClusterID of the etcd cluster that wrote the
                          copy.
                        type: string
                      complete:
                        description: Complete is true if the data certainly has every
                          acknowledged write. Otherwise, writes since writtenAt may
                          be missing.
                        type: boolean
                      group:
                        description: Group names the members that had the same data
                          as this copy. It is set only if the data is disputed or
                          wrong.
                        type: string
                      kind:
                        description: Kind is Volume, Snapshot, Archive or Member.
                        type: string
                      name:
                        description: Name of the PersistentVolumeClaim or the member,
                          or the name or location of the snapshot.
                        type: string
                      problem:
                        description: Problem says why the copy cannot be used.
                        type: string
                      revision:
                        description: Revision is the newest revision that the copy
                          is known to contain.
                        format: int64
                        type: integer
                      trust:
                        description: 'Trust is what comparisons with other members
                          have shown: Trusted, Disputed (no majority), or, for wrong
                          data, GivenUp, Outvoted or CopyOfWrong. It is unset if the
                          data is unverified.'
                        type: string
                      writtenAt:
                        description: WrittenAt is when the copy last had every acknowledged
                          write. It is unset if that is unknown.
                        format: date-time
                        type: string
                    required:
                    - name
                    type: object
                  expiresAt:
                    description: ExpiresAt is when the operator aborts the recovery,
                      unless it has reached its next phase.
                    format: date-time
                    type: string
                  followsSpec:
                    description: 'FollowsSpec is unused. A stored status may have
                      it. Internal: the operator''s record, not an API.'
                    type: boolean
                  leaderVolume:
                    description: LeaderVolume is the PersistentVolumeClaim of the
                      last leader, which has all of the previous data.
                    type: string
                  lostSince:
                    description: LostSince is when the quorum was lost. It is unset
                      if the cluster served until the recovery.
                    format: date-time
                    type: string
                  message:
                    description: Message says why the recovery failed.
                    type: string
                  obstacle:
                    description: Obstacle is NoEffect while the operator refuses the
                      request, NoUsableData while it recommends another restore, and
                      otherwise None.
                    type: string
                  origin:
                    description: Origin is the data source of an earlier recovery.
                      The cluster keeps that data if this recovery fails.
                    properties:
                      clusterID:
                        description: ClusterID of the etcd cluster that wrote the
                          copy.
                        type: string
                      complete:
                        description: Complete is true if the data certainly has every
                          acknowledged write. Otherwise, writes since writtenAt may
                          be missing.
                        type: boolean
                      group:
                        description: Group names the members that had the same data
                          as this copy. It is set only if the data is disputed or
                          wrong.
                        type: string
                      kind:
                        description: Kind is Volume, Snapshot, Archive or Member.
                        type: string
                      name:
                        description: Name of the PersistentVolumeClaim or the member,
                          or the name or location of the snapshot.
                        type: string
                      problem:
                        description: Problem says why the copy cannot be used.
                        type: string
                      revision:
                        description: Revision is the newest revision that the copy
                          is known to contain.
                        format: int64
                        type: integer
                      trust:
                        description: 'Trust is what comparisons with other members
                          have shown: Trusted, Disputed (no majority), or, for wrong
                          data, GivenUp, Outvoted or CopyOfWrong. It is unset if the
                          data is unverified.'
                        type: string
                      writtenAt:
                        description: WrittenAt is when the copy last had every acknowledged
                          write. It is unset if that is unknown.
                        format: date-time
                        type: string
                    required:
                    - name
                    type: object
                  phase:
                    description: Phase is the progress.
                    enum:
                    - Checking
                    - Stopping
                    - Replacing
                    - Forming
                    - Growing
                    - Complete
                    - Failed
                    type: string
                  previousClusterID:
                    description: PreviousClusterID is etcd's cluster ID before the
                      recovery.
                    type: string
                  provenSettings:
                    description: ProvenSettings is true while the first new member
                      uses the last known good configuration, status.template, instead
                      of the spec.
                    type: boolean
                  request:
                    description: Request is the copy of spec.recovery that the operator
                      carries out.
                    properties:
                      cancel:
                        type: boolean
                      force:
                        type: boolean
                      nodesOff:
                        items:
                          type: string
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: set
                      snapshotRef:
                        properties:
                          name:
                            default: ""
                            type: string
                        type: object
                        x-kubernetes-map-type: atomic
                      source:
                        properties:
                          azure:
                            properties:
                              container:
                                maxLength: 63
                                type: string
                              credentialsSecretRef:
                                properties:
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                maxLength: 512
                                type: string
                              key:
                                maxLength: 800
                                type: string
                              workloadIdentity:
                                properties:
                                  clientID:
                                    format: uuid
                                    type: string
                                  serviceAccountName:
                                    minLength: 1
                                    type: string
                                  tenantID:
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
                          encryptionSecretRef:
                            properties:
                              name:
                                default: ""
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          gcs:
                            properties:
                              bucket:
                                maxLength: 222
                                type: string
                              credentialsSecretRef:
                                properties:
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                maxLength: 512
                                type: string
                              key:
                                maxLength: 800
                                type: string
                              workloadIdentity:
                                properties:
                                  provider:
                                    maxLength: 256
                                    type: string
                                  serviceAccountName:
                                    minLength: 1
                                    type: string
                                required:
                                - provider
                                - serviceAccountName
                                type: object
                            required:
                            - bucket
                            type: object
                          pvc:
                            properties:
                              claimName:
                                minLength: 1
                                type: string
                              subPath:
                                maxLength: 800
                                type: string
                            required:
                            - claimName
                            type: object
                          requireEncryption:
                            type: boolean
                          s3:
                            properties:
                              bucket:
                                maxLength: 63
                                minLength: 3
                                type: string
                              caSecretRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    type: string
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              credentialsSecretRef:
                                properties:
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                maxLength: 512
                                type: string
                              forcePathStyle:
                                type: boolean
                              key:
                                maxLength: 800
                                type: string
                              region:
                                maxLength: 63
                                pattern: ^[A-Za-z0-9._-]*$
                                type: string
                              serverSideEncryption:
                                properties:
                                  algorithm:
                                    enum:
                                    - AES256
                                    - aws:kms
                                    - aws:kms:dsse
                                    type: string
                                  kmsKeyID:
                                    maxLength: 2048
                                    pattern: ^[!-~]+$
                                    type: string
                                required:
                                - algorithm
                                type: object
                              serviceAccountName:
                                type: string
                            required:
                            - bucket
                            - endpoint
                            type: object
                        type: object
                      timeoutSeconds:
                        format: int32
                        maximum: 86400
                        minimum: 1
                        type: integer
                      token:
                        maxLength: 128
                        type: string
                      until:
                        properties:
                          revision:
                            format: int64
                            minimum: 1
                            type: integer
                          time:
                            format: date-time
                            type: string
                          timeline:
                            maxLength: 16
                            type: string
                        type: object
                      volumes:
                        items:
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: set
                    required:
                    - token
                    type: object
                  restore:
                    description: 'Restore is how the first member gets this data.
                      Internal: the operator''s record, not an API.'
                    properties:
                      access:
                        enum:
                        - Root
                        - Everyone
                        type: string
                      artifact:
                        properties:
                          checksum:
                            type: string
                          clusterID:
                            type: string
                          compactRevision:
                            format: int64
                            type: integer
                          duration:
                            type: string
                          encryptedFor:
                            type: string
                          etcdVersion:
                            type: string
                          hashKV:
                            type: string
                          member:
                            type: string
                          revision:
                            format: int64
                            type: integer
                          sizeBytes:
                            format: int64
                            type: integer
                          storedBytes:
                            format: int64
                            type: integer
                          totalKeys:
                            format: int64
                            type: integer
                          uri:
                            type: string
                        required:
                        - checksum
                        - sizeBytes
                        - uri
                        type: object
                      avoid:
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      memberData:
                        type: boolean
                      minRevision:
                        format: int64
                        type: integer
                      orEmpty:
                        type: boolean
                      prepared:
                        type: boolean
                      revisionBump:
                        format: int64
                        type: integer
                      snapshot:
                        type: string
                      source:
                        properties:
                          azure:
                            properties:
                              container:
                                maxLength: 63
                                type: string
                              credentialsSecretRef:
                                properties:
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                maxLength: 512
                                type: string
                              key:
                                maxLength: 800
                                type: string
                              workloadIdentity:
                                properties:
                                  clientID:
                                    format: uuid
                                    type: string
                                  serviceAccountName:
                                    minLength: 1
                                    type: string
                                  tenantID:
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
                          encryptionSecretRef:
                            properties:
                              name:
                                default: ""
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          gcs:
                            properties:
                              bucket:
                                maxLength: 222
                                type: string
                              credentialsSecretRef:
                                properties:
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                maxLength: 512
                                type: string
                              key:
                                maxLength: 800
                                type: string
                              workloadIdentity:
                                properties:
                                  provider:
                                    maxLength: 256
                                    type: string
                                  serviceAccountName:
                                    minLength: 1
                                    type: string
                                required:
                                - provider
                                - serviceAccountName
                                type: object
                            required:
                            - bucket
                            type: object
                          pvc:
                            properties:
                              claimName:
                                minLength: 1
                                type: string
                              subPath:
                                maxLength: 800
                                type: string
                            required:
                            - claimName
                            type: object
                          requireEncryption:
                            type: boolean
                          s3:
                            properties:
                              bucket:
                                maxLength: 63
                                minLength: 3
                                type: string
                              caSecretRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    type: string
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              credentialsSecretRef:
                                properties:
                                  name:
                                    default: ""
                                    type: string
                                type: object
                                x-kubernetes-map-type: atomic
                              endpoint:
                                maxLength: 512
                                type: string
                              forcePathStyle:
                                type: boolean
                              key:
                                maxLength: 800
                                type: string
                              region:
                                maxLength: 63
                                pattern: ^[A-Za-z0-9._-]*$
                                type: string
                              serverSideEncryption:
                                properties:
                                  algorithm:
                                    enum:
                                    - AES256
                                    - aws:kms
                                    - aws:kms:dsse
                                    type: string
                                  kmsKeyID:
                                    maxLength: 2048
                                    pattern: ^[!-~]+$
                                    type: string
                                required:
                                - algorithm
                                type: object
                              serviceAccountName:
                                type: string
                            required:
                            - bucket
                            - endpoint
                            type: object
                        type: object
                      standby:
                        type: boolean
                      until:
                        properties:
                          revision:
                            format: int64
                            minimum: 1
                            type: integer
                          time:
                            format: date-time
                            type: string
                          timeline:
                            maxLength: 16
                            type: string
                        type: object
                      upload:
                        type: string
                    type: object
                  reusesVolumes:
                    description: ReusesVolumes is true if new members take over the
                      volumes of the previous ones, because no others are available.
                    type: boolean
                  servingSince:
                    description: ServingSince is when the re-bootstrapped cluster
                      began to serve.
                    format: date-time
                    type: string
                  startedAt:
                    description: StartedAt is when the operator accepted the request.
                    format: date-time
                    type: string
                  stoppedAt:
                    description: StoppedAt is when all previous members were gone.
                      Every lost write lies between data.writtenAt and this time.
                    format: date-time
                    type: string
                  successor:
                    description: 'Successor is the first new member. Internal: the
                      operator''s record, not an API.'
                    properties:
                      beside:
                        description: Beside names the PVC of a previous member on
                          which this member gets a directory, next to the previous
                          data. It is unset if the member has its own PVC.
                        type: string
                      grant:
                        description: Grant permits the first start of etcd, in one
                          Pod and on the volume with the restored data.
                        properties:
                          podUID:
                            description: PodUID is the UID of the Pod that the grant
                              was used for.
                            type: string
                          state:
                            description: State is Open or Used.
                            type: string
                          volumeUID:
                            description: VolumeUID is the UID of the volume that the
                              grant is for; with medium Memory, the UID of the Pod.
                            type: string
                        required:
                        - state
                        type: object
                      ordinal:
                        description: Ordinal is the number from which the member's
                          name is derived.
                        format: int64
                        type: integer
                      since:
                        description: Since is when the operator chose the member.
                        format: date-time
                        type: string
                      speculative:
                        description: Speculative is true if the member copies the
                          data before the previous members stop. It is replaced if
                          the copy fails or is outdated.
                        type: boolean
                      tried:
                        description: Tried are volumes that had too little free space.
                        items:
                          type: string
                        type: array
                    required:
                    - ordinal
                    - since
                    type: object
                required:
                - phase
                - request
                - startedAt
                type: object
              remedies:
                description: Remedies has the last remediation of each kind, and whether
                  it helped.
                items:
                  description: RemedyRecord is a remediation of slowness or of low
                    free space, with its result.
                  properties:
                    after:
                      description: After is the value when the outcome was determined.
                      format: int64
                      type: integer
                    attempts:
                      description: Attempts counts the attempts since the last outcome.
                      format: int32
                      type: integer
                    before:
                      description: Before is the value of that metric before the step.
                      format: int64
                      type: integer
                    bytesInUse:
                      description: 'BytesInUse is how much data the database held
                        then. Internal: the operator''s record, not an API.'
                      format: int64
                      type: integer
                    figure:
                      description: 'Figure names the metric that the step should lower:
                        SlowLeaders, SlowMembersInService, DatabaseBytes, BytesInUse
                        or HashingMembers.'
                      type: string
                    limitsHash:
                      description: 'LimitsHash covers the members with their CPU,
                        memory, quota and volume size, at the time of the step. Internal:
                        the operator''s record, not an API.'
                      type: string
                    member:
                      description: Member is the name of the affected member, if any.
                      type: string
                    outcome:
                      description: Outcome is Pending, Helped, NoEffect or OOMKilled.
                        After NoEffect or OOMKilled, the step is not retried until
                        the members, their limits or the amount of data change.
                      type: string
                    step:
                      description: Step is MoveLeader, MoveClients, Defragment, Compact
                        or EndHashing.
                      type: string
                    time:
                      description: Time of the last attempt.
                      format: date-time
                      type: string
                  required:
                  - attempts
                  - before
                  - bytesInUse
                  - figure
                  - limitsHash
                  - outcome
                  - step
                  - time
                  type: object
                type: array
              replacements:
                description: Replacements are the replacements of members that began
                  within the last hour. Each is recorded before its first step.
                items:
                  description: ReplacementRecord is the replacement of one member.
                  properties:
                    givenUp:
                      description: GivenUp says why the operator aborted the member's
                        move to another node. The member then stays where it is.
                      type: string
                    lastOrdinal:
                      description: 'LastOrdinal is status.lastOrdinal at that time:
                        the new member gets the next one. Internal: the operator''s
                        record, not an API.'
                      format: int64
                      type: integer
                    member:
                      description: Member is the name of the replaced member.
                      type: string
                    node:
                      description: Node is where the member ran.
                      type: string
                    reason:
                      description: Reason is the failure that led to it, or why the
                        member moves.
                      type: string
                    time:
                      description: Time is when the operator decided on the replacement.
                      format: date-time
                      type: string
                  required:
                  - member
                  - reason
                  - time
                  type: object
                type: array
              requests:
                description: 'Requests keeps the annotations restartedAt, skip-patches
                  and allow-downgrade in force if they are removed. Internal: the
                  operator''s record, not an API.'
                properties:
                  downgrade:
                    description: Downgrade is the minor version, such as 3.6, that
                      allow-downgrade has allowed. It is cleared when the spec asks
                      for another one.
                    type: string
                  restartedAt:
                    description: RestartedAt is the value of the annotation kubectl.kubernetes.io/restartedAt,
                      until all members have restarted for it. It can be any string.
                    type: string
                  skippedPatches:
                    description: SkippedPatches is the last value of the annotation
                      skip-patches.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  usedConsents:
                    description: UsedConsents are the last values of the annotation
                      allow-downgrade that have allowed a downgrade. They allow no
                      further one.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              restoredFrom:
                description: RestoredFrom is the point of an archive, or the snapshot,
                  from which the current cluster ID began.
                properties:
                  revision:
                    description: Revision is the last revision that the point contains.
                    format: int64
                    type: integer
                  time:
                    description: Time is a time at which the cluster had this revision.
                    format: date-time
                    type: string
                  timeline:
                    description: Timeline is the ID of the etcd cluster that had this
                      revision. Each recovery or restore starts a new timeline.
                    type: string
                required:
                - revision
                - timeline
                type: object
              restoredVolumes:
                description: 'RestoredVolumes is set if the cluster has bootstrapped
                  from the volumes of a previous cluster with its name. Internal:
                  the operator''s record, not an API.'
                properties:
                  names:
                    description: Names are the names of the PVCs.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - names
                type: object
              risks:
                description: Risks are the checks of "kubectl etcd doctor" that cause
                  the condition AtRisk.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              rollout:
                description: Rollout is the progress of rolling out the spec to the
                  members.
                properties:
                  checks:
                    description: Checks are the conditions that must be met before
                      members get another version.
                    items:
                      description: RolloutCheck is one condition that must be met
                        before members get another version.
                      properties:
                        message:
                          description: Message describes the result.
                          type: string
                        name:
                          description: Name of the check, for example NoAlarm.
                          type: string
                        ok:
                          description: OK is true if the condition is met.
                          type: boolean
                      required:
                      - name
                      - ok
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  downgrade:
                    description: Downgrade is a downgrade of etcd that has begun and
                      is not finished. It is recorded here before etcd starts it.
                    properties:
                      phase:
                        description: Phase is Enabling, Lowering or Cancelling.
                        type: string
                      target:
                        description: Target is the minor version that the cluster
                          is downgraded to, for example 3.6.
                        type: string
                    required:
                    - phase
                    - target
                    type: object
                  failed:
                    description: Failed is the template that a member failed to start
                      with. It is not retried until the spec changes.
                    properties:
                      member:
                        description: Member is the name of the member that failed
                          to start.
                        type: string
                      message:
                        description: Message is the last message of the member.
                        type: string
                      reason:
                        description: Reason is the kind of failure, in one word.
                        type: string
                      retryTime:
                        description: RetryTime is when the template is retried. It
                          is set if Kubernetes rejected the template, and no member
                          was stopped for it.
                        format: date-time
                        type: string
                      template:
                        description: 'Template is the hash of the template. Internal:
                          the operator''s record, not an API.'
                        type: string
                      time:
                        description: Time is when the operator decided to roll back.
                        format: date-time
                        type: string
                    required:
                    - member
                    - reason
                    - template
                    - time
                    type: object
                  rehearsal:
                    description: 'Rehearsal is the result of the last startup check:
                      etcd is started once with the new settings, in a Pod of its
                      own and without data, before any member is restarted.'
                    properties:
                      image:
                        description: Image is the etcd image that was checked, if
                          it comes from the value etcdImages of the operator's chart.
                        type: string
                      imageFailed:
                        description: 'ImageFailed is true if the kubelet could not
                          pull or start Image. Internal: the operator''s record, not
                          an API.'
                        type: boolean
                      message:
                        description: Message describes why the check failed or was
                          skipped.
                        type: string
                      result:
                        description: Result is Passed, Failed or Prevented.
                        type: string
                      template:
                        description: 'Template is the hash of the settings that were
                          checked: the version, the options, the limits, the source
                          of the image, and the last requested restart. Internal:
                          the operator''s record, not an API.'
                        type: string
                      time:
                        description: Time is when the check ended.
                        format: date-time
                        type: string
                    required:
                    - result
                    - template
                    type: object
                type: object
              selector:
                description: Selector matches exactly the Pods of the members. The
                  scale subresource uses it.
                type: string
              shard:
                description: Shard is the operator installation that manages the cluster.
                  It is absent for the default installation.
                properties:
                  claimant:
                    description: Claimant is the shard that is about to take over
                      from an owner that has stopped.
                    type: string
                  owner:
                    description: Owner is the shard that manages the cluster. It is
                      empty while no shard selects the cluster.
                    type: string
                type: object
              spare:
                description: Spare is the learner of memberReplacement.spare. Its
                  unhealthySince is also set while it lags.
                properties:
                  alarms:
                    description: 'Alarms that the member has raised: NOSPACE or CORRUPT.'
                    items:
                      type: string
                    type: array
                  currentAt:
                    description: 'CurrentAt is a time at which the member had every
                      acknowledged write. For an unhealthy member, it is the last
                      such time known. Internal: the operator''s record, not an API.'
                    format: date-time
                    type: string
                  dbSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: DBSize is the size of the member's database on disk.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  dbSizeInUse:
                    anyOf:
                    - type: integer
                    - type: string
                    description: DBSizeInUse is the part of the database that holds
                      data.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  delays:
                    description: Delays are set while a voter's disk or network latency
                      is higher than recommended.
                    properties:
                      databaseMilliseconds:
                        description: DatabaseMilliseconds is the backend commit latency,
                          if 25 or more.
                        format: int64
                        type: integer
                      elections:
                        description: Elections is the number of leader changes in
                          about 15 minutes, if 5 or more. Each restart of another
                          voter subtracts one.
                        format: int64
                        type: integer
                      logMilliseconds:
                        description: LogMilliseconds is the WAL fsync latency, if
                          10 or more.
                        format: int64
                        type: integer
                      networkMilliseconds:
                        description: NetworkMilliseconds is the round-trip time to
                          the nearest voter, if half the heartbeat interval or more.
                        format: int64
                        type: integer
                    type: object
                  healthy:
                    description: 'Healthy is true if the member has just served a
                      linearizable read (a learner: any read).'
                    type: boolean
                  memberID:
                    description: MemberID is etcd's member ID in hexadecimal.
                    type: string
                  message:
                    description: Message describes the problem of the member. It is
                      empty if there is none.
                    type: string
                  missedSince:
                    description: 'MissedSince is when both the operator and the leader
                      lost contact with the member. Internal: the operator''s record,
                      not an API.'
                    format: date-time
                    type: string
                  name:
                    description: Name of the member.
                    type: string
                  notServing:
                    description: NotServing is set while a voter runs without serving.
                    properties:
                      cause:
                        description: Cause is NoLeader, Unheard (the leader does not
                          hear it), LogStands (its Raft log is not advancing), LosesPackets
                          or Hangs.
                        type: string
                      since:
                        description: Since is when the operator detected the failure.
                          A restart of the member does not change it.
                        format: date-time
                        type: string
                    required:
                    - cause
                    - since
                    type: object
                  raftIndexLag:
                    description: RaftIndexLag is how many Raft entries the member
                      is behind the leader.
                    format: int64
                    type: integer
                  reason:
                    description: Reason is the member's problem in one word, if it
                      is known.
                    type: string
                  role:
                    description: Role is voter, learner or unlisted.
                    type: string
                  slow:
                    description: Slow is SlowDisk, SlowNetwork, CPULimit or Overloaded
                      while a voter is slow.
                    type: string
                  unhealthySince:
                    description: UnhealthySince is when a voter stopped being healthy.
                    format: date-time
                    type: string
                  version:
                    description: Version of etcd that the member runs.
                    type: string
                  volumeSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: VolumeSize is the capacity of the member's volume.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                required:
                - healthy
                - name
                type: object
              spreadWithNodeAffinity:
                description: SpreadWithNodeAffinity is true if a node affinity alone
                  does not disable the default spreading of members. It is set when
                  the cluster is created. A stored cluster may lack it.
                type: boolean
              standby:
                description: Standby says how far a standby has followed its archive.
                properties:
                  behindSince:
                    description: BehindSince is set while the standby cannot follow.
                    format: date-time
                    type: string
                  comparison:
                    description: Comparison is how the standby differs from its primary.
                    properties:
                      ancestors:
                        description: 'Ancestors are the points of earlier timelines
                          from which that timeline was restored, directly or indirectly.
                          Internal: the operator''s record, not an API.'
                        items:
                          description: ArchivePoint is a point in an archive that
                            can be restored.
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
                        type: array
                        x-kubernetes-list-type: atomic
                      authOff:
                        description: 'AuthOff is true if authentication is disabled
                          on the primary. Internal: the operator''s record, not an
                          API.'
                        type: boolean
                      differences:
                        description: Differences lists the differences that do not
                          prevent a promotion.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      newer:
                        description: Newer has the last point of each timeline (etcd
                          cluster ID) that is newer than the one the standby follows,
                          as after a restore of the primary. The standby lacks their
                          writes. They are found in the archive and, once spec.standby
                          is removed, also in the EtcdSnapshots of this cluster.
                        items:
                          description: ArchivePoint is a point in an archive that
                            can be restored.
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
                        type: array
                        x-kubernetes-list-type: atomic
                      obstacle:
                        description: Obstacle says why the promoted standby could
                          not serve the primary's clients, and how to fix that.
                        type: string
                      since:
                        description: 'Since is when the timeline (etcd cluster ID)
                          that the standby follows began. Internal: the operator''s
                          record, not an API.'
                        format: date-time
                        type: string
                    type: object
                  ended:
                    description: Ended is true if the primary has recorded that it
                      stopped at that point.
                    type: boolean
                  lagSeconds:
                    description: LagSeconds is how far the standby is behind. It is
                      0 while the primary is idle.
                    format: int64
                    type: integer
                  message:
                    description: Message says why the standby cannot follow.
                    type: string
                  reached:
                    description: Reached is the newest point of the primary's archive
                      that the standby has applied.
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
                type: object
              takeOver:
                description: TakeOver is the progress of adopting a cluster that version
                  0.5 of the operator created, and what its members ran with. It is
                  unset for all other clusters.
                properties:
                  customization:
                    description: Customization is the custom image and flags that
                      members ran with. They keep them without allowCustomization.
                    properties:
                      env:
                        description: Env are further environment variables of etcd,
                          such as GOMEMLIMIT. They need allowCustomization.
                        items:
                          description: EnvVar is an environment variable of etcd.
                            It cannot refer to another object, whose change would
                            reach members without a check.
                          properties:
                            name:
                              description: Name of the variable.
                              maxLength: 128
                              pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                              type: string
                            value:
                              description: Value of the variable. $(NAME) is not expanded.
                              maxLength: 4096
                              type: string
                          required:
                          - name
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      extraArgs:
                        additionalProperties:
                          type: string
                        description: ExtraArgs are further flags of etcd, by their
                          names without leading dashes. They need allowCustomization.
                        maxProperties: 64
                        type: object
                      imageRepository:
                        description: 'ImageRepository is the image of etcd without
                          its tag. Default: that of the operator. It needs allowCustomization
                          in the operator''s chart.'
                        maxLength: 255
                        type: string
                      imageTagSuffix:
                        description: ImageTagSuffix follows the version in the image's
                          tag, as -fips does in v3.6.16-fips. It needs allowCustomization.
                        maxLength: 64
                        type: string
                    type: object
                  options:
                    description: Options are settings that members ran with under
                      version 0.5, but that spec.options does not set. Members keep
                      them until spec.options sets other values. Otherwise the quota,
                      for example, could drop below the size of the database.
                    properties:
                      authTokenTTLSeconds:
                        description: AuthTokenTTLSeconds is how long an unused simple
                          token stays valid. Default 300. It has no effect with auth.signedTokens.
                        format: int32
                        minimum: 10
                        type: integer
                      autoCompactionMode:
                        description: AutoCompactionMode defines whether etcd keeps
                          its history by time (periodic, the default) or by number
                          of revisions (revision).
                        enum:
                        - periodic
                        - revision
                        type: string
                      autoCompactionRetention:
                        description: AutoCompactionRetention is how much history etcd
                          keeps. With mode periodic, it is a duration such as 30m,
                          or a number of hours; with mode revision, it is a number
                          of revisions. Unset or "0" turns etcd's compaction off.
                          If it is unset, the operator compacts when 70 % of the quota
                          is in use.
                        maxLength: 64
                        type: string
                      backendBatchInterval:
                        description: BackendBatchInterval is the longest time for
                          which etcd collects writes before it commits them to the
                          database together. They are in the WAL before that. Default
                          100ms.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      backendBatchLimit:
                        description: BackendBatchLimit is how many writes etcd collects
                          at most before it commits them to the database. Default
                          10000.
                        format: int32
                        minimum: 1
                        type: integer
                      bcryptCost:
                        description: BcryptCost is the cost of hashing new passwords.
                          Each step doubles the authentication time. Default 10.
                        format: int32
                        maximum: 12
                        minimum: 4
                        type: integer
                      cipherSuites:
                        description: CipherSuites are the cipher suites that etcd
                          accepts with TLS 1.2. Members and the operator use TLS 1.3,
                          whose suites are fixed.
                        items:
                          enum:
                          - TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
                          - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
                          - TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
                          - TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
                          - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256
                          - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256
                          - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305
                          - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305
                          - TLS_RSA_WITH_AES_128_GCM_SHA256
                          - TLS_RSA_WITH_AES_256_GCM_SHA384
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: atomic
                      compactHashCheckTime:
                        description: CompactHashCheckTime is how often the leader
                          compares hashes of the data that the members have compacted.
                          Default 1m.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      compactionBatchLimit:
                        description: CompactionBatchLimit is how many revisions a
                          compaction deletes in one batch. Default 1000.
                        format: int32
                        minimum: 1
                        type: integer
                      compactionSleepInterval:
                        description: CompactionSleepInterval is the pause between
                          two batches of a compaction. Default 10ms.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      corruptCheckTime:
                        description: 'CorruptCheckTime is how often the leader compares
                          the complete data of all members. Each check reads the whole
                          database. Default 0s (never): the operator compares the
                          data by itself, and compactHashCheckTime costs less.'
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      electionTimeoutMilliseconds:
                        description: ElectionTimeoutMilliseconds is how long a member
                          waits for a heartbeat before it starts an election, in milliseconds.
                          It must be at least 5 times the heartbeat interval; 10 times
                          is better. Default 1000.
                        format: int32
                        maximum: 50000
                        minimum: 50
                        type: integer
                      grpcKeepAliveInterval:
                        description: GRPCKeepAliveInterval is how often etcd pings
                          an idle client to check the connection. Default 2h. If this
                          or grpcKeepAliveTimeout is 0s, etcd uses the defaults of
                          both.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      grpcKeepAliveMinTime:
                        description: GRPCKeepAliveMinTime is the shortest interval
                          at which clients may send keepalive pings. Default 5s.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      grpcKeepAliveTimeout:
                        description: GRPCKeepAliveTimeout is how long etcd waits for
                          the response to such a ping before it closes the connection.
                          Default 20s. If this or grpcKeepAliveInterval is 0s, etcd
                          uses the defaults of both.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      heartbeatIntervalMilliseconds:
                        description: HeartbeatIntervalMilliseconds is how often the
                          leader sends heartbeats to the other members, in milliseconds.
                          etcd advises about the round-trip time between members;
                          three times that avoids the warning SlowNetwork. Default
                          100.
                        format: int32
                        maximum: 10000
                        minimum: 10
                        type: integer
                      logLevel:
                        description: 'LogLevel is the lowest level of messages that
                          etcd logs: debug, info (default), warn or error.'
                        enum:
                        - debug
                        - info
                        - warn
                        - error
                        type: string
                      maxConcurrentStreams:
                        description: MaxConcurrentStreams is the maximum number of
                          streams that one client connection can have open. Default
                          4294967295.
                        format: int64
                        maximum: 4294967295
                        minimum: 1
                        type: integer
                      maxRequestBytes:
                        description: MaxRequestBytes is the size of the largest request
                          that etcd accepts, in bytes. Default 1572864 (1.5 MiB).
                          etcd advises against more than 10 MiB.
                        format: int64
                        maximum: 104857600
                        minimum: 1024
                        type: integer
                      maxSnapshots:
                        description: MaxSnapshots is how many snapshot files etcd
                          keeps. 0 means all. Default 5.
                        format: int32
                        minimum: 0
                        type: integer
                      maxTxnOps:
                        description: MaxTxnOps is the maximum number of operations
                          in a transaction. Default 128.
                        format: int32
                        maximum: 100000
                        minimum: 1
                        type: integer
                      maxWALs:
                        description: MaxWALs is how many WAL files etcd keeps. 0 means
                          all. Default 5; 2 on volumes below 4Gi.
                        format: int32
                        minimum: 0
                        type: integer
                      metrics:
                        description: 'Metrics is the detail of etcd''s metrics: basic
                          (default), or extensive, which adds histograms of all calls.'
                        enum:
                        - basic
                        - extensive
                        type: string
                      quotaBackendBytes:
                        description: |-
                          QuotaBackendBytes is the size of the database, in bytes, at which etcd stops accepting writes.

                          Unset means half of storage.size, and at most 2 GiB. 0 means 2 GiB, etcd's own default, whatever the size of the volume. Keep it below 80 % of the volume, because the WAL and snapshots need space too: above that, the condition QuotaNearVolumeSize is True. If the database has nearly reached a new quota, members keep their old one. etcd advises against more than 8 GiB.
                        format: int64
                        minimum: 0
                        type: integer
                      snapshotCatchUpEntries:
                        description: SnapshotCatchUpEntries is how many Raft entries
                          etcd keeps after a snapshot, so that slow followers can
                          catch up from the Raft log. Default 5000.
                        format: int64
                        minimum: 1
                        type: integer
                      snapshotCount:
                        description: SnapshotCount is the number of committed transactions
                          after which etcd writes a snapshot to disk, and truncates
                          its Raft log. If it is unset, the operator chooses between
                          100 and 10000, so that the WAL fits the volume even with
                          the largest requests.
                        format: int64
                        minimum: 1
                        type: integer
                      tlsMinVersion:
                        description: 'TLSMinVersion is the oldest version of TLS that
                          etcd accepts: TLS1.2 (default) or TLS1.3.'
                        enum:
                        - TLS1.2
                        - TLS1.3
                        type: string
                      warningApplyDuration:
                        description: WarningApplyDuration is how long applying a request
                          may take before etcd logs a warning. Default 100ms.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      warningUnaryRequestDuration:
                        description: WarningUnaryRequestDuration is how long serving
                          a request may take before etcd logs a warning. Default 300ms.
                          etcd 3.5 does not support it.
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      watchProgressNotifyInterval:
                        description: WatchProgressNotifyInterval is how often watchers
                          that request progress notifications get the current revision
                          while nothing changes. Default 5s, as Kubernetes sets it
                          for its own etcd (etcd's own default is 10m).
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                    type: object
                  phase:
                    description: Phase is the progress. Until it is Complete, only
                      the steps of the adoption change the cluster.
                    enum:
                    - Preparing
                    - Settling
                    - Complete
                    type: string
                  since:
                    description: Since is when the phase began.
                    format: date-time
                    type: string
                required:
                - phase
                - since
                type: object
              template:
                description: 'Template is the last known good configuration: all members
                  were healthy with it. Members that are added or repaired use it
                  while the spec cannot be applied.'
                properties:
                  affinity:
                    properties:
                      nodeAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                preference:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  type: object
                                  x-kubernetes-map-type: atomic
                                weight:
                                  format: int32
                                  type: integer
                              required:
                              - preference
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            properties:
                              nodeSelectorTerms:
                                items:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  type: object
                                  x-kubernetes-map-type: atomic
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - nodeSelectorTerms
                            type: object
                            x-kubernetes-map-type: atomic
                        type: object
                      podAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  format: int32
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                      podAntiAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  format: int32
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                    type: object
                  env:
                    items:
                      properties:
                        name:
                          maxLength: 128
                          pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                          type: string
                        value:
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  extraArgs:
                    additionalProperties:
                      type: string
                    maxProperties: 64
                    type: object
                  imagePullSecrets:
                    items:
                      properties:
                        name:
                          default: ""
                          type: string
                      type: object
                      x-kubernetes-map-type: atomic
                    type: array
                  imageRepository:
                    maxLength: 255
                    type: string
                  imageTagSuffix:
                    maxLength: 64
                    type: string
                  nodeSelector:
                    additionalProperties:
                      type: string
                    type: object
                  options:
                    properties:
                      authTokenTTLSeconds:
                        format: int32
                        minimum: 10
                        type: integer
                      autoCompactionMode:
                        enum:
                        - periodic
                        - revision
                        type: string
                      autoCompactionRetention:
                        maxLength: 64
                        type: string
                      backendBatchInterval:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      backendBatchLimit:
                        format: int32
                        minimum: 1
                        type: integer
                      bcryptCost:
                        format: int32
                        maximum: 12
                        minimum: 4
                        type: integer
                      cipherSuites:
                        items:
                          enum:
                          - TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
                          - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
                          - TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
                          - TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
                          - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256
                          - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256
                          - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305
                          - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305
                          - TLS_RSA_WITH_AES_128_GCM_SHA256
                          - TLS_RSA_WITH_AES_256_GCM_SHA384
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: atomic
                      compactHashCheckTime:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      compactionBatchLimit:
                        format: int32
                        minimum: 1
                        type: integer
                      compactionSleepInterval:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      corruptCheckTime:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      electionTimeoutMilliseconds:
                        format: int32
                        maximum: 50000
                        minimum: 50
                        type: integer
                      grpcKeepAliveInterval:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      grpcKeepAliveMinTime:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      grpcKeepAliveTimeout:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      heartbeatIntervalMilliseconds:
                        format: int32
                        maximum: 10000
                        minimum: 10
                        type: integer
                      logLevel:
                        enum:
                        - debug
                        - info
                        - warn
                        - error
                        type: string
                      maxConcurrentStreams:
                        format: int64
                        maximum: 4294967295
                        minimum: 1
                        type: integer
                      maxRequestBytes:
                        format: int64
                        maximum: 104857600
                        minimum: 1024
                        type: integer
                      maxSnapshots:
                        format: int32
                        minimum: 0
                        type: integer
                      maxTxnOps:
                        format: int32
                        maximum: 100000
                        minimum: 1
                        type: integer
                      maxWALs:
                        format: int32
                        minimum: 0
                        type: integer
                      metrics:
                        enum:
                        - basic
                        - extensive
                        type: string
                      quotaBackendBytes:
                        format: int64
                        minimum: 0
                        type: integer
                      snapshotCatchUpEntries:
                        format: int64
                        minimum: 1
                        type: integer
                      snapshotCount:
                        format: int64
                        minimum: 1
                        type: integer
                      tlsMinVersion:
                        enum:
                        - TLS1.2
                        - TLS1.3
                        type: string
                      warningApplyDuration:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      warningUnaryRequestDuration:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                      watchProgressNotifyInterval:
                        maxLength: 32
                        pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                        type: string
                    type: object
                  priorityClassName:
                    type: string
                  resources:
                    properties:
                      claims:
                        items:
                          properties:
                            name:
                              type: string
                            request:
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
                        type: object
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        type: object
                    type: object
                  restartedAt:
                    type: string
                  schedulerName:
                    type: string
                  serviceAccountName:
                    type: string
                  signedTokens:
                    properties:
                      keyVersion:
                        format: int32
                        minimum: 0
                        type: integer
                      lifetime:
                        maxLength: 32
                        pattern: ^([0-9]+(s|m|h))+$
                        type: string
                    type: object
                  storage:
                    properties:
                      medium:
                        type: string
                      size:
                        anyOf:
                        - type: integer
                        - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                      storageClassName:
                        type: string
                    type: object
                  tolerations:
                    items:
                      properties:
                        effect:
                          type: string
                        key:
                          type: string
                        operator:
                          type: string
                        tolerationSeconds:
                          format: int64
                          type: integer
                        value:
                          type: string
                      type: object
                    type: array
                  topologySpreadConstraints:
                    items:
                      properties:
                        labelSelector:
                          properties:
                            matchExpressions:
                              items:
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                          x-kubernetes-map-type: atomic
                        matchLabelKeys:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        maxSkew:
                          format: int32
                          type: integer
                        minDomains:
                          format: int32
                          type: integer
                        nodeAffinityPolicy:
                          type: string
                        nodeTaintsPolicy:
                          type: string
                        topologyKey:
                          type: string
                        whenUnsatisfiable:
                          type: string
                      required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                      type: object
                    type: array
                  version:
                    type: string
                required:
                - version
                type: object
              tls:
                description: TLS is the state of the certificates, and the progress
                  of their changes.
                properties:
                  client:
                    description: Client is the state of TLS between clients and members.
                    properties:
                      atOnce:
                        description: 'AtOnce is true if the members have to be restarted
                          although not all of them are healthy, because they do not
                          accept each other''s certificates any more. Internal: the
                          operator''s record, not an API.'
                        type: boolean
                      bundle:
                        description: Bundle is the hash of the trusted CAs that members
                          are started with. The name of the ConfigMap with these CAs
                          ends with this hash.
                        type: string
                      cas:
                        description: CAs are the trusted CAs in the bundle.
                        items:
                          description: TrustedCA is a CA that members and clients
                            should trust.
                          properties:
                            clientsOnly:
                              description: ClientsOnly is true if the CA is trusted
                                only for client certificates. Clients do not trust
                                servers of this CA.
                              type: boolean
                            fingerprint:
                              description: Fingerprint is the beginning of the SHA-256
                                digest of the CA's certificate.
                              type: string
                            since:
                              description: Since is the time since which the CA has
                                been published to clients without interruption. Members
                                use certificates of a new CA only after clients have
                                had time to trust it.
                              format: date-time
                              type: string
                          required:
                          - fingerprint
                          - since
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                        - fingerprint
                        x-kubernetes-list-type: map
                      expiringCA:
                        description: ExpiringCA describes the CA that expires at rootsNotAfter.
                        type: string
                      leftoverCAs:
                        description: LeftoverCAs describes up to five expired or renewed
                          CAs that no certificate needs. They can be removed.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      message:
                        description: Message describes the state.
                        type: string
                      notAfter:
                        description: NotAfter is when the first certificate of a member
                          expires.
                        format: date-time
                        type: string
                      phase:
                        description: |-
                          Phase is the phase of a change of certificates.

                            - Settled: no change.
                            - Renewing: certificates change, their CA does not.
                            - Bundle, Leaves, Dropping: the CA is replaced. Members first trust both CAs, then get certificates of the new one, then stop trusting the old one.
                            - Expired: all certificates of the members have expired.
                        type: string
                      rootsNotAfter:
                        description: RootsNotAfter is when the first CA expires that
                          a certificate in use may need.
                        format: date-time
                        type: string
                      stage:
                        description: |-
                          Stage defines how members accept connections. While it changes, members are restarted one at a time.

                            - Plain: without TLS.
                            - Prepared (between members only): members have certificates for each other, and still accept connections without TLS.
                            - Secured: with TLS.
                            - Mutual (clients only): with TLS, and clients need certificates.
                            - SelfSigned (between members only): with TLS, and with certificates that etcd creates by itself. Members encrypt their connections, but do not verify each other. Members inherited from another operator do so until spec.tls.peer is set.
                            - LeavingSelfSigned (between members only): without TLS, while others may still have such certificates.
                        type: string
                      unfitForNewMembers:
                        description: 'UnfitForNewMembers is true if a certificate
                          names only the current members, so that a new member could
                          not use it. Internal: the operator''s record, not an API.'
                        type: boolean
                    type: object
                  peer:
                    description: Peer is the state of TLS between members.
                    properties:
                      atOnce:
                        description: 'AtOnce is true if the members have to be restarted
                          although not all of them are healthy, because they do not
                          accept each other''s certificates any more. Internal: the
                          operator''s record, not an API.'
                        type: boolean
                      bundle:
                        description: Bundle is the hash of the trusted CAs that members
                          are started with. The name of the ConfigMap with these CAs
                          ends with this hash.
                        type: string
                      cas:
                        description: CAs are the trusted CAs in the bundle.
                        items:
                          description: TrustedCA is a CA that members and clients
                            should trust.
                          properties:
                            clientsOnly:
                              description: ClientsOnly is true if the CA is trusted
                                only for client certificates. Clients do not trust
                                servers of this CA.
                              type: boolean
                            fingerprint:
                              description: Fingerprint is the beginning of the SHA-256
                                digest of the CA's certificate.
                              type: string
                            since:
                              description: Since is the time since which the CA has
                                been published to clients without interruption. Members
                                use certificates of a new CA only after clients have
                                had time to trust it.
                              format: date-time
                              type: string
                          required:
                          - fingerprint
                          - since
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                        - fingerprint
                        x-kubernetes-list-type: map
                      expiringCA:
                        description: ExpiringCA describes the CA that expires at rootsNotAfter.
                        type: string
                      leftoverCAs:
                        description: LeftoverCAs describes up to five expired or renewed
                          CAs that no certificate needs. They can be removed.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      message:
                        description: Message describes the state.
                        type: string
                      notAfter:
                        description: NotAfter is when the first certificate of a member
                          expires.
                        format: date-time
                        type: string
                      phase:
                        description: |-
                          Phase is the phase of a change of certificates.

                            - Settled: no change.
                            - Renewing: certificates change, their CA does not.
                            - Bundle, Leaves, Dropping: the CA is replaced. Members first trust both CAs, then get certificates of the new one, then stop trusting the old one.
                            - Expired: all certificates of the members have expired.
                        type: string
                      rootsNotAfter:
                        description: RootsNotAfter is when the first CA expires that
                          a certificate in use may need.
                        format: date-time
                        type: string
                      stage:
                        description: |-
                          Stage defines how members accept connections. While it changes, members are restarted one at a time.

                            - Plain: without TLS.
                            - Prepared (between members only): members have certificates for each other, and still accept connections without TLS.
                            - Secured: with TLS.
                            - Mutual (clients only): with TLS, and clients need certificates.
                            - SelfSigned (between members only): with TLS, and with certificates that etcd creates by itself. Members encrypt their connections, but do not verify each other. Members inherited from another operator do so until spec.tls.peer is set.
                            - LeavingSelfSigned (between members only): without TLS, while others may still have such certificates.
                        type: string
                      unfitForNewMembers:
                        description: 'UnfitForNewMembers is true if a certificate
                          names only the current members, so that a new member could
                          not use it. Internal: the operator''s record, not an API.'
                        type: boolean
                    type: object
                type: object
              updatedMembers:
                description: UpdatedMembers is the number of members that have the
                  desired configuration. A member without a Pod, as in a paused cluster,
                  counts if it will start with it.
                format: int32
                type: integer
              version:
                description: Version is the lowest version of etcd among the running
                  members.
                maxLength: 32
                type: string
              volumeSize:
                anyOf:
                - type: integer
                - type: string
                description: VolumeSize is the capacity of the largest volume of a
                  member. It is unset while there is no volume.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              wantedVersion:
                description: WantedVersion is spec.version. If the spec has no version,
                  it is the last one that a member has run, or the one that the operator
                  chose. A scheduled patch overrides it.
                maxLength: 32
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name must be a DNS-1035 label of at most 56 characters
            (lower-case letters, digits and ''-'', starting with a letter): it is
            part of Service and Pod names'
          optionalOldSelf: true
          rule: self.metadata.name.size() <= 56 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
            || oldSelf.hasValue()
        - fieldPath: .spec.bootstrap
          message: 'bootstrap cannot be changed: it defines the initial data of the
            cluster; create another EtcdCluster instead. You can remove it once the
            cluster has formed (status.clusterID is set), or set one with restore.orEmpty'
          rule: '(has(self.spec.bootstrap) ? has(oldSelf.spec.bootstrap) && self.spec.bootstrap
            == oldSelf.spec.bootstrap : !has(oldSelf.spec.bootstrap) || has(oldSelf.status.clusterID))
            || has(oldSelf.status.clusterID) && self.spec.?bootstrap.?restore.?orEmpty.orValue(false)
            || (has(oldSelf.status.clusterID) || has(oldSelf.status.recovery)) &&
            (has(oldSelf.status.promotion) || has(oldSelf.status.firstDataChosen))
            || (has(oldSelf.status.standby) || has(oldSelf.status.promotion)) && has(self.spec.bootstrap)
            && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.until)
            && (self.spec.bootstrap.restore.until == oldSelf.spec.bootstrap.restore.until
            || has(oldSelf.spec.standby) && has(self.spec.standby) && self.spec.standby
            && has(oldSelf.status.standby) && !has(oldSelf.status.standby.reached))
            || !has(oldSelf.status.initialMembers) && has(oldSelf.status.conditions)
            && oldSelf.status.conditions.exists(c, c.reason in [''ClusterFromBackup'',
            ''VolumesFromBackup'', ''VolumesRetained'']) || has(oldSelf.status.recovery)
            && oldSelf.status.recovery.request.token.startsWith(''restore-initial-'')
            && oldSelf.status.recovery.phase in [''Checking'', ''Stopping'']'
        - fieldPath: .spec.headlessService
          message: headlessService must not be the name of the client Service
          optionalOldSelf: true
          rule: '!has(self.spec.headlessService) || self.spec.headlessService != self.metadata.name
            + ''-client'' || oldSelf.hasValue()'
        - fieldPath: .spec.tls
          message: 'tls is empty, so clients would use no TLS: set tls.client, tls.peer
            or both, or remove tls'
          optionalOldSelf: true
          rule: '!has(self.spec.tls) || has(self.spec.tls.client) || has(self.spec.tls.peer)
            || has(self.spec.tls.plaintextPeers) || oldSelf.hasValue()'
        - fieldPath: .spec.storage.size
          message: 'storage.size is less than 1Mi: is the unit missing? For example
            8Gi'
          optionalOldSelf: true
          rule: '!isQuantity(string(self.spec.storage.size)) || !quantity(string(self.spec.storage.size)).isLessThan(quantity(''1Mi''))
            || oldSelf.hasValue()'
        - message: 'spec.storage.size cannot be less than status.volumeSize, the size
            of the largest volume: volumes cannot shrink. Create a new cluster with
            smaller volumes and move the data instead'
          rule: '!isQuantity(string(self.spec.storage.size)) || !quantity(string(self.spec.storage.size)).isLessThan(quantity(string(oldSelf.spec.storage.size)))
            || !has(self.status) || (has(self.status.volumeSize) ? !quantity(string(self.spec.storage.size)).isLessThan(quantity(string(self.status.volumeSize)))
            : !has(self.status.clusterID))'
        - fieldPath: .spec.version
          message: 'version must be of a supported minor: 3.5, 3.6 or 3.7'
          messageExpression: 'self.spec.version.matches(''^([0-2]|3[.][0-4])[.]'')
            ? ''version must be of a supported minor: 3.5, 3.6 or 3.7. To bring in
            the data of an older etcd, use the command `etcd-migrate from`'' : ''version
            must be of a supported minor: 3.5, 3.6 or 3.7. A newer etcd needs a newer
            operator'''
          optionalOldSelf: true
          rule: '!has(self.spec.version) || !self.spec.version.matches(''^[0-9]+[.][0-9]+[.][0-9]+$'')
            || self.spec.version.matches(''^3[.](5|6|7)[.]'') || oldSelf.hasValue()
            && (has(oldSelf.value().spec.version) && self.spec.version == oldSelf.value().spec.version
            || has(oldSelf.value().status) && has(oldSelf.value().status.clusterID)
            && self.spec.version.matches(''^3[.]([89]|[1-9][0-9])[.]''))'
        - fieldPath: .spec.version
          message: 'etcd before 3.5.11 does not answer readiness probes, so its members
            would never become ready: set version to 3.5.37'
          optionalOldSelf: true
          rule: '!has(self.spec.version) || !self.spec.version.matches(''^3[.]5[.]([0-9]|10)$'')
            || oldSelf.hasValue()'
        - message: 'version: etcd is upgraded one minor at a time, and members run
            3.5: set version to 3.6.18 first'
          rule: '!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version
            == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !(self.spec.version.startsWith(''3.7.'')
            && (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ?
            oldSelf.status.version.startsWith(''3.5.'') : has(oldSelf.spec.version)
            && oldSelf.spec.version.startsWith(''3.5.'')))'
        - message: 'version: etcd is downgraded one minor at a time, and members run
            3.7: set version to 3.6.18 first'
          rule: '!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version
            == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !(self.spec.version.startsWith(''3.5.'')
            && (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ?
            oldSelf.status.version.startsWith(''3.7.'') : has(oldSelf.spec.version)
            && oldSelf.spec.version.startsWith(''3.7.'')))'
        - message: 'version: a running cluster cannot change to a patch of etcd 3.5
            before 3.5.32: set version to 3.5.37'
          rule: '!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version
            == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !self.spec.version.matches(''^3[.]5[.]([0-9]|[12][0-9]|3[01])$'')
            || oldSelf.status.?version.orValue(''none'').startsWith(''3.6.'') || (has(oldSelf.status.version)
            && oldSelf.status.version.size() > 0 ? oldSelf.status.version.matches(''^3[.]5[.]([0-9]|[12][0-9]|3[01])$'')
            : has(oldSelf.spec.version) && oldSelf.spec.version.matches(''^3[.]5[.]([0-9]|[12][0-9]|3[01])$''))'
        - message: 'version: a running cluster cannot change to a patch of etcd 3.6
            before 3.6.11: set version to 3.6.18'
          rule: '!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version
            == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !self.spec.version.matches(''^3[.]6[.]([0-9]|10)$'')
            || oldSelf.status.?version.orValue(''none'').startsWith(''3.7.'') || (has(oldSelf.status.version)
            && oldSelf.status.version.size() > 0 ? oldSelf.status.version.matches(''^3[.]6[.]([0-9]|10)$'')
            : has(oldSelf.spec.version) && oldSelf.spec.version.matches(''^3[.]6[.]([0-9]|10)$''))'
        - message: 'version: a running cluster cannot change to a patch of etcd 3.7
            before 3.7.2: set version to 3.7.5'
          rule: '!has(self.spec.version) || has(oldSelf.spec.version) && self.spec.version
            == oldSelf.spec.version || !has(oldSelf.status.clusterID) || !self.spec.version.matches(''^3[.]7[.][01]$'')
            || (has(oldSelf.status.version) && oldSelf.status.version.size() > 0 ?
            oldSelf.status.version.matches(''^3[.]7[.][01]$'') : has(oldSelf.spec.version)
            && oldSelf.spec.version.matches(''^3[.]7[.][01]$''))'
        - fieldPath: .spec.join
          message: join can be set only at creation, and removed only once status.join.reached
            is Own or status.quorumLoss is set. To abort while etcd is available,
            set join.stage to Leave
          rule: has(self.spec.join) == has(oldSelf.spec.join) || !has(self.spec.join)
            && (oldSelf.?status.?join.?reached.orValue('-') == 'Own' || oldSelf.?status.?quorumLoss.hasValue())
            || has(self.spec.join) && oldSelf.?status.?join.hasValue() && oldSelf.status.join.?reached.orValue('-')
            != 'Own'
        - fieldPath: .spec.join
          message: until it is complete, a join needs version and at least 3 replicas,
            and excludes bootstrap and recovery; peerAutoTLS excludes tls.peer
          rule: '!has(self.spec.join) || self.?status.?join.?reached.orValue(''-'')
            == ''Own'' || has(self.spec.version) && self.spec.replicas >= 3 && !has(self.spec.bootstrap)
            && !has(self.spec.recovery) && !(self.spec.join.?peerAutoTLS.orValue(false)
            && self.spec.?tls.?peer.hasValue())'
        - fieldPath: .spec.standby
          message: 'standby cannot be turned on: create another EtcdCluster instead'
          rule: '!has(self.spec.standby) || !self.spec.standby || has(oldSelf.spec.standby)
            && oldSelf.spec.standby || has(oldSelf.status.standby) || has(oldSelf.status.promotion)'
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.readyMembers
      status: {}
---
# Source: etcd-operator/templates/crds/etcddefragpolicies.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    controller-gen.kubebuilder.io/version: v0.23.0
  name: etcddefragpolicies.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  names:
    categories:
    - etcd-operator
    kind: EtcdDefragPolicy
    listKind: EtcdDefragPolicyList
    plural: etcddefragpolicies
    shortNames:
    - etcddp
    singular: etcddefragpolicy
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
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha2
    schema:
      openAPIV3Schema:
        description: 'EtcdDefragPolicy creates an EtcdDefrag whenever its rule selects
          members of a cluster: at any time, or only in scheduled time windows.'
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
            description: Spec defines which members of which cluster to defragment,
              and when.
            properties:
              clusterRef:
                description: ClusterRef names the EtcdCluster, in the same namespace.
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
              concurrencyPolicy:
                default: Forbid
                description: 'ConcurrencyPolicy defines what happens if an earlier
                  EtcdDefrag of the policy is unfinished: Forbid waits until it finishes,
                  Allow creates the next EtcdDefrag, which then waits for the earlier
                  one.'
                enum:
                - Allow
                - Forbid
                type: string
              historyLimit:
                default: 3
                description: HistoryLimit is how many finished EtcdDefrags are kept.
                  If the last one has failed, it is always kept.
                format: int32
                minimum: 0
                type: integer
              rule:
                description: Rule selects the members. Unset selects those with more
                  than 200 MiB of free space in their database.
                properties:
                  all:
                    description: All selects every member.
                    type: boolean
                  freeShareAbove:
                    description: FreeShareAbove also selects members if a larger part
                      of their database than this is free, for example "45%".
                    pattern: ^[1-9][0-9]?%$
                    type: string
                  freeSpaceAbove:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'FreeSpaceAbove selects members with more free space
                      in their database than this. Default: 200Mi.'
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  minReclaim:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'MinReclaim is the free space that a database needs
                      at least before freeShareAbove or quotaUsageAbove selects its
                      member. Default: 32Mi.'
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  quotaUsageAbove:
                    description: QuotaUsageAbove also selects members whose database
                      uses more of its quota than this, for example "80%".
                    pattern: ^[1-9][0-9]?%$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'all selects every member: remove it, or the other fields'
                  optionalOldSelf: true
                  rule: (!(has(self.all) && self.all) || !(has(self.freeSpaceAbove)
                    || has(self.freeShareAbove) || has(self.quotaUsageAbove) || has(self.minReclaim)))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: freeSpaceAbove must be greater than 0; units such as Mi
                    and Gi have no B
                  optionalOldSelf: true
                  rule: (!has(self.freeSpaceAbove) || isQuantity(string(self.freeSpaceAbove))
                    && quantity(string(self.freeSpaceAbove)).isGreaterThan(quantity('0')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: minReclaim must be greater than 0; units such as Mi and
                    Gi have no B
                  optionalOldSelf: true
                  rule: (!has(self.minReclaim) || isQuantity(string(self.minReclaim))
                    && quantity(string(self.minReclaim)).isGreaterThan(quantity('0')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: minReclaim needs quotaUsageAbove or freeShareAbove
                  optionalOldSelf: true
                  rule: (!has(self.minReclaim) || has(self.quotaUsageAbove) || has(self.freeShareAbove))
                    || oldSelf.hasValue() && self == oldSelf.value()
              schedule:
                description: |-
                  Schedule is when members may be defragmented, for example "0 2 * * *". It has the same form as the schedule of an EtcdSnapshotSchedule. There is at most one EtcdDefrag for each scheduled time.

                  Unset means at any time, but at most once an hour, or once a day after a failure.

                  The form of version 0.5.5 works too: an object with the fields cron and timezone.
                maxLength: 256
                minLength: 1
                pattern: ^[^=]*$|^name the time zone in timeZone, not in schedule$
                properties:
                  cron:
                    description: Cron is the schedule as a string.
                    minLength: 1
                    type: string
                  timezone:
                    description: Timezone takes the place of spec.timeZone.
                    type: string
                required:
                - cron
                x-kubernetes-preserve-unknown-fields: true
              startingDeadlineSeconds:
                description: StartingDeadlineSeconds is how long after a scheduled
                  time the operator may begin to defragment a member. So it is the
                  length of the window. Unset or 0 means one hour.
                format: int64
                minimum: 0
                type: integer
              suspend:
                description: Suspend stops the creation of EtcdDefrags. Existing ones
                  continue.
                type: boolean
              timeZone:
                description: 'TimeZone is a name of the IANA database, for example
                  Europe/Berlin. Default: UTC.'
                type: string
              ttlSecondsAfterFinished:
                description: TTLSecondsAfterFinished is how long each EtcdDefrag is
                  kept after it has ended. A failed one is kept for at least a day.
                  Unset means no limit.
                format: int32
                minimum: 0
                type: integer
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: 'rule.all needs a schedule: otherwise members would be defragmented
                again and again'
              optionalOldSelf: true
              rule: (has(dyn(self).schedule) || !has(self.rule) || !has(self.rule.all)
                || !self.rule.all) || oldSelf.hasValue() && self == oldSelf.value()
            - message: timeZone and startingDeadlineSeconds need a schedule
              optionalOldSelf: true
              rule: (has(dyn(self).schedule) || !has(self.timeZone) && !has(self.startingDeadlineSeconds))
                || oldSelf.hasValue() && self == oldSelf.value()
          status:
            description: Status is the state of the policy.
            properties:
              active:
                description: Active names the unfinished EtcdDefrags.
                items:
                  description: LocalObjectReference contains enough information to
                    let you locate the referenced object inside the same namespace.
                  properties:
                    name:
                      default: ""
                      description: 'Name of the referent. This field is effectively
                        required, but due to backwards compatibility is allowed to
                        be empty. Instances of this type with an empty value here
                        are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
                x-kubernetes-list-type: atomic
              conditions:
                description: Conditions are Ready, Reconciling and Stalled, which
                  follow kstatus.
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
              lastScheduleTime:
                description: LastScheduleTime is the scheduled time of the last EtcdDefrag;
                  without a schedule, the time of its creation.
                format: date-time
                type: string
              lastSuccessfulTime:
                description: LastSuccessfulTime is when an EtcdDefrag of the policy
                  was last complete.
                format: date-time
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name must have at most 47 characters: EtcdDefrags are
            named <policy>-<time>'
          optionalOldSelf: true
          rule: self.metadata.name.size() <= 47 || oldSelf.hasValue()
    served: true
    storage: true
    subresources:
      status: {}
---
# Source: etcd-operator/templates/crds/etcddefrags.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    controller-gen.kubebuilder.io/version: v0.23.0
  name: etcddefrags.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  names:
    categories:
    - etcd-operator
    kind: EtcdDefrag
    listKind: EtcdDefragList
    plural: etcddefrags
    shortNames:
    - etcdd
    singular: etcddefrag
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.defragmented
      name: Defragmented
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      type: string
    name: v1alpha2
    schema:
      openAPIV3Schema:
        description: |-
          EtcdDefrag defragments the databases of a cluster once. This returns the space of deleted data to the volumes.

          The operator defragments one member at a time, the leader last, and only while all members are healthy and nothing else changes.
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
            description: Spec defines which members to defragment.
            properties:
              clusterRef:
                description: ClusterRef names the EtcdCluster, in the same namespace.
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
              members:
                description: Members limits the rule to the members with these names.
                items:
                  maxLength: 253
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - message: members cannot be changed
                  rule: self == oldSelf
              rule:
                description: Rule selects the members. Unset selects those with more
                  than 200 MiB of free space in their database.
                properties:
                  all:
                    description: All selects every member.
                    type: boolean
                  freeShareAbove:
                    description: FreeShareAbove also selects members if a larger part
                      of their database than this is free, for example "45%".
                    pattern: ^[1-9][0-9]?%$
                    type: string
                  freeSpaceAbove:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'FreeSpaceAbove selects members with more free space
                      in their database than this. Default: 200Mi.'
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  minReclaim:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'MinReclaim is the free space that a database needs
                      at least before freeShareAbove or quotaUsageAbove selects its
                      member. Default: 32Mi.'
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  quotaUsageAbove:
                    description: QuotaUsageAbove also selects members whose database
                      uses more of its quota than this, for example "80%".
                    pattern: ^[1-9][0-9]?%$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'all selects every member: remove it, or the other fields'
                  optionalOldSelf: true
                  rule: (!(has(self.all) && self.all) || !(has(self.freeSpaceAbove)
                    || has(self.freeShareAbove) || has(self.quotaUsageAbove) || has(self.minReclaim)))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: freeSpaceAbove must be greater than 0; units such as Mi
                    and Gi have no B
                  optionalOldSelf: true
                  rule: (!has(self.freeSpaceAbove) || isQuantity(string(self.freeSpaceAbove))
                    && quantity(string(self.freeSpaceAbove)).isGreaterThan(quantity('0')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: minReclaim must be greater than 0; units such as Mi and
                    Gi have no B
                  optionalOldSelf: true
                  rule: (!has(self.minReclaim) || isQuantity(string(self.minReclaim))
                    && quantity(string(self.minReclaim)).isGreaterThan(quantity('0')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: minReclaim needs quotaUsageAbove or freeShareAbove
                  optionalOldSelf: true
                  rule: (!has(self.minReclaim) || has(self.quotaUsageAbove) || has(self.freeShareAbove))
                    || oldSelf.hasValue() && self == oldSelf.value()
              startingDeadlineSeconds:
                description: StartingDeadlineSeconds is how long after its creation
                  the EtcdDefrag may begin to defragment a member. Members that have
                  not started by then are skipped. Unset means no limit.
                format: int64
                minimum: 1
                type: integer
              ttlSecondsAfterFinished:
                description: TTLSecondsAfterFinished is how long the EtcdDefrag is
                  kept after it has finished. Unset means forever.
                format: int32
                minimum: 0
                type: integer
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: 'an EtcdDefrag runs once: only ttlSecondsAfterFinished can
                be changed; create another EtcdDefrag instead'
              rule: self.clusterRef == oldSelf.clusterRef && has(self.rule) == has(oldSelf.rule)
                && (!has(self.rule) || self.rule == oldSelf.rule) && has(self.startingDeadlineSeconds)
                == has(oldSelf.startingDeadlineSeconds) && (!has(self.startingDeadlineSeconds)
                || self.startingDeadlineSeconds == oldSelf.startingDeadlineSeconds)
          status:
            description: Status is the progress, and how much space each member got
              back.
            properties:
              completedAt:
                description: CompletedAt is when the phase became Complete or Failed.
                format: date-time
                type: string
              conditions:
                description: Conditions are Ready (True once Complete), Reconciling
                  and Stalled, which follow kstatus.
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
              defragmented:
                description: Defragmented is the number of members that have been
                  defragmented.
                format: int32
                type: integer
              members:
                description: Members lists all members, in the order in which they
                  are defragmented.
                items:
                  description: MemberDefragStatus is the progress and the result of
                    an EtcdDefrag for one member.
                  properties:
                    dbSizeAfter:
                      description: DBSizeAfter is the size of the database after the
                        defragmentation, in bytes.
                      format: int64
                      type: integer
                    dbSizeBefore:
                      description: DBSizeBefore is the size of the database before
                        the defragmentation, in bytes.
                      format: int64
                      type: integer
                    finishedAt:
                      description: FinishedAt is when the outcome was known.
                      format: date-time
                      type: string
                    message:
                      description: Message explains the outcome in a sentence.
                      type: string
                    name:
                      description: Name of the EtcdMember.
                      type: string
                    outcome:
                      description: Outcome is Pending, Skipped, Defragmented or Failed.
                      type: string
                    reason:
                      description: Reason explains the outcome in one word, if it
                        is Skipped or Failed.
                      type: string
                    reclaimedBytes:
                      description: ReclaimedBytes is the difference between dbSizeBefore
                        and dbSizeAfter.
                      format: int64
                      type: integer
                    role:
                      description: 'Role is the role that the member had when the
                        members were selected: leader or follower.'
                      type: string
                  required:
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              phase:
                description: Phase is Pending, Running, Complete or Failed. Complete
                  and Failed are final.
                type: string
              startedAt:
                description: StartedAt is when the members were selected.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
# Source: etcd-operator/templates/crds/etcdmembers.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    controller-gen.kubebuilder.io/version: v0.23.0
  name: etcdmembers.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  names:
    categories:
    - etcd-operator
    kind: EtcdMember
    listKind: EtcdMemberList
    plural: etcdmembers
    shortNames:
    - etcdm
    singular: etcdmember
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - jsonPath: .spec.version
      name: Version
      type: string
    - jsonPath: .status.version
      name: Running
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Status
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.memberID
      name: Member ID
      priority: 1
      type: string
    - jsonPath: .status.isVoter
      name: Voter
      priority: 1
      type: boolean
    name: v1alpha2
    schema:
      openAPIV3Schema:
        description: |-
          EtcdMember is one member of an etcd cluster.

          The operator creates, changes and deletes EtcdMembers. It records each change of a member here before it makes the change. Do not edit them; to replace a member, annotate its EtcdMember with etcd-operator.cozystack.io/replace.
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
            description: Spec is the desired state of the member.
            properties:
              additionalMetadata:
                description: AdditionalMetadata is added to the objects of the member.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations to add.
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels to add.
                    type: object
                type: object
              affinity:
                description: Affinity of the member's Pod.
                properties:
                  nodeAffinity:
                    description: Describes node affinity scheduling rules for the
                      pod.
                    properties:
                      preferredDuringSchedulingIgnoredDuringExecution:
                        description: The scheduler will prefer to schedule pods to
                          nodes that satisfy the affinity expressions specified by
                          this field, but it may choose a node that violates one or
                          more of the expressions. The node that is most preferred
                          is the one with the greatest sum of weights, i.e. for each
                          node that meets all of the scheduling requirements (resource
                          request, requiredDuringScheduling affinity expressions,
                          etc.), compute a sum by iterating through the elements of
                          this field and adding "weight" to the sum if the node matches
                          the corresponding matchExpressions; the node(s) with the
                          highest sum are the most preferred.
                        items:
                          description: An empty preferred scheduling term matches
                            all objects with implicit weight 0 (i.e. it's a no-op).
                            A null preferred scheduling term matches no objects (i.e.
                            is also a no-op).
                          properties:
                            preference:
                              description: A node selector term, associated with the
                                corresponding weight.
                              properties:
                                matchExpressions:
                                  description: A list of node selector requirements
                                    by node's labels.
                                  items:
                                    description: A node selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: The label key that the selector
                                          applies to.
                                        type: string
                                      operator:
                                        description: Represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists, DoesNotExist. Gt, and
                                          Lt.
                                        type: string
                                      values:
                                        description: An array of string values. If
                                          the operator is In or NotIn, the values
                                          array must be non-empty. If the operator
                                          is Exists or DoesNotExist, the values array
                                          must be empty. If the operator is Gt or
                                          Lt, the values array must have a single
                                          element, which will be interpreted as an
                                          integer. This array is replaced during a
                                          strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchFields:
                                  description: A list of node selector requirements
                                    by node's fields.
                                  items:
                                    description: A node selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: The label key that the selector
                                          applies to.
                                        type: string
                                      operator:
                                        description: Represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists, DoesNotExist. Gt, and
                                          Lt.
                                        type: string
                                      values:
                                        description: An array of string values. If
                                          the operator is In or NotIn, the values
                                          array must be non-empty. If the operator
                                          is Exists or DoesNotExist, the values array
                                          must be empty. If the operator is Gt or
                                          Lt, the values array must have a single
                                          element, which will be interpreted as an
                                          integer. This array is replaced during a
                                          strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                              type: object
                              x-kubernetes-map-type: atomic
                            weight:
                              description: Weight associated with matching the corresponding
                                nodeSelectorTerm, in the range 1-100.
                              format: int32
                              type: integer
                          required:
                          - preference
                          - weight
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      requiredDuringSchedulingIgnoredDuringExecution:
                        description: If the affinity requirements specified by this
                          field are not met at scheduling time, the pod will not be
                          scheduled onto the node. If the affinity requirements specified
                          by this field cease to be met at some point during pod execution
                          (e.g. due to an update), the system may or may not try to
                          eventually evict the pod from its node.
                        properties:
                          nodeSelectorTerms:
                            description: Required. A list of node selector terms.
                              The terms are ORed.
                            items:
                              description: A null or empty node selector term matches
                                no objects. The requirements of them are ANDed. The
                                TopologySelectorTerm type implements a subset of the
                                NodeSelectorTerm.
                              properties:
                                matchExpressions:
                                  description: A list of node selector requirements
                                    by node's labels.
                                  items:
                                    description: A node selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: The label key that the selector
                                          applies to.
                                        type: string
                                      operator:
                                        description: Represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists, DoesNotExist. Gt, and
                                          Lt.
                                        type: string
                                      values:
                                        description: An array of string values. If
                                          the operator is In or NotIn, the values
                                          array must be non-empty. If the operator
                                          is Exists or DoesNotExist, the values array
                                          must be empty. If the operator is Gt or
                                          Lt, the values array must have a single
                                          element, which will be interpreted as an
                                          integer. This array is replaced during a
                                          strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchFields:
                                  description: A list of node selector requirements
                                    by node's fields.
                                  items:
                                    description: A node selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: The label key that the selector
                                          applies to.
                                        type: string
                                      operator:
                                        description: Represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists, DoesNotExist. Gt, and
                                          Lt.
                                        type: string
                                      values:
                                        description: An array of string values. If
                                          the operator is In or NotIn, the values
                                          array must be non-empty. If the operator
                                          is Exists or DoesNotExist, the values array
                                          must be empty. If the operator is Gt or
                                          Lt, the values array must have a single
                                          element, which will be interpreted as an
                                          integer. This array is replaced during a
                                          strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                              type: object
                              x-kubernetes-map-type: atomic
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - nodeSelectorTerms
                        type: object
                        x-kubernetes-map-type: atomic
                    type: object
                  podAffinity:
                    description: Describes pod affinity scheduling rules (e.g. co-locate
                      this pod in the same node, zone, etc. as some other pod(s)).
                    properties:
                      preferredDuringSchedulingIgnoredDuringExecution:
                        description: The scheduler will prefer to schedule pods to
                          nodes that satisfy the affinity expressions specified by
                          this field, but it may choose a node that violates one or
                          more of the expressions. The node that is most preferred
                          is the one with the greatest sum of weights, i.e. for each
                          node that meets all of the scheduling requirements (resource
                          request, requiredDuringScheduling affinity expressions,
                          etc.), compute a sum by iterating through the elements of
                          this field and adding "weight" to the sum if the node has
                          pods which matches the corresponding podAffinityTerm; the
                          node(s) with the highest sum are the most preferred.
                        items:
                          description: The weights of all of the matched WeightedPodAffinityTerm
                            fields are added per-node to find the most preferred node(s)
                          properties:
                            podAffinityTerm:
                              description: Required. A pod affinity term, associated
                                with the corresponding weight.
                              properties:
                                labelSelector:
                                  description: A label query over a set of resources,
                                    in this case pods. If it's null, this PodAffinityTerm
                                    matches with no Pods.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: A label selector requirement
                                          is a selector that contains values, a key,
                                          and an operator that relates the key and
                                          values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: operator represents a key's
                                              relationship to a set of values. Valid
                                              operators are In, NotIn, Exists and
                                              DoesNotExist.
                                            type: string
                                          values:
                                            description: values is an array of string
                                              values. If the operator is In or NotIn,
                                              the values array must be non-empty.
                                              If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This
                                              array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: matchLabels is a map of {key,value}
                                        pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions,
                                        whose key field is "key", the operator is
                                        "In", and the values array contains only "value".
                                        The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  description: MatchLabelKeys is a set of pod label
                                    keys to select which pods will be taken into consideration.
                                    The keys are used to lookup values from the incoming
                                    pod labels, those key-value labels are merged
                                    with `labelSelector` as `key in (value)` to select
                                    the group of existing pods which pods will be
                                    taken into consideration for the incoming pod's
                                    pod (anti) affinity. Keys that don't exist in
                                    the incoming pod labels will be ignored. The default
                                    value is empty. The same key is forbidden to exist
                                    in both matchLabelKeys and labelSelector. Also,
                                    matchLabelKeys cannot be set when labelSelector
                                    isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  description: MismatchLabelKeys is a set of pod label
                                    keys to select which pods will be taken into consideration.
                                    The keys are used to lookup values from the incoming
                                    pod labels, those key-value labels are merged
                                    with `labelSelector` as `key notin (value)` to
                                    select the group of existing pods which pods will
                                    be taken into consideration for the incoming pod's
                                    pod (anti) affinity. Keys that don't exist in
                                    the incoming pod labels will be ignored. The default
                                    value is empty. The same key is forbidden to exist
                                    in both mismatchLabelKeys and labelSelector. Also,
                                    mismatchLabelKeys cannot be set when labelSelector
                                    isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  description: A label query over the set of namespaces
                                    that the term applies to. The term is applied
                                    to the union of the namespaces selected by this
                                    field and the ones listed in the namespaces field.
                                    null selector and null or empty namespaces list
                                    means "this pod's namespace". An empty selector
                                    ({}) matches all namespaces.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: A label selector requirement
                                          is a selector that contains values, a key,
                                          and an operator that relates the key and
                                          values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: operator represents a key's
                                              relationship to a set of values. Valid
                                              operators are In, NotIn, Exists and
                                              DoesNotExist.
                                            type: string
                                          values:
                                            description: values is an array of string
                                              values. If the operator is In or NotIn,
                                              the values array must be non-empty.
                                              If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This
                                              array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: matchLabels is a map of {key,value}
                                        pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions,
                                        whose key field is "key", the operator is
                                        "In", and the values array contains only "value".
                                        The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  description: namespaces specifies a static list
                                    of namespace names that the term applies to. The
                                    term is applied to the union of the namespaces
                                    listed in this field and the ones selected by
                                    namespaceSelector. null or empty namespaces list
                                    and null namespaceSelector means "this pod's namespace".
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  description: This pod should be co-located (affinity)
                                    or not co-located (anti-affinity) with the pods
                                    matching the labelSelector in the specified namespaces,
                                    where co-located is defined as running on a node
                                    whose value of the label with key topologyKey
                                    matches that of any node on which any of the selected
                                    pods is running. Empty topologyKey is not allowed.
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            weight:
                              description: weight associated with matching the corresponding
                                podAffinityTerm, in the range 1-100.
                              format: int32
                              type: integer
                          required:
                          - podAffinityTerm
                          - weight
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      requiredDuringSchedulingIgnoredDuringExecution:
                        description: If the affinity requirements specified by this
                          field are not met at scheduling time, the pod will not be
                          scheduled onto the node. If the affinity requirements specified
                          by this field cease to be met at some point during pod execution
                          (e.g. due to a pod label update), the system may or may
                          not try to eventually evict the pod from its node. When
                          there are multiple elements, the lists of nodes corresponding
                          to each podAffinityTerm are intersected, i.e. all terms
                          must be satisfied.
                        items:
                          description: Defines a set of pods (namely those matching
                            the labelSelector relative to the given namespace(s))
                            that this pod should be co-located (affinity) or not co-located
                            (anti-affinity) with, where co-located is defined as running
                            on a node whose value of the label with key <topologyKey>
                            matches that of any node on which a pod of the set of
                            pods is running
                          properties:
                            labelSelector:
                              description: A label query over a set of resources,
                                in this case pods. If it's null, this PodAffinityTerm
                                matches with no Pods.
                              properties:
                                matchExpressions:
                                  description: matchExpressions is a list of label
                                    selector requirements. The requirements are ANDed.
                                  items:
                                    description: A label selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: key is the label key that the
                                          selector applies to.
                                        type: string
                                      operator:
                                        description: operator represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists and DoesNotExist.
                                        type: string
                                      values:
                                        description: values is an array of string
                                          values. If the operator is In or NotIn,
                                          the values array must be non-empty. If the
                                          operator is Exists or DoesNotExist, the
                                          values array must be empty. This array is
                                          replaced during a strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  description: matchLabels is a map of {key,value}
                                    pairs. A single {key,value} in the matchLabels
                                    map is equivalent to an element of matchExpressions,
                                    whose key field is "key", the operator is "In",
                                    and the values array contains only "value". The
                                    requirements are ANDed.
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            matchLabelKeys:
                              description: MatchLabelKeys is a set of pod label keys
                                to select which pods will be taken into consideration.
                                The keys are used to lookup values from the incoming
                                pod labels, those key-value labels are merged with
                                `labelSelector` as `key in (value)` to select the
                                group of existing pods which pods will be taken into
                                consideration for the incoming pod's pod (anti) affinity.
                                Keys that don't exist in the incoming pod labels will
                                be ignored. The default value is empty. The same key
                                is forbidden to exist in both matchLabelKeys and labelSelector.
                                Also, matchLabelKeys cannot be set when labelSelector
                                isn't set.
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            mismatchLabelKeys:
                              description: MismatchLabelKeys is a set of pod label
                                keys to select which pods will be taken into consideration.
                                The keys are used to lookup values from the incoming
                                pod labels, those key-value labels are merged with
                                `labelSelector` as `key notin (value)` to select the
                                group of existing pods which pods will be taken into
                                consideration for the incoming pod's pod (anti) affinity.
                                Keys that don't exist in the incoming pod labels will
                                be ignored. The default value is empty. The same key
                                is forbidden to exist in both mismatchLabelKeys and
                                labelSelector. Also, mismatchLabelKeys cannot be set
                                when labelSelector isn't set.
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            namespaceSelector:
                              description: A label query over the set of namespaces
                                that the term applies to. The term is applied to the
                                union of the namespaces selected by this field and
                                the ones listed in the namespaces field. null selector
                                and null or empty namespaces list means "this pod's
                                namespace". An empty selector ({}) matches all namespaces.
                              properties:
                                matchExpressions:
                                  description: matchExpressions is a list of label
                                    selector requirements. The requirements are ANDed.
                                  items:
                                    description: A label selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: key is the label key that the
                                          selector applies to.
                                        type: string
                                      operator:
                                        description: operator represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists and DoesNotExist.
                                        type: string
                                      values:
                                        description: values is an array of string
                                          values. If the operator is In or NotIn,
                                          the values array must be non-empty. If the
                                          operator is Exists or DoesNotExist, the
                                          values array must be empty. This array is
                                          replaced during a strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  description: matchLabels is a map of {key,value}
                                    pairs. A single {key,value} in the matchLabels
                                    map is equivalent to an element of matchExpressions,
                                    whose key field is "key", the operator is "In",
                                    and the values array contains only "value". The
                                    requirements are ANDed.
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            namespaces:
                              description: namespaces specifies a static list of namespace
                                names that the term applies to. The term is applied
                                to the union of the namespaces listed in this field
                                and the ones selected by namespaceSelector. null or
                                empty namespaces list and null namespaceSelector means
                                "this pod's namespace".
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            topologyKey:
                              description: This pod should be co-located (affinity)
                                or not co-located (anti-affinity) with the pods matching
                                the labelSelector in the specified namespaces, where
                                co-located is defined as running on a node whose value
                                of the label with key topologyKey matches that of
                                any node on which any of the selected pods is running.
                                Empty topologyKey is not allowed.
                              type: string
                          required:
                          - topologyKey
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  podAntiAffinity:
                    description: Describes pod anti-affinity scheduling rules (e.g.
                      avoid putting this pod in the same node, zone, etc. as some
                      other pod(s)).
                    properties:
                      preferredDuringSchedulingIgnoredDuringExecution:
                        description: The scheduler will prefer to schedule pods to
                          nodes that satisfy the anti-affinity expressions specified
                          by this field, but it may choose a node that violates one
                          or more of the expressions. The node that is most preferred
                          is the one with the greatest sum of weights, i.e. for each
                          node that meets all of the scheduling requirements (resource
                          request, requiredDuringScheduling anti-affinity expressions,
                          etc.), compute a sum by iterating through the elements of
                          this field and subtracting "weight" from the sum if the
                          node has pods which matches the corresponding podAffinityTerm;
                          the node(s) with the highest sum are the most preferred.
                        items:
                          description: The weights of all of the matched WeightedPodAffinityTerm
                            fields are added per-node to find the most preferred node(s)
                          properties:
                            podAffinityTerm:
                              description: Required. A pod affinity term, associated
                                with the corresponding weight.
                              properties:
                                labelSelector:
                                  description: A label query over a set of resources,
                                    in this case pods. If it's null, this PodAffinityTerm
                                    matches with no Pods.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: A label selector requirement
                                          is a selector that contains values, a key,
                                          and an operator that relates the key and
                                          values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: operator represents a key's
                                              relationship to a set of values. Valid
                                              operators are In, NotIn, Exists and
                                              DoesNotExist.
                                            type: string
                                          values:
                                            description: values is an array of string
                                              values. If the operator is In or NotIn,
                                              the values array must be non-empty.
                                              If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This
                                              array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: matchLabels is a map of {key,value}
                                        pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions,
                                        whose key field is "key", the operator is
                                        "In", and the values array contains only "value".
                                        The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  description: MatchLabelKeys is a set of pod label
                                    keys to select which pods will be taken into consideration.
                                    The keys are used to lookup values from the incoming
                                    pod labels, those key-value labels are merged
                                    with `labelSelector` as `key in (value)` to select
                                    the group of existing pods which pods will be
                                    taken into consideration for the incoming pod's
                                    pod (anti) affinity. Keys that don't exist in
                                    the incoming pod labels will be ignored. The default
                                    value is empty. The same key is forbidden to exist
                                    in both matchLabelKeys and labelSelector. Also,
                                    matchLabelKeys cannot be set when labelSelector
                                    isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  description: MismatchLabelKeys is a set of pod label
                                    keys to select which pods will be taken into consideration.
                                    The keys are used to lookup values from the incoming
                                    pod labels, those key-value labels are merged
                                    with `labelSelector` as `key notin (value)` to
                                    select the group of existing pods which pods will
                                    be taken into consideration for the incoming pod's
                                    pod (anti) affinity. Keys that don't exist in
                                    the incoming pod labels will be ignored. The default
                                    value is empty. The same key is forbidden to exist
                                    in both mismatchLabelKeys and labelSelector. Also,
                                    mismatchLabelKeys cannot be set when labelSelector
                                    isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  description: A label query over the set of namespaces
                                    that the term applies to. The term is applied
                                    to the union of the namespaces selected by this
                                    field and the ones listed in the namespaces field.
                                    null selector and null or empty namespaces list
                                    means "this pod's namespace". An empty selector
                                    ({}) matches all namespaces.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: A label selector requirement
                                          is a selector that contains values, a key,
                                          and an operator that relates the key and
                                          values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: operator represents a key's
                                              relationship to a set of values. Valid
                                              operators are In, NotIn, Exists and
                                              DoesNotExist.
                                            type: string
                                          values:
                                            description: values is an array of string
                                              values. If the operator is In or NotIn,
                                              the values array must be non-empty.
                                              If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This
                                              array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: matchLabels is a map of {key,value}
                                        pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions,
                                        whose key field is "key", the operator is
                                        "In", and the values array contains only "value".
                                        The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  description: namespaces specifies a static list
                                    of namespace names that the term applies to. The
                                    term is applied to the union of the namespaces
                                    listed in this field and the ones selected by
                                    namespaceSelector. null or empty namespaces list
                                    and null namespaceSelector means "this pod's namespace".
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  description: This pod should be co-located (affinity)
                                    or not co-located (anti-affinity) with the pods
                                    matching the labelSelector in the specified namespaces,
                                    where co-located is defined as running on a node
                                    whose value of the label with key topologyKey
                                    matches that of any node on which any of the selected
                                    pods is running. Empty topologyKey is not allowed.
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            weight:
                              description: weight associated with matching the corresponding
                                podAffinityTerm, in the range 1-100.
                              format: int32
                              type: integer
                          required:
                          - podAffinityTerm
                          - weight
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      requiredDuringSchedulingIgnoredDuringExecution:
                        description: If the anti-affinity requirements specified by
                          this field are not met at scheduling time, the pod will
                          not be scheduled onto the node. If the anti-affinity requirements
                          specified by this field cease to be met at some point during
                          pod execution (e.g. due to a pod label update), the system
                          may or may not try to eventually evict the pod from its
                          node. When there are multiple elements, the lists of nodes
                          corresponding to each podAffinityTerm are intersected, i.e.
                          all terms must be satisfied.
                        items:
                          description: Defines a set of pods (namely those matching
                            the labelSelector relative to the given namespace(s))
                            that this pod should be co-located (affinity) or not co-located
                            (anti-affinity) with, where co-located is defined as running
                            on a node whose value of the label with key <topologyKey>
                            matches that of any node on which a pod of the set of
                            pods is running
                          properties:
                            labelSelector:
                              description: A label query over a set of resources,
                                in this case pods. If it's null, this PodAffinityTerm
                                matches with no Pods.
                              properties:
                                matchExpressions:
                                  description: matchExpressions is a list of label
                                    selector requirements. The requirements are ANDed.
                                  items:
                                    description: A label selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: key is the label key that the
                                          selector applies to.
                                        type: string
                                      operator:
                                        description: operator represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists and DoesNotExist.
                                        type: string
                                      values:
                                        description: values is an array of string
                                          values. If the operator is In or NotIn,
                                          the values array must be non-empty. If the
                                          operator is Exists or DoesNotExist, the
                                          values array must be empty. This array is
                                          replaced during a strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  description: matchLabels is a map of {key,value}
                                    pairs. A single {key,value} in the matchLabels
                                    map is equivalent to an element of matchExpressions,
                                    whose key field is "key", the operator is "In",
                                    and the values array contains only "value". The
                                    requirements are ANDed.
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            matchLabelKeys:
                              description: MatchLabelKeys is a set of pod label keys
                                to select which pods will be taken into consideration.
                                The keys are used to lookup values from the incoming
                                pod labels, those key-value labels are merged with
                                `labelSelector` as `key in (value)` to select the
                                group of existing pods which pods will be taken into
                                consideration for the incoming pod's pod (anti) affinity.
                                Keys that don't exist in the incoming pod labels will
                                be ignored. The default value is empty. The same key
                                is forbidden to exist in both matchLabelKeys and labelSelector.
                                Also, matchLabelKeys cannot be set when labelSelector
                                isn't set.
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            mismatchLabelKeys:
                              description: MismatchLabelKeys is a set of pod label
                                keys to select which pods will be taken into consideration.
                                The keys are used to lookup values from the incoming
                                pod labels, those key-value labels are merged with
                                `labelSelector` as `key notin (value)` to select the
                                group of existing pods which pods will be taken into
                                consideration for the incoming pod's pod (anti) affinity.
                                Keys that don't exist in the incoming pod labels will
                                be ignored. The default value is empty. The same key
                                is forbidden to exist in both mismatchLabelKeys and
                                labelSelector. Also, mismatchLabelKeys cannot be set
                                when labelSelector isn't set.
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            namespaceSelector:
                              description: A label query over the set of namespaces
                                that the term applies to. The term is applied to the
                                union of the namespaces selected by this field and
                                the ones listed in the namespaces field. null selector
                                and null or empty namespaces list means "this pod's
                                namespace". An empty selector ({}) matches all namespaces.
                              properties:
                                matchExpressions:
                                  description: matchExpressions is a list of label
                                    selector requirements. The requirements are ANDed.
                                  items:
                                    description: A label selector requirement is a
                                      selector that contains values, a key, and an
                                      operator that relates the key and values.
                                    properties:
                                      key:
                                        description: key is the label key that the
                                          selector applies to.
                                        type: string
                                      operator:
                                        description: operator represents a key's relationship
                                          to a set of values. Valid operators are
                                          In, NotIn, Exists and DoesNotExist.
                                        type: string
                                      values:
                                        description: values is an array of string
                                          values. If the operator is In or NotIn,
                                          the values array must be non-empty. If the
                                          operator is Exists or DoesNotExist, the
                                          values array must be empty. This array is
                                          replaced during a strategic merge patch.
                                        items:
                                          type: string
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  description: matchLabels is a map of {key,value}
                                    pairs. A single {key,value} in the matchLabels
                                    map is equivalent to an element of matchExpressions,
                                    whose key field is "key", the operator is "In",
                                    and the values array contains only "value". The
                                    requirements are ANDed.
                                  type: object
                              type: object
                              x-kubernetes-map-type: atomic
                            namespaces:
                              description: namespaces specifies a static list of namespace
                                names that the term applies to. The term is applied
                                to the union of the namespaces listed in this field
                                and the ones selected by namespaceSelector. null or
                                empty namespaces list and null namespaceSelector means
                                "this pod's namespace".
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            topologyKey:
                              description: This pod should be co-located (affinity)
                                or not co-located (anti-affinity) with the pods matching
                                the labelSelector in the specified namespaces, where
                                co-located is defined as running on a node whose value
                                of the label with key topologyKey matches that of
                                any node on which any of the selected pods is running.
                                Empty topologyKey is not allowed.
                              type: string
                          required:
                          - topologyKey
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              avoid:
                description: Avoid lists where the first Pod of a new member should
                  not run, because enough other members are there. Later Pods follow
                  the volume.
                properties:
                  crowdedZones:
                    description: CrowdedZones are used only if no other zone has capacity.
                      Strict does not exclude them.
                    items:
                      type: string
                    type: array
                  nodes:
                    description: Nodes by name. With strict, an empty list means each
                      node that has a member.
                    items:
                      type: string
                    type: array
                  strict:
                    description: Strict means that the Pod never runs on these nodes
                      or in these zones, and waits instead. Otherwise it runs there
                      if no other node has capacity.
                    type: boolean
                  zones:
                    description: Zones as in the node label topology.kubernetes.io/zone.
                    items:
                      type: string
                    type: array
                type: object
              bootstrap:
                description: Bootstrap is true for an initial member, which bootstraps
                  the cluster, and false for a member that joins later.
                type: boolean
              claimName:
                description: ClaimName is the name of the member's PersistentVolumeClaim.
                  If unset, it is data-<member>. Members that came from another operator
                  keep their volumes, whose names differ.
                maxLength: 253
                type: string
              clientsFreed:
                description: ClientsFreed records when the operator restarted the
                  member to make its clients connect to other members.
                properties:
                  start:
                    description: Start is the value of spec.start that requested the
                      last of these Pods.
                    format: int64
                    type: integer
                  time:
                    description: Time of the last restart.
                    format: date-time
                    type: string
                  times:
                    description: Times counts the restarts that needed a new Pod,
                      each within an hour of the previous one.
                    format: int32
                    type: integer
                  withdrawn:
                    description: Withdrawn is true if the restart was canceled, because
                      the member served again before its Pod was replaced. That Pod
                      stays.
                    type: boolean
                required:
                - time
                - times
                type: object
              clusterName:
                description: ClusterName is the name of the EtcdCluster, in the same
                  namespace.
                type: string
                x-kubernetes-validations:
                - message: clusterName is immutable
                  rule: self == oldSelf
              clusterToken:
                description: ClusterToken is etcd's --initial-cluster-token. It is
                  also part of the marker, a file on the volume that names its owner.
                type: string
                x-kubernetes-validations:
                - message: clusterToken is immutable
                  rule: self == oldSelf
              dataDirectory:
                description: DataDirectory is the directory with etcd's data, relative
                  to the root of the volume. If unset, it is "data". Members that
                  version 0.5 of the operator created keep their data where it is,
                  for example in ".".
                maxLength: 253
                pattern: ^(\.|[A-Za-z0-9_][A-Za-z0-9._-]*)$
                type: string
              dormant:
                description: 'Dormant pauses the member: its Pod is stopped, its volume
                  and identity stay.'
                type: boolean
              env:
                description: Env are further environment variables of etcd, such as
                  GOMEMLIMIT. They need allowCustomization.
                items:
                  description: EnvVar is an environment variable of etcd. It cannot
                    refer to another object, whose change would reach members without
                    a check.
                  properties:
                    name:
                      description: Name of the variable.
                      maxLength: 128
                      pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                      type: string
                      x-kubernetes-validations:
                      - message: 'this variable is reserved: it changes how members
                          start, check their data or reach each other'
                        optionalOldSelf: true
                        rule: (!self.matches('^(PATH|GOTRACEBACK|POD_IP|(RECORDED_)?POD_UID|MEMBER_(ID|ROLE)|(ETCDCTL|LD|GOFAIL)_.*|(ETCD|BBOLT)_VERIFY|(?i:https?_proxy))$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: this variable sets a flag that the operator manages
                        optionalOldSelf: true
                        rule: (!self.matches('^ETCD_(EXPERIMENTAL_)?(NAME|DATA_DIR|WAL_DIR|CONFIG_FILE|VERSION|HELP|H|LISTEN_.*|.*ADVERTISE_.*|INITIAL_CLUSTER.*|DISCOVERY.*|PROXY.*|(PEER_)?(CLIENT_)?(CERT|KEY|CRL|TRUSTED_CA)_FILE|(PEER_)?CLIENT_CERT_AUTH|(PEER_)?AUTO_TLS|SELF_SIGNED_CERT_VALIDITY|AUTH_TOKEN|MAX_LEARNERS|COMPACT_HASH_CHECK_ENABLED|LOGGER|LOG_OUTPUTS|LOG_FORMAT|.*LOG_ROTATION.*)$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: this variable sets a flag that endangers the data
                          or can lock members out
                        optionalOldSelf: true
                        rule: (!self.matches('^ETCD_(EXPERIMENTAL_)?(FORCE_.*|UNSAFE_.*|STRICT_RECONFIG_CHECK|PRE_VOTE|INITIAL_CORRUPT_CHECK|MEMORY_MLOCK|BOOTSTRAP_DEFRAG_.*|ENABLE_V2.*|V2_DEPRECATION|.*_CERT_ALLOWED_.*|HOST_WHITELIST|TLS_MAX_VERSION)$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: 'this variable sets a flag that has a field in spec.options:
                          use that field'
                        optionalOldSelf: true
                        rule: (!self.matches('^ETCD_(EXPERIMENTAL_)?(QUOTA_BACKEND_BYTES|AUTO_COMPACTION_(MODE|RETENTION)|SNAPSHOT_(COUNT|CATCHUP_ENTRIES)|HEARTBEAT_INTERVAL|ELECTION_TIMEOUT|LOG_LEVEL|MAX_(REQUEST_BYTES|TXN_OPS|CONCURRENT_STREAMS|SNAPSHOTS|WALS)|COMPACTION_(BATCH_LIMIT|SLEEP_INTERVAL)|BACKEND_BATCH_(INTERVAL|LIMIT)|GRPC_KEEPALIVE_(MIN_TIME|INTERVAL|TIMEOUT)|WATCH_PROGRESS_NOTIFY_INTERVAL|WARNING_(APPLY|UNARY_REQUEST)_DURATION|(COMPACT_HASH|CORRUPT)_CHECK_TIME|METRICS|TLS_MIN_VERSION|CIPHER_SUITES|BCRYPT_COST|AUTH_TOKEN_TTL)$'))
                          || oldSelf.hasValue() && self == oldSelf.value()
                      - message: 'set feature-gates in extraArgs: etcd does not accept
                          this variable together with the operator''s flag'
                        optionalOldSelf: true
                        rule: (self != 'ETCD_FEATURE_GATES') || oldSelf.hasValue()
                          && self == oldSelf.value()
                    value:
                      description: Value of the variable. $(NAME) is not expanded.
                      maxLength: 4096
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              extraArgs:
                additionalProperties:
                  type: string
                description: ExtraArgs are further flags of etcd, by their names without
                  leading dashes. They need allowCustomization.
                maxProperties: 64
                type: object
                x-kubernetes-validations:
                - message: a key of extraArgs is the name of a flag in lower case,
                    without leading dashes or a value, for example enable-pprof
                  optionalOldSelf: true
                  rule: (self.all(f, f.matches('^[a-z][a-z0-9-]{0,127}$'))) || oldSelf.hasValue()
                    && self == oldSelf.value()
                - message: 'extraArgs has a flag that the operator manages: names,
                    directories, addresses, membership, certificates, tokens, log
                    output, or config-file'
                  optionalOldSelf: true
                  rule: (self.all(f, !f.matches('^(experimental-)?(name|data-dir|wal-dir|config-file|version|help|h|listen-.*|.*advertise-.*|initial-cluster.*|discovery.*|proxy.*|(peer-)?(client-)?(cert|key|crl|trusted-ca)-file|(peer-)?client-cert-auth|(peer-)?auto-tls|self-signed-cert-validity|auth-token|max-learners|compact-hash-check-enabled|logger|log-outputs|log-format|.*log-rotation.*)$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: extraArgs has a flag that endangers the data or can lock
                    members out, such as force-new-cluster, unsafe-no-fsync or tls-max-version
                  optionalOldSelf: true
                  rule: (self.all(f, f == 'experimental-initial-corrupt-check' &&
                    self[f] == 'true' || !f.matches('^(experimental-)?(force-.*|unsafe-.*|strict-reconfig-check|pre-vote|initial-corrupt-check|memory-mlock|bootstrap-defrag-.*|enable-v2.*|v2-deprecation|.*-cert-allowed-.*|host-whitelist|tls-max-version)$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'extraArgs has a flag that has a field in spec.options:
                    use that field'
                  optionalOldSelf: true
                  rule: (self.all(f, f == 'log-level' && self[f] in ['debug', 'info',
                    'warn', 'error'] || !f.matches('^(experimental-)?(quota-backend-bytes|auto-compaction-(mode|retention)|snapshot-(count|catchup-entries)|heartbeat-interval|election-timeout|log-level|max-(request-bytes|txn-ops|concurrent-streams|snapshots|wals)|compaction-(batch-limit|sleep-interval)|backend-batch-(interval|limit)|grpc-keepalive-(min-time|interval|timeout)|watch-progress-notify-interval|warning-(apply|unary-request)-duration|(compact-hash|corrupt)-check-time|metrics|tls-min-version|cipher-suites|bcrypt-cost|auth-token-ttl)$')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'feature-gates must not name CompactHashCheck, InitialCorruptCheck,
                    AllAlpha or AllBeta: the operator manages the checks of the data'
                  optionalOldSelf: true
                  rule: (!('feature-gates' in self) || !self['feature-gates'].matches('(Hash|Corrupt)Check|All[AB]'))
                    || oldSelf.hasValue() && self == oldSelf.value()
              headlessService:
                description: HeadlessService is the Service in the member's DNS name.
                  If unset, it has the name of the cluster.
                maxLength: 63
                type: string
                x-kubernetes-validations:
                - message: headlessService must be the name of a Service
                  optionalOldSelf: true
                  rule: (self.matches('^[-a-z0-9]*$')) || oldSelf.hasValue() && self
                    == oldSelf.value()
              imagePullSecrets:
                description: ImagePullSecrets of the member's Pod.
                items:
                  description: LocalObjectReference contains enough information to
                    let you locate the referenced object inside the same namespace.
                  properties:
                    name:
                      default: ""
                      description: 'Name of the referent. This field is effectively
                        required, but due to backwards compatibility is allowed to
                        be empty. Instances of this type with an empty value here
                        are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                      type: string
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              imageRepository:
                description: 'ImageRepository is the image of etcd without its tag.
                  Default: that of the operator. It needs allowCustomization in the
                  operator''s chart.'
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: imageRepository must be the name of an image without tag
                    or digest, for example registry.example/team/etcd
                  optionalOldSelf: true
                  rule: (self.matches('^([A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]+)?/)?[a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*$'))
                    || oldSelf.hasValue() && self == oldSelf.value()
              imageTagSuffix:
                description: ImageTagSuffix follows the version in the image's tag,
                  as -fips does in v3.6.16-fips. It needs allowCustomization.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: imageTagSuffix must begin with a hyphen, followed by letters,
                    digits, '.', '_' or '-'
                  optionalOldSelf: true
                  rule: (self.matches('^-[A-Za-z0-9_.-]+$')) || oldSelf.hasValue()
                    && self == oldSelf.value()
              initialAuth:
                description: InitialAuth enables authentication in the data of an
                  initial member before etcd accepts clients. The value says how root
                  authenticates. All initial members of a cluster have the same value.
                enum:
                - Password
                - Certificate
                type: string
              initialCluster:
                description: 'InitialCluster is etcd''s --initial-cluster. For a joining
                  member it is empty until the member is in etcd''s member list: its
                  Pod waits for that.'
                type: string
              nodeSelector:
                additionalProperties:
                  type: string
                description: NodeSelector of the member's Pod.
                type: object
              options:
                description: Options are settings of etcd itself.
                properties:
                  authTokenTTLSeconds:
                    description: AuthTokenTTLSeconds is how long an unused simple
                      token stays valid. Default 300. It has no effect with auth.signedTokens.
                    format: int32
                    minimum: 10
                    type: integer
                  autoCompactionMode:
                    description: AutoCompactionMode defines whether etcd keeps its
                      history by time (periodic, the default) or by number of revisions
                      (revision).
                    enum:
                    - periodic
                    - revision
                    type: string
                  autoCompactionRetention:
                    description: AutoCompactionRetention is how much history etcd
                      keeps. With mode periodic, it is a duration such as 30m, or
                      a number of hours; with mode revision, it is a number of revisions.
                      Unset or "0" turns etcd's compaction off. If it is unset, the
                      operator compacts when 70 % of the quota is in use.
                    maxLength: 64
                    type: string
                  backendBatchInterval:
                    description: BackendBatchInterval is the longest time for which
                      etcd collects writes before it commits them to the database
                      together. They are in the WAL before that. Default 100ms.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  backendBatchLimit:
                    description: BackendBatchLimit is how many writes etcd collects
                      at most before it commits them to the database. Default 10000.
                    format: int32
                    minimum: 1
                    type: integer
                  bcryptCost:
                    description: BcryptCost is the cost of hashing new passwords.
                      Each step doubles the authentication time. Default 10.
                    format: int32
                    maximum: 12
                    minimum: 4
                    type: integer
                  cipherSuites:
                    description: CipherSuites are the cipher suites that etcd accepts
                      with TLS 1.2. Members and the operator use TLS 1.3, whose suites
                      are fixed.
                    items:
                      enum:
                      - TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
                      - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
                      - TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
                      - TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
                      - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256
                      - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256
                      - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305
                      - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305
                      - TLS_RSA_WITH_AES_128_GCM_SHA256
                      - TLS_RSA_WITH_AES_256_GCM_SHA384
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  compactHashCheckTime:
                    description: CompactHashCheckTime is how often the leader compares
                      hashes of the data that the members have compacted. Default
                      1m.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  compactionBatchLimit:
                    description: CompactionBatchLimit is how many revisions a compaction
                      deletes in one batch. Default 1000.
                    format: int32
                    minimum: 1
                    type: integer
                  compactionSleepInterval:
                    description: CompactionSleepInterval is the pause between two
                      batches of a compaction. Default 10ms.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  corruptCheckTime:
                    description: 'CorruptCheckTime is how often the leader compares
                      the complete data of all members. Each check reads the whole
                      database. Default 0s (never): the operator compares the data
                      by itself, and compactHashCheckTime costs less.'
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  electionTimeoutMilliseconds:
                    description: ElectionTimeoutMilliseconds is how long a member
                      waits for a heartbeat before it starts an election, in milliseconds.
                      It must be at least 5 times the heartbeat interval; 10 times
                      is better. Default 1000.
                    format: int32
                    maximum: 50000
                    minimum: 50
                    type: integer
                  grpcKeepAliveInterval:
                    description: GRPCKeepAliveInterval is how often etcd pings an
                      idle client to check the connection. Default 2h. If this or
                      grpcKeepAliveTimeout is 0s, etcd uses the defaults of both.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  grpcKeepAliveMinTime:
                    description: GRPCKeepAliveMinTime is the shortest interval at
                      which clients may send keepalive pings. Default 5s.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  grpcKeepAliveTimeout:
                    description: GRPCKeepAliveTimeout is how long etcd waits for the
                      response to such a ping before it closes the connection. Default
                      20s. If this or grpcKeepAliveInterval is 0s, etcd uses the defaults
                      of both.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  heartbeatIntervalMilliseconds:
                    description: HeartbeatIntervalMilliseconds is how often the leader
                      sends heartbeats to the other members, in milliseconds. etcd
                      advises about the round-trip time between members; three times
                      that avoids the warning SlowNetwork. Default 100.
                    format: int32
                    maximum: 10000
                    minimum: 10
                    type: integer
                  logLevel:
                    description: 'LogLevel is the lowest level of messages that etcd
                      logs: debug, info (default), warn or error.'
                    enum:
                    - debug
                    - info
                    - warn
                    - error
                    type: string
                  maxConcurrentStreams:
                    description: MaxConcurrentStreams is the maximum number of streams
                      that one client connection can have open. Default 4294967295.
                    format: int64
                    maximum: 4294967295
                    minimum: 1
                    type: integer
                  maxRequestBytes:
                    description: MaxRequestBytes is the size of the largest request
                      that etcd accepts, in bytes. Default 1572864 (1.5 MiB). etcd
                      advises against more than 10 MiB.
                    format: int64
                    maximum: 104857600
                    minimum: 1024
                    type: integer
                  maxSnapshots:
                    description: MaxSnapshots is how many snapshot files etcd keeps.
                      0 means all. Default 5.
                    format: int32
                    minimum: 0
                    type: integer
                  maxTxnOps:
                    description: MaxTxnOps is the maximum number of operations in
                      a transaction. Default 128.
                    format: int32
                    maximum: 100000
                    minimum: 1
                    type: integer
                  maxWALs:
                    description: MaxWALs is how many WAL files etcd keeps. 0 means
                      all. Default 5; 2 on volumes below 4Gi.
                    format: int32
                    minimum: 0
                    type: integer
                  metrics:
                    description: 'Metrics is the detail of etcd''s metrics: basic
                      (default), or extensive, which adds histograms of all calls.'
                    enum:
                    - basic
                    - extensive
                    type: string
                  quotaBackendBytes:
                    description: |-
                      QuotaBackendBytes is the size of the database, in bytes, at which etcd stops accepting writes.

                      Unset means half of storage.size, and at most 2 GiB. 0 means 2 GiB, etcd's own default, whatever the size of the volume. Keep it below 80 % of the volume, because the WAL and snapshots need space too: above that, the condition QuotaNearVolumeSize is True. If the database has nearly reached a new quota, members keep their old one. etcd advises against more than 8 GiB.
                    format: int64
                    minimum: 0
                    type: integer
                  snapshotCatchUpEntries:
                    description: SnapshotCatchUpEntries is how many Raft entries etcd
                      keeps after a snapshot, so that slow followers can catch up
                      from the Raft log. Default 5000.
                    format: int64
                    minimum: 1
                    type: integer
                  snapshotCount:
                    description: SnapshotCount is the number of committed transactions
                      after which etcd writes a snapshot to disk, and truncates its
                      Raft log. If it is unset, the operator chooses between 100 and
                      10000, so that the WAL fits the volume even with the largest
                      requests.
                    format: int64
                    minimum: 1
                    type: integer
                  tlsMinVersion:
                    description: 'TLSMinVersion is the oldest version of TLS that
                      etcd accepts: TLS1.2 (default) or TLS1.3.'
                    enum:
                    - TLS1.2
                    - TLS1.3
                    type: string
                  warningApplyDuration:
                    description: WarningApplyDuration is how long applying a request
                      may take before etcd logs a warning. Default 100ms.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  warningUnaryRequestDuration:
                    description: WarningUnaryRequestDuration is how long serving a
                      request may take before etcd logs a warning. Default 300ms.
                      etcd 3.5 does not support it.
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                  watchProgressNotifyInterval:
                    description: WatchProgressNotifyInterval is how often watchers
                      that request progress notifications get the current revision
                      while nothing changes. Default 5s, as Kubernetes sets it for
                      its own etcd (etcd's own default is 10m).
                    maxLength: 32
                    pattern: ^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$
                    type: string
                type: object
              peerURL:
                description: PeerURL is the address at which the other members reach
                  this one. It is never given to another member. Its scheme changes
                  when TLS between members is turned on or off.
                maxLength: 512
                type: string
                x-kubernetes-validations:
                - message: only the scheme of peerURL can be changed
                  rule: self.replace('https://', 'http://') == oldSelf.replace('https://',
                    'http://')
              priorityClassName:
                description: PriorityClassName of the member's Pod.
                type: string
              removal:
                description: Removal is set when the member has to leave the cluster
                  permanently.
                properties:
                  confirmed:
                    description: Confirmed is true once the member is no longer in
                      etcd's member list. Only then are its Pod and its volume deleted.
                    type: boolean
                  keepVolume:
                    description: KeepVolume sets the member's volume aside, with the
                      label etcd-operator.cozystack.io/set-aside, instead of deleting
                      it.
                    type: boolean
                  reason:
                    description: Reason for the removal, in one word.
                    type: string
                required:
                - reason
                type: object
                x-kubernetes-validations:
                - message: 'removal.confirmed cannot be undone: the member''s volume
                    may be deleted already'
                  rule: '!(has(oldSelf.confirmed) && oldSelf.confirmed) || (has(self.confirmed)
                    && self.confirmed)'
              replicas:
                default: 1
                description: Replicas is always 1. The scale subresource needs it.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: 'a member cannot be scaled: change replicas of its EtcdCluster'
                  optionalOldSelf: true
                  rule: (self == 1) || oldSelf.hasValue() && self == oldSelf.value()
              resources:
                description: Resources of the etcd container.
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
              restartedAt:
                description: 'RestartedAt is the last requested restart that the member
                  got: the value of the annotation kubectl.kubernetes.io/restartedAt
                  on the EtcdCluster.'
                type: string
              restore:
                description: Restore is the snapshot that the member's initial data
                  is restored from.
                properties:
                  access:
                    description: 'Access changes authentication in the restored data:
                      Root turns it on, with the root password that the operator knows,
                      and Everyone turns it off. Unset keeps the users and passwords
                      in the data.'
                    enum:
                    - Root
                    - Everyone
                    type: string
                  artifact:
                    description: Artifact describes the snapshot as recorded in that
                      EtcdSnapshot. The downloaded file must match it.
                    properties:
                      checksum:
                        description: 'Checksum of the stored object: "sha256:" and
                          the hexadecimal digest.'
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
                        description: Duration of the successful attempt, including
                          reading the snapshot back.
                        type: string
                      encryptedFor:
                        description: EncryptedFor is the age public key that the stored
                          object is encrypted for. It is empty without encryption.
                        type: string
                      etcdVersion:
                        description: EtcdVersion is the version of the member that
                          the snapshot was taken from.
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
                        description: SizeBytes is the size of etcd's snapshot before
                          compression, including the SHA-256 checksum at its end.
                        format: int64
                        type: integer
                      storedBytes:
                        description: StoredBytes is the size of the stored object.
                        format: int64
                        type: integer
                      totalKeys:
                        description: TotalKeys is the number of keys at this revision,
                          as counted by the member. It is unset if the member had
                          already compacted the revision.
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
                  avoid:
                    description: Avoid names snapshots of the archive that are damaged
                      or may have wrong values. The restore replays from an older
                      one, if it can.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  memberData:
                    description: MemberData is true if source is the data directory
                      of a former member, not a snapshot.
                    type: boolean
                  minRevision:
                    description: MinRevision is the lowest revision at which the restored
                      cluster begins.
                    format: int64
                    type: integer
                  orEmpty:
                    description: OrEmpty is true if the member starts empty when nothing
                      is stored under the prefix in source.
                    type: boolean
                  prepared:
                    description: Prepared is true if a recovery has restored the data
                      before the member was created.
                    type: boolean
                  revisionBump:
                    description: RevisionBump is added to the revision of the snapshot,
                      and all earlier revisions are marked as compacted. 0 keeps the
                      revisions.
                    format: int64
                    type: integer
                  snapshot:
                    description: Snapshot is the name of the EtcdSnapshot, if the
                      cluster was restored from one.
                    type: string
                  source:
                    description: Source is the exact location of the snapshot. It
                      is unset for an upload.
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
                              rule: (self.matches('^[a-z0-9][-a-z0-9]+[a-z0-9]$'))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          credentialsSecretRef:
                            description: CredentialsSecretRef names a Secret with
                              AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN.
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          endpoint:
                            description: Endpoint is the URL of the storage account,
                              for example https://myaccount.blob.core.windows.net.
                            maxLength: 512
                            type: string
                            x-kubernetes-validations:
                            - message: 'endpoint must be the URL of the storage account,
                                for example https://myaccount.blob.core.windows.net:
                                a SAS token belongs in the Secret'
                              optionalOldSelf: true
                              rule: (self.matches('^https?://[^/?#@]+(/[a-z0-9]+)?/?$'))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          key:
                            description: Key is a prefix for new snapshots. For a
                              restore, it is the exact name of the blob.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: key must not start with /
                              optionalOldSelf: true
                              rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          workloadIdentity:
                            description: WorkloadIdentity authenticates with a token
                              of a ServiceAccount.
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
                        - message: azure needs exactly one of credentialsSecretRef
                            and workloadIdentity
                          optionalOldSelf: true
                          rule: (has(self.credentialsSecretRef) != has(self.workloadIdentity))
                            || oldSelf.hasValue() && self == oldSelf.value()
                      encryptionSecretRef:
                        description: EncryptionSecretRef names a Secret with age private
                          keys in keys.txt. New data is encrypted for the first key
                          before it leaves the Pod, and all keys decrypt. Keep a copy
                          outside Kubernetes.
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
                            - message: 'bucket must be a name such as etcd, without
                                gs://: a path belongs in key'
                              optionalOldSelf: true
                              rule: (self.matches('^[a-z0-9][-_.a-z0-9]+[a-z0-9]$'))
                                || oldSelf.hasValue() && self == oldSelf.value()
                          credentialsSecretRef:
                            description: CredentialsSecretRef names a Secret with
                              the key of a service account in key.json.
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          endpoint:
                            description: Endpoint is the URL of the service. Default
                              https://storage.googleapis.com.
                            maxLength: 512
                            type: string
                            x-kubernetes-validations:
                            - message: endpoint must be a URL of scheme http or https
                                without a path
                              optionalOldSelf: true
                              rule: (self.matches('^https?://[^/?#@]+/?$')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          key:
                            description: Key is a prefix for new snapshots. For a
                              restore, it is the exact name of the object.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: key must not start with /
                              optionalOldSelf: true
                              rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          workloadIdentity:
                            description: WorkloadIdentity authenticates with a token
                              of a ServiceAccount.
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
                        - message: gcs needs exactly one of credentialsSecretRef and
                            workloadIdentity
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
                            description: SubPath is a directory for new snapshots.
                              For a restore, it is the exact file of the snapshot.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: subPath must be relative and must not contain
                                ..
                              optionalOldSelf: true
                              rule: (!self.startsWith('/') && !self.split('/').exists(p,
                                p == '..')) || oldSelf.hasValue() && self == oldSelf.value()
                        required:
                        - claimName
                        type: object
                      requireEncryption:
                        description: RequireEncryption makes restores, standbys and
                          verifications refuse snapshots and archived changes that
                          are not encrypted. Without it, a restore reads them, and
                          names them in an Event.
                        type: boolean
                      s3:
                        description: S3 is a location in an S3-compatible store.
                        properties:
                          bucket:
                            description: 'Bucket is the name of an existing bucket.
                              It may include a path, as in etcd/prod or s3://etcd/prod:
                              prod/ is then put before key.'
                            maxLength: 63
                            minLength: 3
                            type: string
                            x-kubernetes-validations:
                            - message: 'bucket must be a name such as etcd: the URL
                                of the store belongs in endpoint'
                              optionalOldSelf: true
                              rule: (!self.matches('^https?://')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          caSecretRef:
                            description: CASecretRef names a Secret with the CAs (PEM)
                              to trust instead of the system's, by default under the
                              key ca.crt.
                            properties:
                              key:
                                description: Key in the Secret. Default ca.crt.
                                maxLength: 253
                                pattern: ^[-._a-zA-Z0-9]+$
                                type: string
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          credentialsSecretRef:
                            description: 'CredentialsSecretRef names a Secret with
                              AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and also
                              AWS_SESSION_TOKEN if the credentials are temporary.
                              Unset means the identity that the cloud gives to the
                              Pod: the web identity of serviceAccountName, or the
                              identity of the node.'
                            properties:
                              name:
                                default: ""
                                description: 'Name of the referent. This field is
                                  effectively required, but due to backwards compatibility
                                  is allowed to be empty. Instances of this type with
                                  an empty value here are almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names'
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
                                the name of the bucket belongs in bucket, and a path
                                in key'
                              optionalOldSelf: true
                              rule: (self.matches('^https?://[^/?#@]+/?$')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          forcePathStyle:
                            description: ForcePathStyle puts the name of the bucket
                              into the path of the URL instead of the host name. Most
                              stores other than Amazon's need it.
                            type: boolean
                          key:
                            description: Key is a prefix for new snapshots, for example
                              prod/demo. For a restore, it is the exact key of the
                              snapshot.
                            maxLength: 800
                            type: string
                            x-kubernetes-validations:
                            - message: key must not start with /
                              optionalOldSelf: true
                              rule: (!self.startsWith('/')) || oldSelf.hasValue()
                                && self == oldSelf.value()
                          region:
                            description: Region of the bucket. Unset means that the
                              store is queried for it.
                            maxLength: 63
                            pattern: ^[A-Za-z0-9._-]*$
                            type: string
                          serverSideEncryption:
                            description: ServerSideEncryption is requested for each
                              upload. Unset means the default of the bucket.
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
                                description: KMSKeyID is the ID or ARN of the key.
                                  Unset means the store's default.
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
                            description: 'ServiceAccountName is the ServiceAccount
                              of the Pods that access the store. Only its identity
                              in the cloud is used. Default: that of the cluster.'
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
                      rule: (!has(self.requireEncryption) || !self.requireEncryption
                        || has(self.encryptionSecretRef)) || oldSelf.hasValue() &&
                        self == oldSelf.value()
                  standby:
                    description: Standby is true if the member follows the archive
                      until the cluster is promoted.
                    type: boolean
                  until:
                    description: Until is the point to restore if source has an archive.
                    properties:
                      revision:
                        description: Revision is the last revision to restore.
                        format: int64
                        minimum: 1
                        type: integer
                      time:
                        description: Time selects the last revision that the archiver
                          had seen at that time, for example 2026-12-27T09:41:07Z.
                        format: date-time
                        type: string
                      timeline:
                        description: Timeline is the etcd cluster ID to restore from;
                          each recovery or restore starts a new timeline. It is needed
                          only if several timelines match. "kubectl etcd archive"
                          lists them.
                        maxLength: 16
                        type: string
                        x-kubernetes-validations:
                        - message: timeline must be a cluster ID in hexadecimal, such
                            as 5e73a2b78ca5c273
                          optionalOldSelf: true
                          rule: (self.matches('^[0-9a-f]+$')) || oldSelf.hasValue()
                            && self == oldSelf.value()
                    type: object
                    x-kubernetes-validations:
                    - message: until needs at most one of time and revision
                      optionalOldSelf: true
                      rule: (!has(self.time) || !has(self.revision)) || oldSelf.hasValue()
                        && self == oldSelf.value()
                  upload:
                    description: Upload is the name of the file that the user uploads.
                    type: string
                type: object
              schedulerName:
                description: SchedulerName of the member's Pod.
                type: string
              serviceAccountName:
                description: ServiceAccountName of the member's Pod.
                type: string
              signedTokens:
                description: SignedTokens is set if the member issues JWTs.
                properties:
                  keySecretName:
                    description: KeySecretName is the name of the Secret with the
                      key.
                    type: string
                  keyVersion:
                    description: KeyVersion numbers the key. Raise it to replace the
                      key, which revokes all tokens. Default 0.
                    format: int32
                    minimum: 0
                    type: integer
                  lifetime:
                    description: Lifetime is how long a token is valid after it was
                      issued. Using the token does not extend it. Default 24h.
                    maxLength: 32
                    pattern: ^([0-9]+(s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: auth.signedTokens.lifetime must be between 10s and
                        87600h
                      optionalOldSelf: true
                      rule: (duration(self) >= duration('10s') && duration(self) <=
                        duration('87600h')) || oldSelf.hasValue() && self == oldSelf.value()
                required:
                - keySecretName
                type: object
              spare:
                description: Spare keeps the member a learner, until the cluster needs
                  a voter.
                type: boolean
              spreadWithNodeAffinity:
                description: SpreadWithNodeAffinity is true if a node affinity alone
                  does not disable the default spreading. It comes from the cluster's
                  status.
                type: boolean
              start:
                description: Start counts how often the member got settings that need
                  a new Pod. A Pod with a lower number is outdated, and is replaced.
                format: int64
                type: integer
                x-kubernetes-validations:
                - message: start can only increase
                  rule: self >= oldSelf
              storage:
                description: Storage of the member.
                properties:
                  maxSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: MaxSize lets volumes grow automatically up to this
                      size, if their StorageClass allows expansion. Unset turns that
                      off.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  medium:
                    description: Medium is "" for a PersistentVolumeClaim, or Memory
                      for a tmpfs.
                    type: string
                    x-kubernetes-validations:
                    - message: storage.medium must be "" (a PersistentVolumeClaim)
                        or "Memory" (tmpfs)
                      optionalOldSelf: true
                      rule: (self.size() == 0 || self == 'Memory') || oldSelf.hasValue()
                        && self == oldSelf.value()
                  persistentVolumeClaimRetentionPolicy:
                    description: PersistentVolumeClaimRetentionPolicy defines whether
                      volumes are deleted or retained when the cluster is deleted
                      or scaled down. A change takes effect immediately, also for
                      existing volumes.
                    properties:
                      whenDeleted:
                        description: 'WhenDeleted applies to the volumes that exist
                          when the EtcdCluster is deleted. Default: Retain. Their
                          PersistentVolumeClaims and the operator''s CAs then have
                          no owner reference, so they stay.'
                        enum:
                        - Delete
                        - Retain
                        type: string
                      whenScaled:
                        default: Delete
                        description: |-
                          WhenScaled applies to the volumes of members that are removed because replicas was reduced.

                          With Retain, they are set aside with the label etcd-operator.cozystack.io/set-aside=ScaledDown and are never used again. They stay even if this policy is changed back. The policy whenDeleted applies to them too.
                        enum:
                        - Delete
                        - Retain
                        type: string
                    type: object
                  replacedVolumeTTLSeconds:
                    default: 86400
                    description: |-
                      ReplacedVolumeTTLSeconds is how long the volume of a lost member is kept after the member was replaced.

                      Such a volume is set aside with the label etcd-operator.cozystack.io/set-aside, and is never used again. It is not deleted before the cluster has all its members again; with 0, it is deleted at that point. A change takes effect immediately, also for volumes that are already set aside.
                    format: int64
                    minimum: 0
                    type: integer
                  size:
                    anyOf:
                    - type: integer
                    - type: string
                    default: 1Gi
                    description: |-
                      Size is the size of each member's volume; with medium Memory, the limit of the tmpfs. Default 1Gi.

                      It can be increased: volumes are expanded in place if their StorageClass allows it, otherwise their members are replaced one by one. It can be reduced again, but not below status.volumeSize, the largest volume.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  storageClassName:
                    description: StorageClassName is the StorageClass of the PersistentVolumeClaims.
                      Unset means the default class.
                    type: string
                  volumeAttributesClassName:
                    description: VolumeAttributesClassName is set on each bound PersistentVolumeClaim.
                      Unset leaves them unchanged.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: must be the name of a VolumeAttributesClass
                      optionalOldSelf: true
                      rule: (self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')) ||
                        oldSelf.hasValue() && self == oldSelf.value()
                type: object
                x-kubernetes-validations:
                - message: storage.size must be greater than zero, for example 1Gi;
                    units such as Mi and Gi have no B
                  optionalOldSelf: true
                  rule: (isQuantity(string(self.size)) && quantity(string(self.size)).isGreaterThan(quantity('0')))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: storage.maxSize must not be less than storage.size; units
                    such as Mi and Gi have no B
                  optionalOldSelf: true
                  rule: (!has(self.maxSize) || !isQuantity(string(self.size)) || isQuantity(string(self.maxSize))
                    && !quantity(string(self.maxSize)).isLessThan(quantity(string(self.size))))
                    || oldSelf.hasValue() && self == oldSelf.value()
                - message: 'storage.maxSize needs volumes: in-memory storage cannot
                    grow'
                  optionalOldSelf: true
                  rule: (!has(self.maxSize) || !has(self.medium) || self.medium !=
                    'Memory') || oldSelf.hasValue() && self == oldSelf.value()
              subdirectory:
                description: Subdirectory holds all files of this member, if a recovery
                  reused the volume of an earlier member.
                maxLength: 63
                pattern: ^member-[0-9]+$
                type: string
                x-kubernetes-validations:
                - message: 'subdirectory is immutable: the data stays where it is'
                  rule: self == oldSelf
              tls:
                description: TLS defines which certificates and trusted CAs the member
                  mounts.
                properties:
                  clientMTLS:
                    description: ClientMTLS is true if clients need a certificate.
                    type: boolean
                  clientPlaintext:
                    description: ClientPlaintext also lets clients connect without
                      TLS.
                    type: boolean
                  clientServerSecretRef:
                    description: ClientServerSecretRef names the Secret with the server
                      certificate for clients. Unset means that clients connect without
                      TLS.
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
                  clientTrustRef:
                    description: 'ClientTrustRef names the ConfigMap with the trusted
                      CAs of clients. It is never changed: a different set of CAs
                      gets a new ConfigMap.'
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
                  peerAutoTLS:
                    description: PeerAutoTLS lets etcd create the certificate for
                      other members by itself. It does not prove the identity of the
                      member. It is set only if the cluster was inherited that way
                      from operator 0.5 or through etcd-migrate, and only until spec.tls.peer
                      is set.
                    type: boolean
                  peerSecretRef:
                    description: PeerSecretRef names the Secret with the certificate
                      for other members. Unset means that the member uses no TLS with
                      other members. The scheme of peerURL defines whether the member
                      accepts connections with this certificate.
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
                  peerTrustRef:
                    description: 'PeerTrustRef names the ConfigMap with the trusted
                      CAs of other members. It is never changed: a different set of
                      CAs gets a new ConfigMap.'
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
                type: object
              tolerations:
                description: Tolerations of the member's Pod.
                items:
                  description: The pod this Toleration is attached to tolerates any
                    taint that matches the triple <key,value,effect> using the matching
                    operator <operator>.
                  properties:
                    effect:
                      description: Effect indicates the taint effect to match. Empty
                        means match all taint effects. When specified, allowed values
                        are NoSchedule, PreferNoSchedule and NoExecute.
                      type: string
                    key:
                      description: Key is the taint key that the toleration applies
                        to. Empty means match all taint keys. If the key is empty,
                        operator must be Exists; this combination means to match all
                        values and all keys.
                      type: string
                    operator:
                      description: Operator represents a key's relationship to the
                        value. Valid operators are Exists, Equal, Lt, and Gt. Defaults
                        to Equal. Exists is equivalent to wildcard for value, so that
                        a pod can tolerate all taints of a particular category. Lt
                        and Gt perform numeric comparisons (requires feature gate
                        TaintTolerationComparisonOperators).
                      type: string
                    tolerationSeconds:
                      description: TolerationSeconds represents the period of time
                        the toleration (which must be of effect NoExecute, otherwise
                        this field is ignored) tolerates the taint. By default, it
                        is not set, which means tolerate the taint forever (do not
                        evict). Zero and negative values will be treated as 0 (evict
                        immediately) by the system.
                      format: int64
                      type: integer
                    value:
                      description: Value is the taint value the toleration matches
                        to. If the operator is Exists, the value should be empty,
                        otherwise just a regular string.
                      type: string
                  type: object
                type: array
              topologySpreadConstraints:
                description: TopologySpreadConstraints of the member's Pod.
                items:
                  description: TopologySpreadConstraint specifies how to spread matching
                    pods among the given topology.
                  properties:
                    labelSelector:
                      description: LabelSelector is used to find matching pods. Pods
                        that match this label selector are counted to determine the
                        number of pods in their corresponding topology domain.
                      properties:
                        matchExpressions:
                          description: matchExpressions is a list of label selector
                            requirements. The requirements are ANDed.
                          items:
                            description: A label selector requirement is a selector
                              that contains values, a key, and an operator that relates
                              the key and values.
                            properties:
                              key:
                                description: key is the label key that the selector
                                  applies to.
                                type: string
                              operator:
                                description: operator represents a key's relationship
                                  to a set of values. Valid operators are In, NotIn,
                                  Exists and DoesNotExist.
                                type: string
                              values:
                                description: values is an array of string values.
                                  If the operator is In or NotIn, the values array
                                  must be non-empty. If the operator is Exists or
                                  DoesNotExist, the values array must be empty. This
                                  array is replaced during a strategic merge patch.
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: matchLabels is a map of {key,value} pairs.
                            A single {key,value} in the matchLabels map is equivalent
                            to an element of matchExpressions, whose key field is
                            "key", the operator is "In", and the values array contains
                            only "value". The requirements are ANDed.
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    matchLabelKeys:
                      description: |-
                        MatchLabelKeys is a set of pod label keys to select the pods over which spreading will be calculated. The keys are used to lookup values from the incoming pod labels, those key-value labels are ANDed with labelSelector to select the group of existing pods over which spreading will be calculated for the incoming pod. The same key is forbidden to exist in both MatchLabelKeys and LabelSelector. MatchLabelKeys cannot be set when LabelSelector isn't set. Keys that don't exist in the incoming pod labels will be ignored. A null or empty list means only match against labelSelector.

                        This is a beta field and requires the MatchLabelKeysInPodTopologySpread feature gate to be enabled (enabled by default).
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    maxSkew:
                      description: |-
                        MaxSkew describes the degree to which pods may be unevenly distributed. When `whenUnsatisfiable=DoNotSchedule`, it is the maximum permitted difference between the number of matching pods in the target topology and the global minimum. The global minimum is the minimum number of matching pods in an eligible domain or zero if the number of eligible domains is less than MinDomains. For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same labelSelector spread as 2/2/1: In this case, the global minimum is 1. | zone1 | zone2 | zone3 | |  P P  |  P P  |   P   |
                        - if MaxSkew is 1, incoming pod can only be scheduled to zone3 to become 2/2/2; scheduling it onto zone1(zone2) would make the ActualSkew(3-1) on zone1(zone2) violate MaxSkew(1).
                        - if MaxSkew is 2, incoming pod can be scheduled onto any zone. When `whenUnsatisfiable=ScheduleAnyway`, it is used to give higher precedence to topologies that satisfy it. It's a required field. Default value is 1 and 0 is not allowed.
                      format: int32
                      type: integer
                    minDomains:
                      description: |-
                        MinDomains indicates a minimum number of eligible domains. When the number of eligible domains with matching topology keys is less than minDomains, Pod Topology Spread treats "global minimum" as 0, and then the calculation of Skew is performed. And when the number of eligible domains with matching topology keys equals or greater than minDomains, this value has no effect on scheduling. As a result, when the number of eligible domains is less than minDomains, scheduler won't schedule more than maxSkew Pods to those domains. If value is nil, the constraint behaves as if MinDomains is equal to 1. Valid values are integers greater than 0. When value is not nil, WhenUnsatisfiable must be DoNotSchedule.

                        For example, in a 3-zone cluster, MaxSkew is set to 2, MinDomains is set to 5 and pods with the same labelSelector spread as 2/2/2: | zone1 | zone2 | zone3 | |  P P  |  P P  |  P P  | The number of domains is less than 5(MinDomains), so "global minimum" is treated as 0. In this situation, new pod with the same labelSelector cannot be scheduled, because computed skew will be 3(3 - 0) if new Pod is scheduled to any of the three zones, it will violate MaxSkew.
                      format: int32
                      type: integer
                    nodeAffinityPolicy:
                      description: |-
                        NodeAffinityPolicy indicates how we will treat Pod's nodeAffinity/nodeSelector when calculating pod topology spread skew. Options are:
                        - Honor: only nodes matching nodeAffinity/nodeSelector are included in the calculations.
                        - Ignore: nodeAffinity/nodeSelector are ignored. All nodes are included in the calculations.

                        If this value is nil, the behavior is equivalent to the Honor policy.
                      type: string
                    nodeTaintsPolicy:
                      description: |-
                        NodeTaintsPolicy indicates how we will treat node taints when calculating pod topology spread skew. Options are:
                        - Honor: nodes without taints, along with tainted nodes for which the incoming pod has a toleration, are included.
                        - Ignore: node taints are ignored. All nodes are included.

                        If this value is nil, the behavior is equivalent to the Ignore policy.
                      type: string
                    topologyKey:
                      description: TopologyKey is the key of node labels. Nodes that
                        have a label with this key and identical values are considered
                        to be in the same topology. We consider each <key, value>
                        as a "bucket", and try to put balanced number of pods into
                        each bucket. We define a domain as a particular instance of
                        a topology. Also, we define an eligible domain as a domain
                        whose nodes meet the requirements of nodeAffinityPolicy and
                        nodeTaintsPolicy. e.g. If TopologyKey is "kubernetes.io/hostname",
                        each Node is a domain of that topology. And, if TopologyKey
                        is "topology.kubernetes.io/zone", each zone is a domain of
                        that topology. It's a required field.
                      type: string
                    whenUnsatisfiable:
                      description: |-
                        WhenUnsatisfiable indicates how to deal with a pod if it doesn't satisfy the spread constraint.
                        - DoNotSchedule (default) tells the scheduler not to schedule it.
                        - ScheduleAnyway tells the scheduler to schedule the pod in any location, but giving higher precedence to topologies that would help reduce the skew. A constraint is considered "Unsatisfiable" for an incoming pod if and only if every possible node assignment for that pod would violate "MaxSkew" on some topology. For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same labelSelector spread as 3/1/1: | zone1 | zone2 | zone3 | | P P P |   P   |   P   | If WhenUnsatisfiable is set to DoNotSchedule, incoming pod can only be scheduled to zone2(zone3) to become 3/2/1(3/1/2) as ActualSkew(2-1) on zone2(zone3) satisfies MaxSkew(1). In other words, the cluster can still be imbalanced, but scheduler won't make it *more* imbalanced. It's a required field.
                      type: string
                  required:
                  - maxSkew
                  - topologyKey
                  - whenUnsatisfiable
                  type: object
                type: array
              updateStrategy:
                description: UpdateStrategy defines whether the operator replaces
                  an outdated Pod, or (with OnDelete) waits until a user deletes it.
                properties:
                  patches:
                    description: Patches updates a cluster to the newest patch of
                      its minor version on a schedule. spec.version is then the oldest
                      allowed patch. EtcdMembers ignore it.
                    properties:
                      schedule:
                        description: Schedule has the same form as in an EtcdSnapshotSchedule,
                          for example "0 3 * * 2".
                        maxLength: 256
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: name the time zone in timeZone, not in schedule
                          optionalOldSelf: true
                          rule: (!self.contains('TZ=')) || oldSelf.hasValue() && self
                            == oldSelf.value()
                      timeZone:
                        description: 'TimeZone is a name of the IANA database. Default:
                          UTC.'
                        maxLength: 64
                        type: string
                    required:
                    - schedule
                    type: object
                  type:
                    default: RollingUpdate
                    description: |-
                      Type is RollingUpdate or OnDelete.

                      With RollingUpdate, the operator restarts one member at a time, the leader last. With OnDelete, members get new settings when you delete their Pods.

                      Some changes need new members instead of a restart: another storage class, for example, or any such change of an in-memory cluster. With OnDelete, these wait until you annotate each EtcdMember with etcd-operator.cozystack.io/replace. Changes of TLS are always rolled out by the operator.
                    enum:
                    - RollingUpdate
                    - OnDelete
                    type: string
                type: object
              version:
                description: Version of etcd.
                type: string
              volumeGrowth:
                description: VolumeGrowth is set if the volume grows beyond storage.size,
                  as storage.maxSize of the cluster allows.
                properties:
                  reached:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Reached is the last requested size that the volume
                      has got. The default quota and the default WAL size follow it.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  requested:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Requested is the size that the PersistentVolumeClaim
                      should request.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                required:
                - reached
                - requested
                type: object
              withoutClients:
                description: WithoutClients takes the member out of the client Service.
                  It keeps its vote.
                properties:
                  reason:
                    description: Reason is SlowDisk, SlowNetwork or Defragmentation.
                    minLength: 1
                    type: string
                  since:
                    description: Since is when the operator excluded the voter.
                    format: date-time
                    type: string
                required:
                - reason
                - since
                type: object
            required:
            - clusterName
            - clusterToken
            - peerURL
            - version
            type: object
            x-kubernetes-validations:
            - message: 'removal cannot be undone: etcd may have removed the member
                already'
              rule: '!has(oldSelf.removal) || has(self.removal)'
            - message: 'dataDirectory is immutable: the data stays where it is'
              rule: '!has(oldSelf.dataDirectory) || has(self.dataDirectory) && self.dataDirectory
                == oldSelf.dataDirectory'
            - message: 'claimName is immutable: the data stays where it is'
              rule: has(self.claimName) == has(oldSelf.claimName) && (!has(self.claimName)
                || self.claimName == oldSelf.claimName)
            - message: 'headlessService is immutable: other members know the member
                by its DNS name'
              rule: '!has(oldSelf.headlessService) || has(self.headlessService) &&
                self.headlessService == oldSelf.headlessService'
            - message: 'restore is immutable: a member is restored only once'
              rule: has(self.restore) == has(oldSelf.restore) && (!has(self.restore)
                || self.restore == oldSelf.restore || self.restore.?standby.orValue(false)
                && oldSelf.restore.?standby.orValue(false))
            - message: 'initialAuth is immutable: all initial members start with the
                same data'
              rule: '!has(self.initialAuth) || !has(oldSelf.initialAuth) || self.initialAuth
                == oldSelf.initialAuth || self.?restore.?standby.orValue(false)'
          status:
            default:
              observedGeneration: -1
            description: Status is the state of the member as the operator last saw
              it.
            properties:
              conditions:
                description: Conditions are Ready, Joined, VersionDrifted and PodPending.
                  VolumeExpanding and VolumeModifying are True while the volume lacks
                  the size or the VolumeAttributesClass of the spec.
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
              defragmentation:
                description: 'Defragmentation is the last defragmentation of the member
                  that an EtcdDefrag requested. Internal: the operator''s record,
                  not an API.'
                properties:
                  dbSizeAfter:
                    description: DBSizeAfter is the size of the database after the
                      defragmentation, in bytes.
                    format: int64
                    type: integer
                  dbSizeBefore:
                    description: DBSizeBefore is the size of the database before the
                      defragmentation, in bytes.
                    format: int64
                    type: integer
                  finishedAt:
                    description: FinishedAt is when the member responded again.
                    format: date-time
                    type: string
                  message:
                    description: Message explains the reason.
                    type: string
                  reason:
                    description: Reason is why the database was not defragmented,
                      in one word. It is empty if it was.
                    type: string
                  request:
                    description: Request is the name and the UID of the EtcdDefrag,
                      as "name/uid".
                    type: string
                  startedAt:
                    description: StartedAt is when etcd got the request. It is unset
                      until then.
                    format: date-time
                    type: string
                required:
                - dbSizeBefore
                - request
                type: object
              failure:
                description: Failure is the reason why the member cannot serve. It
                  is absent if there is no problem.
                properties:
                  emptyVolumeUID:
                    description: 'EmptyVolumeUID is the UID of the volume if the launcher
                      found no data on it at all. Internal: the operator''s record,
                      not an API.'
                    type: string
                  exitCode:
                    description: ExitCode of the etcd container, if it exited.
                    format: int32
                    type: integer
                  message:
                    description: Message describes the failure.
                    type: string
                  nodeOff:
                    description: 'NodeOff is true if the member''s data is only on
                      nodes that were deleted or are shut down. Internal: the operator''s
                      record, not an API.'
                    type: boolean
                  proven:
                    description: 'Proven is true if etcd itself has found that its
                      data cannot be used. The operator then does not wait for the
                      failure to repeat before it replaces the member. Internal: the
                      operator''s record, not an API.'
                    type: boolean
                  reason:
                    description: Reason is the kind of failure in one word, for example
                      DataLost.
                    type: string
                  restartCount:
                    description: 'RestartCount of the etcd container when Times was
                      last updated. Internal: the operator''s record, not an API.'
                    format: int32
                    type: integer
                  since:
                    description: Since is when this failure was first seen. Grace
                      periods count from it.
                    format: date-time
                    type: string
                  times:
                    description: Times is how often in a row the etcd container has
                      exited for this reason. It is 0 if the failure is not a container
                      exit.
                    format: int32
                    type: integer
                required:
                - reason
                type: object
              grant:
                description: 'Grant is the single permission to start etcd on an empty
                  volume. It is recorded as used before the Pod with this permission
                  can start. Internal: the operator''s record, not an API.'
                properties:
                  podUID:
                    description: PodUID is the UID of the Pod that the grant was used
                      for.
                    type: string
                  state:
                    description: State is Open or Used.
                    type: string
                  volumeUID:
                    description: VolumeUID is the UID of the volume that the grant
                      is for; with medium Memory, the UID of the Pod.
                    type: string
                required:
                - state
                type: object
              incarnation:
                description: 'Incarnation binds the member ID to the volume that holds
                  the member''s Raft state. It is recorded once, before the member
                  can vote on writes of clients. Internal: the operator''s record,
                  not an API.'
                properties:
                  memberID:
                    description: MemberID is etcd's member ID in hexadecimal.
                    type: string
                  volumeUID:
                    description: VolumeUID is the UID of the PersistentVolumeClaim;
                      with medium Memory, the UID of the Pod.
                    type: string
                required:
                - memberID
                - volumeUID
                type: object
              isVoter:
                description: IsVoter is true once the member votes, and the operator
                  has recorded its member ID and its volume.
                type: boolean
              memberID:
                description: MemberID is etcd's member ID in hexadecimal.
                type: string
              nodeName:
                description: NodeName is the node on which etcd has started in the
                  member's last Pod. The next Pod prefers it.
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              podName:
                description: PodName is the name of the member's Pod.
                type: string
              podUID:
                description: PodUID is the UID of the member's Pod.
                type: string
              pvcName:
                description: PVCName is the name of the member's PersistentVolumeClaim.
                type: string
              replicas:
                description: Replicas is 1 if the Pod exists.
                format: int32
                type: integer
              selector:
                description: Selector matches the Pod of the member.
                type: string
              version:
                description: Version of etcd that the Pod runs.
                type: string
              volumeUID:
                description: 'VolumeUID is the UID of the PersistentVolumeClaim; with
                  medium Memory, the UID of the Pod. Internal: the operator''s record,
                  not an API.'
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'initialCluster is immutable once it is set (for a member that
            joins: once it has started)'
          rule: '!has(oldSelf.spec.initialCluster) || oldSelf.spec.initialCluster.size()
            == 0 || has(self.spec.initialCluster) && (self.spec.initialCluster ==
            oldSelf.spec.initialCluster || self.spec.initialCluster.size() > 0 &&
            (!(has(self.spec.bootstrap) && self.spec.bootstrap) || self.spec.?restore.?standby.orValue(false))
            && !(has(oldSelf.status) && has(oldSelf.status.incarnation)))'
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
---
# Source: etcd-operator/templates/crds/etcdsnapshots.yaml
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
---
# Source: etcd-operator/templates/crds/etcdsnapshotschedules.yaml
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
---
# Source: etcd-operator/templates/rbac-manager.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-manager
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  - secrets
  verbs:
  - create
  - delete
  - get
  - list
  - update
  - watch
- apiGroups:
  - ""
  resources:
  - events
  - limitranges
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - persistentvolumeclaims
  - pods
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - ""
  resources:
  - persistentvolumes
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - pods/eviction
  verbs:
  - create
- apiGroups:
  - ""
  resources:
  - pods/resize
  verbs:
  - patch
- apiGroups:
  - ""
  resources:
  - services
  verbs:
  - create
  - get
  - list
  - update
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingadmissionpolicies
  - validatingadmissionpolicybindings
  verbs:
  - create
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - etcd-operator-definitions
  resources:
  - validatingadmissionpolicies
  - validatingadmissionpolicybindings
  verbs:
  - delete
  - patch
- apiGroups:
  - autoscaling.k8s.io
  resources:
  - verticalpodautoscalers
  verbs:
  - list
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - create
  - delete
  - get
  - list
  - watch
- apiGroups:
  - cert-manager.io
  resources:
  - certificates
  verbs:
  - create
  - delete
  - list
  - update
- apiGroups:
  - etcd-operator.cozystack.io
  resources:
  - etcdclusters
  - etcdsnapshotschedules
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - etcd-operator.cozystack.io
  resources:
  - etcdclusters/finalizers
  - etcddefragpolicies/finalizers
  - etcdmembers/finalizers
  verbs:
  - update
- apiGroups:
  - etcd-operator.cozystack.io
  resources:
  - etcdclusters/status
  - etcddefragpolicies/status
  - etcddefrags/status
  - etcdmembers/status
  - etcdsnapshots/status
  - etcdsnapshotschedules/status
  verbs:
  - get
  - patch
- apiGroups:
  - etcd-operator.cozystack.io
  resources:
  - etcddefragpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - etcd-operator.cozystack.io
  resources:
  - etcddefrags
  verbs:
  - create
  - delete
  - get
  - list
  - watch
- apiGroups:
  - etcd-operator.cozystack.io
  resources:
  - etcdmembers
  - etcdsnapshots
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  verbs:
  - create
  - delete
  - list
  - update
  - watch
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - create
  - get
  - list
  - update
  - watch
- apiGroups:
  - storage.k8s.io
  resources:
  - storageclasses
  verbs:
  - get
# The admission policies recognize the operator by this verb.
- apiGroups: [etcd-operator.cozystack.io]
  resources: [etcdmembers]
  verbs: [operate]
---
# Source: etcd-operator/templates/rbac-metrics.yaml
# The operator uses these rights to authenticate and authorize clients that read its metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-metrics-auth
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
# Source: etcd-operator/templates/rbac-metrics.yaml
# Bind this ClusterRole to the ServiceAccount that reads the metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-metrics-reader
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
rules:
  - nonResourceURLs: [/metrics]
    verbs: [get]
---
# Source: etcd-operator/templates/rbac-users.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-view
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters, etcdclusters/scale, etcdmembers, etcdsnapshots, etcdsnapshotschedules, etcddefrags, etcddefragpolicies]
    verbs: [get, list, watch]
---
# Source: etcd-operator/templates/rbac-users.yaml
# People only need to annotate EtcdMembers, to replace a member. The policy in protection.yaml rejects other changes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-edit
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters, etcdsnapshots, etcdsnapshotschedules, etcddefrags, etcddefragpolicies]
    verbs: [create, delete, deletecollection, patch, update]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters/scale]
    verbs: [patch, update]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdmembers]
    verbs: [patch]
---
# Source: etcd-operator/templates/rbac-manager.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcd-operator-manager
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: etcd-operator-manager
subjects:
  - kind: ServiceAccount
    name: etcd-operator
    namespace: etcd-operator-system
---
# Source: etcd-operator/templates/rbac-metrics.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcd-operator-metrics-auth
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: etcd-operator-metrics-auth
subjects:
  - kind: ServiceAccount
    name: etcd-operator
    namespace: etcd-operator-system
---
# Source: etcd-operator/templates/rbac-leader-election.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-operator-leader-election
  namespace: etcd-operator-system
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # The Lease of another shard shows whether it has stopped.
    verbs: [create, get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # The leader also holds the Lease of version 0.5, so that the two versions never work at the same time.
    resourceNames: [etcd-operator.cozystack.io, aa20b3a9.etcd-operator.cozystack.io]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, patch]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
# Source: etcd-operator/templates/rbac-leader-election.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcd-operator-leader-election
  namespace: etcd-operator-system
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcd-operator-leader-election
subjects:
  - kind: ServiceAccount
    name: etcd-operator
    namespace: etcd-operator-system
---
# Source: etcd-operator/templates/metrics.yaml
apiVersion: v1
kind: Service
metadata:
  name: etcd-operator-metrics
  namespace: etcd-operator-system
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
    control-plane: controller-manager
spec:
  selector:
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/instance: etcd-operator
    # Only the leader has the metrics of clusters.
    etcd-operator.cozystack.io/leads: "true"
  ports:
    - name: metrics
      port: 8443
      targetPort: metrics
---
# Source: etcd-operator/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcd-operator
  namespace: etcd-operator-system
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
    control-plane: controller-manager
  annotations:
    etcd-operator.cozystack.io/creates-namespace: "true"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-operator
      app.kubernetes.io/instance: etcd-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: etcd-operator
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: etcd-operator
        app.kubernetes.io/version: dev
        control-plane: controller-manager
      annotations:
        kubectl.kubernetes.io/default-container: manager
    spec:
      serviceAccountName: etcd-operator
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: manager
          image: localhost/etcd-operator:dev
          imagePullPolicy: IfNotPresent
          # Version 0.5 accepts the first four flags too, so it still uses leader election if its image is left in place.
          args:
            - --leader-elect=true
            - --health-probe-bind-address=:8081
            - --metrics-bind-address=:8443
            - --zap-log-level=info
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # Empty means the image of this container.
            - name: OPERATOR_IMAGE
              value: ""
            - name: PROTECT_DEFINITIONS
              value: "true"
            - name: POD_LABEL_0
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['app.kubernetes.io/instance']"}}
            - name: POD_LABEL_1
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['app.kubernetes.io/name']"}}
            - name: OPERATOR_PODS
              value: "$(POD_NAMESPACE):app.kubernetes.io/instance=$(POD_LABEL_0),app.kubernetes.io/name=$(POD_LABEL_1)"
            - name: GOGC
              value: "50"
            - name: GOMEMLIMIT
              value: "1800MiB"
          ports:
            - name: health
              containerPort: 8081
            - name: metrics
              containerPort: 8443
          # The operator answers probes only after its first requests to the API server, and late on a busy node. A restart helps in
          # neither case.
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 100m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd-operator
              app.kubernetes.io/instance: etcd-operator
---
# Source: etcd-operator/templates/lease-priority.yaml
# Without this, renewals of the Leases wait in the same queues of the API server as the requests of all other workloads.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: etcd-operator-leader-election
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  priorityLevelConfiguration:
    name: leader-election
  matchingPrecedence: 250
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: etcd-operator
            namespace: etcd-operator-system
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, update]
          namespaces: ["*"]
---
# Source: etcd-operator/templates/protection-dependents.yaml
# A cluster with spec.deletionProtection keeps its namespace, backups and credentials. kubectl ignores the annotations that stop GitOps tools.
# The API server evaluates this policy once for each EtcdCluster in the namespace of the object, which it passes as params.
# For the deletion of a namespace, it takes the EtcdClusters in that namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-protection-dependents
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  # With Fail, nobody could delete any Secret or PVC while the CRD is missing.
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdCluster
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ["*"]
        resources: [etcdsnapshots, etcdsnapshotschedules]
        operations: [DELETE]
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [secrets, persistentvolumeclaims, namespaces]
        operations: [DELETE]
  matchConditions:
    - name: cluster-is-protected
      expression: params.spec.?deletionProtection.orValue(false) && !has(params.metadata.deletionTimestamp)
    - name: is-not-allowed-on-the-object
      expression: >-
        request.resource.resource == "namespaces" ||
        oldObject.metadata.?annotations[?"etcd-operator.cozystack.io/allow-deletion"].orValue("") != "true"
    # The garbage collector is not exempt: a Secret has to outlive a pruned owner, such as a SealedSecret.
    - name: is-not-by-a-controller
      expression: >-
        !(request.userInfo.username in [
        "system:serviceaccount:kube-system:namespace-controller",
        "system:kube-controller-manager"]) &&
        !(request.userInfo.username == "system:serviceaccount:etcd-operator-system:etcd-operator" ||
        request.userInfo.username.startsWith("system:serviceaccount:etcd-operator-system:etcd-operator-shard-") ||
        authorizer.group("etcd-operator.cozystack.io").resource("etcdmembers").check("operate").allowed() &&
        !authorizer.group("etcd-operator.cozystack.io").resource("etcdmembers").check("anything").allowed())
  variables:
    - name: kind
      expression: request.resource.resource
    - name: name
      expression: request.resource.resource + "/" + string(oldObject.metadata.name)
    - name: isListed
      expression: variables.name in params.?status.?protectedObjects.orValue([])
    - name: isBackup
      expression: >-
        (variables.kind == "etcdsnapshotschedules" ||
        variables.kind == "etcdsnapshots" && dyn(oldObject).?status.?phase.orValue("") == "Complete") &&
        dyn(oldObject).spec.clusterRef.name == params.metadata.name
    - name: isClientCertificate
      expression: >-
        variables.kind == "secrets" &&
        oldObject.metadata.?labels[?"etcd-operator.cozystack.io/client-certificate-of"].orValue("") == params.metadata.name
    # The operator removes the owners from the volumes that are worth keeping.
    - name: isRetainedVolume
      expression: >-
        variables.kind == "persistentvolumeclaims" && !has(oldObject.metadata.ownerReferences) &&
        oldObject.metadata.?labels[?"etcd-operator.cozystack.io/set-aside"].hasValue() &&
        oldObject.metadata.?labels[?"etcd-operator.cozystack.io/cluster-uid"].orValue("") == dyn(params.metadata).uid
  validations:
    - expression: variables.kind != "namespaces"
      reason: Forbidden
      messageExpression: >-
        "EtcdCluster " + params.metadata.name + " has spec.deletionProtection, and its data would be deleted with the namespace." +
        " If the data is no longer needed, set the field to false first."
    - expression: "!(variables.isListed || variables.isBackup || variables.isClientCertificate || variables.isRetainedVolume)"
      reason: Forbidden
      messageExpression: >-
        "EtcdCluster " + params.metadata.name + " has spec.deletionProtection, which covers its backups and credentials." +
        " To delete this object anyway, first run: kubectl annotate -n " + request.namespace + " " + variables.name +
        " etcd-operator.cozystack.io/allow-deletion=true"
---
# Source: etcd-operator/templates/protection-join.yaml
# "etcd-migrate join" labels the Services and the StatefulSet of the old etcd. These policies keep a tool from taking them back, as
# "helm upgrade --take-ownership" and Flux would. They apply in all namespaces, because a join can come from any.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-old-etcd
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions: [{key: etcd-operator.cozystack.io/joined-into, operator: Exists}]
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [services], operations: [UPDATE, DELETE]}
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [UPDATE, DELETE]}
  matchConditions:
    - name: was-labelled
      expression: oldObject.metadata.?labels[?"etcd-operator.cozystack.io/joined-into"].hasValue()
    - name: is-not-by-the-join
      expression: request.?options.?fieldManager.orValue("") != "etcd-migrate"
    - name: is-not-by-a-controller
      expression: >-
        !(request.userInfo.username in [
        "system:serviceaccount:kube-system:generic-garbage-collector",
        "system:serviceaccount:kube-system:namespace-controller",
        "system:kube-controller-manager"])
  variables:
    - name: instead
      expression: >-
        " Turn the old etcd off in its chart or manifest. To make this change anyway, remove the label etcd-operator.cozystack.io/joined-into first."
  validations:
    - expression: >-
        request.resource.resource != "services" || request.operation == "UPDATE" &&
        object.spec.?selector == oldObject.spec.?selector && object.spec.?externalName == oldObject.spec.?externalName &&
        object.metadata.?annotations[?"meta.helm.sh/release-name"] == oldObject.metadata.?annotations[?"meta.helm.sh/release-name"]
      reason: Forbidden
      messageExpression: >-
        "etcd-migrate join has taken Service " + oldObject.metadata.name + " over, and this change could cut its clients off." +
        (request.operation == "DELETE" ? " If a failed upgrade has put it back into its release, repeat etcd-migrate join --finish." : "") +
        variables.instead
    - expression: request.resource.resource != "statefulsets" || request.operation != "DELETE" || oldObject.spec.replicas == 0
      reason: Forbidden
      messageExpression: >-
        "the members of StatefulSet " + oldObject.metadata.name + " still vote, so this could stop etcd. " +
        "Run etcd-migrate join with --finish first. To delete it anyway, scale it to 0."
    - expression: request.resource.resource != "statefulsets" || request.operation != "UPDATE" || object.spec.replicas <= oldObject.spec.replicas
      reason: Forbidden
      messageExpression: >-
        "etcd-migrate join retires the members of StatefulSet " + oldObject.metadata.name + ", and this change would start them again." +
        variables.instead
---
# Source: etcd-operator/templates/protection-join.yaml
# Helm records a revision and runs its hooks before it writes a Service. So this policy compares new objects with the labelled Services in
# their namespace. Without such a Service, or after an error, it admits everything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-old-release
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: Service}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE]}
      - {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE]}
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [CREATE]}
  validations:
    - expression: >-
        request.resource.resource != "secrets" || dyn(object).?type.orValue("") != "helm.sh/release.v1" ||
        object.metadata.?labels.?name.orValue("") != params.metadata.?annotations[?"etcd-operator.cozystack.io/locked-release"].orValue("/")
      reason: Forbidden
      messageExpression: >-
        "etcd-migrate join moves the etcd of this release to " + params.metadata.annotations["etcd-operator.cozystack.io/locked-for"] +
        ". Finish or undo that before you upgrade the release."
    # The pre-upgrade Job of the Bitnami chart has the names of the old Pods in a variable.
    - expression: >-
        request.resource.resource != "jobs" || !dyn(object).spec.template.spec.containers.exists(c,
        (c.?command.orValue([]) + c.?args.orValue([])).exists(word, word.contains("etcd/preupgrade.sh")) &&
        c.?env.orValue([]).exists(v, v.?value.orValue("").contains("." + params.metadata.name + "." + request.namespace + ".svc")))
      reason: Forbidden
      messageExpression: >-
        "this Job would remove the members that etcd-migrate join has added behind Service " + params.metadata.name +
        ". Turn the old etcd off in the values of its release."
    # After the move, the old headless Service selects this label.
    - expression: >-
        request.resource.resource != "statefulsets" || dyn(object).spec.?serviceName.orValue("") != params.metadata.name ||
        !dyn(params).spec.?selector[?"etcd-operator.cozystack.io/moved-to"].hasValue()
      reason: Forbidden
      messageExpression: >-
        "this StatefulSet would start the etcd again that etcd-migrate join has replaced. Turn the old etcd off in the values of its " +
        "release. To create it anyway, remove the label etcd-operator.cozystack.io/joined-into from Service " + params.metadata.name + "."
---
# Source: etcd-operator/templates/protection.yaml
# The operator removes a member from etcd before it deletes the member's data. This policy rejects deletions by hand, which skip that step,
# unless an annotation allows them. It also rejects the deletion of EtcdClusters with spec.deletionProtection, or in a join.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-protection
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ["*"]
        resources: [etcdmembers]
        operations: [DELETE, UPDATE]
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ["*"]
        resources: [etcdclusters]
        operations: [DELETE]
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumeclaims]
        operations: [DELETE]
  matchConditions:
    # If a request deletes a collection, the API server evaluates this policy once for each object.
    # Members of an earlier operator have no peerURL. This policy does not apply to them.
    - name: is-protected
      expression: >-
        request.resource.resource == "etcdclusters" ? oldObject.spec.?deletionProtection.orValue(false) || has(oldObject.spec.join) :
        request.resource.resource == "etcdmembers" ? has(oldObject.spec.peerURL) :
        has(oldObject.metadata.labels) && "etcd-operator.cozystack.io/member" in oldObject.metadata.labels
    - name: is-not-set-aside
      expression: >-
        request.operation == "UPDATE" || request.resource.resource == "etcdclusters" || !(has(oldObject.metadata.labels) &&
        "etcd-operator.cozystack.io/set-aside" in oldObject.metadata.labels)
    - name: is-not-allowed-on-the-object
      expression: >-
        request.operation == "UPDATE" || request.resource.resource == "etcdclusters" || !(has(oldObject.metadata.annotations) &&
        oldObject.metadata.annotations[?"etcd-operator.cozystack.io/allow-deletion"].orValue("") == "true")
    # Kubernetes controllers act as system:kube-controller-manager in clusters where they have no ServiceAccounts of their own.
    # A protected EtcdCluster outlives its owner. Once the deletion of its namespace has begun, Kubernetes deletes the volumes in any case.
    - name: is-not-by-a-controller
      expression: >-
        request.resource.resource == "etcdclusters" &&
        request.userInfo.username == "system:serviceaccount:kube-system:generic-garbage-collector" ||
        !(request.userInfo.username in [
        "system:serviceaccount:kube-system:generic-garbage-collector",
        "system:serviceaccount:kube-system:namespace-controller",
        "system:kube-controller-manager"]) &&
        !(request.userInfo.username == "system:serviceaccount:etcd-operator-system:etcd-operator" ||
        request.userInfo.username.startsWith("system:serviceaccount:etcd-operator-system:etcd-operator-shard-") ||
        authorizer.group("etcd-operator.cozystack.io").resource("etcdmembers").check("operate").allowed() &&
        !authorizer.group("etcd-operator.cozystack.io").resource("etcdmembers").check("anything").allowed())
  variables:
    - name: instead
      expression: >-
        "To reduce the number of members, scale the EtcdCluster. To replace this member, annotate the EtcdMember with" +
        " etcd-operator.cozystack.io/replace=true. To delete the whole cluster, delete the EtcdCluster." +
        " To delete this object anyway, annotate it with etcd-operator.cozystack.io/allow-deletion=true first."
  validations:
    # After the stage Learn, a learner may become a voter at any moment.
    - expression: >-
        request.resource.resource != "etcdclusters" || !has(oldObject.spec.join) || oldObject.?status.?join.?reached.orValue("") == "Own" ||
        oldObject.metadata.?annotations[?"etcd-operator.cozystack.io/allow-deletion"].orValue("") == "true" ||
        !oldObject.?status.?members.orValue([]).exists(m, m.role == "voter" || m.role == "learner" && oldObject.spec.join.stage != "Learn")
      reason: Forbidden
      messageExpression: >-
        "the members of EtcdCluster " + oldObject.metadata.name + " have joined a running etcd, which could lose its quorum without them." +
        " Run etcd-migrate join --undo, or set spec.join.stage to Leave and wait. To delete it anyway, annotate it with" +
        " etcd-operator.cozystack.io/allow-deletion=true first."
    - expression: request.resource.resource != "etcdclusters" || !oldObject.spec.?deletionProtection.orValue(false)
      reason: Forbidden
      messageExpression: >-
        "EtcdCluster " + oldObject.metadata.name + " has spec.deletionProtection. If a tool wants to replace it after a rejected change," +
        " undo that change: a new EtcdCluster does not have the data. If the data is no longer needed, set the field to false first."
    - expression: request.operation == "UPDATE" || request.resource.resource != "etcdmembers"
      reason: Forbidden
      messageExpression: >-
        "etcd would still count member " + oldObject.metadata.name + ", and the operator would recreate the EtcdMember from its" +
        " volume. Without a volume, its vote and its data would be lost. " + variables.instead
    # Retained volumes have no owner, so the policy cannot know whether their cluster still exists.
    - expression: request.resource.resource != "persistentvolumeclaims"
      reason: Forbidden
      messageExpression: >-
        (has(oldObject.metadata.ownerReferences) ? "" :
        "if this volume is from a deleted EtcdCluster " + oldObject.metadata.labels[?"etcd-operator.cozystack.io/cluster"].orValue("") +
        ", it has that cluster's retained data. Otherwise, ") +
        "etcd would still count member " + oldObject.metadata.labels["etcd-operator.cozystack.io/member"] + ", whose vote and data" +
        " would be lost with this volume. " + variables.instead
    # Users with the right to annotate an EtcdMember must not change its spec, which has the decisions of the operator.
    - expression: request.operation == "DELETE" || object.spec == oldObject.spec
      reason: Forbidden
      messageExpression: >-
        "the spec of member " + oldObject.metadata.name + " is managed by the operator. Change the EtcdCluster instead. To replace the" +
        " member, annotate the EtcdMember with etcd-operator.cozystack.io/replace=true."
---
# Source: etcd-operator/templates/protection-dependents.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-protection-dependents
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  policyName: etcd-operator-protection-dependents
  validationActions: [Deny]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
# Source: etcd-operator/templates/protection-join.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-old-etcd
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  policyName: etcd-operator-old-etcd
  validationActions: [Deny]
---
# Source: etcd-operator/templates/protection-join.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-old-release
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  policyName: etcd-operator-old-release
  validationActions: [Deny]
  paramRef:
    parameterNotFoundAction: Allow
    selector:
      matchExpressions: [{key: etcd-operator.cozystack.io/joined-into, operator: Exists}]
---
# Source: etcd-operator/templates/protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-protection
  labels:
    app.kubernetes.io/instance: etcd-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd-operator
    app.kubernetes.io/version: dev
spec:
  policyName: etcd-operator-protection
  validationActions: [Deny]
