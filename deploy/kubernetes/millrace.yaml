# A cluster of three brokers for Kubernetes 1.32 or newer. Set your image, make the secrets, and apply:
#   millrace create-access access --host millrace millrace.NAMESPACE.svc.cluster.local    # passwords and a certificate, in `access`
#   kubectl create secret generic millrace-access --from-file=access --from-literal=metrics.username=metrics
#   kubectl create secret generic millrace-cluster --from-literal=secret=$(openssl rand -hex 32)
#   kubectl create secret generic millrace-archive --from-literal=MILLRACE_ARCHIVE=s3://BUCKET/millrace --from-literal=AWS_REGION=REGION
#   kubectl apply -f deploy/kubernetes/millrace.yaml
# Clients connect to millrace:26500 with TLS, and trust access/ca.pem.
# The web page and the REST API are on millrace:8080; from your machine:
#   kubectl port-forward service/millrace 8080 26500
# Sign in as admin, with access/admin.password. docs/guide/cluster.md says how workers get in, and how to choose the numbers.
apiVersion: v1
kind: Service
metadata:
  name: millrace
  labels: { app: millrace }
spec:
  selector: { app: millrace }
  ports:
    - { name: grpc, port: 26500, targetPort: grpc, appProtocol: grpc }
    - { name: rest, port: 8080, targetPort: rest }
---
# Gives each broker a name. The brokers must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: millrace-brokers
  labels: { app: millrace }
spec:
  clusterIP: None
  selector: { app: millrace }
  publishNotReadyAddresses: true
  ports:
    - { name: internal, port: 26502, targetPort: internal }
    - { name: management, port: 9600, targetPort: management }
---
# With three replicas of each partition, one broker may be down at a time. It counts as down until it has its data and votes.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: millrace
  labels: { app: millrace }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: millrace }
---
# Only brokers may use the port between brokers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: millrace
  labels: { app: millrace }
spec:
  podSelector:
    matchLabels: { app: millrace }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: grpc }
        - { port: rest }
        - { port: management }
    - from:
        - podSelector:
            matchLabels: { app: millrace }
      ports:
        - { port: internal }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: millrace
  labels: { app: millrace }
spec:
  serviceName: millrace-brokers
  replicas: 3
  # All at once: a partition needs two of its three brokers.
  podManagementPolicy: Parallel
  # One broker at a time. The next one waits until this one is ready: it has its data, and the partitions allow mixed builds.
  # After a new image has proved itself, run `millrace admin finalize`. See docs/guide/upgrading.md.
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels: { app: millrace }
  template:
    metadata:
      labels: { app: millrace }
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: { type: RuntimeDefault } }
      # One broker for each machine, and the machines in different zones if there are some.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: millrace }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: millrace }
      containers:
        - name: broker
          image: millrace:0.5.0
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: MILLRACE_NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            # Kubernetes 1.35 copies this label from the node. Without it, the broker has no zone.
            - name: MILLRACE_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: MILLRACE_ADVERTISE_HOST, value: $(POD_NAME).millrace-brokers }
            - { name: MILLRACE_CLUSTER_SIZE, value: "3" }
            - { name: MILLRACE_PARTITIONS, value: "3" }
            - { name: MILLRACE_CLUSTER_SECRET_FILE, value: /etc/millrace/secret }
            - { name: MILLRACE_ACCESS, value: /secret/access/access.yaml }
            - { name: MILLRACE_TLS_CERTIFICATE, value: /secret/access/tls.pem }
            - { name: MILLRACE_TLS_KEY, value: /secret/access/tls.key }
            - { name: MILLRACE_MANAGEMENT_TLS, value: "on" }
            - name: MILLRACE_CONTACT_POINTS
              value: millrace-0.millrace-brokers:26502,millrace-1.millrace-brokers:26502,millrace-2.millrace-brokers:26502
          # The archive, without which there is no backup. Add AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY unless the service
          # account has a role, and AWS_ENDPOINT_URL_S3 for another store. See docs/guide/backup-and-restore.md.
          envFrom:
            - secretRef: { name: millrace-archive, optional: true }
          ports:
            - { name: grpc, containerPort: 26500 }
            - { name: rest, containerPort: 8080 }
            - { name: internal, containerPort: 26502 }
            - { name: management, containerPort: 9600 }
          # A start reads the log again: minutes, if there is much of it.
          startupProbe:
            httpGet: { path: /health/startup, port: management, scheme: HTTPS }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /health/live, port: management, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # A broker whose disk is nearly full stays in the Service: workers must reach it, because they free the disk.
          readinessProbe:
            httpGet: { path: /health/ready, port: management, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # A pod that ends leaves the Service at once, and this gives the proxies time to follow. Then the broker
            # gets SIGTERM and hands its partitions over.
            preStop:
              sleep: { seconds: 10 }
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # Without subPath, so that a new secret reaches the running brokers.
            - { name: cluster-secret, mountPath: /etc/millrace, readOnly: true }
            - { name: access, mountPath: /secret/access, readOnly: true }
      volumes:
        - name: cluster-secret
          secret: { secretName: millrace-cluster, defaultMode: 0440 }
        - name: access
          secret: { secretName: millrace-access, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
