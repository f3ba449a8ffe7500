# Lets the Prometheus Operator scrape the brokers of ../kubernetes/millrace.yaml. Add the labels that the podMonitorSelector
# of your Prometheus asks for, and apply it in the namespace of the brokers.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: millrace
  labels: { app: millrace }
spec:
  # Gives job="millrace", or job="millrace-proxy" for the proxies of ../two-sites. The alerts and the dashboard use these.
  jobLabel: app
  selector:
    matchExpressions:
      - { key: app, operator: In, values: [millrace, millrace-proxy] }
  podMetricsEndpoints:
    - port: management
      interval: 15s
      scheme: https
      tlsConfig:
        serverName: millrace
        ca:
          secret: { name: millrace-access, key: ca.pem }
      basicAuth:
        username: { name: millrace-access, key: metrics.username }
        password: { name: millrace-access, key: metrics.password }
