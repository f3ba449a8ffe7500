# Prometheus for ../two-sites/compose.yaml. The alerts need both job names, and a `namespace` that keeps the clusters apart.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: millrace
    basic_auth: { username: metrics, password_file: /secret/access/metrics.password }
    scheme: https
    tls_config: { ca_file: /secret/access/ca.pem }
    static_configs:
      - { targets: [east:9600], labels: { namespace: east } }
      - { targets: [west:9600], labels: { namespace: west } }
  - job_name: millrace-proxy
    basic_auth: { username: metrics, password_file: /secret/access/metrics.password }
    scheme: https
    tls_config: { ca_file: /secret/access/ca.pem }
    static_configs:
      - { targets: [proxy-east:9600], labels: { namespace: east } }
      - { targets: [proxy-west:9600], labels: { namespace: west } }
