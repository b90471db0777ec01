id: sync
stages:
  - id: read
    connector:
      postgres:
        url: "${env:DATABASE_URL}"
        query: select id, total, updated_at from orders
        cursor: updated_at
        key: [id]
  - id: copy
    connector:
      sqlite:
        path: shop.db
        table: orders
        create: true
        key: [id]
        on_conflict: update
edges: [read -> copy]
