id: events
enabled: true
stages:
  - id: pods
    connector:
      file: { path: "/var/log/pods/*/*/*.log", format: container, follow: true }
  - id: apps
    connector: { otlp: { listen: "0.0.0.0:4318", protocol: http, split: true } }
  - id: store
    connector:
      clickhouse:
        url: https://clickhouse.example.com
        table: events
        id_column: id
        columns:
          time: event_time
          type: type
          service: json.service
          pod: json.pod
          data: text
edges: [pods -> store, apps -> store]
