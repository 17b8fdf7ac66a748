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
