# Tests of the alert rules for fleets: `promtool test rules fleet-alerts.test.yml`.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: cluster 1 fails after minute 4, and is declared lost after minute 14
    interval: 1m
    input_series:
      - { series: 'millrace_proxy_list_version{instance="p"}', values: 7x20 }
      - { series: 'millrace_proxy_cluster_up{instance="p", cluster="0"}', values: 1x20 }
      - { series: 'millrace_proxy_cluster_up{instance="p", cluster="1"}', values: 1x4 0x15 }
      - { series: 'millrace_proxy_cluster_share{instance="p", cluster="0"}', values: 0.5x4 1x15 }
      - { series: 'millrace_proxy_cluster_share{instance="p", cluster="1"}', values: 0.5x4 0x15 }
      - { series: 'millrace_proxy_cluster_state{instance="p", cluster="1", state="active"}', values: 1x14 0x5 }
      - { series: 'millrace_proxy_cluster_state{instance="p", cluster="1", state="lost"}', values: 0x14 1x5 }
      - { series: 'millrace_link_up{instance="a", cluster="1"}', values: 1x4 0x15 }
      - { series: 'millrace_link_behind{instance="a", cluster="1"}', values: 0x6 1x13 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 4m, exp_samples: [] }
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="MillraceClusterDown", cluster="1"}', value: 1 }
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - { labels: '{alertname="MillraceClusterDown", cluster="1"}', value: 1 }
          - { labels: '{alertname="MillraceLinkDown", cluster="1"}', value: 1 }
          - { labels: '{alertname="MillraceLinkBehind", cluster="1"}', value: 1 }
      - { expr: ALERTS, eval_time: 17m, exp_samples: [] }
  - name: one cluster stalls again and again, and another one once
    interval: 1m
    input_series:
      - { series: 'millrace_proxy_cluster_impaired{instance="p", cluster="0"}', values: 0 0 0 1 0 0 0 0 }
      - { series: 'millrace_proxy_cluster_impaired{instance="p", cluster="1"}', values: 0 1 1 1 0 1 1 1 }
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="MillraceClusterImpaired", cluster="1"}', value: 1 }
  - name: a proxy is dead, one has no list, one has no cluster for new work, and one is well
    interval: 1m
    input_series:
      - { series: 'up{job="millrace-proxy", instance="dead"}', values: 0x5 }
      - { series: 'up{job="millrace-proxy", instance="well"}', values: 1x5 }
      - { series: 'millrace_proxy_list_version{instance="unfounded"}', values: 0x5 }
      - { series: 'millrace_proxy_list_version{instance="cut-off"}', values: 7x5 }
      - { series: 'millrace_proxy_list_version{instance="well"}', values: 7x5 }
      - { series: 'millrace_proxy_cluster_share{instance="cut-off", cluster="0"}', values: 0x5 }
      - { series: 'millrace_proxy_cluster_share{instance="well", cluster="0"}', values: 1x5 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="MillraceProxyDown", instance="dead"}', value: 1 }
          - { labels: '{alertname="MillraceNoClusterTakesWork", instance="unfounded"}', value: 1 }
          - { labels: '{alertname="MillraceNoClusterTakesWork", instance="cut-off"}', value: 1 }
