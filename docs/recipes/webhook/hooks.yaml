id: hooks
enabled: true
buffer: disk
stages:
  - id: receive
    connector: { http: { listen: "127.0.0.1:8080" } }
  - id: store
    connector:
      postgres:
        url: "${env:DATABASE_URL}"
        table: events
        create: true
        key: [id]
        on_conflict: nothing
edges: [receive -> store]
