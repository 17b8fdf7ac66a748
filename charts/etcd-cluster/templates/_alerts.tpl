{{- /* The groups of alerts. The chart etcd-cluster has a copy of this file, which "make generate" makes. */ -}}
{{- define "etcd-cluster.alerts" -}}
{{- $page := printf "%s/../reference/alerts.md" (trimSuffix "/" .Values.alerts.manual) | replace "/operations/../" "/" }}
{{- $groups := include "etcd-cluster.alertsWithRunbooks" . | fromYamlArray }}
{{- $unknown := .Values.alerts.disabled | default list }}
{{- range $groups }}
{{- $kept := list }}
{{- range .rules }}
{{- $unknown = without $unknown .alert }}
{{- if not (has .alert ($.Values.alerts.disabled | default list)) }}
{{- $kept = append $kept . }}
{{- end }}
{{- $_ := set . "labels" (merge .labels ($.Values.alerts.ruleLabels | default dict)) }}
{{- $_ = unset . "runbook" }}
{{- if $.Values.alerts.manual }}
{{- $_ = set .annotations "runbook_url" (printf "%s#%s" $page (lower .alert)) }}
{{- end }}
{{- end }}
{{- $_ := set . "rules" $kept }}
{{- end }}
{{- with $unknown }}
{{- fail (printf "alerts.disabled: these values create no alert named %s" (join ", " .)) }}
{{- end }}
{{- toYaml $groups }}
{{- end -}}

{{- /* "make generate" writes the runbooks to docs/reference/alerts.md. They are Markdown, with links relative to that page. */ -}}
{{- define "etcd-cluster.alertsWithRunbooks" -}}
{{- $cluster := "{{ $labels.namespace }}/{{ $labels.etcd_cluster }}" }}
{{- $member := "{{ $labels.namespace }}/{{ $labels.instance }}" }}
{{- $voter := "{{ $labels.namespace }}/{{ $labels.member }}" }}
{{- $cause := "{{ $labels.cause }}" }}
{{- $which := "{{ $labels.namespace }}/{{ $labels.schedule }}" }}
{{- $value := "{{ $value }}" }}
{{- $duration := "{{ $value | humanizeDuration }}" }}
{{- $percentage := "{{ $value | humanizePercentage }}" }}
{{- /* One outage pages once: the alerts that it causes leave it to EtcdClusterUnavailable, unless that is disabled. */}}
{{- $down := `max by (namespace, etcd_cluster) (etcd_operator_cluster_available) == 0` }}
{{- $down = printf `%s and max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="wanted"}) > 0` $down }}
{{- $unlessDown := printf "unless on (namespace, etcd_cluster) (%s)" $down }}
{{- if has "EtcdClusterUnavailable" (.Values.alerts.disabled | default list) }}{{ $unlessDown = "" }}{{ end }}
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
        summary: >-
          No etcd operator is running in namespace {{ .Release.Namespace }}{{ "{{ with $labels.shard }} for the shard {{ . }}{{ end }}" }},
          or Prometheus cannot scrape its metrics
        description: >-
          Clusters keep running, but failed members are not replaced, certificates are not renewed and no snapshots are taken. Without
          the metrics of the operator, no other alert about clusters and snapshots can fire.
      runbook:
        when: |-
          The operator, or one of its [shards](../operations/fleets.md#share-the-clusters-among-several-installations), has no leader,
          or Prometheus cannot scrape its metrics.
        impact: |-
          Clusters keep running. Without an operator, they get no repairs, certificate renewals or snapshots. Without its metrics, its
          other alerts cannot fire.
        confirm: kubectl get pods -n etcd-operator-system
        fix: If no Pod is ready, read their Events and logs. Otherwise [check the scrape target](../operations/monitoring.md#alerts).
        warning: Do not delete the CRDs to reinstall the operator. That deletes the clusters.
    - alert: EtcdClusterUnavailable
      expr: |-
        {{ $down }}
      for: {{ .Values.alerts.availableWithinMinutes }}m
      labels: {severity: critical}
      annotations:
        summary: "The etcd cluster {{ $cluster }} does not serve reads and writes"
        description: >-
          The condition Available of the EtcdCluster has the reason. The operator does not recover a lost quorum by itself: kubectl etcd
          recover shows what is left, and changes nothing. Paused clusters do not cause this alert.
      runbook:
        when: A cluster does not serve reads and writes. Paused clusters do not count. `alerts.availableWithinMinutes` sets the delay.
        impact: Clients get errors or timeouts.
        confirm: kubectl describe etcdcluster CLUSTER -n NAMESPACE
        fix: |-
          Read the condition `Available`. For `QuorumLost`,
          [repair the members or recover the cluster](../operations/recovery.md#when-the-cluster-does-not-serve). For `NoSpaceAlarm`,
          [raise the quota](../operations/tuning.md#when-the-database-is-full).
        warning: |-
          Delete no PVC and no EtcdMember. Set `memberReplacement.mode: Manual` before you bring back nodes or disks. A recovery can
          lose writes: read its preview first.
    - alert: EtcdMembersUnhealthy
      expr: |-
        max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="healthy"})
          < max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="wanted"})
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: "Only {{ $value }} members of {{ $cluster }} are healthy"
        description: >-
          Automatic replacement has been blocked for 30 minutes. The condition Ready of the
          EtcdCluster names the cause.
      runbook:
        when: Members are missing or unhealthy.
        impact: The cluster tolerates fewer failures, or none.
        confirm: kubectl etcd status CLUSTER -n NAMESPACE
        fix: |-
          The condition `Ready` says [what the operator waits for](../operations/healing.md#see-what-is-wrong). Remove that obstacle.
          Without a quorum, follow [EtcdClusterUnavailable](#etcdclusterunavailable) first.
        warning: Do not restart healthy members, and delete no PVC. Either can cost the quorum.
    - alert: EtcdMemberNotServing
      expr: max by (namespace, etcd_cluster, member, cause) (etcd_operator_member_not_serving) == 1
      for: 2m
      labels: {severity: warning}
      annotations:
        summary: "Member {{ $voter }} is running, but fails client requests: {{ $cause }}"
        description: >-
          The other members serve. Look at the network and the disk of its node. The condition Ready of the EtcdCluster explains the
          cause, and says what the operator does next.
      runbook:
        when: A voter runs without serving, while the others serve. The alert names the member and the cause.
        impact: Requests of its clients fail.
        confirm: kubectl etcd status CLUSTER -n NAMESPACE
        fix: |-
          Check its node's network and disk, and cordon the node until it is repaired. The condition `Ready` says
          [what the operator does next](../operations/healing.md#slow-and-half-dead-members).
    - alert: EtcdMemberSlow
      expr: max by (namespace, etcd_cluster, member, cause) (etcd_operator_member_slow) == 1
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: "Member {{ $voter }} is slow: {{ $cause }}"
        description: >-
          The operator does not replace a slow member. The condition MembersSlow of the EtcdCluster names the worst one, and kubectl etcd
          doctor has the figures.
      runbook:
        when: |-
          A voter has a [slow disk or network, or too little CPU](../operations/healing.md#slow-and-half-dead-members). The alert
          names the member and the cause.
        impact: Its clients wait. A slow leader or a slow majority delays all writes.
        confirm: kubectl etcd doctor CLUSTER -n NAMESPACE
        fix: |-
          For `CPULimit` or `Overloaded`, [add CPU](../operations/performance.md#too-little-cpu). Otherwise repair the node, or
          [replace the member](../operations/healing.md#replace-a-member). The operator never replaces a member for being slow.
    # Leaves out the checks that other alerts cover. The operator exports no risks of a paused cluster.
    # A joining cluster has no metric of members until it serves clients, which can take days.
    {{- $covered := .Values.podMonitor.members | empty | ternary "BackupOld|CertificateEnds" "BackupOld|CertificateEnds|LeaderChanges" }}
    - alert: EtcdClusterAtRisk
      expr: |-
        max by (namespace, etcd_cluster, check) (etcd_operator_cluster_risk{check!~"{{ $covered }}"}) == 1
          and ignoring (check) max by (namespace, etcd_cluster) (etcd_operator_cluster_members)
          unless max by (namespace, etcd_cluster, check) (label_replace(etcd_operator_member_slow, "check", "$1", "cause", "(.+)"))
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: "The etcd cluster {{ $cluster }} is at risk: {{ "{{ $labels.check }}" }}"
        description: "The condition AtRisk has had this warning for an hour. kubectl etcd doctor explains it, and says what to do."
      runbook:
        when: |-
          The condition `AtRisk` has a warning, such as `NoBackup`. Each check fires separately, with the label `check`. Paused
          clusters and [warnings that another alert covers](../operations/monitoring.md#accept-a-risk) do not count.
        impact: The cluster risks an outage, data loss or unauthorized access.
        confirm: kubectl etcd doctor CLUSTER -n NAMESPACE
        fix: Follow the advice for that [check](checks.md), or [accept the risk](../operations/monitoring.md#accept-a-risk).
    - alert: EtcdSpareNotReady
      expr: max by (namespace, etcd_cluster) (etcd_operator_cluster_spare_ready) == 0
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: "{{ $cluster }} has had no ready spare for 30 minutes"
        description: "The replacement of a lost voter would take minutes. The condition SpareReady of the EtcdCluster names the cause."
      runbook:
        when: A cluster with `memberReplacement.spare` has no ready spare.
        impact: Replacing a lost voter takes minutes instead of seconds.
        confirm: kubectl describe etcdcluster CLUSTER -n NAMESPACE
        fix: |-
          Remove [the cause](../operations/spare.md#when-the-spare-is-not-ready) that the condition `SpareReady` names. A spare needs
          a node without a voter.
    - alert: EtcdStandbyBehind
      expr: max by (namespace, etcd_cluster) (etcd_operator_standby_lag_seconds) >= 60
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "The standby {{ $cluster }} is {{ $duration }} behind"
        description: "A promotion could lose the writes of that time. The condition Ready of the EtcdCluster names the cause."
      runbook:
        when: A [standby](../operations/standby.md#watch-it) is a minute or more behind.
        impact: A failover would lose the writes that the standby lacks.
        confirm: kubectl etcd status CLUSTER -n NAMESPACE
        fix: |-
          Remove the cause that its condition `Ready` names. Check its access to the bucket, and the condition `Archiving` of the
          primary's schedule.
        warning: Do not promote the standby to resolve this alert. A promotion is final, and does not fence the primary.
    - alert: EtcdStandbyUnfit
      expr: max by (namespace, etcd_cluster) (etcd_operator_standby_unfit) == 1
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "The standby {{ $cluster }} would not serve after a promotion"
        description: "It differs from its primary, or may lack writes. The condition Ready of the EtcdCluster names the required change."
      runbook:
        when: |-
          A standby [differs from its primary](../operations/standby.md#keep-it-like-the-primary), and is not ready for a failover.
          Or `standby` was removed from its manifest, and the [promotion](../operations/standby.md#promote-from-git) is blocked.
        impact: It would not serve after a promotion, or would lose writes.
        confirm: kubectl etcd status CLUSTER -n NAMESPACE
        fix: Make the change that its condition `Ready` names. A standby never copies changes of the primary's spec.
    - alert: EtcdTwoPrimaries
      expr: max by (namespace, etcd_cluster) (etcd_operator_cluster_two_primaries) == 1
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: "Split brain: the former primary of {{ $cluster }} is still active"
        description: "Both clusters accept writes, so their data diverges. Route clients away from one, and pause it."
      runbook:
        when: |-
          The former primary of a promoted cluster runs too: a split brain.
        impact: Both clusters accept writes, and nothing merges them.
        confirm: kubectl describe etcdcluster CLUSTER -n NAMESPACE
        fix: |-
          The condition `TwoPrimaries` has the details. Keep clients away from one cluster, take a snapshot of it, and
          [pause it](../operations/standby.md#two-primaries). In a [drill](../operations/standby.md#a-drill), this alert is expected.
        warning: Do not delete either cluster or its PVCs. Each may have writes that the other lacks.
    - alert: EtcdDataDiverged
      expr: max by (namespace, etcd_cluster) (etcd_operator_consistency_check_result{verdict="Diverged"}) == 1
      labels: {severity: critical}
      annotations:
        summary: "Members of {{ $cluster }} have different data"
        description: >-
          Reads return different results on different members. The operator replaces the members that differ from a majority. Without a
          majority, the conditions of the EtcdCluster say what to do.
      runbook:
        when: The last comparison found different data on the members.
        impact: The result of a read depends on the member.
        confirm: kubectl etcd verify CLUSTER -n NAMESPACE
        fix: |-
          If a majority has the same data, wait: the operator replaces the others. Otherwise `Ready` reports `DataDisputed`, and you
          [choose the data to keep](../operations/consistency.md#if-no-majority-decides).
        warning: Do not replace members or disarm the CORRUPT alarm before you know which data is right.
    - alert: EtcdCertificateExpires
      expr: |-
        min by (namespace, etcd_cluster, plane, kind) (etcd_operator_certificate_expiration_timestamp_seconds) - time()
          < {{ mul .Values.alerts.certificateHoursLeft 3600 }}
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: "A certificate of {{ $cluster }} was not renewed and expires soon, or has expired"
        description: >-
          The certificate's kind is {{ "{{ $labels.kind }}" }}, and its plane is {{ "{{ $labels.plane }}" }}. The
          condition TLSReady of the EtcdCluster has the reason. For a CA, expiringCA in status.tls names it.
      runbook:
        when: A certificate has fewer than `alerts.certificateHoursLeft` ({{ .Values.alerts.certificateHoursLeft }}) hours left.
        impact: After it expires, new connections of clients or peers fail.
        confirm: kubectl describe etcdcluster CLUSTER -n NAMESPACE
        fix: |-
          Read `status.tls` and the condition [`TLSReady`](../operations/tls.md#when-tlsready-is-false). Renew the certificates that
          you provide yourself. Others are renewed when a third of their lifetime is left: lower the value if they live for less than
          three weeks.
        warning: Do not delete a CA's Secret to force a renewal. Clients do not trust a new CA yet.
- name: etcd-operator.rollouts
  rules:
    - alert: EtcdRolloutFailed
      expr: max by (namespace, etcd_cluster) (etcd_operator_cluster_rollout_failed) == 1
      labels: {severity: warning}
      annotations:
        summary: "A member of {{ $cluster }} failed to start with the new configuration"
        description: >-
          All members were rolled back to the previous configuration, and the cluster is available. status.rollout.failed of the
          EtcdCluster has the member and the reason. For a scheduled patch, see status.patches.message.
      runbook:
        when: A member failed to start with a new configuration, or a scheduled patch failed.
        impact: The change is not applied. The operator rolls all members back, unless the cluster version has already risen.
        confirm: kubectl get etcdcluster CLUSTER -n NAMESPACE -o jsonpath='{.status.rollout.failed}{.status.patches.message}'
        fix: |-
          [Correct the spec](../operations/upgrading.md#when-a-rollout-fails). If you have fixed a cause outside the spec, retry with
          `kubectl etcd restart CLUSTER -n NAMESPACE`. [Retry or skip](rollouts.md#scheduled-patches) a scheduled patch.
    - alert: EtcdRolloutStuck
      expr: |-
        max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="updated"})
          < max by (namespace, etcd_cluster) (etcd_operator_cluster_members{state="wanted"})
      for: {{ .Values.alerts.rolloutWithinMinutes }}m
      labels: {severity: warning}
      annotations:
        summary: "Only {{ $value }} members of {{ $cluster }} run the desired configuration"
        description: >-
          This has lasted for at least {{ .Values.alerts.rolloutWithinMinutes }} minutes. The condition Ready of the EtcdCluster names
          the cause, and kubectl etcd explain shows the details.
      runbook:
        when: Members lack the desired configuration. `alerts.rolloutWithinMinutes` sets the delay.
        impact: They keep their old version and settings.
        confirm: kubectl etcd explain CLUSTER -n NAMESPACE
        fix: |-
          Remove [the obstacle](../operations/troubleshooting.md#2-see-what-the-operator-waits-for). With
          `updateStrategy.type: OnDelete`, [delete the Pods](../operations/upgrading.md#update-members-yourself) that `Ready` names,
          one at a time.
        warning: |-
          Delete a Pod only while all other members are healthy. An in-memory member loses its data with its Pod:
          [replace it](../operations/healing.md#replace-a-member) instead.
- name: etcd-operator.snapshots
  rules:
    - alert: EtcdBackupOld
      expr: |-
        max by (namespace, etcd_cluster) (etcd_operator_cluster_rpo_seconds)
          > max by (namespace, etcd_cluster) (etcd_operator_cluster_rpo_promised_seconds)
          {{ $unlessDown }}
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "A restore of {{ $cluster }} would lose the writes of {{ $duration }}"
        description: "That is more than its schedule has promised. The schedule is suspended, deleted or failing."
      runbook:
        when: The [RPO](../operations/backup.md#rpo-and-rto) of a cluster exceeds what its schedules have promised.
        impact: A restore would lose more writes than you expect.
        confirm: kubectl etcd doctor CLUSTER -n NAMESPACE
        fix: Resume, repair or recreate the schedule, as the finding `BackupOld` says.
    - alert: EtcdSnapshotsFailing
      expr: |-
        max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_consecutive_failures
          and etcd_operator_snapshot_schedule_success_due_timestamp_seconds) >= 2
      labels: {severity: warning}
      annotations:
        summary: "Snapshots of {{ $which }} have failed {{ $value }} times in a row"
        description: "The cluster itself is not affected. status.lastFailure of the EtcdSnapshotSchedule has the reason."
      runbook:
        when: The last two or more snapshots of a schedule have failed.
        impact: The cluster is not affected, but its newest snapshot gets older.
        confirm: kubectl get etcdsnapshotschedule SCHEDULE -n NAMESPACE -o jsonpath='{.status.lastFailure}'
        fix: |-
          [Look up the reason](../operations/backup.md#when-a-snapshot-fails), and correct the Secret, the store or the quota that it
          names.
        warning: |-
          Do not delete the schedule to retry. With `deletionPolicy: Delete`, that deletes its stored snapshots.
    - alert: EtcdSnapshotOverdue
      expr: |-
        time() - max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_success_due_timestamp_seconds)
          > {{ mul .Values.alerts.snapshotWithinHours 3600 }}
          {{ $unlessDown }}
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: "A snapshot of {{ $which }} has been due for {{ $duration }}, and none is complete"
        description: >-
          This is more than alerts.snapshotWithinHours ({{ .Values.alerts.snapshotWithinHours }}). If the cluster lost its data now,
          all writes since the previous snapshot would be lost. The condition Ready of the EtcdSnapshotSchedule has the reason.
      runbook:
        when: |-
          A snapshot has been due for more than `alerts.snapshotWithinHours` ({{ .Values.alerts.snapshotWithinHours }}) hours, and
          none has completed. The first snapshot is due as soon as the cluster has data.
        impact: A restore of the last snapshot would lose more writes than planned.
        confirm: kubectl describe etcdsnapshotschedule SCHEDULE -n NAMESPACE
        fix: |-
          Remove [the cause](../operations/backup.md#when-a-snapshot-fails) that the condition `Ready` names. To have a snapshot now,
          run `kubectl etcd snapshot create CLUSTER -n NAMESPACE --like SCHEDULE --wait`.
        warning: |-
          Do not delete the schedule to retry. With `deletionPolicy: Delete`, that deletes its stored snapshots.
    - alert: EtcdSnapshotNotVerified
      expr: |-
        time() - max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_verified_due_timestamp_seconds)
          > {{ mul .Values.alerts.verifiedWithinHours 3600 }}
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "The last verified snapshot of {{ $which }} is too old: a newer one has been due for {{ $duration }}"
        description: >-
          This is more than alerts.verifiedWithinHours ({{ .Values.alerts.verifiedWithinHours }}). See the EtcdSnapshots: the
          condition Verified has the result of their verifications, and Drilling the progress of a running one.
      runbook:
        when: |-
          The newest verified snapshot is older than the schedule and `verify.period` allow, by more than `alerts.verifiedWithinHours`
          ({{ .Values.alerts.verifiedWithinHours }}) hours.
        impact: Newer snapshots may not be restorable.
        confirm: kubectl etcd snapshot list CLUSTER -n NAMESPACE
        fix: |-
          Read the conditions `Verified` and `Drilling` of the newest EtcdSnapshot. To
          [verify it](../operations/backup.md#verification) now, run `kubectl etcd snapshot verify SNAPSHOT -n NAMESPACE --wait`.
        warning: Do not delete the last verified snapshot.
    - alert: EtcdSnapshotKeyMissing
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_snapshot_schedule_snapshots_without_key) > 0
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: "{{ $value }} snapshots of {{ $which }} cannot be restored, because their private key is missing"
        description: "Find the key while somebody still has it. The condition Ready of the EtcdSnapshotSchedule names it."
      runbook:
        when: The encryption Secret lacks the private key of a kept snapshot.
        impact: That snapshot cannot be restored.
        confirm: kubectl describe etcdsnapshotschedule SCHEDULE -n NAMESPACE
        fix: |-
          Append [the key](../operations/stores.md#rotate-the-key) that `Ready` names to the Secret's key file. If the key is lost
          permanently, take and verify a new snapshot. Only then delete the snapshots that need the lost key.
        warning: Do not overwrite the Secret with an old copy. Newer backups need its current keys.
    - alert: EtcdArchiveBehind
      expr: |-
        max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_lag_seconds)
          > 60 + max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_period_seconds)
          {{ $unlessDown }}
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: "The archive of {{ $which }} is {{ $duration }} behind"
        description: "These writes would be lost with the volumes. The condition Archiving of the EtcdSnapshotSchedule has the reason."
      runbook:
        when: A continuous backup is behind by more than its period and a minute.
        impact: The newest writes would be lost with the volumes, and do not reach a standby.
        confirm: kubectl describe etcdsnapshotschedule SCHEDULE -n NAMESPACE
        fix: |-
          [Repair](../operations/continuous-backup.md#when-archiving-fails) what the condition `Archiving` names: the store, its
          Secret, the archiver Pod, or the quorum.
        warning: |-
          Do not delete an archiver Pod while the store is down: it holds segments that are not uploaded yet. Do not compact, which
          can leave a gap.
    - alert: EtcdArchiveGap
      expr: |-
        max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_snapshot_needed) == 1
          {{ $unlessDown }}
      for: 10m
      labels: {severity: critical}
      annotations:
        summary: "The newest changes in the archive of {{ $which }} cannot be restored"
        description: "After a gap, and in a new timeline, the archive needs a snapshot. None has completed: see the newest EtcdSnapshot."
      runbook:
        when: After a gap or in a new timeline, the archive has no snapshot.
        impact: Its newest changes cannot be restored.
        confirm: kubectl etcd snapshot list CLUSTER -n NAMESPACE
        fix: |-
          [Repair the snapshot](../operations/backup.md#when-a-snapshot-fails) that closes the gap. If
          [gaps recur](../operations/continuous-backup.md#when-archiving-fails), make etcd's compaction retention longer than the
          archiver's outages.
    - alert: EtcdArchiveProofFailed
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_proof_failed) == 1
      labels: {severity: warning}
      annotations:
        summary: "Archive verification of {{ $which }} failed: replaying it does not reproduce the next snapshot"
        description: "Restores between the snapshots are unreliable. status.continuous.proof of the EtcdSnapshotSchedule has the details."
      runbook:
        when: Replaying the archive does not reproduce the next snapshot.
        impact: Point-in-time recovery between the two snapshots is unreliable.
        confirm: kubectl get etcdsnapshotschedule SCHEDULE -n NAMESPACE -o jsonpath='{.status.continuous.proof}'
        fix: |-
          Look for a lifecycle rule or a tool that [changes objects](../operations/continuous-backup.md#when-archiving-fails). Then
          verify a newer snapshot: `kubectl etcd snapshot verify SNAPSHOT -n NAMESPACE --wait`.
        warning: Do not rely on points between the two snapshots, even after the alert resolves.
    - alert: EtcdArchivePrefixShared
      expr: max by (namespace, schedule, etcd_cluster) (etcd_operator_archive_prefix_shared) == 1
      for: 20m
      labels: {severity: warning}
      annotations:
        summary: "Another cluster writes to the archive of {{ $which }}"
        description: "Restores have to name a timeline. The condition Archiving of the EtcdSnapshotSchedule names the other cluster."
      runbook:
        when: Another cluster writes to the same prefix.
        impact: Restores from the bucket alone have to name a timeline.
        confirm: kubectl describe etcdsnapshotschedule SCHEDULE -n NAMESPACE
        fix: |-
          The condition `Archiving` names the other cluster.
          [Give one schedule another prefix](../operations/continuous-backup.md#when-archiving-fails). The alert then resolves within
          20 minutes.
        warning: Do not empty the prefix. It has the backups of both clusters.
{{- if .Values.podMonitor.members }}
# These use metrics of etcd. The label etcd_cluster leaves out the etcd of the Kubernetes cluster.
- name: etcd
  rules:
    - alert: EtcdNoLeader
      expr: |-
        max by (namespace, etcd_cluster) (etcd_server_has_leader{etcd_cluster!=""}) == 0
          {{ $unlessDown }}
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: "No member of {{ $cluster }} has had a leader for a minute, so it accepts no writes"
        description: "A majority of the members has to reach each other. kubectl etcd status shows which members run."
      runbook:
        when: No member has a leader, and the operator does not report the outage, for example because it is down too.
        impact: Writes and linearizable reads fail.
        confirm: kubectl etcd status CLUSTER -n NAMESPACE
        fix: |-
          A majority of the members has to run and to reach each other.
          [Repair the members or recover the cluster](../operations/recovery.md#when-the-cluster-does-not-serve).
        warning: |-
          Delete no PVC and no EtcdMember. Set `memberReplacement.mode: Manual` before you bring back nodes or disks. A recovery can
          lose writes: read its preview first.
    - alert: EtcdLeaderChangesOften
      expr: max by (namespace, etcd_cluster) (increase(etcd_server_leader_changes_seen_total{etcd_cluster!=""}[15m])) >= 4
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "{{ $cluster }} has elected a new leader {{ $value }} times within 15 minutes"
        description: "Heartbeats are late. Check disk latency, node load and the network, or raise the election timeout."
      runbook:
        when: A cluster has elected four or more leaders within 15 minutes. Drains and rolling updates count too.
        impact: Writes stall during each election.
        confirm: kubectl etcd doctor CLUSTER -n NAMESPACE
        fix: |-
          Look for [slow disks, busy nodes and a slow network](../operations/performance.md#if-etcd-is-slow). If members are far
          apart, [raise the timers](../operations/tuning.md#timers).
    - alert: EtcdDiskSlow
      expr: |-
        histogram_quantile(0.99, sum by (namespace, etcd_cluster, instance, le)
          (rate(etcd_disk_wal_fsync_duration_seconds_bucket{etcd_cluster!=""}[5m]))) > 0.5
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: "The p99 WAL fsync latency of member {{ $member }} is {{ $duration }}"
        description: "This slows down all writes, and can cause leader elections."
      runbook:
        when: A member's p99 WAL fsync latency exceeds 0.5 s.
        impact: Writes can be slow, and late heartbeats can cause elections.
        confirm: kubectl etcd top CLUSTER -n NAMESPACE
        fix: |-
          [Find the slow disk](../operations/performance.md#if-etcd-is-slow) in the column `LOG`. Use faster storage, or move other
          load off the disk. If `CPU` is near its limit, raise that first.
    - alert: EtcdDatabaseSlow
      expr: |-
        histogram_quantile(0.99, sum by (namespace, etcd_cluster, instance, le)
          (rate(etcd_disk_backend_commit_duration_seconds_bucket{etcd_cluster!=""}[5m]))) > 0.25
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: "The p99 backend commit latency of member {{ $member }} is {{ $duration }}"
        description: "The disk is too slow, or shared with other workloads."
      runbook:
        when: A member's p99 backend commit latency exceeds 0.25 s.
        impact: The member applies writes late, so its clients wait.
        confirm: kubectl etcd top CLUSTER -n NAMESPACE
        fix: |-
          [Find the slow disk](../operations/performance.md#if-etcd-is-slow) in the column `DATABASE`. Use faster storage, or write
          less at a time.
    - alert: EtcdDatabaseNearlyFull
      expr: |-
        max by (namespace, etcd_cluster, instance) (etcd_mvcc_db_total_size_in_bytes{etcd_cluster!=""})
          / max by (namespace, etcd_cluster, instance) (etcd_server_quota_backend_bytes{etcd_cluster!=""}) > 0.9
      for: 10m
      labels: {severity: critical}
      annotations:
        summary: "The database of member {{ $member }} has reached {{ $percentage }} of its quota"
        description: "At 100 %, etcd rejects writes. kubectl etcd usage shows what takes the space, and what to do."
      runbook:
        when: A database exceeds 90 % of its quota.
        impact: At 100 %, etcd rejects writes.
        confirm: kubectl etcd usage CLUSTER -n NAMESPACE
        fix: |-
          The output shows whether keys, leases, history or free space fill the file. Follow the advice at its end, or
          [raise the quota](../operations/tuning.md#when-the-database-is-full).
        warning: Do not raise the quota above [80 % of the volume](../operations/tuning.md#quota-and-volume). A full volume stops etcd.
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
        summary: "The data of {{ $cluster }} fills its quota in {{ $duration }}"
        description: "Then etcd rejects writes. kubectl etcd usage shows what takes the space, and what to do."
      runbook:
        when: The data has used over 75 % of the quota for half an hour. At the pace of the last six hours, it fills the quota within a day.
        impact: Then etcd rejects writes.
        confirm: kubectl etcd usage CLUSTER -n NAMESPACE
        fix: |-
          Follow the advice at the end of the output, or [raise the quota](../operations/tuning.md#when-the-database-is-full).
          If the growth is unexpected, [find the client](../operations/performance.md#who-causes-the-load).
        warning: Do not raise the quota above [80 % of the volume](../operations/tuning.md#quota-and-volume). A full volume stops etcd.
    # At this rate, 150 MB of WAL accumulate between two purges. That is what a volume of 1Gi can spare.
    - alert: EtcdLogGrowsFast
      expr: max by (namespace, etcd_cluster) (rate(etcd_disk_wal_write_bytes_total{etcd_cluster!=""}[5m])) > 5000000
      labels: {severity: warning}
      annotations:
        summary: "{{ $cluster }} writes more than 5 MB a second to its WAL"
        description: "etcd purges old WAL files only every 30 seconds. Check that storage.size can hold 30 seconds of writes."
      runbook:
        when: The WAL grows by more than 5 MB a second.
        impact: It can fill the volumes of all members at once, which stops etcd.
        confirm: kubectl etcd top CLUSTER -n NAMESPACE --keys
        fix: |-
          Check that [the volume has free space](../operations/tuning.md#large-values) for 30 seconds of writes. Otherwise raise
          `storage.size`, or slow the client down.
        warning: Do not delete WAL files. They hold committed writes, and the member needs them to start.
    - alert: EtcdWritesLarge
      expr: |-
        max by (namespace, etcd_cluster) (rate(etcd_disk_wal_write_bytes_total{etcd_cluster!=""}[5m]))
          / max by (namespace, etcd_cluster) (deriv(etcd_server_proposals_committed_total{etcd_cluster!=""}[5m]) > 0.1) > 100000
      labels: {severity: warning}
      annotations:
        summary: "The writes to {{ $cluster }} average more than 100 kB"
        description: >-
          By default, each member keeps the last 5000 in memory, which then takes 1 GB or more. Give members that memory, or lower
          options.snapshotCatchUpEntries.
      runbook:
        when: Writes average more than 100 kB.
        impact: By default, the Raft log then takes 1 GB of memory or more. All members can be OOM-killed at once.
        confirm: kubectl etcd top CLUSTER -n NAMESPACE --keys
        fix: |-
          [Give members the memory, or shorten the Raft log](../operations/tuning.md#large-values) with
          `options.snapshotCatchUpEntries`.
    - alert: EtcdDatabaseFragmented
      expr: |-
        max by (namespace, etcd_cluster, instance) (etcd_mvcc_db_total_size_in_use_in_bytes{etcd_cluster!=""})
          / max by (namespace, etcd_cluster, instance) (etcd_mvcc_db_total_size_in_bytes{etcd_cluster!=""} > 104857600) < 0.5
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: "Member {{ $member }} uses only {{ $percentage }} of its database file"
        description: "The rest is free space, which counts towards the quota. An EtcdDefragPolicy reclaims it regularly."
      runbook:
        when: More than half of a database file above 100 MiB is free.
        impact: The free space takes up the volume, and counts towards the quota.
        confirm: kubectl etcd doctor CLUSTER -n NAMESPACE
        fix: |-
          The finding `Fragmented` says whether to compact first.
          [Defragment](../operations/defragmentation.md) once with `kubectl etcd defrag CLUSTER -n NAMESPACE`, or regularly with an
          EtcdDefragPolicy.
        warning: A member does not respond while it is defragmented. Do not defragment a cluster of one or two members at a busy time.
    - alert: EtcdProposalsFailing
      expr: max by (namespace, etcd_cluster, instance) (rate(etcd_server_proposals_failed_total{etcd_cluster!=""}[15m])) > 0.1
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "Raft proposals of member {{ $member }} are failing"
        description: "{{ $value }} proposals fail per second. Clients get errors or timeouts."
      runbook:
        when: |-
          More than one Raft proposal of a member fails in ten seconds: no majority has accepted the write in time.
        impact: Clients get errors or timeouts.
        confirm: kubectl etcd doctor CLUSTER -n NAMESPACE
        fix: |-
          Look for [unreachable members](../operations/healing.md#slow-and-half-dead-members), and for the causes of
          [leader changes](#etcdleaderchangesoften).
{{- end }}
{{- end -}}
