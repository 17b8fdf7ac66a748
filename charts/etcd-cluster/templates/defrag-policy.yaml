{{- if (.Values.defragPolicy).enabled }}
{{- $cluster := include "etcd-cluster.name" . }}
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefragPolicy
metadata:
  name: {{ $cluster }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-cluster.labels" . | nindent 4 }}
spec:
  {{- .Values.defragPolicy.spec | default dict | merge (dict "clusterRef" (dict "name" $cluster)) | toYaml | nindent 2 }}
{{- end }}
