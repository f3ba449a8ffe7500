# What a site has besides its brokers. kustomization.yaml says how to apply it.
# The address of this cluster for the proxies and brokers of all sites. Add your cloud's annotation for an internal load balancer.
apiVersion: v1
kind: Service
metadata:
  name: millrace-gateways
  labels: { app: millrace }
spec:
  type: LoadBalancer
  # Narrow this to the networks of your sites.
  loadBalancerSourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
  selector: { app: millrace }
  ports:
    - { name: grpc, port: 26500, targetPort: grpc }
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-proxy
  labels: { app: millrace-proxy }
spec:
  selector: { app: millrace-proxy }
  ports:
    - { name: grpc, port: 26500, targetPort: grpc, appProtocol: grpc }
    - { name: rest, port: 8080, targetPort: rest }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: millrace-proxy
  labels: { app: millrace-proxy }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: millrace-proxy }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: millrace-proxy
  labels: { app: millrace-proxy }
spec:
  replicas: 2
  selector:
    matchLabels: { app: millrace-proxy }
  template:
    metadata:
      labels: { app: millrace-proxy }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: { type: RuntimeDefault } }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: millrace-proxy }
      containers:
        - name: proxy
          image: millrace:0.5.0
          args: [proxy, --host, 0.0.0.0]
          env:
            - name: MILLRACE_SITE
              valueFrom: { configMapKeyRef: { name: millrace-site, key: site } }
            - name: MILLRACE_CLUSTERS
              valueFrom: { configMapKeyRef: { name: millrace-site, key: clusters } }
            - { name: MILLRACE_ACCESS, value: /secret/access/access.yaml }
            - { name: MILLRACE_TLS_CERTIFICATE, value: /secret/access/tls.pem }
            - { name: MILLRACE_TLS_KEY, value: /secret/access/tls.key }
            - { name: MILLRACE_MANAGEMENT_TLS, value: "on" }
            - { name: MILLRACE_FLEET_TLS_CA, value: /secret/access/ca.pem }
            - { name: MILLRACE_FLEET_CREDENTIALS_FILE, value: /secret/access/fleet.credentials }
          ports:
            - { name: grpc, containerPort: 26500 }
            - { name: rest, containerPort: 8080 }
            - { name: management, containerPort: 9600 }
          startupProbe:
            httpGet: { path: /health/startup, port: management, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /health/live, port: management, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Ready while any cluster is up, also that of another site.
          readinessProbe:
            httpGet: { path: /health/ready, port: management, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # Time for the Service to stop sending new connections.
            preStop:
              sleep: { seconds: 10 }
          resources:
            requests: { cpu: "1", memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: access, mountPath: /secret/access, readOnly: true }
      volumes:
        - name: access
          secret: { secretName: millrace-access, defaultMode: 0440 }
