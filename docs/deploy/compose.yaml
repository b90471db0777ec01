# A router whose pipeline sends a record a second through NATS into PostgreSQL. Needs Compose 2.23.1.
#   docker compose -f docs/deploy/compose.yaml up
# The dashboard is at https://127.0.0.1:9464/, with a certificate of access/operator/ca.pem. This prints the token for its login:
#   docker compose -f docs/deploy/compose.yaml exec router cat access/operator/token
name: conveyor

services:
  router:
    image: conveyor
    build: { context: ../.., dockerfile: docs/deploy/Dockerfile }
    pull_policy: build
    restart: on-failure
    stop_grace_period: 30s # above the router's drain timeout of 10 s
    volumes: [data:/data]
    ports: ["127.0.0.1:50051:50051", "127.0.0.1:9464:9464"]
    environment:
      PG_URL: postgres://postgres:conveyor@postgres:5432/postgres
      # Connectors may use nothing else.
      CONVEYOR_CONNECTOR_ENV: PG_URL
      CONVEYOR_CONNECTOR_HOSTS: postgres:5432,nats:4222,nats:8222

  # Applies the pipeline, and ends.
  pipeline:
    image: conveyor
    pull_policy: never # built for the router
    depends_on:
      router: { condition: service_healthy }
      postgres: { condition: service_healthy }
      nats: { condition: service_started }
    command: run --allow-env --allow-net --allow-read clients/ctl/main.ts apply -f ticks.yaml
    environment: { CONVEYOR_ROUTER: "https://router:50051" }
    # The volume has the operator's token and the routers' key. Give an application only its own token and ca.pem.
    volumes: ["./ticks.yaml:/app/ticks.yaml:ro", "data:/data:ro"]
    healthcheck: { disable: true }

  postgres:
    image: postgres:18
    environment: { POSTGRES_PASSWORD: conveyor }
    volumes: [postgres:/var/lib/postgresql]
    configs: [
      { source: tables, target: /docker-entrypoint-initdb.d/tables.sql },
    ]
    healthcheck: {
      test: pg_isready --host 127.0.0.1,
      interval: 2s,
      retries: 60,
    }

  nats:
    image: nats:2
    command: --config /nats.conf
    configs: [{ source: nats, target: /nats.conf }]
    volumes: [nats:/data]

configs:
  tables:
    content: create table ticks (n bigint primary key, time timestamptz, label text);
  nats:
    content: |
      http_port: 8222
      jetstream { store_dir: "/data", sync_interval: always }

volumes:
  data:
  postgres:
  nats:
