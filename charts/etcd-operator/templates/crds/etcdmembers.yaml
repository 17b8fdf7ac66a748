{{- if .Values.crds.enabled }}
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
{{- end }}
