# Alert rules for Prometheus. Add this file to `rule_files`, and change the limits to your needs.
groups:
  - name: millrace
    rules:
      - alert: MillraceBrokerDown
        expr: up{job="millrace"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.instance }} does not answer
      - alert: MillracePartitionUnhealthy
        expr: millrace_partition_healthy == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Partition {{ $labels.partition }} of {{ $labels.instance }} is not healthy
          description: GET /health/ready on the management port says why.
      - alert: MillraceReplicasMissing
        expr: max by (partition) (millrace_partition_missing_replicas) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Partition {{ $labels.partition }} lacks {{ $value }} replicas, and may stop when a broker fails
          description: Start the brokers that are down, then run 'millrace admin balance'.
      - alert: MillraceIncidents
        expr: sum by (process, element, type) (millrace_incidents_open) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} instances of {{ $labels.process }} are stuck at {{ $labels.element }} ({{ $labels.type }})"
      - alert: MillraceJobsWaitTooLong
        expr: max by (process, type) (millrace_jobs_oldest_age_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A job of type {{ $labels.type }} has waited for {{ $value | humanizeDuration }}
          description: Is a worker for this type running?
      - alert: MillraceExporterFails
        expr: millrace_exporter_healthy == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Exporter {{ $labels.exporter }} of {{ $labels.instance }} cannot export
      - alert: MillraceExporterBehind
        expr: max by (instance, exporter) (millrace_exporter_behind_milliseconds) > 300000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Exporter {{ $labels.exporter }} of {{ $labels.instance }} is behind, or was paused
          description: It misses records when it is behind by more than its option hold.
      - alert: MillraceExporterMissedRecords
        expr: increase(millrace_exporter_missed_records[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: Exporter {{ $labels.exporter }} has missed records, because it was too far behind
      - alert: MillraceRefusesCommands
        # While all partitions are full, the gateway refuses creations itself, and no partition counts them.
        expr: >-
          sum by (instance) (rate(millrace_gateway_calls_total{code="RESOURCE_EXHAUSTED"}[5m])) > 0
          or sum by (instance) (rate(millrace_partition_commands_refused[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} refuses commands, because it has too much work or too little disk space
