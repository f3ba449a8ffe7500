# Two sites on one machine, each with a cluster of one broker and a proxy. In a clone:
#   docker compose -f deploy/two-sites/compose.yaml up
#   docker compose -f deploy/two-sites/compose.yaml kill west proxy-west      # loses a site; `start` brings it back
# Clients connect to 127.0.0.1:26500 (east) or 26510 (west). The web page and the REST API are on 8080 and 8090.
# The users are admin and worker: docker compose -f deploy/two-sites/compose.yaml exec east cat /secret/access/admin.password
# All ports use TLS. Clients must trust: docker compose -f deploy/two-sites/compose.yaml cp east:/secret/access/ca.pem .
# With --profile monitoring before `up`, Prometheus and the alerts are on 127.0.0.1:9090. See docs/guide/many-clusters.md.
name: millrace-two-sites

x-server: &server
  # The service `secret` builds it. Several services that build one tag collide.
  image: millrace
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  depends_on:
    secret: { condition: service_completed_successfully }

x-proxy: &proxy
  <<: *server
  command: [proxy, --host, 0.0.0.0]
  volumes: [secret:/secret:ro]

x-access: &access
  MILLRACE_ACCESS: /secret/access/access.yaml
  MILLRACE_TLS_CERTIFICATE: /secret/access/tls.pem
  MILLRACE_TLS_KEY: /secret/access/tls.key
  MILLRACE_MANAGEMENT_TLS: "on"
  MILLRACE_FLEET_TLS_CA: /secret/access/ca.pem
  MILLRACE_FLEET_CREDENTIALS_FILE: /secret/access/fleet.credentials

x-fleet: &fleet
  <<: *access
  MILLRACE_CLUSTERS: east=east:26500,west=west:26500

services:
  # Writes users with random passwords and a certificate, at the first start.
  secret:
    image: millrace
    build: ../..
    pull_policy: build
    entrypoint:
      - sh
      - -ec
      - |
        node node_modules/@millrace/broker/bin/millrace.js create-access /data/access --host east west proxy-east proxy-west
        # Prometheus runs as another user.
        chmod go+x /data/access
        chmod go+r /data/access/metrics.password /data/access/ca.pem
    volumes: [secret:/data]
  east:
    <<: *server
    environment: { <<: *access, MILLRACE_CLUSTER_ID: "0", MILLRACE_CLUSTER_NAME: east, MILLRACE_ADVERTISE_HOST: east }
    volumes: [east:/data, secret:/secret:ro]
  west:
    <<: *server
    environment: { <<: *access, MILLRACE_CLUSTER_ID: "1", MILLRACE_CLUSTER_NAME: west, MILLRACE_ADVERTISE_HOST: west }
    volumes: [west:/data, secret:/secret:ro]
  proxy-east:
    <<: *proxy
    environment: { <<: *fleet, MILLRACE_SITE: east }
    ports: ["127.0.0.1:26500:26500", "127.0.0.1:8080:8080", "127.0.0.1:9600:9600"]
  proxy-west:
    <<: *proxy
    environment: { <<: *fleet, MILLRACE_SITE: west }
    ports: ["127.0.0.1:26510:26500", "127.0.0.1:8090:8080", "127.0.0.1:9610:9600"]
  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    command: [--config.file=/etc/prometheus/prometheus-two-sites.yml]
    ports: ["127.0.0.1:9090:9090"]
    volumes: [../monitoring:/etc/prometheus:ro, secret:/secret:ro]
    depends_on:
      secret: { condition: service_completed_successfully }

volumes:
  secret:
  east:
  west:
