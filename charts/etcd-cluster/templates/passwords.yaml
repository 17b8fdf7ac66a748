{{- $cluster := include "etcd-cluster.name" . }}
{{- with .Values.rootPassword }}
apiVersion: v1
kind: Secret
type: kubernetes.io/basic-auth
metadata:
  name: {{ $cluster }}-root
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "etcd-cluster.labels" $ | nindent 4 }}
  {{- with include "etcd-cluster.annotations" $ | fromYaml }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
stringData:
  username: root
  password: {{ quote . }}
{{- end }}
{{- range $name, $user := .Values.users }}
{{- if or ($user).password ($user).generatePassword }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "etcd-cluster.userSecret" (dict "cluster" $cluster "user" $name) }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "etcd-cluster.labels" $ | nindent 4 }}
  {{- $annotations := include "etcd-cluster.annotations" $ | fromYaml }}
  {{- if not $user.password }}
  {{- $_ := set $annotations "etcd-operator.cozystack.io/generate-password" "true" }}
  {{- end }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
stringData:
  username: {{ $name | quote }}
  {{- with $user.password }}
  password: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}
