# Tests of the alert rule for workers: `promtool test rules worker-alerts.test.yml`.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: only the type whose worker leaves after minute 2 is reported
    interval: 1m
    input_series:
      - { series: 'millrace_jobs_open{instance="a", type="left", state="waiting"}', values: 3x12 }
      - { series: 'millrace_jobs_open{instance="b", type="left", state="waiting"}', values: 4x12 }
      - { series: 'millrace_jobs_open{instance="a", type="left", state="running"}', values: 0x12 }
      - { series: 'millrace_workers_connected{instance="c", type="left", protocol="push"}', values: 1 1 1 stale }
      - { series: 'millrace_jobs_open{instance="a", type="served", state="waiting"}', values: 3x12 }
      - { series: 'millrace_workers_connected{instance="b", type="served", protocol="job-stream"}', values: 1x12 }
      - { series: 'millrace_jobs_open{instance="a", type="full", state="waiting"}', values: 3x12 }
      - { series: 'millrace_jobs_open{instance="b", type="full", state="running"}', values: 1x12 }
      - { series: 'millrace_jobs_open{instance="a", type="held", state="waiting"}', values: 0x12 }
      - { series: 'millrace_jobs_open{instance="a", type="held", state="suspended"}', values: 3x12 }
    alert_rule_test:
      - { alertname: MillraceJobsWithoutWorker, eval_time: 7m, exp_alerts: [] }
      - alertname: MillraceJobsWithoutWorker
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: warning, type: left }
            exp_annotations:
              summary: 7 jobs of type left wait, and no worker asks for them
              description: "'millrace workers' shows who is connected, and whether a worker has misspelled the type."
