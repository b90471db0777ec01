# The pipeline of compose.yaml. While PostgreSQL is down, the records wait in NATS.
id: ticks
enabled: true
buffer:
  jetstream:
    servers: ["nats:4222"]
    monitoring: ["http://nats:8222"]
    stream: ticks
stages:
  - { id: clock, connector: generate }
  - id: label
    function: |
      export default ({ json }) => ({ json: { ...json, label: "tick " + json.n } });
  - id: store
    connector:
      postgres: { url: "${env:PG_URL}", table: ticks, on_conflict: nothing }
edges: [clock -> label -> store]
