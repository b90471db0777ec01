id: sales
enabled: true
stages:
  - id: read
    connector:
      kafka:
        brokers: ["kafka.example.com:9092"]
        topic: sales
  - id: tax
    function: |
      export default ({ json }) => ({ json: { id: json.id, gross: json.net * 1.20 } });
  - id: store
    connector:
      sqlite:
        path: shop.db
        table: sales
        create: true
        key: [id]
        on_conflict: update
edges: [read -> tax -> store]
