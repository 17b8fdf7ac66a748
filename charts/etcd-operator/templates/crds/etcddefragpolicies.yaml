{{- if .Values.crds.enabled }}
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
{{- end }}
