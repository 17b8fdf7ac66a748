{{- /* The groups of alerts. The chart etcd-cluster has a copy of this file, which "make generate" makes. */ -}}
{{- define "etcd-cluster.alerts" -}}
{{- $manual := trimSuffix "/" .Values.alerts.manual }}
{{- $cluster := "{{ $labels.namespace }}/{{ $labels.etcd_cluster }}" }}
{{- $member := "{{ $labels.namespace }}/{{ $labels.instance }}" }}
{{- $voter := "{{ $labels.namespace }}/{{ $labels.member }}" }}
{{- $cause := "{{ $labels.cause }}" }}
{{- $which := "{{ $labels.namespace }}/{{ $labels.schedule }}" }}
{{- $value := "{{ $value }}" }}
{{- $duration := "{{ $value | humanizeDuration }}" }}
{{- $percentage := "{{ $value | humanizePercentage }}" }}
- name: etcd-operator.clusters
  rules:
    # Only the leading operator Pod has these metrics, whether or not there are clusters. Each shard reports 0 for the others.
    - alert: EtcdOperatorAway
      expr: |-
        max by (namespace, shard) (etcd_operator_shard_leader{namespace={{ .Release.Namespace | quote }}}) == 0
          or absent(controller_runtime_max_concurrent_reconciles{namespace={{ .Release.Namespace | quote }}, controller="cluster"})
      for: 10m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/monitoring.md#alerts" $manual | quote }}
        summary: >-
          No etcd operator is running in namespace {{ .Release.Namespace }}{{ "{{ with $labels.shard }} for the shard {{ . }}{{ end }}" }}, or
          Prometheus cannot scrape its metrics
        description: >-
          Clusters keep running, but failed members are not replaced, certificates are not renewed and no snapshots are taken. Without
          the metrics of the operator, no other alert about clusters and snapshots can fire.
    - alert: EtcdClusterUnavailable
      expr: |-
        max by (namespace, etcd_cluster) (etcd_operator_cluster_available) == 0
          and max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="wanted"}) > 0
      for: {{ .Values.alerts.availableWithinMinutes }}m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/recovery.md#when-the-cluster-does-not-serve" $manual | quote }}
        summary: "The etcd cluster {{ $cluster }} does not serve reads and writes"
        description: >-
          The condition Available of the EtcdCluster has the reason. The operator does not recover a lost quorum by itself: kubectl etcd
          recover shows what is left, and changes nothing. Paused clusters do not cause this alert.
    - alert: EtcdMembersUnhealthy
      expr: |-
        max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="healthy"})
          < max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="wanted"})
      for: 30m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/healing.md" $manual | quote }}
        summary: "Only {{ $value }} members of {{ $cluster }} are healthy"
        description: >-
          Automatic replacement has been blocked for 30 minutes. The condition Ready of the
          EtcdCluster names the cause.
    - alert: EtcdMemberNotServing
      expr: max by (namespace, etcd_cluster, member, cause) (etcd_operator_member_not_serving) == 1
      for: 2m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/healing.md#slow-and-half-dead-members" $manual | quote }}
        summary: "Member {{ $voter }} is running, but fails client requests: {{ $cause }}"
        description: >-
          The other members serve. Look at the network and the disk of its node. The condition Ready of the EtcdCluster explains the
          cause, and says what the operator does next.
    - alert: EtcdMemberSlow
      expr: max by (namespace, etcd_cluster, member, cause) (etcd_operator_member_slow) == 1
      for: 10m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/healing.md#slow-and-half-dead-members" $manual | quote }}
        summary: "Member {{ $voter }} is slow: {{ $cause }}"
        description: >-
          The operator does not replace a slow member. The condition MembersSlow of the EtcdCluster names the worst one, and kubectl etcd
          doctor has the figures.
    - alert: EtcdSpareNotReady
      expr: max by (namespace, etcd_cluster) (etcd_operator_cluster_spare_ready) == 0
      for: 30m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/spare.md#when-the-spare-is-not-ready" $manual | quote }}
        summary: "{{ $cluster }} has had no ready spare for 30 minutes"
        description: "The replacement of a lost voter would take minutes. The condition SpareReady of the EtcdCluster names the cause."
    - alert: EtcdStandbyBehind
      expr: max by (namespace, etcd_cluster) (etcd_operator_standby_lag_seconds) >= 60
      for: 5m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/standby.md#watch-it" $manual | quote }}
        summary: "The standby {{ $cluster }} is {{ $duration }} behind"
        description: "A promotion could lose the writes of that time. The condition Ready of the EtcdCluster names the cause."
    - alert: EtcdStandbyUnfit
      expr: max by (namespace, etcd_cluster) (etcd_operator_standby_unfit) == 1
      for: 15m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/standby.md#keep-it-like-the-primary" $manual | quote }}
        summary: "The standby {{ $cluster }} would not serve after a promotion"
        description: "It differs from its primary. The condition Ready of the EtcdCluster names the required spec change."
    - alert: EtcdTwoPrimaries
      expr: max by (namespace, etcd_cluster) (etcd_operator_cluster_two_primaries) == 1
      for: 1m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/standby.md#two-primaries" $manual | quote }}
        summary: "Split brain: the former primary of {{ $cluster }} is still active"
        description: "Both clusters accept writes, so their data diverges. Route clients away from one, and pause it."
    - alert: EtcdDataDiverged
      expr: max by (namespace, etcd_cluster) (etcd_operator_consistency_check_result{verdict="Diverged"}) == 1
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/consistency.md" $manual | quote }}
        summary: "Members of {{ $cluster }} have different data"
        description: >-
          Reads return different results on different members. The operator replaces the members that differ from a majority. Without a
          majority, the conditions of the EtcdCluster say what to do.
    - alert: EtcdCertificateExpires
      expr: |-
        min by (namespace, etcd_cluster, plane, kind) (etcd_operator_certificate_expiration_timestamp_seconds) - time()
          < {{ mul .Values.alerts.certificateHoursLeft 3600 }}
      for: 1h
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/tls.md" $manual | quote }}
        summary: "A certificate of {{ $cluster }} was not renewed and expires soon, or has expired"
        description: >-
          The certificate's kind is {{ "{{ $labels.kind }}" }}, and its plane is {{ "{{ $labels.plane }}" }}. The
          condition TLSReady of the EtcdCluster has the reason.
- name: etcd-operator.rollouts
  rules:
    - alert: EtcdRolloutFailed
      expr: max by (namespace, etcd_cluster) (etcd_operator_cluster_rollout_failed) == 1
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/upgrading.md#when-a-rollout-fails" $manual | quote }}
        summary: "A member of {{ $cluster }} failed to start with the new configuration"
        description: >-
          All members were rolled back to the previous configuration, and the cluster is available. status.rollout.failed of the
          EtcdCluster has the member and the reason.
    - alert: EtcdRolloutStuck
      expr: |-
        max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="updated"})
          < max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="wanted"})
      for: {{ .Values.alerts.rolloutWithinMinutes }}m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/troubleshooting.md#2-see-what-the-operator-waits-for" $manual | quote }}
        summary: "Only {{ $value }} members of {{ $cluster }} run the desired configuration"
        description: >-
          This has lasted for at least {{ .Values.alerts.rolloutWithinMinutes }} minutes. The condition Ready of the EtcdCluster names
          the cause, and kubectl etcd explain shows the details.
- name: etcd-operator.snapshots
  rules:
    - alert: EtcdSnapshotsFailing
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_consecutive_failures) >= 2
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/backup.md#when-a-snapshot-fails" $manual | quote }}
        summary: "Snapshots of {{ $which }} have failed {{ $value }} times in a row"
        description: "The cluster itself is not affected. status.lastFailure of the EtcdSnapshotSchedule has the reason."
    - alert: EtcdSnapshotOverdue
      expr: |-
        time() - max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_success_due_timestamp_seconds)
          > {{ mul .Values.alerts.snapshotWithinHours 3600 }}
      for: 5m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/backup.md#when-a-snapshot-fails" $manual | quote }}
        summary: "A snapshot of {{ $which }} has been due for {{ $duration }}, and none is complete"
        description: >-
          This is more than alerts.snapshotWithinHours ({{ .Values.alerts.snapshotWithinHours }}). If the cluster lost its data now,
          all writes since the previous snapshot would be lost. The condition Ready of the EtcdSnapshotSchedule has the reason.
    - alert: EtcdSnapshotNotVerified
      expr: |-
        time() - max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_verified_due_timestamp_seconds)
          > {{ mul .Values.alerts.verifiedWithinHours 3600 }}
      for: 5m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/backup.md#verification" $manual | quote }}
        summary: "The last verified snapshot of {{ $which }} is too old: a newer one has been due for {{ $duration }}"
        description: >-
          This is more than alerts.verifiedWithinHours ({{ .Values.alerts.verifiedWithinHours }}). See the EtcdSnapshots: the
          condition Verified has the result of their verifications, and Drilling the progress of a running one.
    - alert: EtcdSnapshotKeyMissing
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_snapshots_without_key) > 0
      for: 5m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/stores.md#rotate-the-key" $manual | quote }}
        summary: "{{ $value }} snapshots of {{ $which }} cannot be restored, because their private key is missing"
        description: "Find the key while somebody still has it. The condition Ready of the EtcdSnapshotSchedule names it."
    - alert: EtcdArchiveBehind
      expr: |-
        max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_lag_seconds)
          > 60 + max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_period_seconds)
      for: 5m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/continuous-backup.md#when-archiving-fails" $manual | quote }}
        summary: "The archive of {{ $which }} is {{ $duration }} behind"
        description: "These writes would be lost with the volumes. The condition Archiving of the EtcdSnapshotSchedule has the reason."
    - alert: EtcdArchiveGap
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_snapshot_needed) == 1
      for: 10m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/continuous-backup.md#when-archiving-fails" $manual | quote }}
        summary: "The newest changes in the archive of {{ $which }} cannot be restored"
        description: "After a gap, and in a new timeline, the archive needs a snapshot. None has completed: see the newest EtcdSnapshot."
    - alert: EtcdArchiveProofFailed
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_proof_failed) == 1
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/continuous-backup.md#when-archiving-fails" $manual | quote }}
        summary: "Archive verification of {{ $which }} failed: replaying it does not reproduce the next snapshot"
        description: "Restores between the snapshots are unreliable. status.continuous.proof of the EtcdSnapshotSchedule has the details."
    - alert: EtcdArchivePrefixShared
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_prefix_shared) == 1
      for: 20m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/continuous-backup.md#when-archiving-fails" $manual | quote }}
        summary: "Another cluster writes to the archive of {{ $which }}"
        description: "Restores have to name a timeline. The condition Archiving of the EtcdSnapshotSchedule names the other cluster."
{{- if .Values.podMonitor.members }}
# These use metrics of etcd. The label etcd_cluster leaves out the etcd of the Kubernetes cluster.
- name: etcd
  rules:
    - alert: EtcdNoLeader
      expr: max by (namespace, etcd_cluster) (etcd_server_has_leader{etcd_cluster!=""}) == 0
      for: 1m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/recovery.md#when-the-cluster-does-not-serve" $manual | quote }}
        summary: "No member of {{ $cluster }} has had a leader for a minute, so it accepts no writes"
        description: "A majority of the members has to reach each other. kubectl etcd status shows which members run."
    - alert: EtcdLeaderChangesOften
      expr: max by (namespace, etcd_cluster) (increase(etcd_server_leader_changes_seen_total{etcd_cluster!=""}[15m])) >= 4
      for: 5m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/performance.md#if-etcd-is-slow" $manual | quote }}
        summary: "{{ $cluster }} has elected a new leader {{ $value }} times within 15 minutes"
        description: "Heartbeats are late. Check disk latency, node load and the network, or raise the election timeout."
    - alert: EtcdDiskSlow
      expr: |-
        histogram_quantile(0.99, sum by (namespace, etcd_cluster, instance, le)
          (rate(etcd_disk_wal_fsync_duration_seconds_bucket{etcd_cluster!=""}[5m]))) > 0.5
      for: 10m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/performance.md" $manual | quote }}
        summary: "The p99 WAL fsync latency of member {{ $member }} is {{ $duration }}"
        description: "This slows down all writes, and can cause leader elections."
    - alert: EtcdDatabaseSlow
      expr: |-
        histogram_quantile(0.99, sum by (namespace, etcd_cluster, instance, le)
          (rate(etcd_disk_backend_commit_duration_seconds_bucket{etcd_cluster!=""}[5m]))) > 0.25
      for: 10m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/performance.md" $manual | quote }}
        summary: "The p99 backend commit latency of member {{ $member }} is {{ $duration }}"
        description: "The disk is too slow, or shared with other workloads."
    - alert: EtcdDatabaseNearlyFull
      expr: |-
        max by (namespace, etcd_cluster, instance) (etcd_mvcc_db_total_size_in_bytes{etcd_cluster!=""})
          / max by (namespace, etcd_cluster, instance) (etcd_server_quota_backend_bytes{etcd_cluster!=""}) > 0.9
      for: 10m
      labels: {severity: critical}
      annotations:
        runbook_url: {{ printf "%s/tuning.md#quota-and-volume" $manual | quote }}
        summary: "The database of member {{ $member }} has reached {{ $percentage }} of its quota"
        description: "At 100 %, etcd rejects writes. Raise options.quotaBackendBytes of the EtcdCluster, or compact and defragment."
    # The minimum over 30 minutes ignores the history that accumulates between compactions.
    - alert: EtcdDatabaseFillingUp
      expr: |-
        (max by (namespace, etcd_cluster) (etcd_server_quota_backend_bytes{etcd_cluster!=""})
          - max by (namespace, etcd_cluster) (min_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{etcd_cluster!=""}[30m])))
          / max by (namespace, etcd_cluster)
            (deriv(min_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{etcd_cluster!=""}[30m])[6h:5m]) > 0) < 86400
        and max by (namespace, etcd_cluster) (min_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{etcd_cluster!=""}[30m])
          / etcd_server_quota_backend_bytes{etcd_cluster!=""}) > 0.75
      for: 15m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/tuning.md#quota-and-volume" $manual | quote }}
        summary: "The data of {{ $cluster }} fills its quota in {{ $duration }}"
        description: "Then etcd rejects writes. Raise options.quotaBackendBytes, delete keys, or compact more often."
    # At this rate, 150 MB of WAL accumulate between two purges. That is what a volume of 1Gi can spare.
    - alert: EtcdLogGrowsFast
      expr: max by (namespace, etcd_cluster) (rate(etcd_disk_wal_write_bytes_total{etcd_cluster!=""}[5m])) > 5000000
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/tuning.md#large-values" $manual | quote }}
        summary: "{{ $cluster }} writes more than 5 MB a second to its WAL"
        description: "etcd purges old WAL files only every 30 seconds. Check that storage.size can hold 30 seconds of writes."
    - alert: EtcdWritesLarge
      expr: |-
        max by (namespace, etcd_cluster) (rate(etcd_disk_wal_write_bytes_total{etcd_cluster!=""}[5m]))
          / max by (namespace, etcd_cluster) (deriv(etcd_server_proposals_committed_total{etcd_cluster!=""}[5m]) > 0.1) > 100000
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/tuning.md#large-values" $manual | quote }}
        summary: "The writes to {{ $cluster }} average more than 100 kB"
        description: >-
          By default, each member keeps the last 5000 in memory, which then takes 1 GB or more. Give members that memory, or lower
          options.snapshotCatchUpEntries.
    - alert: EtcdDatabaseFragmented
      expr: |-
        max by (namespace, etcd_cluster, instance) (etcd_mvcc_db_total_size_in_use_in_bytes{etcd_cluster!=""})
          / max by (namespace, etcd_cluster, instance) (etcd_mvcc_db_total_size_in_bytes{etcd_cluster!=""} > 104857600) < 0.5
      for: 1h
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/defragmentation.md" $manual | quote }}
        summary: "Member {{ $member }} uses only {{ $percentage }} of its database file"
        description: "The rest is free space, which counts towards the quota. An EtcdDefragPolicy reclaims it regularly."
    - alert: EtcdProposalsFailing
      expr: max by (namespace, etcd_cluster, instance) (rate(etcd_server_proposals_failed_total{etcd_cluster!=""}[15m])) > 0.1
      for: 15m
      labels: {severity: warning}
      annotations:
        runbook_url: {{ printf "%s/healing.md#slow-and-half-dead-members" $manual | quote }}
        summary: "Raft proposals of member {{ $member }} are failing"
        description: "{{ $value }} proposals fail per second. Clients get errors or timeouts."
{{- end }}
{{- end -}}
