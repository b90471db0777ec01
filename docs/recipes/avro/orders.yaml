id: orders
enabled: true
stages:
  - id: shop
    connector:
      kafka:
        brokers: ["kafka.example.com:9092"]
        topic: orders
        registry: { url: "https://registry.example.com" }
  - id: paid
    function: |
      export default (record) => record.json.total > 0 ? record : null;
  - id: store
    connector:
      postgres: {
        url: "${env:DATABASE_URL}",
        table: orders,
        on_conflict: nothing,
      }
edges: [shop -> paid -> store]
