{{- if (.Values.alerts).enabled }}
{{- $cluster := include "etcd-cluster.name" . }}
{{- $labels := printf "namespace=%q, etcd_cluster=%q" .Release.Namespace $cluster }}
{{- $values := dict "alerts" .Values.alerts "podMonitor" (dict "members" .Values.alerts.members) }}
{{- $groups := list }}
{{- range include "etcd-cluster.alerts" (dict "Release" .Release "Values" $values) | fromYamlArray }}
{{- $rules := list }}
{{- range .rules }}
{{- /* The alerts are those of the operator's chart, limited to this cluster. EtcdOperatorAway is not about a cluster. */}}
{{- if ne .alert "EtcdOperatorAway" }}
{{- $only := printf "max by (namespace, etcd_cluster) (etcd_operator_cluster_members{%s})" $labels }}
{{- $rules = append $rules (set . "expr" (printf "(%s)\nand on (namespace, etcd_cluster) %s" .expr $only)) }}
{{- end }}
{{- end }}
{{- $groups = append $groups (set . "rules" $rules) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $cluster }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- merge dict (.Values.alerts.labels | default dict) (include "etcd-cluster.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
