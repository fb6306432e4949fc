# Run with: promtool test rules alerts_test.yml
# In each test the series are healthy for the first hour, and then are not.

rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - interval: 1m
    input_series:
      - series: 'up{cluster="c", instance="a", job="trefoil"}'
        values: 1x60 0x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilNodeDown, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilNodeDown
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c, instance: a, job: trefoil }
            exp_annotations:
              summary: a cannot be scraped
              runbook: docs/operating/runbook.md#trefoilnodedown

  - interval: 1m
    input_series:
      - series: 'trefoil_members{cluster="c", instance="a", job="trefoil", state="dead"}'
        values: 0x60 1x90
      - series: 'trefoil_members{cluster="c", instance="a", job="trefoil", state="alive"}'
        values: 3x60 2x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilMemberDead, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilMemberDead
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: A member of c is dead
              runbook: docs/operating/runbook.md#trefoilmemberdead

  - interval: 1m
    input_series:
      - series: 'trefoil_node_ready{cluster="c", instance="a", job="trefoil"}'
        values: 1x60 0x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilNodeNotReady, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilNodeNotReady
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, job: trefoil }
            exp_annotations:
              summary: a is running but not ready
              runbook: docs/operating/runbook.md#trefoilnodenotready

  - interval: 1m
    input_series:
      - series: 'trefoil_raft_has_leader{cluster="c", instance="a", job="trefoil"}'
        values: 1x60 0x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilNoRaftLeader, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilNoRaftLeader
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: c has no Raft leader
              runbook: docs/operating/runbook.md#trefoilnoraftleader

  - interval: 1m
    input_series:
      - series: 'trefoil_slots{cluster="c", instance="a", job="trefoil", state="unavailable"}'
        values: 0x60 5461x90
      - series: 'trefoil_slots{cluster="c", instance="a", job="trefoil", state="ok"}'
        values: 16384x60 10923x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilSlotsUnavailable, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilSlotsUnavailable
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: Some keys of c have no live primary
              runbook: docs/operating/runbook.md#trefoilslotsunavailable

  - interval: 1m
    input_series:
      - series: 'trefoil_slots{cluster="c", instance="a", job="trefoil", state="unassigned"}'
        values: 16384x60 5461x90
      - series: 'trefoil_slots_owned{cluster="c", instance="a", job="trefoil"}'
        values: 0x60 10923x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilSlotsUnassigned, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilSlotsUnassigned
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: Some slots of c have no owner
              runbook: docs/operating/runbook.md#trefoilslotsunassigned

  - interval: 1m
    input_series:
      - series: 'trefoil_unavailable_ranges{cluster="c", instance="a", job="trefoil", model="assertions"}'
        values: 0x60 2x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilRangesUnavailable, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilRangesUnavailable
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c, model: assertions }
            exp_annotations:
              summary: Some ranges of assertions in c are unavailable
              runbook: docs/operating/runbook.md#trefoilrangesunavailable

  - interval: 1m
    input_series:
      - series: 'trefoil_http_requests_total{cluster="c", instance="a", job="trefoil", route="/v1/query", method="GET", status="200"}'
        values: 0+600x60 36600+600x90
      - series: 'trefoil_http_requests_total{cluster="c", instance="a", job="trefoil", route="/readyz", method="GET", status="503"}'
        values: 0+600x60 36600+600x90
      - series: 'trefoil_http_requests_total{cluster="c", instance="a", job="trefoil", route="/active", method="GET", status="503"}'
        values: 0+600x150
      - series: 'trefoil_http_requests_total{cluster="c", instance="a", job="trefoil", route="/primary", method="GET", status="503"}'
        values: 0+600x150
      - series: 'trefoil_timeseries_http_requests_total{cluster="c", instance="a", job="trefoil", route="/write", status="503"}'
        values: 0+1x60 120+60x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilHttpErrors, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilHttpErrors
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a }
            exp_annotations:
              summary: a fails more than 5% of its HTTP requests
              runbook: docs/operating/runbook.md#trefoilhttperrors

  - interval: 1m
    input_series:
      - series: 'trefoil_under_replicated_ranges{cluster="c", instance="a", job="trefoil", model="keys"}'
        values: 0x60 1x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilUnderReplicated, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilUnderReplicated
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, model: keys }
            exp_annotations:
              summary: c has too few copies of some keys
              runbook: docs/operating/runbook.md#trefoilunderreplicated

  - interval: 1m
    input_series:
      - series: 'trefoil_replication_lag_seconds{cluster="c", instance="a", job="trefoil", peer="b:6379", model="keys"}'
        values: 0.02x60 45x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilReplicationLag, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilReplicationLag
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, peer: "b:6379", model: keys }
            exp_annotations:
              summary: b:6379 is more than 10 s behind on keys
              runbook: docs/operating/runbook.md#trefoilreplicationlag

  - interval: 1m
    input_series:
      - series: 'trefoil_owner_lag_seconds{cluster="c", instance="a", job="trefoil", model="timeseries"}'
        values: 0.2x60 45x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilOwnerBehind, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilOwnerBehind
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, model: timeseries }
            exp_annotations:
              summary: a may be missing acknowledged writes of timeseries
              runbook: docs/operating/runbook.md#trefoilownerbehind

  - interval: 1m
    input_series:
      - series: 'trefoil_hint_bytes{cluster="c", instance="a", job="trefoil", model="timeseries"}'
        values: 60000000-1000000x60 1000000+1000000x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilHintsGrowing, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilHintsGrowing
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, job: trefoil, model: timeseries }
            exp_annotations:
              summary: a keeps more and more timeseries for an unreachable node
              runbook: docs/operating/runbook.md#trefoilhintsgrowing

  - interval: 1m
    input_series:
      - series: 'trefoil_migrations_active{cluster="c", instance="a", job="trefoil"}'
        values: 1x60 1x90
      - series: 'trefoil_topology_version{cluster="c", instance="a", job="trefoil"}'
        values: 0+1x60 60+0x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilMigrationStuck, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilMigrationStuck
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: A migration in c does not advance
              runbook: docs/operating/runbook.md#trefoilmigrationstuck

  - interval: 1m
    input_series:
      - series: 'trefoil_wal_fsync_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", log="raft", le="0.01"}'
        values: 0+600x60 36000+0x90
      - series: 'trefoil_wal_fsync_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", log="raft", le="1"}'
        values: 0+600x60 36600+600x90
      - series: 'trefoil_wal_fsync_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", log="raft", le="+Inf"}'
        values: 0+600x60 36600+600x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilSlowFsync, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilSlowFsync
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, log: raft }
            exp_annotations:
              summary: Syncs of the raft log on a take over 250 ms at p99
              runbook: docs/operating/runbook.md#trefoilslowfsync

  - interval: 1m
    input_series:
      - series: 'trefoil_command_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", le="0.001"}'
        values: 0+600x60 36000+0x90
      - series: 'trefoil_command_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", le="0.5"}'
        values: 0+600x60 36600+600x90
      - series: 'trefoil_command_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", le="+Inf"}'
        values: 0+600x60 36600+600x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilSlowCommands, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilSlowCommands
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a }
            exp_annotations:
              summary: Redis commands on a take over 100 ms at p99
              runbook: docs/operating/runbook.md#trefoilslowcommands

  - interval: 1m
    input_series:
      - series: 'trefoil_write_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", model="assertions", le="0.05"}'
        values: 0+600x60 36000+0x90
      - series: 'trefoil_write_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", model="assertions", le="2.5"}'
        values: 0+600x60 36600+600x90
      - series: 'trefoil_write_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", model="assertions", le="+Inf"}'
        values: 0+600x60 36600+600x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilSlowWrites, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilSlowWrites
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, model: assertions }
            exp_annotations:
              summary: Writes of assertions on a take over 1 s at p99
              runbook: docs/operating/runbook.md#trefoilslowwrites

  - interval: 1m
    input_series:
      - series: 'trefoil_query_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", model="timeseries", le="0.1"}'
        values: 0+600x60 36000+0x90
      - series: 'trefoil_query_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", model="timeseries", le="10"}'
        values: 0+600x60 36600+600x90
      - series: 'trefoil_query_duration_seconds_bucket{cluster="c", instance="a", job="trefoil", model="timeseries", le="+Inf"}'
        values: 0+600x60 36600+600x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilSlowQueries, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilSlowQueries
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, model: timeseries }
            exp_annotations:
              summary: Queries of timeseries on a take over 2.5 s at p99
              runbook: docs/operating/runbook.md#trefoilslowqueries

  - interval: 1m
    input_series:
      - series: 'trefoil_disk_free_bytes{cluster="c", instance="a", job="trefoil"}'
        values: 50x60 10x90
      - series: 'trefoil_disk_size_bytes{cluster="c", instance="a", job="trefoil"}'
        values: 100x60 100x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilDiskLow, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilDiskLow
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, job: trefoil }
            exp_annotations:
              summary: a has less than 15% of its disk free
              runbook: docs/operating/runbook.md#trefoildisklow

  - interval: 1m
    input_series:
      - series: 'trefoil_disk_free_bytes{cluster="c", instance="a", job="trefoil"}'
        values: 10x60 3x90
      - series: 'trefoil_disk_size_bytes{cluster="c", instance="a", job="trefoil"}'
        values: 100x60 100x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilDiskAlmostFull, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilDiskAlmostFull
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c, instance: a, job: trefoil }
            exp_annotations:
              summary: a has less than 5% of its disk free
              runbook: docs/operating/runbook.md#trefoildiskalmostfull

  - interval: 1m
    input_series:
      - series: 'trefoil_keys_memory_bytes{cluster="c", instance="a", job="trefoil"}'
        values: 95x60 95x90
      - series: 'trefoil_keys_max_memory_bytes{cluster="c", instance="a", job="trefoil"}'
        values: 0x60 100x90
      - series: 'trefoil_keys_evicted_total{cluster="c", instance="a", job="trefoil"}'
        values: 0x60 0x90
      - series: 'trefoil_keys_memory_bytes{instance="cache"}'
        values: 99x60 99x90
      - series: 'trefoil_keys_max_memory_bytes{instance="cache"}'
        values: 100x60 100x90
      - series: 'trefoil_keys_evicted_total{instance="cache"}'
        values: 0+5x60 305+5x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilKeyMemoryHigh, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilKeyMemoryHigh
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, job: trefoil }
            exp_annotations:
              summary: Keys on a use over 90% of maxmemory
              runbook: docs/operating/runbook.md#trefoilkeymemoryhigh

  - interval: 1m
    input_series:
      - series: 'trefoil_gc_pause_seconds_total{cluster="c", instance="a", job="trefoil"}'
        values: 0+1x60 72+12x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilGcPauses, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilGcPauses
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, job: trefoil }
            exp_annotations:
              summary: a spends over 10% of its time in GC pauses
              runbook: docs/operating/runbook.md#trefoilgcpauses

  - interval: 1m
    input_series:
      - series: 'process_open_fds{cluster="c", instance="a", job="trefoil"}'
        values: 300x60 12000x90
      - series: 'process_max_fds{cluster="c", instance="a", job="trefoil"}'
        values: 16384x60 16384x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilFileDescriptorsLow, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilFileDescriptorsLow
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, job: trefoil }
            exp_annotations:
              summary: a uses over 70% of its file descriptors
              runbook: docs/operating/runbook.md#trefoilfiledescriptorslow

  - interval: 1m
    input_series:
      - series: 'trefoil_store_damaged{cluster="c", instance="a", job="trefoil", model="assertions"}'
        values: 0x60 1x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilStoreDamaged, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilStoreDamaged
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c, instance: a, job: trefoil, model: assertions }
            exp_annotations:
              summary: The store of assertions on a is damaged
              runbook: docs/operating/runbook.md#trefoilstoredamaged

  - interval: 1m
    input_series:
      - series: 'trefoil_certificate_expiry_timestamp_seconds{cluster="c", instance="a", job="trefoil", certificate="node"}'
        values: 2678400x60 2505600x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilCertificateExpiring, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, instance: a, job: trefoil, certificate: node }
            exp_annotations:
              summary: The node certificate of a expires within 30 days
              runbook: docs/operating/runbook.md#trefoilcertificateexpiring

  # Node b of c gets no reports. The node of d restarts while no archiver runs.
  - interval: 1m
    input_series:
      - series: 'trefoil_archive_lag_seconds{cluster="c", instance="a", job="trefoil"}'
        values: 1x60 61+60x90
      - series: 'trefoil_archive_lag_seconds{cluster="c", instance="b", job="trefoil"}'
        values: 0+60x150
      - series: 'trefoil_archive_lag_seconds{cluster="d", instance="a", job="trefoil"}'
        values: 1x60 stale
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilArchiveLag, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilArchiveLag
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: The archive of c is over 5 minutes behind
              runbook: docs/operating/runbook.md#trefoilarchivelag
          - exp_labels: { severity: warning, cluster: d }
            exp_annotations:
              summary: The archive of d is over 5 minutes behind
              runbook: docs/operating/runbook.md#trefoilarchivelag

  - interval: 1m
    input_series:
      - series: 'trefoil_archive_gap{cluster="c", instance="a", job="trefoil"}'
        values: 0x60 1x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilArchiveGap, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilArchiveGap
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: The archive of c has a gap, and no backup after it
              runbook: docs/operating/runbook.md#trefoilarchivegap

  # The clock starts at 0, which is 28.5 hours after the backup. A restart makes the node forget it.
  - interval: 1m
    input_series:
      - series: 'trefoil_backup_last_timestamp_seconds{cluster="c", instance="a", job="trefoil"}'
        values: -102600x60 stale
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilBackupTooOld, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilBackupTooOld
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: The newest backup of c is over 30 hours old
              runbook: docs/operating/runbook.md#trefoilbackuptooold

  - interval: 1m
    input_series:
      - series: 'trefoil_standby_lag_seconds{cluster="c", instance="a", job="trefoil", model="keys"}'
        values: 2x150
      - series: 'trefoil_standby_lag_seconds{cluster="c", instance="a", job="trefoil", model="assertions"}'
        values: 7x60 67+60x90
      - series: 'trefoil_standby_lag_seconds{cluster="c", instance="b", job="trefoil", model="keys"}'
        values: 0+60x150
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilStandbyLag, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilStandbyLag
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: The standby c is over a minute behind its source
              runbook: docs/operating/runbook.md#trefoilstandbylag

  - interval: 1m
    input_series:
      - series: 'trefoil_standby_stopped{cluster="c", instance="a", job="trefoil"}'
        values: 0x60 1x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilStandbyStopped, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilStandbyStopped
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: The follower of c has stopped with a problem
              runbook: docs/operating/runbook.md#trefoilstandbystopped

  - interval: 1m
    input_series:
      - series: 'trefoil_cluster_role{cluster="c", instance="a", job="trefoil", role="copying"}'
        values: 1x400
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilStandbyCopying, exp_alerts: [] }
      - eval_time: 370m
        alertname: TrefoilStandbyCopying
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: The standby c has not finished its first copy in 6 hours
              runbook: docs/operating/runbook.md#trefoilstandbycopying

  - interval: 1m
    input_series:
      - series: 'trefoil_cluster_role{cluster="c", instance="a", job="trefoil", role="active"}'
        values: 1x60 0x90
      - series: 'trefoil_cluster_role{cluster="c", instance="a", job="trefoil", role="sealed"}'
        values: 0x60 1x90
    alert_rule_test:
      - { eval_time: 60m, alertname: TrefoilClusterSealed, exp_alerts: [] }
      - eval_time: 120m
        alertname: TrefoilClusterSealed
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: c is sealed and takes no writes
              runbook: docs/operating/runbook.md#trefoilclustersealed
