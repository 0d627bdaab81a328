# Three-member cluster on one machine: docker compose up --build
# With monitoring (Grafana on port 3000): docker compose --profile watch up --build
# Ports are published on loopback only: without access policies, any client that can connect may read and write.
# etcd's member list names the published ports. For etcd clients in this network, remove QUORATE_ETCD_ADVERTISE_URLS.
x-member: &member
  image: quorate
  pull_policy: never # quorate-1 builds it; parallel builds of one tag would collide
  restart: unless-stopped
  stop_grace_period: 15s

x-environment: &environment
  QUORATE_DATA_DIR: /data
  QUORATE_LISTEN: 0.0.0.0
  QUORATE_MEMBERS: 1@quorate-1:9641,2@quorate-2:9641,3@quorate-3:9641
  # This secret is acceptable only on a private network. Elsewhere, generate one: openssl rand -base64 32
  QUORATE_MEMBERS_SECRET: known to the readers of this file

services:
  quorate-1:
    <<: *member
    build: .
    hostname: quorate-1
    environment:
      <<: *environment
      QUORATE_ID: "1"
      QUORATE_ETCD_ADVERTISE_URLS: http://127.0.0.1:2379
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:2181:2181", "127.0.0.1:2379:2379"]
    volumes: ["data-1:/data"]

  quorate-2:
    <<: *member
    hostname: quorate-2
    environment:
      <<: *environment
      QUORATE_ID: "2"
      QUORATE_ETCD_ADVERTISE_URLS: http://127.0.0.1:2380
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:2182:2181", "127.0.0.1:2380:2379"]
    volumes: ["data-2:/data"]

  quorate-3:
    <<: *member
    hostname: quorate-3
    environment:
      <<: *environment
      QUORATE_ID: "3"
      QUORATE_ETCD_ADVERTISE_URLS: http://127.0.0.1:2381
    ports: ["127.0.0.1:8083:8080", "127.0.0.1:2183:2181", "127.0.0.1:2381:2379"]
    volumes: ["data-3:/data"]

  prometheus:
    image: prom/prometheus
    profiles: [watch]
    volumes:
      - ./docs/dashboard/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./docs/dashboard/alerts.yml:/etc/prometheus/alerts.yml:ro

  grafana:
    image: grafana/grafana
    profiles: [watch]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Admin
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./docs/dashboard/grafana-source.yml:/etc/grafana/provisioning/datasources/quorate.yml:ro
      - ./docs/dashboard/grafana-provider.yml:/etc/grafana/provisioning/dashboards/quorate.yml:ro
      - ./docs/dashboard/quorate.json:/var/lib/grafana/dashboards/quorate.json:ro

volumes:
  data-1:
  data-2:
  data-3:
