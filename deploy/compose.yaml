# Three brokers on one machine, to try a cluster. In a clone: docker compose -f deploy/compose.yaml up
# Clients connect to 127.0.0.1:26500, 26510 or 26520. The web page and the REST API are on 8080, 8090 and 8100.
# The users are admin and worker: docker compose -f deploy/compose.yaml exec broker-0 cat /secret/access/admin.password
# All ports use TLS. Clients must trust: docker compose -f deploy/compose.yaml cp broker-0:/secret/access/ca.pem .
# With --profile monitoring before `up`, Prometheus and the alerts are on 127.0.0.1:9090.
# For real use, run each broker on a machine of its own.
name: millrace

x-broker: &broker
  # The service `secret` builds it. Several services that build one tag collide.
  image: millrace
  pull_policy: never
  restart: unless-stopped
  # The broker hands its partitions over and writes its state. That takes seconds.
  stop_grace_period: 30s
  depends_on:
    secret: { condition: service_completed_successfully }

x-cluster: &cluster
  MILLRACE_CLUSTER_SIZE: "3"
  MILLRACE_PARTITIONS: "3"
  MILLRACE_CONTACT_POINTS: broker-0:26502,broker-1:26502,broker-2:26502
  MILLRACE_CLUSTER_SECRET_FILE: /secret/cluster
  MILLRACE_ACCESS: /secret/access/access.yaml
  MILLRACE_TLS_CERTIFICATE: /secret/access/tls.pem
  MILLRACE_TLS_KEY: /secret/access/tls.key
  MILLRACE_MANAGEMENT_TLS: "on"

services:
  # Writes the secret that the brokers share, users with random passwords and a certificate, at the first start.
  secret:
    image: millrace
    build: ..
    pull_policy: build
    entrypoint:
      - sh
      - -ec
      - |
        test -s /data/cluster || node -p 'crypto.randomBytes(32).toString("hex")' > /data/cluster
        chmod go-r /data/cluster
        node node_modules/@millrace/broker/bin/millrace.js create-access /data/access --host broker-0 broker-1 broker-2
        # Prometheus runs as another user.
        chmod go+x /data/access
        chmod go+r /data/access/metrics.password /data/access/ca.pem
    volumes: [secret:/data]
  broker-0:
    <<: *broker
    environment: { <<: *cluster, MILLRACE_NODE_ID: "0", MILLRACE_ADVERTISE_HOST: broker-0 }
    ports: ["127.0.0.1:26500:26500", "127.0.0.1:8080:8080", "127.0.0.1:9600:9600"]
    volumes: [data-0:/data, secret:/secret:ro]
  broker-1:
    <<: *broker
    environment: { <<: *cluster, MILLRACE_NODE_ID: "1", MILLRACE_ADVERTISE_HOST: broker-1 }
    ports: ["127.0.0.1:26510:26500", "127.0.0.1:8090:8080", "127.0.0.1:9610:9600"]
    volumes: [data-1:/data, secret:/secret:ro]
  broker-2:
    <<: *broker
    environment: { <<: *cluster, MILLRACE_NODE_ID: "2", MILLRACE_ADVERTISE_HOST: broker-2 }
    ports: ["127.0.0.1:26520:26500", "127.0.0.1:8100:8080", "127.0.0.1:9620:9600"]
    volumes: [data-2:/data, secret:/secret:ro]
  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    ports: ["127.0.0.1:9090:9090"]
    volumes: [./monitoring:/etc/prometheus:ro, secret:/secret:ro]
    depends_on:
      secret: { condition: service_completed_successfully }

volumes:
  secret:
  data-0:
  data-1:
  data-2:
