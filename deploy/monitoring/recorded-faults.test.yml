# Written by `npm run generate -- alerts`: metrics of real brokers before, during and after each fault. Do not edit.

rule_files:
  - alerts.yml
evaluation_interval: 1m
tests:
  - name: a firewall separates all brokers
    interval: 1m
    input_series:
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: -0.001x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_gateway_calls_total{method="CreateProcessInstance",code="UNAVAILABLE",job="millrace",instance="broker-2"}', values: stale _x14 1x14 1x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 0x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 0x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 0x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 0x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 2x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 2x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 2x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="1",job="millrace",instance="broker-0"}', values: 0x14 stale _x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-0"}', values: 0x14 stale _x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="1",job="millrace",instance="broker-0"}', values: 1x14 stale _x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-0"}', values: 1x14 stale _x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceNoLeader"}', value: 1 }
          - { labels: '{alertname="MillraceReplicasMissing"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
  - name: a follower runs and gets nothing from its leader
    interval: 1m
    input_series:
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: -0.002x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: -0.002x14 -0.001x14 0x14 }
      - { series: 'millrace_gateway_calls_total{method="CreateProcessInstance",code="UNAVAILABLE",job="millrace",instance="broker-1"}', values: stale _x14 1x14 1x14 }
      - { series: 'millrace_gateway_calls_total{method="CreateProcessInstance",code="UNAVAILABLE",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 1x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 1x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="1",job="millrace",instance="broker-0"}', values: 0x14 12x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="1",job="millrace",instance="broker-0"}', values: 1x14 0x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceReplicaNotFollowing"}', value: 1 }
          - { labels: '{alertname="MillraceReplicasMissing"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
  - name: the leader is killed
    interval: 1m
    input_series:
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: 0x14 stale _x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: 0x14 0x14 -0.001x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_gateway_calls_total{method="CreateProcessInstance",code="UNAVAILABLE",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_gateway_calls_total{method="CreateProcessInstance",code="UNAVAILABLE",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 stale _x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 stale _x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 stale _x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 stale _x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 0x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 stale _x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 stale _x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 1x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 1x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="0",job="millrace",instance="broker-1"}', values: stale _x14 stale _x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="1",job="millrace",instance="broker-0"}', values: 0x14 stale _x14 stale _x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-0"}', values: 0x14 stale _x14 stale _x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-1"}', values: stale _x14 0x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="0",job="millrace",instance="broker-1"}', values: stale _x14 0x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="1",job="millrace",instance="broker-0"}', values: 1x14 stale _x14 stale _x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-0"}', values: 1x14 stale _x14 stale _x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-1"}', values: stale _x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 0x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceBrokerDown"}', value: 1 }
          - { labels: '{alertname="MillraceReplicaNotFollowing"}', value: 1 }
          - { labels: '{alertname="MillraceReplicasMissing"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
  - name: the clock of a follower is an hour ahead
    interval: 1m
    input_series:
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2591971x14 2591955x14 2591940x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2591970x14 2591955x14 2591940x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2591970x14 2591955x14 2591939x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2591971x14 2591955x14 2591940x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2591970x14 2591955x14 2591940x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2591970x14 2591955x14 2591939x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: -0.003x14 0x14 -0.002x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: -0.001x14 -0.003x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: -0.001x14 3600x14 0.001x14 }
      - { series: 'millrace_exporter_behind_milliseconds{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_missed_records_total{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceClockOffset"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
  - name: the target of an exporter is down
    interval: 1m
    input_series:
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2591939x14 2591924x14 2591909x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2591939x14 2591924x14 2591909x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2591939x14 2591924x14 2591908x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2591939x14 2591924x14 2591909x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2591939x14 2591924x14 2591909x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2591939x14 2591924x14 2591908x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: -0.001x14 0x14 -0.003x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: 0.001x14 0x14 -0.004x14 }
      - { series: 'millrace_exporter_behind_milliseconds{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 15050x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-1"}', values: 1x14 0x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_missed_records_total{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceExporterFails"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
  - name: the certificate between brokers ends in two days
    interval: 1m
    input_series:
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2591908x14 2591893x14 2591877x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2591908x14 2591892x14 2591877x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2591908x14 2591892x14 2591877x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2591908x14 172785x14 2505584x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2591908x14 172784x14 2505584x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2591908x14 172784x14 2505584x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: 0x14 0x14 0.001x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: 0x14 0.007x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: -0.004x14 0x14 0.002x14 }
      - { series: 'millrace_exporter_behind_milliseconds{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_missed_records_total{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceCertificateExpires"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
  - name: the certificate between brokers has ended
    interval: 1m
    input_series:
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2591877x14 2591862x14 2591846x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2591877x14 2591862x14 2591846x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2591877x14 2591862x14 2591846x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2505584x14 -86415x14 2505584x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2505584x14 -86415x14 2505584x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2505584x14 -86415x14 2505584x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: 0.001x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: 0x14 0.002x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: 0.002x14 0x14 0x14 }
      - { series: 'millrace_exporter_behind_milliseconds{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_missed_records_total{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceCertificateExpired"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
  - name: the renewed certificate is an empty file
    interval: 1m
    input_series:
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2591846x14 2591831x14 2591816x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2591846x14 2591831x14 2591815x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2591846x14 2591831x14 2591815x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2505584x14 2505569x14 2505584x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2505584x14 2505569x14 2505583x14 }
      - { series: 'millrace_certificate_expiry_timestamp_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2505584x14 2505569x14 2505583x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-ca.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-0"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-1"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_certificate_lifetime_seconds{use="brokers",file="/broker-cert.pem",job="millrace",instance="broker-2"}', values: 2592000x14 2592000x14 2592000x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_clock_offset_seconds{job="millrace",instance="broker-2"}', values: 0x14 0.005x14 0x14 }
      - { series: 'millrace_exporter_behind_milliseconds{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_dead_letters_total{exporter="orders",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_healthy{exporter="orders",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_exporter_missed_records_total{exporter="orders",partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-0"}', values: 0x14 1x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-1"}', values: 0x14 1x14 0x14 }
      - { series: 'millrace_file_reload_failed{flag="internal-tls-certificate",job="millrace",instance="broker-2"}', values: 0x14 1x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_commands_refused_total{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_has_leader{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_healthy{partition="1",job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_partition_leader{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_log_time_ahead_seconds{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-0"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_partition_missing_replicas{partition="1",job="millrace",instance="broker-2"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_behind_records{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 0x14 0x14 0x14 }
      - { series: 'millrace_replica_following{partition="1",broker="0",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'millrace_replica_following{partition="1",broker="2",job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-0"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-1"}', values: 1x14 1x14 1x14 }
      - { series: 'up{job="millrace",instance="broker-2"}', values: 1x14 1x14 1x14 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="MillraceFileReloadFails"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 44m
        exp_samples: []
