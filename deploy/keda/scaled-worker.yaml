# Scales the Deployment `payment-worker` by the backlog of the job type `charge-card`. See docs/guide/autoscaling.md.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: payment-worker
spec:
  scaleTargetRef:
    name: payment-worker
  minReplicaCount: 0
  maxReplicaCount: 20
  pollingInterval: 15
  # Seconds without a job until the last pod is stopped.
  cooldownPeriod: 300
  # While the brokers cannot tell the backlog, keep the running pods, and at least two. Before KEDA 2.17, remove `behavior`.
  fallback:
    failureThreshold: 4
    replicas: 2
    behavior: currentReplicasIfHigher
  triggers:
    - type: metrics-api
      metricType: AverageValue
      metadata:
        # KEDA calls from its own namespace, so the name includes that of the brokers.
        url: https://millrace.default.svc.cluster.local:8080/millrace/v1/job-backlog?type=charge-card
        valueLocation: backlog
        # Jobs that one pod runs at once.
        targetValue: "32"
        authMode: basic
      authenticationRef:
        name: millrace-reader
---
# A user of the access file who may read:
#   kubectl create secret generic millrace-reader --from-literal=username=keda --from-literal=password=...
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  name: millrace-reader
spec:
  secretTargetRef:
    - { parameter: username, name: millrace-reader, key: username }
    - { parameter: password, name: millrace-reader, key: password }
