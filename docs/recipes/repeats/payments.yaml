id: payments
enabled: true
stages:
  - { id: till, source: till }
  - id: store
    connector:
      postgres:
        url: "${env:DATABASE_URL}"
        table: payments
        create: true
        key: [id]
        on_conflict: nothing
edges: [till -> store]
