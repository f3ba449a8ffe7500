# Prometheus for the brokers of ../kubernetes/millrace.yaml. It finds their pods, also those that are not ready, and needs
# the right to list and watch pods. With the Prometheus Operator, use pod-monitor.yaml instead.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: millrace
    # Mount this key and ca.pem of the secret millrace-access in the pod of Prometheus.
    basic_auth: { username: metrics, password_file: /secret/access/metrics.password }
    scheme: https
    # Pods are scraped by their addresses, which the certificate does not have.
    tls_config: { ca_file: /secret/access/ca.pem, server_name: millrace }
    kubernetes_sd_configs:
      - role: pod
        selectors:
          - { role: pod, label: "app in (millrace, millrace-proxy)" }
    relabel_configs:
      - { source_labels: [__meta_kubernetes_pod_container_port_name], regex: management, action: keep }
      # The proxies of ../two-sites get job="millrace-proxy".
      - { source_labels: [__meta_kubernetes_pod_label_app], target_label: job }
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: instance }
