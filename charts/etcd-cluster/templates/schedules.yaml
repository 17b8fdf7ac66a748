{{- $cluster := include "etcd-cluster.name" . }}
{{- range $name, $schedule := .Values.schedules }}
{{- if $schedule }}
{{- /* The API server would reject such a long name too, but only after Helm has changed the cluster. */}}
{{- if gt (len $cluster | add (len $name)) 46 }}
{{- fail (printf "schedules.%s: the name %s-%s is longer than 47 characters" $name $cluster $name) }}
{{- end }}
{{- if and (kindIs "map" $schedule.continuous) (or (not $schedule.destination) ($schedule.destination).pvc) }}
{{- fail (printf "schedules.%s: continuous needs a bucket as destination: s3, azure or gcs" $name) }}
{{- end }}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata:
  name: {{ $cluster }}-{{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "etcd-cluster.labels" $ | nindent 4 }}
  {{- with include "etcd-cluster.keep" $ | fromYaml }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- merge (dict "clusterRef" (dict "name" $cluster)) $schedule | toYaml | nindent 2 }}
{{- end }}
{{- end }}
