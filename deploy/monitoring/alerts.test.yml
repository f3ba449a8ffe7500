# Tests of the alert rules: `promtool test rules alerts.test.yml`.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'millrace_runs_failed_total{type="sync", instance="a"}'
        values: _x5 1x30 2x5
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceRunsFailed
        exp_alerts: &runsFailed
          - exp_labels: { severity: warning, type: sync }
            exp_annotations:
              summary: Runs of sync have failed for good
              description: List them with 'millrace runs --state failed'. After a fix, run 'millrace runs retry-all', or dismiss them with 'delete-all'.
      - eval_time: 30m
        alertname: MillraceRunsFailed
        exp_alerts: []
      - eval_time: 38m
        alertname: MillraceRunsFailed
        exp_alerts: *runsFailed
  # With a history, the alert lasts exactly as long as the failed runs.
  - interval: 1m
    input_series:
      - series: 'millrace_runs_failed_total{type="sync", instance="a"}'
        values: _x5 1x30 2x5
      - series: 'millrace_runs{type="sync", state="failed", instance="a"}'
        values: 0x4 1x28 0x8
    alert_rule_test:
      - { alertname: MillraceRunsFailed, eval_time: 30m, exp_alerts: *runsFailed }
      - { alertname: MillraceRunsFailed, eval_time: 38m, exp_alerts: [] }
  - interval: 1m
    input_series:
      - series: 'millrace_jobs_failing{process="job.sync", type="sync", instance="a"}'
        values: 20x20 0x5
      - series: 'millrace_jobs_open{type="sync", state="running", instance="a"}'
        values: 500x25
    alert_rule_test:
      - alertname: MillraceJobsKeepFailing
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, type: sync }
            exp_annotations:
              summary: 20 jobs of type sync keep failing
              description: "'millrace instances --state retrying' shows their errors."
      - { alertname: MillraceJobsKeepFailing, eval_time: 22m, exp_alerts: [] }
  - interval: 1m
    input_series:
      - series: 'millrace_failed_runs_used_ratio{partition="1", instance="a"}'
        values: 0.8x4 0.9x5
    alert_rule_test:
      - eval_time: 3m
        alertname: MillraceFailedRunsNearLimit
        exp_alerts: []
      - eval_time: 6m
        alertname: MillraceFailedRunsNearLimit
        exp_alerts:
          - exp_labels: { severity: warning, partition: "1" }
            exp_annotations:
              summary: The failed runs of partition 1 use 90% of their limit
              description: Past it, new jobs of the types that fill it are refused. Run 'millrace runs retry-all' or 'delete-all'.
  - interval: 1m
    input_series:
      - series: 'millrace_jobs_no_fitting_worker_total{type="order", instance="a"}'
        values: 1+1x20 21x10
    alert_rule_test:
      - eval_time: 10m
        alertname: MillraceNoFittingWorker
        exp_alerts: []
      - eval_time: 18m
        alertname: MillraceNoFittingWorker
        exp_alerts:
          - exp_labels: { severity: warning, type: order }
            exp_annotations:
              summary: Runs of order have found no fitting worker for 15 minutes
              description: List them with 'millrace runs --state waiting'. Their errors say which code they need, and they go on once it is deployed.
      - eval_time: 28m
        alertname: MillraceNoFittingWorker
        exp_alerts: []
  - interval: 1m
    input_series:
      - series: 'millrace_partition_memory_bytes{partition="1", instance="a"}'
        values: 40x10
      - series: 'millrace_partition_memory_bytes{partition="2", instance="a"}'
        values: 10x4 35x5
      - series: 'millrace_partition_memory_budget_bytes{partition="1", instance="a"}'
        values: 100x10
      - series: 'millrace_partition_memory_budget_bytes{partition="2", instance="a"}'
        values: 100x10
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceMemoryNearlyFull
        exp_alerts: []
      - eval_time: 9m
        alertname: MillraceMemoryNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: Broker a uses 75% of its memory budget
              description: It will refuse new work. Start workers, resolve incidents, shorten the time to live of messages, or add memory.
  - interval: 1m
    input_series:
      - series: 'millrace_incidents_open{process="order", element="charge", type="JOB_NO_RETRIES"}'
        values: 0x4 3x20
      - series: 'millrace_jobs_oldest_age_seconds{process="order", type="ship"}'
        values: 500+60x20
      - series: 'millrace_exporter_healthy{exporter="kafka", instance="a"}'
        values: 1x20
      - series: 'millrace_exporter_behind_milliseconds{exporter="kafka", partition="1", instance="a"}'
        values: 0+60000x20
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceIncidents
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceIncidents
        exp_alerts:
          - exp_labels: { severity: warning, process: order, element: charge, type: JOB_NO_RETRIES }
            exp_annotations: { summary: 3 instances of order are stuck at charge (JOB_NO_RETRIES) }
      - eval_time: 10m
        alertname: MillraceJobsWaitTooLong
        exp_alerts:
          - exp_labels: { severity: warning, process: order, type: ship }
            exp_annotations:
              summary: A job of type ship has waited for 18m 20s
              description: Is a worker for this type running?
      - eval_time: 10m
        alertname: MillraceExporterFails
        exp_alerts: []
      - eval_time: 9m
        alertname: MillraceExporterBehind
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceExporterBehind
        exp_alerts:
          - exp_labels: { severity: warning, exporter: kafka, instance: a }
            exp_annotations:
              summary: Exporter kafka of a is behind, or was paused
              description: The brokers keep the log for it, and refuse new work once that fills a disk. Repair its target, or give up its records with 'millrace admin exporter kafka drop'.
  - interval: 1m
    input_series:
      - series: 'millrace_partition_critical_zones{partition="1", instance="a"}'
        values: 1x40
      - series: 'millrace_partition_critical_zones{partition="2", instance="a"}'
        values: 1x10 0x30
    alert_rule_test:
      - eval_time: 35m
        alertname: MillraceZoneAtRisk
        exp_alerts:
          - exp_labels: { severity: warning, partition: "1" }
            exp_annotations:
              summary: Partition 1 would stop if one zone were lost
              description: "'millrace status' names the zone, and says what to do."
  # Faults that take too long to record. The others are in recorded-faults.test.yml.
  - interval: 1m
    input_series:
      - series: 'millrace_replica_behind_records{partition="1", broker="1", instance="a"}'
        values: 200000x20
      - series: 'millrace_replica_behind_records{partition="1", broker="2", instance="a"}'
        values: 900x20
      - series: 'millrace_partition_log_time_ahead_seconds{partition="1", instance="a"}'
        values: 3600x20
      - series: 'millrace_exporter_dead_letters_total{exporter="kafka", instance="a"}'
        values: 0x9 1x10
      # A certificate for one day with a third of it left is about to be renewed, and is no reason for an alert.
      - series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers", file="short.pem", instance="a"}'
        values: 28800x20
      - series: 'millrace_certificate_lifetime_seconds{use="brokers", file="short.pem", instance="a"}'
        values: 86400x20
    alert_rule_test:
      - eval_time: 15m
        alertname: MillraceReplicaBehind
        exp_alerts:
          - exp_labels: { severity: warning, partition: "1", broker: "1" }
            exp_annotations:
              summary: Broker 1 is 200000 records behind the leader of partition 1
              description: Its disk or its network is too slow for the load.
      - eval_time: 15m
        alertname: MillraceLogTimeAhead
        exp_alerts:
          - exp_labels: { severity: warning, partition: "1" }
            exp_annotations:
              summary: The time of partition 1 is 1h 0m 0s ahead of the clocks
              description: A leader had a wrong clock. See the broker flag --reset-log-time.
      - eval_time: 8m
        alertname: MillraceExporterDeadLetters
        exp_alerts: []
      - eval_time: 15m
        alertname: MillraceExporterDeadLetters
        exp_alerts:
          - exp_labels: { severity: warning, exporter: kafka, instance: a }
            exp_annotations:
              summary: The target of exporter kafka has refused records
              description: They are in the dead-letter file in the data folder of a.
      - eval_time: 15m
        alertname: MillraceCertificateExpires
        exp_alerts: []
  # A standby cannot read the archive from minute 5 to minute 25.
  - interval: 1m
    input_series:
      - series: 'millrace_standby_lag_seconds{instance="s"}'
        values: 1x4 0+60x20 1x10
      - series: 'millrace_standby_healthy{instance="s"}'
        values: 1x4 0x20 1x10
    alert_rule_test:
      - eval_time: 15m
        alertname: MillraceStandbyBehind
        exp_alerts:
          - exp_labels: { severity: critical, instance: s }
            exp_annotations:
              summary: Standby s is 10m 0s behind its cluster
              description: "'millrace status --standby' says why."
      - eval_time: 22m
        alertname: MillraceStandbyFails
        exp_alerts:
          - exp_labels: { severity: warning, instance: s }
            exp_annotations:
              summary: Standby s has no consistent copy, or cannot read the archive
              description: "'millrace status --standby' says why."
      - eval_time: 30m
        alertname: MillraceStandbyBehind
        exp_alerts: []
  # The store of partition 1 is down from minute 5 to minute 25, and leaves a gap.
  - interval: 1m
    input_series:
      - series: 'millrace_archive_restore_point_age_seconds{partition="1", instance="a"}'
        values: 1x4 0+60x20 1x10
      - series: 'millrace_archive_restore_point_age_seconds{partition="2", instance="b"}'
        values: 1x36
      - series: 'millrace_archive_healthy{partition="1", instance="a"}'
        values: 1x4 0x20 1x10
      - series: 'millrace_archive_gaps_total{partition="1", instance="a"}'
        values: 0x25 1x10
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceArchiveBehind
        exp_alerts: []
      - eval_time: 15m
        alertname: MillraceArchiveBehind
        exp_alerts:
          - exp_labels: { severity: critical, partition: "1" }
            exp_annotations:
              summary: The newest point that partition 1 can be restored to is 10m 0s old
              description: "'millrace status' says why."
      - eval_time: 22m
        alertname: MillraceArchiveFails
        exp_alerts:
          - exp_labels: { severity: warning, partition: "1" }
            exp_annotations:
              summary: The log or a base of partition 1 cannot be written to the archive
              description: "'millrace status' says why."
      - eval_time: 22m
        alertname: MillraceArchiveGap
        exp_alerts: []
      - eval_time: 30m
        alertname: MillraceArchiveBehind
        exp_alerts: []
      - eval_time: 30m
        alertname: MillraceArchiveGap
        exp_alerts:
          - exp_labels: { severity: warning, partition: "1" }
            exp_annotations:
              summary: The archive of partition 1 has a gap, because its store has lost objects, or was down or slow for too long
              description: "'millrace backup list' shows the times that can be restored."
