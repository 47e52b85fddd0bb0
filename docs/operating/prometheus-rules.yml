# The job etcd is the masters' store. A store of the Helm chart has the job NAMESPACE/NAME, and NAME contains keelson.
groups:
  - name: store
    rules:
      - alert: EtcdMemberDown
        expr: up{job=~"etcd|.+/.*keelson.*"} == 0
        for: 3m
        labels: { severity: warning }
        annotations: { summary: 'Member {{ $labels.instance }} does not answer' }
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader{job=~"etcd|.+/.*keelson.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: 'Member {{ $labels.instance }} knows no leader' }
      - alert: EtcdManyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job=~"etcd|.+/.*keelson.*"}[15m]) >= 4
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'Member {{ $labels.instance }} saw {{ $value }} new leaders in 15 minutes' }
      - alert: EtcdSlowDisk
        expr: >-
          histogram_quantile(0.99,
          rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~"etcd|.+/.*keelson.*"}[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'Writes to the log of {{ $labels.instance }} take {{ $value }} s' }
      - alert: EtcdQuotaLow
        expr: >-
          keelson_quota_used_bytes{job=~"etcd|.+/.*keelson.*"}
          / (etcd_server_quota_backend_bytes{job=~"etcd|.+/.*keelson.*"} > 0) > 0.8
        for: 10m
        labels: { severity: critical }
        annotations: { summary: '{{ $value | humanizePercentage }} of the quota of {{ $labels.instance }} is used' }
      - alert: KeelsonMemberFenced
        expr: keelson_fenced{job=~"etcd|.+/.*keelson.*"} == 1
        labels: { severity: critical }
        annotations: { summary: 'Member {{ $labels.instance }} found its data to be wrong, and serves no clients until it has copied another member''s' }
      - alert: KeelsonBackupBehind
        expr: keelson_backup_lag_seconds{job=~"etcd|.+/.*keelson.*"} > 60
        for: 2m
        labels: { severity: critical }
        annotations: { summary: 'The backup of {{ $labels.instance }} lacks the last {{ $value | humanizeDuration }}' }
      - alert: KeelsonBackupFailing
        expr: >-
          keelson_backup_failing{job=~"etcd|.+/.*keelson.*"} == 1
          or keelson_backup_conflict{job=~"etcd|.+/.*keelson.*"} == 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} cannot use its archive, or shares it with another cluster' }
      - alert: KeelsonBackupBroken
        expr: >-
          keelson_backup_broken{job=~"etcd|.+/.*keelson.*"} == 1
          or increase(keelson_backup_repairs_total{job=~"etcd|.+/.*keelson.*"}[1h]) > 0
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} found an object of its archive missing or damaged' }
      - alert: KeelsonBackupUnproven
        expr: max by (job) (keelson_backup_proven{job=~"etcd|.+/.*keelson.*"}) == 0
        for: 15m
        labels: { severity: critical }
        annotations: { summary: 'The last restore of the backup has failed, is old, or was never tried' }
      - alert: KeelsonBackupUnshared
        expr: keelson_backup_shared{job=~"etcd|.+/.*keelson.*"} == 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} does not see what the leader has archived' }
      - alert: KeelsonBackupMissing
        expr: >-
          (keelson_fenced{job=~"etcd|.+/.*keelson.*"}
          unless keelson_backup_timeline) and on (job) keelson_backup_timeline
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'Nothing is archived while {{ $labels.instance }} is the leader' }
      - alert: KeelsonBackupUnencrypted
        expr: max by (job) (keelson_backup_key_missing{job=~"etcd|.+/.*keelson.*"}) == 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'The archive has no key, so it reveals all data and cannot restore masters' }
      - alert: KeelsonBackupEnded
        expr: max by (job) (keelson_master_backup_ended{job=~"etcd|.+/.*keelson.*"}) == 1
        for: 10m
        labels: { severity: critical }
        annotations: { summary: 'The cluster has had no backup since it was restored' }
      - alert: KeelsonMemberLagging
        expr: >-
          keelson_follower_lag_entries{job=~"etcd|.+/.*keelson.*"} > 5000
          or increase(etcd_server_read_indexes_failed_total{job=~"etcd|.+/.*keelson.*"}[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} or one of its followers cannot serve current data' }
      - alert: KeelsonPeerDisconnected
        expr: etcd_network_active_peers{job=~"etcd|.+/.*keelson.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} has no connection to the member {{ $labels.Remote }}' }
      - alert: KeelsonLearnerLeft
        expr: keelson_master_learners > 0 or etcd_server_is_learner{job=~"etcd|.+/.*keelson.*"} == 1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: 'The cluster of {{ $labels.instance }} has a learner that was not promoted' }
      - alert: KeelsonNoSpace
        expr: >-
          etcd_debugging_server_alarms{job=~"etcd|.+/.*keelson.*",alarm_type="NOSPACE"} == 1
          or keelson_space_shortage == 1
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} has the alarm NOSPACE, or is running out of space' }
      - alert: KeelsonClockSkew
        expr: >-
          abs(keelson_time_seconds{job=~"etcd|.+/.*keelson.*"}
          - timestamp(keelson_time_seconds{job=~"etcd|.+/.*keelson.*"})) > 10
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'The clock of {{ $labels.instance }} is off by {{ $value }} s' }
      - alert: KeelsonMemberOpen
        expr: keelson_open_by_default == 1
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} serves the network without authentication' }
      - alert: KeelsonMixedVersions
        expr: >-
          count by (job) (count by (job, version) (keelson_build_info{job=~"etcd|.+/.*keelson.*"}
          or on (instance) keelson_fenced{job=~"etcd|.+/.*keelson.*"})) > 1
        for: 4h
        labels: { severity: warning }
        annotations: { summary: 'The members of {{ $labels.job }} run {{ $value }} versions' }
      - alert: KeelsonMetricsMissing
        # A store of the chart must not hide that the masters' own is missing.
        expr: >-
          absent(etcd_server_has_leader{job="etcd"})
          unless on () (up{job=~".+/.*keelson.*"} unless on () keelson_apiserver_shortage)
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'No member is scraped, so the other rules check nothing' }
  - name: masters
    rules:
      - alert: ApiServerNotReady
        expr: keelson_master_apiserver_ready == 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: 'The API server of {{ $labels.instance }} is not ready' }
      - alert: KeelsonPartRestarting
        expr: time() - keelson_master_part_last_exit_timestamp_seconds < 600
        labels: { severity: warning }
        annotations: { summary: 'The {{ $labels.part }} process of {{ $labels.instance }} has exited' }
      - alert: KeelsonCertificateExpiring
        expr: keelson_master_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 10m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.file }} of {{ $labels.instance }} expires within 30 days' }
      - alert: KeelsonRotationUnfinished
        expr: max(keelson_master_ca_rotation_step) > 0
        for: 1d
        labels: { severity: warning }
        annotations: { summary: 'The rotation of the CAs is unfinished' }
      - alert: KeelsonTwoGenerations
        expr: keelson_master_generation_conflicts > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} sees another generation of its cluster' }
      - alert: KeelsonSettingsDiffer
        expr: keelson_master_settings_problems > 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} reports masters with different settings' }
      - alert: KeelsonReconcilerFailing
        expr: keelson_master_reconciler_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'the reconciler {{ $labels.reconciler }} of {{ $labels.instance }} keeps failing' }
  - name: controllers
    rules:
      - alert: KeelsonNoControllers
        expr: max(keelson_controller_leader) == 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: 'No API server runs the controllers' }
      - alert: KeelsonControllersFailing
        expr: keelson_controller_failing == 1
        labels: { severity: warning }
        annotations: { summary: 'The controllers of {{ $labels.instance }} keep failing' }
      - alert: KeelsonSkippedObjects
        expr: keelson_controller_skipped_objects > 0
        labels: { severity: warning }
        annotations: { summary: 'The controllers of {{ $labels.instance }} skip {{ $value }} objects' }
  - name: api-server
    rules:
      - alert: ApiServerDown
        expr: up{job="apiserver"} == 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: 'API server {{ $labels.instance }} does not answer' }
      - alert: ApiServerErrors
        expr: >-
          sum by (instance) (rate(apiserver_request_total{job="apiserver",code=~"5.."}[5m]))
          / sum by (instance) (rate(apiserver_request_total{job="apiserver"}[5m])) > 0.03
        for: 10m
        labels: { severity: warning }
        annotations: { summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.instance }} fail' }
      - alert: KeelsonShortage
        expr: keelson_apiserver_shortage == 1
        labels: { severity: critical }
        annotations:
          # The authors are no labels, so that the alert stays the same when they change.
          summary: >-
            {{ $labels.instance }} rejects requests because its {{ $labels.resource }} is nearly full
            {{- range printf "sort_desc(keelson_apiserver_shortage_author_bytes{instance=%q,resource=%q})"
            $labels.instance $labels.resource | query }}; {{ .Labels.author }} uses {{ .Value | humanize }}B{{ end }}
      - alert: KeelsonNoRouteToPods
        expr: keelson_apiserver_unreachable_services > 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} cannot reach the Pods of {{ $value }} Services' }
      - alert: ApiServerUnreadableObjects
        expr: keelson_apiserver_unreadable_objects > 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} cannot read {{ $value }} stored {{ $labels.resource }}' }
      - alert: KeelsonKmsUnavailable
        expr: keelson_master_kms_unavailable_plugins > 0 or keelson_apiserver_unreadable_resources{fault="unavailable"} > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} reports an outage of a KMS; the stored objects are intact' }
      - alert: KeelsonKmsRejectsKey
        expr: keelson_master_kms_rejected_keys > 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: 'The KMS plugin of a master rejects a key of the cluster' }
      - alert: KeelsonKeyMissing
        expr: keelson_apiserver_unreadable_resources{fault="missing-key"} > 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} lacks a key of stored {{ $labels.resource }}' }
      - alert: KeelsonControllersPaused
        expr: keelson_controllers_paused > 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: 'The controllers are paused, so no Pod is scheduled or replaced' }
      - alert: ApiServerSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le)
          (rate(apiserver_request_duration_seconds_bucket{job="apiserver",verb!~"WATCH|CONNECT"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'Requests to {{ $labels.instance }} take {{ $value }} s' }
