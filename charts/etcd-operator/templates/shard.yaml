{{- include "etcd-operator.values" . }}
{{- if and (.Values.shard).selector (not .Values.leaderElection) }}
{{- fail "shard.selector needs leaderElection: true, because its Lease shows the other shards that this one is running" }}
{{- end }}
{{- if include "etcd-operator.shard" . }}
{{- if not .Values.shard.selector }}
{{- fail "shard.name needs shard.selector" }}
{{- else if .Values.crds.enabled }}
{{- fail "shard.name needs crds.enabled=false: the release without a shard.name has the CustomResourceDefinitions" }}
{{- else if not (include "etcd-operator.serviceAccount" . | hasPrefix "etcd-operator-shard-") }}
{{- fail "with shard.name, serviceAccount.name must begin with etcd-operator-shard-, or the protection of members refuses this operator" }}
{{- end }}
{{- end }}
