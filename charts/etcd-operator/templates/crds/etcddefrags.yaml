{{- if .Values.crds.enabled }}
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
{{- end }}
