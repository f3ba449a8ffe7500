# Prometheus for the brokers of ../compose.yaml. For other machines, change the targets: the management port of each broker.
# Keep the name of the job, because the alert MillraceBrokerDown and the dashboard use it.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: millrace
    # A user of the access file who may read. Without it, the metrics that name processes and job types are missing.
    basic_auth: { username: metrics, password_file: /secret/access/metrics.password }
    scheme: https
    tls_config: { ca_file: /secret/access/ca.pem }
    static_configs:
      - targets: [broker-0:9600, broker-1:9600, broker-2:9600]
