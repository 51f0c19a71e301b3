# Alert rules for Prometheus. docs/monitoring.md#prometheus-and-grafana links the remedy for each.
groups:
  - name: raftkv
    rules:
      - alert: RaftKVNodeDown
        expr: up{job=~"raftkv.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down, or refuses the scrape"
      - alert: RaftKVClusterDown
        expr: max by (job) (up{job=~"raftkv.*"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} can be scraped"
      - alert: RaftKVNoLeader
        expr: raftkv_server_has_leader == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no leader and cannot serve"
      - alert: RaftKVPeerUnreachable
        expr: raftkv_network_active_peers == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} gets no answer from {{ $labels.peer }}"
      - alert: RaftKVPeerBehind
        expr: |
          raftkv_network_peer_lag_entries > 5000
          and on (job, instance) raftkv_server_is_leader == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} entries behind the leader"
      - alert: RaftKVFrequentElections
        expr: increase(raftkv_server_leader_changes_seen_total[15m]) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} sees many elections: check disks, processors and network"
      - alert: RaftKVRequestsFailing
        expr: |
          sum by (job, instance) (rate(raftkv_server_requests_total{code=~"5..",route!~"/health|/readyz"}[5m]))
          / sum by (job, instance) (rate(raftkv_server_requests_total{route!~"/health|/readyz|/livez|/metrics"}[5m]))
          > 0.01
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails more than 1% of its requests"
      - alert: RaftKVBusyProcessor
        expr: |
          histogram_quantile(0.99, rate(raftkv_process_event_loop_delay_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The event loop of {{ $labels.instance }} is over 100 ms late: give it more CPU time"
      # The time of a sync includes up to two delays of the event loop, and that of a stall up to 16.
      - alert: RaftKVSlowDisk
        expr: |
          histogram_quantile(0.99, rate(raftkv_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.25
          unless histogram_quantile(0.99, rate(raftkv_disk_wal_fsync_duration_seconds_bucket[5m]))
          <= 0.25 + 2 * (histogram_quantile(0.99, rate(raftkv_process_event_loop_delay_seconds_bucket[5m])) > 0.1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes more than 250 ms for 1% of its syncs"
      - alert: RaftKVDiskStalled
        expr: |
          (raftkv_disk_sync_pending_seconds > 10 unless raftkv_disk_sync_pending_seconds
            <= 16 * histogram_quantile(0.5, rate(raftkv_process_event_loop_delay_seconds_bucket[2m])))
          or (raftkv_disk_read_pending_seconds > 10 unless raftkv_disk_read_pending_seconds
            <= ignoring (file) group_left ()
            16 * histogram_quantile(0.5, rate(raftkv_process_event_loop_delay_seconds_bucket[2m])))
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} does not finish an operation: raftkv health names it"
      - alert: RaftKVDiskDamaged
        expr: increase(raftkv_disk_damaged_reads_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} has returned an error or wrong bytes"
      - alert: RaftKVPeerStalled
        expr: raftkv_network_peer_stalled_seconds > 30
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} has stopped storing the entries of its leader: raftkv health says why"
      - alert: RaftKVNoCommits
        expr: raftkv_server_commit_pending_seconds > 10
        labels: { severity: critical }
        annotations:
          summary: "Writes wait at {{ $labels.instance }}, and none commits"
      - alert: RaftKVDiskFull
        expr: raftkv_disk_full == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} accepts only writes that free space"
      - alert: RaftKVMemoryHigh
        expr: sum without (part) (raftkv_memory_used_bytes{part!="history"}) / raftkv_memory_quota_bytes > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The store of {{ $labels.instance }} has used 80% of its quota"
      - alert: RaftKVMemoryFull
        expr: raftkv_memory_full == 1
        labels: { severity: critical }
        annotations:
          summary: "The store of {{ $labels.instance }} is full: delete keys, revoke leases or raise --quota-bytes"
      - alert: RaftKVProcessMemoryHigh
        expr: process_resident_memory_bytes / raftkv_process_memory_limit_bytes > 0.9
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The process of {{ $labels.instance }} has used 90% of its memory"
      - alert: RaftKVProcessHeapHigh
        expr: process_heap_bytes / raftkv_process_heap_limit_bytes > 0.8
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The process of {{ $labels.instance }} has used 80% of its heap"
      - alert: RaftKVContentsDiffer
        expr: raftkv_server_contents_differ == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} sees members with different contents: run raftkv health"
      - alert: RaftKVManyConnections
        expr: raftkv_network_connections / raftkv_network_connections_max > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is near --connections-max"
      - alert: RaftKVCertificateExpiring
        expr: raftkv_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} has less than 14 days left"
      - alert: RaftKVCredentialsUnusable
        expr: raftkv_credentials_unusable > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has an unusable certificate or secret: run raftkv health"
      - alert: RaftKVTokensOff
        expr: raftkv_auth_enabled == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} serves everybody: run raftkv auth enable"
      - alert: RaftKVTokenExpiring
        expr: max by (job) (raftkv_auth_tokens_expiring) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A token of {{ $labels.job }} is about to expire: run raftkv health"
      - alert: RaftKVClockSkew
        expr: abs(raftkv_network_peer_clock_skew_seconds) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clocks of {{ $labels.instance }} and {{ $labels.peer }} differ: check NTP"
      - alert: RaftKVBackupOverdue
        expr: raftkv_backup_age_seconds > 2 * raftkv_backup_interval_seconds
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The cluster of {{ $labels.instance }} has missed a backup: see raftkv status"
      - alert: RaftKVBackupFailing
        expr: raftkv_backup_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot save backups: raftkv status says why"
      - alert: RaftKVBackupBehind
        expr: raftkv_backup_behind_seconds > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The backup {{ $labels.target }} of {{ $labels.instance }} is behind: raftkv health says why"
      - alert: RaftKVBackupFarBehind
        expr: raftkv_backup_behind_seconds > 3600
        labels: { severity: critical }
        annotations:
          summary: "The backup {{ $labels.target }} of {{ $labels.instance }} lacks over an hour of writes"
      - alert: RaftKVBackupKeyMissing
        expr: raftkv_backup_lacks_key == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} lacks the newest backup key, and writes nothing to the bucket"
      - alert: RaftKVQueueStuck
        expr: >-
          min by (job, queue) (raftkv_queue_oldest_ready_age_seconds) > 300
          unless max by (job, queue) (raftkv_queue_paused) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Messages of {{ $labels.queue }} wait too long: add a listener"
      - alert: RaftKVQueueFailures
        expr: min by (job, queue) (raftkv_queue_messages{state="failed"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Messages have failed for good: run raftkv queue show {{ $labels.queue }}"
      - alert: RaftKVQueuePaused
        expr: min by (job, queue) (raftkv_queue_paused) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.queue }} is still paused: raftkv queue resume ends that"
      - alert: RaftKVScheduleOverdue
        expr: min by (job, queue) (raftkv_schedule_overdue_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The schedule {{ $labels.queue }} is overdue: raftkv health says why"
      - alert: RaftKVQueueMetricsIncomplete
        expr: min by (job) (raftkv_queue_metrics_incomplete) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has queues that no alert covers: use raftkv queue list"
