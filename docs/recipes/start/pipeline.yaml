id: orders
enabled: true
stages:
  - id: read
    connector: { file: { path: orders.csv, types: auto } }
  - id: clean
    function: { file: clean.ts }
  - id: store
    connector:
      sqlite:
        path: shop.db
        table: orders
        create: true
        key: [id]
        on_conflict: update
edges: [read -> clean -> store]
