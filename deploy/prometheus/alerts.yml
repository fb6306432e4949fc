# Alerts for Trefoil. Each has a test in alerts_test.yml and an entry in docs/operating/runbook.md.
# They expect job names that begin with "trefoil", and a label "cluster" on each target.

groups:
  - name: trefoil-availability
    rules:
      - alert: TrefoilNodeDown
        expr: up{job=~"trefoil.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          runbook: docs/operating/runbook.md#trefoilnodedown

      - alert: TrefoilMemberDead
        expr: max by (cluster) (trefoil_members{state="dead"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "A member of {{ $labels.cluster }} is dead"
          runbook: docs/operating/runbook.md#trefoilmemberdead

      - alert: TrefoilNodeNotReady
        expr: trefoil_node_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          runbook: docs/operating/runbook.md#trefoilnodenotready

      - alert: TrefoilNoRaftLeader
        expr: max by (cluster) (trefoil_raft_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} has no Raft leader"
          runbook: docs/operating/runbook.md#trefoilnoraftleader

      - alert: TrefoilSlotsUnavailable
        expr: max by (cluster) (trefoil_slots{state="unavailable"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Some keys of {{ $labels.cluster }} have no live primary"
          runbook: docs/operating/runbook.md#trefoilslotsunavailable

      - alert: TrefoilSlotsUnassigned
        expr: |
          max by (cluster) (trefoil_slots{state="unassigned"}) > 0
          and max by (cluster) (trefoil_slots_owned) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Some slots of {{ $labels.cluster }} have no owner"
          runbook: docs/operating/runbook.md#trefoilslotsunassigned

      - alert: TrefoilRangesUnavailable
        expr: max by (cluster, model) (trefoil_unavailable_ranges{model!="keys"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Some ranges of {{ $labels.model }} in {{ $labels.cluster }} are unavailable"
          runbook: docs/operating/runbook.md#trefoilrangesunavailable

      - alert: TrefoilHttpErrors
        expr: |
          sum by (cluster, instance) (
            rate(trefoil_http_requests_total{route!~"/readyz|/active|/primary|/health|/ping", status=~"5.."}[5m])
            or rate(trefoil_timeseries_http_requests_total{route!~"/readyz|/health|/ping", status=~"5.."}[5m]))
          / sum by (cluster, instance) (
            rate(trefoil_http_requests_total{route!~"/readyz|/active|/primary|/health|/ping"}[5m])
            or rate(trefoil_timeseries_http_requests_total{route!~"/readyz|/health|/ping"}[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails more than 5% of its HTTP requests"
          runbook: docs/operating/runbook.md#trefoilhttperrors

  - name: trefoil-replication
    rules:
      - alert: TrefoilUnderReplicated
        expr: max by (cluster, model) (trefoil_under_replicated_ranges) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} has too few copies of some {{ $labels.model }}"
          runbook: docs/operating/runbook.md#trefoilunderreplicated

      - alert: TrefoilReplicationLag
        expr: max by (cluster, peer, model) (trefoil_replication_lag_seconds) > 10
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} is more than 10 s behind on {{ $labels.model }}"
          runbook: docs/operating/runbook.md#trefoilreplicationlag

      - alert: TrefoilOwnerBehind
        expr: max by (cluster, instance, model) (trefoil_owner_lag_seconds) > 10
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} may be missing acknowledged writes of {{ $labels.model }}"
          runbook: docs/operating/runbook.md#trefoilownerbehind

      - alert: TrefoilHintsGrowing
        expr: delta(trefoil_hint_bytes[5m]) > 0 and trefoil_hint_bytes > 1024 * 1024
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps more and more {{ $labels.model }} for an unreachable node"
          runbook: docs/operating/runbook.md#trefoilhintsgrowing

      - alert: TrefoilMigrationStuck
        expr: |
          max by (cluster) (trefoil_migrations_active) > 0
          and max by (cluster) (changes(trefoil_topology_version[15m])) == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A migration in {{ $labels.cluster }} does not advance"
          runbook: docs/operating/runbook.md#trefoilmigrationstuck

  - name: trefoil-latency
    rules:
      - alert: TrefoilSlowFsync
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, log, le) (
            rate(trefoil_wal_fsync_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Syncs of the {{ $labels.log }} log on {{ $labels.instance }} take over 250 ms at p99"
          runbook: docs/operating/runbook.md#trefoilslowfsync

      - alert: TrefoilSlowCommands
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (
            rate(trefoil_command_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Redis commands on {{ $labels.instance }} take over 100 ms at p99"
          runbook: docs/operating/runbook.md#trefoilslowcommands

      - alert: TrefoilSlowWrites
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, model, le) (
            rate(trefoil_write_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes of {{ $labels.model }} on {{ $labels.instance }} take over 1 s at p99"
          runbook: docs/operating/runbook.md#trefoilslowwrites

      - alert: TrefoilSlowQueries
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, model, le) (
            rate(trefoil_query_duration_seconds_bucket[5m]))) > 2.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Queries of {{ $labels.model }} on {{ $labels.instance }} take over 2.5 s at p99"
          runbook: docs/operating/runbook.md#trefoilslowqueries

  - name: trefoil-resources
    rules:
      - alert: TrefoilDiskLow
        expr: trefoil_disk_free_bytes / trefoil_disk_size_bytes < 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has less than 15% of its disk free"
          runbook: docs/operating/runbook.md#trefoildisklow

      - alert: TrefoilDiskAlmostFull
        expr: trefoil_disk_free_bytes / trefoil_disk_size_bytes < 0.05
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has less than 5% of its disk free"
          runbook: docs/operating/runbook.md#trefoildiskalmostfull

      - alert: TrefoilKeyMemoryHigh
        expr: |
          trefoil_keys_memory_bytes / (trefoil_keys_max_memory_bytes > 0) > 0.9
          unless rate(trefoil_keys_evicted_total[1h]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Keys on {{ $labels.instance }} use over 90% of maxmemory"
          runbook: docs/operating/runbook.md#trefoilkeymemoryhigh

      - alert: TrefoilGcPauses
        expr: rate(trefoil_gc_pause_seconds_total[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} spends over 10% of its time in GC pauses"
          runbook: docs/operating/runbook.md#trefoilgcpauses

      - alert: TrefoilFileDescriptorsLow
        expr: process_open_fds{job=~"trefoil.*"} / process_max_fds{job=~"trefoil.*"} > 0.7
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses over 70% of its file descriptors"
          runbook: docs/operating/runbook.md#trefoilfiledescriptorslow

      - alert: TrefoilStoreDamaged
        expr: trefoil_store_damaged > 0
        labels: { severity: critical }
        annotations:
          summary: "The store of {{ $labels.model }} on {{ $labels.instance }} is damaged"
          runbook: docs/operating/runbook.md#trefoilstoredamaged

      - alert: TrefoilCertificateExpiring
        expr: trefoil_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 30 days"
          runbook: docs/operating/runbook.md#trefoilcertificateexpiring

  # Nodes learn these values from `trefoil backup`, and forget them at a restart. A cluster without backups is silent.
  - name: trefoil-backup
    rules:
      - alert: TrefoilArchiveLag
        expr: |
          min by (cluster) (trefoil_archive_lag_seconds) > 300
          or (count by (cluster) (last_over_time(trefoil_archive_lag_seconds[1d])) unless on (cluster) trefoil_archive_lag_seconds)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The archive of {{ $labels.cluster }} is over 5 minutes behind"
          runbook: docs/operating/runbook.md#trefoilarchivelag

      - alert: TrefoilArchiveGap
        expr: max by (cluster) (trefoil_archive_gap) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The archive of {{ $labels.cluster }} has a gap, and no backup after it"
          runbook: docs/operating/runbook.md#trefoilarchivegap

      - alert: TrefoilBackupTooOld
        expr: time() - max by (cluster) (max_over_time(trefoil_backup_last_timestamp_seconds[7d])) > 30 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The newest backup of {{ $labels.cluster }} is over 30 hours old"
          runbook: docs/operating/runbook.md#trefoilbackuptooold

  # The two clusters of a pair need different values of the label "cluster".
  - name: trefoil-standby
    rules:
      - alert: TrefoilStandbyLag
        expr: min by (cluster) (max by (cluster, instance) (trefoil_standby_lag_seconds)) > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The standby {{ $labels.cluster }} is over a minute behind its source"
          runbook: docs/operating/runbook.md#trefoilstandbylag

      - alert: TrefoilStandbyStopped
        expr: max by (cluster) (trefoil_standby_stopped) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The follower of {{ $labels.cluster }} has stopped with a problem"
          runbook: docs/operating/runbook.md#trefoilstandbystopped

      - alert: TrefoilStandbyCopying
        expr: min by (cluster) (trefoil_cluster_role{role="copying"}) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "The standby {{ $labels.cluster }} has not finished its first copy in 6 hours"
          runbook: docs/operating/runbook.md#trefoilstandbycopying

      - alert: TrefoilClusterSealed
        expr: min by (cluster) (trefoil_cluster_role{role="sealed"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} is sealed and takes no writes"
          runbook: docs/operating/runbook.md#trefoilclustersealed
