{{- include "etcd-operator.values" . }}
{{- $name := printf "%s-manager" (include "etcd-operator.name" .) }}
{{- $rules := (.Files.Get "generated/manager-rules.yaml" | fromYaml).rules }}
{{- if not .Values.watchNamespaces }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
rules:
{{ toYaml $rules }}
# The admission policies recognize the operator by this verb.
- apiGroups: [etcd-operator.cozystack.io]
  resources: [etcdmembers]
  verbs: [operate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  {{- include "etcd-operator.subject" . | nindent 2 }}
{{- end }}
{{- /* A Role cannot grant rights on resources without a namespace. */ -}}
{{- $wide := list "nodes" "persistentvolumes" "storageclasses" "validatingadmissionpolicies" }}
{{- range $namespace := .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- include "etcd-operator.labels" $ | nindent 4 }}
rules:
  {{- range $rules }}
  {{- if not (has (first .resources) $wide) }}
  {{- list . | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- include "etcd-operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  {{- include "etcd-operator.subject" $ | nindent 2 }}
{{- end }}
