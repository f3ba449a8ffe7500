# Alert rules for Prometheus. Add this file to `rule_files`, and change the limits to your needs.
# The label `namespace` keeps several clusters in one Prometheus apart. If yours is another one, replace it.
groups:
  - name: millrace
    rules:
      - alert: MillraceBrokerDown
        expr: up{job="millrace"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.instance }} does not answer
      - alert: MillraceNoLeader
        expr: max by (namespace, partition) (millrace_partition_has_leader or millrace_partition_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Partition {{ $labels.partition }} has no leader, and accepts no commands
          description: More than half of its brokers must run and reach each other. 'millrace status' says what to do.
      - alert: MillraceReplicaNotFollowing
        expr: min by (namespace, partition, broker) (millrace_replica_following) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} does not follow the leader of partition {{ $labels.partition }}
          description: The partition may stop when another broker fails. 'millrace status' says why.
      - alert: MillraceReplicaBehind
        expr: max by (namespace, partition, broker) (millrace_replica_behind_records) > 100000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} is {{ $value }} records behind the leader of partition {{ $labels.partition }}
          description: Its disk or its network is too slow for the load.
      - alert: MillracePartitionUnhealthy
        expr: millrace_partition_healthy == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Partition {{ $labels.partition }} of {{ $labels.instance }} is not healthy
          description: GET /health/ready on the management port says why.
      - alert: MillraceMemoryNearlyFull
        # New work is refused from 1 on.
        expr: >-
          sum by (namespace, instance) (millrace_partition_memory_bytes)
          / max by (namespace, instance) (millrace_partition_memory_budget_bytes) > 0.7
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory budget
          description: It will refuse new work. Start workers, resolve incidents, shorten the time to live of messages, or add memory.
      - alert: MillraceReplicasMissing
        expr: max by (namespace, partition) (millrace_partition_missing_replicas) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Partition {{ $labels.partition }} lacks {{ $value }} replicas, and may stop when a broker fails
          description: Start the brokers that are down, then run 'millrace admin balance'.
      - alert: MillraceZoneAtRisk
        # A replica that moves makes the number of voters even for a while.
        expr: max by (namespace, partition) (millrace_partition_critical_zones) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Partition {{ $labels.partition }} would stop if one zone were lost
          description: "'millrace status' names the zone, and says what to do."
      - alert: MillraceClockOffset
        # From 5 s on, the broker does not lead.
        expr: abs(millrace_clock_offset_seconds) > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} away from those of the other brokers
          description: Synchronize the clocks with NTP.
      - alert: MillraceLogTimeAhead
        expr: max by (namespace, partition) (millrace_partition_log_time_ahead_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The time of partition {{ $labels.partition }} is {{ $value | humanizeDuration }} ahead of the clocks
          description: A leader had a wrong clock. See the broker flag --reset-log-time.
      - alert: MillraceCertificateExpires
        # In the last fifth of its life and at most 14 days before its end, so that short-lived certificates are quiet.
        expr: >-
          millrace_certificate_expiry_timestamp_seconds - time() > 0
          < clamp_max(millrace_certificate_lifetime_seconds / 5, 14 * 86400)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Renew it. The broker reloads the file without a restart.
      - alert: MillraceCertificateExpired
        expr: millrace_certificate_expiry_timestamp_seconds <= time()
        labels: { severity: critical }
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} has expired, so new connections fail
          description: Renew it. The broker reloads the file without a restart.
      - alert: MillraceFileReloadFails
        expr: millrace_file_reload_failed == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} cannot use the changed file of --{{ $labels.flag }}, and keeps the previous one
          description: Its log says why. It would not start with this file.
      - alert: MillraceIncidents
        expr: sum by (process, element, type) (millrace_incidents_open) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} instances of {{ $labels.process }} are stuck at {{ $labels.element }} ({{ $labels.type }})"
      - alert: MillraceRunsFailed
        # The counter serves brokers without a history. The first failure of a type creates its series, which increase() does not see.
        expr: >-
          sum by (type) (millrace_runs{state="failed"}) > 0
          or sum by (type) (
            (millrace_runs_failed_total unless millrace_runs_failed_total offset 15m) or increase(millrace_runs_failed_total[15m])
          ) > 0 unless sum by (type) (millrace_runs)
        labels: { severity: warning }
        annotations:
          summary: Runs of {{ $labels.type }} have failed for good
          description: List them with 'millrace runs --state failed'. After a fix, run 'millrace runs retry-all', or dismiss them with 'delete-all'.
      - alert: MillraceJobsKeepFailing
        expr: sum by (type) (millrace_jobs_failing) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} jobs of type {{ $labels.type }} keep failing"
          description: "'millrace instances --state retrying' shows their errors."
      - alert: MillraceFailedRunsNearLimit
        expr: max by (partition) (millrace_failed_runs_used_ratio) > 0.8
        labels: { severity: warning }
        annotations:
          summary: The failed runs of partition {{ $labels.partition }} use {{ $value | humanizePercentage }} of their limit
          description: Past it, new jobs of the types that fill it are refused. Run 'millrace runs retry-all' or 'delete-all'.
      - alert: MillraceNoFittingWorker
        expr: sum by (type) (increase(millrace_jobs_no_fitting_worker_total[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Runs of {{ $labels.type }} have found no fitting worker for 15 minutes
          description: List them with 'millrace runs --state waiting'. Their errors say which code they need, and they go on once it is deployed.
      - alert: MillraceJobsWaitTooLong
        expr: max by (process, type) (millrace_jobs_oldest_age_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A job of type {{ $labels.type }} has waited for {{ $value | humanizeDuration }}
          description: Is a worker for this type running?
      - alert: MillraceJobsBackOff
        # A busy type always has a few jobs that back off.
        expr: >-
          sum by (namespace, type) (millrace_jobs_open{state="backing_off"})
          > sum by (namespace, type) (millrace_jobs_open{state=~"waiting|running"})
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} jobs of type {{ $labels.type }} have failed and back off"
          description: "'millrace instances --state retrying' shows their errors."
      - alert: MillraceJobPickupSlow
        # Jobs of a type with a limit wait on purpose.
        expr: >-
          histogram_quantile(0.95, sum by (namespace, type, le) (rate(millrace_job_wait_seconds_bucket[5m]))) > 10
          unless on (namespace, type) millrace_limit_waiting_jobs
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One in 20 jobs of type {{ $labels.type }} waits more than 10 s for a worker
          description: Add workers for this type, or raise the number of jobs that each takes at a time.
      - alert: MillraceJobsWithoutWorker
        expr: >-
          sum by (namespace, type) (millrace_jobs_open{state="waiting"}) > 0
          unless sum by (namespace, type) (millrace_jobs_open{state="running"}) > 0
          unless sum by (namespace, type) (millrace_workers_connected) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} jobs of type {{ $labels.type }} wait, and no worker asks for them"
          description: "'millrace workers' shows who is connected, and whether a worker has misspelled the type."
      - alert: MillraceExporterFails
        expr: millrace_exporter_healthy == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Exporter {{ $labels.exporter }} of {{ $labels.instance }} cannot export
          description: "'millrace status' says why."
      - alert: MillraceExporterDeadLetters
        expr: increase(millrace_exporter_dead_letters_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: The target of exporter {{ $labels.exporter }} has refused records
          description: They are in the dead-letter file in the data folder of {{ $labels.instance }}.
      - alert: MillraceExporterBehind
        expr: max by (instance, exporter) (millrace_exporter_behind_milliseconds) > 300000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Exporter {{ $labels.exporter }} of {{ $labels.instance }} is behind, or was paused
          description: The brokers keep the log for it, and refuse new work once that fills a disk. Repair its target, or give up its records with 'millrace admin exporter {{ $labels.exporter }} drop'.
      - alert: MillraceExporterMissedRecords
        expr: increase(millrace_exporter_missed_records_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: Exporter {{ $labels.exporter }} has missed records, because it was too far behind
      - alert: MillraceStandbyBehind
        expr: millrace_standby_lag_seconds > 60
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Standby {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its cluster
          description: "'millrace status --standby' says why."
      - alert: MillraceStandbyFails
        expr: millrace_standby_healthy == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Standby {{ $labels.instance }} has no consistent copy, or cannot read the archive
          description: "'millrace status --standby' says why."
      - alert: MillraceArchiveBehind
        expr: max by (partition) (millrace_archive_restore_point_age_seconds) > 60
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The newest point that partition {{ $labels.partition }} can be restored to is {{ $value | humanizeDuration }} old
          description: "'millrace status' says why."
      - alert: MillraceArchiveFails
        expr: min by (partition) (millrace_archive_healthy) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The log or a base of partition {{ $labels.partition }} cannot be written to the archive
          description: "'millrace status' says why."
      - alert: MillraceArchiveGap
        expr: sum by (partition) (increase(millrace_archive_gaps_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: The archive of partition {{ $labels.partition }} has a gap, because its store has lost objects, or was down or slow for too long
          description: "'millrace backup list' shows the times that can be restored."
      - alert: MillraceRefusesCommands
        # While all partitions are full, the gateway refuses creations itself, and no partition counts them.
        expr: >-
          sum by (instance) (rate(millrace_gateway_calls_total{code="RESOURCE_EXHAUSTED"}[5m])) > 0
          or sum by (instance) (rate(millrace_partition_commands_refused_total[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} refuses commands, because it has too much work or too little disk space
  # For several clusters behind proxies. Without a fleet, these metrics do not exist.
  - name: millrace-fleet
    rules:
      - alert: MillraceProxyDown
        expr: up{job="millrace-proxy"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Proxy {{ $labels.instance }} does not answer
      - alert: MillraceClusterDown
        expr: >-
          count by (namespace, cluster) (
          millrace_proxy_cluster_up == 0 unless ignoring (state) millrace_proxy_cluster_state{state="lost"} == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Cluster {{ $labels.cluster }} is unavailable to {{ $value }} proxies
          description: Its instances wait, and calls with its ids are refused. 'millrace clusters' says why.
      - alert: MillraceClusterImpaired
        # An average, because a lasting stall seems to end whenever its commands time out.
        expr: count by (namespace, cluster) (avg_over_time(millrace_proxy_cluster_impaired[3m]) > 0.5)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Cluster {{ $labels.cluster }} answers heartbeats, but its commands hang, it has no leader, or it is paused
          description: New instances avoid it, and its own wait. Check its disks, and 'millrace status' at its own address.
      - alert: MillraceNoClusterTakesWork
        # A proxy without a list has no metrics of clusters.
        expr: >-
          sum by (namespace, instance) (millrace_proxy_cluster_share) == 0
          or sum by (namespace, instance) (millrace_proxy_list_version) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Proxy {{ $labels.instance }} has no cluster for new instances
          description: No active cluster answers, or the fleet is not founded. See 'millrace clusters' and the proxy's log.
      - alert: MillraceLinkDown
        # Without `instance`, so that it keeps firing when another broker leads partition 1.
        expr: >-
          min by (namespace, cluster) (millrace_link_up) == 0
          unless on (cluster) millrace_proxy_cluster_state{state="lost"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Brokers cannot reach cluster {{ $labels.cluster }}, so messages and signals do not cross
          description: Brokers need its addresses, and the same --fleet-tls and credentials flags as a proxy.
      - alert: MillraceLinkBehind
        expr: >-
          max by (namespace, cluster) (millrace_link_behind) == 1
          unless on (cluster) millrace_proxy_cluster_state{state="lost"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Cluster {{ $labels.cluster }} lacks deployments of the home
          description: New instances avoid it until it has them. 'millrace clusters' says why.
