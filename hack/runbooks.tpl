{{- /* The layout of docs/reference/alerts.md. generate.sh renders it as a template of the operator's chart. */ -}}
{{- define "runbooks" -}}
<!-- Generated from charts/etcd-operator/templates/_alerts.tpl: make generate -->

# Alerts and runbooks

[Monitoring](../operations/monitoring.md) shows how to enable these alerts. An alert fires when its trigger has lasted for its delay.
The command under **Confirm** changes nothing. Take `NAMESPACE`, `CLUSTER` and `SCHEDULE` from the alert's labels `namespace`,
`etcd_cluster` and `schedule`. `kubectl etcd` is [the plugin](../operations/install.md#install-the-kubectl-plugin).
{{- range include "etcd-operator.alertsWithRunbooks" . | fromYamlArray }}
{{- if eq .name "etcd" }}

## etcd

These alerts need `podMonitor.members`.
{{- else }}

## {{ trimPrefix "etcd-operator." .name | title }}
{{- end }}
{{- if eq .name "etcd-operator.snapshots" }}

`EtcdSnapshotOverdue` and `EtcdSnapshotNotVerified` follow each schedule, whether hourly or monthly. They do not fire
while the schedule is suspended or its cluster is paused.
{{- end }}
{{- range .rules }}
{{- $incomplete := printf "the alert %s needs a runbook with when, impact, confirm and fix" .alert }}
{{- $runbook := required $incomplete .runbook }}

### {{ .alert }}

**Trigger** ({{ .labels.severity }}, {{ with .for }}after {{ . }}{{ else }}at once{{ end }}): {{ required $incomplete $runbook.when }}

**Impact:** {{ required $incomplete $runbook.impact }}

**Confirm:** `{{ required $incomplete $runbook.confirm }}`

**Fix:** {{ required $incomplete $runbook.fix }}
{{- with $runbook.warning }}

> **Warning:** {{ replace "\n" "\n> " . }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}
page: |
  {{- include "runbooks" . | nindent 2 }}
