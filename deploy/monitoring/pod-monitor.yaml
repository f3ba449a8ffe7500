# Lets the Prometheus Operator scrape the brokers of ../kubernetes/millrace.yaml. Add the labels that the podMonitorSelector
# of your Prometheus asks for, and apply it in the namespace of the brokers.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: millrace
  labels: { app: millrace }
spec:
  # Gives job="millrace", which the alert MillraceBrokerDown and the dashboard use.
  jobLabel: app
  selector:
    matchLabels: { app: millrace }
  podMetricsEndpoints:
    - { port: management, interval: 15s }
