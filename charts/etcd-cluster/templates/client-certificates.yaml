{{- /* The operator fills these Secrets. They stay after a change from auto to another source: applications still use them. */}}
{{- $cluster := include "etcd-cluster.name" . }}
{{- range $name, $certificate := .Values.clientCertificates }}
{{- if kindIs "map" $certificate }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $cluster }}-client-{{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    etcd-operator.cozystack.io/client-certificate-of: {{ quote $cluster }}
    {{- include "etcd-cluster.labels" $ | nindent 4 }}
  annotations:
    etcd-operator.cozystack.io/common-name: {{ dig "commonName" $name $certificate | quote }}
    {{- with include "etcd-cluster.annotations" $ | fromYaml }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
