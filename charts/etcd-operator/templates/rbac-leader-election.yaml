{{- include "etcd-operator.values" . }}
{{- /* An operator with watchNamespaces needs this Role to read its own Pod, even without leader election. */}}
{{- if or .Values.leaderElection .Values.watchNamespaces }}
{{- $name := printf "%s-leader-election" (include "etcd-operator.name" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get]
  {{- if .Values.leaderElection }}
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # The Lease of another shard shows whether it has stopped.
    verbs: [create, get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    {{- with include "etcd-operator.shard" . }}
    resourceNames: [{{ . }}.etcd-operator.cozystack.io]
    {{- else }}
    # The leader also holds the Lease of version 0.5, so that the two versions never work at the same time.
    resourceNames: [etcd-operator.cozystack.io, aa20b3a9.etcd-operator.cozystack.io]
    {{- end }}
    verbs: [get, update]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, patch]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  {{- include "etcd-operator.subject" . | nindent 2 }}
{{- end }}
