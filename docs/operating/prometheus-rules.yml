groups:
  - name: store
    rules:
      - alert: EtcdMemberDown
        expr: up{job="etcd"} == 0
        for: 3m
        labels: { severity: warning }
        annotations: { summary: 'Member {{ $labels.instance }} does not answer' }
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader{job="etcd"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: 'Member {{ $labels.instance }} knows no leader' }
      - alert: EtcdManyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job="etcd"}[15m]) >= 4
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'Member {{ $labels.instance }} saw {{ $value }} new leaders in 15 minutes' }
      - alert: EtcdSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd"}[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'Writes to the log of {{ $labels.instance }} take {{ $value }} s' }
      - alert: EtcdQuotaLow
        expr: keelson_quota_used_bytes{job="etcd"} / (etcd_server_quota_backend_bytes{job="etcd"} > 0) > 0.8
        for: 10m
        labels: { severity: critical }
        annotations: { summary: '{{ $value | humanizePercentage }} of the quota of {{ $labels.instance }} is used' }
      - alert: KeelsonMemberFenced
        expr: keelson_fenced{job="etcd"} == 1
        labels: { severity: critical }
        annotations: { summary: 'Member {{ $labels.instance }} found its data to be wrong: start it again' }
      - alert: KeelsonBackupBehind
        expr: keelson_backup_lag_seconds{job="etcd"} > 60
        for: 2m
        labels: { severity: critical }
        annotations: { summary: 'The backup of {{ $labels.instance }} lacks the last {{ $value | humanizeDuration }}' }
      - alert: KeelsonBackupFailing
        expr: keelson_backup_failing{job="etcd"} == 1 or keelson_backup_conflict{job="etcd"} == 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} cannot use its archive, or shares it with another cluster' }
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
      - alert: ApiServerUnreadableObjects
        expr: keelson_apiserver_unreadable_objects > 0
        for: 3m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} cannot read {{ $value }} stored {{ $labels.resource }}' }
      - alert: ApiServerSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le)
          (rate(apiserver_request_duration_seconds_bucket{job="apiserver",verb!~"WATCH|CONNECT"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'Requests to {{ $labels.instance }} take {{ $value }} s' }
