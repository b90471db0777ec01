id: load
stages:
  - { id: read, connector: { file: { path: inbox/*.csv, types: auto } } }
  - id: local
    connector:
      sqlite:
        path: shop.db
        table: orders
        create: true
        key: [id]
        on_conflict: update
  - id: shared
    connector:
      postgres:
        url: "${env:DATABASE_URL}"
        table: orders
        create: true
        key: [id]
        on_conflict: update
edges: [read -> local, read -> shared]
