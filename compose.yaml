# Three nodes, Prometheus, Grafana and a program that logs: docker compose up --build. See docs/start/containers.md.
# Nothing asks for a password, so every port is published on loopback only.

x-node: &node
  build: .
  restart: unless-stopped
  stop_grace_period: 2m
  read_only: true
  cap_drop: [ALL]

x-settings: &settings
  ROLLWAY_CONTROLLER_QUORUM_VOTERS: 0@rollway-0:9094,1@rollway-1:9094,2@rollway-2:9094
  # HOST is for clients outside of Compose.
  ROLLWAY_LISTENERS: CLIENTS://:9092,BROKERS://:9093,CONTROLLER://:9094,HOST://:19092
  ROLLWAY_HTTP_SEARCH: "on"
  ROLLWAY_HTTP_INGEST: "on"
  ROLLWAY_HTTP_RPC: "on"
  # Without a password the console is read-only.
  ROLLWAY_HTTP_RPC_TOKEN: ${CONSOLE_PASSWORD:-}

services:
  rollway-0:
    <<: *node
    environment:
      <<: *settings
      ROLLWAY_NODE_ID: "0"
      ROLLWAY_ADVERTISED_LISTENERS: CLIENTS://rollway-0:9092,BROKERS://rollway-0:9093,HOST://127.0.0.1:9092
      ROLLWAY_HTTP_ADVERTISED_URL: http://localhost:9644/
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9644:9644"]
    volumes:
      - ./deploy/cluster/server.properties:/etc/rollway/server.properties:ro
      - data-0:/var/lib/rollway

  rollway-1:
    <<: *node
    environment:
      <<: *settings
      ROLLWAY_NODE_ID: "1"
      ROLLWAY_ADVERTISED_LISTENERS: CLIENTS://rollway-1:9092,BROKERS://rollway-1:9093,HOST://127.0.0.1:9093
      ROLLWAY_HTTP_ADVERTISED_URL: http://localhost:9645/
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:9645:9644"]
    volumes:
      - ./deploy/cluster/server.properties:/etc/rollway/server.properties:ro
      - data-1:/var/lib/rollway

  rollway-2:
    <<: *node
    environment:
      <<: *settings
      ROLLWAY_NODE_ID: "2"
      ROLLWAY_ADVERTISED_LISTENERS: CLIENTS://rollway-2:9092,BROKERS://rollway-2:9093,HOST://127.0.0.1:9094
      ROLLWAY_HTTP_ADVERTISED_URL: http://localhost:9646/
    ports: ["127.0.0.1:9094:19092", "127.0.0.1:9646:9644"]
    volumes:
      - ./deploy/cluster/server.properties:/etc/rollway/server.properties:ro
      - data-2:/var/lib/rollway

  shop:
    build: .
    restart: unless-stopped
    init: true
    entrypoint: [bash, /shop.sh]
    healthcheck: {disable: true}
    environment:
      ROLLWAY_BROKERS: rollway-0:9092,rollway-1:9092,rollway-2:9092
    volumes:
      - ./deploy/cluster/shop.sh:/shop.sh:ro
    depends_on:
      rollway-0: {condition: service_healthy}
      rollway-1: {condition: service_healthy}
      rollway-2: {condition: service_healthy}

  prometheus:
    image: prom/prometheus:v2.53.0
    restart: unless-stopped
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./deploy/cluster/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/prometheus/rollway-alerts.yml:/etc/prometheus/rollway-alerts.yml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:11.6.0
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Editor # who may use Explore
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/rollway-broker.json
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./deploy/cluster/grafana-datasources.yml:/etc/grafana/provisioning/datasources/rollway.yml:ro
      - ./deploy/cluster/grafana-dashboards.yml:/etc/grafana/provisioning/dashboards/rollway.yml:ro
      - ./deploy/grafana:/etc/grafana/dashboards:ro
      - grafana:/var/lib/grafana

volumes:
  data-0:
  data-1:
  data-2:
  prometheus:
  grafana:
